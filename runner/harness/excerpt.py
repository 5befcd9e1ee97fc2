"""Makes pytest parse less of a long file for a traceback.

For each line of a traceback pytest parses the whole file to find where the statement ends. Where an import fails, these
are long files of pytest's own: a module with a syntax error took five times as long as a good one.
"""
from __future__ import annotations

import re
import sys
from typing import Any, Callable

LONG_FILE_LINES = 300  # lines; a shorter file is parsed as a whole
CONTINUATION = " \t\f#)]}"  # no top-level statement begins with one of these
STRING_OR_COMMENT = re.compile("|".join([r"#[^\n]*", *(
    rf"{q}{q}{q}[^{q}\\]*(?:(?:\\.|{q}(?!{q}{q}))[^{q}\\]*)*{q}{q}{q}|{q}(?!{q}{q})[^{q}\\\n]*(?:\\.[^{q}\\\n]*)*{q}"
    for q in "'\"")]), re.DOTALL)


def block_around(lines: list[str], at: int) -> tuple[int, int]:
    """Returns the range of lines of the top-level statement around line `at`, judging by the indentation."""
    first, end = at, at + 1
    while first > 0 and (not lines[first] or lines[first][0] in CONTINUATION):
        first -= 1
    while end < len(lines) and (not lines[end] or lines[end][0] in CONTINUATION):
        end += 1
    return first, end


def begins_a_definition(lines: list[str], at: int) -> bool:
    """Only such a block is trusted: any other line may stand inside of brackets, and this one inside of a string."""
    if not lines[at].startswith(("def ", "async def ", "class ")):
        return False
    rest = STRING_OR_COMMENT.sub("", "\n".join(lines[:at]))
    return "'" not in rest and '"' not in rest


class Statements:
    """Takes the place of getstatementrange_ast() where tracebacks are written. `find` is that function."""

    def __init__(self, find: Callable[..., tuple[Any, int, int]]) -> None:
        self.find = find

    def __call__(self, lineno: int, source: Any, assertion: bool = False,
                 astnode: Any = None) -> tuple[Any, int, int]:
        if len(source.lines) >= LONG_FILE_LINES:
            try:
                first, end = block_around(source.lines, lineno)
                if begins_a_definition(source.lines, first):
                    _, start, stop = self.find(lineno - first, source[first:end])
                    return None, start + first, stop + first
            except Exception:  # the block ends inside of a string or of brackets
                pass
        return self.find(lineno, source, astnode=astnode)


def parse_less() -> None:
    """Installs the replacement. warm.py calls it once, and every forked job inherits it."""
    code = sys.modules.get("_pytest._code.code")
    find = getattr(code, "getstatementrange_ast", None)
    if code and find:
        vars(code)["getstatementrange_ast"] = Statements(find)
