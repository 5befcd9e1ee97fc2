"""Runs pytest with the plugin, with and without a mesh."""

from __future__ import annotations

import os
import pathlib
import re
import subprocess
import sys
import xml.etree.ElementTree as ElementTree
from typing import Callable, Iterable

import forked_pytest
from node import ROOT, Node, environment

PYTHON = sys.executable
TIMES = re.compile(r" in [0-9.]+s( \([0-9:]+\))?(?=[ =]*$)", re.M)
OURS = re.compile(r"^(mesh: .*|collect(ed|ing) .*|run-last-failure: .*|plugins: .*)\n", re.M)
ADDRESS = re.compile(r" at 0x[0-9a-f]+")
PERCENT = re.compile(r" +\[ *[0-9]+%\]$", re.M)
RULER = re.compile(r"^=+ | =+$", re.M)


def write(folder: pathlib.Path, files: dict[str, str]) -> pathlib.Path:
    for name, text in files.items():
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    return folder


def command(*words: str, **variables: str) -> tuple[list[str], dict[str, str]]:
    """Uses detect mode unless told otherwise: our own interpreter has too many packages to mirror (see callers.py)."""
    names = {word.partition("=")[0] for word in words}
    if "--mesh" in names and "--mesh-mode" not in names:
        words += ("--mesh-mode=detect",)
    # urllib reads all trusted certificates for each request, even without TLS. A test of TLS names its own file.
    env = {**environment(), "PYTHONPATH": os.path.join(ROOT, "python"), "COLUMNS": "100", "CI": "",
           "SSL_CERT_FILE": os.devnull, **variables}
    env = {name: value for name, value in env.items() if value or name != "CI"}
    return [PYTHON, "-m", "pytest", "-p", "testmesh.plugin", *words], env


def run(folder: pathlib.Path, *words: str, **variables: str) -> subprocess.CompletedProcess[str]:
    argv, env = command(*words, **variables)
    return forked_pytest.run(argv, folder, env, timeout=120)


def said(done: subprocess.CompletedProcess[str]) -> str:
    text = ADDRESS.sub("", done.stdout + done.stderr)
    return RULER.sub("", OURS.sub("", TIMES.sub("", text)))


def counts(report: pathlib.Path) -> tuple[dict[str, str], list[tuple[str, ...]]]:
    suite = ElementTree.parse(report).getroot()[0]
    return ({key: value for key, value in suite.attrib.items() if key not in ("time", "timestamp", "hostname")},
            sorted((case.get("classname", ""), case.get("name", ""), *(child.tag for child in case)) for case in suite))


def compare(node: Node, folder: pathlib.Path, words: Iterable[str], code: int,
            run: Callable[..., subprocess.CompletedProcess[str]] = run) -> None:
    plain = run(folder, *words, "--junitxml=report.xml")
    expected = counts(folder / "report.xml")
    meshed = run(folder, *words, "--junitxml=report.xml", "--mesh", str(node.address))
    assert (plain.returncode, meshed.returncode) == (code, code), plain.stdout + meshed.stdout + meshed.stderr
    texts = [said(meshed), said(plain)]
    if "-x" in words:  # nobody knows how many tests a cancelled file has, and it may have ended just in time
        texts = [PERCENT.sub("", text) for text in texts]
    assert texts[0].split("\n") == texts[1].split("\n"), "\n".join(texts)
    assert counts(folder / "report.xml") == expected
