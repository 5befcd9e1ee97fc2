"""Scripts in a process forked from the warm server, seen from outside: as `python -u FILE` would show them."""
from __future__ import annotations

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import textwrap

import jobrun
import pytest

pytestmark = pytest.mark.ci

ANY_UID = 54321


@pytest.fixture(params=list(jobrun.MODES))
def bare(request: pytest.FixtureRequest, tmp_path: pathlib.Path) -> Bare:
    if jobrun.BUILD is None:
        pytest.skip("job-run is not built")
    jailed, cold = jobrun.MODES[request.param]
    tmp_path.chmod(0o755)
    return Bare(jobrun.Runner(pathlib.Path(sys.prefix), tmp_path, jailed, cold))


class Bare:
    def __init__(self, runner: jobrun.Runner) -> None:
        self.runner = runner

    def run(self, source: str | bytes, *args: str, stdin: str = "", name: str = "main.py", options: tuple = ()) -> dict:
        path = self.runner.tmp / name
        path.write_bytes(source if isinstance(source, bytes) else textwrap.dedent(source).encode())
        given = self.runner.tmp / "stdin"
        given.write_bytes(stdin.encode())
        words = [word for arg in args for word in ("--arg", arg)]
        return self.runner.run("--script", path, "--input", given, "--apart", *words, *options, env=False)[0]


def said(result: dict) -> tuple[str, str, int]:
    """Without a sandbox the folder has a name of its own."""
    errors = re.sub(r'"\S*/(testmesh-\w+|work)/project/', '"/work/project/', result["errors_output"])
    return result["output"], errors, result["exit_code"]


# What is compared with the interpreter itself: source, arguments, stdin.
SAME = {
    "hello": ("print('hello')", (), ""),
    "arguments": ("import sys; print(sys.argv[1:], __name__, __file__.endswith('main.py'))", ("a", "é b", ""), ""),
    "stdin": ("print(sum(map(int, input().split()))); print(repr(input()))", (), "1 2 3\n\u00e9"),
    "no stdin": ("input()", (), ""),
    "stdin is read by lines": ("import sys\nfor line in sys.stdin: print(line.strip())", (), "a\nb\r\nc"),
    "empty": ("", (), ""),
    "exit": ("import sys; sys.exit(3)", (), ""),
    "exit with a text": ("raise SystemExit('no')", (), ""),
    "exit with None": ("exit(None)", (), ""),
    "exit without a word": ("import os; print('a'); os._exit(7)", (), ""),
    "traceback": ("def f():\n    return 1 / 0\nf()", (), ""),
    "chained": ("try:\n    1 / 0\nexcept ZeroDivisionError:\n    {}['a']", (), ""),
    "syntax error": ("print('a'\nx = 1", (), ""),
    "indentation": ("if 1:\nprint(1)", (), ""),
    "files are closed": ("f = open('a.txt', 'w'); f.write('x')\ndef g(): return f\nprint(g().name)", (), ""),
    "objects say goodbye": ("class A:\n    def __del__(self): print('bye')\na = A()", (), ""),
    "what was registered runs": ("import atexit; atexit.register(print, 'end'); print('begin')", (), ""),
    "threads are waited for": (
        "import threading, time\ndef f():\n    time.sleep(0.1); print('late')\nthreading.Thread(target=f).start()",
        (), ""),
    "processes": (
        "import multiprocessing\nif __name__ == '__main__':\n"
        "    with multiprocessing.get_context('spawn').Pool(1) as p: print(p.map(abs, [-1]))", (), ""),
    "both streams": ("import sys\nprint('a')\nprint('b', file=sys.stderr)\nsys.stdout.buffer.write(b'c\\n')", (), ""),
    "streams": ("import sys\nfor s in sys.stdin, sys.stdout, sys.stderr:\n"
                "    print(s.name, s.mode, s.encoding, s.errors, s.newlines, s.line_buffering, s.write_through)",
                (), ""),
    "main": ("print(sorted(globals()), __spec__, __package__, __doc__)", (), ""),
    "hook": ("import sys\nsys.excepthook = lambda *a: print('hook', a[0])\n1 / 0", (), ""),
    "interrupted": ("raise KeyboardInterrupt", (), ""),
    "windows lines": ("if 1:\r\n    print('''a\r\nb''')\r\n", (), ""),
    "recursion": ("import sys; print(sys.getrecursionlimit(), sys.flags.isolated, sys.flags.safe_path)", (), ""),
    "annotations": ("x: int = 1\nprint(__annotations__)", (), ""),
}


@pytest.mark.parametrize("case", SAME)
def test_a_script_is_as_the_interpreter_runs_it(bare: Bare, case: str) -> None:
    source, args, stdin = SAME[case]
    found = bare.run(source, *args, stdin=stdin)
    folder = bare.runner.tmp / "real"
    folder.mkdir()
    (folder / "main.py").write_text(source, newline="")
    env = {"PATH": os.environ["PATH"], "LANG": "C.UTF-8", "PYTHONUNBUFFERED": "1", "PYTHONDONTWRITEBYTECODE": "1"}
    real = subprocess.run([os.path.realpath(sys.executable), "-u", str(folder / "main.py"), *args], check=False,
                          input=stdin.encode(), capture_output=True, env=env, cwd=folder)
    status = real.returncode if real.returncode >= 0 else 128 - real.returncode
    errors = real.stderr.decode().replace(str(folder), "/work/project")
    assert said(found) == (real.stdout.decode(), errors, status)
    assert sorted(found["folder"]) == sorted(path.name for path in folder.iterdir())


def test_encodings(bare: Bare) -> None:
    assert bare.run("print('é')".encode("utf-8-sig"))["output"] == "é\n"
    assert bare.run("# coding: latin-1\nprint('é')".encode("latin-1"))["output"] == "é\n"
    assert "SyntaxError" in bare.run("print('é')".encode("latin-1"))["errors_output"]
    assert bare.run("print(__file__.split('/')[-1])", name="été 1.py")["output"] == "été 1.py\n"


def test_what_it_wrote_outlives_its_sandbox(bare: Bare) -> None:
    result = bare.run("open('a.txt', 'w').write('x')\nopen('b', 'w').write(str(5))")
    assert result["outcome"] == "passed"
    assert {name: text for name, text in result["folder"].items() if name != "main.py"} == {"a.txt": "x", "b": "5"}


@pytest.mark.skipif(os.geteuid() != 0, reason="the other modes run as a plain user already")
def test_the_same_holds_for_a_plain_user(bare: Bare) -> None:
    python = os.path.realpath("/usr/bin/python3")
    if jobrun.BUILD is None or not os.path.exists(python) or not bare.runner.jailed:
        pytest.skip("needs a sandbox, and an interpreter that everybody may run")
    with tempfile.TemporaryDirectory(dir="/tmp") as name:
        folder = pathlib.Path(name)
        (folder / "main.py").write_text("open('a.txt', 'w').write('x')")
        shutil.copy(jobrun.BUILD / "job-run", folder)
        for path in (folder, *folder.iterdir()):
            os.chown(path, ANY_UID, ANY_UID)
        command = [folder / "job-run", "--runtime", folder / "runtime", "--python", python, "--script",
                   folder / "main.py"]
        done = subprocess.run(command, capture_output=True, user=ANY_UID, group=ANY_UID, extra_groups=[], check=True)
    result = json.loads(done.stdout)
    assert (result["outcome"], result["folder"]["a.txt"]) == ("passed", "x"), result


def test_a_time_limit_loses_nothing(bare: Bare) -> None:
    result = bare.run("print('a', end='')\nf = open('a', 'w'); f.write('x'); f.flush()\nimport time; time.sleep(600)",
                      options=("--wall-ms", 3000))
    assert (result["outcome"], result["limit"], result["output"]) == ("timeout", "wall", "a")
    assert result["folder"]["a"] == "x"


def test_one_script_knows_nothing_of_another(bare: Bare) -> None:
    begin = "import json, os; there = os.path.expanduser('~/left'); "
    bare.run(begin + "json.dumps = None; os.environ['A'] = 'b'; open('left', 'w'); open(there, 'w')")
    source = begin + "print(json.dumps(1), os.environ.get('A'), os.listdir(), os.path.exists(there))"
    assert json.loads(bare.run(source)["output"].split()[0]) == 1
    assert bare.run(source)["output"] == "1 None ['main.py'] False\n"


def test_pytest_is_not_there_before_it_is_asked_for(bare: Bare) -> None:
    source = "import sys; print([name for name in sys.modules if 'pytest' in name or 'testmesh' in name])"
    assert bare.run(source)["output"] == "[]\n"
