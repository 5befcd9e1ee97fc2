"""Names as people's systems write them, through the real helper."""

import os
import struct
import unicodedata
import zlib

import pytest

from intake import CONTENT, Entry, P, TEST, call, files_below, make_zip, plain, raw_zip, tree  # noqa: F401


def test_a_folders_icon_on_macos_is_metadata(call):
    outcome = call(raw_zip([plain("alice/test_a.py"), plain("alice/Icon\r", ""),
                            plain("bob/test_a.py")]))
    assert outcome.by_name["alice"]["failure"] is None
    assert outcome.ignored_paths == ["alice/Icon\u240d"]


def test_accents_are_composed(call, tree):
    files = {"Jo\u00e3o/test_a.py": TEST, "Jo\u00e3o/dados/op\u00e7\u00f5es.txt": "1"}
    apart = {unicodedata.normalize("NFD", name): text for name, text in files.items()}
    outcome = call(make_zip(apart))
    assert outcome.names == ["Jo\u00e3o"]
    assert set(files_below(tree(outcome.by_name["Jo\u00e3o"])[0])) == {
        "test_a.py", "dados/op\u00e7\u00f5es.txt"}


@pytest.mark.parametrize("form", ["NFC", "NFD"])
def test_a_name_is_found_as_the_project_spells_it(form, call, tree):
    """As on macOS, where both spellings are one; and no folder lists a file twice without a need."""
    source = 'open("dados/op\u00e7\u00f5es.txt")\nopen("dados/a\u00e7\u00e3o/x.txt")\nimport cami\u00f3n\n'
    files = {"Ana/cami\u00f3n.py": P, "Ana/dados/op\u00e7\u00f5es.txt": "1", "Ana/dados/a\u00e7\u00e3o/x.txt": "2",
             "Ana/dados/m\u00e9dia.txt": "3", "Rui/test_a.py": TEST}
    apart = {unicodedata.normalize("NFD", name): text for name, text in files.items()}
    apart["Ana/test_a.py"] = unicodedata.normalize(form, source)
    out, answer = tree(call(make_zip(apart)).by_name["Ana"])
    assert answer["code"] is None
    for name in ("dados/op\u00e7\u00f5es.txt", "dados/a\u00e7\u00e3o/x.txt"):
        assert (out / unicodedata.normalize(form, name)).read_text() in "12"
    assert (out / "cami\u00f3n.py").exists()
    assert len(os.listdir(out)) == 3
    assert len(os.listdir(out / "dados")) == (3 if form == "NFC" else 5)


@pytest.mark.parametrize("page", ["cp850", "cp1252"])
def test_names_of_windows_without_a_flag(page, call, tree):
    outcome = call(raw_zip([Entry(name.encode(page), CONTENT, flags=0) for name in (
        "Jo\u00e3o Concei\u00e7\u00e3o/test_a.py", "Jo\u00e3o Concei\u00e7\u00e3o/op\u00e7\u00f5es.txt",
        "Zo\u00e9 M\u00fcller/test_a.py")]))
    assert outcome.names == ["Jo\u00e3o Concei\u00e7\u00e3o", "Zo\u00e9 M\u00fcller"]
    assert "op\u00e7\u00f5es.txt" in files_below(tree(outcome.projects[0])[0])


def test_a_name_beside_the_old_one(call):
    """Info-ZIP's Unicode path field, which counts where its checksum is that of the old name."""
    old, new = b"Jo_o/test_a.py", "Jo\u00e3o/test_a.py".encode()
    for crc, name in ((zlib.crc32(old), "Jo\u00e3o"), (1, "Jo_o")):
        extra = struct.pack("<HHBI", 0x7075, 5 + len(new), 1, crc) + new
        entry = Entry(old, CONTENT, flags=0, central_extra=extra)
        assert call(raw_zip([entry, plain("bob/test_a.py")])).names == [name, "bob"]


def test_twins_are_kept_and_remarked_on(call, tree):
    nfc, nfd = (unicodedata.normalize(form, "p/\u00e9t\u00e9.py") for form in ("NFC", "NFD"))
    outcome = call(make_zip({"p/test_a.py": TEST, "p/Readme": "1", "p/README": "2", nfc: "3",
                             nfd: "4"}))
    assert len(outcome.remarks) == 2
    out, _ = tree(outcome.by_name["p"])
    assert len(files_below(out)) == 5


def test_names_in_old_and_unflagged_encodings(call, tree):
    outcome = call(raw_zip([Entry(b"p/\x82t\x82.py", b"1", 0o100644, flags=0),
                            Entry("p/\u00fc.py", b"2", 0o100644, flags=0), plain("p/test_a.py")]))
    out, _ = tree(outcome.by_name["p"])
    assert set(files_below(out)) == {"\u00e9t\u00e9.py", "\u00fc.py", "test_a.py"}


@pytest.mark.parametrize("length", [2050, 2100, 8000])
def test_an_imported_name_may_be_longer_than_any_path(length, call):
    outcome = call(make_zip({"ana/calc.py": f"import {'a' * length}\n", "ana/test_a.py": TEST,
                             "rui/calc.py": P, "rui/test_a.py": TEST}))
    assert outcome.names == ["ana", "rui"]
