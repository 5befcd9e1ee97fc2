"""Parses requirement lines as pip does, and rewrites them in a safe, normalised form (the plain form).

An installer takes far more from a requirements file than names: `-r /etc/passwd` prints a file's lines, `--index-url`
sends the node elsewhere, and `-e .` runs an untrusted setup.py. So no installer ever sees a project's own text.
read_lines() returns sorted lines of the form `name[extra]>=1 ; marker --hash=sha256:…`, preceded by "--pre" if the
project has that option. Lines that cannot take this form become rows, which the node allows or refuses:

    {"kind": "index",  "value": URL}        -i, --index-url, --extra-index-url
    {"kind": "offer",  "value": URL [line]} "#index URL", alone or behind a line: see describe_sources.py
    {"kind": "url",    "value": line}       name @ https://…
    {"kind": "source"}                      git+…, file:, ./x, ../x, /x, x.whl, C:\\x: an unsupported source
    {"kind": "syntax"}                      an invalid requirement
    {"kind": "wrong"}                       any other option

Each row also has "place" (the user's file and line), and the "reason" code and message ("words") for a refusal. A
source or URL that names its package has that in "name".
"""
import contextlib
import re
from typing import Callable, Dict, Iterator, List, Optional, Tuple

from packaging.requirements import InvalidRequirement, Requirement
from packaging.specifiers import InvalidSpecifier, SpecifierSet
from packaging.utils import canonicalize_name
from packaging.version import Version

from describe_caveats import ChangedRequirement

PYTEST_LEAST = "6.2.5"  # Older versions cannot rewrite the assertions of current Pythons.
# Minimum versions, to which older pins are raised. On Python 3.11, pytest cannot be imported beside an older py.
LEAST = {"pytest": PYTEST_LEAST, "py": "1.11"}
# Minimum versions of pytest's dependencies, which a frozen list may pin too low for PYTEST_LEAST.
PYTEST_NEEDS = {"pluggy": "0.12", "attrs": "19.2"}
# The minimum versions under the newer rules of detection. With an older pluggy, an installer would go back to a pytest
# that cannot start, even if no list names pytest.
LEAST_OF_RECIPES = {**LEAST, "pluggy": PYTEST_NEEDS["pluggy"]}
INDEX_MARK = "#index "
# PyTorch publishes the packages of this index on the public index too, so those may be used instead.
ALSO_PUBLIC = "https://download.pytorch.org/"
ITEMS_MAX = 2000
ROWS_MAX = 100
BYTES_MAX = 4 << 20

SYNTAX_HINT = '(example of a valid line: name[extra]>=1.0 ; python_version > "3.8")'
BAD_SOURCE = "packages are not installed from %s"
OUTSIDE = "the project does not contain this file"
INDEX = "only the operator can select the package index"
ALLOW_HINT = "a node uses another index than its own only if its operator allows that " \
    "(--allow-index, or PIP_EXTRA_INDEX_URL for one with a password)"
# Installer options that are refused, and options that are ignored, each with the reason for the user.
REFUSED = {"-r": OUTSIDE, "--requirement": OUTSIDE, "-c": OUTSIDE, "--constraint": OUTSIDE,
           "-f": INDEX, "--find-links": INDEX, "--no-index": INDEX}
DROPPED = {"--prefer-binary": "wheels are preferred anyway", "--only-binary": "wheels are preferred anyway",
           "--no-binary": "a wheel is used if there is one", "--use-pep517": "this is always the case",
           "--trusted-host": "the configured index is used"}
INDEX_OPTIONS = ("-i", "--index-url", "--extra-index-url")
HASH = re.compile(r"\s--hash(?:=|\s+)"
                  r"((?:sha256:[0-9a-fA-F]{64}|sha384:[0-9a-fA-F]{96}|sha512:[0-9a-fA-F]{128}))(?=\s|$)")
BUILD_OPTION = re.compile(r"\s--(?:no-binary|only-binary|global-option|install-option|config-settings?)(?:=|\s+)"
                          r"(?:\"[^\"]*\"|'[^']*'|\S+)")
SOURCE = re.compile(r"[\w+.-]+:/|git\+|file:|[.~/]|[A-Za-z]:\\|[^\s@;\[<>=]*[/\\]"
                    r"|[^\s@;]+\.(?:whl|zip|tar\.\w+|tgz)\s*$")
URL = re.compile(r"https://[^\s@/?#$'\"\\<>`{}|^;]+(?:[/?#][^\s$'\"\\<>`{}|^;]*)?$")
PRINTABLE = re.compile(r"[ -~]*$")


class RejectedLine(Exception):
    """A line that is not passed to the installer. The arguments are the kind, reason, words and value of its row."""


def logical_lines(text: str, title: Callable[[str], str] = str) -> Iterator[Tuple[str, str, bool]]:
    """Yields each line, its place in the user's files, and whether it is an item of a setting. Strips comments and
    joins continuation lines. As in C, `#line 3 "name"` sets the place of the next line. After `#line 0`, the lines are
    items and have no numbers. `title` turns a name into its text for messages."""
    name, number, pending, place, has_numbers = "", 0, "", "", True
    for line in re.split(r"\r\n|\r|\n", text):
        mark = re.match(r'#line (\d+) "(.*)"$', line)
        if mark:
            name, number, has_numbers = title(mark.group(2)), int(mark.group(1)) - 1, mark.group(1) != "0"
            continue
        number += 1
        if not pending:
            place = ("%s line %d" % (name, number)).lstrip() if has_numbers else name
        bare = line if re.search(r"(^| )%shttps?://\S+$" % INDEX_MARK, line) else re.sub(r"(^|\s)#.*", "", line)
        if bare == line and line.endswith("\\"):
            pending += line[:-1] + " "
            continue
        yield (pending + bare).replace("\t", " ").strip(), place, not has_numbers
        pending = ""
    if pending.strip():
        yield pending.strip(), place, not has_numbers


def parse_self_install(line: str) -> Optional[List[str]]:
    """Returns the extras of a line that installs the project itself, such as `-e .[a,b]` or `.`; else None."""
    found = re.match(r"\s*(?:(?:-e|--editable)(?:\s+|=|(?<=-e)))?[\"']?(?:\./?|file:\.)(?:\[([\w\s,.-]*)\])?"
                     r"[\"']?\s*(?:#.*)?$", line)
    if not found:
        return None
    return [part.strip() for part in (found.group(1) or "").split(",") if part.strip()]


def read_option(line: str) -> str:
    """Checks a line that starts with an option. Returns a note or "" for a harmless one, and raises RejectedLine for
    any other."""
    option, value = re.match(r"(-\w|--[\w-]+|-+)(?:\s*=\s*|\s+)?(.*)$", line).groups()  # type: ignore[union-attr]
    value = value.strip("\"'")
    if option in INDEX_OPTIONS and value or \
            option in ("-f", "--find-links") and re.match(r"https?://\S+\.html$", value):
        raise RejectedLine("index", "requirement-option", "%s is refused: %s" % (line[:200], ALLOW_HINT), value)
    if option in ("-e", "--editable"):
        raise RejectedLine("source", "requirement-source", BAD_SOURCE % value[:100], "")
    if option in DROPPED:
        return "%s was ignored: %s" % (option, DROPPED[option])
    if line in ("--pre", "--require-hashes"):
        return ""
    if option in REFUSED:
        raise RejectedLine("wrong", "requirement-option", "%s is refused: %s" % (line[:100], REFUSED[option]), "")
    if option == "-" and value:
        raise RejectedLine("wrong", "requirement-option",
                           "a line that begins with a dash and a space is refused: this file is not YAML", "")
    # The value of an unknown option may be a secret.
    raise RejectedLine("wrong", "requirement-option",
                       "%.100s is refused: installer options are not supported" % option, "")


def raise_index_offer(line: str, url: str, changes: List[str]) -> None:
    """Raises RejectedLine with an "offer" row for the index `url`. `line` is a requirement bound to that index, or
    ""."""
    if not line:
        raise RejectedLine("offer", "requirement-option", "the node's index replaces %s, so a package from there gives "
                           "way to its namesake; %s" % (url[:200], ALLOW_HINT), url)
    item = normalise_requirement(line, changes, {})
    raise RejectedLine("offer", "requirement-source", "%s comes from the index %s; %s" % (
        item[:100], url[:200], ALLOW_HINT), "%s %s" % (url, item))


def explain_syntax(error: Exception) -> str:
    """Says what the parser expected. Any word of the line may be a secret, and the error's own text quotes it."""
    reason = getattr(error.__cause__, "message", "")
    return "a requirement is not valid%s %s" % (reason and ": " + reason, SYNTAX_HINT)


def normalise_requirement(line: str, changes: List[str], least: Dict[str, str]) -> str:
    """Returns one requirement in plain form, or raises RejectedLine.

    `least` has minimum versions by package. A note on each modification is appended to `changes`.
    """
    hashes = sorted({found.lower() for found in HASH.findall(line)})
    line, dropped = BUILD_OPTION.subn("", HASH.sub("", line))
    if dropped:
        changes.append("options after a requirement were ignored: a wheel is used if there is one")
    if re.search(r"\s--[a-z]", line):
        raise RejectedLine("wrong", "requirement-option", "options after a requirement are not supported", "")
    if SOURCE.match(line):
        raise RejectedLine("source", "requirement-source", BAD_SOURCE % line[:100], "")
    try:
        found = Requirement(re.sub(r"\s*;\s*$", "", line))
    except (InvalidRequirement, RecursionError) as error:
        if re.match(r"[\w.-]+\s*(\[[^\]]*\])?\s*@", line):
            raise RejectedLine("source", "requirement-source",
                               BAD_SOURCE % line[:100], "") from error
        raise RejectedLine("syntax", "requirement-syntax", explain_syntax(error), "") from error
    if found.url and not URL.match(found.url):
        raise RejectedLine("source", "requirement-source", BAD_SOURCE % line[:100], "")
    text = str(canonicalize_name(found.name))
    if text in least and is_too_old(found.specifier, least[text]):
        if is_active(found):
            changes.append(ChangedRequirement("%s%s is too old for %s; %s from %s on is used" % (
                text, found.specifier, "testmesh" if text == "pytest" else "pytest",
                "the nearest version" if text == "pytest" else "a version", least[text])))
        found.specifier = SpecifierSet(">=" + least[text] + (",<7" if text == "pytest" else ""))
        hashes = []
    if found.extras:
        text += "[%s]" % ",".join(sorted({str(canonicalize_name(extra)) for extra in found.extras}))
    text += ",".join(sorted(str(part) for part in found.specifier))
    text += " @ " + found.url if found.url else ""
    text += " ; %s" % found.marker if found.marker else ""
    if not PRINTABLE.match(text) or re.search(r" [-#]|[$\\`]", text):
        raise RejectedLine("syntax", "requirement-syntax",
                           "a character that is not allowed in a requirement %s" % SYNTAX_HINT, "")
    text += "".join(" --hash=" + value for value in hashes)
    if found.url:
        host = re.match(r"https://([^/?#]*)", found.url).group(1)[:100]  # type: ignore[union-attr]
        raise RejectedLine("url", "requirement-source",
                           "packages from a URL, such as of %s, are not allowed on this node" % host, text)
    return text


def is_requirement(text: str) -> bool:
    """Whether `text` is a valid requirement, and not the name of a list."""
    try:
        Requirement(text)
    except (InvalidRequirement, RecursionError):
        return False
    return not text.lower().endswith((".txt", ".in"))


def is_active(found: Requirement) -> bool:
    return not found.marker or found.marker.evaluate()


def is_too_old(wanted: SpecifierSet, least: str) -> bool:
    """Whether the specifier `wanted` allows only versions before `least`."""
    versions = [Version(re.match(r"\d+(?:\.\d+)*", part.version).group())  # type: ignore[union-attr]
                for part in wanted if part.operator in ("==", "<=", "~=", "<")]
    return not wanted.contains(least) and any(version <= Version(least) for version in versions)


def least_versions(lines: List[str], usual: Dict[str, str]) -> Dict[str, str]:
    """Returns the minimum versions for a list: `usual`, unless its pytest is too old. Then pytest's dependencies are
    raised with it."""
    for line in lines:
        if line[:6].lower() == "pytest":
            with contextlib.suppress(RejectedLine):
                found = Requirement(normalise_requirement(line, [], {}).partition(" --hash=")[0])
                if found.name == "pytest" and is_too_old(found.specifier, PYTEST_LEAST) and is_active(found):
                    return {**LEAST, **PYTEST_NEEDS}
    return usual


def mask_credentials(text: str) -> str:
    """Masks the user and password of each URL in `text`, even if the URL is truncated."""
    return re.sub(r"(?<=://)(?:[^/\s]*@|[^/\s:]*:(?!\d+\b)[^/\s]*(?=:?\s|$))", "***@", text)


def read_lines(text: str, notes: List[str], least: Dict[str, str] = LEAST, title: Callable[[str], str] = str,
               locate: Optional[Callable[[str, str], str]] = None) -> Tuple[str, List[Dict[str, str]]]:
    """Returns the requirements of `text` in plain form, and the rows for rejected lines. Harmless changes are reported
    in `notes`. `least` has minimum versions by package, and `title` is as in logical_lines(). `locate` is
    Project.locate_item() or the like."""
    items, pre = set(), ""
    rows: List[Dict[str, str]] = []
    lines = list(logical_lines(text, title))
    least = least_versions([line for line, *_ in lines], least)
    for line, place, is_item in lines:
        changes: List[str] = []
        try:
            if not PRINTABLE.match(line):
                raise RejectedLine("syntax", "requirement-syntax",
                                   "a control character or a letter outside of ASCII %s" % SYNTAX_HINT, "")
            if INDEX_MARK in line:
                raise_index_offer(line.partition(INDEX_MARK)[0].strip(), line.partition(INDEX_MARK)[2], changes)
            elif parse_self_install(line) is not None:
                notes.append("%s: the project itself is not installed; its root is on the path" % place)
            elif line.startswith("-"):
                pre = "--pre\n" if line == "--pre" else pre
                note = read_option(line)
                if note:
                    notes.append("%s: %s" % (place, note))
            elif line:
                items.add(normalise_requirement(line, changes, least))
                notes.extend(type(message)("%s: %s" % (place, message)) for message in changes)
        except RejectedLine as rejected:
            kind, reason, message, value = rejected.args
            if locate and is_item and kind == "syntax" and len(rows) < ROWS_MAX:
                place = locate(line, place)
            row = {"kind": kind, "reason": reason, "place": place, "words": mask_credentials(message),
                   "value": mask_credentials(value)}
            named = kind in ("source", "url") and re.search(r"(?:^(?=[\w.-]+ *(?:\[.*\])? *@ )|#egg=)([\w.-]+)", line)
            row.update({"name": canonicalize_name(named[1])} if named else {})
            if row not in rows:
                rows.append(row)
    plain = pre + "".join(item + "\n" for item in sorted(items))
    limits = [(len(items), ITEMS_MAX, "packages"), (len(plain), BYTES_MAX, "bytes"),
              (len(rows), ROWS_MAX, "lines that name an index, a URL or an option")]
    excess = next(("more than %d %s" % (limit, what) for count, limit, what in limits if count > limit), None)
    if excess:
        rows.insert(0, {"kind": "wrong", "reason": "requirement-limit", "value": "", "place": "the requirements",
                        "words": excess + "; list only the required ones"})
        plain = ""
    return plain, rows[:ROWS_MAX]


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
