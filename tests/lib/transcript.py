"""Compares what the manual shows with what commands print.

A block of code that begins with `$ ` is a transcript: commands, each followed by its output. Lines are compared in any
order, and without regard to the width of whitespace. `…` stands for any text, and alone on a line for further lines.
"""

from __future__ import annotations

import re
import subprocess
from pathlib import Path
from typing import Mapping, Sequence

# Any text, a duration, an address, the length of pytest's ruler.
VARIABLE = re.compile(r"…|\d+\.\d+ ?s\b|127\.0\.0\.1:\d+|={3,}")
END = "\x1e"  # of one command's output


def commands(page: str) -> list[tuple[str, str]]:
    """Each command of the page's transcripts, with the output that it shows."""
    blocks = re.findall(r"^```\w*\n(.*?)^```", page, re.M | re.S)
    return [found for block in blocks if block.startswith("$ ")
            for found in re.findall(r"^\$ (.*)\n((?:(?!\$ ).*\n)*)", block, re.M)]


def lines(text: str) -> list[str]:
    return [" ".join(line.split()) for line in text.splitlines() if line.strip()]


def differences(shown: str, printed: str) -> list[str]:
    """`- LINE` is only shown, `+ LINE` only printed."""
    wanted, rest, missing = lines(shown), lines(printed), []
    for line in wanted:
        if line == "…":
            continue
        pattern = ".*".join(map(re.escape, VARIABLE.split(line)))
        found = next((other for other in rest if re.fullmatch(pattern, other)), None)
        if found is None:
            missing.append("- " + line)
        else:
            rest.remove(found)
    return missing + ([] if "…" in wanted else ["+ " + line for line in rest])


def check(page: str, folder: Path, env: Mapping[str, str], prefix: Sequence[str] = ()) -> None:
    """Runs the page's commands in one shell, which `prefix` starts, and asserts that they print what it shows."""
    steps = commands(page)
    script = "".join(f"{command}\ncode=$?; printf '{END}'; (exit $code)\n" for command, _ in steps)
    done = subprocess.run([*prefix, "bash", "-c", script], cwd=folder, env=env, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, encoding="utf-8", timeout=600, check=False)
    outputs = done.stdout.split(END)[:-1]
    assert steps and len(outputs) == len(steps), done.stdout
    wrong = ["\n".join([f"$ {command}", printed, *found]) for (command, shown), printed in zip(steps, outputs)
             if (found := differences(shown, printed))]
    assert not wrong, "\n\n".join(wrong)
