"""Validates and interprets the keys of testmesh.ini that tell describe.py how to set up a project.

    [testmesh]
    requirements = requirements-test.txt      files, or requirements themselves
    dependencies = pytest-mock                requirements, one a line
    constraints = six==1.16.0                 as `requirements`, but they only limit versions
    python = >=3.10
    install = editable
    services = postgresql, redis
    dist = load                               long files run in parts
    independent = yes                         each module can run by itself, and harms no other
    preload = no                              heavy packages are imported in each process
    tox = py311-django                        the environment of tox, or none
    setup = make generated                    runs before the tests
    migrate = alembic upgrade head            makes data that is kept; see describe_setup.py
    as_of = 2020-08-07                        the date of the packages

    [env]
    NAME = value                              a variable for the tests

The file is parsed in C, which also notes unknown keys (runner/intake/given/ini_files.h). An invalid value is a note
with its line, never a reason not to run. Only an instructor's upload is refused for it: see find_mistake()."""
import datetime
import json
import os
import re
from typing import Any, Dict, List, NamedTuple, Optional, Sequence, Tuple

from describe_places import REPOSITORY, SLASH, find_linked_folder
from describe_project import Project, read_once, strings
from describe_reader import is_requirement, read_lines
from packaging.specifiers import InvalidSpecifier, SpecifierSet

NAME = "testmesh.ini"
PACKAGE_KEYS = ("requirements", "dependencies")
# Keys that have no effect in evaluations that follow the rules of earlier releases.
RECIPE_KEYS = ("tox", "setup", "as_of", "constraints")
BOOLEANS = {**dict.fromkeys(("yes", "true", "on", "1"), "yes"), **dict.fromkeys(("no", "false", "off", "0"), "no")}
QUOTES = "\"'`«»‘’‚“”„"


class Row(NamedTuple):
    """One `key = value` entry of testmesh.ini, as the parser in C (proto/base/ini.h) delivers it."""
    section: str
    key: str
    value: str
    line: int
    text: str


class Settings(NamedTuple):
    """The settings that apply to a project. `files` and `items` are the requirements files and lines that it names.
    `divides` stands for `dist = load`, and `is_undivided` for `dist = no`."""
    names_requirements: bool
    files: List[str]
    items: List[str]
    python: Optional[str]
    is_editable: bool
    divides: bool
    is_undivided: bool
    is_independent: bool
    run: Dict[str, str]  # passed on to the harness: {"preload": "yes" or "no"}, or empty
    services: Optional[str]  # as written; None without the key
    texts: Dict[str, str]  # the valid values of [testmesh], as written
    env: Dict[str, str]
    has_own_env: bool  # The project's own file has [env], even if the instructor's file has replaced it.
    tox: Optional[str]  # This and the next two are None without their key, and where RECIPE_KEYS have no effect.
    setup: Optional[str]
    as_of: Optional[str]  # "2020-08-07" or "none"


def load_files(root: str, path: str) -> List[Dict[str, Any]]:
    """Loads the upload's parsed testmesh.ini files from the JSON file `path`, which is absolute, relative to `root`, or
    "" for none. Each has "path", "rows", "notes", and "is_given" to mark an instructor's file."""
    if not path:
        return []
    with open(os.path.join(root, path), "rb") as file:
        return list(json.load(file))


def promote_given(files: List[Dict[str, Any]], folder: str) -> None:
    """Makes the instructor's file apply as if it were at the top, even from a folder such as tests/, by setting its
    "place". The choice of that file must match runner/intake/given/given.c. Its files lie below `folder`."""
    depth = 1 + (folder.count("/") + 1 if folder else 0)
    path = min((file["path"] for file in files if file["is_given"] and file["path"].count("/") <= depth),
               key=lambda path: len(path.encode()), default=None)
    for file in files:
        if file["path"] == path:
            file["place"] = NAME


def nearest_files(project: Project) -> List[Dict[str, Any]]:
    """Returns the parsed testmesh.ini of the project's folder, or else of the nearest folder above it. If the project
    and the instructor both have one there, both are returned, and the last one applies."""
    for up in project.ancestors:
        place = os.path.normpath(os.path.join(project.folder, up + NAME))
        files = [file for file in project.ini_files if file.get("place", file["path"]) == place]
        if files:
            return files
    return []


def read_section(rows: Sequence[Sequence[Any]], section: str) -> Dict[str, Row]:
    """Returns the last row of each key in a section. Keys are converted to lower case, except in [env]."""
    return {row.key if section == "env" else row.key.lower(): row
            for row in map(Row._make, rows) if row.section == section}


def read_own_key(project: Project, key: str) -> Optional[str]:
    """Returns a value of the project's own file, even if the instructor's file has replaced it; None without the
    key."""
    rows = (read_section(file["rows"], "testmesh").get(key) for file in nearest_files(project) if not file["is_given"])
    return next((row.text for row in rows if row), None)


def read_above(project: Project) -> Tuple[Dict[str, str], Dict[str, str]]:
    """As read_values(), for the nearest file above a linked folder. Its other keys are for the folder that has it."""
    stored = os.path.join(REPOSITORY, find_linked_folder(project.top).replace("/", SLASH))
    for up in project.lineage[len(project.ancestors):]:
        path = os.path.join(stored, os.path.relpath(os.path.join(project.root, up + NAME), project.repository))
        for file in (file for file in project.ini_files if file["path"] == path):
            found, env = read_values(project, dict(file, path=up + NAME))
            ignored = [key for key in found if key != "services"]
            if ignored:
                project.note("%s is above the linked folder, so these keys are ignored: %s" % (
                    up + NAME, ", ".join(ignored)))
            return {key: text for key, text in found.items() if key not in ignored}, env
    return {}, {}


@read_once
def read_settings(project: Project) -> Settings:
    parsed = nearest_files(project)
    found, env = read_values(project, parsed[-1]) if parsed else read_above(project)
    if any(read_own_key(project, key) not in (None, "", found.get(key)) for key in PACKAGE_KEYS):
        project.note("testmesh.ini: its packages are ignored, because the instructor's testmesh.ini replaces it")
    files, items = read_requirements(project, found.get("requirements", ""))
    preload = BOOLEANS.get(unquote(found.get("preload", "")).lower())
    return Settings(
        names_requirements=any(key in found for key in PACKAGE_KEYS),
        files=files,
        items=items + read_dependencies(found.get("dependencies", "")),
        python=read_python(unquote(found.get("python", ""))) or None,
        is_editable=bool(unquote(found.get("install", ""))),
        divides=unquote(found.get("dist", "")).lower() == "load",
        is_undivided=unquote(found.get("dist", "")).lower() == "no",
        is_independent=BOOLEANS.get(unquote(found.get("independent", "")).lower()) == "yes",
        run={"preload": preload} if preload else {},
        services=found.get("services"),
        texts=found,
        env={name: unquote(text) for name, text in env.items()},
        has_own_env=any(read_section(file["rows"], "env") for file in parsed if not file["is_given"]),
        tox=unquote(found.get("tox", "")) or None,
        setup=found.get("setup"),
        as_of=read_date(unquote(found.get("as_of", ""))),
    )


def read_values(project: Project, file: Dict[str, Any]) -> Tuple[Dict[str, str], Dict[str, str]]:
    """Returns the valid values of [testmesh] and of [env], and adds a note for each invalid one.

    An instructor has seen the parser's notes at the upload, so they are not repeated. Such a file has invalid values
    only if an earlier release has stored it.
    """
    notes = [] if file["is_given"] else list(file["notes"])
    texts: Dict[str, Dict[str, str]] = {"testmesh": {}, "env": {}}
    for section, valid in texts.items():
        for key, row in read_section(file["rows"], section).items():
            why = check_value(row)
            if section == "testmesh" and is_too_new(project, key, unquote(row.text).lower()):
                why = "%s has no effect, because this evaluation follows the rules of an earlier release" % (
                    "outside of pytest --mesh, dist = no" if key == "dist" else key)
            if why:
                notes.append("line %d: %s" % (row.line, why))
            else:
                valid[key] = row.value if key in ("setup", "migrate") else row.text
    for note in notes:
        project.note("%s%s %s" % ("the instructor's " if file["is_given"] else "", file["path"], note))
    return texts["testmesh"], texts["env"]


def is_too_new(project: Project, key: str, value: str) -> bool:
    if (key, value) == ("dist", "no"):
        return "UNDIVIDED_BY_INI" not in project.rules
    if key.startswith("migrate"):
        return "MIGRATIONS" not in project.rules
    if key == "independent":
        return "INDEPENDENT" not in project.rules
    return key in RECIPE_KEYS and "RECIPES" not in project.rules


def check_value(row: Row) -> Optional[str]:
    """Returns why the row is invalid, or None if it is valid."""
    key, value = row.key.lower(), unquote(row.text)
    if row.section == "env":
        return None if re.fullmatch(r"[A-Za-z_]\w*", row.key, re.A) else \
            '"%.100s" is not the name of a variable' % row.key
    if key == "python" and not is_specifier(read_python(value)):
        return "python = %.100s is not valid; write for example >=3.10" % value
    if key == "install" and value.lower() not in ("editable", ""):
        return "install = %.100s is not valid; the only value is editable" % value
    if key == "dist" and value.lower() not in ("load", "loadfile", "no", ""):
        return "dist = %.100s is not valid; the values are load, loadfile and no" % value
    if key in ("independent", "preload") and value and value.lower() not in BOOLEANS:
        return "%s = %.100s is not valid; the values are yes and no" % (key, value)
    if key == "tox" and not re.fullmatch(r"[\w.-]*", value, re.A):
        return "tox = %.100s is not valid; name one environment, or none" % value
    if key == "as_of" and value and not read_date(value):
        return "as_of = %.100s is not valid; write for example 2020-08-07" % value
    return None


def check_packages(row: Row) -> Optional[str]:
    """Returns why no node could install a row's requirements, or None. File names are not checked, because the files
    may come with the students' projects."""
    lines = read_dependencies(row.text) if row.key.lower() == "dependencies" else []
    if row.key.lower() in ("requirements", "constraints"):
        lines = [word for line in strings(row.text) if not is_requirement(unquote(line))
                 for word in map(unquote, re.split(r"[,\s]+", line)) if re.search("[<>=]", word)]
    return next(("%s has an invalid requirement: %s" % (row.key, found["words"])
                 for found in read_lines("\n".join(lines), [])[1] if found["kind"] in ("syntax", "wrong")), None)


def find_mistake(path: str, rows: Sequence[Sequence[Any]]) -> Optional[str]:
    """Checks an instructor's file at its upload, and returns the message that refuses it, or None.
    node/submit/submit_grading.c checks the other keys."""
    for row in read_section(rows, "testmesh").values():
        why = check_value(row) or check_packages(row)
        if why:
            return "%.150s, line %d: %s" % (path, row.line, why)
    return None


def read_dependencies(text: str) -> List[str]:
    return [unquote(line) for line in strings(text)]


def unquote(text: str) -> str:
    text = text.strip()
    return text[1:-1].strip() if len(text) > 1 and text[0] in QUOTES and text[-1] in QUOTES else text


def read_python(text: str) -> str:
    """Turns informal versions such as `3.12`, `3.12+`, `Python ≥ 3.12` and `=3.12` into a specifier."""
    text = re.sub(r"(?i)^\s*python\s*", "", text).replace("≥", ">=").replace("≤", "<=")
    text = re.sub(r"^(\d[\d.]*)\+$", r">=\1", text.strip())
    text = re.sub(r"^=?\s*(\d+(\.\d+)?)(\.[*x])?$", r"==\1.*", text)
    return re.sub(r"^=?\s*(\d+\.\d+\.\d+)$", r"==\1", text)


def read_date(text: str) -> Optional[str]:
    """Returns a date as "2020-08-07", or "none", or None if it is invalid. It must agree with doc_read_date() in C."""
    if text.lower() == "none":
        return "none"
    found = re.fullmatch(r"(\d{4})([-/.])(\d\d?)\2(\d\d?)", text, re.A)
    if not found or int(found[1]) < 1970:
        return None
    try:
        return datetime.date(int(found[1]), int(found[3]), int(found[4])).isoformat()
    except ValueError:
        return None


def is_specifier(text: str) -> bool:
    try:
        SpecifierSet(text)
    except InvalidSpecifier:
        return False
    return True


def read_requirements(project: Project, text: str) -> Tuple[List[str], List[str]]:
    """Splits the value of a key into file names and requirement lines. A file name may have spaces and Windows
    separators."""
    files: List[str] = []
    items: List[str] = []
    for line in strings(text):
        whole = find_named_file(project, line) or is_requirement(unquote(line))
        for part in [line] if whole else re.split(r"[,\s]+", line):
            name = unquote(part)
            path = find_named_file(project, name)
            if path or not is_requirement(name):
                files.append(path or name)
            else:
                items.append(name)
    return [name for name in files if name], items


def find_named_file(project: Project, name: str) -> Optional[str]:
    """Returns the path of a file that a setting names, or None. The folder of the instructor's testmesh.ini is searched
    before the project's folder."""
    name = unquote(name)
    beside = [os.path.join(project.ancestors[-1], os.path.dirname(file["path"])) for file in nearest_files(project)[-1:]
              if file.get("place", file["path"]) != file["path"]]
    paths = (os.path.join(folder, path) for folder in [*beside, ""] for path in (name, name.replace("\\", "/")))
    return next(filter(None, map(project.find, paths)), None)
