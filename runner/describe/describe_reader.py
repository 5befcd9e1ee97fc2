"""Checks the rows of a requirement list, and writes them in a safe, normalised form (the plain form).

An installer takes far more from a requirements file than names: `-r /etc/passwd` prints a file's lines, `--index-url`
sends the node elsewhere, and `-e .` runs an untrusted setup.py. So no installer ever sees a project's own text. It gets
sorted lines of the form `name[extra]>=1 ; marker --hash=sha256:…`, after "--pre" if the project has that option.
The other rows are rejections, which the node allows or refuses. The description has them under the key "rows":

    {"kind": "index",  "value": URL}        -i, --index-url, --extra-index-url
    {"kind": "offer",  "value": URL [line]} an index in the settings of a tool: see describe_sources.py
    {"kind": "url",    "value": line}       name @ https://…
    {"kind": "source"}                      git+…, file:, ./x, ../x, /x, x.whl, C:\\x: an unsupported source
    {"kind": "syntax"}                      an invalid requirement
    {"kind": "wrong"}                       any other option

Each also has "place" (the user's file and line), and the "reason" code and message ("words") for a refusal. A source,
URL or offer that names its package has that in "name".
"""
import re
from dataclasses import replace
from typing import Any, Callable, Dict, Iterable, List, Optional, Sequence, Tuple

from packaging.specifiers import InvalidSpecifier, SpecifierSet
from packaging.version import Version

from describe_caveats import ChangedRequirement
from describe_rows import ALLOW_HINT, PRINTABLE, SYNTAX_HINT, Place, Row, Rows, parse_lines, parse_row

PYTEST_LEAST = "6.2.5"  # Older versions cannot rewrite the assertions of current Pythons.
# Minimum versions, to which older pins are raised. On Python 3.11, pytest cannot be imported beside an older py.
LEAST = {"pytest": PYTEST_LEAST, "py": "1.11"}
# Minimum versions of pytest's dependencies, which a frozen list may pin too low for PYTEST_LEAST.
PYTEST_NEEDS = {"pluggy": "0.12", "attrs": "19.2"}
# The minimum versions in the tests' own environment. With an older pluggy, an installer would go back to a pytest that
# cannot start, even if no list names pytest.
LEAST_FOR_TESTS = {**LEAST, "pluggy": PYTEST_NEEDS["pluggy"]}
# PyTorch publishes the packages of this index on the public index too, so those may be used instead.
ALSO_PUBLIC = "https://download.pytorch.org/"
ITEMS_MAX = 2000
ROWS_MAX = 100
BYTES_MAX = 4 << 20
PRE = "--pre"
REASONS = {"index": "requirement-option", "wrong": "requirement-option", "syntax": "requirement-syntax"}

Rejection = Dict[str, str]


def write_row(row: Row, has_hashes: bool = True) -> str:
    """Returns a valid requirement, or the option --pre, in plain form."""
    extras = "[%s]" % ",".join(sorted(set(row.extras))) if row.extras else ""
    return row.option + row.name + extras + row.plain_versions + (row.location and " @ " + row.location) + (
        " ; %s" % row.marker if row.marker else "") + "".join(" --hash=" + each for each in row.hashes if has_hashes)


def write_rows(rows: Iterable[Row]) -> str:
    return "".join(write_row(row) + "\n" for row in rows)


def reject(row: Row, place: str) -> Optional[Rejection]:
    """Returns the rejection of a row, or None if an installer may see it."""
    kind, words, value = row.problem, row.words, row.value if row.problem == "index" else ""
    plain = write_row(row, has_hashes=False) if row.is_valid and kind in ("", "url") else ""
    if not PRINTABLE.match(plain + row.index) or re.search(r" [-#]|[$\\`]", plain):
        kind, words = "syntax", "a character that is not allowed in a requirement " + SYNTAX_HINT
    reason = REASONS.get(kind, "requirement-source")
    if kind == "source":
        words = "packages are not installed from " + (row.value if row.option else row.text)[:100]
    elif kind == "url":
        host = re.split(r"[/?#]", row.location)[2]
        words, value = "packages from a URL, such as of %.100s, are not allowed on this node" % host, write_row(row)
    elif not kind and row.index and row.name:
        kind, value = "offer", "%s %s" % (row.index, write_row(row))
        words = "%.100s comes from the index %.200s; %s" % (write_row(row), row.index, ALLOW_HINT)
    elif not kind and row.index:
        kind, reason, value = "offer", "requirement-option", row.index
        words = "the node's index replaces %.200s, so a package from there gives way to its namesake; %s" % (
            row.index, ALLOW_HINT)
    name = {"name": row.located_name} if row.located_name and kind in ("source", "url") else \
        {"name": row.name} if kind == "offer" and row.name else {}
    return {"kind": kind, "reason": reason, "place": place, "words": mask_credentials(words),
            "value": mask_credentials(value), **name} if kind else None


def is_requirement(text: str) -> bool:
    """Whether `text` is a valid requirement and no more, and not the name of a list."""
    row = parse_row(text)
    return row.is_valid and row.text == text.strip() and not text.lower().endswith((".txt", ".in"))


def is_active(row: Row, environment: Optional[Dict[str, str]] = None) -> bool:
    return not row.marker or row.marker.evaluate(environment)


def is_too_old(wanted: SpecifierSet, least: str) -> bool:
    """Whether the specifier `wanted` allows only versions before `least`."""
    versions = [Version(re.match(r"\d+(?:\.\d+)*", part.version).group())  # type: ignore[union-attr]
                for part in wanted if part.operator in ("==", "<=", "~=", "<")]
    return not wanted.contains(least) and any(version <= Version(least) for version in versions)


def least_for_tests(python: str) -> Dict[str, str]:
    """Returns the minimum versions in the tests' environment. `python` is a version such as "3.14", or ""."""
    is_new = bool(python) and Version(python) >= Version("3.14")  # It lacks names of `ast` that older pytests use.
    return {**LEAST_FOR_TESTS, "pytest": "7.3.2"} if is_new else LEAST_FOR_TESTS


def least_versions(rows: Sequence[Row], usual: Dict[str, str]) -> Dict[str, str]:
    """Returns the minimum versions for a list: `usual`, unless its pytest is too old. Then pytest's dependencies are
    raised with it."""
    has_old_pytest = any(row.name == "pytest" and not reject(row, "") and is_too_old(row.versions, usual["pytest"]) and
                         is_active(row) for row in rows)
    return {**usual, **PYTEST_NEEDS} if has_old_pytest else usual


def raise_version(row: Row, least: str, place: str, notes: List[str]) -> Row:
    is_pytest = row.name == "pytest"
    needed_by = "pytest" if not is_pytest else "testmesh" if least == PYTEST_LEAST else "this Python"
    if is_active(row):
        notes.append(ChangedRequirement("%s: %s%s is too old for %s; %s from %s on is used" % (
            place, row.name, row.versions, needed_by, "the nearest version" if is_pytest else "a version", least)))
    bound = ",<%d" % (Version(least).major + 1) if is_pytest else ""
    return replace(row, versions=SpecifierSet(">=" + least + bound), hashes=())


def mask_credentials(text: str) -> str:
    """Masks the user and password of each URL in `text`, even if the URL is truncated."""
    return re.sub(r"(?<=://)(?:[^/\s]*@|[^/\s:]*:(?!\d+\b)[^/\s]*(?=:?\s|$))", "***@", text)


def check_rows(rows: Sequence[Row], notes: List[str], least: Dict[str, str] = LEAST, title: Callable[[str], str] = str,
               locate: Optional[Callable[[str, str], str]] = None,
               ignores_pytest: bool = False) -> Tuple[Rows, List[Rejection]]:
    """Returns the distinct rows that an installer may see, in the order of the plain form, and the rejections.

    Harmless changes are reported in `notes`. `least` has minimum versions by package. `title` turns a source into its
    text for messages, and `locate` is Project.locate_item() or the like. With `ignores_pytest`, the node only quotes a
    student's pin of pytest, so that pin stays as it is.
    """
    accepted: Dict[str, Row] = {}
    rejected: List[Rejection] = []
    least = least_versions(rows, least)
    titles = {source: title(source.replace('"', "'")) for source in {row.place.source for row in rows}}
    for row in rows:
        place = titles[row.place.source]
        place = ("%s line %d" % (place, row.place.number)).lstrip() if row.place.number else place
        rejection = reject(row, place)
        if rejection:
            if locate and not row.place.number and rejection["kind"] == "syntax" and len(rejected) < ROWS_MAX:
                rejection["place"] = locate(row.text, place)
            rejected += [rejection] * (rejection not in rejected)
            continue
        if row.words:
            notes.append("%s: %s" % (place, row.words))
        is_quoted = ignores_pytest and row.name == "pytest" and not row.place.is_given
        if row.name in least and not is_quoted and is_too_old(row.versions, least[row.name]):
            row = raise_version(row, least[row.name], place, notes)
        if row.name or row.text == PRE:
            accepted[write_row(row)] = row
    limits = [(len(accepted.keys() - {PRE}), ITEMS_MAX, "packages"),
              (sum(len(line) + 1 for line in accepted), BYTES_MAX, "bytes"),
              (len(rejected), ROWS_MAX, "lines that name an index, a URL or an option")]
    excess = next(("more than %d %s" % (limit, what) for count, limit, what in limits if count > limit), None)
    if excess:
        return (), [{"kind": "wrong", "reason": "requirement-limit", "value": "", "place": "the requirements",
                     "words": excess + "; list only the required ones"}, *rejected][:ROWS_MAX]
    return tuple(accepted[line] for line in sorted(accepted)), rejected


def check_items(items: Iterable[str], source: str = "", notes: Optional[List[str]] = None,
                locate: Optional[Callable[[str, str], str]] = None) -> Dict[str, Any]:
    """Returns the "text" and "rows" of a tool's requirements, which may be the setting `source` of a project."""
    rows = [replace(row, place=Place(source)) if source else row
            for row in parse_lines(" ".join(item.split()) for item in items)]
    accepted, rejected = check_rows(rows, [] if notes is None else notes, locate=locate)
    return {"text": write_rows(accepted), "rows": rejected}


def choose_python(requires: object, versions: List[str]) -> str:
    """Returns the first of `versions` that satisfies the specifier `requires`, or "" if none does."""
    text = requires if isinstance(requires, str) else ""
    try:
        wanted = SpecifierSet(re.sub(r"([<>]=?\s*[\d.]+)\.\*", r"\1", text))
    except InvalidSpecifier:
        wanted = SpecifierSet()  # An invalid specifier allows every version.
    return next((version for version in versions
                 if any(wanted.contains(release, prereleases=True) for release in releases_of(version))), "")


def releases_of(version: str) -> List[str]:
    """Expands a minor version such as "3.11" into its patch releases, since the nodes of a mesh may have any of
    them."""
    return [version] if version.count(".") > 1 else ["%s.%d" % (version, patch) for patch in range(30)]
