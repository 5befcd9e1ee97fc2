#!/usr/bin/env python3
"""A rule of tests/lint.py: prints each call in the given C files that can write, or point, past the end of a buffer."""
from __future__ import annotations

import re
import sys

TEXTS = re.compile(r"""/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'""", re.S)  # comments and literals
RULES = {
    re.compile(r"\b(?:strcpy|strcat|v?sprintf)\s*\("): "it has no bound; use snprintf(), mem_printf() or a buf",
    re.compile(r"(?:(?<![=!<>])=|\(size_t\)|\breturn|\+)\s*snprintf\s*\("):
        "the result of snprintf() may exceed the buffer; use strlen(), mem_printf() or a buf",
}


def find(path: str) -> list[str]:
    with open(path, encoding="utf-8") as file:
        code = TEXTS.sub(lambda found: "\n" * found[0].count("\n"), file.read())
    return ["%s:%d: %s [unbounded]" % (path, code.count("\n", 0, found.end()) + 1, why)
            for rule, why in RULES.items() for found in rule.finditer(code)]


if __name__ == "__main__":
    findings = [line for path in sys.argv[1:] for line in find(path)]
    print("\n".join(findings))
    sys.exit(bool(findings))
