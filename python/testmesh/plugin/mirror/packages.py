"""Describes the packages and the import path of this machine to the mesh, for mirror mode.

describe() adds environment.json and the files of uploaded packages to the request. The node installs the other packages
from its index, and compares them with the local ones. If some are missing or different, check() makes a new plan,
usually to upload them, and run.py submits again.
"""

from __future__ import annotations

import itertools
import re
import sys
from importlib.machinery import EXTENSION_SUFFIXES
from pathlib import Path
from typing import Any

from testmesh.plugin import verdict
from testmesh.plugin.layout import Layout
from testmesh.plugin.mirror import import_path, markers
from testmesh.plugin.mirror.import_path import InitialPath, resolve_below
from testmesh.plugin.mirror.installed import Origin, Package, find_packages, list_folder, module_names
from testmesh.plugin.mirror.plan import Plan
from testmesh.plugin.mirror.rejected import DIFFERENT, MISSING, NATIVE, Rejected, identify
from testmesh.plugin.mirror.upload import FOLDER, Upload
from testmesh.plugin.mode import Fallback
from testmesh.plugin.verdict import Record

STARTUP_MODULES = {"sitecustomize", "usercustomize", "_virtualenv"}


class NewPlan(Exception):
    """The project must be described and submitted again."""


def read_comparison(document: Record) -> dict[str, Any]:
    return next((project.get("mirror") or {} for project in document.get("projects", {}).values()), {})


class Packages:
    """Create it after the collection. `loaded` has the paths of the files that the collection has loaded."""

    def __init__(self, start: InitialPath, layout: Layout, rejected: Rejected, loaded: set[str]) -> None:
        self.start, self.layout, self.rejected, self.loaded = start, layout, rejected, loaded
        self.path = import_path.sort_entries(start, layout.top)
        by_name = find_packages(self.path.sites)
        self.installed = list(by_name.values())
        self.linux = markers.Difference([], [])
        if sys.platform != "linux":
            self.linux = markers.compare_with_linux({each.name: each.requires for each in self.installed}, {},
                                                    lambda name: by_name[name].is_pure)
        self.plan = Plan(self.installed, self.linux, rejected, layout)

    def describe(self, upload: Upload) -> None:
        """Adds the packages to the upload, before each submission. Raises Fallback, which ends mirror mode, if the
        tests need a package that the mesh would lack."""
        for package, obstacle in self.plan.left_out.items():
            if self._is_imported(package):
                raise Fallback(f"the tests need {package.name}, which cannot be reproduced: {obstacle}")
        for name in [name for name in upload.files if name.startswith((FOLDER + "/site/", FOLDER + "/bin/"))]:
            del upload.files[name]
        for contents in self.plan.sent.values():
            for folder, files in (("site/", contents.site), ("bin/", contents.commands)):
                for name, content in files.items():
                    if isinstance(content, bytes):
                        upload.add_bytes(folder + name, content)
                    else:
                        upload.add_file(folder + name, content)
        upload.add_json("environment.json", {**self.plan.environment(), "path": self._add_import_path()})
        if sys.platform != "linux":
            self._refuse_extensions()

    def _is_imported(self, package: Package) -> bool:
        """Whether this process has imported the package, for the tests or as a pytest plugin."""
        source = package.source if package.origin is Origin.EDITABLE else None
        return any(sys.modules.get(name) is not None for name in package.modules) or bool(
            source and any(Path(file).is_relative_to(source) for file in self.loaded))

    def _add_import_path(self) -> dict[str, list[str]]:
        """Registers the folders of the import path for the upload. Returns their names on the mesh, for
        environment.json."""
        layout, path = self.layout, self.path
        parts = {"first": path.first, "last": path.last,
                 "inherited": [folder for folder in self.start.inherited if folder in path.first]}
        parts = {key: [resolve_below(folder, layout.top) for folder in folders] for key, folders in parts.items()}
        for folder in itertools.chain(*(contents.folders for contents in self.plan.sent.values()), *parts.values()):
            layout.add_folder(folder)
        return {key: list(map(layout.mesh_name, folders)) for key, folders in parts.items()}

    def _refuse_extensions(self) -> None:
        """Raises Fallback if the project's own extension modules were loaded. Detect mode can build them for Linux."""
        for file in sorted(file for file in self.loaded if file.endswith(tuple(EXTENSION_SUFFIXES))):
            path = resolve_below(Path(file), self.layout.top)
            if any(map(path.is_relative_to, self.layout.folders)) and not path.is_relative_to(sys.prefix) and \
                    not any(map(path.resolve().is_relative_to, self.path.sites)):
                raise Fallback(f"the tests need {self.layout.name(path)}, which is not compiled for Linux")

    def withheld_modules(self) -> set[str]:
        """The modules of left-out packages with their namespaces, and the modules that belong to no package."""
        owned = {top for package in self.installed for top in package.tops}
        loose = [name for folder in self.path.sites + self.path.unsent for name in list_folder(folder)
                 if name not in owned and ("." in name or name in sys.modules
                                           or "__init__.py" in list_folder(folder / name))]
        return (module_names(loose) - STARTUP_MODULES).union(
            *(itertools.accumulate(name.split("."), "{}.{}".format)
              for package in self.plan.left_out for name in package.modules))

    def withheld_files(self) -> dict[str, str]:
        """The ignored originals of the files that uploaded packages lack, by the names of those files on the mesh."""
        return {f"{FOLDER}/site/{name}": original for contents in self.plan.sent.values()
                for name, original in contents.withheld.items()}

    def check(self, document: Record) -> None:
        """Raises NewPlan if the mesh has rejected further packages, and another error if the evaluation has no
        results."""
        comparison, plan = read_comparison(document), self.plan
        keys = [(wheel.name, identify(wheel)) for wheel in plan.wheels]
        keys += [(re.split(r"[^\w-]", line)[0], line) for line in plan.added]
        reasons = {key: reason for reason in (DIFFERENT, MISSING) for name, key in keys
                   if name in comparison.get(reason, ())}
        if comparison.get("reason") == NATIVE:
            reasons = {identify(package): NATIVE for package, contents in plan.sent.items() if contents.compiled}
        if self.rejected.add(reasons):
            self.plan = Plan(self.installed, self.linux, self.rejected, self.layout)
            raise NewPlan
        verdict.check(document)

    def count_equal(self, document: Record) -> int:
        return len(read_comparison(document).get("equal", ())) + self.plan.count_sent_whole()

    def notes(self, document: Record) -> list[str]:
        return list(self.plan.notes(read_comparison(document).get("uncompared", [])))
