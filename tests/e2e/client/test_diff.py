"""What changed between two evaluations of a class."""
from __future__ import annotations

import json
import subprocess
from pathlib import Path

import calculators
import downloads
import pytest
import zips
from desk import WRONG, Desk
from node import PROGRAM, Node


def diff(node: Node, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([PROGRAM, "diff", *words, "--node", f"http://{node.address}"], stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, check=False)


def test_what_changed_for_whom(node: Node) -> None:
    pupils = {**calculators.PUPILS, "Eva Dias": calculators.PUPILS["Ana Silva"],
              "Rui Costa": calculators.PUPILS["Ana Silva"],
              "Ana Silva": {"calc.py": calculators.GOOD.replace("a / b", "a // b + 1").encode()}}
    del pupils["Max Lopes"]
    first = node.submit(calculators.download(), fields=[calculators.tests()])
    node.wait_done(first)
    second = node.submit(zips.of_files(downloads.moodle(pupils)), fields=[calculators.tests()])
    node.wait_done(second)

    shown = diff(node, first, second)
    assert shown.returncode == 1 and shown.stdout == """\
Ana Silva  20.00 -> 16.67  now fail: test_div
Rui Costa  13.33 -> 20.00  now pass: test_mul[1-2]
2 of 4 projects changed: 2 tests pass now, 1 fail now
only in the first: Max Lopes
only in the second: Eva Dias
"""
    changes = json.loads(diff(node, first, second, "--json").stdout)
    assert changes["projects"]["Ana Silva"]["tests"] == {f"{calculators.MODULE}::test_div": ["passed", "failed"]}
    assert set(changes["projects"]) == {"Ana Silva", "Rui Costa"}
    assert (changes["only_first"], changes["only_second"]) == (["Max Lopes"], ["Eva Dias"])
    same = diff(node, first, first)
    assert (same.returncode, same.stdout) == (0, "0 of 5 projects changed: 0 tests pass now, 0 fail now\n")


def test_other_tests_are_no_change(node: Node) -> None:
    """What only one of the two has is counted, not compared; marks are held against one best mark."""
    first = node.submit(zips.of_files({"test_a.py": "def test_a(): pass\ndef test_old(): pass\n"}))
    node.wait_done(first)
    second = node.submit(zips.of_files({"test_a.py": "def test_a(): pass\ndef test_new(): assert False\n"}),
                         fields=[("options", None, None, b'{"scale": 100}')])
    node.wait_done(second)
    shown = diff(node, first, second)
    assert shown.returncode == 0, shown
    assert shown.stdout.endswith("0 fail now\n1 test is only in the first\n1 test is only in the second\n")
    assert "100.00 -> 50.00" in shown.stdout


@pytest.mark.ci
def test_tests_that_have_moved_to_another_folder(node: Node, tmp_path: Path) -> None:
    desk = Desk(node, tmp_path)
    desk.write({"tests/test_plot.py": WRONG})
    desk.type("run class --tests tests")
    first = desk.id
    desk.type("run class --tests fixed")
    shown = diff(node, first, desk.id).stdout
    assert "now pass: test_b" in shown and "only in" not in shown
    for options in [], ["--json"]:
        assert "tests/ of the first is compared with the top folder" in diff(node, first, desk.id, *options).stderr
    assert diff(node, desk.id, first).returncode == 1


@pytest.mark.ci
def test_namesakes_in_other_folders_are_other_tests(node: Node) -> None:
    ids = [node.submit(zips.of_files({"shop.py": "", f"tests/{kind}/test_a.py": f"def test_a(): assert {passes}\n"}))
           for kind, passes in (("unit", True), ("integration", False))]
    for each in ids:
        node.wait_done(each)
    assert diff(node, *ids).returncode == 0
