"""Completes the upload of mirror mode with the files and environment variables that the tests need from here.

After the local collection it adds the folders on the import path, the git-ignored code that was loaded, the
metadata of editable installations, and a few harmless variables. Everything else is withheld. Only its names are sent,
in withheld.json, so that the mesh can notice a test that needs it.
"""

from __future__ import annotations

import contextlib
import os
import posixpath
import sys
import time
from pathlib import Path
from typing import Iterable, Iterator

import pytest

from testmesh.plugin import request, unignored
from testmesh.plugin.declared import find_settings_folder, read_settings
from testmesh.plugin.layout import OUTSIDE, Layout, local_name
from testmesh.plugin.mirror import relocate, unsent, variables, withheld
from testmesh.plugin.mirror.ignored import Folder, list_entries
from testmesh.plugin.mirror.loaded import LIBRARY, Loaded
from testmesh.plugin.mirror.local import name_permission
from testmesh.plugin.mirror.upload import Upload
from testmesh.plugin.paths import relative
from testmesh.plugin.remote import Remote

CACHE_KEY = "testmesh/added"  # the ignored files that the user has already been told about
LISTED_MAX = 20
# The files that setuptools, pbr and setuptools-scm write. Any other ignored file may hold secrets, or be large.
EGG_FILES = ("PKG-INFO", "SOURCES.txt", "dependency_links.txt", "eager_resources.txt", "entry_points.txt",
             "namespace_packages.txt", "native_libs.txt", "not-zip-safe", "requires.txt", "top_level.txt", "zip-safe",
             "pbr.json", "scm_file_list.json", "scm_version.json")


def sent_below(layout: Layout, folder: Path) -> set[str]:
    """Returns the names of the files in `folder` that are sent, relative to it."""
    prefix = layout.prefix(folder)
    return {name[len(prefix):] for name in layout.files if name.startswith(prefix)}


def add_import_path(layout: Layout) -> None:
    for path in layout.folders[1:]:
        if os.path.isfile(path):  # an editable package may be a single module
            if unignored.may_send_target(os.path.realpath(path)):
                layout.files.setdefault(layout.mesh_name(path), os.path.realpath(path))
        elif not (path.is_relative_to(layout.top) and sent_below(layout, path)):
            if selection := unignored.select_imported(path):
                layout.add_selection(path, selection)


def add_ignored(layout: Layout, loaded: Loaded) -> set[Path]:
    """Adds the ignored files that the collection needs, and returns them."""
    added: set[Path] = set()
    for path in filter(os.path.isdir, layout.folders):
        above = layout.prefix(path) if path.is_relative_to(layout.top) else path.name + "/"
        chosen = Folder(path).choose(loaded, sent_below(layout, path), above)
        layout.add_files(path, chosen)
        added.update(path / name for name in chosen if layout.mesh_name(path / name) in layout.files)
    return added


def is_for_this_system(library: str) -> bool:
    if not os.path.isfile(library):
        return False
    with open(library, "rb") as file:
        return sys.platform != "linux" or file.read(4) == b"\x7fELF"


def list_libraries(layout: Layout, needed: set[str]) -> list[str]:
    """Returns the names of the sent shared libraries among `needed`. The mesh warns if it cannot load one of them."""
    paths = list(filter(LIBRARY.search, needed))
    names = {layout.prefix(folder) + name for folder in layout.folders for name in Folder(folder).names(paths)}
    return sorted(name for name in names if name in layout.files and is_for_this_system(layout.files[name]))


def add_egg_info(layout: Layout, upload: Upload, folder: Path) -> None:
    for entry in list_entries(str(folder)):
        if entry.is_file(follow_symlinks=False) and entry.name in EGG_FILES:
            with contextlib.suppress(OSError):  # the tests could not read it either
                content = relocate.without_passwords(Path(entry.path).read_bytes())
                layout.add_files(folder, {entry.name: upload.store(content)})


def add_egg_infos(layout: Layout, upload: Upload) -> None:
    """An editable installation leaves setuptools' metadata beside the code, where git usually ignores it. It is sent
    even if it is not on the import path, or every test that lists the folder above it would be handed back."""
    for path in layout.folders:
        for name in withheld.list_unsent(Folder(path), sent_below(layout, path), set()):
            if name.endswith(".egg-info/"):
                add_egg_info(layout, upload, path / name)


def list_withheld(layout: Layout, outputs: set[Path]) -> list[str]:
    names = {layout.mesh_name(path) for path in layout.folders if os.path.isfile(path)}.difference(layout.files)
    for path in layout.folders:
        prefix = layout.prefix(path)
        names.update(prefix + name for name in withheld.list_unsent(Folder(path), sent_below(layout, path), outputs))
    return withheld.shorten(names)


def describe_checkout(layout: Layout, outputs: set[Path]) -> dict[str, list[str]]:
    """Returns the keys of withheld.json for the rest of the checkout: the "outer" names that are not sent, relative to
    the project, and the included files that the mesh puts "beside" it, relative to the folder above."""
    top = layout.top
    checkout = next((folder for folder in (top, *top.parents) if (folder / ".git").exists()), top)
    if checkout == top or unignored.is_home(checkout):
        return {}
    included = [local_name(name) for name in layout.included if name.startswith(OUTSIDE + "/")]
    beside = [name[3:] for name in included if not name.startswith("../../")]
    if len(beside) < len(included):
        layout.notes.append("the mesh can place included files only one folder above the project; tests that open the "
                            "others run here, unless you start pytest at the top of the checkout with --rootdir=.")
    own = relative(top, checkout) + "/"
    sent = {own, *(relative(top.parent / name, checkout) for name in beside)}
    names = [name for name in withheld.list_unsent(Folder(checkout), sent, outputs) if not name.startswith(own)]
    outer = [relative(checkout / name, top) + "/" * name.endswith("/") for name in names]
    # On the mesh, no path leads back into the project, whose folder has another name.
    outer += ["../" * (1 + up) + folder.name + "/" for up, folder in enumerate((top, *top.parents)[:own.count("/")])]
    return {"outer": withheld.shorten(outer), "beside": beside}


class Files:
    """Create it before pytest loads a conftest.py, which may load a library or set variables from a file."""

    def __init__(self, config: pytest.Config) -> None:
        self.config = config
        self.environ = dict(os.environ)
        self.loaded = Loaded()
        self.added: set[Path] = set()  # the ignored files that are sent without --mesh-include
        self.copies: dict[str, str] = {}  # as given to describe()
        self.variables: list[str] = []  # the names of the withheld variables that the tests may need

    def describe(self, remote: Remote, upload: Upload, modules: Iterable[str], copies: dict[str, str],
                 present: Iterable[str]) -> None:
        """Adds files and variables to the request. Call it after loaded.stop() and the last Layout.add_folder().

        `modules` belong to packages that the mesh will lack, and `copies` has the originals of the files withheld from
        uploaded packages. `present` are paths and programs that this machine has and the mesh has lacked."""
        layout, self.copies = remote.layout, copies
        add_import_path(layout)
        self.added |= add_ignored(layout, self.loaded)
        add_egg_infos(layout, upload)
        self._list_additions(remote)
        upload.add_json("libraries.json", list_libraries(layout, self.loaded.files.union(map(str, self.added))))
        names = variables.withheld(self.environ, [*self._forward_variables(remote, upload), *remote.secrets])
        self.variables = [name for name in names if self._may_need(name)]
        outputs = withheld.list_outputs(self.config)
        files, checkout, top = list_withheld(layout, outputs), describe_checkout(layout, outputs), Folder(layout.top)
        upload.add_json("withheld.json", {
            "variables": self.variables, "local": name_permission(self.config), **checkout,
            "outer": list(filter(self._may_need, checkout.get("outer", ()))),
            "files": list(filter(self._may_need, [*files, *copies])),
            "empty": [each for name in files for each in withheld.list_empty(top, name)],
            "modules": sorted(modules), "present": sorted(present),
            "git": any(os.path.exists(folder / ".git") for folder in (layout.top, *layout.top.parents))})

    def _may_need(self, name: str) -> bool:
        """Whether --mesh-unneeded names neither this variable or file, nor a folder above it."""
        names = {name, local_name(self.copies.get(name, name))}
        return not any((each + "/").startswith(posixpath.normpath(unneeded) + "/")
                       for unneeded in self.config.option.mesh_unneeded for each in names)

    def check_here(self, remote: Remote) -> None:
        """Raises UsageError for the uses of withheld things that the mesh cannot notice. Call it after describe()."""
        unsent.refuse(self.config, remote.layout, self._list_model_variables(), self._list_conftests(remote))

    def check_uses(self, layout: Layout, uses: list[tuple[str, str]]) -> None:
        """Raises UsageError if the mesh has noticed any. `uses` come from LocalRunner.take_warnings()."""
        unsent.refuse(self.config, layout, [name for kind, name in uses if kind == "variable"],
                      [self.copies.get(name, name) for kind, name in uses if kind != "variable"])

    def _list_conftests(self, remote: Remote) -> Iterator[str]:
        """Yields each conftest.py that pytest has loaded, that is not sent, and that applies to a sent file. The mesh
        disregards the files that pytest itself looks for."""
        layout = remote.layout
        paths = [path for path in self.loaded.files if os.path.basename(path) == "conftest.py" and os.path.exists(path)]
        for name in sorted(filter(self._may_need, Folder(layout.top).names(paths).difference(layout.files))):
            if sent_below(layout, (layout.top / name).parent):
                yield name
            else:
                remote.summary.notes.append(f"pytest reads {name}, which is not sent; --mesh-include {name} sends it")

    def _list_model_variables(self) -> list[str]:
        """Returns the withheld variables that a class of pydantic-settings reads."""
        base = getattr(sys.modules.get("pydantic_settings"), "BaseSettings", None)
        if not isinstance(base, type):
            return []
        stated = read_settings(find_settings_folder(self.config), "env")
        return list(variables.read_by_models(base, [name for name in self.variables if name not in stated]))

    def _list_additions(self, remote: Remote) -> None:
        cache = getattr(self.config, "cache", None)
        known = cache.get(CACHE_KEY, []) if cache else []
        new = sorted(set(map(remote.layout.name, self.added)).difference(known))
        if not new:
            return
        shown = new[:LISTED_MAX] if cache else new
        more = f" and {len(new) - len(shown)} more (pytest --cache-show {CACHE_KEY})" if shown != new else ""
        remote.summary.notes.append(f"these ignored files are sent too: {', '.join(shown)}{more}")
        if cache:
            cache.set(CACHE_KEY, known + new)

    def _forward_variables(self, remote: Remote, upload: Upload) -> dict[str, str]:
        """Adds the forwarded variables and the time zone to the request. Returns all its variables that are not
        secret."""
        public = {**remote.options.get("variables", request.public_variables()),
                  **variables.forwarded(self.environ, remote.secrets)}
        remote.options["variables"] = public
        zone = variables.read_zone({**public, **remote.secrets}["TZ"])
        if zone:
            upload.add_bytes("localtime", zone)
        elif "TZ" not in self.environ and time.daylight:
            remote.summary.notes.append("the tests get today's offset from UTC all year; "
                                        "--mesh-env TZ=AREA/CITY names a time zone")
        return public
