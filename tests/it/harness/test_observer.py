"""The observer of mirror mode notices each use of a withheld thing, and little else."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import harness
import pytest

pytestmark = pytest.mark.harmless

LISTED = {"files": [".env", "out/", "data/big.csv", "data/.lock", "pkg/local.py", "deep/er/x.bin", "a.db"],
          "modules": ["left_out"], "variables": ["TOKEN"], "git": True}
# Runs each statement as code of a new project, in a fork: an audit hook cannot be removed.
DRIVER = """
import copy, glob, json, os, pickle, pkgutil, shutil, sqlite3, sys, tempfile
from pathlib import Path
from subprocess import run
from unittest import mock
sys.path.append(os.path.dirname(sys.argv[1]))
import harness
observer, withheld = harness.load("observer"), harness.load("withheld")
def library(): return os.getenv("TOKEN")
def helper(name): return os.getenv(name)
listed, statements = json.load(sys.stdin)
for statement in statements:
    if os.fork():
        os.wait()
        continue
    root, other, told = tempfile.mkdtemp(dir=os.getcwd()), tempfile.mkdtemp(dir=os.getcwd()), set()
    os.chdir(root)
    sys.path.insert(0, root)
    for name in ("data/a.json", "pkg/__init__.py", "plain/a.txt"):
        os.mkdir(os.path.dirname(name))
        Path(name).touch()
    observer.Observer(root, listed, lambda kind, name: told.add(name or kind), mock.Mock()).install()
    try:
        exec(compile(statement, root + "/test_it.py", "exec"))
    except (OSError, ImportError, KeyError):
        pass
    print(" ".join(sorted(told)), flush=True)
    os._exit(0)
"""
CASES = {
    "open('.env')": ".env",
    "open(b'plain/../.env', 'r+')": ".env",
    "Path('out/a/b').read_text()": "out/",
    "open('out/new', 'w')": "out/",
    "os.path.isfile(root + '/.env')": ".env",
    "Path('.env').exists()": ".env",
    "os.access('.env', os.R_OK)": ".env",
    "os.lstat(path='.env')": ".env",
    "os.path.isdir('deep')": "deep/er/x.bin",
    "os.stat('big.csv', dir_fd=os.open('data', os.O_RDONLY))": "data/big.csv",
    "shutil.copy('.env', other)": ".env",
    "sqlite3.connect('a.db')": "a.db",
    "pkgutil.get_data('pkg', 'local.py')": "pkg/local.py",
    "os.rename('.env', 'saved')": ".env",
    "open('absent')": "",
    "os.chdir(other); open('.env')": "",
    "Path('out/x').resolve()": "",
    "Path('.env').write_text(''); open('.env'); os.remove('.env'); os.path.exists('.env')": "",
    "os.makedirs('out/a', exist_ok=True); open('out/a/b', 'w'); open('out/a/b')": "",
    "shutil.rmtree('out', True); os.mkdir('out'); os.listdir('out'); os.path.exists('out/x')": "",
    "shutil.copyfile('plain/a.txt', '.env'); open('.env')": "",
    "os.makedirs(other + '/out/a'); shutil.rmtree(other)": "",
    "shutil.copytree('plain', other + '/x'); assert pickle.loads(pickle.dumps(os.stat)) in os.supports_fd": "",

    "os.listdir('data')": "data/big.csv",
    "list(Path('data').iterdir())": "data/big.csv",
    "list(os.walk('out'))": "out/",
    "glob.glob('data/*.csv')": "data/big.csv",
    "list(Path('out').glob('*.txt'))": "out/",
    "list(Path('deep').rglob('*.bin'))": "deep/er/x.bin",
    "glob.glob('data/*.json'); list(Path('data').glob('*.json')); list(Path('data').rglob('*.json'))": "",
    "os.listdir('plain'); open('data/big.csv', 'w'); os.listdir('data')": "",

    "import left_out.part": "left_out",
    "from pkg import local": "pkg/local.py",
    "import pkg.absent": "",
    "import importlib.metadata; importlib.metadata.version('absent')": "",

    "run(['git', 'ls-files'], cwd='plain')": "git",
    "run(['git', '-c', 'a.b=c', '-C', root, 'log'], cwd=other)": "git",
    "run('x=$(LANG=C git describe)', shell=True)": "git",
    "os.system('true && git log')": "git",
    "run(['git', 'clone', root, other])": "git",
    "Path('.git').exists()": "git",
    "run(['out/tool'])": "out/",
    "run(['cat', 'data/big.csv'])": "data/big.csv",
    "run(['git', 'log'], cwd=other)": "",
    "run(['git', 'log'], env={**os.environ, 'GIT_DIR': other})": "",
    "run(f'git --version; cd {other} && git log', shell=True)": "",
    "os.mkdir('plain/.git'); run(['git', '-C', 'plain', 'log'])": "",
    "run(['git', 'init', other])": "",

    "os.environ['TOKEN']": "TOKEN",
    "os.getenv('token'.upper())": "TOKEN",
    "'token'.upper() in os.environ": "TOKEN",
    "os.path.expandvars('$TOKEN')": "TOKEN",
    "helper('TOKEN')": "TOKEN",
    "library(); os.getenv('OTHER')": "",
    "dict(os.environ); os.environ.copy(); copy.deepcopy(os.environ)": "",
    "os.environ['TOKEN'] = ''; os.environ['TOKEN']": "",
    "os.environ.pop('TOKEN', None); os.getenv('TOKEN')": "",
    "with mock.patch.dict(os.environ, clear=True): os.getenv('TOKEN')": "",
}
# Prints the view that libraries for mocks have of the wrapped functions, before and after the observer is installed.
INSPECTOR = """
import inspect, os, sys
from unittest import mock
sys.path.append(os.path.dirname(sys.argv[1]))
import harness
def call(function, *args, **options):
    try:
        return function(*args, **options)
    except (TypeError, OSError) as error:
        return error
def describe():
    print([(inspect.getfullargspec(each), inspect.signature(each), inspect.isbuiltin(each), inspect.isfunction(each),
            each, each.__name__, each.__doc__, call(each), call(each, path="absent"),
            call(mock.create_autospec(each, return_value=1))) for each in (os.stat, os.lstat, os.access)])
    return os.stat
original = describe()
harness.load("observer").Observer(os.getcwd(), {"files": [".env"]}, print, mock.Mock()).install()
assert describe() is not original
"""


def observe(python: str, folder: Path) -> dict[str, str]:
    """The path has no programs, since only the attempt to start one matters."""
    done = subprocess.run([python, "-B", "-c", DRIVER, harness.__file__], input=json.dumps([LISTED, list(CASES)]),
                          cwd=folder, env={"PATH": str(folder)}, capture_output=True, text=True, check=True,
                          timeout=120)
    assert "Traceback" not in done.stderr, done.stderr
    return dict(zip(CASES, done.stdout.splitlines()))


def test_uses_are_noticed_and_nothing_else(tmp_path: Path) -> None:
    assert observe(sys.executable, tmp_path) == CASES


def test_wrapped_functions_look_like_the_built_in_ones(tmp_path: Path) -> None:
    done = subprocess.run([sys.executable, "-B", "-c", INSPECTOR, harness.__file__], cwd=tmp_path, capture_output=True,
                          text=True, check=False, timeout=120)
    assert done.returncode == 0, done.stderr
    before, after = done.stdout.splitlines()
    assert after == before
