"""Commands and flags in the documentation exist."""

import glob
import os
import re
import subprocess
import sys

import pytest

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path.insert(0, os.path.join(ROOT, "tests"))

import picture  # noqa: E402

PROGRAM = os.environ.get("TESTMESH_BIN") or os.path.join(ROOT, "build", "release", "testmesh")

PAGES = sorted(glob.glob(os.path.join(ROOT, "docs", "**", "*.md"), recursive=True))

if not os.access(PROGRAM, os.X_OK):
    pytest.skip("the program is not built: ./boot.sh build", allow_module_level=True)


def read(name):
    with open(os.path.join(ROOT, name), encoding="utf-8") as file:
        return file.read()


def run(*words):
    return subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True, timeout=30, cwd=ROOT)


def code():
    text = "\n".join(read(name) for name in ["README.md"] + PAGES)
    return "\n".join(re.findall(r"^```[a-z]*\n(.*?)^```", text, re.M | re.S)) + "\n".join(
        re.findall(r"`([^`\n]+)`", re.sub(r"^```.*?^```", "", text, flags=re.M | re.S)))


def test_every_verb_of_the_client_is_one():
    known = set(re.findall(r"^  ([a-z-]+) +\S", run(PROGRAM, "help").stdout, re.M))
    known |= {"options-markdown", "help"}
    used = set(re.findall(r"(?:^|release/|bin/|[`$] ?)testmesh ([a-z][a-z-]*)\b", code(), re.M))
    assert used and used <= known, used - known


def test_every_verb_of_boot_is_one():
    known = set(re.findall(r"\./boot\.sh ([a-z]+)", run("./boot.sh", "help").stdout))
    used = set(re.findall(r"\./boot\.sh ([a-z]+)", code()))
    assert used and used <= known, used - known


def test_every_flag_belongs_to_its_verb():
    for verb, rest in re.findall(r"testmesh ([a-z][a-z-]*)((?: [^\n`|#]*)?)", code()):
        flags = re.findall(r"(?<=\s)--([a-z][a-z-]*)", rest.split(" -- ")[0])
        if not flags or verb in ("help", "options-markdown"):
            continue
        known = run(PROGRAM, verb, "--help").stdout
        for flag in flags:
            assert re.search(rf"--(no-)?{flag}\b", known), f"testmesh {verb} has no --{flag}"


def test_the_picture_shows_the_pages_of_today():
    """To renew it: build/test-venv/bin/python tests/picture.py"""
    for name in picture.SOURCES:
        assert picture.hash_in(picture.path_of(name).read_bytes()) == picture.hash_of_pages(name), name
