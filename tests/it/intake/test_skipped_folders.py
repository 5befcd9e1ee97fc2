"""The lists of skipped folders that C, the sandbox and the pytest plugin cannot share stay equal."""
import pathlib
import re
import runpy
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
SANDBOX = runpy.run_path(str(ROOT / "runner/describe/describe_skip.py"))
sys.path.append(str(ROOT / "python"))
PLUGIN = runpy.run_path(str(ROOT / "python/testmesh/plugin/tree.py"))


def names_in_c(path: str, array: str) -> set[str]:
    """The strings of an array; of an array of structs, the first field of each."""
    body = re.search(rf"\b{array}\[\] = \{{(.*?)\}};", (ROOT / path).read_text(), re.S)[1]
    return set(re.findall(r'\{"([^"]+)"', body) or re.findall(r'"([^"]+)"', body))


def test_the_plugin_leaves_out_what_the_client_does():
    assert PLUGIN["FOLDERS"] == names_in_c("proto/base/folders.c", "not_uploaded")
    assert PLUGIN["FILES"] == names_in_c("cli/skip.c", "files")


def test_the_folders_that_are_not_collected_are_the_default_of_pytest(pytestconfig):
    assert set(SANDBOX["NOT_COLLECTED"]) == set(pytestconfig.getini("norecursedirs"))


def test_given_tests_differ_from_that_default_only_as_documented():
    given = names_in_c("proto/base/folders.c", "not_collected") | {".*"}
    default = {*SANDBOX["NOT_COLLECTED"], "__pycache__"}  # which pytest skips whatever its settings
    assert given == default - {"*.egg", "_darcs", "CVS", "{arch}"}


def test_all_parts_know_the_same_settings_files():
    names = runpy.run_path(str(ROOT / "runner/describe/describe_places.py"))["PYTEST_SETTINGS"]
    in_c = re.findall(r'\{"(.+?)", "(.*?)"\}', (ROOT / "proto/base/pytest_files.c").read_text())
    assert tuple(dict(in_c)) == names
    assert re.findall(r'"([\w.]+)": b"(.*?)"', (ROOT / "runner/harness/own_plugins.py").read_text()) == in_c
