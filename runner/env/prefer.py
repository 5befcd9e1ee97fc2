"""Runs an installer so that it keeps certain versions, unless a requirement needs another one.

    python -I -S prefer.py PINS TEMP COMMAND…

PINS is a file of lines NAME==VERSION. COMMAND is `uv pip compile`, which prefers the versions in its output file, or
`pip install`, which prefers those that are installed. The output and the exit code are those of COMMAND."""
import os
import re
import shutil
import subprocess
import sys

# An index that cannot be reached has no versions at all, and further tries would only wait for it.
ABSENT = re.compile(r"satisfies the requirement (\S+) \(from versions: (?!none)")


def install_available(pins: str, temp: str, *pip: str) -> None:
    """pip installs none of the pins if the index has lost one, so this tries again without that one."""
    with open(pins, encoding="utf-8") as file:
        lines = file.read().split()
    while lines:
        with open(os.path.join(temp, "available.txt"), "w", encoding="utf-8") as file:
            file.write("\n".join(lines))
        done = subprocess.run([*pip, "--no-deps", "-r", file.name], capture_output=True, check=False)
        absent = ABSENT.search(done.stderr.decode("utf-8", "replace"))
        if not absent or absent[1] not in lines:
            return
        lines.remove(absent[1])


def main(pins: str, temp: str, *command: str) -> int:
    if "compile" not in command:
        install_available(pins, temp, *command[:command.index("-r")])
        os.execv(command[0], command)
    chosen = shutil.copyfile(pins, os.path.join(temp, "chosen.txt"))
    code = subprocess.call([*command, "-o", chosen], stdout=subprocess.DEVNULL)
    if code == 0:
        with open(chosen, "rb") as file:
            sys.stdout.buffer.write(file.read())
    return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
