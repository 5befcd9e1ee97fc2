"""Gives a job the import path of the machine that ran `pytest --mesh` in mirror mode, and the packages that it sent.

python/testmesh/plugin/mirror/packages.py puts the files into FOLDER. They are as untrusted as the project's code, and
only a job that runs this code reads them.
"""
from __future__ import annotations

import importlib.machinery
import json
import os
import site
import sys
from typing import Callable

FOLDER = ".testmesh-mirror"
SHEBANG = b"#!python\n"


class ImportPath:
    """The folders in `first` precede the standard library, those in `last` follow the installed packages, and those in
    `inherited` were in the user's PYTHONPATH."""

    def __init__(self, root: str) -> None:
        self.site, self.commands = os.path.join(root, FOLDER, "site"), os.path.join(root, FOLDER, "bin")
        with open(os.path.join(root, FOLDER, "environment.json"), "rb") as file:
            path = json.load(file).get("path", {})
        self.first, self.last, self.inherited = (
            [os.path.normpath(os.path.join(root, name)) for name in path.get(key, ())]
            for key in ("first", "last", "inherited"))
        self.folders = [*self.first, self.site, *self.last]
        self.is_used = False

    def use(self, scratch: str, start_children_with: Callable[[str], None]) -> None:
        """Sets sys.path, PYTHONPATH and PATH; later calls do nothing. `scratch` is a folder of the job outside of the
        project. `start_children_with` registers code that child interpreters run at their start."""
        if self.is_used:
            return
        self.is_used = True
        sys.path[:0] = self.first
        if self.inherited:
            os.environ.setdefault("PYTHONPATH", os.pathsep.join(self.inherited))
        last = [self.site, *self.last] if os.path.isdir(self.site) else self.last
        if last:
            # The .pth files come second, since they may import from an editable folder.
            start_children_with(f"import site, sys; sys.path += [each for each in {last!a} if each not in sys.path]; "
                                f"site.addsitedir({self.site!a})")
            sys.path += last
            site.addsitedir(self.site)
        if os.path.isdir(self.commands):
            self._install_commands(os.path.join(scratch, "bin"))
        if importlib.machinery.PathFinder.find_spec("sitecustomize", self.inherited):
            sys.modules.pop("sitecustomize", None)
            site.execsitecustomize()

    def _install_commands(self, folder: str) -> None:
        os.makedirs(folder, exist_ok=True)
        for name in os.listdir(self.commands):
            source, target = os.path.join(self.commands, name), os.path.join(folder, name)
            with open(source, "rb") as file:
                if file.read(len(SHEBANG)) != SHEBANG:
                    os.symlink(source, target)
                    continue
                with open(target, "wb") as script:
                    script.write(b"#!" + os.fsencode(sys.executable) + b"\n" + file.read())
            os.chmod(target, 0o755)
        os.environ["PATH"] = folder + os.pathsep + os.environ.get("PATH", "")
