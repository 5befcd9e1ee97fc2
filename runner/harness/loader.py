"""The program that the node starts. It imports the harness without sys.modules or sys.meta_path, and runs server.py.

Each module of the harness gets its own `__import__`, in a copy of the built-ins. Code that such a module passes to
exec() must be given the real built-ins.

Python is not started with -I, which a project's child processes would inherit through sys.flags. Instead, the node
sets the environment, and this folder leaves sys.path at once.
"""
import sys

if __name__ == "__main__":
    del sys.path[0]
STARTED = frozenset(sys.modules)  # the modules that every interpreter has before its first line

import _blake2  # noqa: E402
import builtins  # noqa: E402
import marshal  # noqa: E402
import os  # noqa: E402
from importlib._bootstrap import ModuleSpec  # noqa: E402
from importlib._bootstrap_external import MAGIC_NUMBER, _compile_bytecode  # type: ignore[attr-defined]  # noqa: E402
from importlib._bootstrap_external import SourceFileLoader  # noqa: E402
from types import CodeType, ModuleType  # noqa: E402
from typing import Any, Dict, Sequence  # noqa: E402

# The harness keeps this module to itself: pytest does not import it, so a project may have one of that name.
if "_blake2" not in STARTED:
    del sys.modules["_blake2"]

RUNTIME = os.path.dirname(__file__)
# Files of other folders, which the build copies beside ours (runner/job/CMakeLists.txt), and the plugin's package.
SHARED = ("_generators", "ask_backend_hooks", "describe_dotenv", "describe_places", "describe_servers", "describe_skip")
SHARED_PACKAGE = "testmesh.plugin.mirror"

package = ModuleType("testmesh_harness")  # its attributes are the modules that have been imported
built: Dict[str, bytes] = {}  # by name: byte code from the build, if that used this version of Python
compiled: Dict[str, CodeType] = {}  # by name: the code that this process or its parent has compiled


def read_code(name: str) -> CodeType:
    path = os.path.join(RUNTIME, name + ".py")
    if name in built:
        return _compile_bytecode(built[name], source_path=path)
    if name not in compiled:
        with open(path, "rb") as file:
            compiled[name] = compile(file.read(), path, "exec")
    return compiled[name]


def describe(name: str) -> Dict[str, Any]:
    """Returns the attributes of a module of the harness. Without a loader in `__spec__`, Python 3.15 warns in each
    traceback through the module."""
    full_name, path = package.__name__ + "." + name, os.path.join(RUNTIME, name + ".py")
    spec = ModuleSpec(full_name, SourceFileLoader(full_name, path))
    return {"__name__": full_name, "__file__": path, "__spec__": spec, "__loader__": spec.loader}


def find_module(name: str) -> Any:
    """Returns a module of the harness, and runs it the first time."""
    modules = vars(package)
    if name not in modules:
        module = modules[name] = ModuleType(name)
        vars(module).update(describe(name), __builtins__=OUR_BUILTINS)
        try:
            exec(read_code(name), vars(module))
        except BaseException:
            del modules[name]
            raise
    return modules[name]


def import_module(name: str, globals: Any = None, locals: Any = None, fromlist: Sequence[str] = (),
                  level: int = 0) -> Any:
    if name == SHARED_PACKAGE or (level and not name):
        for each in fromlist:
            find_module(each)
        return package
    if level or name in SHARED:
        return find_module(name)
    if name == "_blake2":
        return _blake2
    return __import__(name, globals, locals, fromlist)


OUR_BUILTINS = dict(vars(builtins), __import__=import_module)

if __name__ == "__main__":
    vars(package)["loader"] = sys.modules["__main__"]
    globals().update(describe("loader"))  # observer.py recognises our frames by the name of their module
    with open(os.path.join(RUNTIME, "codes"), "rb") as codes:
        if codes.read(len(MAGIC_NUMBER)) == MAGIC_NUMBER:
            built.update(marshal.load(codes))
    find_module("server").main()
