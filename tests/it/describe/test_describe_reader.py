"""How requirement lines are read, and what of them no installer may see."""
import os
import random
import re
import sys
from typing import Dict, List, Tuple

import pytest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../runner/describe"))
from describe_reader import check_rows, choose_python, write_rows  # noqa: E402
from describe_rows import parse_lines, parse_row  # noqa: E402

DIGITS = "0123456789abcdef0123456789ABCDEF0123456789abcdef0123456789abcdef"


def read_lines(text: str, notes: List[str]) -> Tuple[str, List[Dict[str, str]]]:
    accepted, rejected = check_rows(list(parse_lines(re.split(r"\r\n|\r|\n", text))), notes)
    return write_rows(accepted), rejected


@pytest.mark.parametrize("text, plain", [
    ("", ""), ("# only a comment\n\n   \n", ""), ("Requests", "requests\n"),
    ("zope.interface  ==  5.0", "zope-interface==5.0\n"), ("a__b-.c", "a-b-c\n"), ("b\na\nb\n", "a\nb\n"),
    ("requests [socks, Security , socks] >=2 , <3", "requests[security,socks]<3,>=2\n"),
    ("requests (>=2)", "requests>=2\n"), ("pkg[]", "pkg\n"), ("pkg==1.0.* # why", "pkg==1.0.*\n"),
    ("pkg~=1.4.2,!=1.4.5", "pkg!=1.4.5,~=1.4.2\n"), ("pkg===weird+local", "pkg===weird+local\n"),
    ("pkg;python_version<'3.9'", 'pkg ; python_version < "3.9"\n'), ("pkg ;", "pkg\n"),
    ("pkg>1;( os_name=='nt' or sys_platform not  in \"win32 linux\")and extra == 'x'",
     'pkg>1 ; (os_name == "nt" or sys_platform not in "win32 linux") and extra == "x"\n'),
    ("pkg==1 \\\n    --hash=sha256:%s\n" % DIGITS, "pkg==1 --hash=sha256:%s\n" % DIGITS.lower()),
    ("--pre\npkg\n", "--pre\npkg\n"), ("--require-hashes\npkg\n", "pkg\n"),
    ("--prefer-binary\n--no-binary :all:\n--only-binary=:all:\n--trusted-host x\npkg", "pkg\n"),
    ("pkg==1 --no-binary pkg  # as it was\nb ; os_name == 'x' --config-settings=\"--x=a b\"",
     'b ; os_name == "x"\npkg==1\n'),
    ("-e .\n.\n-e .[test,dev]\n--editable=.\n./\n\".[a]\"\npkg", "pkg\n"), ("a\r\nb\rc", "a\nb\nc\n"),
])
def test_what_is_accepted_has_one_form(text: str, plain: str) -> None:
    assert read_lines(text, []) == (plain, [])
    assert read_lines(plain, []) == (plain, [])


@pytest.mark.parametrize("line", [
    "-r /etc/passwd", "-r/etc/passwd", "--requirement=../x", "-c /etc/shadow", "--find-links /etc", "-f file:///etc",
    "--no-index", "--pre --index-url https://x.example/", "--config-settings=x", "--target /usr",
    "pkg --pre", "pkg==1 --index-url https://x.example/", "pkg ; os_name == 'x' --index-url x",
    "pkg==1 --hash=md5:00", "pkg==1 --hash=sha256:00"])
def test_options_are_wrong(line: str) -> None:
    check_refused(line, "wrong", "requirement-option")


@pytest.mark.parametrize("line", [
    "-e ../other", "-e git+https://h.example/r.git#egg=r", "--editable /srv", "git+ssh://git@h.example/r.git",
    "pkg @ git+https://h.example/r.git", "pkg @ file:///etc/passwd", "pkg @ http://h.example/p.whl", "pkg @ ../p",
    "pkg @ https://user:pass@h.example/p.whl", "pkg @ https:///p.whl", "pkg @ https://h.example/${HOME}",
    "file:///etc/passwd", "https://h.example/p.whl", "./local", "../local", "/abs/local", "~/local", "C:\\local",
    "sub/folder", "pkg-1.0-py3-none-any.whl", "pkg-1.0.tar.gz"])
def test_other_places_are_sources(line: str) -> None:
    check_refused(line, "source", "requirement-source")


@pytest.mark.parametrize("line", [
    "=1", "pkg=1", "pkg==", "pkg>=1 <2", "pkg[a", "pkg[a b]", "pkg two", "pkg ; os_name", "pkg ; secret == 'x'",
    "pkg ; (os_name == 'x'", "pkg ; os_name == 'x", "pkg\x01", "pkg\x0b-r /etc/passwd", "p\xe4kg", "pkg\x7f", "${HOME}",
    "pkg==${X}", "pkg ; os_name == ' -r x'", "pkg\0", "p;" + "(" * 5000])
def test_what_is_no_requirement(line: str) -> None:
    check_refused(line, "syntax", "requirement-syntax")


def check_refused(line: str, kind: str, reason: str) -> None:
    text, (row,) = read_lines("# a comment\ngood \\\n\n%s\nmore\n" % line, [])
    assert text == "good\nmore\n"
    assert (row["kind"], row["reason"], row["place"]) == (kind, reason, "line 4")


@pytest.mark.parametrize("line, kind, value", [
    ("-i https://x.example/simple", "index", "https://x.example/simple"), ("-ihttps://x/s", "index", "https://x/s"),
    ("--extra-index-url='https://x/'", "index", "https://x/"),
    ("PKG[b,a]@https://h.example/p.whl#sha256=00 ; os_name=='x'", "url",
     'pkg[a,b] @ https://h.example/p.whl#sha256=00 ; os_name == "x"')])
def test_what_the_node_decides_on(line: str, kind: str, value: str) -> None:
    text, (row,) = read_lines(line, [])
    assert (text, row["kind"], row["value"]) == ("", kind, value)


def test_a_row_has_the_parts_of_its_line() -> None:
    row = parse_row("Zope.Interface [B_c, a] >=1, <2 ; os_name=='x' \\\n  --hash=sha256:%s  # why" % DIGITS)
    assert (row.name, row.extras, row.plain_versions) == ("zope-interface", ("b-c", "a"), "<2,>=1")
    assert (str(row.marker), row.hashes) == ('os_name == "x"', ("sha256:" + DIGITS.lower(),))
    assert write_rows([row.without_versions()]) == 'zope-interface[a,b-c] ; os_name == "x"\n'


def test_any_text_is_accepted_only_in_plain_form() -> None:
    pieces = [*"aB1.-[],;@#=<>~!()\\\n\t\"' \xe9/:$", "==1", " -r ", "os_name", "https://h/",
              " --hash=sha256:" + DIGITS]
    dice = random.Random(1)
    for _ in range(5000):
        plain, _ = read_lines("".join(dice.choices(pieces, k=dice.randrange(8))), [])
        assert re.fullmatch(r"([a-z0-9][ -~]*\n)*", plain) and not re.search(r" -[^-]| [#@]|[$\\]", plain)
        assert read_lines(plain, []) == (plain, [])


def test_dropped_lines_leave_a_note() -> None:
    notes: List[str] = []
    assert read_lines("-e .\n--prefer-binary\nPyTest>=7\n", notes) == ("pytest>=7\n", [])
    assert notes == ["line 1: the project itself is not installed; its root is on the path",
                     "line 2: --prefer-binary was ignored: wheels are preferred anyway"]


def test_sizes_are_limited() -> None:
    assert read_lines("\n" * 100000, []) == ("", [])
    text, rows = read_lines("".join("p%d\n" % number for number in range(2001)), [])
    assert (text, rows[0]["reason"]) == ("", "requirement-limit")


def test_a_hash_of_every_file() -> None:
    lines = " ".join("\\\n    --hash=sha256:%064x" % number for number in range(500))
    text, rows = read_lines("pkg==1 " + lines, [])
    assert rows == [] and text.count(" --hash=") == 500


@pytest.mark.parametrize("wanted, found", [
    (None, "3.11.7"), (">=3.8", "3.11.7"), ("==3.9.*", "3.9.2"), ("<3.11,>=3.6.*", "3.9.2"), (">=3.12", ""),
    ("~=3.9.0", "3.9.2"), ("^3.9", "3.11.7"), ("x", "3.11.7")])
def test_requires_python(wanted: object, found: str) -> None:
    versions: Tuple[str, ...] = ("3.11.7", "3.9.2")
    assert choose_python(wanted, list(versions)) == found
