"""Finds out from syntax trees how a project's code reads environment variables.

describe_variables.py uses the result to decide which variables need a value. Each read is first classified by its
behaviour when the variable is not set. This covers os.environ, common settings libraries and the fields of pydantic's
BaseSettings. find_uses() then combines all reads of a variable.
"""
import ast
import re
from typing import Dict, Iterable, Iterator, List, NamedTuple, Optional, Set, Tuple

from describe_project import INPUT_ERRORS

# The kinds of reads. If the variable is not set, a read RAISES, gives NONE, or gives a DEFAULT. A TESTED read is the
# condition of an `if` that continues either way. SETS is not a read: the code gives the variable a value.
RAISES, NONE, TESTED, DEFAULT, SETS = "raises", "none", "asks", "default", "sets"
# Further results of find_uses(): the code cannot do without a NEEDED variable, and a SWITCH decides whether a test is
# skipped.
NEEDED, SWITCH = "needed", "switch"

GETENV_CALL = re.compile(r"(^|\.)(getenv|environ\.get)$")
# Calls of python-decouple, Starlette, django-environ and environs, which raise unless they are given a default.
RAISING_CALL = re.compile(r"(^|\.)(config|env|env\.\w+)$")
HELPER_CALL = re.compile(r"(?i)(^|\.)_?(get|read|required?|must)_?\w*env\w*$|(^|\.)_?env_\w+$")  # require_env("KEY")
# Calls that read a fixed variable if they have no positional argument.
IMPLIED = {"env.db": "DATABASE_URL", "env.db_url": "DATABASE_URL", "dj_database_url.config": "DATABASE_URL",
           "env.dj_db_url": "DATABASE_URL", "env.cache": "CACHE_URL", "env.email": "EMAIL_URL"}
SKIP_CALL = re.compile(r"(^|\.)(skip|skipif|skipIf|skipUnless|skipTest|SkipTest|xfail)$")
SETTINGS_DEPTH = 5  # levels of inheritance below pydantic's BaseSettings that are followed
LINEAGE_MAX = 50


class Read(NamedTuple):
    name: str
    kind: str


class Code:
    """The source texts of a project. A file is parsed only when a search finds one of its words in it."""

    def __init__(self, texts: List[str], conftests: str) -> None:
        self.texts = texts
        self.conftests = conftests  # the joined text of all conftest.py files
        self.parsed: Dict[str, List[ast.AST]] = {}

    def nodes(self, words: Iterable[str], also: str = "") -> Iterator[ast.AST]:
        """Yields the syntax nodes, parents first, of the files that contain the text `also` and one of the `words`."""
        words = list(words)
        for text in self.texts:
            if also in text and any(word in text for word in words):
                if text not in self.parsed:
                    try:
                        self.parsed[text] = list(ast.walk(ast.parse(text)))
                    except INPUT_ERRORS:
                        self.parsed[text] = []
                yield from self.parsed[text]


def find_uses(code: Code, names: Set[str]) -> Dict[str, str]:
    """Returns NEEDED, SWITCH, TESTED or DEFAULT for each of the `names` that the code reads and does not set.

    A variable is NEEDED if any read raises, or if all reads give None. Its use in a skip condition makes it a SWITCH,
    unless a read raises at import time.
    """
    kinds: Dict[str, Set[str]] = {name: set() for name in names}
    words = [*names, *(call for call, name in IMPLIED.items() if name in names)]
    for read in find_reads(code.nodes(words)):
        kinds.get(read.name, set()).add(read.kind)
    needed_on_import = set()
    for field in read_fields(code):
        # FIELD__PART sets a part of a nested field.
        for name in (name for name in names if (name.upper() + "__").startswith(field.name + "__")):
            kinds[name].add(field.kind)
            if field.kind == RAISES:
                needed_on_import.add(name)
    needed_on_import.update(read.name for module in code.nodes(words) if isinstance(module, ast.Module)
                            for line in module.body if isinstance(line, ast.Assign)
                            for read in find_reads(ast.walk(line)) if read.kind == RAISES)
    uses = {name: NEEDED if RAISES in found or found == {NONE} else DEFAULT if DEFAULT in found else TESTED
            for name, found in kinds.items() if found and SETS not in found}
    return {**uses, **dict.fromkeys(skip_switches(code, set(uses) - needed_on_import), SWITCH)}


def dotted_name(node: Optional[ast.AST]) -> str:
    """Returns the name of an expression such as `os.getenv`. For `f().a.b` it is ".a.b"."""
    names = []
    while isinstance(node, ast.Attribute):
        names.append(node.attr)
        node = node.value
    return ".".join([getattr(node, "id", "")] + names[::-1])


def text_of(node: Optional[ast.AST]) -> str:
    """Returns the value of a string constant, or "" for any other node."""
    if type(node).__name__ == "Index":  # Python 3.8
        node = getattr(node, "value")  # noqa: B009
    return node.value if isinstance(node, ast.Constant) and isinstance(node.value, str) else ""


def find_reads(nodes: Iterable[ast.AST]) -> Iterator[Read]:
    """Yields the reads of variables among `nodes`, in which parents must precede their children."""
    kinds: Dict[ast.AST, str] = {}  # the kind that an enclosing `or` or `if` gives to a read that returns None
    for node in nodes:
        if isinstance(node, ast.BoolOp) and isinstance(node.op, ast.Or):
            kinds.update((value, DEFAULT) for value in node.values[:-1] if value not in kinds)
        elif isinstance(node, (ast.If, ast.IfExp)):
            aborts = any(isinstance(part, ast.Raise) or last_name(part) == "exit"
                         for line in (node.body if isinstance(node, ast.If) else []) for part in ast.walk(line))
            kinds.update(dict.fromkeys(ast.walk(node.test), NONE if aborts else TESTED))
        elif isinstance(node, ast.Call):
            read = read_of_call(node)
            if read:
                yield Read(read.name, kinds.get(node, NONE)) if read.kind == NONE else read
        elif isinstance(node, ast.Subscript) and dotted_name(node.value).endswith("environ"):
            if isinstance(node.ctx, ast.Load):
                yield Read(text_of(node.slice), RAISES)
        elif isinstance(node, ast.Compare) and dotted_name(node.comparators[0]).endswith("environ"):
            yield Read(text_of(node.left), kinds.get(node, NONE))


def read_of_call(call: ast.Call) -> Optional[Read]:
    function = dotted_name(call.func)
    name = text_of(call.args[0]) if call.args else IMPLIED.get(function)
    if not name:
        return None
    default = next(iter(call.args[1:] + [word.value for word in call.keywords if word.arg == "default"]), None)
    if function.endswith("environ.setdefault"):
        return Read(name, SETS)
    if GETENV_CALL.search(function) or HELPER_CALL.search(function):
        is_none = default is None or isinstance(default, ast.Constant) and default.value is None
        return Read(name, NONE if is_none else DEFAULT)
    if RAISING_CALL.search(function):
        return Read(name, DEFAULT if default else RAISES)
    return None


# ---------------------------------------------------------------- skip conditions

def skip_switches(code: Code, names: Set[str]) -> Set[str]:
    """Returns the `names` whose absence a skip condition may test, directly or through a Python variable or
    function."""
    def optional_reads(node: ast.AST) -> Set[str]:
        return {read.name for read in find_reads(ast.walk(node)) if read.kind in (NONE, TESTED, DEFAULT)} & names

    def variables_in(node: ast.AST) -> Set[str]:
        used = [part for part in ast.walk(node) if isinstance(part, (ast.Name, ast.Attribute))]
        # `URL.startswith("sqlite")` takes for granted that there is a value.
        present = {part.value for part in used if isinstance(part, ast.Attribute)}
        return optional_reads(node).union(*(holders.get(last_name(part), ()) for part in used if part not in present))

    holders: Dict[str, Set[str]] = {}
    if not names or not any("skip" in text.lower() or "xfail" in text for text in code.texts):
        return set()
    for node in code.nodes(names):
        for holder, value in bindings(node):
            holders.setdefault(holder, set()).update(variables_in(value))
    words = [*names, *(holder for holder, found in holders.items() if found)]
    return {name for also in ("kip", "xfail") for node in code.nodes(words, also)
            for condition in skip_conditions(node) for name in variables_in(condition)}


def last_name(node: ast.AST) -> str:
    return dotted_name(node).rpartition(".")[2]


def bindings(node: ast.AST) -> List[Tuple[str, ast.AST]]:
    """Returns (name, value) for each name that an assignment binds. A function is bound to its return statements."""
    if isinstance(node, ast.Assign):
        return [(last_name(target), node.value) for target in node.targets if last_name(target)]
    if isinstance(node, (ast.AnnAssign, ast.NamedExpr)) and node.value:
        return [(last_name(node.target), node.value)]
    if isinstance(node, ast.FunctionDef):
        return [(node.name, line) for line in node.body if isinstance(line, ast.Return)]
    return []


def is_skip(node: ast.AST) -> bool:
    return bool(SKIP_CALL.search(dotted_name(node.func if isinstance(node, ast.Call) else node)))


def skip_conditions(node: ast.AST) -> List[ast.expr]:
    if isinstance(node, ast.Call) and is_skip(node):
        return node.args[:1] + [word.value for word in node.keywords if word.arg == "condition"]
    if isinstance(node, ast.If):
        # A hook may add a mark that it made before: `item.add_marker(skip_live)`.
        parts = [part for line in node.body + node.orelse for part in ast.walk(line)]
        if any(is_skip(part) or last_name(part) == "add_marker" for part in parts):
            return [node.test]
    return []


# ---------------------------------------------------------------- pydantic

class Field(NamedTuple):
    aliases: List[str]
    kind: str


def read_fields(code: Code) -> Iterator[Read]:
    """Yields the variables, in upper case, of the BaseSettings fields that have no default.

    A field with the default None is included only if a conftest.py uses it, because other tests may expect that None.
    """
    prefixes = {"BaseSettings": ""}  # the env_prefix of each class
    inherited: Dict[str, Dict[str, Field]] = {}  # the fields of each class, with the inherited ones
    bases = ["BaseSettings"]
    for _ in range(SETTINGS_DEPTH):
        classes = [(node, last_name(base)) for node in code.nodes([word for base in bases for word in (
            base + ")", base + ",", base + "\n")], "class ") if isinstance(node, ast.ClassDef)
            for base in node.bases if last_name(base) in bases]
        for node, base in classes:
            prefix, fields = prefixes[base], inherited.get(base, {})
            for each in reversed(list_lineage(code, node)):
                prefix, fields = env_prefix(each, prefix), merge_fields(fields, each)
            prefixes[node.name], inherited[node.name] = prefix, fields
            for name, field in fields.items():
                if field.kind == RAISES or re.search(r"\.%s\b(?!\s*=[^=])" % name, code.conftests):
                    yield from (Read(alias.upper(), field.kind) for alias in field.aliases or [prefix + name])
        bases = [node.name for node, _ in classes]


def list_lineage(code: Code, settings: ast.ClassDef) -> List[ast.ClassDef]:
    """Returns a class and those of its ancestors that the project defines, the nearest first."""
    found = [settings]
    for child in found:  # The loop appends the bases of each class.
        for name in map(last_name, child.bases if len(found) < LINEAGE_MAX else ()):
            found += [node for node in code.nodes(["class " + name]) if isinstance(node, ast.ClassDef) and
                      node.name == name and node not in found][:1]
    return found


def env_prefix(settings: ast.ClassDef, default: str) -> str:
    """Returns the env_prefix of a settings class, which may be a keyword, a key of `model_config`, or an attribute of
    the class `Config`."""
    for node in ast.walk(settings):
        pairs = [(node.arg or "", node.value)] if isinstance(node, ast.keyword) else \
            list(zip(map(text_of, node.keys), node.values)) if isinstance(node, ast.Dict) else bindings(node)
        for key, value in pairs:
            if key == "env_prefix":
                return text_of(value)
    return default


def merge_fields(inherited: Dict[str, Field], settings: ast.ClassDef) -> Dict[str, Field]:
    """Returns the own and inherited fields of a settings class that have no default, or the default None."""
    fields = dict(inherited)
    for line in settings.body:
        if isinstance(line, ast.AnnAssign):
            name, value = last_name(line.target), line.value
            fields.pop(name, None)
            words = {word.arg: word.value for word in getattr(value, "keywords", [])}
            if isinstance(value, ast.Call) and last_name(value.func) == "Field":
                value = next(iter(value.args), None) or words.get("default") or words.get("default_factory")
            default = ... if value is None else value.value if isinstance(value, ast.Constant) else value
            if default is ... or default is None:
                alias = words.get("validation_alias") or words.get("alias") or words.get("env")
                aliases = list(filter(None, map(text_of, ast.walk(alias)))) if alias else []
                fields[name] = Field(aliases, NONE if default is None else RAISES)
    return fields
