"""How a project is built, and whether its tests can do without that: a part of describe.py."""
import ast
import contextlib
import os
import re
from typing import Any, Dict, Iterator, List, Optional, Set, Tuple

from describe_local import source_roots
from describe_project import INPUT_ERRORS, Project, normalise, strings, table
from describe_reader import read_lines
from describe_requirements import own_dependencies
from describe_run import stated_version
from describe_tests import list_sources
from packaging.version import InvalidVersion, Version

# Folders beside a project's packages, which no build fills.
NO_PACKAGE = re.compile(r"tests?$|docs?$|examples?$|benchmarks?$|scripts$|tools$", re.I)
BUILD_STEPS = ("build", "build_py", "develop", "editable_wheel")
MODULE_SUFFIXES = (".py", ".pyc", ".so", ".pyd")


def read_build_system(project: Project) -> Tuple[List[str], str, List[str]]:
    """The requirements, the backend and its path, with PEP 517's defaults for missing and invalid values."""
    system = table(project.pyproject, "build-system")
    backend = system.get("build-backend")
    if not isinstance(backend, str) or not re.fullmatch(r"[\w.]+(:[\w.]+)?", backend):
        backend = "setuptools.build_meta:__legacy__"
    requires = strings(system.get("requires")) or ["setuptools>=64"]
    path = [part for part in strings(system.get("backend-path"))
            if not os.path.isabs(part) and ".." not in part.split("/")]
    return requires, backend, path[:8]


def choose_tag(tags: List[str]) -> Dict[str, str]:
    """The "tag" that is the highest valid version, and that "version" in normal form; {} if there is none."""
    valid = {}
    for tag in tags:
        with contextlib.suppress(InvalidVersion):
            valid[Version(tag)] = tag
    return {"tag": valid[max(valid)], "version": str(max(valid))} if valid else {}


def name_versions(project: Project) -> Dict[str, str]:
    """run["build"]: the arguments of name_version() in ask_backend_hooks.py."""
    return project.tag or {"version": str(project.metadata.get("version") or stated_version(project) or "")}


def find_build(project: Project, may_require: bool, is_as_author: bool = False) -> Dict[str, Any]:
    """The [build-system] table. With `may_ask` also why the tests need the build, which makes its failure fatal in
    strict mode. Poetry refuses to build a project that is not in package mode."""
    has_build = bool(table(project.pyproject, "build-system")) or project.exists("setup.py")
    is_package = table(project.pyproject, "tool", "poetry").get("package-mode") is not False
    requires, backend, path = read_build_system(project)
    mark = '#line 1 "pyproject.toml [build-system] requires"\n'
    text, rows = read_lines(mark + "".join(" ".join(line.split()) + "\n" for line in requires), project.notes)
    return {"requires": {"text": text, "rows": rows}, "backend": backend, "path": path,
            "is_declared": is_as_author and has_build and is_package,
            "makes": made_by_build(project) if may_require and has_build else None}


def made_by_build(project: Project) -> Optional[str]:
    """What the tests need and only a build makes: a module that the code imports and that is none of its files, or
    whatever the build's own steps leave."""
    try:
        return next(missing_modules(project), None) or find_custom_step(project)
    except INPUT_ERRORS:
        return None


def find_custom_step(project: Project) -> Optional[str]:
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
    """Where the project's own modules are, by their names."""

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
        """Whether a module or a package of this path is there; a module's file has an end."""
        folder, _, name = path.rpartition("/")
        return self.is_folder(path) or any(found.endswith(MODULE_SUFFIXES) and found.split(".")[0] == name
                                           for found in self.files_in(folder))

    def can_import(self, package: str, name: str, file: str) -> bool:
        """Whether `file` can import the name from a package: as a module of it, or where the package defines it
        for others. One that computes its names has all."""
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
    """(dots, module, names wanted of it), but for what is there for type checkers."""
    for node in ast.walk(tree):
        if isinstance(node, ast.If) and any("TYPE_CHECKING" in (getattr(part, "id", ""), getattr(part, "attr", ""))
                                            for part in ast.walk(node.test)):
            node.body = []
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            yield from ((0, alias.name, []) for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            yield node.level, node.module or "", [alias.name for alias in node.names]


def missing_modules(project: Project) -> Iterator[str]:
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
                continue  # of others, or out of the project
            path = next(filter(index.has_module, paths), None)
            lacking = [part for part in wanted
                       if path and index.is_folder(path) and not index.can_import(path, part, file)]
            if path is None or lacking:
                yield "the module %s%s, which %s imports" % ("." * dots, ".".join(parts + lacking[:1]), file)
