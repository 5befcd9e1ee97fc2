"""Compression that libzip or libarchive cannot read, through the real helper. The samples were made by 7-Zip."""
from __future__ import annotations

import random
import zlib
from pathlib import Path
from typing import Any

import pytest
import zips
from intake import CONTENT, TEST, Entry, call, files_below, make_zip, plain, raw_zip, tree  # noqa: F401

SAMPLES = Path(__file__).resolve().parents[2] / "fuzz" / "intake" / "unpack"
UNKNOWN = b"\x03\x7f\x7f\x7f"  # a coder of 7z that no library has


def far_text() -> bytes:
    """The content of far.bin in seed.deflate64.zip: it repeats at distances of 40 and of 60 KiB."""
    noise = random.Random(64).randbytes(200)
    return noise + b"a" * 40000 + noise + b"b" * 60000 + noise


def fixed_block(*fields: tuple[int, int] | str) -> bytes:
    """A last block with the fixed codes. A field is a Huffman code, or (value, bits)."""
    bits = "110" + "".join(field if isinstance(field, str) else format(field[0], "0%db" % field[1])[::-1]
                           for field in fields) + "0000000"
    return int(bits[::-1], 2).to_bytes((len(bits) + 7) // 8, "little")


def wide(content: bytes, data: bytes, **says: Any) -> bytes:
    return bytes(raw_zip([plain("test_a.py"), Entry("wide.bin", content, method=9, data=data, **says)]))


LETTER_A, LONG_LENGTH = "10010001", "11000101"
LONGEST = fixed_block(LETTER_A, LONG_LENGTH, (65535, 16), "00000", LONG_LENGTH, (0, 16), "11111", (16383, 14))


def test_deflate64_of_7zip_is_read_also_inside_a_class(call: Any, tree: Any) -> None:  # noqa: F811
    sample = (SAMPLES / "seed.deflate64.zip").read_bytes()
    assert sample[8] == 9
    for outcome in call(sample), call(make_zip({"project/hw.zip": sample, "rui/test_a.py": TEST})):
        assert files_below(tree(outcome.by_name["project"])[0]) == {"far.bin": far_text(), "test_a.py": CONTENT}


def test_the_longest_match_and_the_largest_distance(call: Any, tree: Any) -> None:  # noqa: F811
    content = b"a" * (1 + 65538 + 3)
    assert files_below(tree(call(wide(content, LONGEST)).projects[0])[0])["wide.bin"] == content


@pytest.mark.parametrize("level, strategy", [(0, 0), (9, 0), (9, zlib.Z_FIXED), (9, zlib.Z_HUFFMAN_ONLY)])
def test_blocks_of_each_type(level: int, strategy: int, call: Any, tree: Any) -> None:  # noqa: F811
    """Deflate without a match of 258 bytes is Deflate64, too."""
    content = b" ".join(b"%d" % (number ** 2 % 9973) for number in random.Random(1).sample(range(10 ** 6), 40000))
    packer = zlib.compressobj(level, zlib.DEFLATED, -15, 4, strategy)
    outcome = call(wide(content, packer.compress(content) + packer.flush()))
    assert files_below(tree(outcome.projects[0])[0])["wide.bin"] == content


@pytest.mark.parametrize("upload, reason", [
    (wide(b"b" * 65542, LONGEST), "archive-bad-crc"),
    (wide(b"a" * 65541, LONGEST), "archive-size-lie"),
    (wide(b"a" * 65543, LONGEST), "archive-size-lie"),
    (wide(b"a" * 65542, LONGEST[:-2]), "archive-bad-data"),
    (wide(b"a" * 4, fixed_block(LETTER_A, LONG_LENGTH, (0, 16), "00001")), "archive-bad-data"),  # before the start
    (wide(b"a", b"\x01\x01\x00\x01\x00a"), "archive-bad-data"),  # a stored block with two lengths
], ids=["checksum", "longer", "shorter", "cut", "distance", "stored"])
def test_damaged_deflate64_is_named(upload: bytes, reason: str, call: Any) -> None:  # noqa: F811
    outcome = call(upload)
    assert outcome.reason == reason and "wide.bin" in outcome.text


def test_a_virtual_environment_with_links_and_programs_for_arm64(call: Any, tree: Any) -> None:  # noqa: F811
    outcome = call((SAMPLES / "seed.arm64.7z").read_bytes())
    assert files_below(tree(outcome.by_name["hw"])[0]) == {"test_a.py": CONTENT}
    assert outcome.ignored_paths == ["hw/venv"]


def test_only_an_unreadable_file_that_is_needed_costs_the_project(call: Any, tree: Any) -> None:  # noqa: F811
    def blocks(unreadable: list[str]) -> bytes:
        files = {"hw/code/a.py": "a", **dict.fromkeys(unreadable, "?"), "hw/code/test_a.py": TEST,
                 "hw/venv/pyvenv.cfg": "x"}
        return bytes(zips.seven_blocks(files, dict.fromkeys(unreadable, UNKNOWN)))

    spare = blocks(["hw/venv/%d.exe" % number for number in range(100)] + ["hw/tool.exe"])
    needed = blocks(["hw/code/b.py"])
    outcome = call(make_zip({"ana/hw.7z": spare, "rui/hw.7z": needed}))
    for project in outcome.by_name["ana"], call(spare).by_name["hw"]:
        assert files_below(tree(project)[0]) == {"a.py": b"a", "test_a.py": CONTENT}
    for message in outcome.by_name["rui"]["failure"], call(needed).text:
        assert "hw/code/b.py cannot be unpacked" in message
