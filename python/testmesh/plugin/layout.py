"""Decides which folder is sent as the project, lists its files, and translates paths between here and the mesh.

Three folders matter: `top` is the folder that is sent, `root` is pytest's rootdir, which may be below it, and `here` is
the working folder. Files outside of the top, such as path dependencies, are sent below the folder OUTSIDE. remote.py
makes the Layout before the first upload.
"""

from __future__ import annotations

import glob
import os
import re
import sys
from pathlib import Path
from typing import Any, Callable, Iterator

import pytest

from testmesh.plugin import sensitive, tree
from testmesh.plugin.command import Argument
from testmesh.plugin.paths import NOT_ON_MESH, join, relative
from testmesh.plugin.tree import BUILD_FILES
from testmesh.plugin.unignored import Selection

if sys.version_info >= (3, 11):
    import tomllib
else:
    import tomli as tomllib  # a dependency of pytest, so it is installed

PROJECT = "/work/project"  # the path of the top in a node's sandbox
OUTSIDE = ".testmesh-outside"  # ../../lib is sent as OUTSIDE/_/_/lib (runner/describe/describe_local.py)
TEST_FOLDERS = ("tests", "test", "testing")
PATH_LINE = re.compile(r"^\s*(?:(?:-e|--editable)[ =]*)?(?:file:)?(\.\./[^\s\[;#]*)", re.M)
NON_PATH_OPTIONS = ("-k", "-m", "-p", "-o", "-W", "--deselect")


def table(value: Any, *keys: str) -> dict[str, Any]:
    for key in keys:
        value = value.get(key) if isinstance(value, dict) else None
    return value if isinstance(value, dict) else {}


def read_toml(path: Path) -> dict[str, Any]:
    try:
        return table(tomllib.loads(path.read_text(encoding="utf-8-sig")))
    except (OSError, ValueError):
        return {}  # the mesh will report an invalid file


def list_uv_members(folder: Path) -> set[Path]:
    """Returns the members of the uv workspace whose root is `folder`."""
    workspace = table(read_toml(folder / "pyproject.toml"), "tool", "uv", "workspace")
    listed, excluded = ({Path(path) for pattern in workspace.get(key, ())
                         for path in glob.glob(os.path.join(glob.escape(str(folder)), str(pattern)))}
                        for key in ("members", "exclude"))
    return listed - excluded


def find_top(root: Path, here: Path) -> Path:
    """Returns the folder to send: usually the nearest one at or above the rootdir that has a build file, or the root of
    its uv workspace. The search for a build file does not go above both the checkout and the working folder."""
    folders = [root, *root.parents]
    checkout = next((folder for folder in folders if (folder / ".git").exists()), None)
    candidates = folders[:1 + max(at for at, folder in enumerate(folders) if folder in (root, here, checkout))]
    is_tests = root.name in TEST_FOLDERS and root != checkout and len(candidates) > 1
    if is_tests:
        candidates = candidates[1:]
    top = next((folder for folder in candidates if any((folder / name).exists() for name in BUILD_FILES)),
               candidates[0])
    if top in root.parents and not is_tests and any(root.glob("requirements*.txt")):
        top = root
    return next((folder for folder in top.parents if top in list_uv_members(folder)), top)


def path_dependencies(folder: Path) -> Iterator[Path]:
    project = read_toml(folder / "pyproject.toml")
    poetry = table(project, "tool", "poetry")
    tables = [table(project, "tool", "uv", "sources"), table(poetry, "dependencies"), table(poetry, "dev-dependencies"),
              *(table(group, "dependencies") for group in table(poetry, "group").values()),
              table(read_toml(folder / "Pipfile"), "packages")]
    paths = [table(value).get("path") for sources in tables for value in sources.values()]
    for file in (*folder.glob("*requirements*.txt"), *folder.glob("requirements/*.txt")):
        if file.is_file():
            paths += PATH_LINE.findall(file.read_text(encoding="utf-8-sig", errors="replace"))
    yield from (join(folder, path) for path in paths if isinstance(path, str) and not Path(path).anchor)
    yield from sorted(list_uv_members(folder))


def needs_explicit_name(path: Path) -> bool:
    return path.is_symlink() or path.name in tree.FOLDERS or sensitive.is_secret_store(path.name)


def expand_include(top: Path, pattern: str) -> Iterator[Path]:
    """The files of a pattern of --mesh-include. A link, a cache or a file such as .env counts only if the pattern
    spells out its name."""
    for match in sorted(glob.glob(os.path.join(glob.escape(str(top)), pattern), recursive=True)):
        path = join(top, match)
        below = [path / name for name in tree.walk(match)] if path.is_dir() else [path]
        spelled = set(Path(pattern).parts)
        for file in below:
            implicit = [each for each in (file, *file.parents)
                        if each.name not in spelled and not top.is_relative_to(each)]
            if file.is_file() and not any(map(needs_explicit_name, implicit)):
                yield file


def local_name(name: str) -> str:
    """Reverses Layout.mesh_name() for a message: the result is relative to the top."""
    return re.sub(f"^{re.escape(OUTSIDE)}/((?:_/)*)", lambda found: found[1].replace("_", ".."), name)


class Layout:
    def __init__(self, config: pytest.Config) -> None:
        self.root, self.here = config.rootpath, config.invocation_params.dir
        self.top = find_top(self.root, self.here)
        # The folder in which pytest starts on the mesh.
        self.start = self.here if self.here.is_relative_to(self.top) else self.root
        # Maps a test's name on the mesh to its local id. Mirror mode sets it, since it collects the tests here.
        self.known_id: Callable[[str], str | None] = lambda name: None
        self.notes: list[str] = []
        self.details = [] if self.top == self.root else [f"the project is {self.top}, above the rootdir"]
        self.files: dict[str, str] = {}  # local paths to send, by their names on the mesh
        self.untracked: dict[str, tree.Status] = {}  # names of the automatically sent files that git does not track
        self.withheld: set[str] = set()  # names that may hold secrets; not sent unless they are in `files` too
        self.misnamed: set[str] = set()  # files that are not sent, because no node can store their names
        self._add_project(self.top)
        self.folders = [self.top]  # mirror mode adds the folders of the import path
        self.included = self._include(config.option.mesh_include)
        self.add_files(self.top, self.included)
        if not self.files:
            raise pytest.UsageError(f"--mesh: {self.top} has no files")
        if config.inipath and self.name(config.inipath) not in self.files:
            raise pytest.UsageError(f"--mesh: {config.inipath} is not among the files of {self.top} that are sent; "
                                    "--mesh-include sends more")

    def _add_project(self, folder: Path) -> None:
        selection = Selection(folder)
        for name in selection.links:
            if os.path.isdir(folder / name) and not os.path.exists(folder / name / "pyvenv.cfg"):
                raise pytest.UsageError(f"--mesh: the link {folder / name} leads to a folder outside of {folder} or by "
                                        "an absolute path; replace it, or have git ignore it")
            self.details.append(f"the link {name} leads out of the project: "
                                + ("the file that it names is sent" if name in selection.files else "it is not sent"))
        self.add_selection(folder, selection)

    def add_dependencies(self) -> None:
        """Adds the path dependencies outside of the top. Only detect mode calls it; mirror mode follows sys.path."""
        folders = [self.top]
        for folder in folders:  # their own dependencies are appended during the loop
            folders += [found for found in dict.fromkeys(path_dependencies(folder))
                        if found not in folders and found.is_dir()]
        for folder in folders:
            if not folder.is_relative_to(self.top):
                self._add_project(folder)

    def _include(self, patterns: list[str]) -> dict[str, str]:
        included = {}
        for pattern in patterns:
            found = {self.mesh_name(path): os.path.realpath(path)
                     for path in expand_include(self.top, pattern)} if pattern else {}
            included.update(found)
            if not found:
                self.notes.append(f"--mesh-include {pattern} adds no file; patterns are relative to {self.top}")
        return included

    def add_files(self, folder: Path, files: dict[str, str]) -> None:
        """Adds files to the upload. `files` maps names that are relative to `folder` to local paths."""
        prefix = self.prefix(folder)
        named = {prefix + name: path for name, path in files.items()}
        self.misnamed.update(filter(NOT_ON_MESH.search, named))
        self.files.update({name: path for name, path in named.items() if name not in self.misnamed})

    def add_selection(self, folder: Path, selection: Selection) -> None:
        prefix = self.prefix(folder)
        self.add_files(folder, selection.files)
        self.untracked.update({prefix + name: status for name, status in selection.untracked.items()})
        self.withheld.update(prefix + name for name in selection.withheld)

    def add_folder(self, path: Path) -> None:
        """Registers a folder or a module of the import path. mirror/files.py chooses its files."""
        if path not in self.folders:
            self.folders.append(path)

    def mesh_name(self, path: Path) -> str:
        """The name on the mesh of any local path."""
        name = self.name(path)
        if path.is_relative_to(self.top):
            return name
        return "/".join([OUTSIDE, *("_" if part == ".." else part.rstrip(":") for part in name.split("/") if part)])

    def prefix(self, folder: Path) -> str:
        """The beginning of the names that the folder's files have on the mesh."""
        return "" if folder == self.top else self.mesh_name(folder) + "/"

    def name(self, path: Path) -> str:
        """Returns the path relative to the top, with slashes. It may begin with ".."."""
        return relative(join(self.here, str(path)), self.top)

    def local_id(self, nodeid: str) -> str:
        """Converts a node id of the mesh, which is relative to the top, to one that is relative to the rootdir."""
        known = self.known_id(nodeid)
        if known or self.top == self.root:
            return known or nodeid
        path, separator, rest = nodeid.partition("::")
        return relative(join(self.top, path), self.root) + separator + rest

    def arguments(self, args: list[Argument]) -> list[str]:
        """Returns the command line with its paths translated for the mesh. Raises UsageError for tests that are not
        sent."""
        if self.start != self.here and all(arg.name for arg in args):
            raise pytest.UsageError(f"--mesh: pytest would collect {self.here}, which is outside of {self.top}")
        texts: list[str] = []
        is_value = False  # the next argument may be the value of an unknown option
        for arg in args:
            if arg.name == "--basetemp" and not (self.here / "".join(arg.values)).resolve().is_relative_to(self.top):
                self.notes.append("--basetemp is left out: on the mesh each process has a temporary folder of its own")
                continue
            values = [self._translate(value, not arg.name and not is_value) for value in arg.values]
            texts += (arg if arg.name in NON_PATH_OPTIONS else arg._replace(values=values)).to_argv()
            is_value = not arg.is_known and not arg.values
        return texts

    def _translate(self, value: str, is_collected: bool) -> str:
        path, separator, rest = value.partition("::")
        absolute = join(self.here, path)
        name = self.name(absolute)
        if is_collected and os.path.exists(absolute) and name != "." and name not in self.files and \
                not any(file.startswith(name + "/") for file in self.files):
            raise pytest.UsageError(f"--mesh: {path} is not among the files of {self.top} that are sent")
        is_local = os.path.isabs(path) or self.start != self.here
        if os.sep != "/" and os.sep in path:  # a separator, unless the value is something else, such as a pattern
            is_local = is_local or os.path.isdir(absolute.parent)
        if path and absolute.is_relative_to(self.top) and is_local:
            return relative(absolute, self.start) + separator + rest
        return value
