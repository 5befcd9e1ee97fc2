"""Safe access to the files of an uploaded project, on which the other describe_* modules build.

The files are untrusted. Reads are limited in size and never leave the upload. A file that cannot be parsed causes a
note for the user, and not an exception. setup.py is parsed, but never run.
"""
import ast
import configparser
import contextlib
import functools
import glob
import importlib.util
import os
import re
import stat
from typing import Any, Callable, Dict, List, Optional, Sequence, Set, TypeVar

from describe_places import find_repository_top

try:
    import tomllib
except ImportError:
    try:
        import tomli as tomllib  # type: ignore[import-not-found,no-redef]
    except ImportError:
        tomllib = None  # type: ignore[assignment]

FILE_MAX = 1 << 20
LIST_MAX = 8 << 20  # bytes of a .txt or .lock file, which may list the hash of every wheel
LINES_MAX = 10000
LEFT_OUT, INCOMPLETE, FAILED = 1, 2, 3  # the kinds of repairs, as in proto/base/repair.h
NOTES_MAX = 40
TEXT_MAX = 500
TOP = "{testmesh:root}"  # In variables, the harness replaces this by the path of the upload.
NAMES_SHOWN = 5
# A table for str.translate(): Unicode spaces, which installers reject, and zero-width characters.
INVISIBLE_CHARACTERS = {0xa0: " ", 0x2007: " ", 0x202f: " ", 0x3000: " ", 0x200b: None, 0x200c: None, 0x200d: None,
                        0x2060: None, 0xfeff: None}
# The exceptions that malformed project files can cause.
INPUT_ERRORS = (OSError, ValueError, TypeError, KeyError, AttributeError, IndexError, RecursionError,
                MemoryError, SyntaxError, configparser.Error)

Record = TypeVar("Record")
Item = TypeVar("Item")


def read_once(read: Callable[["Project"], Record]) -> Callable[["Project"], Record]:
    """Decorates the reader of a source, so that it runs once for each project. Callers must not change its result."""
    @functools.wraps(read)
    def recall(project: "Project") -> Record:
        if read not in project.records:
            project.records[read] = read(project)
        return project.records[read]

    return recall


class Project:
    """A project's folder, with a cache of its files and the state that is gathered while it is described."""

    def __init__(self, top: str, folder: str = "", is_url: bool = False) -> None:
        """`top` is the upload, and `folder` the project's path in it. Files above the project are read as "../NAME".
        `is_url`: it was sent as the URL of a repository."""
        self.is_url = is_url
        self.top = os.path.realpath(top)
        self.folder = folder
        self.root = os.path.join(self.top, folder) if folder else self.top
        # The prefixes "", "../", "../../" and so on, from the project's folder up to the top.
        self.ancestors = ["../" * count for count in range(folder.count("/") + 2 if folder else 1)]
        # For a link to a folder: the repository's top, and the further prefixes up to there. Otherwise `top` and [].
        self.repository = find_repository_top(self.top)
        depth = self.top[len(self.repository):].count("/")
        self.above = [self.ancestors[-1] + "../" * (count + 1) for count in range(depth)]
        self.lender = ""  # the prefix in `above` whose list of packages the project takes, if it has none
        self.notes: List[str] = []
        self.facts: List[str] = []  # like notes, but they cannot explain a result; the recipe shows them
        self.repairs: Dict[str, Any] = {}  # the description's key "repair", once there is one
        self.includes: Dict[str, Set[str]] = {}  # the files that each list of packages has read with -r, -c or -e
        self.ini_files: List[Dict[str, Any]] = []  # every testmesh.ini of the upload, parsed (describe_settings.py)
        self.is_primary = False    # It is being described, and is no mere source of packages, as a local package is.
        self.is_as_author = False  # as in Request; set only for the folder that is described
        self.demotes_tests_require = False  # see describe_tests_require.py
        # The answers of tox, uv and the build backend, and the questions to them that are still open, by key.
        self.answers: Dict[str, Dict[str, Any]] = {}
        self.questions: Dict[str, Dict[str, Any]] = {}
        self.metadata: Dict[str, Any] = {}  # computed metadata, from PKG-INFO or the build backend
        self.tag: Dict[str, str] = {}  # the "tag" and "version" of the commit, if it is tagged with a version
        self.unneeded: Set[str] = set()  # development packages that are left out of all requirement lists
        self.texts: Dict[str, Optional[str]] = {}
        self.records: Dict[Callable[..., Any], Any] = {}  # the results of the read_once() readers
        self.pyproject = self.toml("pyproject.toml") or {}
        self.setup_cfg = self.ini("setup.cfg")
        self.setup_py = read_setup_py(self)

    def enter(self, path: str) -> "Project":
        """Returns another folder of the repository as a project, which shares this one's notes and `is_primary`."""
        other = Project(os.path.join(self.root, path), is_url=self.is_url)
        other.repository, other.notes, other.facts = self.repository, self.notes, self.facts
        other.is_primary = self.is_primary
        return other

    @property
    def lineage(self) -> List[str]:
        """The prefixes of the folders whose workflows, services and variables apply."""
        return self.ancestors + (self.above if self.is_as_author else [])

    def uv_lock(self) -> Optional[str]:
        """Returns the path of uv.lock. A workspace has one lock, above its members."""
        path = find_workspace(self) + "uv.lock"
        return self.nearest("uv.lock") or (path if self.exists(path) else None)

    def note(self, text: str) -> None:
        """Adds a remark for the user, once. A long one loses its middle, because its reason is at the end."""
        text = text if len(text) <= TEXT_MAX else type(text)(text[:TEXT_MAX // 3] + "…" + text[-(TEXT_MAX * 2 // 3):])
        if text in self.notes:
            return
        if len(self.notes) >= NOTES_MAX:  # The first and the last ones stay.
            self.notes[NOTES_MAX // 2:NOTES_MAX // 2 + 2] = ["further notes are left out here: the limit is %d" %
                                                             NOTES_MAX]
        self.notes.append(text)

    def repair(self, kind: int, text: str) -> None:
        """Records that the tests will not run as the project declares. The first of the gravest kind counts."""
        if not self.repairs or kind > self.repairs["repair"]["kind"]:
            self.repairs["repair"] = {"kind": kind, "text": text}

    def first(self, items: Sequence[Item], limit: int, what: str) -> List[Item]:
        """Returns at most `limit` items. If there are more, a note says so."""
        if len(items) > limit:
            self.note("only the first %d of %d %s are used, which is the limit" % (limit, len(items), what))
        return list(items[:limit])

    def remedy(self, in_file: str, for_url: str = "") -> str:
        """Chooses the end of a note. The sender of a URL cannot change a file."""
        return for_url if self.is_url else in_file

    def explain_computed(self, keyword: str) -> str:
        return "setup.py computes %s, and testmesh does not run it" % keyword + \
            self.remedy("; list the packages in a requirements-test.txt")

    def locate_item(self, item: str, source: str) -> str:
        """Returns the file and line of an item of the setting `source`, or `source` if the item is not found. The
        parsers keep no line numbers, so this searches the files that were read, and those of a local package whose
        folder begins `source`. Without the item's exact text, it looks for a key of Poetry's or Pipenv's tables."""
        local = [os.path.join(source.partition(" ")[0], name) for name in ("pyproject.toml", "setup.cfg", "setup.py")]
        names = [name for name in dict.fromkeys([*self.texts, "testmesh.ini", *local])
                 if not name.endswith((".py", ".lock")) or os.path.basename(name) == "setup.py"]
        key, *values = re.findall(r"[\w.-]+", item.partition(";")[0]) or [item]
        exact = r"(?<![\w.-])%s\s*(?:[\"';#]|$)" % re.escape(item)
        in_table = r"^\s*[\"']?%s[\"']?\s*=" % re.escape(key) + "".join("(?=.*%s)" % re.escape(each) for each in values)
        for pattern in exact, in_table:
            places = ["%s line %d" % (name, number) for name in names
                      for number, line in enumerate((self.read(name) or "").split("\n"), 1)
                      if key in line and not line.lstrip().startswith("#") and
                      re.search(pattern, line.replace('\\"', '"'))]
            if places:
                return " or ".join(places[:3])
        return source

    def resolve(self, name: object) -> Optional[str]:
        """Returns the real path for a name that is relative to the project, or None if it leads out of the upload."""
        if not isinstance(name, str) or not name or "\0" in name or os.path.isabs(name):
            return None
        try:
            path = os.path.realpath(os.path.join(self.root, name))
        except INPUT_ERRORS:
            return None
        return path if path.startswith(self.repository + os.sep) else None

    def read(self, name: str) -> Optional[str]:
        """Returns the text of a file, or None if it is missing or cannot be read. The result is cached."""
        if name in self.texts:
            return self.texts[name]
        text = self.texts[name] = self.read_uncached(name)
        return text

    def read_uncached(self, name: str) -> Optional[str]:
        path = self.resolve(name)
        if path is None:
            if os.path.lexists(os.path.join(self.root, name)):
                self.note("%s is a link that leads out of the project, so it was not read" % name)
            return None
        try:
            fd = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC)
        except INPUT_ERRORS:
            return None
        if not stat.S_ISREG(os.fstat(fd).st_mode):
            os.close(fd)
            return None
        with os.fdopen(fd, "rb") as file:
            limit = LIST_MAX if name.lower().endswith((".txt", ".lock")) else FILE_MAX
            data = file.read(limit + 1)
        if len(data) > limit:
            self.note("%s is larger than %d MiB, so it was not read" % (name, limit >> 20))
            return None
        if name.endswith(".py") and b"\0" not in data:  # Source may declare its encoding.
            with contextlib.suppress(SyntaxError, UnicodeError, LookupError):
                return importlib.util.decode_source(data)
        return decode(data).replace("\r\n", "\n").replace("\r", "\n")

    def toml(self, name: str) -> Optional[Dict[str, Any]]:
        """Returns a parsed TOML file, or None if it is missing or invalid."""
        text = self.read(name)
        if text is None:
            return None
        if tomllib is None:
            self.note("%s was not read because this Python has no TOML reader (3.11 has one)" % name)
            return None
        try:
            return tomllib.loads(text)
        except INPUT_ERRORS as error:
            self.note("%s is not valid TOML: %s" % (name, error))
            return None

    def ini(self, name: str) -> Optional[Dict[str, Dict[str, Any]]]:
        """Returns the sections of an INI file, or None if it is missing or invalid."""
        text = self.read(name)
        if text is None:
            return None
        parser = configparser.RawConfigParser(strict=False, allow_no_value=True, delimiters=("=", ":"),
                                              comment_prefixes=("#", ";"))
        parser.optionxform = str  # type: ignore[assignment,method-assign]
        try:
            parser.read_string(text)
        except INPUT_ERRORS as error:
            self.note("%s could not be read: %s" % (name, str(error).split("\n")[0]))
            return None
        return {section: dict(parser.items(section)) for section in parser.sections()}

    def exists(self, name: str) -> bool:
        # Most names are absent, which one system call shows. resolve() needs one for each folder of the path.
        if isinstance(name, str) and ".." not in name and not os.path.lexists(self.root + "/" + name.partition("/")[0]):
            return False
        path = self.resolve(name)
        return path is not None and os.path.isfile(path)

    def nearest(self, name: str) -> Optional[str]:
        """Returns the path of the file `name` in the project's folder, or else in the nearest folder above it."""
        return next((up + name for up in self.ancestors if self.exists(up + name)), None)

    def find(self, name: str) -> Optional[str]:
        """Looks up a file without regard to case. Returns its actual name, or None. U+FFFD matches any character, so
        that the stored testmesh.ini of an assignment finds its lists even if it is in a code page."""
        if self.exists(name):
            return name
        place = ""
        for part in name.split("/"):
            try:
                names = sorted(os.listdir(os.path.join(self.root, place))) + [".."]
            except OSError:
                return None
            found = next((other for other in names if other.lower() == part.lower() or "\ufffd" in part and
                          re.fullmatch(re.escape(part).replace("\ufffd", "."), other, re.I)), None)
            if found is None:
                return None
            place = os.path.join(place, found)
        return place if self.exists(place) else None


def list_members(project: Project) -> List[str]:
    """Returns the unchecked, absolute paths of the members of the uv workspace whose root is the project."""
    def expand(key: str) -> List[str]:
        patterns = strings(table(project.pyproject, "tool", "uv", "workspace").get(key))
        return [os.path.normpath(path) for pattern in patterns
                if not os.path.isabs(pattern) and ".." not in pattern.split("/")
                for path in sorted(glob.iglob(os.path.join(glob.escape(project.root), pattern)))]

    excluded = set(expand("exclude"))
    return [path for path in expand("members") if path not in excluded]


@read_once
def find_workspace(project: Project) -> str:
    """Returns the prefix in `above` of the workspace that lists the project; "" if there is none."""
    return next((up for up in project.above if project.root in list_members(project.enter(up))), "")


def abbreviate_list(names: List[str]) -> str:
    more = len(names) - NAMES_SHOWN
    return ", ".join(names[:NAMES_SHOWN]) + (" and %d more" % more if more > 0 else "")


def decode(data: bytes) -> str:
    """Decodes UTF-8, or UTF-16 with a byte order mark, as PowerShell's `pip freeze > requirements.txt` writes it.
    Zeros are dropped, because its `>>` appends UTF-16 to any text. Other shells append ASCII to its files."""
    plain = re.sub(rb"\xff\xfe|\0", b"", data)
    if re.fullmatch(rb"[\t-\r -~]*", plain) and re.search(rb"(?<!\0)\n(?!\0)", data):
        return plain.decode()
    head, end, tail = data.rpartition(b"\r\0\n\0")
    if data.startswith(b"\xff\xfe") and end and re.fullmatch(rb"[\t-~]+", tail):
        return decode(head + end) + tail.decode()
    if data[:2] in (b"\xff\xfe", b"\xfe\xff"):
        return data.decode("utf-16", "replace").replace("\0", "")
    data = re.sub(rb"(?<![\x80-\xff])\xa0+", b" ", data)  # a no-break space in every code page of Windows
    return data.decode("utf-8-sig", "replace").replace("\0", "")


def table(value: object, *keys: str) -> Dict[str, Any]:
    """Returns the nested dictionary value[key][key]..., or {} if any level is missing or is not a dictionary."""
    for key in keys:
        value = value.get(key) if isinstance(value, dict) else None
    return value if isinstance(value, dict) else {}


def strings(value: object) -> List[str]:
    """Returns the non-empty strings of a list, or lines of a text, stripped; [] for any other value."""
    if isinstance(value, str):
        value = value.splitlines()
    if not isinstance(value, (list, tuple)):
        return []
    return [item.strip() for item in value if isinstance(item, str) and item.strip()]


def text_or_none(value: object) -> Optional[str]:
    return value if isinstance(value, str) and value.strip() else None


def normalise(name: str) -> str:
    """Returns the normal form of a package name (PEP 503)."""
    return re.sub(r"[-_.]+", "-", name).lower()


# ---------------------------------------------------------------- setup.py, never run

def evaluate_literal(node: ast.expr, names: Dict[str, ast.expr], depth: int = 0) -> Any:
    """Evaluates an expression that consists of constants, the variables in `names`, `+`, and conversions such as
    list(). Raises ValueError for any other expression."""
    if depth > 20:
        raise ValueError("too deep")
    if isinstance(node, ast.Name):
        if node.id not in names:
            raise ValueError(node.id)
        others = {key: value for key, value in names.items() if key != node.id}
        return evaluate_literal(names[node.id], others, depth + 1)
    if isinstance(node, ast.BinOp) and isinstance(node.op, ast.Add):
        return evaluate_literal(node.left, names, depth + 1) + evaluate_literal(node.right, names, depth + 1)
    if isinstance(node, (ast.List, ast.Tuple, ast.Set)):
        return [evaluate_literal(item, names, depth + 1) for item in node.elts]
    if isinstance(node, ast.Dict):
        return {evaluate_literal(key, names, depth + 1): evaluate_literal(value, names, depth + 1)
                for key, value in zip(node.keys, node.values) if key is not None}
    if isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and \
            node.func.id in ("list", "tuple", "sorted", "dict", "set"):
        if node.func.id == "dict" and not node.args:
            return {keyword.arg: evaluate_literal(keyword.value, names, depth + 1)
                    for keyword in node.keywords if keyword.arg}
        return evaluate_literal(node.args[0], names, depth + 1)
    return ast.literal_eval(node)


def read_setup_py(project: Project) -> Optional[Dict[str, Any]]:
    """Returns the SETUP_KEYWORDS arguments of setup() that are constants; None if there is no setup.py."""
    text = project.read("setup.py")
    if text is None:
        return None
    try:
        tree = ast.parse(text)
    except INPUT_ERRORS as error:
        project.note("setup.py could not be read: %s" % error)
        return {}
    names = {}
    for line in tree.body:
        if isinstance(line, ast.Assign) and len(line.targets) == 1 and \
                isinstance(line.targets[0], ast.Name):
            names[line.targets[0].id] = line.value
    found: Dict[str, Any] = {}
    for node in ast.walk(tree):
        if not isinstance(node, ast.Call):
            continue
        called = node.func.attr if isinstance(node.func, ast.Attribute) else getattr(node.func, "id", "")
        if called != "setup":
            continue
        for keyword in node.keywords:
            store_keyword(project, keyword, names, found)
    return found


SETUP_KEYWORDS = ("name", "version", "entry_points", "install_requires", "tests_require", "extras_require",
                  "python_requires", "package_dir")


def store_keyword(project: Project, keyword: ast.keyword, names: Dict[str, ast.expr], found: Dict[str, Any]) -> None:
    if keyword.arg is None:  # setup(**settings)
        try:
            more = evaluate_literal(keyword.value, names)
        except INPUT_ERRORS:
            return
        if isinstance(more, dict):
            found.update((key, value) for key, value in more.items() if key in SETUP_KEYWORDS)
    elif keyword.arg in SETUP_KEYWORDS:
        try:
            found[keyword.arg] = evaluate_literal(keyword.value, names)
        except INPUT_ERRORS:
            if keyword.arg.endswith(("require", "requires")):
                project.note(project.explain_computed(keyword.arg))
