"""Every output shows the same mark for the same student."""
from __future__ import annotations

import csv
import dataclasses
import io
import json
import pathlib
import random
import re
import subprocess
import urllib.parse
from fractions import Fraction

import downloads
import pytest
import zips
from browser import Browser
from node import PROGRAM, Node

pytestmark = pytest.mark.ci

SEED = 35
POINTS = 800  # a point is 0.025 of 20, so every odd sum lies exactly between two hundredths
TESTS = 8
NAMES = [f"Ana {family}" for family in "Reis Dias Lima Melo Neto Paz Rosa Sá Vaz Cruz Luz".split()]


@dataclasses.dataclass
class Graded:
    id: str
    table: str  # of `run`
    marks: dict[str, str]
    mean: str


def rounded(mark: Fraction) -> str:
    hundredths = int(mark * 100 + Fraction(1, 2))
    return f"{hundredths // 100}.{hundredths % 100:02}"


def said(node: Node, *words: str) -> str:
    done = subprocess.run([PROGRAM, *words, "--node", f"http://{node.address}"], stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, check=False)
    assert done.returncode in (0, 1), done
    return done.stdout


def class_of(passes: dict[str, list[int]]) -> bytes:
    return zips.of_files(downloads.moodle({name: {"work.py": f"DONE = {done}\n".encode()}
                                           for name, done in passes.items()}))


@pytest.fixture(scope="module")
def graded(node: Node, tmp_path_factory: pytest.TempPathFactory) -> Graded:
    chance = random.Random(SEED)
    cuts = [0, *sorted(chance.sample(range(1, POINTS), TESTS - 1)), POINTS]
    points = [cuts[at + 1] - cuts[at] for at in range(TESTS)]
    passes = {name: chance.sample(range(TESTS), chance.randint(1, TESTS - 1)) for name in NAMES}
    exact = {name: Fraction(20 * sum(points[at] for at in done), POINTS) for name, done in passes.items()}
    assert any(f"{float(mark):.2f}" != rounded(mark) for mark in exact.values()), "the seed gives no hard case"
    folder: pathlib.Path = tmp_path_factory.mktemp("one-mark")
    (folder / "class.zip").write_bytes(class_of(passes))
    (folder / "tests.zip").write_bytes(zips.of_files({
        "test_work.py": "import work\n" + "".join(f"def test_{n}(): assert {n} in work.DONE\n" for n in range(TESTS)),
        "testmesh.ini": "[points]\n" + "".join(f"test_work.py::test_{at} = {points[at]}\n" for at in range(TESTS))}))
    table = said(node, "run", str(folder / "class.zip"), "--tests", str(folder / "tests.zip"))
    return Graded(re.findall(r"^evaluation (\w+) at", table, re.M)[0], table,
                  {name: rounded(mark) for name, mark in exact.items()},
                  rounded(sum(exact.values(), Fraction()) / len(exact)))


def test_the_client_and_the_exports(node: Node, graded: Graded) -> None:
    for table in (graded.table, said(node, "show", graded.id)):
        rows = dict(re.findall(r"^(\w+ \w+)(?: +\d+){4} +([\d.]+) ", table, re.M))
        assert rows == {**graded.marks, "all together": graded.mean}
    assert re.search(rf"^{graded.id} .* {graded.mean}\b", said(node, "ls"), re.M)
    listed = {row["id"]: row["nota"] for row in csv.DictReader(io.StringIO(said(node, "ls", "--csv")))}
    assert Fraction(listed[graded.id]) == Fraction(graded.mean)

    empty = node.submit(class_of({name: [] for name in NAMES}))  # no tests, so every mark is 0
    node.wait_done(empty)
    for ids, marks in (((empty, graded.id), r"[\d.]+ -> *([\d.]+)"), ((graded.id, empty), r"([\d.]+) ->")):
        assert dict(re.findall(r"^(\w+ \w+) +" + marks, said(node, "diff", *ids), re.M)) == graded.marks

    base = f"/evaluation/{graded.id}"
    for file in ("results.csv", "moodle.csv", "canvas.csv"):
        sheet = list(csv.reader(io.StringIO(node.get(f"{base}/{file}").body.decode("utf-8-sig"))))
        for number, (name, mark) in enumerate(graded.marks.items(), downloads.FIRST_ID):
            keys = {name, f"Participant {number}"}
            assert [mark in row for row in sheet if keys & set(row)] == [True], (file, name, sheet)
    for name, mark in graded.marks.items():
        query = "?project=" + urllib.parse.quote(name)
        assert f"{mark} of 20" in node.get(f"{base}/feedback.txt{query}").body.decode()
        results = json.loads(node.get(f"{base}/gradescope.json{query}").body, parse_float=Fraction)
        assert results["score"] == Fraction(mark)


def test_the_pages(chromium: Browser, node: Node, graded: Graded) -> None:
    page = chromium.open(f"http://{node.address}/run/{graded.id}")
    page.locator("td.mark").nth(len(NAMES) - 1).wait_for()
    names, marks = (page.locator(cells).all_inner_texts() for cells in ("tbody .who", "td.mark"))
    assert dict(zip(names, marks)) == graded.marks
    page.get_by_text(f"mean {graded.mean} of 20").wait_for()
    chance = random.Random(SEED)
    samples = [chance.randrange(240_000) * 500 + chance.choice((0, 0, 499)) for _ in range(2000)]  # in 1/100,000
    shown = page.evaluate("""async all => {
        const { mark } = await import(new URL('text.js', document.querySelector('script[src]').src));
        return all.map(value => mark(value / 1e5));
    }""", samples)
    assert shown == [rounded(Fraction(value, 100_000)) for value in samples]
    chromium.check_quiet()
