"""Runs a user's script (/execute and /eval) as `python -u FILE ARGUMENTS` would, but in a fork of a warm interpreter.

No result is sent: the node sees the script's output, its exit status and the files left in its folder.
"""
import io
import os
import socket
import struct
import sys
import types
from typing import Any, Dict, List, Optional, Sequence

from . import records


def place(job: Dict[str, Any], record: int, fds: Sequence[int]) -> None:
    """Writes the script into the working folder; the sandbox's init process calls this. `fds` are the script's source
    and its standard input. The node gets a descriptor of the folder over the socket `record`, which keeps the folder
    readable after the sandbox has ended."""
    source, stdin = fds
    with open(job["script"]["name"], "wb") as file:
        file.write(os.pread(source, os.fstat(source).st_size, 0))
    os.dup2(stdin, 0)
    os.close(source)
    os.close(stdin)
    folder = os.open(".", os.O_RDONLY | os.O_DIRECTORY)
    with socket.socket(fileno=record) as stream:
        begin = records.pack((0, records.BEGIN, records.VERSION))
        stream.sendmsg([begin], [(socket.SOL_SOCKET, socket.SCM_RIGHTS, struct.pack("i", folder))])
        stream.detach()
    os.close(folder)


def run(job: Dict[str, Any], root: str) -> None:
    """Runs the script as __main__, and ends the process."""
    path = os.path.join(root, job["script"]["name"])
    arguments = [path] + job["script"]["args"]
    open_streams()
    main = pose_as_main(path, arguments)
    status = execute_file(path, main)
    del main
    exit_interpreter(status)


def open_streams() -> None:
    """Makes the output unbuffered, as -u does, so that none is lost if the script is killed."""
    replace_stream("stdin", io.BufferedReader(io.FileIO(0, "r", closefd=False)), "r")
    replace_stream("stdout", io.FileIO(1, "w", closefd=False), "w")
    replace_stream("stderr", io.FileIO(2, "w", closefd=False), "w")
    os.environ["PYTHONUNBUFFERED"] = "1"  # for the programs that it starts


def replace_stream(name: str, binary: Any, mode: str) -> None:
    old = getattr(sys, name)
    getattr(binary, "raw", binary).name = f"<{name}>"
    newline = "\n" if mode == "w" else None
    stream: Any = io.TextIOWrapper(binary, old.encoding, old.errors, newline, write_through=True)
    stream.mode = mode
    for attribute in (name, f"__{name}__"):
        setattr(sys, attribute, stream)


def pose_as_main(path: str, arguments: List[str]) -> types.ModuleType:
    from importlib.machinery import SourceFileLoader

    main = types.ModuleType("__main__")
    main.__dict__.update(__file__=path, __builtins__=sys.modules["builtins"],
                         __loader__=SourceFileLoader("__main__", path))
    if sys.version_info < (3, 15):
        main.__dict__["__cached__"] = None
    if sys.version_info < (3, 14):
        main.__dict__["__annotations__"] = {}
    sys.modules["__main__"] = main
    sys.argv[:] = arguments
    if hasattr(sys, "orig_argv"):
        sys.orig_argv[:] = [sys.executable, "-u"] + arguments
    sys.path.insert(0, os.path.dirname(path))
    return main


def execute_file(path: str, main: types.ModuleType) -> int:
    try:
        with open(path, "rb") as file:
            source = file.read()
        exec(compile(source, path, "exec", dont_inherit=True), main.__dict__)
    except SystemExit as error:
        return status_of(error.code)
    except BaseException as error:
        trace = error.__traceback__
        while trace and trace.tb_frame.f_code.co_filename == __file__:
            trace = trace.tb_next
        sys.excepthook(type(error), error.with_traceback(trace), trace)
        return 130 if isinstance(error, KeyboardInterrupt) else 1
    return 0


def status_of(code: Optional[object]) -> int:
    if code is None:
        return 0
    if isinstance(code, int):
        return code & 255
    print(code, file=sys.stderr)
    return 1


def exit_interpreter(status: int) -> None:
    """Exits as Python does: waits for threads, calls atexit's functions and closes open files."""
    import ctypes

    ctypes.pythonapi.Py_Exit(status)
