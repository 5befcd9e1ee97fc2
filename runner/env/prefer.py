"""Runs an installer so that it keeps certain versions, unless a requirement needs another one.

    python -I -S prefer.py PINS TEMP COMMAND…

PINS is a file of lines NAME==VERSION. COMMAND is `uv pip compile`, which prefers the versions in its output file, or
`pip install`, which prefers those that are installed. The output and the exit code are those of COMMAND."""
import os
import shutil
import subprocess
import sys


def main(pins: str, temp: str, *command: str) -> int:
    if "compile" not in command:
        subprocess.run([*command[:command.index("-r")], "--no-deps", "-r", pins], capture_output=True, check=False)
        os.execv(command[0], command)
    chosen = shutil.copyfile(pins, os.path.join(temp, "chosen.txt"))
    code = subprocess.call([*command, "-o", chosen], stdout=subprocess.DEVNULL)
    if code == 0:
        with open(chosen, "rb") as file:
            sys.stdout.buffer.write(file.read())
    return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
