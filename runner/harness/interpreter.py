"""Hints for errors that the node's Python may have caused: newer syntax, or a standard module that it lacks.

cause.py appends them to the message of a failure.
"""
import functools
import sys
from typing import Dict, Iterable, Sequence

# Standard modules that a build or a distribution may leave out, each with the Debian package that has it.
PACKAGED = {"tkinter": "python3-tk", "_tkinter": "python3-tk", "turtle": "python3-tk", "_gdbm": "python3-gdbm",
            "ensurepip": "python3-venv", "idlelib": "idle"}
if sys.version_info < (3, 12):
    PACKAGED.update(distutils="python3-distutils", lib2to3="python3-lib2to3")
OPTIONAL = {*PACKAGED, "_bz2", "_ctypes", "_curses", "_curses_panel", "_dbm", "_hashlib", "_lzma", "_sqlite3", "_ssl",
            "_zstd", "curses", "pyexpat", "readline", "sqlite3", "zlib"}
VERSION = "%d.%d" % sys.version_info[:2]

PARSE = "import sys; compile(open(sys.argv[1], 'rb').read(), sys.argv[1], 'exec')"

newer: Dict[int, str] = {}  # the programs of the node's Pythons that are newer than this one, by minor version
is_alone = True  # The node has no other Python.


def use_pythons(words: Sequence[str]) -> None:
    """`words` are a version and its program, in turns."""
    global newer, is_alone
    programs = {int(version.split(".")[1]): program for version, program in zip(words[::2], words[1::2])}
    newer = {minor: programs[minor] for minor in sorted(programs) if minor > sys.version_info[1]}
    is_alone = len(programs) < 2


@functools.lru_cache(maxsize=None)
def is_parsed_by(minor: int, path: str) -> bool:
    try:
        import subprocess

        return subprocess.run([newer[minor], "-I", "-S", "-c", PARSE, path], stdin=subprocess.DEVNULL, env={},
                              capture_output=True, timeout=10).returncode == 0
    except Exception:  # a test may have replaced these functions, or used up a limit
        return False


def find_parsing_python(error: BaseException) -> int:
    """Returns the minor version of the oldest newer Python that accepts the file of a SyntaxError; else 0. The newest
    is asked first, because most such errors are plain mistakes."""
    if type(error) is not SyntaxError or not newer or not is_parsed_by(max(newer), error.filename):
        return 0
    return next(minor for minor in newer if is_parsed_by(minor, error.filename))


def explain_syntax(error: BaseException, is_given: bool) -> str:
    """The end of the message for a SyntaxError in a file; else "". `is_given`: the tests are an instructor's, so a
    student reads the message."""
    if type(error) is not SyntaxError or not str(error.filename).endswith(".py"):
        return ""
    minor = find_parsing_python(error)
    if minor:
        choice = "the instructor chooses it with `python` in testmesh.ini" if is_given else "choose it with --python"
        return "; the code needs a newer Python than %s, such as 3.%d: %s" % (VERSION, minor, choice)
    return "" if is_given or not is_alone else "; the code may need a newer Python than %s: the operator adds one " \
        "with `uv python install` and a restart of the node, and --python chooses it" % VERSION


def explain_import(errors: Iterable[BaseException]) -> str:
    """The end of the message for a chain of exceptions that a missing standard module has caused; else ""."""
    for error in errors:
        if not isinstance(error, ImportError):
            break
        name = str(error.name)
        name = "distutils" if name.startswith("distutils.") else name  # Debian keeps a stub of this package.
        if name in OPTIONAL and error.name not in sys.modules:  # A loaded module only lacks the imported name.
            is_packaged = name in PACKAGED and sys.base_prefix == "/usr"
            return "; the node's Python %s lacks the standard module %s, which is no fault of the project: the " \
                   "operator must install %s" % (VERSION, name, PACKAGED[name] + " (Debian's name)" if is_packaged else
                                                 "a complete Python, such as one from `uv python install`")
    return ""
