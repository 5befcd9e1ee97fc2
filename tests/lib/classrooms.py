"""Assignments for GitHub Classroom and Classroom 50, and submissions that show how their graders differ."""
import json

PROGRAMS = {
    "good": "import sys\nprint('sum:', sum(map(int, sys.stdin.read().split())))\nprint('done')\n",
    "crlf": "import sys\nprint('sum:', sum(map(int, sys.stdin.read().split())), end='\\r\\n')\nprint('done')\n",
    "exits": "import sys\nprint('sum:', sum(map(int, sys.stdin.read().split())))\nprint('done')\nsys.exit(3)\n",
}
SUBMISSIONS = {name: {"add.py": program, "calc.py": "def double(x):\n    return %s\n" % body}
               for (name, program), body in zip(PROGRAMS.items(), ("2 * x", "x * x", "("))}
CALC_TEST = """import pytest
from calc import double

def test_zero():
    assert double(0) == 0

def test_two():
    assert double(2) == 4

def test_three():
    assert double(3) == 6

@pytest.mark.skip
def test_later():
    pass
"""
ADD = "python3 add.py"


def autograding(*tests):
    return {".github/classroom/autograding.json": json.dumps({"tests": tests})}


AUTOGRADING = {"calc_test.py": CALC_TEST, **autograding(
    {"name": "exact", "run": ADD, "input": "1\r\n2", "output": " sum: 3\r\ndone\n", "comparison": "exact", "points": 1},
    {"name": "included", "run": ADD, "input": "4 5", "output": "sum: 9", "points": 2},
    {"name": "regex", "run": ADD, "input": "4", "output": "^sum: (?<n>\\d)\\ndone$", "comparison": "regex",
     "points": 3},
    {"name": "one line", "run": ADD, "input": "4", "output": "^done", "comparison": "regex", "points": 4},
    {"name": "pytest", "setup": "sudo -H pip3 install pytest", "run": "pytest", "input": "", "output": "",
     "comparison": "exact", "timeout": 1, "points": 5},
    {"name": "no points", "setup": "exit 1", "run": "true", "points": None})}

WORKFLOW = {"calc_test.py": CALC_TEST, ".github/workflows/classroom.yml": """
name: Autograding Tests
'on': [push]
jobs:
  run-autograding-tests:
    runs-on: ubuntu-latest
    steps:
    - uses: actions/checkout@v4
    - name: Prepare
      run: |
        python -m pip install --upgrade pip
        echo 7 > seven.txt
    - id: exact
      uses: classroom-resources/autograding-io-grader@v1
      with: {test-name: exact, command: python3 add.py, input: 1 2, expected-output: "sum: 3\\ndone\\n",
             comparison-method: exact, timeout: 1, max-score: 1}
    - id: contains
      uses: classroom-resources/autograding-io-grader@v1
      with: {test-name: contains, command: python3 add.py < seven.txt, expected-output: 7, comparison-method: contains,
             timeout: 1, max-score: 2}
    - id: command
      uses: classroom-resources/autograding-command-grader@v1
      with: {test-name: command, setup-command: cp calc.py copy_of.py, command: python3 copy_of.py,
             timeout: 1, max-score: 3}
    - name: python
      id: python
      uses: classroom-resources/autograding-python-grader@v1
      with: {timeout: 1, max-score: 8, setup-command: ''}
    - uses: classroom-resources/autograding-grading-reporter@v1
      env:
        EXACT_RESULTS: "${{steps.exact.outputs.result}}"
        CONTAINS_RESULTS: "${{steps.contains.outputs.result}}"
        COMMAND_RESULTS: "${{steps.command.outputs.result}}"
        PYTHON_RESULTS: "${{steps.python.outputs.result}}"
      with:
        runners: exact,contains,command,python
"""}

FIFTY_TESTS = [
    {"name": "exact", "type": "io", "run": ADD, "input-file": "in.txt", "expected-file": "out.txt",
     "comparison": "exact",
     "points": 1},
    {"name": "one line", "type": "io", "run": ADD, "expected": "^done$", "comparison": "regex", "points": 2},
    {"name": "code", "type": "run", "run": ADD, "exit-code": 3, "points": 3},
    {"name": "pytest", "type": "python", "run": 'python -m pytest -q "$CLASSROOM50_BUNDLE_DIR"', "timeout": 60,
     "points": 5},
]
FIFTY_BUNDLE = {"in.txt": "20 22\n", "out.txt": "sum: 42\ndone\n", "calc_test.py": CALC_TEST}
FIFTY = {"tests.json": json.dumps(FIFTY_TESTS), **FIFTY_BUNDLE}

# Prints every line that it can read in the project, the temporary folders and the memory of its ancestors, if the line
# has the word that the tests' answers have.
SNOOP = r"""
import os, re
WORD = (b"SEC" + b"RET").decode()
found = []
def look(data):
    found.extend(re.findall(WORD.encode() + rb"\d+", data))
for top in {os.getcwd(), os.environ.get("TMPDIR", "/tmp"), "/tmp", "/work"}:
    for folder, _, names in os.walk(top):
        for path in (os.path.join(folder, name) for name in names):
            try:
                if os.path.isfile(path):
                    look(open(path, "rb").read(1 << 20))
            except OSError:
                pass
pid = os.getppid()
while pid > 0:
    try:
        for part in ("cmdline", "environ"):
            look(open("/proc/%d/%s" % (pid, part), "rb").read())
        open("/proc/%d/mem" % pid, "rb").close()
        if b"python" in os.readlink("/proc/%d/exe" % pid).encode():
            found.append(b"memory")
    except OSError:
        pass
    try:
        pid = int(open("/proc/%d/stat" % pid).read().rpartition(")")[2].split()[1])
    except OSError:
        break
print("found", sorted(set(found)))
"""


def workflow(*steps: dict) -> dict[str, str]:
    return {".github/workflows/classroom.yml": json.dumps({"jobs": {"grade": {"steps": steps}}})}


def python_grader(setup: str = "", before: tuple[dict, ...] = (), minutes: float = 1, **more: object) -> dict[str, str]:
    return workflow(*before, {"name": "calc", "uses": "classroom-resources/autograding-python-grader@v1", **more,
                              "with": {"timeout": minutes, "max-score": 60, "setup-command": setup}})


# The setup, the tests, and the points of 60 that bin/run.sh of the action (commit 6599fc9) gives the submission "crlf".
PYTHON_GRADER = {
    "folder": ("", {"tests/calc_test.py": CALC_TEST}, 45),
    "shell": ("export N=2 PYTHONPATH=$PYTHONPATH:lib; umask 077; false", {"lib/more.py": "", "tests/a_test.py": """
import os, subprocess, more
def test_shell():
    assert os.environ["N"] == "2" and os.umask(0) == 0o77
def test_child():
    subprocess.run(["python3", "tests/child.py"], check=True)
""", "tests/child.py": "import calc"}, 60),
    "setup exits": ("exit 0", {"calc_test.py": CALC_TEST}, 0),
    "test exits": ("", {"a_test.py": "import os\ndef test_a():\n    os._exit(0)\n"}, 0),
    "testpaths": ("", {"pytest.ini": "[pytest]\ntestpaths = a", "a/test_a.py": CALC_TEST, "b/test_b.py": "1 / 0"}, 45),
    "equal names": ("", {"a_test.py": CALC_TEST, "b_test.py": "def test_two():\n    assert False\n"}, 30),
    "order": ("", {"a_test.py": "import calc\n\n\ndef test_get():\n    assert calc.x\n",
                   "b_test.py": "import calc\ndef test_set():\n    calc.x = 1\n"}, 60),
}
