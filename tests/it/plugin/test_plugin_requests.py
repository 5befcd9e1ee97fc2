"""The plugin's memory of sent files, and the secrets in its options, without a node."""

from __future__ import annotations

import os
import sys
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "python"))

from testmesh.plugin import addopts, listing, sent_files
from testmesh.plugin.command import Argument

pytestmark = pytest.mark.harmless

SECRET = "made-up-4471"


@pytest.mark.parametrize("is_settled", [True, False])
def test_a_file_is_read_again_unless_its_ctime_is_old_and_equal(tmp_path, monkeypatch, is_settled):
    path, stored, reads, read_file = tmp_path / "rate", {}, [], listing.read_file
    config: Any = SimpleNamespace(cache=SimpleNamespace(get=stored.get, set=stored.__setitem__))
    monkeypatch.setattr(listing, "read_file", lambda path: reads.append(path) or read_file(path))
    monkeypatch.setattr(sent_files, "SETTLED_NS", -10 ** 12 if is_settled else 10 ** 12)

    def look() -> list[str] | None:
        sent = sent_files.SentFiles(config)
        sent.scan({"rate": str(path)})
        sent.save("1")
        change = sent.change()
        return change.changed if change else None

    path.write_text("19")
    os.utime(path, (0, 0))
    assert (look(), look(), len(reads)) == (None, [], 1 if is_settled else 2)
    before = path.stat().st_ctime_ns
    while path.stat().st_ctime_ns == before:  # the clock of a file system has steps
        path.write_text("21")
        os.utime(path, (0, 0))
    assert look() == ["rate"]


@pytest.mark.parametrize(("words", "secrets", "environ"), [
    ([Argument("--api-token", "--api-token=", [SECRET])], {}, {}),
    ([Argument("--password", "", [], is_known=False), Argument("", "", [SECRET])], {}, {}),
    ([Argument("-o", "", ["api_key=" + SECRET])], {}, {}),
    ([Argument("--db", "", [f"postgres://me:{SECRET}@db/shop"])], {}, {}),
    ([Argument("--login", "", ["me:" + SECRET])], {"LOGIN": SECRET}, {}),
    ([Argument("--login", "", ["me:" + SECRET])], {}, {"CI_JOB_TOKEN": SECRET})])
def test_options_with_secrets(words, secrets, environ):
    harmless = [Argument("-k", "", ["token or password"]), Argument("--no-auth", "", []), Argument("", "", ["tests"])]
    text = " ".join(text for word in words for text in word.to_argv())
    assert addopts.split(harmless, [], secrets, environ) == ([], {})
    assert addopts.split(harmless + words, [], secrets, environ) == (
        words, {"TESTMESH_PYTEST_ADDOPTS": text, "TESTMESH_MASKED_0": SECRET})
    assert addopts.split(words + harmless, words, secrets, environ) == (
        words, {"PYTEST_ADDOPTS": text, "TESTMESH_MASKED_0": SECRET})


def test_a_plain_word_on_the_command_line_is_no_secret():
    words, environ = [Argument("-k", "", ["postgres"])], {"PGPASSWORD": "postgres"}
    assert addopts.split(words, [], {}, environ) == ([], {})
    assert addopts.split(words, words, {}, environ)[0] == addopts.split(words, [], environ, environ)[0] == words


def test_all_options_are_secret_if_the_variable_is():
    words, variables = [Argument("--login", "", ["me"])], {"PYTEST_ADDOPTS": "--mesh --login me"}
    assert addopts.split([*words, Argument("-k", "", ["a"])], words, variables, variables) == (
        words, {"PYTEST_ADDOPTS": "--login me"})


def test_a_secret_option_keeps_its_precedence():
    words = [Argument("--db", "", ["sqlite://"]), Argument("--db", "", [f"postgres://me:{SECRET}@db"])]
    assert addopts.split(words, [], {}, {})[0] == words


def test_paths_after_options_that_sound_secret_stay_on_the_command_line():
    words = [Argument("--ssh-key", "", [__file__]), Argument("--no-auth", "", [], is_known=False),
             Argument("", "", [os.path.relpath(__file__) + "::test_it"])]
    assert addopts.split(words, [], {}, {}) == ([], {})
