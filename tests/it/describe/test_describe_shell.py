"""Properties of the parser of bash, and of the choice of commands, on generated scripts."""
from __future__ import annotations

import contextlib
import cProfile
import json
import os
import pstats
import random
import re
from pathlib import Path
from typing import Any

import describing
import harness
import pytest
from describe_shell import parse
from plugin_runs import write

pytestmark = pytest.mark.harmless

# %c stands for a command, and %w for a word. `bad` is the program that must never run, and bad.sh calls it.
COMMANDS = ["echo %w", "echo %w > a", "A=%w", "export A=%w", "A=(%w %w)", "A=%w true", "[ %w = a ]", "[[ %w == a ]]",
            "%c; %c", "%c\n%c", "%c && %c", "%c || %c", "%c | %c", "! { %c; }", "( %c )", "{ %c; } >> a",
            "if %c; then %c; else %c; fi", "for x in %w; do %c; done", "while %c; do %c; break; done",
            "case %w in b) %c;; *) %c;; esac", "case a in %w) %c;; esac", "f() { %c; }; f", "{ cat <<E\n%w\nE\n}",
            "cat <<< %w", "echo %w # it's\n%c", "echo \\\n%w", "env A=%w %c", "echo a | xargs %c", "time %c"]
WORDS = ["$( %c )", '"$( %c )"', "<( %c )", "${B:-%w}", "$(( 1 + %w ))", "%w%w"]
LAST = {"%c": ["bad", "bad", "true", "false", "source bad.sh", "uv run manage.py a"],
        "%w": ["a", "$A", "'a;b'", "`bad`", "$(bad)", "\\'", "$'\\''", "${{ matrix.a }}"]}
PIECES = [*re.split("(%.| )", " ".join(COMMANDS + WORDS)), *"\"'`\\\n\0$<>(){}", "cd", "cp", "sed -i", "source", ".env"]


def generate(chance: random.Random, depth: int, kind: str = "%c") -> str:
    shape = chance.choice(LAST[kind] if depth == 0 or chance.random() < 0.3 else COMMANDS if kind == "%c" else WORDS)
    return re.sub("%[cw]", lambda part: generate(chance, depth - 1, part[0]), shape)


def describe(root: Path, scripts: list[str]) -> Any:
    steps = [{"run": script} for script in [*scripts, "touch a", "pytest"]]
    write(root, {".github/workflows/ci.yml": json.dumps({"name": "pytest", "jobs": {"a": {"steps": steps}}}, indent=1),
                 "test_a.py": "", "bad.sh": "bad\n", "manage.py": ""})
    return describing.describe(str(root), ["3.11", "--as-author", "--lacks-setup"])["run"]


def test_damaged_scripts_raise_only_value_errors_in_the_parser(tmp_path: Path) -> None:
    chance = random.Random(1)
    for _ in range(4):
        scripts = []
        for _ in range(60):
            script = generate(chance, 3)
            at = chance.randrange(len(script))
            scripts.append(script[:at] + chance.choice(PIECES) + script[at + chance.randrange(4):])
            with contextlib.suppress(ValueError):
                parse(scripts[-1])
        assert describe(tmp_path, scripts)["steps"]


@pytest.mark.parametrize("seed", [1, 16, 32])
def test_no_other_program_runs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, seed: int) -> None:
    for name in "bad", "uv", "python":
        write(tmp_path, {"bin/" + name: "#!/bin/sh\n" + 'echo $N >> "$GITHUB_WORKSPACE/ran"\n' * (name != "python")})
        (tmp_path / "bin" / name).chmod(0o755)
    monkeypatch.setenv("PATH", "%s/bin:%s" % (tmp_path, os.environ["PATH"]))
    chance = random.Random(seed)
    scripts = ["export N=%d\ntouch started\n%s" % (number, generate(chance, 3)) for number in range(60)]
    run = describe(tmp_path, scripts)
    assert len(run["steps"]["steps"]) > 40
    (tmp_path / "ran").touch()
    harness.load("steps").run(str(tmp_path), run)
    assert (tmp_path / "started").exists()
    assert not [scripts[int(number)] for number in (tmp_path / "ran").read_text().split()]


@pytest.mark.parametrize("shape", ["echo $(%s)", "if %s; then :; fi", "touch a; %s", "echo | %s"])
def test_the_work_grows_with_the_script(tmp_path: Path, shape: str) -> None:
    def count_calls(size: int) -> int:
        script = "true"
        for _ in range(size):
            script = shape % script
        with cProfile.Profile() as profile:
            describe(tmp_path, [script])
        return int(pstats.Stats(profile).total_calls)  # type: ignore[attr-defined]

    count_calls(1)  # imports
    assert count_calls(10) < 4 * count_calls(5) and count_calls(80) < 3 * count_calls(40)
