"""Results that need an explanation: many skipped tests, and errors that another module's warning filter causes."""
from __future__ import annotations

import json
import subprocess
from typing import Any

import pytest
import zips
from browser import Browser
from node import PROGRAM, Node, environment

PASSES = "import pytest\n@pytest.mark.parametrize('n', range(%d))\ndef test(n): pass\n"
SKIPS = "import pytest\n@pytest.mark.parametrize('why', %r)\ndef test(why): pytest.skip(why)\n"


def reasons(project: dict[str, Any]) -> list[tuple[int, str | None]]:
    return [(row["count"], row["reason"]) for row in project.get("skip_reasons", ())]


@pytest.fixture(scope="module")
def skipping(node: Node) -> Any:
    return node.submit(zips.of_files({
        "few/test_a.py": PASSES % 19, "few/test_b.py": SKIPS % ["rare"],
        "more/test_a.py": PASSES % 18, "more/test_b.py": "import pytest\npytest.importorskip('absent', reason='gone')",
        "many/test_a.py": SKIPS % ["é" * 300, "no database"],
        "many/test_b.py": SKIPS % [*"abcdefghij", "no database", "\n no database\r\nat all"]}))


def test_skips_above_five_percent_are_summarised(node: Node, skipping: str) -> None:
    projects = node.wait_done(skipping)["projects"]
    assert (reasons(projects["few"]), reasons(projects["more"])) == ([], [(1, "gone")])
    assert reasons(projects["many"]) == [(3, "no database"), (1, "é" * 100), *((1, why) for why in "abcdef"), (4, None)]
    shown = subprocess.run([PROGRAM, "show", str(skipping), "--notes", "--node", node.address], env=environment(),
                           capture_output=True, encoding="utf-8", check=False).stdout
    assert "\nSkipped tests:\n  many: 3 skipped: no database\n" in shown and "many: 4 skipped: other reasons" in shown


@pytest.mark.ci
def test_the_page_shows_the_reasons(node: Node, skipping: str, chromium: Browser) -> None:
    node.wait_done(skipping)
    chromium.open(f"http://{node.address}/run/{skipping}/many").get_by_text("3 skipped: no database").wait_for()


@pytest.mark.ci
def test_a_student_sees_no_reason_of_a_hidden_test(node: Node) -> None:
    tests = zips.of_files({"test_open.py": SKIPS % ["open"], "test_secret.py": SKIPS % ["the answer"],
                           "testmesh.ini": "[hidden]\ntest_secret.py = name\n"})
    id = node.submit(zips.of_files({"a/calc.py": "x = 1"}), fields=[("tests", "tests.zip", "application/zip", tests)])
    assert reasons(node.wait_done(id)["projects"]["a"]) == [(1, "open"), (1, "the answer")]
    seen = node.request("GET", f"/evaluation/{id}?for=students").json()
    assert reasons(seen["projects"]["a"]) == [(1, "open"), (1, None)]


@pytest.mark.ci
@pytest.mark.parametrize("strict", [False, True])
def test_a_warning_filter_reaches_all_later_modules(node: Node, strict: bool) -> None:
    files = {f"a/test_{name}.py": "from unittest import TestSuite\n" + PASSES % 1 + "#\n" * 200000 for name in "bcde"}
    files["a/test_a.py"] = "import sys, warnings\nif not sys.warnoptions:\n    warnings.simplefilter('error')\n"
    options = ("options", None, None, json.dumps({"strict": strict, "dist": "loadfile"}).encode())
    project = node.wait_done(node.submit(zips.of_files(files), fields=[options]))["projects"]["a"]
    assert project["errors"] == 4 and "one process" not in str(project["notes"]), project


@pytest.mark.ci
def test_a_filter_that_ends_with_its_module_changes_nothing(node: Node) -> None:
    local = "import pytest, warnings\npytestmark = pytest.mark.filterwarnings('error')\n" \
            "with warnings.catch_warnings(): warnings.simplefilter('error')\n" \
            "def test(): warnings.simplefilter('error')\nif __name__ == '__main__': warnings.simplefilter('error')\n"
    files = {"a/test_a.py": local, "a/test_b.py": "from unittest import TestSuite\n" + PASSES % 1}
    project = node.wait_done(node.submit(zips.of_files(files)))["projects"]["a"]
    assert (project["passed"], project["errors"], project["notes"]) == (2, 0, [])
