"""A node compiles only the files whose content is new to it, and tests cannot change what it has kept."""

from __future__ import annotations

import glob
import marshal
import os
from hashlib import blake2b

import pytest
import zips

pytestmark = pytest.mark.ci

PADDING = "# " + "x" * 30_000 + "\n"  # a small project is not compiled ahead
TEST = """
import glob, os, lib

def test_value():
    assert lib.value() == %d

def test_code_is_of_this_project():
    assert test_value.__code__.co_filename == __file__

def test_no_pack_is_in_reach():
    assert not glob.glob("/work/**/.testmesh-codes", recursive=True) + glob.glob("/work/**/*.codes", recursive=True)
"""


def passed(node, name, files):
    document = node.wait_done(node.submit(zips.of_files({f"{name}/{path}": text for path, text in files.items()})))
    return document["projects"][name]["passed"]


def library(value):
    return f"def value():\n    return {value}\n" + PADDING


def packs(node):
    return glob.glob(os.path.join(node.data, "cache", "*", "pyc-*.codes"))


def test_only_new_content_is_compiled(own_node):
    """The kept code of lib.py is changed on the disk, so its result shows whether it was compiled again."""
    assert passed(own_node, "first", {"lib.py": library(7001), "test_lib.py": TEST % 7001}) == 3
    (path,) = packs(own_node)
    with open(path, "rb") as file:
        checksum, pack = file.read(64), marshal.load(file)
    (key,) = (key for key, (name, _) in pack.items() if name.endswith("/lib.py"))
    name, code = pack[key]
    pack[key] = (name, code.replace(b"\x59\x1b\0\0", b"\x5a\x1b\0\0"))  # 7001 becomes 7002
    with open(path, "wb") as file:
        data = marshal.dumps(pack)
        file.write(blake2b(data).digest() + data)
    assert passed(own_node, "first", {"lib.py": library(7001), "test_lib.py": TEST % 7002}) == 3
    assert passed(own_node, "second", {"lib.py": library(7001), "test_lib.py": TEST % 7002, "new.py": ""}) == 3
    assert passed(own_node, "second", {"lib.py": library(7003), "test_lib.py": TEST % 7003}) == 3

    for path in packs(own_node):
        with open(path, "wb") as file:
            file.write(checksum + data)  # the same change, now as damage
    assert passed(own_node, "first", {"lib.py": library(7001), "test_lib.py": TEST % 7001, "new.py": ""}) == 3


def test_a_project_cannot_bring_a_pack(node):
    source = library(7004)
    false = marshal.dumps(compile(library(0), "lib.py", "exec"))
    pack = marshal.dumps({("plain", blake2b(source.encode(), digest_size=32).digest()): ("lib.py", false)})
    pack = blake2b(pack).digest() + pack
    test = "import lib\n\n\ndef test_value():\n    assert lib.value() == 7004\n"
    assert passed(node, "brings", {"lib.py": source, "test_lib.py": test, ".testmesh-codes": pack}) == 1


def test_only_a_large_hand_in_is_compiled_ahead(node):
    test = "import glob\ndef test():\n    assert glob.glob('__pycache__/unused.*')\n"
    field = ("tests", "tests.zip", "application/zip", zips.of_files({"tests/test_a.py": test}))
    students = zips.of_files({"small/unused.py": "A = 1\n", "large/unused.py": library(1)})
    projects = node.wait_done(node.submit(students, fields=[field]))["projects"]
    assert {name: project["passed"] for name, project in projects.items()} == {"small": 0, "large": 1}
