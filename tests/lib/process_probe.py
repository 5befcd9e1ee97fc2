"""A test module that compares what a test can see of its process with what it saw under plain pytest.

tests/e2e/plugin/test_same_process.py runs it first with $RECORD, which writes seen.json, and then on a node. It imports
nothing before it has listed the modules.
"""
import sys

# The known differences: kind, pattern and reason. A fact begins with "+" if only our process has it, and with "-" if
# only pytest's does. docs/reference/running.md repeats the reasons.
KNOWN: "list[tuple[str, str, str]]" = [
    ("module", r"\+(_\w+|array|contextvars|ctypes(\._\w+)?|doctest|encodings\.\w+|fractions|getpass|pickle|pkgutil"
               r"|queue|resource|termios|tomllib(\._\w+)?)",
     "More modules of the standard library are loaded, but no public submodule that a test could forget to import."),
    ("module", r"-(runpy|sitecustomize)", "The process is forked from a server, not started by `python -m`."),
    ("setting", r".frozen objects: .*", "`gc.get_objects()` omits the server's objects, which makes a fork cheaper."),
    ("variable", r"\+(COLUMNS|HOME|LOGNAME|PATH|SHELL|TERM|TMPDIR|TZ|USER)",
     "The sandbox sets the usual variables of a login, and has none of your shell's."),
    ("function", r".os\.(stat|lstat|access) is the .*",
     "In mirror mode, wrappers of `os.stat`, `os.lstat` and `os.access` notice files that were not sent."),
    ("import hook", r"\+testmesh_harness\.observer\.Observer",
     "In mirror mode, a last finder notices packages that were not sent."),
    ("setting", r".environ: .*", "In mirror mode, `os.environ` notices variables that were not sent."),
]

# The modules whose functions tests replace most often.
INSPECTED = ("builtins gc importlib inspect io linecache locale logging os os.path pathlib random shutil signal socket "
             "subprocess sys tempfile threading time traceback warnings").split()


def name_of(thing: object) -> str:
    named = thing if hasattr(thing, "__qualname__") else type(thing)
    return f"{getattr(named, '__module__', None)}.{getattr(named, '__qualname__', None)}"


def list_functions() -> list[str]:
    import importlib
    import inspect
    import re

    rows = []
    for module in INSPECTED:
        for name, value in vars(importlib.import_module(module)).items():
            if callable(value):
                try:
                    signature = re.sub(" at 0x[0-9a-f]+", "", str(inspect.signature(value)))
                except (TypeError, ValueError):
                    signature = ""
                rows.append(f"{module}.{name} is the {type(value).__name__} {name_of(value)}{signature}")
    return rows


def test_probe() -> None:
    modules = list(sys.modules)
    import gc
    import json
    import os
    import re
    import signal
    import threading
    import warnings

    is_recording = os.environ.pop("RECORD", None)

    def shorten(path: str) -> str:
        return path.replace(os.getcwd(), "PROJECT").replace(sys.prefix, "VENV").replace(sys.base_prefix, "PYTHON")

    settings = {"recursion limit": sys.getrecursionlimit(), "tracer": sys.gettrace(), "profiler": sys.getprofile(),
                "collector": (gc.isenabled(), gc.get_threshold()), "frozen objects": gc.get_freeze_count() > 0,
                "switch interval": sys.getswitchinterval(), "writes byte code": not sys.dont_write_bytecode,
                "encoding": sys.getfilesystemencoding(), "main": sys.modules["__main__"].__package__,
                "environ": name_of(vars(os.environ)["_data"]), "flags": sys.flags, "options": sys._xoptions}
    seen = {"module": modules, "function": list_functions(), "variable": list(os.environ),
            "path": [f"{at} {shorten(path)}" for at, path in enumerate(sys.path)],
            "import hook": list(map(name_of, [*sys.meta_path, *sys.path_hooks])),
            "setting": [f"{name}: {value}" for name, value in settings.items()],
            "signal": [f"{number} {signal.getsignal(number)!r}" for number in map(int, signal.valid_signals())] +
                      [f"{number} is blocked" for number in signal.pthread_sigmask(signal.SIG_BLOCK, ())],
            "thread": [thread.name for thread in threading.enumerate()],
            "warning filter": list(map(str, warnings.filters))}
    ours = {(kind, fact) for kind, facts in seen.items() for fact in facts}
    with open("seen.json", "w" if is_recording else "r", encoding="utf-8") as file:
        if is_recording:
            json.dump(list(ours), file)
            return
        plain = {(kind, fact) for kind, fact in json.load(file)}
    differences = [(kind, ("+" if (kind, fact) in ours else "-") + fact) for kind, fact in sorted(plain ^ ours)]
    new = [f"{kind}: {fact}" for kind, fact in differences
           if not any(kind == known and re.fullmatch(pattern, fact) for known, pattern, _ in KNOWN)]
    assert not new, "; ".join(new)
