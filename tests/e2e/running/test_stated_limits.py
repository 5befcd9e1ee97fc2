"""Each row of docs/reference/limits.md: input at the limit counts whole, and one more is refused or gets no mark."""
from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any, Callable, NamedTuple

import pytest
import zips
from node import ROOT, Node

Files = dict[str, str]
PASSES = "def test_a(): pass\n"
OWN = {"shop/test_a.py": PASSES}
STUDENT = {"ana/calc.py": ""}
COSTLY = pytest.mark.soak


class Upload(NamedTuple):
    projects: Files = STUDENT
    tests: Files | None = None
    options: dict[str, Any] | None = None


def lines(pattern: str, count: int) -> str:
    return "".join(pattern.format(n) for n in range(count))


def files(pattern: str, count: int, text: str = "") -> Files:
    return {pattern.format(n): text for n in range(count)}


def given(settings: str = "", module: str = PASSES, more: Files | None = None) -> Upload:
    return Upload(tests={"test_a.py": "import calc\n" + module, "testmesh.ini": settings, **(more or {})})


def padded(text: str, size: int) -> str:
    return text + (("#" * 63 + "\n") * (size // 64 + 1))[:size - len(text)]


def with_ids(size: int) -> str:
    """A module whose ids have this many bytes in total."""
    own = len("test_a.py::test_a[000]")
    return (
        f"import pytest\nIDS = ['%03d' % n + 'x' * ({size} // 512 + (n < {size} % 512) - {own}) for n in range(512)]\n"
            "@pytest.mark.parametrize('n', range(512), ids=IDS)\ndef test_a(n): pass\n")


def with_cases(count: int, body: str) -> str:
    return f"import os, pytest\n@pytest.mark.parametrize('n', range({count}))\ndef test_a(n):\n    {body}\n"


def limit(row: str, value: int, stated: str, make: Callable[[int], Upload], *marks: Any) -> Any:
    """`stated` is how the manual and the message write the value."""
    return pytest.param(row, value, stated, make, id=row.replace(" ", "-"), marks=[pytest.mark.ci, *marks][-1:])


LIMITS = [
    limit("Projects of an upload", 4000, "4000", lambda n: Upload(files("p{}/test_a.py", n, PASSES)), COSTLY),
    limit("Entries of a project", 20000, "20000", lambda n: Upload({**OWN, **files("shop/{}.txt", n - 1)}), COSTLY),
    limit("Size of a file", 64 << 20, "64", lambda n: Upload({**OWN, "shop/data": "x" * n}), COSTLY),
    limit("Depth of a path", 32, "32", lambda n: Upload({**OWN, "shop/" + "d/" * (n - 2) + "a.txt": ""})),
    limit("Length of a path", 1024, "1024", lambda n: Upload({**OWN, ("shop/" + ("d" * 199 + "/") * 6)[:n]: ""})),
    limit("Length of a name", 255, "255", lambda n: Upload({**OWN, "shop/" + "n" * n: ""})),
    limit("Python files of the tests", 1000, "1000", lambda n: given(more=files("aid{}.py", n - 1))),
    limit("Functions of a module", 4096, "4096", lambda n: given(module=lines("def test_{}(): pass\n", n)), COSTLY),
    limit("Size of testmesh.ini", 64 << 10, "64 KiB", lambda n: given(padded("scale = 20\n", n))),
    limit("Size of pytest's settings", 1 << 20, "1024 KiB",
          lambda n: given(more={"pytest.ini": padded("[pytest]\n", n)})),
    limit("Rows of a section", 4096, "4096", lambda n: given("[points]\n" + lines("@a{} = 1\n", n)), COSTLY),
    limit("Points of a test", 1000, "1000", lambda n: given(f"[points]\ntest_a = {n}\n")),
    limit("Scale", 1000, "1000", lambda n: given(f"scale = {n}\n")),
    limit("Variables of the tests", 128, "128", lambda n: given("[env]\n" + lines("V{} = 1\n", n))),
    limit("Names in accept", 64, "64", lambda n: given("accept = " + lines("name{}.py, ", n))),
    limit("Depth of folder", 8, "8", lambda n: given("folder = " + "d/" * n)),
    limit("Arguments for pytest", 512, "512", lambda n: Upload(OWN, options={"pytest_args": ["-q"] * n})),
    limit("Chosen paths", 32, "32", lambda n: Upload(files("shop/test_{}.py", n, PASSES),
                                                     options={"paths": list(files("test_{}.py", n))})),
    limit("Ids of a module", 8 << 20, "8 MiB", lambda n: Upload({"shop/test_a.py": with_ids(n)})),
    limit("Classes that fail or skip at collection", 256, "256", lambda n: Upload({"shop/test_a.py": PASSES + lines(
        "class Test{}:\n    def pytest_generate_tests(self): 1 / 0\n    def test_a(self): pass\n", n)})),
    limit("Tests of a module that continues", 16384, "16384",
          lambda n: given(module=with_cases(n, "n or os._exit(1)")), COSTLY),
    limit("Tests of a function with skips", 65536, "65536",
          lambda n: given(module=with_cases(n, "n or pytest.skip()")), COSTLY),
    limit("Modules in one process", 1000, "1000",
          lambda n: Upload(files("shop/test_{}.py", n, PASSES), options={"dist": "no"}), COSTLY),
]


def send(node: Node, upload: Upload) -> tuple[list[float | None], str]:
    """Returns the marks, of which a refusal has none, and all that the user is told."""
    fields = [("options", None, None,
               json.dumps({"trust_tests": bool(upload.tests), **(upload.options or {})}).encode())]
    if upload.tests:
        fields.append(("tests", "tests.zip", "application/zip", zips.of_files(upload.tests)))
    answer = node.post_zip(zips.of_files(upload.projects), fields=fields)
    if answer.status != 202:
        assert answer.status in (413, 422), answer
        return [], answer.json()["detail"]
    projects = node.wait_done(answer.json()["id"], timeout=3000)["projects"].values()
    return [project["nota"] for project in projects], " ".join(str(project["message"]) for project in projects)


@pytest.mark.parametrize("row, value, stated, make", LIMITS)
def test_a_limit_is_exact_and_named(node: Node, row: str, value: int, stated: str,
                                    make: Callable[[int], Upload]) -> None:
    manual = Path(ROOT, "docs/reference/limits.md").read_text().replace(",", "").replace("`", "")
    assert re.search(rf"^\| {row}[^|]*\| {stated}\b", manual, re.M)
    marks, told = send(node, make(value))
    assert marks and None not in marks, told
    marks, told = send(node, make(value + 1))
    assert not set(marks) - {None} and stated in told, (marks, told)


@pytest.mark.ci
def test_a_student_beyond_a_limit_of_uploads_has_no_mark_and_the_others_do(node: Node) -> None:
    students = {"ana/calc.py": "", "rui/calc.py": "", "rui/" + "d/" * 40 + "a.txt": ""}
    marks, told = send(node, given()._replace(projects=students))
    assert marks == [20, None] and "the limit is 32" in told


@pytest.mark.ci
def test_a_message_cuts_the_users_text_and_not_its_reason(node: Node) -> None:
    assert send(node, given("as_of = " + "x" * 600))[1].endswith("write a date such as 2020-08-07")


@pytest.mark.ci
def test_shortened_ids_stay_distinct(node: Node) -> None:
    module = "import pytest\n@pytest.mark.parametrize('page', ['a' * 20000 + n + 'a' * 20000 for n in '0123'])\n" \
             "def test_page(page): assert '0' in page\n"
    id = node.wait_done(node.submit(zips.of_files({"shop/test_a.py": module})))["id"]
    assert len({test["test"] for test in node.tests(id)}) == 4
