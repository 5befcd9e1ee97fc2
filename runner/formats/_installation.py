"""Handles commands in GitHub Classroom tests that install the student's project, such as `pip install -e .`.

Tests cannot run a real pip. At the upload, read_script() finds such commands, and they become the requirement line "-e
.", for which the node builds the project before the tests. Every other form of installation is refused. At run time,
Installation makes the build visible to the commands. It also detects installations that could not be seen at the
upload, such as those in a Makefile.
"""
from __future__ import annotations

import os
import posixpath
import re
import shlex
from typing import Iterator, Sequence

from . import Refusal, Tree, _gradescope, _shell

BUILD_FOLDER = ".testmesh"  # the folder in the project in which runner/harness/installer.py leaves the build
SITE = "/work/.site"  # the sandbox's folder for .pth files, as in runner/harness/payload.py
PROJECT = re.compile(r"(?:(?:-e|--editable)[ =]*)?(?:file:)?\./?(\[[\w,. -]*\])?")
EDITABLE = re.compile(r"-[A-Za-z]?e|--editable")
LOCAL = re.compile(r"(?:-e|--editable)(?!.*(://|git\+))|[./~]|(.*@ *)?file:|[^-:][^:]*(/[^:]*|\.(whl|zip|gz))$")
PIP = re.compile(r"(pip3?|python[\d.]* -m pip) (?!(.* )?(-t|--target|--prefix|--root)\b)")
OTHER_TOOL = re.compile(r"(python[\d.]* (-m )?|pipx run )?((\S*/)?setup\.py (.* )?(install|develop)|tox|nox|"
                        r"(poetry|pipenv|pdm|flit|rye|pixi|uv)( -\S+)* (install|sync)|uv run|hatch (run|test|env)|"
                        r"conda develop)( |$)")
ADVICE = ("testmesh installs a project only for `pip install -e .` or `pip install .` at the top of the repository, "
          "and packages only by their names")
# A pip module that replaces the stub of _shell.py. It logs its calls, and fails like pip if the project cannot be
# installed.
PIP_STUB = """import os, sys
with open(%a, "ab") as log:
    log.write(os.fsencode("\\0".join([os.getcwd(), "pip", *sys.argv[1:]]).replace("\\n", " ") + "\\n"))
problem = %a
if "install" not in sys.argv:
    print("pip is off", file=sys.stderr)
elif problem and any(word.partition("[")[0] in (".", "./") for word in sys.argv):
    sys.exit(problem)
"""


def list_targets(tree: Tree, words: Sequence[str], folder: str) -> list[str]:
    """Returns the local folders and files that a command in `folder` installs, also through requirements files."""
    installs = _shell.list_installs([words])
    targets = [each for each in installs.skipped if EDITABLE.match(each) or LOCAL.match(each)]
    lists = [posixpath.normpath(posixpath.join(folder, name)) for name in installs.files]
    for path in lists:  # The loop appends included files.
        for line in re.sub(r"(?m)(^|\s)#.*", "", tree.text(path) if path in tree.paths else "").split("\n"):
            line = re.sub("[\"']", "", line).strip()
            include = re.fullmatch(r"(?:-r|--requirement)[ =]*(.+)", line)
            if include:
                lists += {posixpath.normpath(posixpath.join(posixpath.dirname(path), include.group(1)))} - set(lists)
            elif LOCAL.match(line):
                targets.append(line)
    return targets


def walk_commands(tree: Tree, script: str, base: str, folder: str, read: set[str]) -> Iterator[tuple[str, list[str]]]:
    """Yields (working folder, words) for each command of `script`. Descends into the shell scripts below `base` that it
    calls; `read` has those already visited."""
    for words in _shell.split_commands(re.sub(r"\$\{?CLASSROOM50_BUNDLE_DIR\}?/(?=\S+\.(sh|txt))", "", script)):
        yield folder, words
        if words[0] in ("cd", "pushd"):
            folder = posixpath.normpath(posixpath.join(folder, words[-1]))
        for path in (posixpath.normpath(posixpath.join(base, folder, word)) for word in words[:2]):
            if path.endswith(".sh") and path in tree.paths and path not in read:
                read.add(path)
                yield from walk_commands(tree, tree.text(path), base, folder, read)


def read_script(tree: Tree, place: str, script: str, base: str = "", start: str = ".") -> list[str]:
    """Returns the pip arguments, such as "-e .", with which a script installs the project. The script starts in the
    folder `start`. Raises Refusal, which names `place`, for an installation that the node cannot make."""
    found = []
    for folder, words in walk_commands(tree, script, base, posixpath.normpath(start), set()):
        line = " ".join([posixpath.basename(words[0]), *words[1:]])
        targets = list_targets(tree, words, base + folder)
        unsupported = [each for each in targets if not (PROJECT.fullmatch(each) and folder == "." and PIP.match(line))]
        if unsupported or OTHER_TOOL.match(line):
            listed = " (%s)" % unsupported[0] if unsupported and unsupported[0] not in line else ""
            raise Refusal("%s: `%.200s`%s%s is not supported; %s" % (
                place, " ".join(words), listed, " in " + folder if folder != "." else "", ADVICE))
        found += targets
    return found


def to_requirement(target: str) -> str:
    return "-e ." + "".join(target.partition("[")[1:])


class Installation:
    """Makes the built project importable for the commands of one job, and tracks their calls of pip."""

    def __init__(self, root: str, env: dict[str, str], lines: Sequence[str]) -> None:
        """Changes `env`, the environment variables of the commands. `lines` are the requirement lines for which the
        node was asked to build the project."""
        modules, site = env["PYTHONPATH"].split(os.pathsep)[0], os.path.join(root, BUILD_FOLDER, "site")
        self.root, self.log = root, os.path.join(modules, "pip.log")
        self.honoured = {"-e .", *lines}
        self.why, problem = "a command of the tests must state it directly. " + ADVICE, ""
        if not any(os.path.exists(os.path.join(root, name)) for name in ("pyproject.toml", "setup.py")):
            problem = "the project cannot be installed: it has neither pyproject.toml nor setup.py"
        elif not lines:
            self.honoured.clear()
        elif os.path.isdir(site):
            os.makedirs(SITE, exist_ok=True)
            with open(SITE + "/project.pth", "a", encoding="ascii") as file:
                file.write("import site; site.addsitedir(%a)\n" % site)
            env["PATH"] = env["PATH"].replace(os.pathsep, ":%s/%s/bin:" % (root, BUILD_FOLDER), 1)
        elif _gradescope.has_home():  # This is a sandbox, so the build was tried and has failed.
            self.honoured.clear()
            self.why = problem = "the project could not be built; its notes have the reason"
        else:
            self.honoured.clear()
            self.why = "a build needs a node with a sandbox"
            env["PYTHONPATH"] += os.pathsep + os.path.join(root, "src")
        with open(os.path.join(modules, "pip.py"), "w", encoding="ascii") as file:
            file.write(PIP_STUB % (self.log, problem))

    def explain_dropped(self) -> str:
        """Returns a message on the first local installation that pip was asked for and the node has not made; else
        ""."""
        if not os.path.isfile(self.log):
            return ""
        tree = Tree(self.root)
        for line in os.fsdecode(tree.read(self.log)).split("\n"):
            folder, *words = line.split("\0")
            if not words:
                continue
            for target in list_targets(tree, words, os.path.relpath(folder, self.root)):
                if not (folder == self.root and PROJECT.fullmatch(target) and to_requirement(target) in self.honoured):
                    return "`%.200s` did not install `%.100s`: %s" % (shlex.join(words), target, self.why)
        return ""
