"""Explains an exception in one line, with its location in the project: "KeyError: 'API_KEY' at conftest.py:3".

plugin.py and payload.py use it for errors that stop pytest or the import of a module. The explanation comes from the
exception and its frames, never from printed output.

The hint_for_*() functions recognise common causes, also for failed tests: a missing module, file, program, variable or
server, or a limit of the node. Each returns a text to append to the message, which begins with "; ", or "".
"""
import contextlib
import errno
import linecache
import os
import re
import sys
import traceback
from os import getpid, statvfs
from resource import RLIM_INFINITY, RLIMIT_DATA, RLIMIT_FSIZE, RLIMIT_NOFILE, getrlimit
from types import TracebackType
from typing import Any, Dict, Iterable, Iterator, List, Optional, Tuple

import describe_places as places
import describe_skip as skip

from . import advice, installed, interpreter, records, services

CODE_SHOWN = 80
PAYLOAD_PID = 2  # the pid of the tests' process if it is in a sandbox (runner/jail/confine.h)
STDLIB = os.path.dirname(os.__file__)
UTF16_MARKS = ((b"\xff\xfe", "UTF-16"), (b"\xfe\xff", "UTF-16"))
BYTE_ORDER_MARK = b"\xef\xbb\xbf"
# The exceptions that pytest wraps around the real error.
WRAPPERS = ("ConftestImportFailure", "PluginImportFailure", "CollectError")

# How python-decouple, Starlette and environs name a variable that is not set.
UNSET = r"(\w+) not found\. Declare it as envvar|Config '(\w+)' is missing|Environment variable \"(\w+)\" not set"
# Matches `KEY = os.getenv("SHOP_KEY")`. The groups are the name that gets the value, if any, and the variable.
GETENV = r"""(?:\b(\w+)["'\]]*(?:: ?\w+)? ?[=:] ?(?:\w+\()?(?:os\.)?)?""" \
         r"""(?:getenv|environ\.get)\(\s*["'](\w+)["']\s*\)(?! or)"""
NAMES_SHOWN = 10
# How the start of a file without the permission fails. 126 is the shell's exit code for it.
NOT_EXECUTABLE = r"\b126 [=!]= 0\b|\b0 [=!]= 126\b|exit status 126\b|Permission denied: '\./|: Permission denied"
NOT_STARTED = r"\b12[67]\b|No such file|not found|bad interpreter"

# Signs that a module is generated, as patterns for a file's path and for its text. NAME stands for the module.
GENERATED = (
    (r"(^|/)NAME\.(pyx|py\.(in|j2|jinja2?|tmpl|template))$", ""),
    (r"(?i)(^|/)(gnu)?makefile$|\.mk$", r"^([^\t#:=\n]*[ /])?NAME\.py\b[^:=\n]*:"),
    (r"(?i)makefile$|justfile$|\.(mk|sh|ini|toml)$", r"(>|\s-o|\s--out[\w-]*)[ =]*(\S*/)?NAME\.py\b"),
    (r"^(?!.*test).*\.py$", r"""["'/]NAME\.py["']\)?(, *(mode=)?["']w|\.write_)"""),
    (r"(^|/)\.gitignore$", r"^([^#!\s]*/)?NAME\.py\s*$"),
)
# Signs, in the same form, that the project lists a module's package among its requirements.
PACKAGE = r"(py|python-)?NAME(-python|-binary)?"
LISTED = (
    (r"(?i)(^|[/_.-])(req|dep).*\.(txt|in|pip)$|\.list$|(^|/)(Pipfile|setup\.cfg|tox\.ini|pyproject\.toml)$",
     r"(?i)^[ \t]*" + PACKAGE + r" *([<>=!~;@#\[]|$)"),
    (r"(^|/)(pyproject\.toml|setup\.py)$",
     r"""(?i)(^|[\[,])(?<!modules=\[)(?<!packages=\[)[ \t]*["']""" + PACKAGE + r""" *["'<>=!~;@\[]"""),
)
MENTIONED = [(path, "(?i)NAME") for path, _ in LISTED] + [(r"(^|/)pixi\.(toml|lock)$", "")]

Frame = Tuple[str, int, str]  # path relative to the project, line number, source text

# Knows the options that install optional packages. payload.py sets it for jobs that get such advice.
adviser: Optional[advice.Adviser] = None
is_mirror = False  # the tests have the packages of the caller's machine, whatever the project lists


class Known(str):
    """A hint, or a message with such a hint, on a cause that older packages cannot cure."""
    code = advice.KNOWN_CAUSE


class Unsupported(Known):
    """The same, if the cause is something that no node can install."""
    code = "unsupported"


class MaybeNewer(str):
    """The message of a student's syntax error, on a node that has no newer Python to try."""
    code = "maybe-newer-python"


def send_code(stream: Any, message: object) -> None:
    """Call it with the message of each error that keeps a module from running."""
    if isinstance(message, (Known, MaybeNewer)):
        stream.send(records.CODED, message.code + " ")


def send_limit(stream: Any, error: BaseException) -> None:
    """Tells the node if one of its limits has caused `error`, since other modules may have used that up."""
    with contextlib.suppress(Exception):  # an exception of the project's may have any attributes
        if any(map(find_limit, chain(error))):
            stream.send(records.CODED, "met-limit ")


def is_url() -> bool:
    """Whether the project was given by its URL, so that the user can add options but cannot change a file."""
    return bool(adviser and adviser.is_url)


def hint_for_option(error: BaseException) -> str:
    """Names the option that installs a missing module; "" if there is none."""
    name = error.name if isinstance(error, ModuleNotFoundError) else None
    remedy = adviser.remedy(name) if adviser and isinstance(name, str) and "." not in name else ""
    return Known("; " + remedy) if remedy else ""


class Causes:
    """Explains the exceptions of the project whose folder is `root`."""

    def __init__(self, root: str, is_given: bool = False) -> None:
        """`is_given`: the tests are an instructor's."""
        self.root = root
        self.is_given = is_given
        self.getenvs: Optional[Dict[str, List[Tuple[str, str]]]] = None
        self.scripts: Optional[Dict[str, bytes]] = None
        self.advice: Dict[str, str] = {}  # by missing module

    def of(self, error: BaseException) -> Tuple[str, str]:
        """Returns the one-line explanation and the details, which are usually a traceback."""
        inner = unwrap(error)
        try:  # The str() of a project's exception may raise, and the standard library may be unusable.
            message = self._explain_settings(error)
            if message:
                return message, str(error)
            summary = self._summarise(inner)
            message = type(summary)(self._strip_root(summary).strip())
        except Exception:
            message = type(inner).__name__
        try:
            return message, self._format_traceback(inner)
        except Exception:
            return message, ""

    def hide_frames(self, details: str) -> str:
        """Returns a traceback without the frames outside of the project, except the last of each exception."""
        return re.sub(r'(?m)^  File "(.*)", line .*\n(?:    .*\n)*(?=  File ")',
                      lambda frame: frame[0] if self._project_path(frame[1]) else "", details)

    def explain_collect_error(self, error: BaseException) -> Optional[str]:
        """Returns the one-line explanation of a collector's error, or None if pytest's own message is better."""
        if type(error.__cause__).__name__ == "ImportPathMismatchError" and not self.is_given:
            return " ".join(self._strip_root(str(error)).split())  # Summaries show only the first line.
        has_pytest_message = type(unwrap(error)).__name__ in ("CollectError", "Failed", "Skipped")
        return None if has_pytest_message else self.of(error)[0]

    def hint_for_missing(self, error: BaseException) -> str:
        """Returns a hint on a missing file, program, module or variable, or on an unsuitable Python; else ""."""
        python_hint = interpreter.explain_import(chain(error)) or interpreter.explain_syntax(error, self.is_given)
        if python_hint:
            return python_hint
        unsupported = self._hint_for_unsupported(error)
        if unsupported:
            return unsupported
        if isinstance(error, ModuleNotFoundError):
            return hint_for_option(error) or self._hint_for_left_out(error) or self._hint_for_unlisted(error)
        path = error.filename if isinstance(error, FileNotFoundError) else None
        if not isinstance(path, str) or self._project_path(path) is None or find_program(error):
            return self._hint_for_program(error) or self._hint_for_file(error) or self._hint_for_script(error) or \
                self._hint_for_variables(error)
        return self._hint_for_file(error) or \
            "; the project does not contain it, and a file of tests that runs alone starts with a fresh copy"

    def _read_scripts(self) -> Dict[str, bytes]:
        """The first line of each file that begins with "#!", by path."""
        if self.scripts is None:
            self.scripts = {}
            for path in walk_files(self.root):
                if os.path.isfile(os.path.join(self.root, path)):
                    with open(os.path.join(self.root, path), "rb") as file:
                        line = file.readline(256)
                    self.scripts.update({path: line} if line.startswith(b"#!") else {})
        return self.scripts

    def note_line_ends(self, error: BaseException) -> str:
        """Names a student's script that the failed test may have started, and whose interpreter ends with a CR."""
        try:
            frame = self._last_project_frame(error)
            source = "".join(linecache.getlines(os.path.join(self.root, frame[0]))) if frame else ""
            has_failed_start = re.search(NOT_STARTED, str(error))
            found = [path for path, line in self._read_scripts().items() if line.endswith(b"\r\n") and (
                "./" + path in source or has_failed_start and os.path.basename(path) in source + str(error))] \
                if frame and (has_failed_start or "./" in source) else []
        except Exception:  # a test may have replaced the functions for files
            return ""
        return "%s has Windows line ends (CRLF), so it cannot start as a program" % found[0] if found else ""

    def _hint_for_script(self, error: BaseException) -> str:
        """Names the project's scripts that lack the permission to run, if the error looks like an attempt at that."""
        try:
            if not re.search(NOT_EXECUTABLE, str(error)):
                return ""
            found = [path for path in self._read_scripts() if not os.access(os.path.join(self.root, path), os.X_OK)]
        except Exception:  # a test may have replaced the functions for files
            return ""
        return "; not executable: %s (a setup command can run chmod +x)" % ", ".join(found[:3]) if found else ""

    def _hint_for_program(self, error: BaseException) -> str:
        """Names a program that an exception, or one in its chain, did not find on PATH."""
        try:
            # Code that has handled the missing program may fail later for another reason.
            name = next((name for each in chain(error) for name in [find_program(each)]
                         if name and (each in (error, error.__cause__) or name in str(error))), "")
            # A name with a space is a whole command. An installed program is missed if the test has replaced PATH.
            folders = [os.path.dirname(sys.executable), "/usr/local/bin", "/usr/bin", "/bin", *os.get_exec_path()]
            if not name or " " in name or any(os.path.isfile(os.path.join(each, name)) for each in folders):
                return ""
            own = [path for path in walk_files(self.root) if os.path.basename(path) == name]
        except Exception:  # a test may have replaced the functions for files
            return ""
        return "; the project's %s is not on PATH" % own[0] if own else \
            "; the node has no program %s, which the operator can install unless a Python package provides it" % name

    def _hint_for_file(self, error: BaseException) -> str:
        """Names the project's files that have the name of a missing one, but lie in another folder."""
        try:
            found = find_elsewhere(self.root, error)[1]
        except Exception:  # a test may have replaced the functions for files
            return ""
        return "; a file of that name is at %s" % " and at ".join(found[:3]) if found else ""

    def _summarise(self, error: BaseException) -> str:
        name = type(error).__name__
        if isinstance(error, SyntaxError) and error.filename:
            location = " at %s:%s" % (self._project_path(error.filename) or error.filename, error.lineno or 1)
            code = (error.text or "").strip()[:CODE_SHOWN]
            kind = MaybeNewer if self.is_given and name == "SyntaxError" and not interpreter.newer else str
            return kind("%s: %s%s%s%s" % (name, error.msg, location, ": " + code if code else "",
                                          interpreter.explain_syntax(error, self.is_given)))
        text = str(error).strip()
        if name == "UsageError":
            return explain_usage(text)
        frame = self._last_project_frame(error)
        location = " at %s:%d" % frame[:2] if frame else ""
        if frame and frame[2] and isinstance(error, SystemExit):
            return "SystemExit: %s%s" % (frame[2], location)
        if frame and frame[2] and is_waiting_for_input(error):
            return Known("%s%s waits for input, but there is none" % (frame[2], location))
        first = text.split("\n")[0]
        hint = Known(interpreter.explain_import(chain(error))) or self._hint_for_unsupported(error) or \
            self._hint_for_module(error) or \
            Known(hint_for_limit(error) or hint_for_service(error)) or self._hint_for_program(error) or \
            self._hint_for_file(error) or Known(self._hint_for_variables(error)) or ""
        return type(hint)("".join((self._explain_shadowing(error), name, ": " + first if first else "", location,
                                   hint)))

    def _hint_for_unsupported(self, error: BaseException) -> str:
        """Names the things that the node could not install, if one of them may have what an import misses."""
        if not isinstance(error, ImportError) or not error.name or hint_for_option(error):
            return ""
        name = error.name.partition(".")[0]
        try:
            run = installed.read_run(self.root)
            facts = run.get("unsupported", {})
            is_own = facts and any(name in re.split(r"/|\.py$", path) for path in walk_files(self.root))
            is_absent = isinstance(error, ModuleNotFoundError) and not is_own and \
                not getattr(sys.modules.get(name), "__file__", None)
            missing = facts.get("sources", []) + ["%s from %s" % row for row in facts.get("bound", {}).items()
                                                  if advice.is_missing(row[0])] if is_absent else []
            if facts.get("rust") and (is_own or is_absent) and not installed.is_built(self.root):
                return Unsupported("; the mesh cannot build Rust: upload the project with its compiled extension")
            # A public namesake must not stand in for a package that the project takes from elsewhere.
            is_unrelated = missing == facts.get("sources") and \
                not self._find_sign(MENTIONED, re.escape(name).replace("_", "[-_.]"))
        except Exception:  # a test may have replaced the functions for files
            return ""
        remedy = "; if %s is from a public package, --with PACKAGE adds it" % name if is_unrelated else ""
        return Unsupported("; the mesh cannot install %s: `pytest --mesh` uses the packages of your own environment%s" %
                           (" or ".join(missing[:3]), remedy)) if missing else ""

    def _hint_for_module(self, error: BaseException) -> str:
        """Says whether a missing module is in another folder, has a similar file name, or must be installed."""
        if not isinstance(error, ModuleNotFoundError) or not error.name or "." in error.name:
            return ""
        if hint_for_option(error):
            return hint_for_option(error)
        name = error.name
        exact, alike, others = [], [], []
        for path in walk_files(self.root):
            folder, file = os.path.split(path)
            if file == name + ".py" or file == "__init__.py" and os.path.basename(folder) == name:
                exact.append(os.path.dirname(folder) if file == "__init__.py" else folder)
            elif plain_name(file) == name.lower():
                alike.append(path)
            is_of_tests = re.match(r"test_|conftest", file) or file == "__init__.py" and re.match(r"test|$", folder)
            if file.endswith((".py", ".ipynb")) and not is_of_tests:
                others.append(path)
        if exact and "" not in exact:
            return Known("; it is in %s" % " and in ".join(exact[:3]))
        if alike and not exact:
            return "; %s %s there" % (" and ".join(alike[:3]), "is" if len(alike) == 1 else "are")
        alone = "" if others or exact else "; the project has no Python file except the tests"
        unlisted = self._hint_for_unlisted(error)
        if self.is_given and len(others) == 1 and not exact and not unlisted:
            alone = self._hint_for_lone_file(error, others[0])
        return self._hint_for_left_out(error) or type(unlisted)(alone + unlisted)

    def _hint_for_lone_file(self, error: BaseException, path: str) -> str:
        """A student's only file may have the wrong name, unless the importing test mentions it."""
        frame = self._last_project_frame(error)
        module = os.path.basename(os.path.dirname(path) if path.endswith("__init__.py") else os.path.splitext(path)[0])
        if frame is None or frame[0] == path or module in "".join(linecache.getlines(self.root + "/" + frame[0])):
            return ""
        return "; the only Python file besides the tests is " + path

    def _hint_for_unlisted(self, error: ModuleNotFoundError) -> str:
        """Advises on a missing module that is neither Python's nor in the project. An import in an instructor's test
        gets no advice, since it asks for a module that the student should have written."""
        name, frame = error.name or "_", self._last_project_frame(error)
        if "." in name or name[0] == "_" or name in getattr(sys, "stdlib_module_names", ()) or frame is None or \
                self.is_given and re.search(r"(^|/)(test|conftest)|_test\.py$", frame[0]) or \
                any(name in re.split(r"/|\.py$", path) for path in walk_files(self.root)):
            return ""
        if name not in self.advice:
            try:
                self.advice[name] = self._advise_on_module(name)
            except Exception:  # a test may have replaced open()
                return ""
        return self.advice[name]

    def _advise_on_module(self, name: str) -> str:
        from importlib.metadata import distributions

        package = next(iter(distributions(name=name)), None)
        if package is not None:
            return "; the package %s %s is installed, but has no module of that name" % (name, package.version)
        is_protobuf = name.endswith(("_pb2", "_pb2_grpc"))
        path = self._find_sign([(r"\.proto$", "")] if is_protobuf else GENERATED, re.escape(name))
        if path:
            how = "with --setup" if is_url() else \
                "as `setup = COMMAND` in %stestmesh.ini" % ("the instructor's " if self.is_given else "")
            return Known("; %s seems to be generated (see %s): name the command %s" % (name, path, how))
        if re.sub(r"[-.]", "_", installed.read_run(self.root).get("own", {}).get("name", "")).lower() == name.lower():
            return "; that is the project's own package, which is not among its files"
        if installed.read_run(self.root).get("has_fixed_packages"):
            return "; only the instructor's packages are installed, and a project's list cannot add any"
        if is_mirror:
            return "; if %s comes from a package, install that package where you run pytest" % name
        path = self._find_sign(LISTED, re.escape(name).replace("_", "[-_.]"))
        if path:
            remedy = ": --with PACKAGE adds it" if is_url() else \
                ": check the spelling, or choose the packages with `requirements` in testmesh.ini"
            return Known("; %s lists its package, but that entry was not used%s" % (path, remedy))
        if is_url():
            return "; the project does not seem to list a package for %s: --with PACKAGE adds one" % name
        return "; if %s comes from a package, list that package in a requirements.txt%s" % (
            name, ", or name it with --with" if adviser else "")

    def _find_sign(self, signs: Iterable[Tuple[str, str]], name: str) -> Optional[str]:
        """The first file that has one of the signs. `name` is the pattern that replaces NAME."""
        paths = [path for path in walk_files(self.root) if os.path.isfile(os.path.join(self.root, path))]
        for in_path, in_text in signs:
            for path in filter(re.compile(in_path.replace("NAME", name)).search, paths):
                with open(os.path.join(self.root, path), "rb") as file:
                    data = file.read(1 << 18)
                lines = data.decode(dict(UTF16_MARKS).get(data[:2], "utf-8-sig"), "replace").splitlines()
                if re.search(in_text.replace("NAME", name), "\n".join(line[:300] for line in lines), re.MULTILINE):
                    return path
        return None

    def _hint_for_variables(self, error: BaseException) -> str:
        """Names the environment variables that an exception is about."""
        try:
            names = [name for cause in chain(error) for name in demanded_variables(cause)]
            names = [name for name in dict.fromkeys(names or self._read_as_none(error)) if name not in os.environ]
        except Exception:  # an exception of the project's may have any attributes, and a test may have replaced open()
            return ""
        if not names:
            return ""
        shown = ", ".join(names[:NAMES_SHOWN]) + (" and more" if names[NAMES_SHOWN:] else "")
        subject = "variable %s is not set: set it" if len(names) == 1 else "variables %s are not set: set them"
        if is_url():
            return "; the environment %s with --env" % (subject % shown)
        return "; the environment %s under [env] in %stestmesh.ini, or with --env" % (
            subject % shown, "the instructor's " if self.is_given else "")

    def _read_as_none(self, error: BaseException) -> List[str]:
        """Variables that os.getenv() reads without a default, where the exception or its lines name them or the
        constant that has their value."""
        if self.getenvs is None:
            self.getenvs = {}
            for path in walk_files(self.root):
                if path.endswith(".py") and os.path.isfile(self.root + "/" + path):
                    with open(self.root + "/" + path, "rb", buffering=0) as file:
                        data = file.read(1 << 20)
                    lines = [line.decode("utf-8", "replace")[:300] for line in data.splitlines()
                             if b"getenv" in line or b"environ.get" in line] if b"env" in data else []
                    self.getenvs[path] = re.findall(GETENV, "\n".join(lines)) if lines else []
        if not any(self.getenvs.values()):
            return []
        frames = [(self._project_path(file), file, line) for file, line in walk_frames(error.__traceback__)]
        lines = [linecache.getline(file, line) for name, file, line in frames if name]
        words = set(re.findall(r"\w+", " ".join(lines + [str(error)[:1000]])))
        files = {name for name, _, _ in frames}
        return [name for path, found in self.getenvs.items() for holder, name in found
                if name in words or holder in words and (holder.isupper() or path in files)]

    def _hint_for_left_out(self, error: ModuleNotFoundError) -> str:
        """Names the requirements that could not be installed, one of which may have had the missing module."""
        try:
            omitted, notes = self._read_lines("omitted"), self._read_lines("left-out")
        except OSError:
            return ""
        packages = [line for line in omitted if " # " not in line]  # see runner/env/omitted.h
        if not packages and not self.is_given:  # The import may be that of a package in a version that we chose.
            importers = {re.split(r"[/.]", path.partition("site-packages/")[2])[0].lower().replace("_", "-")
                         for path, _ in walk_frames(error.__traceback__)}
            return next(("; " + note for note in notes if re.split(r"[^a-z0-9-]", note)[0] in importers - {""}), "")
        module = (error.name or "").split(".")[0].lower().replace("_", "-")
        exact = next((note for package in packages if re.split(r"[^a-z0-9-]", package)[0] == module
                      for note in notes if note.startswith(package)), None)
        return "; " + (exact or "these could not be installed: " + ", ".join(packages[:5])) if packages else ""

    def _read_lines(self, name: str) -> List[str]:
        with open(os.path.join(self.root, ".testmesh", name), encoding="utf-8") as file:
            return file.read().splitlines()

    def _strip_root(self, text: str) -> str:
        return text.replace(self.root + os.sep, "")

    def _project_path(self, path: str) -> Optional[str]:
        """Returns a file's path relative to the root, or None for a file elsewhere or in an installed package."""
        if path.startswith("<"):  # <string>, <frozen importlib._bootstrap>
            return None
        name = os.path.relpath(os.path.join(self.root, path), self.root)
        return None if name.startswith(".") or "site-packages" in name else name

    def _last_project_frame(self, error: BaseException) -> Optional[Frame]:
        """Returns the innermost frame of the traceback that is in a file of the project."""
        found = None
        for frame, line in walk_frames(error.__traceback__):
            name = self._project_path(frame)
            if name:
                found = name, line, linecache.getline(frame, line).strip()[:CODE_SHOWN]
        return found

    def _explain_shadowing(self, error: BaseException) -> str:
        """Returns a prefix for the message if other code failed because the project shadows a standard module; else
        ""."""
        frames = [file for file, _ in walk_frames(error.__traceback__)]
        if frames and self._project_path(frames[-1]):
            return ""
        for name in re.findall(r"'(\w+)'", str(error)):
            ours = self._project_path(getattr(sys.modules.get(name), "__file__", None) or "<none>")
            if ours and any(os.path.exists(os.path.join(STDLIB, name + end)) for end in (".py", "")):
                return "%s hides Python's own module %s: " % (ours, name)
        return ""

    def _format_traceback(self, error: BaseException) -> str:
        """Formats the traceback from the project's first frame on. Earlier frames belong to pytest and the harness."""
        start = error.__traceback__
        while start and self._project_path(start.tb_frame.f_code.co_filename) is None:
            start = start.tb_next
        if start is None and type(error).__name__ == "UsageError":
            return str(error)
        return "".join(traceback.format_exception(type(error), error, start or error.__traceback__))

    # Settings that pytest cannot read

    def _explain_settings(self, error: BaseException) -> Optional[str]:
        for cause in chain(error):
            if isinstance(cause, UnicodeDecodeError):
                for name, data in self._settings_files():
                    if data == cause.object:
                        return explain_encoding(name, data, cause.start)
            elif type(cause).__name__ in ("ParseError", "TOMLDecodeError"):
                for name, data in self._settings_files():
                    if data.startswith(BYTE_ORDER_MARK) and name in str(error):
                        return "%s begins with a byte-order mark, which pytest does not accept; save it " \
                               "as UTF-8 without one" % name
        return None

    def _settings_files(self) -> Iterator[Tuple[str, bytes]]:
        for folder, folders, names in os.walk(self.root):
            folders[:] = [name for name in folders if name[:1] != "."]
            for name in places.PYTEST_SETTINGS:
                if name in names:
                    path = os.path.join(folder, name)
                    with open(path, "rb") as file:
                        yield os.path.relpath(path, self.root), file.read(1 << 20)


def find_elsewhere(root: str, error: BaseException) -> Tuple[str, List[str]]:
    """If `error` is about a missing file of the project, or at a relative path, returns that path and the project's
    other files of the same name."""
    path = error.filename if isinstance(error, FileNotFoundError) else None
    path = os.fspath(path) if isinstance(path, os.PathLike) else path
    if not isinstance(path, str) or os.path.isabs(path) and not path.startswith(os.path.dirname(root) + os.sep):
        return "", []
    return path, [each for each in walk_files(root) if os.path.basename(each) == os.path.basename(path) and
                  os.path.join(root, each) != os.path.abspath(path)]


def find_program(error: BaseException) -> str:
    """If `error` is the failure to start a program whose name has no slash, returns that name; else ""."""
    trace = error.__traceback__
    if not isinstance(error, FileNotFoundError) or not isinstance(error.filename, (str, bytes, os.PathLike)) or \
            not trace:
        return ""
    while trace.tb_next:
        trace = trace.tb_next
    frame, name = trace.tb_frame, os.fsdecode(error.filename)
    if frame.f_code.co_name == "_execute_child":  # of subprocess, which raises the same error for a missing `cwd`
        is_start = error.filename == frame.f_locals.get("orig_executable")
    else:
        is_start = "posix_spawnp" in frame.f_code.co_names
    return name if is_start and "/" not in name else ""


def demanded_variables(error: BaseException) -> List[str]:
    """The variables for whose absence os.environ or a library for settings raised the exception."""
    owners, trace = [], error.__traceback__
    while trace:
        frame, trace = trace.tb_frame, trace.tb_next
        if frame.f_code.co_name in ("__init__", "__getitem__"):
            owners.append(frame.f_locals.get(frame.f_code.co_varnames[0]))
    if isinstance(error, KeyError) and owners and owners[-1] is os.environ and isinstance(error.args[0], str):
        return [error.args[0]]
    if type(error).__name__ == "ValidationError":
        for owner in owners:
            if any(base.__name__ == "BaseSettings" for base in type(owner).__mro__):
                return missing_settings(type(owner), error)
    return ["".join(names) for names in re.findall(UNSET, str(error)[:1000])]


def missing_settings(settings: Any, error: Any) -> List[str]:
    """The variables of the fields that pydantic, in version 1 or 2, misses in a class of settings."""
    config = getattr(settings, "model_config", None) or \
        {key: getattr(settings.__config__, key) for key in dir(settings.__config__)}
    fields = getattr(settings, "model_fields", None) or settings.__fields__
    names = []
    for location in (row["loc"] for row in error.errors() if row["type"].endswith("missing")):
        prefix = config.get("env_prefix", "") if location[0] in fields else ""  # else it is an alias
        name = prefix + (config.get("env_nested_delimiter") or "__").join(map(str, location))
        names.append(name if config.get("case_sensitive") else name.upper())
    return names


def hint_for_limit(error: BaseException) -> str:
    """Names the node's limit that caused an exception or one in its chain; "" if no limit did."""
    try:
        if any(isinstance(each, OSError) and each.errno == errno.EXDEV and each.filename2 for each in chain(error)):
            return "; on the node, the project and /tmp are on different file systems: " \
                   "--env TMPDIR=.. puts temporary files beside the project, and shutil.move() works across them"
        limit = next(filter(None, map(find_limit, chain(error))), None)
    except Exception:  # an exception of the project's may have any attributes
        return ""
    return "; the node's limit on %s was reached (%s)" % limit if limit else ""


def hint_for_service(error: BaseException) -> str:
    """Names the server, or Docker, that an exception or one in its chain could not reach; else ""."""
    return services.explain(chain(error), is_url())


def find_limit(error: BaseException) -> Optional[Tuple[str, str]]:
    """Returns the exhausted resource and the node's option for it, or None. An exception from a `raise` statement, as
    in a mock, does not count, since the kernel did not cause it."""
    frames = list(walk_frames(error.__traceback__))
    if not frames or not isinstance(error, (OSError, RuntimeError, MemoryError)):
        return None
    code = linecache.getline(*frames[-1])
    if re.search(r"\braise\b", code):
        return None
    number = getattr(error, "errno", None)
    if number == errno.EMFILE and is_limited(RLIMIT_NOFILE):
        return "open files", "--module-files"
    if number == errno.EFBIG and is_limited(RLIMIT_FSIZE):
        return "the size of a file", "--module-file-size"
    if isinstance(error, MemoryError) and is_limited(RLIMIT_DATA):
        return "memory", "--module-memory"
    if getpid() != PAYLOAD_PID:  # without a sandbox, the remaining limits may be the machine's
        return None
    if number == errno.ENOSPC:
        has_inodes = os.statvfs("/tmp").f_ffree > 0
        return ("disk space", "--module-disk") if has_inodes else ("the number of files", "no option changes it")
    is_fork = number == errno.EAGAIN and re.search("fork|spawn", code)  # sockets give EAGAIN too
    if is_fork or error.args == ("can't start new thread",):
        return "processes and threads", "--module-processes"
    return None


class Limits:
    """Finds the limit that a failed test of a shared process has met. The sandbox (confine_limits.c) tells that only at
    the end of the process, and cannot say of which module."""

    FLAGS = {"processes and threads": records.MET_PROCESSES, "the size of a file": records.MET_FILE,
             "disk space": records.MET_TMP, "the number of files": records.MET_INODES}

    def __init__(self) -> None:
        self.disk = statvfs("/tmp") if getpid() == PAYLOAD_PID else None  # as it was at the last look

    def find_flag(self, error: BaseException) -> int:
        """Returns one of records.MET_*, or 0."""
        try:
            flag = self._look_at_disk()
            limit = next(filter(None, map(find_limit, chain(error))), None)
        except Exception:  # as in hint_for_limit(); and the test's patches are still in force
            return 0
        return self.FLAGS.get(limit[0], flag) if limit else flag

    def _look_at_disk(self) -> int:
        """A program that the test started raises nothing, but leaves a full disk or a file of the largest size."""
        if not self.disk:
            return 0
        before, disk = self.disk, statvfs("/tmp")
        self.disk = disk
        if disk.f_blocks and not disk.f_bfree:
            return records.MET_TMP
        if disk.f_files and not disk.f_ffree:
            return records.MET_INODES
        largest = getrlimit(RLIMIT_FSIZE)[0]
        if not is_limited(RLIMIT_FSIZE) or (before.f_bfree - disk.f_bfree) * disk.f_frsize < largest // 2:
            return 0
        sizes = (os.lstat(os.path.join(folder, name)).st_size for top in ("/work", "/tmp", "/dev/shm")
                 for folder, _, names in os.walk(top) for name in names)
        return records.MET_FILE if largest in sizes else 0


def is_limited(number: int) -> bool:
    """Whether the node's limit is in force: it sets both values alike, and a test may lower the soft one."""
    soft, hard = getrlimit(number)
    return soft == hard != RLIM_INFINITY


def explain_encoding(name: str, data: bytes, at: int) -> str:
    for mark, encoding in UTF16_MARKS:
        if data.startswith(mark):
            return "%s is %s, not UTF-8" % (name, encoding)
    return "%s is not UTF-8 (line %d)" % (name, data.count(b"\n", 0, at) + 1)


def explain_usage(text: str) -> str:
    """Returns argparse's error without the usage text, and names the packages that declare the unknown options."""
    line = text.rsplit(": error: ", 1)[-1].split("\n")[0]
    wanted = advice.find_plugins_of_options(line)
    return "%s (not installed: %s)" % (line, ", ".join(wanted)) if wanted else line


def unwrap(error: BaseException) -> BaseException:
    """Returns the original exception inside of pytest's WRAPPERS."""
    while type(error).__name__ in WRAPPERS:
        inner = getattr(error, "cause", None) or error.__cause__
        before_8 = getattr(error, "excinfo", None)
        if inner is None and isinstance(before_8, tuple):
            inner = before_8[1]
        if inner is None or type(inner).__name__ in ("ImportPathMismatchError", "Skipped"):
            break
        error = inner
    return error


def chain(error: Optional[BaseException]) -> Iterator[BaseException]:
    for _ in range(16):
        if error is None:
            return
        yield error
        error = error.__cause__ or error.__context__


def walk_frames(trace: Optional[TracebackType]) -> Iterator[Tuple[str, int]]:
    while trace:
        yield trace.tb_frame.f_code.co_filename, trace.tb_lineno
        trace = trace.tb_next


def plain_name(file: str) -> str:
    """A module's name without what downloads, copies and editors put into it: "Bank (1).py.txt" is bank."""
    stem = re.sub(r"(\.py|\.ipynb|\.txt)+$", "", file.lower()) if re.search(r"\.py|\.ipynb", file.lower()) else ""
    return re.sub(r"([ _-]*(\(\d+\)|copy|copia|cópia|final|v?\d+))+$", "", stem)


def walk_files(root: str) -> Iterator[str]:
    left = 2000
    for folder, folders, files in os.walk(root):
        folders[:] = sorted(filter(skip.is_searched, folders))
        prefix = "" if folder == root else os.path.relpath(folder, root) + "/"
        for file in sorted(files):
            left -= 1
            if left < 0:
                return
            yield prefix + file


def is_waiting_for_input(error: BaseException) -> bool:
    """Whether the error comes from reading the standard input, as by input(), with or without pytest's capture."""
    files: List[str] = [file for file, _ in walk_frames(error.__traceback__)]
    return isinstance(error, EOFError) or \
        isinstance(error, OSError) and files[-1].endswith(os.path.join("_pytest", "capture.py"))
