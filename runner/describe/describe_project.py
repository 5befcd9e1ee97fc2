"""A project's files, read within bounds: a part of describe.py."""
import ast
import configparser
import os
import re
import stat
from typing import Any, Dict, List, Optional, Set

from describe_document import document_text

try:
    import tomllib
except ImportError:
    try:
        import tomli as tomllib  # type: ignore[import-not-found,no-redef]
    except ImportError:
        tomllib = None  # type: ignore[assignment]

FILE_MAX = 1 << 20
LIST_MAX = 8 << 20  # requirements with the hashes of all their files
LINES_MAX = 10000
NOTES_MAX = 40
TEXT_MAX = 500
COMPUTED_NOTE = "setup.py computes %s, and testmesh does not run it; list the packages in a requirements-test.txt"
# Blanks that are none for an installer, and characters that nobody sees.
INVISIBLE_CHARACTERS = {0xa0: " ", 0x2007: " ", 0x202f: " ", 0x3000: " ", 0x200b: None, 0x200c: None, 0x200d: None,
                        0x2060: None, 0xfeff: None}
INPUT_ERRORS = (OSError, ValueError, TypeError, KeyError, AttributeError, IndexError, RecursionError,
                MemoryError, SyntaxError, configparser.Error)


class Project:
    """A tree that is read within bounds, and the notes made on the way."""

    def __init__(self, top: str, folder: str = "") -> None:
        """`folder` is the project's place in the upload `top`. Files above it are read as "../NAME"."""
        self.top = os.path.realpath(top)
        self.folder = folder
        self.root = os.path.join(self.top, folder) if folder else self.top
        self.ancestors = ["../" * count for count in range(folder.count("/") + 2 if folder else 1)]  # up to the top
        self.notes: List[str] = []
        self.ini_files: List[Dict[str, Any]] = []  # every testmesh.ini of the upload, parsed (describe_settings.py)
        self.has_recipes = False  # as in describe_request.py; set only for the folder that is described
        self.answers: Dict[str, Dict[str, Any]] = {}  # these two by key, see describe_questions.py
        self.questions: Dict[str, Dict[str, Any]] = {}
        self.metadata: Dict[str, Any] = {}  # see describe_backend.py
        self.tag: Dict[str, str] = {}  # see choose_tag() in describe_build.py
        self.unneeded: Set[str] = set()  # packages for developers that no list takes
        self.texts: Dict[str, Optional[str]] = {}
        self.pyproject = self.toml("pyproject.toml") or {}
        self.setup_cfg = self.ini("setup.cfg")
        self.setup_py = read_setup_py(self)

    def note(self, text: str) -> None:
        text = text[:TEXT_MAX]
        if text not in self.notes and len(self.notes) < NOTES_MAX:
            self.notes.append(text)

    def resolve(self, name: object) -> Optional[str]:
        """The real path of a file of the project, or None for one outside of it."""
        if not isinstance(name, str) or not name or "\0" in name or os.path.isabs(name):
            return None
        try:
            path = os.path.realpath(os.path.join(self.root, name))
        except INPUT_ERRORS:
            return None
        return path if path.startswith(self.top + os.sep) else None

    def read(self, name: str) -> Optional[str]:
        """The text of a file, or None where there is none that can be read."""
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
        with os.fdopen(fd, "rb") as file:
            info = os.fstat(fd)
            if not stat.S_ISREG(info.st_mode):
                return None
            limit = LIST_MAX if name.lower().endswith((".txt", ".lock")) else FILE_MAX
            data = file.read(limit + 1)
        if len(data) > limit:
            self.note("%s is larger than %d MiB, so it was not read" % (name, limit >> 20))
            return None
        document = document_text(data)
        if document:
            kind, _, text = document.partition("\n")
            self.note("%s is %s; its text was used, although pip accepts only plain text" % (name, kind))
            return text
        return decode(data).replace("\r\n", "\n").replace("\r", "\n")

    def toml(self, name: str) -> Optional[Dict[str, Any]]:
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
        parser = configparser.RawConfigParser(strict=False, allow_no_value=True, delimiters=("=", ":"),
                                              comment_prefixes=("#", ";"))
        parser.optionxform = str  # type: ignore[assignment,method-assign]
        text = self.read(name)
        if text is None:
            return None
        try:
            parser.read_string(text)
        except INPUT_ERRORS as error:
            self.note("%s could not be read: %s" % (name, str(error).split("\n")[0]))
            return None
        return {section: dict(parser.items(section)) for section in parser.sections()}

    def exists(self, name: str) -> bool:
        path = self.resolve(name)
        return path is not None and os.path.isfile(path)

    def nearest(self, name: str) -> Optional[str]:
        """The file of that name in the project's folder, or else in the nearest folder above it."""
        return next((up + name for up in self.ancestors if self.exists(up + name)), None)

    def find(self, name: str) -> Optional[str]:
        """A file as it is really called, where only the letter case differs; None for none."""
        if self.exists(name):
            return name
        place = ""
        for part in name.split("/"):
            try:
                names = sorted(os.listdir(os.path.join(self.root, place))) + [".."]
            except OSError:
                return None
            found = next((other for other in names if other.lower() == part.lower()), None)
            if found is None:
                return None
            place = os.path.join(place, found)
        return place if self.exists(place) else None


def decode(data: bytes) -> str:
    """PowerShell's `pip freeze > requirements.txt` writes UTF-16, and its `>>` adds that to other text."""
    plain = data.replace(b"\xff\xfe", b"").replace(b"\0", b"")
    if len(plain) < len(data) and plain.isascii():
        return plain.decode("ascii")
    for mark, encoding in ((b"\xef\xbb\xbf", "utf-8-sig"), (b"\xff\xfe", "utf-16"),
                           (b"\xfe\xff", "utf-16")):
        if data.startswith(mark):
            return data.decode(encoding, "replace")
    try:
        return data.decode("utf-8")
    except UnicodeDecodeError:
        return data.decode("latin-1")


def table(value: object, *keys: str) -> Dict[str, Any]:
    """A nested table of parsed TOML, {} where anything on the way is something else."""
    for key in keys:
        value = value.get(key) if isinstance(value, dict) else None
    return value if isinstance(value, dict) else {}


def strings(value: object) -> List[str]:
    """The strings of a list, or the lines of a text."""
    if isinstance(value, str):
        value = value.splitlines()
    if not isinstance(value, (list, tuple)):
        return []
    return [item.strip() for item in value if isinstance(item, str) and item.strip()]


def text_or_none(value: object) -> Optional[str]:
    return value if isinstance(value, str) and value.strip() else None


def normalise(name: str) -> str:
    return re.sub(r"[-_.]+", "-", name).lower()


# ---------------------------------------------------------------- setup.py, never run

def evaluate_literal(node: ast.expr, names: Dict[str, ast.expr], depth: int = 0) -> Any:
    """The value of an expression made of constants, of names bound to such, of + and of calls
    that change nothing here; raises ValueError for any other."""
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
    """The keywords of setup(…) that can be known without running it."""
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
                project.note(COMPUTED_NOTE % keyword.arg)
