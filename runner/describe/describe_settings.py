"""Chooses the testmesh.ini that applies to a project, and reads the keys that describe.py needs.

The file is parsed in C, which also finds unknown names (runner/intake/given/ini_files.h) and checks most values
(proto/base/settings.tbl). A mistake is never a reason not to run, but it fails a project's own tests: see
read_values(). An instructor's upload is refused for it: see find_mistake()."""
import hashlib
import json
import os
import re
from typing import Any, Dict, List, NamedTuple, Optional, Sequence, Tuple

from describe_places import REPOSITORY, SLASH, find_linked_folder
from describe_project import FAILED, Project, abbreviate_list, read_once, strings
from describe_reader import check_items, is_requirement
from packaging.specifiers import InvalidSpecifier, SpecifierSet

NAME = "testmesh.ini"
PACKAGE_KEYS = ("requirements", "dependencies")
# Clients take these out of an instructor's folder tests, as in folders_is_read_at_top() in C.
MOVED_TO_TOP = re.compile(r"(\./)?requirements[^/\\]*\.txt", re.I)
QUOTES = "\"'`«»‘’‚“”„"


class Row(NamedTuple):
    """One `key = value` entry of testmesh.ini, as the parser in C (proto/base/ini.h) delivers it."""
    section: str
    key: str
    value: str
    line: int
    text: str
    mistake: Optional[str]  # why the value is invalid
    is_for_project: bool  # The key is known, and is not only for an instructor's tests.


class Settings(NamedTuple):
    """The settings that apply to a project. `files` and `items` are the requirements files and lines that it names."""
    names_requirements: bool
    files: List[str]
    items: List[str]
    python: Optional[str]
    is_editable: bool
    services: Optional[str]  # as written; None without the key
    texts: Dict[str, str]  # the valid values of [testmesh], as written
    env: Dict[str, str]
    tox: Optional[str]  # This and the next two are None without their key.
    setup: Optional[str]
    as_of: Optional[str]  # "2020-08-07" or "none"


def load_files(root: str, path: str) -> List[Dict[str, Any]]:
    """Loads the upload's parsed testmesh.ini files from the JSON file `path`, which is absolute, relative to `root`, or
    "" for none. runner/intake/given/ini_files.h has their form."""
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
    parsed = (Row._make([*row[:6], row[-1]]) for row in rows)  # A cached row may have an unused column.
    return {row.key if section == "env" else row.key.lower(): row for row in parsed if row.section == section}


def note_replaced(project: Project, own: Dict[str, Any], given: Dict[str, Any]) -> None:
    """Names what the project's file says and the instructor's does not."""
    def lines(file: Dict[str, Any]) -> Dict[Tuple[str, str], str]:
        return {(section, key): row.text for section in ("testmesh", "env")
                for key, row in read_section(file["rows"], section).items() if row.is_for_project}

    kept = lines(given)
    lost = list(dict.fromkeys(key if section == "testmesh" else "[env]" for (section, key), text in lines(own).items()
                              if text not in ("", kept.get((section, key)))))
    if lost:
        project.note("the project's testmesh.ini: %s %s no effect, because the instructor's file replaces it" % (
            abbreviate_list(lost), "has" if len(lost) == 1 else "have"))


def read_above(project: Project) -> Tuple[Dict[str, Row], Dict[str, Row]]:
    """As read_values(), for the nearest file above a linked folder. Its other keys are for the folder that has it."""
    stored = os.path.join(REPOSITORY, find_linked_folder(project.top).replace("/", SLASH))
    for up in project.lineage[len(project.ancestors):]:
        path = os.path.join(stored, os.path.relpath(os.path.join(project.root, up + NAME), project.repository))
        for file in (file for file in project.ini_files if file["path"] == path):
            found, env = read_values(project, dict(file, path=up + NAME), is_above=True)
            ignored = [key for key in found if key != "services"]
            if ignored:
                project.note("%s is above the linked folder, so these keys are ignored: %s" % (
                    up + NAME, ", ".join(ignored)))
            return {key: row for key, row in found.items() if key not in ignored}, env
    return {}, {}


@read_once
def read_settings(project: Project) -> Settings:
    parsed = nearest_files(project)
    rows, env = read_values(project, parsed[-1]) if parsed else read_above(project)
    found = {key: row.value if key in ("setup", "migrate") else row.text for key, row in rows.items()}
    if len(parsed) > 1 and not parsed[0]["is_given"]:
        note_replaced(project, parsed[0], parsed[-1])
    files, items = read_requirements(project, found.get("requirements", ""))
    return Settings(
        names_requirements=any(key in found for key in PACKAGE_KEYS),
        files=files,
        items=items + read_dependencies(found.get("dependencies", "")),
        python=read_python(unquote(found.get("python", ""))) or None,
        is_editable=bool(unquote(found.get("install", ""))),
        services=found.get("services"),
        texts=found,
        env={name: unquote(row.text) for name, row in env.items()},
        tox=unquote(found.get("tox", "")) or None,
        setup=found.get("setup"),
        as_of=rows["as_of"].value.strip() or None if "as_of" in rows else None,
    )


def read_values(project: Project, file: Dict[str, Any],
                is_above: bool = False) -> Tuple[Dict[str, Row], Dict[str, Row]]:
    """Returns the valid rows of [testmesh] and of [env]. Each mistake gets a note. It also fails the project, unless
    the file is an instructor's or lies above a linked folder (`is_above`).

    An instructor has seen the parser's remarks at the upload, so they are not repeated. Such a file has mistakes only
    if an earlier release has stored it.
    """
    mistakes, notes = ([], []) if file["is_given"] else (list(file["mistakes"]), file["notes"])
    valid: Dict[str, Dict[str, Row]] = {"testmesh": {}, "env": {}}
    for section, rows in valid.items():
        for key, row in read_section(file["rows"], section).items():
            why = check_value(row) if row.is_for_project else None  # The parser has a remark on the others.
            if why:
                mistakes.append("line %d: %s" % (row.line, why))
            else:
                rows[key] = row
    for note in mistakes + notes:
        project.note("%s%s %s" % ("the instructor's " if file["is_given"] else "", file["path"], note))
    # The valid lines of such a row still apply, and the reader of the lists has a note on the others.
    mistakes += ["line %d: %s" % (row.line, why) for row in valid["testmesh"].values() if (why := check_packages(row))]
    if mistakes and not (file["is_given"] or is_above):
        project.repair(FAILED, "%s %s" % (file["path"], mistakes[0]))
    return valid["testmesh"], valid["env"]


def check_value(row: Row) -> Optional[str]:
    """Returns why the row is invalid, or None if it is valid."""
    if row.section == "env":
        return None if re.fullmatch(r"[A-Za-z_]\w*", row.key, re.A) else \
            '"%.100s" is not the name of a variable' % row.key
    if row.key.lower() == "python" and not is_specifier(read_python(unquote(row.text))):
        return "python = %.100s is not valid; write for example >=3.10" % unquote(row.text)
    return row.mistake


def check_packages(row: Row) -> Optional[str]:
    """Returns why no node could install a row's requirements, or None. File names are not checked, because the files
    may come with the students' projects."""
    lines = read_dependencies(row.text) if row.key.lower() == "dependencies" else []
    if row.key.lower() in ("requirements", "constraints"):
        lines = [word for line in strings(row.text) if not is_requirement(unquote(line))
                 for word in map(unquote, re.split(r"[,\s]+", line)) if re.search("[<>=]", word)]
    return next(("%s has an invalid requirement: %s" % (row.key, found["words"])
                 for found in check_items(lines)["rows"] if found["kind"] in ("syntax", "wrong")), None)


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


def locate_given(project: Project, name: str) -> Tuple[str, str]:
    """Returns the path of the folder .testmesh, and the hash under which it knows the file `name`
    (runner/intake/given/reserved.h)."""
    path = os.fsencode(os.path.normpath(os.path.join(project.folder, name)))
    return project.ancestors[-1] + ".testmesh/", hashlib.blake2b(path, digest_size=32).hexdigest()


def is_given(project: Project, name: str) -> bool:
    """Whether a file of code, settings or requirements is the instructor's."""
    reserved, digest = locate_given(project, name)
    return digest in (project.read(reserved + "given") or "")


def list_folders_of_tests(project: Project) -> List[str]:
    """Returns the folders that are named like tests/. An upload may have moved testmesh.ini from there to the top."""
    return sorted(entry.name for entry in os.scandir(project.root)
                  if re.search("test|prueba", entry.name, re.I) and entry.is_dir())


def find_named_file(project: Project, name: str) -> Optional[str]:
    """Returns the path of a file that a setting names, or None. For the instructor's testmesh.ini, the files that were
    sent beside it come before the project's."""
    name = unquote(name)
    folders = [""]
    for file in nearest_files(project)[-1:]:
        if file.get("place", file["path"]) != file["path"]:
            folders.insert(0, os.path.join(project.ancestors[-1], os.path.dirname(file["path"])))
        elif file["is_given"] and not MOVED_TO_TOP.fullmatch(name):
            folders += list_folders_of_tests(project)
    paths = (os.path.join(folder, path) for folder in folders for path in (name, name.replace("\\", "/")))
    found = list(filter(None, map(project.find, paths)))
    return min(found, key=lambda path: not is_given(project, path), default=None)
