"""Runs job-run, the program behind one module's tests: in a jail and without, from a warm server and cold.

TESTMESH_BUILD names the build folder; TESTMESH_PYTESTS the versions of pytest, separated by commas.
tests/it/conftest.py has the fixtures.
"""
import fcntl
import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import textwrap
import threading
from typing import Dict, List, Optional, Sequence, Tuple

ROOT = pathlib.Path(__file__).resolve().parents[2]
VERSIONS = os.environ.get("TESTMESH_PYTESTS", "8.3.5").split(",")
LIMIT_S = 120
MODES = {"jail": (True, False), "jail-cold": (True, True), "plain": (False, False)}


def find_build() -> Optional[pathlib.Path]:
    named = os.environ.get("TESTMESH_BUILD")
    if named:
        return pathlib.Path(named) if (pathlib.Path(named) / "job-run").exists() else None
    found = sorted(ROOT.glob("build/*/job-run"), key=lambda path: path.stat().st_mtime)
    return found[-1].parent if found else None


BUILD = find_build()
RUNTIME = BUILD and BUILD / "test-envs" / ("runtime-" + os.environ.get("TESTMESH_TEST_LANE", "0"))


def environment(version: str, *packages: str) -> pathlib.Path:
    """A virtual environment with this pytest and `packages`, kept in the build folder and made by one process alone."""
    assert BUILD is not None
    path = BUILD / "test-envs" / "+".join([version, *packages])
    path.parent.mkdir(exist_ok=True)
    with open(path.parent / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (path / "ready").exists() or (path / "bin/python").resolve() != pathlib.Path(sys.executable).resolve():
            shutil.rmtree(path, ignore_errors=True)
            subprocess.run([sys.executable, "-m", "venv", "--without-pip", str(path)], check=True)
            subprocess.run([sys.executable, "-m", "pip", "--python", str(path / "bin/python"), "install",
                            "-q", "--disable-pip-version-check", "pytest==" + version, *packages], check=True)
            (path / "ready").touch()
    return path


class Served:
    """A job-run that stays, with its warm server, and runs what it is told."""

    def __init__(self, command: List[str]) -> None:
        self.process = subprocess.Popen([*command, "--serve"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def ask(self, options: Sequence[object]) -> List[dict]:
        assert self.process.stdin and self.process.stdout
        found: List[dict] = []
        late = threading.Timer(LIMIT_S, self.process.kill)
        late.start()
        try:
            self.process.stdin.write("\x1f".join(map(str, options)).encode() + b"\n")
            self.process.stdin.flush()
            for line in iter(self.process.stdout.readline, b""):
                if line == b".\n":
                    return found
                found.append(json.loads(line))
        finally:
            late.cancel()
        raise AssertionError("job-run ended with %s" % self.process.wait())

    def end(self) -> int:
        assert self.process.stdin
        self.process.stdin.close()
        return self.process.wait(LIMIT_S)


served: Dict[Tuple[str, ...], Served] = {}


class Runner:
    """job-run in one mode: jailed or not, warm or cold."""

    def __init__(self, env: pathlib.Path, tmp: pathlib.Path, jailed: bool, cold: bool) -> None:
        self.env, self.tmp, self.jailed, self.cold = env, tmp, jailed, cold
        self.tree = tmp / "tree"
        self.tree.mkdir()
        self.layers: List[pathlib.Path] = []

    def write(self, name: str, text: str) -> None:
        path = self.tree / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(textwrap.dedent(text))

    def command(self, env: bool = True) -> List[str]:
        """What does not change from test to test."""
        real = pathlib.Path(os.path.realpath(sys.executable))
        python = str(self.env / "bin/python") if not self.jailed else "/env/bin/python"
        command = [str(BUILD / "job-run"), "--runtime", str(RUNTIME), "--python", python if env else str(real)]
        if env:
            command += ["--env", str(self.env)]
        if self.jailed and not str(real).startswith("/usr/"):
            command += ["--bind", str(real.parents[1])]
        if not self.jailed:
            command.append("--unsandboxed")
        if self.cold:
            command.append("--cold")
        return command

    def list_given(self, options: Sequence[object]) -> None:
        """Writes the list of the instructor's files, as the intake does (runner/intake/given/reserved.h)."""
        def values(name: str) -> List[str]:
            return [str(value) for option, value in zip(options, options[1:]) if option == name]

        paths = values("--given-file") or [str(path.relative_to(self.tree)) for path in self.tree.glob("tests/**/*")]
        paths += values("--module") + ["pytest.ini"] * ("--has-settings" in options)
        self.write(".testmesh/given", "".join(hashlib.blake2b(path.encode(), digest_size=32).hexdigest() + "\n"
                                              for path in paths))

    def run(self, *options: object, env: bool = True) -> List[dict]:
        if "--given" in options:
            self.list_given(options)
        command = tuple(self.command(env))
        if command not in served or served[command].process.poll() is not None:
            served[command] = Served(list(command))
        layers = [word for layer in self.layers for word in ("--layer", layer)]
        return served[command].ask(["--tree", self.tree, *layers, *options])

    def module(self, text: str, *options: object, name: str = "test_it.py") -> dict:
        self.write(name, text)
        return self.run("--module", name, *options)[0]


def cases(result: dict) -> Dict[str, str]:
    return {case["test"]: case["outcome"] for case in result["cases"]}


def counts(result: dict) -> Dict[str, int]:
    names = ("passed", "failed", "errors", "skipped", "xfailed", "xpassed")
    return {name: result[name] for name in names if result[name]}
