"""Applies .gitignore files to a project that is not a git checkout, for the choice of the files to send.

Container images often have such a copy, and no git. Consecutive patterns with the same effect are translated into one
regular expression. As in git, the last matching pattern of the nearest file wins, and nothing below an ignored folder
can be included again.
"""

from __future__ import annotations

import itertools
import os
import re
import string
from pathlib import Path

NAME = ".gitignore"
TOKEN = re.compile(r"(?<![^/])\*{2,}(?:/|\Z)|\*+|\[[!^]?\]?(?:\[:\w+:\]|\\.|[^\]\\])*\]|\\.|.", re.S)
MEMBER = re.compile(r"\[:(\w+):\]|(\\.|.)(?:-(\\.|.))?", re.S)
CLASSES = {"alnum": "a-zA-Z0-9", "alpha": "a-zA-Z", "blank": r" \t", "cntrl": r"\0-\x1f\x7f", "digit": "0-9",
           "graph": "!-~", "lower": "a-z", "print": " -~", "punct": re.escape(string.punctuation), "space": r"\s",
           "upper": "A-Z", "xdigit": "0-9a-fA-F"}
NEVER = "(?!)"


def translate_set(text: str) -> str:
    """Translates a character class into a regular expression. `text` is the part between the brackets."""
    is_negated = text.startswith(("!", "^"))
    members = "".join(CLASSES.get(name, "") if name else f"{re.escape(low[-1])}-{re.escape(max(low[-1], high[-1:]))}"
                      for name, low, high in MEMBER.findall(text[1:] if is_negated else text))
    return f"(?!/)[{'^' if is_negated else ''}{members}]" if members else NEVER


def translate_token(token: str) -> str:
    if token.startswith("*"):
        return "(?:.*/)?" if token.endswith("/") else "[^/]*"
    if token.startswith("["):
        return translate_set(token[1:-1])
    return {"?": "[^/]", "\\": NEVER}.get(token) or re.escape(token[-1])


def translate(patterns: list[str]) -> re.Pattern[str]:
    """Returns one expression for the paths that any of the patterns matches. A folder's path ends with a slash."""
    anchored, floating = [NEVER], [NEVER]
    for pattern in patterns:
        body = re.sub(r"/\*{2,}\Z", "/**/*", pattern.removesuffix("/"))
        text = "".join(map(translate_token, TOKEN.findall(body.removeprefix("/"))))
        (anchored if "/" in body else floating).append(text + ("/" if pattern.endswith("/") else "(?<!/)/?"))
    return re.compile(f"{'|'.join(anchored)}|(?:.*/)?(?=[^/]+/?\\Z)(?:{'|'.join(floating)})", re.S)


def parse(text: str) -> list[tuple[re.Pattern[str], bool]]:
    """Returns the rules of a file, the last one first, and for each whether it ignores its paths. Pure."""
    lines = [re.sub(r"(\\.)| +\Z", r"\1", line.removesuffix("\r"))
             for line in text.removeprefix("\ufeff").split("\n") if not line.startswith("#")]
    runs = itertools.groupby(filter(None, reversed(lines)), lambda line: line.startswith("!"))
    return [(translate([line.removeprefix("!") for line in run]), not is_negated) for is_negated, run in runs]


class Rules:
    """The .gitignore files in and below a folder. Names are relative to it, and a folder's ends with a slash."""

    def __init__(self, top: Path) -> None:
        self.top = top
        # For each folder, the rules in force, or None if the folder is ignored. A rule is (length of the name of the
        # folder with its .gitignore, pattern, whether it ignores).
        self.folders: dict[str, list[tuple[int, re.Pattern[str], bool]] | None] = {"": self._read("")}

    def _read(self, folder: str) -> list[tuple[int, re.Pattern[str], bool]]:
        try:
            return [(len(folder), *rule) for rule in parse(os.fsdecode((self.top / folder / NAME).read_bytes()))]
        except OSError:
            return []

    def ignores(self, name: str) -> bool:
        folder = parent_of(name)
        if folder not in self.folders:
            self.folders[folder] = (None if self.ignores(folder) else
                                    self._read(folder) + (self.folders[parent_of(folder)] or []))
        rules = self.folders[folder]
        for start, pattern, is_ignored in rules or ():
            if pattern.fullmatch(name, start):
                return is_ignored
        return rules is None


def parent_of(name: str) -> str:
    return name[:name.rfind("/", 0, -1) + 1]


def find_tops(path: Path) -> list[Path]:
    """The folders above a path that have a .gitignore, outermost first. The search ends below the home folder."""
    home, tops = Path(os.path.expanduser("~")), []
    for folder in itertools.takewhile(lambda folder: folder != home, path.parents):
        if os.path.isfile(folder / NAME):
            tops.append(folder)
        if os.path.exists(folder / ".git"):
            break
    return tops[::-1]


def is_ignored(path: Path) -> bool:
    return any(Rules(top).ignores(path.relative_to(top).as_posix() + ("/" if path.is_dir() else ""))
               for top in find_tops(path)[:1])


def select(folder: Path, names: list[str]) -> set[str]:
    """Returns the ignored files among the folder's `names`. Folders above count too, unless they ignore the folder."""
    for top in find_tops(folder):
        rules, prefix = Rules(top), folder.relative_to(top).as_posix() + "/"
        if not rules.ignores(prefix):
            return {name for name in names if rules.ignores(prefix + name)}
    return set(filter(Rules(folder).ignores, names)) if any(name.endswith(NAME) for name in names) else set()
