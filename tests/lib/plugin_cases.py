"""A small project for each of 25 widely used plugins, and how to read the plugin's own report."""

from __future__ import annotations

import html
import json
import re
from pathlib import Path
from typing import Any, Callable, NamedTuple

Reader = Callable[[Path, str], Any]  # gets the checkout and pytest's output


def lines(pattern: str) -> Reader:
    return lambda folder, output: sorted(re.findall(pattern, output, re.M))


class Case(NamedTuple):
    packages: str
    points: str  # the names of its entry points
    source: str  # of test_a.py
    totals: str  # of plain pytest, with the passing test of test_b.py
    words: str = ""
    read: Reader = lines(r"^E  .*")
    files: dict[str, str] = {}  # noqa: RUF012
    note: str = ""  # a divided run lacks the report, and prints this
    loss: str = ""  # the mesh always prints this
    with_xdist: tuple[str, ...] = ()  # the things in which -n 2 differs from plain pytest
    is_like_xdist: bool = False  # the mesh differs in the same way
    local: int = 0  # tests that skip themselves, and so run on the caller's machine


def read_html(folder: Path, output: str) -> Any:
    data = json.loads(html.unescape(re.findall(r'data-jsonblob="(.*?)"', (folder / "report.html").read_text())[0]))
    return {test: [(row["result"], row["extras"], row["resultsTableRow"][2], row["log"]) for row in rows]
            for test, rows in data["tests"].items()}


def read_json_report(folder: Path, output: str) -> Any:
    data = json.loads((folder / "report.json").read_text())
    return data["summary"], {
        test["nodeid"]: (test["lineno"], sorted(test["keywords"]), test.get("metadata"), test["call"].get("crash"),
                         test["call"].get("stdout"), [entry["msg"] for entry in test["call"].get("log", ())])
        for test in data["tests"]}


def read_allure(folder: Path, output: str) -> Any:
    results = (json.loads(path.read_text()) for path in folder.glob("allure-results/*-result.json"))
    return sorted((each["name"], each["status"], [step["name"] for step in each.get("steps", ())]) for each in results)


def read_cucumber(folder: Path, output: str) -> Any:
    features = json.loads((folder / "cucumber.json").read_text())
    return [(step["name"], step["result"]["status"])
            for feature in features for step in feature["elements"][0]["steps"]]


def ambr(**snapshots: int) -> str:
    return "# serializer version: 1\n" + "".join(f"# name: {test}\n  {value}\n# ---\n"
                                                 for test, value in snapshots.items())


BAD = "def test_bad():\n    assert 1 == 2\n"
ONE_OF_EACH = "1 failed, 1 passed"
HTML_HOOKS = """import pytest, pytest_html

@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    report = (yield).get_result()
    report.purpose = item.name.upper()
    if report.when == "call":
        report.extras = [pytest_html.extras.url("http://tracker.invalid/77", name="TICKET77")]

def pytest_html_results_table_header(cells):
    cells.insert(2, "<th>Purpose</th>")

def pytest_html_results_table_row(report, cells):
    cells.insert(2, f"<td>{report.purpose}</td>")
"""

CASES = {
    "allure": Case("allure-pytest==2.16.2", "allure_pytest", """
        import allure
        def test_a():
            with allure.step("pay"):
                assert 0
        """, ONE_OF_EACH, "--alluredir=allure-results", read_allure),
    "anyio": Case("anyio==4.17.0", "anyio", """
        import anyio
        @pytest.mark.anyio
        @pytest.mark.parametrize("anyio_backend", ["asyncio"])
        async def test_a():
            with anyio.fail_after(0):
                await anyio.sleep_forever()
        """, ONE_OF_EACH, read=lines(r"^E +TimeoutError")),
    "asyncio": Case("pytest-asyncio==1.5.0", "asyncio", """
        import asyncio
        async def test_a():
            assert await asyncio.sleep(0, 1) == 2
        """, ONE_OF_EACH, "--asyncio-mode=auto"),
    "bdd": Case("pytest-bdd==9.0.1", "pytest-bdd", """
        from pytest_bdd import given, scenarios, then
        scenarios("cart.feature")
        @given("a cart", target_fixture="cart")
        def make():
            return []
        @then("it is full")
        def check(cart):
            assert cart
        """, ONE_OF_EACH, "--cucumberjson=cucumber.json", read_cucumber,
        {"cart.feature": "Feature: Cart\n  Scenario: Buy\n    Given a cart\n    Then it is full\n"},
        with_xdist=("report",), is_like_xdist=True),
    "benchmark": Case("pytest-benchmark==5.3.1", "benchmark", """
        def test_a(benchmark):
            assert benchmark.pedantic(int, rounds=2) == 0
        """, "2 passed", read=lines(r"benchmark: \d+ tests"), note="final checks of pytest-benchmark were skipped",
        with_xdist=("report",)),
    "check": Case("pytest-check==3.1.0", "check", """
        def test_a(check):
            check.equal(1, 2)
            check.equal(3, 4)
        """, ONE_OF_EACH, read=lines(r"^(?:FAILURE|Failed Checks): .*")),
    "cov": Case("pytest-cov==7.1.0", "pytest_cov", "def unused():\n    pass\ndef test_a():\n    pass\n", "2 passed",
                "--cov=. --cov-branch --cov-fail-under=99", lines(r"^(?:\S+ +\d.*%|FAIL Required.*)$")),
    "dependency": Case("pytest-dependency==0.6.1", "dependency", """
        @pytest.mark.dependency()
        def test_a():
            assert 0
        @pytest.mark.dependency(depends=["test_a"])
        def test_after():
            pass
        """, "1 failed, 1 passed, 1 skipped", read=lines(r"test_after depends on .*"), local=1),
    "django": Case("pytest-django==4.14.0 django==5.2.20", "django", """
        from django.contrib.auth.models import Group
        def test_a(db):
            assert Group.objects.create(name="a").pk == 1
        def test_blocked():
            Group.objects.count()
        """, "1 failed, 2 passed", "--ds=shop", files={
            "shop.py": "INSTALLED_APPS = ['django.contrib.auth', 'django.contrib.contenttypes']\n"
                       "DATABASES = {'default': {'ENGINE': 'django.db.backends.sqlite3'}}\n"}),
    "env": Case("pytest-env==1.11.2", "env", "import os\ndef test_a():\n    assert os.environ['STAGE'] == 'live'\n",
                ONE_OF_EACH, "-o env=STAGE=test"),
    "html": Case("pytest-html==4.2.0 pytest-metadata==3.1.1", "html html_fixtures metadata", BAD, ONE_OF_EACH,
                 "--html=report.html --self-contained-html", read_html, {"conftest.py": HTML_HOOKS},
                 with_xdist=("report",)),
    "hypothesis": Case("hypothesis==6.179.0", "hypothesispytest", """
        from hypothesis import given, settings, strategies
        @settings(deadline=None, derandomize=True)
        @given(strategies.integers(0, 9))
        def test_a(number):
            assert number < 5
        """, ONE_OF_EACH, "--hypothesis-show-statistics", lines(r"^E  .*|Stopped because.*"),
        loss="mesh: Hypothesis has saved no"),
    "inline-snapshot": Case("inline-snapshot==0.38.0", "inline_snapshot", """
        from inline_snapshot import snapshot
        def test_a():
            assert 1 == snapshot(1)
        def test_bad():
            assert 1 == snapshot(2)
        """, "1 failed, 2 passed", with_xdist=("outcomes", "totals"), loss="mesh: inline-snapshot proposes"),
    "instafail": Case("pytest-instafail==0.5.0", "instafail", BAD, ONE_OF_EACH, "--instafail",
                      lines(r"^E  .*|= FAILURES ="), loss="mesh: with --instafail"),
    "json-report": Case("pytest-json-report==1.5.0 pytest-metadata==3.1.1", "pytest_jsonreport metadata", """
        import logging
        def test_a(json_metadata):
            json_metadata["ticket"] = 7
            logging.warning("logged")
            print("printed")
            assert 0
        """, ONE_OF_EACH, "--json-report --json-report-file=report.json", read_json_report),
    "metadata": Case("pytest-metadata==3.1.1", "metadata",
                     "def test_a(metadata):\n    assert metadata['stage'] == 'qa'\n",
                     "2 passed", "-v --metadata stage qa", lines(r"^metadata: .*('stage': '\w+')")),
    "mock": Case("pytest-mock==3.17.0", "pytest_mock", """
        def test_a(mocker):
            mocker.patch("json.dumps").assert_called_once()
        """, ONE_OF_EACH),
    "order": Case("pytest-order==1.5.0", "pytest_order", """
        seen = []
        @pytest.mark.order(2)
        def test_second():
            assert seen == []
        @pytest.mark.order(1)
        def test_first():
            seen.append(1)
        """, "1 failed, 2 passed"),
    "randomly": Case("pytest-randomly==5.1.0", "randomly", """
        import random
        def test_a():
            raise ValueError(random.random())
        """, ONE_OF_EACH, "--randomly-seed=7", lines(r"^E  .*|^Using --randomly.*")),
    "regressions": Case("pytest-regressions==3.0.0", "regressions pytest-datadir", """
        def test_a(data_regression):
            data_regression.check({"n": 1})
        def test_bad(data_regression):
            data_regression.check({"n": 2})
        """, "1 failed, 2 passed", read=lines(r"^E +[-+]n: \d"),
        files={"test_a/test_a.yml": "n: 1\n", "test_a/test_bad.yml": "n: 1\n"}),
    "repeat": Case("pytest-repeat==0.9.4", "repeat", BAD, "2 failed, 2 passed", "--count=2"),
    "rerunfailures": Case("pytest-rerunfailures==16.7", "rerunfailures",
                          BAD + "tries = []\ndef test_flaky():\n    tries.append(1)\n    assert len(tries) == 2\n",
                          "1 failed, 2 passed, 3 rerun", "--reruns=2 -rAR", lines(r"^RERUN .*")),
    "subtests": Case("pytest-subtests==0.15.0", "subtests", """
        def test_a(subtests):
            for row in (0, "22", 3):
                with subtests.test(row=row):
                    assert not row
        """, "2 failed", read=lines(r"_ test_a \(.*\)")),
    "syrupy": Case("syrupy==8.0.1", "syrupy", "def test_a(snapshot):\n    assert snapshot == 1\n", "2 passed",
                   read=lines(r"^\d+ snapshots? .*"), files={"__snapshots__/test_a.ambr": ambr(test_a=1)},
                   note="final checks of syrupy were skipped"),
    "timeout": Case("pytest-timeout==2.4.0", "timeout", """
        import time
        @pytest.mark.timeout(0.5, func_only=True)
        def test_a():
            time.sleep(600)
        """, ONE_OF_EACH),
}
