"""What a failure says about a variable that is not set and a package that is not listed; and odd names of files."""
from __future__ import annotations

from jobrun import Runner

HINT = "; the environment variable %s is not set: set it under [env] in testmesh.ini, or with --env"
TESTS = {
    "os.environ['API_KEY']": HINT % "API_KEY",
    "try: os.environ['API_KEY']\n    except KeyError: raise RuntimeError('bad settings')": HINT % "API_KEY",
    "assert settings.KEY == 'abc'": HINT % "SHOP_KEY",
    "settings.port()": HINT % "PORT",
    "raise ValueError('The KEY setting must not be empty')": HINT % "SHOP_KEY",
    "import flask": "; if flask comes from a package, list that package in a requirements.txt",
    "{}['API_KEY']": "", "assert settings.MODE is None": "", "assert settings.PLACE is None": "", "import winreg": "",
}
SETTINGS = """
import os
KEY = os.getenv("SHOP_KEY")
MODE = os.getenv("MODE") or "test"
PLACE = os.getenv("PATH")
def port(): return int(os.environ.get("PORT"))
"""


def test_a_failed_test_names_what_is_missing(jail: Runner) -> None:
    jail.write("settings.py", SETTINGS)
    tests = "".join("def test_%d():\n    %s\n" % row for row in enumerate(TESTS))
    result = jail.module("import os, settings\n" + tests)
    hints = ["".join(case["message"].partition("; ")[1:]) for case in result["cases"]]
    assert hints == list(TESTS.values())


GENERATED = {  # module: a file, and its text
    "units": ("Makefile", "test: units.py\n\tpytest other.py\n\nunits.py:\n\tpython tools/make.py\n"),
    "tables": ("tools/make.py", 'open("other.py")\nopen("tables.py", "w")\n'),
    "window": ("build.sh", "pyuic5 main.ui -o src/window.py\n"),
    "fast": ("fast.pyx", ""),
    "shop_pb2": ("api/shop.proto", ""),
    "stamp": (".gitignore", "/stamp.py\r\n!other.py\r\n"),
}
LISTED = {
    "made_up_a": ("needs/run.list", "made-up-a\nother-thing\n"),
    "made_up_b": ("docs/Requirements.txt", "\ufeffPyMade_Up_B>=1\r\n# other\r\n"),
    "made_up_c": ("setup.py", 'setup(name="other", py_modules=["other"], extras_require={"x": ["a", "made-up-c"]})'),
}


def test_the_advice_for_a_missing_module_fits_the_project(jail: Runner) -> None:
    for path, text in [*GENERATED.values(), *LISTED.values()]:
        jail.write(path, text)
    jail.write("hollow-2.0.dist-info/METADATA", "Name: hollow\nVersion: 2.0\n")
    advice = {"other": "if other comes from a package", "hollow": "the package hollow 2.0 is installed, but",
              **{name: f"{name} seems to be generated (see {path})" for name, (path, _) in GENERATED.items()},
              **{name: f"{path} lists its package" for name, (path, _) in LISTED.items()}}
    result = jail.module("".join(f"def test_{name}(): import {name}\n" for name in advice))
    assert len(result["cases"]) == len(advice)
    for case, start in zip(result["cases"], advice.values()):
        assert case["message"].partition("; ")[2].startswith(start)


def test_a_failed_import_names_its_variable(jail: Runner) -> None:
    result = jail.module("import os\nos.environ['API_KEY']")
    assert result["message"] == "KeyError: 'API_KEY' at test_it.py:2" + HINT % "API_KEY"


def test_any_name_of_a_file_will_do(jail: Runner) -> None:
    names = ["test_a[1].py", "@x_test.py", "-x_test.py", "lab [2]/test_b.py", "a::b_test.py"]
    for name in names:
        jail.write(name, "def test(): pass")
    results = jail.run(*(word for name in names for word in ("--module", name)))
    assert {result["module"]: result["passed"] for result in results} == dict.fromkeys(names, 1), results
