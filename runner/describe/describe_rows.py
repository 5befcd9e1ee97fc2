"""Parses the lines of requirement lists into rows, as pip reads them.

This is the only parser of such lines. The other modules select and combine rows, and describe_reader.py writes them
for an installer. Options, comments and invalid lines are rows too.
"""
import functools
import re
from dataclasses import dataclass, replace
from typing import Iterable, Iterator, List, NamedTuple, Optional, Set, Tuple

from packaging.markers import Marker
from packaging.requirements import Requirement
from packaging.specifiers import SpecifierSet

from describe_project import INPUT_ERRORS, normalise

SYNTAX_HINT = '(example of a valid line: name[extra]>=1.0 ; python_version > "3.8")'
ALLOW_HINT = "a node uses another index than its own only if its operator allows that " \
    "(--allow-index, or PIP_EXTRA_INDEX_URL for one with a password)"
INDEX_OPTIONS = ("-i", "--index-url", "--extra-index-url")
LINK_OPTIONS = ("-f", "--find-links")
CONSTRAINT_OPTIONS = ("-c", "--constraint")
INCLUDE_OPTIONS = ("-r", "--requirement", *CONSTRAINT_OPTIONS)
# Installer options that are refused, and options that are ignored, each with the reason for the user.
REFUSED = {**dict.fromkeys(INCLUDE_OPTIONS, "the project does not contain this file"),
           **dict.fromkeys((*LINK_OPTIONS, "--no-index"), "only the operator can select the package index")}
DROPPED = {"--prefer-binary": "wheels are preferred anyway", "--only-binary": "wheels are preferred anyway",
           "--no-binary": "a wheel is used if there is one", "--use-pep517": "this is always the case",
           "--trusted-host": "the configured index is used"}

HEAD = re.compile(r"(([A-Za-z0-9][\w.-]*)\s*(\[[^\]]*\])?)\s*(.?)")  # the name and extras, and the next character
OPTION = re.compile(r"(-\w|--[\w-]+|-+)(?:\s*=\s*|\s+)?(.*)")
FILE = re.compile(r"\"[^\"]+\"|'[^']+'|(?:\\.|\S)+")
HASH = re.compile(r"\s--hash(?:=|\s+)"
                  r"((?:sha256:[0-9a-fA-F]{64}|sha384:[0-9a-fA-F]{96}|sha512:[0-9a-fA-F]{128}))(?=\s|$)")
BUILD_OPTION = re.compile(r"\s--(?:no-binary|only-binary|global-option|install-option|config-settings?)(?:=|\s+)"
                          r"(?:\"[^\"]*\"|'[^']*'|\S+)")
SOURCE = re.compile(r"[\w+.-]+:/|git\+|file:|[.~/]|[A-Za-z]:\\|[^\s@;\[<>=]*[/\\]"
                    r"|[^\s@;]+\.(?:whl|zip|tar\.\w+|tgz)\s*$")
URL = re.compile(r"https://[^\s@/?#$'\"\\<>`{}|^;]+(?:[/?#][^\s$'\"\\<>`{}|^;]*)?$")
SOURCE_NAME = re.compile(r"(?:^(?=[\w.-]+ *(?:\[.*\])? *@ )|#egg=)([\w.-]+)")
SELF_INSTALL = re.compile(r"(?:(?:-e|--editable)(?:\s+|=|(?<=-e)))?[\"']?(?:\./?|file:\.)(?:\[([\w\s,.-]*)\])?"
                          r"[\"']?\s*(?:#.*)?$")
FOLDER = re.compile(r"[^@;#]+@ (\.{1,2}/.*?)(?: ;.*)?$"  # lib @ ./lib; or -e ./lib, ./lib[extra]
                    r"|\s*(?:(?:-e|--editable)[\s=]*)?[\"']?(?:file:)?(\.{1,2}/[^\s\"'\[]+|(?<=[\s=])[\w.-]+/?)"
                    r"(?:\[[^\]]*\])?[\"']?\s*(?:#.*)?$")
OWN_FOLDER = re.compile(r"(?:(?:file:/*)?\{root(?::parent)*:(?:uri|real)\}|file:/*\$\{PROJECT_ROOT\})([^\s\"'#;\[]*)")
PRINTABLE = re.compile(r"[ -~]*$")

# The forms of a line that begins with a package's name, by the character after its extras. The rest may be invalid.
BARE, VERSIONED, LOCATED = "bare", "versioned", "located"
FORMS = {"": BARE, ";": BARE, "@": LOCATED, **dict.fromkeys("<>=!~(", VERSIONED)}


class Place(NamedTuple):
    source: str = ""        # the file or setting, for display
    number: int = 0         # of the line; 0 for an item of a setting
    file: str = ""          # the file behind `source`
    is_given: bool = False  # The author is the instructor or the request, and not the project.


@dataclass(frozen=True, eq=False)
class Row:
    """One line with its continuations. Rows are equal if they are written alike, in whichever place."""
    written: str = ""
    text: str = ""  # for messages: one line, without comments, and without the options after a requirement
    place: Place = Place()
    problem: str = ""  # the kind of its rejection (describe_reader.py), if no installer may see it
    words: str = ""    # for the user: on that problem, or else on a part that is ignored

    head: str = ""  # the name and extras as written
    name: str = ""  # normalised. In an invalid line it is the first word, which may be a secret.
    form: str = ""  # one of FORMS, or ""
    extras: Tuple[str, ...] = ()
    is_valid: bool = False  # It is a requirement by PEP 508; otherwise `versions` and `marker` are empty.
    versions: SpecifierSet = SpecifierSet()
    marker: Optional[Marker] = None
    marker_text: str = ""  # as written
    hashes: Tuple[str, ...] = ()

    location: str = ""    # the URL or path, with or without a name before it
    located_name: str = ""  # the package that the line names for `location`, also by #egg=
    folder: str = ""      # the relative folder that it installs
    relative: Optional["Row"] = None  # its form after make_relative(), if that differs
    is_self: bool = False  # It installs the project itself, with `extras`, as `-e .[test]` does.
    index: str = ""       # the index that the package must come from; without a name, an index for all packages

    option: str = ""
    value: str = ""       # of the option, without quotes
    is_include: bool = False  # `value` is a file for -r or -c

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Row) and (self.written, self.index) == (other.written, other.index)

    def __hash__(self) -> int:
        return hash(self.written)

    @functools.cached_property
    def plain_versions(self) -> str:
        return ",".join(sorted(map(str, self.versions)))

    def without_versions(self) -> "Row":
        """Returns a valid requirement with only the name, extras and marker of this one."""
        return Row(self.head, self.head, self.place, head=self.head, name=self.name, form=BARE, extras=self.extras,
                   is_valid=True, marker=self.marker, marker_text=self.marker_text)


Rows = Tuple[Row, ...]


def parse_option(row: Row) -> Row:
    option, written = OPTION.match(row.text).groups()  # type: ignore[union-attr]
    value = written.strip("\"'")
    is_include = option in INCLUDE_OPTIONS and bool(FILE.fullmatch(written))
    row = replace(row, option=option, value=value, is_include=is_include)
    if option in INDEX_OPTIONS and value or option in LINK_OPTIONS and re.match(r"https?://\S+\.html$", value):
        return replace(row, problem="index", words="%s is refused: %s" % (row.text[:200], ALLOW_HINT))
    if option in ("-e", "--editable"):
        return replace(row, problem="source")
    if option in DROPPED:
        return replace(row, words="%s was ignored: %s" % (option, DROPPED[option]))
    if row.text in ("--pre", "--require-hashes"):
        return row
    if option in REFUSED:
        words = "%s is refused: %s" % (row.text[:100], REFUSED[option])
    elif option == "-" and value:
        words = "a line that begins with a dash and a space is refused: this file is not YAML"
    else:  # The value of an unknown option may be a secret.
        words = "%.100s is refused: installer options are not supported" % option
    return replace(row, problem="wrong", words=words)


def parse_requirement(row: Row) -> Row:
    hashes = tuple(sorted({found.lower() for found in HASH.findall(row.text)}))
    text, dropped = BUILD_OPTION.subn("", HASH.sub("", row.text))
    head = HEAD.match(text)
    if head:
        row = replace(row, head=head[1].strip(), name=normalise(head[2]), form=FORMS.get(head[4], ""),
                      extras=tuple(re.findall(r"[\w-]+", normalise(head[3] or ""))))
    is_source = bool(SOURCE.match(text))
    location = text if is_source else text.partition("@")[2] if row.form == LOCATED else ""
    row = replace(row, text=text, hashes=hashes, marker_text=text.partition(";")[2].strip(),
                  location=re.split(r"[\s;]", location.strip())[0],
                  words="options after a requirement were ignored: a wheel is used if there is one" * bool(dropped))
    try:
        found = Requirement(re.sub(r"\s*;\s*$", "", text))
        row = replace(row, is_valid=True, versions=found.specifier, marker=found.marker,
                      problem="" if not found.url else "url" if URL.match(found.url) else "source")
    except INPUT_ERRORS as error:
        reason = getattr(error.__cause__, "message", "")  # The error's own text quotes the line, and so any secret.
        row = replace(row, problem="source" if row.form == LOCATED else "syntax",
                      words="a requirement is not valid%s %s" % (reason and ": " + reason, SYNTAX_HINT))
    if re.search(r"\s--[a-z]", text):
        return replace(row, problem="wrong", words="options after a requirement are not supported")
    return replace(row, problem="source") if is_source else row


@functools.lru_cache(maxsize=None)
def parse_row(written: str) -> Row:
    """Parses a line and its continuations. Any text gives a row."""
    *continued, last = written.split("\n")
    text = "".join(line[:-1] + " " for line in continued) + re.sub(r"(^|\s)#.*", "", last)
    text = text.replace("\t", " ").strip()
    if not text:
        return Row(written)
    own, folder, named = SELF_INSTALL.match(text), FOLDER.match(written), SOURCE_NAME.search(text)
    row = Row(written, text, folder=folder and (folder[1] or folder[2]) or "",
              located_name=normalise(named[1]) if named else "",
              relative=parse_row(make_relative(written)) if len(OWN_FOLDER.findall(written)) == 1 else None)
    row = parse_option(row) if text.startswith("-") else parse_requirement(row)
    if own:
        row = Row(written, text, option=row.option, is_self=True, extras=tuple(re.findall(r"[\w.-]+", own[1] or "")),
                  words="the project itself is not installed; its root is on the path")
    return row if PRINTABLE.match(text) else \
        replace(row, problem="syntax", words="a control character or a letter outside of ASCII " + SYNTAX_HINT)


def parse_lines(lines: Iterable[str]) -> Iterator[Row]:
    """Yields the rows of a file, with their line numbers. It takes no line before it needs it."""
    numbered = enumerate(lines, 1)
    for number, line in numbered:
        parts = [line]
        while parts[-1].endswith("\\") and not re.search(r"(^|\s)#", parts[-1]):
            parts.append(next(numbered, (0, ""))[1])
        yield replace(parse_row("\n".join(parts)), place=Place(number=number))


def parse_items(items: Iterable[str]) -> List[Row]:
    """Parses the items of a setting. Newlines are replaced, so that an item cannot become two lines."""
    return list(parse_lines(item.replace("\n", " ").replace("\r", "") for item in items))


def make_relative(line: str) -> str:
    """Rewrites a folder below the project's root, as Hatch and PDM write it, in the form `./core`."""
    found = OWN_FOLDER.search(line)
    if not found:
        return line
    before = re.sub(r"^\s*-e\s+(?=\S+\s*@)|(?<=@)\s*$", "", line[:found.start()]).replace("@", "@ ")
    return before + name_own_folder(found) + re.sub(r"^#\S*", "", line[found.end():])


def name_own_folder(found: "re.Match[str]") -> str:
    return "./" + "../" * found[0].count(":parent") + found[1].lstrip("/")


def offer_index(url: str) -> List[Row]:
    """Returns the row for an index that a tool's settings name; none unless it is on the web."""
    return [Row(index=url)] if re.fullmatch(r"https?://\S+", url) else []


def join_marker(body: str, marker: str) -> str:
    return body + (marker and " ; " + marker)


def package_names(rows: Iterable[Row]) -> Set[str]:
    return {row.name for row in rows} - {""}


def valid_names(rows: Iterable[Row]) -> Set[str]:
    """Returns the names that a message may show."""
    return {row.name for row in rows if row.is_valid}
