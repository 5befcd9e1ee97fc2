"""Writes the files that the mesh returns: those of --mesh-fetch, Allure's results, and coverage data.

Each pytest process may return a zip (runner/harness/ending.py), and remote.py passes them all here after the
evaluation. The tests control their content, so every name is checked before a file is written.
"""

from __future__ import annotations

import contextlib
import fnmatch
import io
import os
import re
import sqlite3
import tempfile
import uuid
import zipfile
from pathlib import Path
from typing import Any, Iterable, Sequence

import pytest

from testmesh.plugin import paths
from testmesh.plugin.layout import PROJECT, Layout

UNPACKED_MAX = 1 << 30  # bytes of one zip's files
RESERVED = ".testmesh-"  # begins the folders of an upload whose files lie elsewhere on this machine
JOURNAL = "journal.json"
ALLURE = ".testmesh-allure"  # the folder of Allure's results on the mesh
LOG = ".testmesh-log"  # the file that takes the place of pytest's log_file there
ALLURE_FILE = re.compile(r"[0-9a-f-]{36}-[\w.-]+|environment\.(properties|xml)|(categories|executor)\.json")


def matches(pattern: Sequence[str], parts: Sequence[str]) -> bool:
    """Whether a glob pattern matches a path, or a folder above it. Both are split at their slashes."""
    if not pattern:
        return True
    if pattern[0] == "**":
        return any(matches(pattern[1:], parts[at:]) for at in range(len(parts) + 1))
    return bool(parts) and fnmatch.fnmatchcase(parts[0], pattern[0]) and matches(pattern[1:], parts[1:])


def stop_measuring(config: pytest.Config) -> Any:
    """Stops pytest-cov's measurement, since no test runs here. Returns its Coverage, which still combines and
    reports."""
    cov = config.pluginmanager.getplugin("_cov").cov_controller.cov  # type: ignore[union-attr]
    cov.stop()
    cov.save = lambda: None
    return cov


def unpack(zips: Iterable[bytes], faults: list[str]) -> dict[str, list[bytes]]:
    """Returns the contents of each entry in all zips. A zip that is too large adds to `faults` instead."""
    versions: dict[str, list[bytes]] = {}
    for data in zips:
        with zipfile.ZipFile(io.BytesIO(data)) as archive:
            if sum(entry.file_size for entry in archive.infolist()) > UNPACKED_MAX:
                faults.append(f"the files of one process are larger than {UNPACKED_MAX >> 20} MiB")
                continue
            for name in archive.namelist():
                versions.setdefault(name, []).append(archive.read(name))
    return versions


def is_measured(path: Path, settings: Any) -> bool:
    """Whether coverage.py would measure this file here. On the mesh, every sent package is below the project's top."""
    is_installed = any(part.endswith("-packages") for part in path.parts)
    sources = [*(settings.source or ()), *getattr(settings, "source_pkgs", ())]
    folders = [source for source in settings.source or () if os.path.isdir(source)]
    if not sources:
        return path.suffix == ".py" and (bool(settings.run_include) or not is_installed)
    return any(path.is_relative_to(os.path.abspath(source)) and not is_installed if source in folders
               else f"/{source.replace('.', '/')}/" in path.with_suffix("").as_posix() + "/" for source in sources)


class Returned:
    """The entries of all zips. The methods add messages for the user to `notes`, and errors to `faults`."""

    def __init__(self, layout: Layout, zips: Iterable[bytes]) -> None:
        self.layout = layout
        self.notes: list[str] = []
        self.faults: list[str] = []
        self.versions = unpack(zips, self.faults)
        self.written: dict[str, str] = {}  # the names of the written files, by their lower-case form

    def _why_unwritable(self, name: str) -> str | None:
        objection = paths.objection(name, self.layout.top, self.layout.root)
        if objection:
            return objection
        path = Path(os.path.realpath(self.layout.top), name)
        if path.is_symlink() or Path(os.path.realpath(path)) != path:  # also a junction, or a short name like GIT~1
            return "its path leads through a link"
        case_variant = self.written.get(name.lower())
        if case_variant and path.exists() and path.samefile(self.layout.top / case_variant):
            return f"on this file system it would replace {case_variant}"
        if len(set(self.versions["files/" + name])) > 1:
            return "several processes wrote it differently; use --mesh-dist=no"
        return None

    def move_allure(self, folder: Path) -> None:
        """Writes Allure's results; call it before write_files(). The folder may be anywhere, so only names of Allure's
        form are written."""
        entries = [entry for entry in self.versions if entry.startswith(f"files/{ALLURE}/")]
        if not entries:
            self.notes.append("warning: the mesh returned no results of Allure")
        for entry in entries:
            name, content = entry.split("/", 2)[2], min(self.versions.pop(entry))
            try:
                if ALLURE_FILE.fullmatch(name):
                    self._write(folder / name, content)
                else:
                    self.notes.append(f"{name} is not fetched: it is not a result of Allure")
            except OSError as error:
                self.faults.append(f"the results of Allure cannot be written to {folder}: {error.strerror}")

    def append_log(self, logging_plugin: Any) -> None:
        """Adds the lines of all processes to pytest's log_file, which that plugin has open."""
        stream = logging_plugin.log_file_handler.stream
        stream.writelines(text.decode("utf-8", "replace") for text in self.versions.pop("files/" + LOG, ()))
        stream.flush()

    def write_files(self, patterns: list[str], is_report: bool) -> None:
        """Writes the files that match the patterns. `is_report` means that the mesh made the coverage report, so the
        source folder in XML files is replaced with the local one."""
        names = sorted(name[len("files/"):] for name in self.versions if name.startswith("files/"))
        found = {pattern: [name for name in names if matches(pattern.split("/"), name.split("/"))]
                 for pattern in patterns if pattern not in (ALLURE, LOG)}
        self.notes += [f"the tests wrote no file of the pattern {pattern}" for pattern in found if not found[pattern]]
        for name in sorted(set().union(*found.values())):
            content = next(iter(self.versions["files/" + name]))
            if is_report and name.endswith(".xml"):
                content = content.replace(f"<source>{PROJECT}".encode(), b"<source>" + os.fsencode(self.layout.top))
            try:
                objection = self._why_unwritable(name)
                if not objection:
                    self._write(self.layout.top / name, content)
                    self.written[name.lower()] = name
            except OSError as error:
                objection = error.strerror
            if objection:
                self.faults.append(f"{name} is not fetched: {objection}")
            else:
                self.notes.append(f"fetched {name}")
        deleted = {name for text in self.versions.get("deleted", ()) for name in os.fsdecode(text).split("\n")}
        self.notes += [f"the tests deleted {name}; here it is kept" for name in sorted(deleted)]

    @staticmethod
    def _write(path: Path, content: bytes) -> None:
        """Writes a temporary file and renames it, so that the other names of a hard-linked file keep their content."""
        path.parent.mkdir(parents=True, exist_ok=True)
        temporary = path.with_name(f".{uuid.uuid4().hex}.tmp")
        try:
            temporary.write_bytes(content)
            if path.is_file() and os.name != "nt":  # Windows cannot delete a read-only file
                temporary.chmod(path.stat().st_mode & 0o777)
            temporary.replace(path)
        finally:
            temporary.unlink(missing_ok=True)

    def coverage_report(self) -> str:
        return "".join(text.decode(errors="replace") for text in set(self.versions.get("coverage.txt", ())))

    def merge_coverage(self, measuring: Any) -> None:
        """Adds the data of all processes to that of a running Coverage object."""
        if "coverage" not in self.versions:
            self.notes.append("warning: the mesh returned no coverage data")
        measuring._warn_unimported_source = measuring._warn_no_data = False  # this process runs few tests, or none
        own = measuring.get_data()
        for path in self.write_coverage(measuring.config):
            other = type(own)(path)
            other.read()
            own.update(other)
            other.erase()

    def write_coverage(self, settings: Any) -> list[str]:
        """Puts the data of each process beside the data file, where coverage.py finds what it combines. Returns the
        paths."""
        foreign: set[str] = set()
        written = []
        folder, name = os.path.split(os.path.abspath(settings.data_file))
        os.makedirs(folder, exist_ok=True)
        for data in set(self.versions.get("coverage", ())):
            handle, path = tempfile.mkstemp(prefix=name + ".mesh.", dir=folder)
            with os.fdopen(handle, "wb") as file:
                file.write(data)
            with contextlib.closing(sqlite3.connect(path)) as database, database:
                foreign.update(self._localise_coverage(database, settings))
            written.append(path)
        packages = sorted({path.partition("-packages/")[2].partition("/")[0] for path in foreign} - {""})
        if packages:
            self.notes.append("the coverage leaves out packages that are installed on the mesh: " + ", ".join(packages))
        return written

    def _localise_coverage(self, database: sqlite3.Connection, settings: Any) -> list[str]:
        """Changes the paths in a coverage database to local ones. Removes and returns the files that cannot count
        here."""
        foreign = []
        for number, path in database.execute("select id, path from file").fetchall():
            name = path[len(PROJECT) + 1:] if path.startswith(PROJECT + "/") else None
            if (name or path).startswith(RESERVED):
                sent = self.layout.files.get(name or path)
                if sent and is_measured(Path(sent), settings):
                    database.execute("update file set path = ? where id = ?", (os.path.realpath(sent), number))
                    continue
            elif name is not None:
                local = self.layout.top / name
                if os.path.exists(local):
                    database.execute("update file set path = ? where id = ?", (os.path.realpath(local), number))
                    continue
                self.notes.append(f"the coverage leaves out {name}, which exists only on the mesh")
            elif not path.startswith("/"):  # coverage.py's setting relative_files
                database.execute("update file set path = ? where id = ?", (path.replace("/", os.sep), number))
                continue
            foreign.append(path)
            for table, key in (("line_bits", "file_id"), ("arc", "file_id"), ("tracer", "file_id"), ("file", "id")):
                database.execute(f"delete from {table} where {key} = ?", (number,))
        return foreign
