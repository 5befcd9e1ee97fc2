"""The `testmesh` command of the Python package: replaces this process with the compiled program in bin/.

An installation without that program runs one from PATH, which this command would otherwise hide, or prints how to get
one. The pytest plugin in plugin/ works either way.
"""

from __future__ import annotations

import contextlib
import os
import pathlib
import sys
import sysconfig
import typing

PROGRAM = pathlib.Path(__file__).parent / "bin" / "testmesh"
FAILURE = pathlib.Path(__file__).with_name("failure.txt")  # exists if the build of the program has failed
ELF_MAGIC = b"\x7fELF"
EXIT_USAGE = 4  # the program's exit code for a command that it does not have

WITHOUT_PROGRAM = """\
testmesh: this installation has only the pytest plugin; {why}.

With the URL of a node, you can:
  pytest --mesh URL     run the tests of the current project on the mesh
  open URL in a browser to upload projects, grade a class and see the results

To get the program:
  {how}"""
ADVICE_ON_LINUX = {"why": "the program was not built",
                   "how": "install the manylinux wheel, or run ./boot.sh build in a clone of the repository"}
ADVICE_ELSEWHERE = {"why": "the program needs Linux",
                    "how": "use Linux, for example in Docker, a virtual machine or WSL 2"}


def find_program() -> pathlib.Path | None:
    """Returns the compiled program. A script of its name is skipped, because it may be this command."""
    for path in (PROGRAM, *(pathlib.Path(folder, "testmesh") for folder in os.get_exec_path())):
        with contextlib.suppress(OSError), path.open("rb") as file:
            if file.read(len(ELF_MAGIC)) == ELF_MAGIC and os.access(path, os.X_OK):
                return path
    return None


def choose_advice() -> dict[str, str]:
    if FAILURE.exists():
        return {**ADVICE_ON_LINUX, "why": "the program could not be built:\n" + FAILURE.read_text("utf-8")}
    return ADVICE_ON_LINUX if sys.platform == "linux" else ADVICE_ELSEWHERE


def main() -> typing.NoReturn:
    program = find_program()
    if not program:
        print(WITHOUT_PROGRAM.format_map(choose_advice()), file=sys.stderr)
        sys.exit(EXIT_USAGE)
    environment = dict(os.environ)
    uv = pathlib.Path(sysconfig.get_path("scripts"), "uv")  # uv is a dependency of this package
    if uv.exists():
        environment.setdefault("TESTMESH_UV", str(uv))
    os.execve(program, ["testmesh", *sys.argv[1:]], environment)
