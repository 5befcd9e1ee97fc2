"""Splits Python test modules into a visible part, whose files lack the hidden tests, and a hidden part.

A student's code could otherwise read a hidden test and put it into the message of a visible one. At the upload, the
formats `gradescope` and `hidden_tests` call split_modules(). It blanks the hidden tests, and the helpers that only they
use, out of the files that projects get. The original files are restored only for jobs that run hidden tests. A test
that cannot be removed safely stays, and the instructor gets a warning.
"""
from __future__ import annotations

import ast
import io
import re
import tokenize
from collections import Counter
from typing import Any, Callable, Container, Iterable, Iterator, Mapping, Sequence

from . import AFTER_PUBLISHED, HIDDEN, NO_MESSAGES, VISIBLE, Found, Module, Test
from ._python import FUNCTIONS, Entry, Suite, name_parts, has_load_tests
from ._shell import abbreviate_list

# A sort key for visibilities, from the least to the most restrictive.
STRICTNESS = (VISIBLE, NO_MESSAGES, AFTER_PUBLISHED, HIDDEN).index
CALLED_BY_RUNNERS = re.compile(r"(set_?up|tear_?down|pytest|load_tests|test|__)", re.IGNORECASE)


def find_visibility(rows: Mapping[str, str], path: str, name: str = "") -> str | None:
    """Returns the strictest visibility that the `rows` of [hidden] give the test `name`, or without a name the whole
    module; None if no row matches. The matching must agree with doc_names_test() in C."""
    found = []
    for row, visibility in rows.items():
        file, _, function = row.partition("::") if re.match(r"[^:]*\.py(::|$)", row) else (path, "", row)
        if ("/" + path).endswith("/" + file) and (not function or "::%s::" % function in "::%s::" % name):
            found.append(visibility)
    return max(found, key=STRICTNESS, default=None)


def split_modules(suite: Suite, paths: Sequence[str], describe: Callable[[Entry], Test], default: str = VISIBLE,
                  run: str = "") -> Found:
    """Splits the modules at `paths`, and returns a Found with only `modules`, `written` and `warnings`.

    `describe` gives a test its points and visibility, and `default` is the visibility of a module without recognisable
    tests. [hidden] in testmesh.ini wins over both. If `run` is not empty, all parts share one process of that name.
    """
    rows = suite.tree.hidden
    modules: list[Module] = []
    hidden: list[Entry] = []  # the tests that run in hidden modules and parts
    shown: list[Entry] = []   # the tests that run in visible ones
    exposed: set[str] = set()
    fully_hidden = set()
    for path in paths:
        tests = {entry: describe(entry) for entry in suite.list_tests(path)}
        tests = {entry: test._replace(visibility=find_visibility(rows, path, entry.name) or test.visibility)
                 for entry, test in tests.items()}
        visibility = find_visibility(rows, path) or least_strict(tests.values(), default)
        separated = list(tests) if visibility != VISIBLE else [
            entry for entry, test in tests.items()
            if test.visibility != VISIBLE and entry.is_certain and (run or not shares_state(entry))]
        hidden += separated
        shown += [entry for entry in tests if entry not in separated]
        exposed.update(entry.name for entry in tests if entry not in separated and tests[entry].visibility != VISIBLE)
        hidden_part = [tests.pop(entry) for entry in separated if visibility == VISIBLE]
        modules.append(Module(path, [test for entry, test in tests.items() if entry.is_certain],
                              visibility=visibility, is_ordinary=True, run=run))
        if hidden_part:
            modules.append(Module(path, hidden_part, visibility=least_strict(hidden_part, HIDDEN), is_ordinary=True,
                                  replays=not run, run=run))
        if visibility != VISIBLE:
            fully_hidden.add(path)

    # The harness deletes a wholly hidden module unless another file imports it.
    present = [path for path in suite.files if path not in fully_hidden]
    imported: set[str] = set()
    for path in present:
        imported |= suite.list_imported(path)
        present += sorted(imported.difference(present))
    # load_tests() may ask for a hidden test by its name, so that name must stay.
    hooked = [suite.files[path] for path in present if run and has_load_tests(suite.files[path])]
    stubs = {entry.node for entry in hidden if hooked}
    named_by_hooks = Counter(node.value for file in hooked for node in ast.walk(file)
                             if isinstance(node, ast.Constant) and node.value in {stub.name for stub in stubs})
    blanked = choose_blanked({path: suite.files[path] for path in present}, paths, hidden, shown, named_by_hooks)
    removed = {part for nodes in blanked.values() for node in nodes for part in ast.walk(node)}
    exposed.update(entry.name for entry in hidden if entry.path in present and entry.node not in removed
                   and entry.node not in {other.node for other in shown})
    modules = [module if module.visibility == VISIBLE else module._replace(
        files={path: suite.tree.read(path) for path in blanked if path == module.path or path not in paths
               or any(path in suite.list_imported(other) for other in suite.files)}) for module in modules]
    return Found("", modules,
                 written={path: blank_statements(suite.tree.read(path), nodes, stubs)
                          for path, nodes in blanked.items()},
                 warnings=["a submission can read these hidden tests while the visible ones run, because they are "
                           "generated, set shared state or are used by other code: " + abbreviate_list(sorted(exposed))
                           ] if exposed else [])


def least_strict(tests: Iterable[Test], default: str) -> str:
    return min((test.visibility for test in tests), key=STRICTNESS, default=default)


def shares_state(entry: Entry) -> bool:
    """Whether a test assigns to a global or to its class, so that a visible test may depend on it."""
    classes = {"__class__", "type", *entry.name.split("::")[:-1]}
    return any(isinstance(node, ast.Global) or (isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store)
                                                and classes.intersection(name_parts(node.value)))
               for node in ast.walk(entry.node))


def list_uses(tree: ast.AST) -> Iterator[str]:
    """Yields every name, attribute, import and string in `tree`, since any of them may refer to a definition."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Name) and not isinstance(node.ctx, ast.Store):
            yield node.id
        elif isinstance(node, ast.AugAssign) and isinstance(node.target, ast.Name):
            yield node.target.id
        elif isinstance(node, ast.Attribute):
            yield node.attr
        elif isinstance(node, ast.alias):
            yield node.name
        elif isinstance(node, ast.Constant) and isinstance(node.value, str):
            yield node.value


def name_of(node: ast.stmt) -> str:
    """Returns the name of the function, class or constant that a statement defines; "" if it may have other effects."""
    if isinstance(node, (*FUNCTIONS, ast.ClassDef)):
        return node.name
    if isinstance(node, ast.Assign) and len(node.targets) == 1 and not any(
            isinstance(part, (ast.Call, ast.NamedExpr)) for part in ast.walk(node)):
        return getattr(node.targets[0], "id", "")
    return ""


def choose_blanked(files: Mapping[str, ast.Module], modules: Sequence[str], hidden: Sequence[Entry],
                   shown: Sequence[Entry], ignored: Counter[Any]) -> dict[str, list[ast.stmt]]:
    """Returns the statements to blank, by file: hidden tests, classes with only such tests, and the helpers and
    constants that only they use.

    It starts with all candidates, and repeatedly puts back those that the remaining code names, until none is left to
    put back. The uses in `ignored` do not count.
    """
    uses = Counter(name for tree in files.values() for name in list_uses(tree)) - ignored
    tests = {entry.node for entry in hidden} - {entry.node for entry in shown}
    classes = {entry.name.split("::")[0] for entry in hidden} - {entry.name.split("::")[0] for entry in shown}
    chosen: dict[ast.stmt, str] = {entry.node: entry.path for entry in hidden
                                   if entry.node in tests and entry.path in files}
    for path in set(files).intersection(modules):
        lines = Counter(line for node in files[path].body for line in {node.lineno, node.end_lineno})
        for node in files[path].body:
            name = name_of(node)
            is_helper = uses[name] and not CALLED_BY_RUNNERS.match(name) and not getattr(node, "decorator_list", ())
            is_alone = lines[node.lineno] == lines[node.end_lineno] == 1  # not `a = 1; b = 2`
            has_shown = any(entry.name.split("::")[0] == name for entry in shown)
            if name and is_alone and not has_shown and (name in classes or is_helper):
                chosen[node] = path
    while True:
        inner = {part for node in chosen for part in ast.walk(node) if part is not node}
        outer = [node for node in chosen if node not in inner]
        left = uses - Counter(name for node in outer for name in list_uses(node))
        needed = [node for node in outer if name_of(node) in left]
        if not needed:
            break
        for node in needed:
            del chosen[node]
    paths = {chosen[node] for node in outer} if tests.intersection(chosen) else ()
    return {path: [node for node in outer if chosen[node] == path] for path in paths}


def blank_statements(data: bytes, nodes: Iterable[ast.stmt], stubs: Container[object] = ()) -> bytes:
    """Replaces each statement by `pass` and empty lines, with its decorators and the comments directly above it and at
    its end. The file keeps its encoding and its line numbers. Each of `stubs` leaves an empty function."""
    data = re.sub(rb"\r\n?", b"\n", data)
    encoding, _ = tokenize.detect_encoding(io.BytesIO(data).readline)
    text = data.decode(encoding)
    lines = text.split("\n")
    comments, starts = set(), [len(lines)]  # indexes of lines: comments between statements; starts of statements
    is_start = True
    for token in tokenize.generate_tokens(io.StringIO(text).readline):
        if token.type == tokenize.COMMENT and is_start:
            comments.add(token.start[0] - 1)
        elif token.type not in (tokenize.NL, tokenize.INDENT, tokenize.DEDENT):
            if is_start:
                starts.append(token.start[0] - 1)
            is_start = token.type == tokenize.NEWLINE
    for node in nodes:
        top = min(part.lineno for part in [node, *getattr(node, "decorator_list", ())]) - 1
        first = head = max(start for start in starts if start <= top)
        end = min(start for start in starts if start >= (node.end_lineno or 0))
        indent = lines[head][:len(lines[head]) - len(lines[head].lstrip())]
        while first - 1 in comments and not (first <= 2 and "coding" in lines[first - 1]):
            first -= 1
        while end - 1 in comments and not lines[end - 1].startswith((indent + " ", indent + "\t")):
            end -= 1  # These comments belong to the next statement.
        rest = "def %s(self=None): pass" % name_of(node) if node in stubs else "pass"
        lines[first:end] = [indent + rest if at == head else "" for at in range(first, end)]
    return "\n".join(lines).encode(encoding)
