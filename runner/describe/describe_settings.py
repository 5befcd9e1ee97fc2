"""The project's own testmesh.ini, as people write it: a part of describe.py.

    [testmesh]
    requirements = requirements-test.txt      files, or requirements themselves
    dependencies = pytest-mock                requirements, one a line
    python = >=3.10
    install = editable
    services = postgresql, redis
    dist = load                               long files run in parts

    [env]
    NAME = value                              a variable for the tests

What is not understood is said with its line; it is never a reason not to run."""
import configparser
import difflib
import re
from typing import Dict, List, NamedTuple, Optional, Tuple

from describe_project import JUNK, UNSEEN, Project, strings
from packaging.requirements import InvalidRequirement, Requirement
from packaging.specifiers import InvalidSpecifier, SpecifierSet

NAME = "testmesh.ini"
KEYS = ("requirements", "dependencies", "python", "install", "services", "dist")
OF_GRADING = ("test_timeout", "own_tests", "scale", "solution", "submission", "accept")
SECTIONS = ("testmesh", "env", "points", "hidden")
QUOTES = "\"'`«»‘’‚“”„"


class Settings(NamedTuple):
    names_requirements: bool
    files: List[str]
    items: List[str]
    python: Optional[str]
    is_editable: bool
    divides: bool
    services: Optional[str]  # as written; None without the key
    env: Dict[str, str]


def read_settings(project: Project) -> Settings:
    reader = Reader(project)
    found = reader.values()
    files, items = read_requirements(project, found.get("requirements", ""))
    return Settings(
        names_requirements="requirements" in found or "dependencies" in found,
        files=files,
        items=items + [unquote(line) for line in strings(found.get("dependencies"))],
        python=found.get("python") or None,
        is_editable=bool(found.get("install")),
        divides=found.get("dist", "").lower() == "load",
        services=found.get("services"),
        env=reader.env,
    )


class Reader:
    def __init__(self, project: Project) -> None:
        self.project = project
        self.text = (project.read(project.nearest(NAME) or NAME) or "").translate(UNSEEN)
        self.env: Dict[str, str] = {}  # values() fills it

    def note(self, word: str, text: str) -> None:
        """`word` is what its line begins with."""
        lines = [line.strip(" \t[" + QUOTES) for line in self.text.splitlines()]
        number = next((i for i, line in enumerate(lines, 1) if line.startswith(word)), 1)
        self.project.note("%s line %d: %s" % (NAME, number, text))

    def rows(self) -> Dict[str, Dict[str, str]]:
        parser = configparser.RawConfigParser(strict=False, allow_no_value=True, delimiters=("=", ":"),
                                              comment_prefixes=("#", ";"), inline_comment_prefixes=("#",))
        parser.optionxform = str  # type: ignore[assignment,method-assign]
        has_section = re.search(r"^[^\S\n]*\[", self.text, re.M)
        try:
            parser.read_string(self.text if has_section else "[testmesh]\n" + self.text)
        except JUNK as error:
            self.project.note("%s could not be read: %s" % (NAME, str(error).split("\n")[0]))
        return {section: {key: value or "" for key, value in parser.items(section)} for section in parser.sections()}

    def values(self) -> Dict[str, str]:
        """Those of [testmesh] by their plain names."""
        found: Dict[str, str] = {}
        for section, rows in self.rows().items():
            if plain(section) == "testmesh":
                for key, value in rows.items():
                    self.take(found, key, value)
            elif plain(section) == "env":
                for key, value in rows.items():
                    self.take_variable(key, value)
            elif plain(section) not in SECTIONS:
                self.note(section, "unknown section [%s]; the sections are [testmesh] and [env]" % section)
        return found

    def take_variable(self, key: str, value: str) -> None:
        name = re.sub(r"^export\s+", "", unquote(key))
        if re.fullmatch(r"[A-Za-z_][A-Za-z0-9_]*", name):
            self.env[name] = unquote(value)
        else:
            self.note(key, '"%s" is not the name of a variable' % key)

    def take(self, found: Dict[str, str], key: str, value: str) -> None:
        name = plain(key)
        if name in ("python", "install", "dist"):
            value = unquote(re.split(r"\s;", value)[0])
        if name == "python":
            value = read_python(value)
            if value and not is_specifier(value):
                self.note(key, "python = %s is not valid; write for example >=3.10" % value)
                return
        if name == "install" and value.lower() != "editable":
            if value:
                self.note(key, "install = %s is not valid; the only value is editable" % value)
            return
        if name == "dist" and value.lower() not in ("load", "loadfile", ""):
            self.note(key, "dist = %s is not valid; the values are load and loadfile" % value)
            return
        if name in KEYS:
            found[name] = value
        elif name not in OF_GRADING and name not in self.project.format_keys:
            near = difflib.get_close_matches(name, KEYS, 1)
            self.note(key, 'unknown key "%s"%s' % (key, '; did you mean "%s"?' % near[0] if near else ""))


def plain(name: str) -> str:
    return unquote(name).lower().replace("-", "_")


def unquote(text: str) -> str:
    text = text.strip()
    return text[1:-1].strip() if len(text) > 1 and text[0] in QUOTES and text[-1] in QUOTES else text


def read_python(text: str) -> str:
    """`3.12`, `3.12+`, `Python ≥ 3.12` and `=3.12` as a specifier."""
    text = re.sub(r"(?i)^\s*python\s*", "", text).replace("≥", ">=").replace("≤", "<=")
    text = re.sub(r"^(\d[\d.]*)\+$", r">=\1", text.strip())
    text = re.sub(r"^=?\s*(\d+(\.\d+)?)(\.[*x])?$", r"==\1.*", text)
    return re.sub(r"^=?\s*(\d+\.\d+\.\d+)$", r"==\1", text)


def is_specifier(text: str) -> bool:
    try:
        SpecifierSet(text)
    except InvalidSpecifier:
        return False
    return True


def is_requirement(text: str) -> bool:
    try:
        Requirement(text)
    except InvalidRequirement:
        return False
    return not text.lower().endswith((".txt", ".in"))


def read_requirements(project: Project, text: str) -> Tuple[List[str], List[str]]:
    """(files, requirements): a file's name may have blanks, and the separators of Windows."""
    files: List[str] = []
    items: List[str] = []
    for line in strings(text):
        whole = find(project, line) or is_requirement(unquote(line))
        for part in [line] if whole else re.split(r"[,\s]+", line):
            name = unquote(part)
            path = find(project, name)
            if path or not is_requirement(name):
                files.append(path or name)
            else:
                items.append(name)
    return [name for name in files if name], items


def find(project: Project, name: str) -> Optional[str]:
    name = unquote(name)
    return project.find(name) or project.find(name.replace("\\", "/"))
