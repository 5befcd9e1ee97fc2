"""Gathers the files of an installed package that is uploaded, because the mesh cannot install it from its index.

plan.py makes one Contents for each such package. Paths and passwords of this machine are removed from the files.
"""

from __future__ import annotations

import configparser
import csv
import io
import os
import re
import sys
from pathlib import Path
from typing import Iterator

from testmesh.plugin import sensitive, tree, unignored
from testmesh.plugin.layout import Layout
from testmesh.plugin.mirror import record, relocate
from testmesh.plugin.mirror.import_path import LINK_TREE, resolve_below
from testmesh.plugin.mirror.installed import Origin, Package, read_text
from testmesh.plugin.mirror.loaded import LIBRARY, is_loadable

SIZE_MAX = 200 << 20  # bytes of one package
FILE_MAX = 64 << 20  # the default of a node's --archive-file-size
SOURCE_FOLDERS = ("", "lib/", "python/", "src/")
VERSION_MODULE = re.compile(rf"/{sensitive.TABLE['version']}\Z")
# These metadata files are not sent as they are: they describe the installation, with its URLs, paths and times.
PRIVATE_METADATA = ("direct_url.json", "provenance_url.json", "uv_cache.json", "uv_build.json", "installed-files.txt",
                    "RECORD")


class Obstacle(Exception):
    """The package cannot be reproduced on the mesh. The message is a clause such as "it is too large to be sent"."""


def expand(folder: Path, name: str) -> Iterator[tuple[str, str]]:
    """Yields the name and the real path of a file, or of each file in a folder."""
    for each in tree.walk(str(folder), name) if (folder / name).is_dir() else [name]:
        if (folder / each).is_file():
            yield each.replace(os.sep, "/"), os.path.realpath(folder / each)


def is_needed_code(name: str) -> bool:
    """Whether a file of site-packages is sent even if git ignores its original. A package that only a child process
    imports still needs its compiled code and the module with its version."""
    if sensitive.is_like_settings(name) or not is_loadable(name):
        return False
    is_loaded = name.partition("/")[0].removesuffix(".py") in sys.modules
    return is_loaded or not name.endswith(".py") or bool(VERSION_MODULE.search(name))


def newest_glibc(path: str) -> int:
    """The minor version of glibc 2 that a compiled file needs."""
    return max(map(int, re.findall(rb"\0GLIBC_2\.([0-9]+)", Path(path).read_bytes())), default=0)


class Contents:
    """The files and commands of one package, ready for the upload. The constructor raises Obstacle."""

    def __init__(self, package: Package, layout: Layout) -> None:
        self.package, self.layout = package, layout
        self.source = package.source and resolve_below(package.source, layout.top)
        # The code may read files beside its package, such as VERSION, so the whole project is sent.
        is_beside = self.source and self.source.is_dir() and not layout.top.is_relative_to(self.source)
        self.folders = [self.source] if self.source and is_beside and package.origin is Origin.EDITABLE else []
        self.withheld: dict[str, str] = {}  # the original of each ignored file, by its name in site-packages
        self.site: dict[str, str | bytes] = {}  # a local path or the content, by the name in site-packages
        self.commands: dict[str, str | bytes] = {}
        self.outside_site: list[str] = []  # shared data and headers, which are not sent
        self.compiled: list[str] = []
        try:
            self._gather_files()
            self._withhold_copies()
            self._check_portable()
            self.glibc = max(map(newest_glibc, self.compiled), default=None)
            self._rewrite_files()
        except (OSError, SyntaxError, configparser.Error) as error:
            raise Obstacle(f"one of its files cannot be read ({error})") from None

    def _gather_files(self) -> None:
        package = self.package
        self.commands.update(relocate.make_commands(package.read("entry_points.txt")))
        for path in sorted(package.paths):
            if record.is_in_site(path):
                self.site.update(expand(package.site, path))
            elif Path(path).parent.name in ("bin", "Scripts"):
                self._add_command(package.site / path)
            else:
                self.outside_site.append(path)
            if path.startswith(LINK_TREE) and path.endswith(".pth"):
                folder = Path(read_text(package.site / path).strip())
                if folder.name.startswith(LINK_TREE):
                    self.site.update(expand(folder, ""))
        for name in PRIVATE_METADATA:
            self.site.pop(f"{package.info.name}/{name}", None)
        if not (package.tags and all(tag.endswith("-any") for tag in package.tags)):
            self.compiled += [str(path) for name, path in self.site.items() if LIBRARY.search(name)]

    def _withhold_copies(self) -> None:
        """Drops the installed copies of source files that would not be sent. A build also copies files that git
        ignores."""
        source, top = self.source, self.layout.top
        if source and not source.is_dir():  # tox installs an archive that it has made in the project
            source = top if source.is_relative_to(top) else None
        copies = [name for name in self.site if not is_needed_code(name)]
        if not source or self.package.origin is Origin.SYSTEM:
            return
        originals = {name: folder + name for name in copies for folder in SOURCE_FOLDERS
                     if os.path.isfile(source / folder / name)}
        selection = unignored.select_imported(source) if originals else None
        safe = selection.files if selection else {}
        for name, original in originals.items():
            if original not in safe and self.layout.mesh_name(source / original) not in self.layout.included:
                self.withheld[name] = self.layout.name(source / original)
                del self.site[name]

    def _add_command(self, path: Path) -> None:
        if re.sub(r"\.(exe|cmd)$", "", path.name) in self.commands or not path.is_file():
            return
        content = relocate.relocate_script(path.read_bytes())
        self.commands[path.name] = content if content.startswith(relocate.SHEBANG) else os.path.realpath(path)
        if b"\0" in content:
            self.compiled.append(str(path))

    def _check_portable(self) -> None:
        package = self.package
        if self.compiled and sys.platform != "linux":
            raise Obstacle("it is compiled for another operating system")
        if self.compiled and package.origin is Origin.SYSTEM:
            raise Obstacle("it is compiled for the libraries of conda or of this system")
        if package.origin is Origin.EDITABLE and any(name.endswith("_editable_loader.py") for name in self.site):
            raise Obstacle("meson-python builds it whenever it is imported")
        if package.tops == {package.info.name} and not package.read("RECORD"):
            raise Obstacle("its metadata does not list its files")
        if any("/node_modules/" in name for name in self.site):
            raise Obstacle("a node drops its folder node_modules")
        paths = [path for path in (*self.site.values(), *self.commands.values()) if isinstance(path, str)]
        sizes = list(map(os.path.getsize, paths))
        if sum(sizes) > SIZE_MAX or max(sizes, default=0) > FILE_MAX:
            raise Obstacle("it is too large to be sent (%d MiB at most, and %d MiB a file)" % (SIZE_MAX >> 20,
                                                                                               FILE_MAX >> 20))

    def _rewrite_files(self) -> None:
        info = self.package.info.name
        for name in [name for name in self.site if name.rpartition("/")[0] in ("", info)]:
            path = Path(str(self.site[name]))
            if name.startswith(info):
                self.site[name] = relocate.without_passwords(path.read_bytes())
            elif name.endswith(".pth"):
                self.site[name] = relocate.relocate_pth(path.read_bytes())
            elif name.endswith(".py") and "editable" in name and self.package.origin is Origin.EDITABLE:
                self.site[name] = relocate.relocate_finder(path.read_bytes(), self._relative_to_site)
        if info.endswith(".dist-info"):  # pytest rewrites the assertions of a plugin's recorded files
            text = io.StringIO()
            csv.writer(text).writerows((name, "", "") for name in self.site)
            self.site[info + "/RECORD"] = text.getvalue().encode("utf-8", "replace")

    def _relative_to_site(self, text: str) -> str | None:
        """Translates an absolute path in an editable package's import finder into one from site-packages on the mesh,
        and notes the folder that must be sent for it. Returns None for a string that should stay as it is."""
        path = resolve_below(Path(text), self.layout.top)
        if self.source and path.is_relative_to(self.source):
            if path.exists() and not any(map(path.is_relative_to, [self.layout.top, *self.folders])):
                self.folders.append(path.parent if path.name == "__init__.py" else path)
            return "../../" + self.layout.mesh_name(path)
        if os.path.exists(path):
            raise Obstacle(f"it is imported through {path}, outside of its folder")
        return None
