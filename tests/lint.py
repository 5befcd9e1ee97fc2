#!/usr/bin/env python3
"""Holds files that are new since the first release to clang-format, clang-tidy, ruff, mypy, ESLint and Prettier:
`./boot.sh lint` installs what this needs and calls it. A finding is a line with its file, place and rule, and the exit
code is 1.

    python3 tests/lint.py                      what is new since the first release, committed or not
    python3 tests/lint.py --since main         what is new since another commit
    python3 tests/lint.py --full               clang-tidy also reads the sources that have not changed since TIDIED
"""
from __future__ import annotations

import argparse
import concurrent.futures
import filecmp
import functools
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
from typing import Iterable, NamedTuple

from run import BUILD, ROOT, ensure_venv, run_command

FIRST_RELEASE = "e463c74d35e7a0f5ff452d78557295a4e1300930"
# `--full` had no findings at this commit. Advance it when clang-tidy has come to read many files.
TIDIED = "40ab59adf3b9"
INCLUDE = re.compile(r'^\s*#\s*include\s*"([^"]+)"', re.M)
TIDY_SETTINGS = {".clang-tidy", "tests/.clang-tidy", "cmake/flags.cmake", "deps/debian-lint.txt"}  # of every source
LIMIT_S = 300  # of one program
FINDING = re.compile(r"(?P<file>[^\s:][^:]*):\d+:(?:\d+:)? (?!note:)")
UNFORMATTED = re.compile(r"^\[warn\] (\S+)$", re.M)  # Prettier names only the file
# The analyser follows a function's paths up to a bound; this one finds nearly the same in a third of the time.
ANALYSER = ["--extra-arg=" + word for word in ("-Xclang", "-analyzer-config", "-Xclang", "max-nodes=60000")]
ANALYSER += ["--extra-arg=-D__builtin_c23_va_start=__builtin_va_start"]  # It does not know C23's va_start.


class Skipped(Exception):
    """Why nothing can be checked here."""


class Check(NamedTuple):
    name: str
    files: list[str]
    commands: list[list[str]]


def git(root: str, *words: str) -> list[str]:
    """What a command of git's lists, each ended by a zero byte."""
    try:
        done = subprocess.run(["git", "-C", root, *words], stdin=subprocess.DEVNULL, capture_output=True, check=False)
    except OSError as error:
        raise Skipped(str(error)) from error
    if done.returncode != 0:
        raise Skipped(done.stderr.decode("utf-8", "replace").strip().split("\n")[0])
    return [os.fsdecode(name) for name in done.stdout.split(b"\0") if name]


def moved_files(root: str) -> dict[str, str]:
    """The old path of each file in tests/moved.txt, by its path today."""
    try:
        with open(os.path.join(root, "tests", "moved.txt"), encoding="utf-8") as file:
            rows = [line.split() for line in file if line.strip() and not line.startswith("#")]
    except FileNotFoundError:
        return {}
    return {new: old for old, new in rows}


def added_files(root: str, since: str) -> list[str]:
    """Files that were not there at a commit, under no other name either."""
    try:
        git(root, "cat-file", "-e", since + "^{commit}")
    except Skipped as error:
        raise Skipped(f"the history up to {since[:7]} is not here: {error}") from error
    added = git(root, "diff", "-z", "--name-only", "--diff-filter=A", "-M", "-l0", "--merge-base", since)
    added += git(root, "ls-files", "-z", "--others", "--exclude-standard")
    old, moved = set(git(root, "ls-tree", "-z", "-r", "--name-only", since)), moved_files(root)
    return sorted({file for file in added if moved.get(file) not in old})


def changed_sources(root: str, sources: list[str], since: str) -> list[str]:
    """The sources that differ from a commit, themselves or in a file that they include. All, without that commit."""
    try:
        changed = {*git(root, "diff", "-z", "--name-only", "--no-renames", since),
                   *git(root, "ls-files", "-z", "--others", "--exclude-standard")}
    except Skipped:
        return sources

    @functools.cache
    def includes(file: str) -> set[str]:
        """A name is relative to the file's folder or to the root, so each gives two paths."""
        path = pathlib.Path(root, file)
        names = INCLUDE.findall(path.read_text("utf-8")) if path.is_file() else []
        return {*names, *(os.path.normpath(os.path.join(os.path.dirname(file), name)) for name in names)}

    def inputs(source: str) -> set[str]:
        found, new = set(TIDY_SETTINGS), {source}
        while new:
            found |= new
            new = set().union(*map(includes, new)) - found
        return found

    return [source for source in sources if inputs(source) & changed]


def by_folder(files: Iterable[str]) -> list[list[str]]:
    """The files of each folder: their modules find each other, and two folders may have one of the same name."""
    folders: dict[str, list[str]] = {}
    for file in files:
        folders.setdefault(os.path.dirname(file), []).append(file)
    return list(folders.values())


def ensure_node_modules() -> str:
    """The folder with ESLint and Prettier. Installs deps/eslint first if its pins changed."""
    pins, folder = os.path.join(ROOT, "deps", "eslint"), os.path.join(BUILD, "eslint")
    modules = os.path.join(folder, "node_modules")
    lock, installed = os.path.join(pins, "package-lock.json"), os.path.join(modules, ".pins")
    if not os.path.exists(installed) or not filecmp.cmp(lock, installed, shallow=False):
        shutil.copytree(pins, folder, dirs_exist_ok=True)
        try:
            subprocess.run(["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"], cwd=folder,
                           check=True, stdin=subprocess.DEVNULL, stdout=sys.stderr)
        except (OSError, subprocess.CalledProcessError) as error:
            sys.exit(f"lint: ESLint cannot be installed: {error}")
        shutil.copy(lock, installed)
    return modules


def eslint(files: list[str]) -> list[str]:
    modules = ensure_node_modules()
    return ["env", "NODE_PATH=" + modules, os.path.join(modules, ".bin", "eslint"),
            "--format", os.path.join(modules, "eslint-formatter-unix", "index.js"), *files]


def prettier(files: list[str]) -> list[str]:
    return [os.path.join(ensure_node_modules(), ".bin", "prettier"), "--check", "--no-color", *files]


def plan(files: list[str], sources: list[str], tools: str, compile_commands: str) -> list[Check]:
    """The checks of the files. clang-tidy reads only the `sources`, and the headers that these include."""
    in_c = [file for file in files if file.endswith((".c", ".h"))]
    in_python = [file for file in files if file.endswith(".py")]
    typed = [file for file in in_python if not file.startswith("tests/")]
    scripts = [file for file in files if file.endswith(".js") and not file.endswith(".min.js")]  # not vendored code
    in_web = scripts + [file for file in files if file.endswith(".css")]
    only = "--line-filter=" + json.dumps([{"name": file} for file in in_c])
    tidy = ["clang-tidy-22", "-p", compile_commands, "--quiet", "--header-filter=.*", only, *ANALYSER]
    # One at a time: all runs write to one cache, and two folders may have modules of the same name.
    mypy = ["flock", tools, os.path.join(tools, "mypy"), "--cache-dir", os.path.join(BUILD, "mypy")]
    return [check for check in (
        Check("clang-format", in_c, [["clang-format-22", "--dry-run", *in_c]]),
        Check("unbounded", in_c, [[sys.executable, os.path.join(ROOT, "tests", "unbounded.py"), *in_c]]),
        Check("ruff", in_python, [[os.path.join(tools, "ruff"), "check", "--no-cache", "--output-format=concise",
                                   *in_python]]),
        Check("mypy", typed, [[*mypy, *some] for some in by_folder(typed)]),
        Check("eslint", scripts, [eslint(scripts)] if scripts else []),
        Check("prettier", in_web, [prettier(in_web)] if in_web else []),
        Check("clang-tidy", sources, [[*tidy, file] for file in sources]),
    ) if check.files]


def run_check(check: Check, root: str, pool: concurrent.futures.Executor) -> list[str]:
    """Its findings, each once and with paths below the root."""
    def run(numbered: tuple[int, list[str]]) -> list[str]:
        number, command = numbered
        log = f"lint-{check.name}-{number}.log"
        code, output, _ = run_command(command, log, LIMIT_S, cwd=root)
        output = UNFORMATTED.sub(r"\1:1: not formatted; run build/eslint/node_modules/.bin/prettier -w \1", output)
        lines = output.replace(root + os.sep, "").splitlines()
        found = [line for line in lines if FINDING.match(line)]
        if code != 0 and not found:
            found = [f"{check.name} ended with {code}; see build/test-logs/{log}: {' '.join(lines[-3:])}"]
        return found

    return sorted({line for found in pool.map(run, enumerate(check.commands)) for line in found})


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(description="Checks the files that are new since the first release.")
    parser.add_argument("--since", default=FIRST_RELEASE, metavar="COMMIT", help="what is new since another commit")
    parser.add_argument("--tidied", default=TIDIED, metavar="COMMIT",
                        help="clang-tidy reads the sources that have changed since this commit")
    parser.add_argument("--full", action="store_true", help="clang-tidy reads all sources")
    parser.add_argument("--root", default=ROOT, metavar="FOLDER", help="another repository, with settings of its own")
    parser.add_argument("--debug", default=os.path.join(BUILD, "debug"), metavar="FOLDER",
                        help="the build whose compile_commands.json clang-tidy reads")
    options = parser.parse_args(argv)
    try:
        files = added_files(options.root, options.since)
    except Skipped as error:
        print(f"lint: skipped: {error}")
        return 0
    sources = [file for file in files if file.endswith(".c")]
    if not options.full:
        sources = changed_sources(options.root, sources, options.tidied)
    tools = os.path.dirname(ensure_venv("lint-venv", "python-lint.txt", "python-tests.txt", "python-ci.txt"))
    count = 0
    with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("TESTMESH_JOBS") or os.cpu_count() or 1)) as pool:
        for check in plan(files, sources, tools, os.path.abspath(options.debug)):
            found = run_check(check, os.path.realpath(options.root), pool)
            count += len(found)
            print("\n".join([*found, f"{check.name}: {len(check.files)} files, {len(found)} findings"]), flush=True)
    print(f"lint: {count} findings in {len(files)} new files")
    return 1 if count else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
