"""Parses the sections [testmesh] and [env] of a project's testmesh.ini, for declared.py. No I/O.

It must read the file as the node does (proto/base/ini.c and saved.c), which tolerates UTF-16, curly quotes and
invisible characters. A test compares the two parsers.
"""

from __future__ import annotations

import re

CURLY = "«»‘’‚“”„"
QUOTES = "\"'`" + CURLY
QUOTED = re.compile(f"""[ \t]*(?:(["'`]).*?\\1|[{CURLY}].*?[{CURLY}]|["'].*)|""")
COMMENT = re.compile(r"[ \t][#;]")
REPLACEMENTS = {"[\0\xad\u200b\u200e\u200f\u202a-\u202e\u2060\u2066-\u2069\ufeff]": "",
                "[\v\f\xa0\u2000-\u200a\u202f\u205f\u3000]": " ", "\r\n?|[\u2028\u2029]": "\n"}


def decode(data: bytes) -> str:
    """The text of a file in UTF-8, or in UTF-16 with a byte order mark, with plain spaces and line ends."""
    text = data.decode("utf-16" if data[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8", "replace")
    for pattern, plain in REPLACEMENTS.items():
        text = re.sub(pattern, plain, text)
    return text


def unquote(text: str) -> str:
    text = text.strip()
    return text[1:-1].strip() if len(text) > 1 and text[0] in QUOTES and text[-1] in QUOTES else text


def without_comment(text: str) -> str:
    quoted = QUOTED.match(text)
    comment = COMMENT.search(text, quoted.end() if quoted else 0)
    return text[:comment.start() if comment else None]


def read_key(text: str, section: str) -> str:
    key = text.strip()
    if len(key) > 1 and (key[0] == key[-1] in QUOTES or {key[0], key[-1]} <= set(CURLY)):
        key = unquote(key)
    return re.sub(r"^export[ \t]+", "", key) if section == "env" else key.lower()


def read_section(text: str, wanted: str) -> dict[str, str]:
    """Returns the keys and values of one section. Only in [env] do keys keep their case, and values lose their comments
    and quotes."""
    values: dict[tuple[str, str], str] = {}
    section, key, key_indent, gap = "testmesh", "", 0, ""
    clean = without_comment if wanted == "env" else str
    for raw_line in text.split("\n"):
        line, indent = raw_line.strip(), len(raw_line) - len(raw_line.lstrip())
        if not line or line[0] in "#;":
            gap += "" if line else "\n"
            continue
        if key and indent > key_indent:
            values[section, key] += gap + "\n" + clean(line).strip()
        elif line[0] == "[":
            key, section = "", unquote(line[1:].partition("]")[0]).lower() if "]" in line else section
        else:
            name = without_comment(re.split("=|(?<=.):", line)[0])
            key, key_indent = read_key(name, section), indent
            values[section, key] = clean(line[len(name) + 1:]).strip() if line.startswith(("=", ":"), len(name)) else ""
        gap = ""
    return {key: unquote(value) if wanted == "env" else value for (section, key), value in values.items()
            if section == wanted and re.fullmatch(r"[A-Za-z_]\w*", key, re.A)}
