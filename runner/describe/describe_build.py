"""Finds out how a project is built, and whether its tests need the build. The result is the description's "build".

A build is needed if the project has a custom build step, or if its code imports one of its own modules that has no
file, such as a compiled extension or a generated _version.py. Both are detected from the source alone.
"""
import ast
import contextlib
import os
import re
from typing import Any, Dict, Iterator, List, Optional, Set, Tuple

from describe_local import source_roots
from describe_project import INPUT_ERRORS, Project, normalise, strings, table
from describe_reader import check_items
from describe_requirements import own_dependencies
from describe_run import stated_version
from describe_tests import list_sources
from packaging.version import InvalidVersion, Version

# Folders beside a project's packages, which no build fills.
NO_PACKAGE = re.compile(r"tests?$|docs?$|examples?$|benchmarks?$|scripts$|tools$", re.I)
BUILD_STEPS = ("build", "build_py", "develop", "editable_wheel")
MODULE_SUFFIXES = (".py", ".pyc", ".so", ".pyd")


def read_build_system(project: Project) -> Tuple[List[str], str, List[str]]:
    """Returns the build requirements, the backend and the backend path, with defaults for missing and invalid
    values."""
    system = table(project.pyproject, "build-system")
    backend = system.get("build-backend")
    if not isinstance(backend, str) or not re.fullmatch(r"[\w.]+(:[\w.]+)?", backend):
        backend = "setuptools.build_meta:__legacy__"
    requires = strings(system.get("requires")) or ["setuptools>=64"]
    path = [part for part in strings(system.get("backend-path"))
            if not os.path.isabs(part) and ".." not in part.split("/")]
    return requires, backend, project.first(path, 8, "entries of backend-path")


def choose_tag(tags: List[str]) -> Dict[str, str]:
    """Returns {"tag", "version"} for the git tag that is the highest valid version, or {} if no tag is a version."""
    valid = {}
    for tag in tags:
        with contextlib.suppress(InvalidVersion):
            valid[Version(tag)] = tag
    return {"tag": valid[max(valid)], "version": str(max(valid))} if valid else {}


def name_versions(project: Project) -> Dict[str, str]:
    """Returns the version, and the git tag if there is one, that the build is given in place of a git history."""
    return project.tag or {"version": str(project.metadata.get("version") or stated_version(project) or "")}


def find_build(project: Project, may_require: bool, is_as_author: bool = False) -> Dict[str, Any]:
    """Returns the description's "build", from the [build-system] table.

    With `may_require`, "makes" says why the tests need the build, which makes its failure fatal in strict mode. With
    `is_as_author`, "is_declared" has every package built. Poetry refuses to build a project that is not in package
    mode.
    """
    has_build = bool(table(project.pyproject, "build-system")) or project.exists("setup.py")
    is_package = table(project.pyproject, "tool", "poetry").get("package-mode") is not False
    requires, backend, path = read_build_system(project)
    if backend == "hatchling.build":  # it would ask for this only after a first environment has been installed
        requires = [*requires, "editables~=0.3"]
    checked = check_items(requires, "pyproject.toml [build-system] requires", project.notes, project.locate_item)
    return {"requires": checked, "backend": backend, "path": path,
            "is_declared": is_as_author and has_build and is_package,
            **(made_by_build(project) if may_require and has_build else {"makes": None})}


def made_by_build(project: Project) -> Dict[str, Any]:
    """Returns "makes", which names something that only the build produces: a missing module, or the output of a custom
    step. It is None if there is nothing. With "makes_only_version", tests that pass do not need the build."""
    try:
        version = None
        for name, file in missing_modules(project):
            phrase = "the module %s, which %s imports" % (name, file)
            if "version" not in name.rpartition(".")[2]:
                return {"makes": phrase}
            version = version or phrase
        step = find_custom_step(project)
        return {"makes": version, "makes_only_version": True} if version and not step else {"makes": version or step}
    except INPUT_ERRORS:
        return {"makes": None}


def find_custom_step(project: Project) -> Optional[str]:
    """Describes the output of a custom build step of Hatch, Poetry, PDM or setuptools; None if there is no such
    step."""
    tool = table(project.pyproject, "tool")
    hatch = table(tool, "hatch", "build")
    if "custom" in {**table(hatch, "hooks"), **table(hatch, "targets", "wheel", "hooks")}:
        return "what its build hook makes"
    if table(tool, "poetry", "build") or isinstance(table(tool, "poetry").get("build"), str):
        return "what its build script makes"
    if "custom-hook" in table(tool, "pdm", "build") or project.exists("pdm_build.py"):
        return "what its build hook makes"
    found = re.search(r"cmdclass\s*=\s*(?:dict\(|\{)([^})]*)", project.read("setup.py") or "")
    steps = re.findall(r"(\w+)[\"']?\s*[:=]", found.group(1)) if found else []
    return next(("what its build step %s makes" % step for step in steps if step in BUILD_STEPS), None)


class ModuleIndex:
    """Looks up the project's own modules. `folders` are its import roots, and `names` its top-level packages."""

    def __init__(self, project: Project) -> None:
        self.project = project
        self.folders = ["", "src", *source_roots(project)]
        extensions = re.findall(r"Extension\(\s*(?:name\s*=\s*)?[\"'](\w+)", project.read("setup.py") or "")
        packages = [name for folder in self.folders for name in self.files_in(folder)
                    if project.exists(os.path.join(folder, name, "__init__.py")) and not NO_PACKAGE.match(name)]
        self.names = {normalise(own_dependencies(project).name or "").replace("-", "_"), *extensions, *packages}
        self.defined: Dict[str, Optional[Set[str]]] = {}

    def files_in(self, folder: str) -> List[str]:
        path = os.path.join(self.project.root, folder)
        return os.listdir(path) if os.path.isdir(path) else []

    def is_folder(self, path: str) -> bool:
        return os.path.isdir(os.path.join(self.project.root, path))

    def has_module(self, path: str) -> bool:
        """Whether a module or package exists at `path`, which has no file extension."""
        folder, _, name = path.rpartition("/")
        return self.is_folder(path) or any(found.endswith(MODULE_SUFFIXES) and found.split(".")[0] == name
                                           for found in self.files_in(folder))

    def can_import(self, package: str, name: str, file: str) -> bool:
        """Whether `file` can import `name` from the folder `package`, as a submodule or as a name in its __init__.py. A
        package that computes its names is assumed to have every name."""
        if name == "*" or self.has_module(package + "/" + name):
            return True
        init_file = package + "/__init__.py"
        if package not in self.defined:
            self.defined[package] = list_names(parse_file(self.project, init_file))
        defined = self.defined[package]
        return file != init_file and (defined is None or name in defined)


def parse_file(project: Project, path: str) -> ast.AST:
    try:
        return ast.parse(project.read(path) or "")
    except INPUT_ERRORS:
        return ast.Module(body=[], type_ignores=[])


def list_names(tree: ast.AST) -> Optional[Set[str]]:
    """Returns all names that occur in a module, or None if it may define more of them dynamically."""
    found: Set[str] = set()
    for node in ast.walk(tree):
        if isinstance(node, ast.Name):
            found.add(node.id)
        elif isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
            found.add(node.name)
        elif isinstance(node, (ast.Import, ast.ImportFrom)):
            found |= {alias.asname or alias.name.split(".")[0] for alias in node.names}
    return None if found & {"*", "__getattr__", "globals"} else found


def imports_of(tree: ast.AST) -> Iterator[Tuple[int, str, List[str]]]:
    """Yields (number of leading dots, module, imported names) for each import outside of `if TYPE_CHECKING`. Empties
    those blocks in `tree`."""
    for node in ast.walk(tree):
        if isinstance(node, ast.If) and any("TYPE_CHECKING" in (getattr(part, "id", ""), getattr(part, "attr", ""))
                                            for part in ast.walk(node.test)):
            node.body = []
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            yield from ((0, alias.name, []) for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            yield node.level, node.module or "", [alias.name for alias in node.names]


def missing_modules(project: Project) -> Iterator[Tuple[str, str]]:
    """Yields the name and the importing file for each import of a project module that has no file."""
    index = ModuleIndex(project)
    for file in list_sources(project):
        folders = file.split("/")[:-1]
        if not file.endswith(".py") or \
                folders and NO_PACKAGE.match(folders[0]) and not folders[0].lower().startswith("test"):
            continue
        for dots, name, wanted in imports_of(parse_file(project, file)):
            parts = name.split(".") if name else []
            if dots and dots <= len(folders):
                paths = ["/".join(folders[:len(folders) + 1 - dots] + parts)]
            elif not dots and parts[0] in index.names:
                paths = [os.path.join(place, *parts) for place in [*index.folders, "/".join(folders)]]
            else:
                continue  # a third-party module, or a relative import that leaves the project
            path = next(filter(index.has_module, paths), None)
            lacking = [part for part in wanted
                       if path and index.is_folder(path) and not index.can_import(path, part, file)]
            if path is None or lacking:
                yield "." * dots + ".".join(parts + lacking[:1]), file
