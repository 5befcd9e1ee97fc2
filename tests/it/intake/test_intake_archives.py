"""Archives that students hand in, and uploads that are no zips, through the real helper."""

import io
import os
import tarfile

import pytest

import zips
from intake import CONTENT, Entry, P, TEST, call, files_below, make_zip, plain, raw_zip, tree  # noqa: F401

pytestmark = pytest.mark.ci


MODULES = {"calc.py": P, "tests/test_a.py": TEST, "dados/op\u00e7\u00f5es.txt": "1"}
CONTENTS = {name: text.encode() for name, text in MODULES.items()}
KINDS = {
    "tp.zip": zips.of_files(MODULES),
    "tp.tar": zips.tar(MODULES),
    "tp.tar.gz": zips.tar(MODULES, "gz"),
    "TP.TGZ": zips.tar(MODULES, "gz"),
    "tp.tar.bz2": zips.tar(MODULES, "bz2"),
    "tp.tar.xz": zips.tar(MODULES, "xz"),
    "tp.7z": zips.seven(MODULES),
    "Tp.Rar": zips.rar(MODULES),
    "old.rar": zips.rar4(MODULES),
    "misnamed.zip": zips.rar(MODULES),
    "without an ending": zips.tar(MODULES, "gz"),
}


@pytest.mark.parametrize("name", KINDS)
def test_a_students_archive_is_the_project(name, call, tree):
    outcome = call(make_zip({"Ana/" + name: KINDS[name], "Ana/report.pdf": "x", "Rui/test_a.py": TEST}))
    assert outcome.names == ["Ana", "Rui"], outcome.text
    assert files_below(tree(outcome.by_name["Ana"])[0]) == {**CONTENTS, "report.pdf": b"x"}
    assert files_below(tree(outcome.by_name["Rui"])[0]) == {"test_a.py": CONTENT}


@pytest.mark.parametrize("name", KINDS)
def test_an_upload_need_not_be_a_zip(name, call, tree):
    project = call(KINDS[name]).by_name["project"]
    assert files_below(tree(project)[0]) == CONTENTS
    assert project["tree"] == call(KINDS["tp.zip"]).by_name["project"]["tree"]
    assert files_below(tree(call(KINDS[name], "overlay").by_name["overlay"])[0]) == CONTENTS


def test_a_class_of_archives_in_any_archive(call, tree):
    students = {"class/%s.zip" % name: KINDS["tp.zip"] for name in ("ana", "rui", "eva")}
    for upload in (zips.of_files(students), zips.tar(students, "gz"), zips.seven(students)):
        outcome = call(upload)
        assert outcome.names == ["ana", "eva", "rui"]
        assert all(files_below(tree(project)[0]) == CONTENTS for project in outcome.projects)


@pytest.mark.parametrize("broken, reason", [
    (zips.seven(MODULES, password=True), "archive-encrypted"),
    (zips.rar(MODULES, password=True), "archive-encrypted"),
    (raw_zip([Entry("a.py", CONTENT, flags=0x801)]), "archive-encrypted"),
    (KINDS["tp.zip"][:-30], "archive-truncated"),
    (KINDS["tp.tar.gz"][:-30], "archive-bad-data"),
    (KINDS["tp.7z"][:-9], "archive-bad-data"),
    (b"<html>please log in</html>" * 9, "archive-not-zip"),
    (b"", "archive-empty"),
    (raw_zip([]), "archive-empty"),
    (make_zip({"__MACOSX/x": "1"}), "archive-empty"),
])
def test_an_archive_that_cannot_be_opened_costs_its_student(broken, reason, call):
    for files in ({"ana/tp.zip": broken, "rui/tp.zip": KINDS["tp.zip"]},
                  {"ana.zip": broken, "rui.zip": KINDS["tp.zip"]}):
        outcome = call(make_zip(files))
        assert outcome.names == ["ana", "rui"], outcome.text
        assert outcome.by_name["ana"]["reason"] == reason
        assert ".zip cannot be unpacked: " in outcome.by_name["ana"]["failure"]
        assert outcome.by_name["rui"]["failure"] is None
    assert call(make_zip({"tp.zip": broken})).reason == reason


def test_a_fault_in_a_students_archive_is_named(call):
    inner = raw_zip([plain("test_a.py"), Entry("bad.py", CONTENT, crc=1)])
    outcome = call(make_zip({"ana/tp.zip": inner, "rui/tp.zip": KINDS["tp.zip"]}))
    assert outcome.by_name["ana"]["reason"] == "archive-bad-crc"
    assert "bad.py" in outcome.by_name["ana"]["failure"]


def test_nothing_that_is_skipped_comes_out_of_a_students_archive(call, tree):
    inner = make_zip({**MODULES, "venv/pyvenv.cfg": "x", "venv/lib/x.py": P, "__MACOSX/._calc.py": "x"})
    outcome = call(make_zip({"ana/tp.zip": inner, "rui/test_a.py": TEST}))
    assert files_below(tree(outcome.by_name["ana"])[0]) == CONTENTS
    assert outcome.ignored_paths == ["ana/__MACOSX", "ana/venv"]


def test_limits_hold_for_what_comes_out_of_archives(call):
    big = {**MODULES, "a.bin": os.urandom(2 << 20), "b.bin": os.urandom(2 << 20)}
    for inner in (zips.of_files(big), zips.tar(big, "gz"), zips.seven(big)):
        upload = make_zip({"ana/tp.zip": inner, "rui/tp.zip": KINDS["tp.zip"]})
        for limit in ("file=%d" % (1 << 20), "project=%d" % (3 << 20), "project_entries=3"):
            outcome = call(upload, limit)
            assert outcome.by_name["ana"]["reason"].startswith("archive-too-"), limit
            assert outcome.by_name["rui"]["failure"] is None, limit
        assert call(upload, "total=%d" % (3 << 20)).reason == "archive-too-large"


def test_a_bomb_in_an_archive_costs_its_student(call):
    inner = zips.tar({"%d.bin" % i: bytes(30 << 20) for i in range(3)}, "gz")
    outcome = call(make_zip({"ana/tp.tar.gz": inner, "rui/test_a.py": TEST}), "project=%d" % (64 << 20))
    assert outcome.by_name["ana"]["reason"] == "archive-too-large"
    assert outcome.by_name["rui"]["failure"] is None


def test_a_name_like_a_drive_inside_a_project(call, tree):
    outcome = call(make_zip({"ana/test_a.py": TEST, "ana/C:x.db": "1"}))
    assert files_below(tree(outcome.by_name["ana"])[0]) == {"test_a.py": CONTENT, "C:x.db": b"1"}


def test_links_in_a_tar(call, tree):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w:gz") as archive:
        for name, kind, target in (("./a.txt", tarfile.REGTYPE, ""), ("./b.txt", tarfile.LNKTYPE, "./a.txt"),
                                   ("./c.txt", tarfile.SYMTYPE, "a.txt"), ("./test_a.py", tarfile.REGTYPE, "")):
            info = tarfile.TarInfo(name)
            info.type, info.linkname, info.size = kind, target, 3 if kind == tarfile.REGTYPE else 0
            archive.addfile(info, io.BytesIO(b"abc"))
    outcome = call(make_zip({"ana/tp.tgz": out.getvalue(), "rui/test_a.py": TEST}))
    assert files_below(tree(outcome.by_name["ana"])[0]) == {
        "a.txt": b"abc", "b.txt": b"abc", "c.txt": "a.txt", "test_a.py": b"abc"}


def test_what_was_not_opened_is_named(call, tree):
    twice = make_zip({"in.zip": KINDS["tp.zip"]})
    outcome = call(make_zip({"ana/tp.zip": twice, "rui/test_a.py": TEST, "rui/data.zip": twice,
                             "eva/test_a.py": TEST}))
    assert files_below(tree(outcome.by_name["ana"])[0]) == {"in.zip": KINDS["tp.zip"]}
    assert files_below(tree(outcome.by_name["rui"])[0])["data.zip"] == twice
    assert [path for path, why in outcome.remarks if "not unpacked" in why] == [
        "ana/in.zip", "rui/data.zip"]


def test_archives_of_the_instructor_are_data(call, tree):
    overlay = call(make_zip({"data.zip": KINDS["tp.zip"]}), "overlay").by_name["overlay"]
    assert files_below(tree(overlay)[0]) == {"data.zip": KINDS["tp.zip"]}
