"""Decides whether a path, a pattern or a command needs a file that `pytest --mesh` has withheld from its upload.

observer.py calls it for the operations of the tests. It does no I/O, and all paths are absolute and normalised. The
find methods return the needed name as the client has listed it in withheld.json, or None.
"""
from __future__ import annotations

import re
import shlex
from fnmatch import fnmatchcase
from os.path import basename, dirname, join, normpath
from typing import Iterable, Iterator, Sequence

GIT = ".git/"
SHELLS = ("sh", "bash", "dash", "zsh")
BUILT_IN = frozenset("if then else elif fi for while until do done case esac exit exec export set unset source eval "
                     "command read trap wait ulimit umask shift type alias return local .".split())
# Subcommands and options with which git does not read the repository of its working folder.
WITHOUT_CHECKOUT = frozenset(("init", "version", "help", "check-ref-format", "merge-file"))
DETACHED_OPTIONS = frozenset(("--global", "--system", "--no-index"))


class Files:
    """The withheld files. A name that ends with a slash stands for every absent file below that folder."""

    def __init__(self, root: str, names: Iterable[str]) -> None:
        self.names = {normpath(join(root, name)): name for name in names}
        self.children: dict[str, dict[str, str]] = {}  # folder -> entry -> a withheld name at or below that entry
        for path, name in self.names.items():
            entry = path
            while len(entry) > (len(root) if path.startswith(root) else 1):
                self.children.setdefault(dirname(entry), {}).setdefault(basename(entry), name)
                entry = dirname(entry)

    def find_above(self, path: str) -> str | None:
        """Finds the withheld folder that is or contains the path."""
        while path and not self.names.get(path, "").endswith("/"):
            path = path.rpartition("/")[0]
        return self.names.get(path)

    def find(self, path: str) -> str | None:
        """Finds the withheld name for a path that is absent on the mesh. That may be a folder with only withheld
        files."""
        name = self.children.get(dirname(path), {}).get(basename(path)) or self.find_above(path)
        return None if "/__pycache__" in path else name

    def find_module(self, folder: str, module: str) -> str | None:
        for entry, name in self.children.get(folder, {}).items():
            if entry == module or (entry.startswith(module + ".") and entry.endswith((".py", ".so", ".pyd"))):
                return name
        return self.find_above(folder)

    def match(self, folder: str, pattern: Sequence[str]) -> Iterator[tuple[str, str]]:
        """Yields (path, name) for the parts of a glob pattern; the path is "" in a folder of unknown content. Like a
        shell, it matches a hidden entry only by a leading dot: code that lists a project does not mean its .venv."""
        above = self.find_above(folder)
        if above:
            yield "", above
            return
        first, rest = pattern[0], pattern[1:]
        if first == "**":
            yield from self.match(folder, rest or ["*"])
            rest = pattern
        for entry, name in self.children.get(folder, {}).items():
            if fnmatchcase(entry, first) and entry.startswith(".") == first.startswith("."):
                yield from self.match(join(folder, entry), rest) if rest else [(join(folder, entry), name)]


def split_commands(argv: list[str], folder: str) -> Iterator[tuple[list[str], str]]:
    """Yields the simple commands of an argument list, each with its working folder. It reads the text of `sh -c`."""
    while argv and (basename(argv[0]) == "env" or re.match(r"\w+=", argv[0])):
        argv = argv[1:]
    if len(argv) < 3 or basename(argv[0]) not in SHELLS or not re.fullmatch(r"-\w*c", argv[1]):
        if argv:
            yield argv, folder
        return
    for text in re.split(r"[;&|()`\n]", argv[2]):
        try:
            command = shlex.split(text)
        except ValueError:  # a quotation contains a separator
            command = text.split()
        if command[:1] == ["cd"]:
            folder = normpath(join(folder, command[-1]))
        else:
            yield from split_commands(command, folder)


def is_program(word: str) -> bool:
    """Whether the first word of a simple command names a file, and nothing that the shell does itself."""
    return word not in BUILT_IN and bool(re.fullmatch(r"[\w./+-]+", word))


def list_repositories(argv: list[str], folder: str, git_dir: str) -> list[str]:
    """Returns the folders from which a simple command, if it is git, looks for a repository. `git_dir` is $GIT_DIR."""
    if basename(argv[0]) != "git":
        return []
    rest = iter(argv[1:])
    for arg in rest:
        if arg == "-C":
            folder = normpath(join(folder, next(rest, "")))
        elif arg.startswith("--git-dir"):
            git_dir = arg.partition("=")[2] or next(rest, "")
        elif arg in ("-c", "--work-tree", "--namespace"):
            next(rest, "")
        elif arg in ("clone", "ls-remote"):
            paths = [re.sub("^file://", "", other) for other in rest if "/" in other or other in (".", "..")]
            return [normpath(join(folder, path)) for path in paths[:1] if ":" not in path]
        elif not arg.startswith("-"):
            return [] if arg in WITHOUT_CHECKOUT or DETACHED_OPTIONS.intersection(rest) else \
                [normpath(join(folder, git_dir))]
    return []
