"""Builds the basic requirement list of a project, which describe.py always reports.

find_requirements() tries the RULES in order, and the first source that exists wins: testmesh.ini, uv.lock, pylock.toml,
requirements files, and the package metadata. Includes are expanded, and each row gets its place and author. The rows
are still untrusted; describe_reader.py checks them afterwards.
"""
import os
import re
from dataclasses import dataclass, field, replace
from typing import Any, Dict, Iterator, List, Optional, Sequence, Set, Tuple

from describe_caveats import ChangedRequirement
from describe_conda import conda_line
from describe_locks import pylock_rows, uv_pins
from describe_project import (
    INPUT_ERRORS, INVISIBLE_CHARACTERS, LINES_MAX, LIST_MAX, Project, normalise, read_once, strings, table,
    text_or_none,
)
from describe_reader import Rejection, is_requirement
from describe_rows import (
    CONSTRAINT_OPTIONS, Place, Row, Rows, join_marker, make_relative, offer_index, parse_items, parse_lines, parse_row,
)
from describe_settings import MOVED_TO_TOP, NAME, is_given, nearest_files, read_settings
from describe_sources import general_indexes, uv_settings, with_sources
from describe_tests_require import add_tests_require
from describe_tools import TEST_NAMES, Group, label_extra

INCLUDE_DEPTH = 8
INCLUDE_FILES = 40
# How a .docx or another zip, an old .doc, RTF and PDF begin, once decoded.
DOCUMENT_SIGNATURES = ("PK\x03\x04", "\ufffd\ufffd\x11", "{\\rtf", "%PDF-")

TEST_GROUPS = TEST_NAMES + ("dev",)
TEST_FILES = tuple(
    name
    for kind in ("test", "tests", "testing", "dev")
    for name in (
        "requirements-%s.txt" % kind, "requirements_%s.txt" % kind, "requirements.%s.txt" % kind,
        "%s-requirements.txt" % kind, "%s_requirements.txt" % kind, "requirements/%s.txt" % kind,
        "requirements/requirements-%s.txt" % kind, "%s/requirements.txt" % kind,
    )
)
BASE_FILES = ("requirements.txt", "requirements/base.txt", "requirements/requirements.txt",
              "requirements/main.txt", "requirements/common.txt", "requirements/default.txt")
GIVEN_FILES = ("requirements.txt", "tests/requirements.txt", "test/requirements.txt")
LOCK_FILES = {"uv.lock", "pylock.toml", "poetry.lock", "pdm.lock", "Pipfile.lock"}
# Lock files that no rule reads, each with advice on how to export it.
OTHER_LOCKS = (
    ("poetry.lock", "poetry export --with dev -o requirements-test.txt"),
    ("pdm.lock", "pdm export --dev -o requirements-test.txt"),
    ("Pipfile.lock", "pipenv requirements --dev > requirements-test.txt"),
    ("pixi.lock", "a requirements-test.txt written by hand"),
)
# The sources of rows that the request or the format of the tests adds.
ORIGINS = OF_FORMAT, OF_OPTION, OF_COVERAGE = "the format of the tests", "--with", "coverage"
CONDA_LINE = re.compile(r"\s*[\w.-]+(=\d[\w.!+]*(=[\w.]+)?|\s+\d[\w.!+]*\s+\w[\w.]*(\s+[\w/-]+)?)\s*(#.*)?$")
NOT_INSTALLED = "belongs to another tool, so its packages are not installed"


def make_portable(line: str) -> Tuple[str, Optional[str]]:
    """Turns a line of `pip freeze`, `pip list` or `conda list` into a requirement that works on another machine.
    Returns the line ("#" to drop it), and a note on the change or None."""
    if re.match(r"\s*Package\s+Version\b[\w\s]*$|\s*-{3,}(\s+-{3,})+\s*$", line):
        return "#", None
    listed = re.match(r"\s*([A-Za-z0-9][\w.-]*)\s+(\d[\w.!+]*)(\s+(?:/|[A-Za-z]:\\).*)?\s*(#.*)?$", line)
    if listed and listed.group(3):
        return "#", "%s is a folder on another machine" % listed.group(1)
    if listed:
        return "%s==%s" % listed.groups()[:2], None
    if CONDA_LINE.match(line):
        return conda_line(line.partition("#")[0])
    found = re.match(r"\s*([A-Za-z0-9][\w.-]*)\s*(==\s*[^;#\s]+|@\s*file:///\S+)?\s*(#.*)?$", line)
    if not found:
        return line, None
    name, suffix = normalise(found.group(1)), found.group(2) or ""
    if name == "pkg-resources" and suffix.replace(" ", "") == "==0.0.0":
        return "#", "pkg-resources==0.0.0 is not a package; Debian's Python lists it by mistake"
    if suffix.startswith("@"):
        return found.group(1), ("%s was installed from a file on another machine; the package of the index is used"
                                % found.group(1))
    return line, None


def repair_lines(project: Project, text: str, name: str, flaws: List[str]) -> Iterator[str]:
    """Yields the lines of the file `name` in a form that pip would accept, and notes each change. Adds the note to
    `flaws` too, unless Conda reads such a line."""
    is_form_noted = False
    for number, written in enumerate(text.translate(INVISIBLE_CHARACTERS).splitlines(), 1):
        written = make_relative(written)
        line, change = make_portable(written)
        if line not in (written, "#") and not (change or is_form_noted) and is_requirement(line):
            change, is_form_noted = "pip would refuse lines of this form; this one is read as " + line, True
        if change:
            note = "%s line %d: %s" % (title_of(project, name), number, change)
            project.note(note)
            flaws += [] if CONDA_LINE.match(written) else [note + "; correct the line"]
        yield line


# ---------------------------------------------------------------- lists of rows

@dataclass
class PackageList:
    """A list of packages that a node may install. After in_plain_form() it has only rows that an installer may see."""
    source: str  # its sources, for display; "none" if it has none
    why: str
    rows: Rows = ()
    constraints: Rows = ()
    files: List[str] = field(default_factory=list)  # the files and settings that were read
    overrides: Optional[Rows] = None    # these two come from describe_uv.py
    is_resolved: Optional[bool] = None
    has_torch_builds: Optional[bool] = None  # these two come from describe_origins.py
    checks_hashes: Optional[bool] = None
    is_given: Optional[bool] = None          # these six come from describe_given.py, for runner/env/describe.h
    extends_given: Optional[bool] = None
    is_guessed: Optional[bool] = None
    supplies: Optional[str] = None
    imports: Optional[str] = None
    given_imports: Optional[str] = None
    rejected: List[Rejection] = field(default_factory=list)  # see describe_reader.py
    flaw: Optional[str] = None      # why pip would refuse one of its files, whatever the index has
    declared: Optional[str] = None  # see describe_repairs.py

    @property
    def has_versions(self) -> bool:
        """Whether it is from requirements files or a lock, and not only from the package's metadata."""
        return any(name.lower().endswith((".txt", "uv.lock", "pylock.toml")) for name in self.files)

    def list_locks(self) -> Set[str]:
        return {row.place.file for row in self.rows + self.constraints} & LOCK_FILES


def place_rows(project: Project, rows: Sequence[Row], source: str, file: str = "", has_numbers: bool = False) -> Rows:
    """Returns the rows with their place and author. `source` is a setting of `file`, or the file itself. An empty
    setting gets a blank row, which keeps its author in the list."""
    file = file or source
    is_instructors = file in ORIGINS or is_given(project, file) or file == NAME and has_given_settings(project)
    return tuple(replace(row, place=Place(source, row.place.number * has_numbers, file, is_instructors))
                 for row in rows or [Row()])


class ListBuilder:
    """Collects the `rows` and `constraints` of a list. `files` names the sources."""

    def __init__(self, project: Project) -> None:
        self.project = project
        self.rows: List[Row] = []
        self.constraints: List[Row] = []
        self.files: List[str] = []
        self.seen: Set[Tuple[str, bool]] = set()
        self.size = 0
        self.flaws: List[str] = []

    def build(self, source: str, why: str) -> PackageList:
        return PackageList(source, why, tuple(self.rows), tuple(self.constraints), self.files,
                           flaw=next(iter(self.flaws), None))

    def refuse(self, why: str) -> None:
        self.project.note(ChangedRequirement(why))
        self.flaws.append(why)

    def put(self, rows: Sequence[Row], source: str, file: str = "", has_numbers: bool = False,
            into_constraints: bool = False) -> None:
        """The arguments are as for place_rows()."""
        self.size += sum(len(row.written) + 1 for row in rows)
        if self.size > LIST_MAX:
            self.project.note(ChangedRequirement("the requirements are larger than 8 MiB; the rest was ignored"))
        elif into_constraints:
            self.constraints += place_rows(self.project, rows, source, file, has_numbers)
        else:
            rows = [row.relative or row for row in rows]
            self.rows += place_rows(self.project, rows, source, file, has_numbers)

    def put_list(self, rows: Sequence[Row], source: str, file: str = "") -> None:
        """Adds the requirements of a setting, and counts it among `files`."""
        if source not in self.files:
            self.files.append(source)
        self.put(rows, source, file)

    def put_file(self, name: str, depth: int = 0, into_constraints: bool = False) -> None:
        """Adds a requirements file. Follows -r and -c inside the upload, and replaces `-e .` by the project's
        dependencies."""
        name = os.path.normpath(name)
        if (name, into_constraints) in self.seen:
            return
        if depth >= INCLUDE_DEPTH or len(self.seen) >= INCLUDE_FILES:
            self.project.note(ChangedRequirement(
                "%s was left out: the limit is %d files, which include one another %d levels deep" % (
                    name, INCLUDE_FILES, INCLUDE_DEPTH)))
            return
        text = self.project.read(name)
        if text is None:
            self.refuse("%s is required but cannot be read" % name)
            return
        if text.startswith(DOCUMENT_SIGNATURES):
            self.refuse("%s is a Word, RTF, PDF or zip file, not a list of packages" % name +
                        self.project.remedy("; save it as plain text"))
            return
        self.seen.add((name, into_constraints))
        self.files.append(name)
        self.put_text(text, name, depth, into_constraints)

    def put_text(self, text: str, name: str, depth: int, into_constraints: bool) -> None:
        """Adds lines in the format of a requirements file. Its includes are relative to the folder of `name`."""
        for row in parse_lines(repair_lines(self.project, text, name, self.flaws)):
            target = row.is_include and self.resolve_include(name, row.value)
            is_missing = row.is_include and not target and is_given(self.project, name)
            if is_missing and is_students_include(name, row):
                self.project.note("%s line %d: `%s` is left out, because the project has no such file" % (
                    title_of(self.project, name), row.place.number, row.text))
                continue
            if is_missing and row.value.startswith(".."):
                self.project.note("%s line %d: the instructor's list is read at the project's top, so it cannot "
                                  "include a file above; list those packages in it" % (name, row.place.number))
            if target:
                self.project.includes.setdefault(name, set()).add(os.path.normpath(target))
                self.put_file(target, depth + 1, into_constraints or row.option in CONSTRAINT_OPTIONS)
            elif not row.is_self:  # This keeps an unresolved include, which describe_reader.py refuses later.
                self.put([row], name, has_numbers=True, into_constraints=into_constraints)
            elif not into_constraints:
                self.put_project(row.extras, name, row.place.number)

    def resolve_include(self, name: str, target: str) -> Optional[str]:
        """Returns the path of the file `target` that the file `name` includes, or None if the upload lacks it. The
        target may have escaped spaces or Windows separators."""
        variants = [os.path.join(os.path.dirname(name), variant) for variant in
                    (target, target.replace("\\ ", " "), target.replace("\\", "/"))]
        if "://" in target or self.project.resolve(variants[0]) is None:
            return None
        return find_former_neighbour(self.project, name, target) or \
            next((variant for variant in variants if self.project.exists(variant)), None)

    def put_project(self, extras: Sequence[str], name: str, number: int) -> None:
        self.project.facts.append("%s line %d installs the project itself: its dependencies are installed, "
                                  "and its root is on the path" % (name, number))
        own = own_dependencies(self.project)
        self.project.includes.setdefault(name, set()).add(own.source)
        self.put_list(own.base, own.source)
        for extra in extras:
            self.put_list(own.expand(extra), "%s %s" % (own.source, label_extra(self.project, extra)), own.source)

    def put_settings(self) -> None:
        """Adds the indexes and constraints from the settings of the project's tools."""
        for source, url in general_indexes(self.project):
            self.put(offer_index(url), source)
        uv = uv_settings(self.project)
        bounds = [" ".join(line.split()) for line in strings(uv.get("constraint-dependencies"))]
        if bounds:
            self.put(parse_items(bounds), "[tool.uv] constraint-dependencies", into_constraints=True)


# ---------------------------------------------------------------- package metadata

class Dependencies:
    """A project's declared dependencies (`base`), extras and requires-python. `source` is the file that states them."""

    def __init__(self, source: str, name: object, base: List[Row], extras: Dict[str, List[Row]],
                 python: Optional[str]) -> None:
        self.source = source
        self.name = normalise(name) if isinstance(name, str) else None
        self.base = base
        self.extras = {normalise(key): value for key, value in extras.items()}
        self.python = python

    def expand(self, extra: str) -> List[Row]:
        """Returns the requirements of an extra; [] for an unknown one."""
        return self.resolve(self.extras.get(normalise(extra), []), {normalise(extra)})

    def resolve(self, rows: List[Row], seen: Optional[Set[str]] = None, depth: int = 0) -> List[Row]:
        """Replaces each reference to the project itself, `name[extra]`, by the requirements of that extra,
        recursively."""
        found, seen = [], set() if seen is None else seen
        for row in rows:
            if row.name != self.name or "[" not in row.head:
                found.append(row)
                continue
            for extra in row.extras:
                if extra not in seen and depth < INCLUDE_DEPTH:
                    marker = row.marker_text
                    if not marker:
                        seen.add(extra)
                    inner = self.resolve(self.extras.get(extra, []), seen | {extra} if marker else seen, depth + 1)
                    found += [add_marker(other, marker) for other in inner]
        return found[:LINES_MAX]


def add_marker(row: Row, marker: str) -> Row:
    """Returns the requirement with `marker` joined to its own marker by `and`."""
    if not marker or not row.name:
        return row
    marker = "(%s) and (%s)" % (row.marker_text, marker) if row.marker_text else marker
    joined, text = parse_row(join_marker(row.name, marker)), join_marker(row.text.partition(";")[0].strip(), marker)
    return replace(row, written=text, text=text, marker=joined.marker, marker_text=marker) if joined.marker else joined


def extras_of(value: object) -> Dict[str, List[Row]]:
    return {key: parse_items(strings(item)) for key, item in table(value).items() if isinstance(key, str)}


def dynamic_list(project: Project, value: object) -> List[Row]:
    """Reads the files in a value of [tool.setuptools.dynamic], such as {file = "requirements.txt"}."""
    names = value.get("file") if isinstance(value, dict) else None
    found = []
    for name in strings([names] if isinstance(names, str) else names):
        found += [line for line in strings(project.read(name)) if not line.startswith(("#", "-"))]
    return parse_items(found)


def cfg_list(project: Project, value: Optional[str]) -> List[Row]:
    """Parses a list in setup.cfg, which may be lines, items between semicolons, or `file: a.txt, b.txt`."""
    found = re.match(r"\s*file:\s*(.+)$", value or "")
    if found:
        return dynamic_list(project, {"file": [name.strip() for name in found.group(1).split(",")]})
    lines = strings(value)
    if len(lines) == 1 and re.fullmatch(r"[^'\"]+", lines[0]):  # Without quotes, a semicolon cannot start a marker.
        lines = strings(lines[0].split(";"))
    return parse_items(lines)


@read_once
def own_dependencies(project: Project) -> Dependencies:
    """Returns the project's dependencies. Computed metadata from the build backend overrides the settings."""
    own = stated_dependencies(project)
    if not project.metadata:
        return own
    lists = {extra: with_sources(project, parse_items(lines))
             for extra, lines in table(project.metadata, "requires").items()}
    base = lists.pop("", own.base)
    return Dependencies(own.source or "pyproject.toml", project.metadata.get("name", own.name), base,
                        {**own.extras, **lists}, own.python)


def read_setuptools(project: Project, settings: Dict[str, Any], extras: object) -> Dict[str, List[Row]]:
    """Returns the `extras` of setup.cfg or setup.py, with the `tests_require` of its other `settings`."""
    texts = [project.read(name) for name in map(project.find, BASE_FILES + TEST_FILES) if name]
    return add_tests_require(project, parse_items(strings(settings.get("tests_require"))), extras_of(extras),
                             parse_lines(line for text in texts for line in strings(text)))


def stated_dependencies(project: Project) -> Dependencies:
    """Reads the dependencies from pyproject.toml, or else setup.cfg, or else setup.py."""
    meta = table(project.pyproject, "project")
    if meta:
        return pyproject_dependencies(project, meta)
    config = project.setup_cfg or {}
    if "options" in config or "options.extras_require" in config:
        options = config.get("options", {})
        extras = read_setuptools(project, options, config.get("options.extras_require"))
        keywords = project.setup_py or {}
        base = cfg_list(project, options.get("install_requires"))
        return Dependencies("setup.cfg", config.get("metadata", {}).get("name"),
                            base or parse_items(strings(keywords.get("install_requires"))),
                            extras or extras_of(keywords.get("extras_require")),
                            text_or_none(options.get("python_requires") or keywords.get("python_requires")))
    if project.setup_py is not None:
        keywords = project.setup_py
        return Dependencies("setup.py", keywords.get("name"), parse_items(strings(keywords.get("install_requires"))),
                            read_setuptools(project, keywords, keywords.get("extras_require")),
                            text_or_none(keywords.get("python_requires")))
    return Dependencies("", None, [], {}, None)


def pyproject_dependencies(project: Project, meta: Dict[str, Any]) -> Dependencies:
    dynamic = strings(meta.get("dynamic"))
    dynamic_table = table(project.pyproject, "tool", "setuptools", "dynamic")
    base, extras = parse_items(strings(meta.get("dependencies"))), extras_of(meta.get("optional-dependencies"))
    if "dependencies" in dynamic:
        base = dynamic_list(project, dynamic_table.get("dependencies")) or \
            parse_items(strings((project.setup_py or {}).get("install_requires")))
        if not base and "requires" not in project.metadata:
            project.note("pyproject.toml computes its dependencies, and testmesh does not run that code")
    if "optional-dependencies" in dynamic:
        for key, value in table(dynamic_table, "optional-dependencies").items():
            extras[key] = dynamic_list(project, value)
    return Dependencies("pyproject.toml", meta.get("name"), with_sources(project, base),
                        {key: with_sources(project, rows) for key, rows in extras.items()},
                        text_or_none(meta.get("requires-python")))


def expand_group(project: Project, groups: Dict[str, Any], name: str, depth: int = 0) -> List[Row]:
    """Returns the rows of a dependency group (PEP 735), with those of the groups that it includes."""
    found = []
    value = groups.get(normalise(name))
    if not isinstance(value, list):
        return []
    for item in value:
        if isinstance(item, str):
            found += with_sources(project, parse_items([item]))
        elif isinstance(item, dict) and isinstance(item.get("include-group"), str):
            if depth < INCLUDE_DEPTH:
                found += expand_group(project, groups, item["include-group"], depth + 1)
    return found[:LINES_MAX]


@read_once
def dependency_groups(project: Project) -> Dict[str, Any]:
    groups = {normalise(key): value for key, value in
              table(project.pyproject, "dependency-groups").items() if isinstance(key, str)}
    legacy = strings(table(project.pyproject, "tool", "uv").get("dev-dependencies"))
    if legacy:
        groups.setdefault("dev", legacy)
    return groups


def test_groups(project: Project, own: Dependencies) -> Iterator[Tuple[str, Group]]:
    """Yields the groups, and then the extras, that are named in TEST_GROUPS, each after the name of its file."""
    groups = dependency_groups(project)
    for name in TEST_GROUPS:
        found = own.resolve(expand_group(project, groups, name))
        if found:
            yield "pyproject.toml", Group("[dependency-groups] " + name, found, name)
    for name in TEST_GROUPS:
        found = own.expand(name)
        if found:
            yield own.source, Group(label_extra(project, name), found, name)


def put_dependencies(project: Project, lines: ListBuilder) -> List[str]:
    """Adds the project's dependencies and its first set of test requirements. Returns the labels of these sources."""
    own = own_dependencies(project)
    used = []
    if own.base:
        lines.put_list(own.base, own.source)
        used.append("%s dependencies" % own.source)
    found = min(test_groups(project, own), key=lambda pair: pair[1].name == "dev", default=None)
    if found:
        file, group = found
        lines.put_list(group.rows, "%s %s" % (file, group.source), file)
        return used + [group.source]
    return used + put_tox(project, lines)


def put_tox(project: Project, lines: ListBuilder) -> List[str]:
    """Adds the unconditional `deps` of tox.ini, where older projects list their test requirements, and returns the
    label of that source. This simple reading applies only if no tox environment is used."""
    deps = (project.ini("tox.ini") or {}).get("testenv", {}).get("deps")
    plain = [line for line in strings(deps)
             if "{" not in line and not re.match(r"[\w.,!-]+:\s", line) and not line.startswith("#")]
    files = [re.match(r"-r\s*(\S+)$", line) for line in plain]
    for found in files:
        if found and lines.resolve_include("tox.ini", found.group(1)):
            lines.put_file(found.group(1))
    plain = [line for line in plain if not line.startswith("-")]
    if plain:
        lines.put_list(parse_items(plain), "tox.ini [testenv] deps", "tox.ini")
    return ["tox.ini [testenv] deps"] if plain or any(files) else []


# ---------------------------------------------------------------- the rules, first match wins

# A rule adds its lines and returns (source, explanation) for display, or returns None if it does not apply.
Found = Optional[Tuple[str, str]]

def from_testmesh_ini(project: Project, lines: ListBuilder) -> Found:
    settings = read_settings(project)
    if not settings.names_requirements:
        return None
    for name in settings.files:
        lines.put_file(name)
    if settings.items:
        lines.put_list(parse_items(settings.items), NAME)
    return "testmesh.ini", "testmesh.ini names them"


def from_uv_lock(project: Project, lines: ListBuilder) -> Found:
    """Takes the packages from the project's metadata, and their versions from uv.lock."""
    name = project.uv_lock()
    lock = project.toml(name) if name else None
    if lock is None or not table(project.pyproject, "project") and \
            "dependency-groups" not in project.pyproject:
        return None
    used = put_dependencies(project, lines)
    lines.put(uv_pins(project, lock), "uv.lock", into_constraints=True)
    lines.files.append("uv.lock")
    return "uv.lock", "uv.lock pins the versions of %s" % (", ".join(used) or "nothing")


def from_pylock(project: Project, lines: ListBuilder) -> Found:
    lock = project.toml("pylock.toml") if project.exists("pylock.toml") else None
    if lock is None:
        return None
    lines.put_list(pylock_rows(lock, TEST_GROUPS), "pylock.toml")
    return "pylock.toml", "pylock.toml lists every version"


def has_given_settings(project: Project) -> bool:
    return any(file["is_given"] for file in nearest_files(project)[-1:])


def title_of(project: Project, name: str) -> str:
    """Returns the name of a file for messages, which must not blame a student for the instructor's lines."""
    return "the instructor's " + name if is_given(project, name) else name


def find_given_list(project: Project, names: Sequence[str] = GIVEN_FILES) -> Optional[str]:
    """Returns the first of `names` that is an instructor's file."""
    return next((name for name in map(project.find, names) if name and is_given(project, name)), None)


def find_former_neighbour(project: Project, name: str, target: str) -> Optional[str]:
    """Returns the instructor's file that its list `name` includes as `target`, if only one of the two was moved."""
    folder, base = os.path.split(name)
    is_moved, is_target_moved = (bool(MOVED_TO_TOP.fullmatch(path)) for path in (base, target))
    if is_moved == is_target_moved or not is_given(project, name):
        return None
    steps = ("", "tests", "test") if is_moved else ("", "..")
    return find_given_list(project, [os.path.normpath(os.path.join(folder, step, target.replace("\\", "/")))
                                     for step in steps])


def is_students_include(name: str, row: Row) -> bool:
    """Whether the instructor's list `name` includes the student's, which a student without packages may lack."""
    return row.option not in CONSTRAINT_OPTIONS and \
        os.path.normpath(os.path.join(os.path.dirname(name), row.value)) == BASE_FILES[0]


def from_requirements_files(project: Project, lines: ListBuilder) -> Found:
    base = find_given_list(project) or next(filter(None, map(project.find, BASE_FILES)), None)
    tests = next((name for name in map(project.find, TEST_FILES) if name and name != base), None)
    files = [name for name in (base, tests) if name]
    if not files:
        return None
    for name in files:
        lines.put_file(name)
    own = None if base else own_dependencies(project)
    if own and own.base:
        lines.put_list(own.base, own.source)
        return "%s, %s" % (tests, own.source), \
            "%s, with the project's own dependencies from %s" % (tests, own.source)
    return ", ".join(files), "%s in the project" % " and ".join(files)


def from_own(project: Project, lines: ListBuilder) -> Found:
    used = put_dependencies(project, lines)
    if not used:
        return None
    source = own_dependencies(project).source
    return " + ".join(used), "%s: %s" % (source, " and ".join(used)) if source else used[0]


RULES = (from_testmesh_ini, from_uv_lock, from_pylock, from_requirements_files, from_own)


def find_requirements(project: Project) -> PackageList:
    """Returns the basic list."""
    for rule in RULES:
        lines = ListBuilder(project)
        try:
            found = rule(project, lines)
        except INPUT_ERRORS as error:
            project.note("%s: %s" % (rule.__name__.replace("_", " "), error))
            continue
        if found:
            if rule not in (from_testmesh_ini, from_requirements_files):  # pip does not read those settings
                lines.put_settings()
            return lines.build(*found)
    for name, command in OTHER_LOCKS:
        if project.exists(name):
            project.note(ChangedRequirement(
                "%s %s%s" % (name, NOT_INSTALLED, project.remedy("; export it with: " + command))))
    return PackageList("none", "no file lists required packages; the base environment is used")
