"""runner/harness/prebuilt_config.py: what pytest does in the server is what it would do in the job."""
import pathlib
import re
import subprocess
import sys

import harness
import jobrun
import pytest

pytestmark = pytest.mark.ci

PROGRAM = """
import os, sys, pytest
from _pytest import config

sys.path.append(os.path.dirname(%r))
import harness

payload = harness.load("payload")
beginning = harness.load("prebuilt_config").prepare()
assert beginning and sys.argv[0] == "-c"
os.chdir(sys.argv[1])
prepared, arguments, runs = sys.argv[2] == "prepared", sys.argv[3:], []
real, take = config.get_config, beginning._take
beginning._take = lambda *given, **named: runs.append(take(*given, **named)) or runs[-1]
payload.pose_as_main(arguments)
if prepared:
    beginning.offer()
status = pytest.main(arguments)
assert config.get_config is real
print("made before:", [run is beginning.made for run in runs], file=sys.stderr)
sys.exit(status)
""" % harness.__file__


def run(folder: pathlib.Path, how: str, *arguments: str, python: str = sys.executable) -> "tuple[int, str, str]":
    done = subprocess.run([python, "-c", PROGRAM, str(folder), how, *arguments], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    return done.returncode, re.sub(r"in [0-9.]+s", "in a moment", done.stdout), done.stderr


@pytest.mark.parametrize("arguments, is_taken", [
    (["-v", "-o", "python_functions=check"], True), (["--help"], True), (["--no-such-option"], True),
    (["-p", "no:terminal"], False), (["-pno:cacheprovider", "-v"], False)])
def test_a_run_is_the_same(tmp_path: pathlib.Path, arguments: "list[str]", is_taken: bool) -> None:
    (tmp_path / "conftest.py").write_text("def pytest_report_header(config):\n"
                                          "    return repr(config.invocation_params)\n")
    (tmp_path / "test_it.py").write_text("def check():\n    assert [1] == [2]\n")
    status, printed, errors = run(tmp_path, "prepared", *arguments)
    expected_status, expected, expected_errors = run(tmp_path, "anew", *arguments)
    assert errors.endswith(f"made before: [{is_taken}]\n")
    assert (status, printed) == (expected_status, expected)
    assert errors.splitlines()[:-1] == expected_errors.splitlines()[:-1]


OPTIONS_CONFTEST = """
import argparse, sys
built, build = [], argparse.ArgumentParser.__init__
argparse.ArgumentParser.__init__ = lambda *given, **named: built.append(1) or build(*given, **named)

def pytest_addoption(parser):
    %s

def pytest_report_header(config):
    print("has built:", bool(built), file=sys.stderr)
    return repr(sorted(vars(config.option).items()))
"""


@pytest.mark.parametrize("change, argument, expected", [
    ("pass", "--tb=line", "has built: False"), ("pass", "--mine", "rootdir: "),
    ("parser.addoption('--mine')", "--mine=1", "has built: True"),
    ("next(each for each in parser.getgroup('terminal reporting').options if each.dest == 'tbstyle')"
     "._attrs['choices'] = ['no']", "--tb=line", "invalid choice")], ids=["same", "unknown", "added", "changed"])
@pytest.mark.skipif(jobrun.BUILD is None, reason="job-run is not built")
def test_the_parser_serves_until_an_option_changes(tmp_path: pathlib.Path, change: str, argument: str,
                                                   expected: str) -> None:
    """pytest 9 has only one parser, so this needs an older one."""
    python = str(jobrun.environment("8.3.5") / "bin/python")
    (tmp_path / "conftest.py").write_text(OPTIONS_CONFTEST % change)
    ours, plain = (run(tmp_path, how, argument, python=python) for how in ("prepared", "anew"))
    assert expected in ours[2] and ours[:2] == plain[:2]
    assert ours[2].replace("built: False", "built: True").splitlines()[:-1] == plain[2].splitlines()[:-1]
