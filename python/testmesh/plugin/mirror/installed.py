"""Reads the metadata of the packages that are installed here: their versions, origins and files.

plan.py decides from these facts how each package reaches the mesh. importlib.metadata is not used: it makes an object
of every file and parses every long description, which is too slow for each run.
"""

from __future__ import annotations

import base64
import enum
import hashlib
import json
import os
import re
import sys
import urllib.parse
import urllib.request
from functools import cached_property
from pathlib import Path, PurePosixPath
from typing import Any, Iterable

from packaging.version import VERSION_PATTERN

from testmesh.plugin.layout import table
from testmesh.plugin.mirror import record
from testmesh.plugin.mirror.record import Row
from testmesh.plugin.mode import normalise

OWN_NAME = "testmesh"
MANAGERS = ("conda", "rpm", "debian", "dpkg", "brew")  # system package managers, as the file INSTALLER names them
SYSTEM_FOLDERS = ("/usr/lib", "/usr/share/", "/nix/store/", "/gnu/store/", "/opt/local/")
MODULE_ENDS = (".py", ".pyc", ".so", ".pyd")
VERSION = re.compile(VERSION_PATTERN, re.I | re.X)


class Origin(enum.Enum):
    INDEX = enum.auto()  # a wheel from a public or private index; only a comparison on the mesh tells which
    BUILT = enum.auto()  # compiled here, from an sdist
    SYSTEM = enum.auto()  # from the system's package manager, or from conda
    LOCAL = enum.auto()  # from git, a folder or an archive
    EDITABLE = enum.auto()


def read_text(path: Path) -> str:
    """Returns "" for an absent file, since most files of the metadata are optional."""
    try:
        return path.read_text(encoding="utf-8", errors="surrogateescape")
    except OSError:
        return ""


def list_folder(folder: Path) -> list[str]:
    try:
        return sorted(os.listdir(folder))
    except OSError:
        return []


def header_values(headers: str, name: str) -> list[str]:
    return [value.strip() for value in re.findall(rf"^{name}:(.*)", headers, re.I | re.M)]


class Package:
    """One .dist-info or .egg-info. Each of its files is read when it is first needed."""

    def __init__(self, info: Path, conda_packages: set[str]) -> None:
        self.info, self.site = info, info.parent
        headers = (self.read("METADATA") or self.read("PKG-INFO") or read_text(info)).partition("\n\n")[0]
        self.name = normalise("".join(header_values(headers, "Name")[:1]))
        self.version = "".join(header_values(headers, "Version")[:1])
        self.requires = header_values(headers, "Requires-Dist")
        self.is_from_conda = normalise(f"{self.name}-{self.version}") in conda_packages

    def read(self, name: str) -> str:
        return read_text(self.info / name)

    def stated_tops(self) -> list[str]:
        return self.read("top_level.txt").split() or [self.name.replace("-", "_")]

    @cached_property
    def tags(self) -> list[str]:
        return sorted(header_values(self.read("WHEEL"), "Tag"))

    @property
    def is_pure(self) -> bool:
        return any(tag.endswith("-any") for tag in self.tags)

    @cached_property
    def direct_url(self) -> dict[str, Any]:
        """The content of direct_url.json. The URL may contain a password, so it is neither sent nor shown."""
        try:
            return table(json.loads(self.read("direct_url.json")))
        except ValueError:
            return {}

    @cached_property
    def source(self) -> Path | None:
        """The local folder or archive that the package was installed from."""
        url = urllib.parse.urlsplit(str(self.direct_url.get("url", "")))
        return Path(urllib.request.url2pathname(url.path)) if url.scheme == "file" else None

    @cached_property
    def origin(self) -> Origin:
        installer = self.read("INSTALLER").strip().lower()
        is_managed = installer in MANAGERS or (
            not installer and (self.is_from_conda or str(self.site).startswith(SYSTEM_FOLDERS)))
        if table(self.direct_url, "dir_info").get("editable"):
            return Origin.EDITABLE
        if not VERSION.fullmatch(self.version):
            return Origin.LOCAL
        if is_managed:  # conda's direct_url.json names a folder on its build machine
            return Origin.SYSTEM
        if self.direct_url or not self.tags:
            return Origin.LOCAL
        return Origin.BUILT if all("-linux_" in tag for tag in self.tags) else Origin.INDEX

    @cached_property
    def rows(self) -> list[Row]:
        """The package's files, from its RECORD. Without a RECORD, the rows name whole folders."""
        site = self.site.as_posix() + "/"
        rows = record.read_rows(self.read("RECORD"))
        if self.origin is not Origin.INDEX:  # Poetry records absolute paths for the project itself
            rows = [row._replace(path=row.path.removeprefix(site)) for row in rows]
        if rows:
            return rows
        tops = self.stated_tops()
        return [Row(name, "", "") for name in list_folder(self.site)
                if name == self.info.name or name.partition(".")[0] in tops]

    @cached_property
    def paths(self) -> set[str]:
        return {row.path for row in self.rows}

    @cached_property
    def tops(self) -> set[str]:
        """The package's entries in site-packages."""
        return {path.partition("/")[0] for path in self.paths}

    @cached_property
    def modules(self) -> set[str]:
        """The outermost modules and regular packages, such as yaml and google.protobuf."""
        if self.origin is Origin.EDITABLE:
            return set(self.stated_tops())
        names: set[str] = set()
        for parts in (path.split("/") for path in self.paths if path.endswith(MODULE_ENDS) or "/" not in path):
            depth = next((at for at in range(1, len(parts)) if "/".join([*parts[:at], "__init__.py"]) in self.paths),
                         len(parts))
            names.update(".".join([*parts[:depth - 1], last]) for last in module_names([parts[depth - 1]]))
        return {name for name in names if not name.startswith(".")}

    @cached_property
    def has_hashes(self) -> bool:
        return all(row.hash or not record.is_compared(row.path) for row in self.rows)

    @cached_property
    def digest(self) -> str:
        return record.digest(self.rows)


def find_packages(sites: Iterable[Path]) -> dict[str, Package]:
    """Returns the packages in these folders by name, except testmesh. As for an import, the earlier folder wins."""
    conda_packages = {normalise(name.rpartition("-")[0]) for name in list_folder(Path(sys.prefix, "conda-meta"))}
    found: dict[str, Package] = {}
    for site in sites:
        infos = [site / name for name in list_folder(site) if name.endswith((".dist-info", ".egg-info"))]
        # An interrupted upgrade leaves the old metadata behind, and pip marks its own remains with a tilde.
        for info in sorted(infos, key=lambda info: (info.suffix, -info.lstat().st_mtime)):
            package = Package(info, conda_packages)
            if package.name not in ("", OWN_NAME) and not info.name.startswith("~"):
                found.setdefault(package.name, package)
    return dict(sorted(found.items()))


def module_names(entries: Iterable[str]) -> set[str]:
    """The names by which these files and folders can be imported."""
    names = {entry.partition(".")[0] for entry in entries if entry.endswith(MODULE_ENDS) or "." not in entry}
    return set(filter(str.isidentifier, names)) - {"__pycache__", OWN_NAME}


def share_package(one: Package, other: Package) -> bool:
    """Whether both have files in one regular package, which Python imports from a single folder."""
    shared = (one.tops & other.tops) - {"..", "tests", "test", "docs", "examples"}
    if not shared:
        return False
    ours, theirs = ({str(folder) for path in package.paths if path.partition("/")[0] in shared
                     for folder in PurePosixPath(path).parents} for package in (one, other))
    return any(folder + "/__init__.py" in package.paths for folder in ours & theirs for package in (one, other))


def find_edited(packages: list[Package]) -> dict[str, str]:
    """Returns a module that was edited after the installation, for each package from an index that has one. A file that
    another package has overwritten does not count."""
    return {package.name: row.path for package in packages if package.origin is Origin.INDEX
            for row in changed_rows(package)
            if not any(row.path in other.paths and row in other.rows for other in packages)}


def changed_rows(package: Package) -> Iterable[Row]:
    """Yields the rows that changed modules would have now. Only files with a new size or time are read."""
    site = str(package.site) + os.sep
    modules = [row for row in package.rows
               if row.path.endswith(".py") and row.hash.startswith("sha256=") and record.is_in_site(row.path)]
    installed_at = (package.info / "RECORD").stat().st_mtime if modules else 0
    for row in modules:
        try:
            found = os.stat(site + row.path)
            if found.st_mtime <= installed_at and str(found.st_size) == row.size:
                continue
            content = hashlib.sha256(Path(site + row.path).read_bytes())
        except OSError:
            continue  # images often leave out the tests of their packages
        hashed = "sha256=" + base64.urlsafe_b64encode(content.digest()).decode().rstrip("=")
        if row.hash not in (hashed, "sha256=" + content.hexdigest()):
            yield Row(row.path, hashed, str(found.st_size))
