"""Formats of course tests: what a format is given, and what it returns (docs/internals/extending.md has an example).

A format is a module of this package. Its functions are all optional:

    survey(tree) -> Found | None                 Once, at the upload. Reads the instructor's tests, and runs nothing.
    survey_project(tree, data) -> Found | None   Once for each project. Reads the tree in which the tests will run. Only
                                                 `packages` and `warnings` count. `data` is `Found.data` of survey(), or
                                                 None. With a result, the format is active for this project.
    prepare(job) -> None                         In each job, before any code of the project runs. Changes only files.
    plugin(job) -> object | None                 In each job: a pytest plugin.
    cases(job, module) -> Iterable[Case]         The tests of a module that is not ordinary, when pytest collects it.

KEYS, a tuple, names its keys in testmesh.ini. Both surveys run without pytest, with the standard library and PyYAML:
import pytest and the format's own library inside of the other functions. Modules that begin with "_" are the frame.

Answers are concealed at the upload. `Found.removed` never reaches a project's tree. `Module.data` and `Module.files`
are stored in the folder VAULT, from which a job reads those of its own modules before it deletes the folder.
"""
from __future__ import annotations

import functools
import os
from typing import Any, Callable, Mapping, NamedTuple, NoReturn, Sequence, Tuple

PACKAGE = __name__  # before Python 3.10, a module in a zip has no __package__ while it is imported
VAULT = ".testmesh-formats"
TWIN = ".hidden/"  # in front of the path of a module's hidden part; as DOC_TWIN in node/doc/doc_grading.h

# What students see of a test, as in runner/harness/grades.py: everything; its name and outcome; only how many such
# tests there are, until the instructor exports the feedback; or never more than that.
VISIBLE, NO_MESSAGES, AFTER_PUBLISHED, HIDDEN = "visible", "no messages", "after published", "hidden"

# A test's name, and a function that gets its pytest item, and raises if the test fails.
Case = Tuple[str, Callable[[Any], None]]


class Refusal(Exception):
    """From survey(): the upload is refused with this text, so nobody gets a mark."""


class Failure(Exception):
    """From cases() or a case: this text is the message, without a traceback. Its first line is the summary."""

    def __init__(self, text: str, given_code: str = "", earlier: Sequence[str] = ()) -> None:
        """runner/harness/missing.py looks for failed imports in `text`, and in the `earlier` tracebacks. `given_code`
        is a pattern for the names that tracebacks have for the instructor's code outside of files, such as cells."""
        super().__init__(text)
        self.given_code, self.earlier = given_code, earlier


class Test(NamedTuple):
    """A function of a module, as far as the survey knows it. testmesh.ini wins over these values."""
    name: str                    # behind "PATH::", without parameters
    points: float | None = None  # 0 to 1000
    visibility: str = VISIBLE
    seconds: float | None = None  # its time limit
    is_extra: bool = False        # extra credit


class Module(NamedTuple):
    """A test module. Two with the same path are its visible and its hidden part. The results call the hidden one
    TWIN + path. It has the tests that it lists, and the visible part has all others.

    Without `run`, the parts run in different sandboxes. Modules with the same `run` are one complete run: one process,
    in the order of `Found.modules`. There the parts of a path are one Module: the hidden one, with the tests of both.
    If any is hidden, the visible ones also get a second run, by themselves. Each run must have all visible tests.
    """
    path: str  # need not exist unless it is ordinary, and may be the name of a student's file, but not of a folder
    tests: Sequence[Test] = ()  # one that is listed and not collected has failed
    data: Any = None            # JSON, for the jobs of this module alone: cases, cells, expected outputs
    files: Mapping[str, bytes] = {}  # written into the tree of these jobs alone
    visibility: str = VISIBLE   # any other value makes it a hidden module or part; a test may be stricter
    points: float | None = None  # the maximum, where only the run can tell the tests
    is_ordinary: bool = False  # a Python file that pytest collects as usual; else cases() has its tests
    replays: bool = False      # of an ordinary hidden part: the visible tests between its own run too, unreported
    run: str = ""              # names its complete run; needs `Tree.has_real_runners`


class Found(NamedTuple):
    """What a format makes of the instructor's tests. Paths are relative to the tree."""
    title: str  # for users: "nbgrader notebook"; "" if the format is not used, and only `warnings` count
    modules: Sequence[Module] = ()   # in addition to `Tree.modules`, which may be named again to describe their tests
    not_modules: Sequence[str] = ()  # of `Tree.modules`: the files stay, and are not run
    removed: Sequence[str] = ()      # files with answers
    moved: Mapping[str, str] = {}    # files, from their old path to a new one
    written: Mapping[str, bytes] = {}  # new files, or new contents
    data: Any = None                 # JSON for all jobs, and for survey_project(): no answers
    packages: Sequence[str] = ()     # requirement lines
    solution: Mapping[str, bytes] = {}  # the files of a model solution; one that the instructor names wins
    submission: str = ""             # the folder for the student's files
    starters: Sequence[str] = ()     # files and folders that do not replace the student's
    seconds: float | None = None     # the time limit of each test and of the collection, unless the instructor set one
    maximum: float | None = None     # replaces the sum over all modules; 0: the tests have points that only a run tells
    warnings: Sequence[str] = ()
    is_exclusive: bool = False  # other formats do not count: their files are this one's data
    is_fallback: bool = False   # it counts only if no other format has modules
    is_isolated: bool = False   # the project runs only in child processes: its conftest.py, settings and modules are
    #                             kept out of the test process, whose memory has the answers


class Tree:
    """The files that a survey reads."""

    def __init__(self, root: str, modules: Sequence[str] = (), rows: Sequence[Sequence[Any]] = (),
                 settings_path: str = "", test_timeout: float | None = None, has_real_runners: bool = True,
                 has_solution: bool = False) -> None:
        """`rows` are those of testmesh.ini: see ini_put_row() in proto/base/ini.h."""
        self.root = root
        self.has_real_runners = has_real_runners  # false for the earlier rules, whose marks must not change
        self.has_solution = has_solution  # the instructor has sent or named a model solution
        self.modules = list(modules)  # the ordinary test modules, by their names
        self.settings_path = settings_path
        self.test_timeout = test_timeout  # seconds, if the instructor set it; 0: no limit
        own = [(key.lower(), value, line) for section, key, value, line, *_ in rows if section == "testmesh"]
        self.options: dict[str, str] = {key: value for key, value, _ in own}
        self.lines: dict[str, int] = {key: line for key, _, line in own}
        self.hidden: dict[str, str] = {key: HIDDEN if value.lower() == "count" else NO_MESSAGES
                                       for section, key, value, *_ in rows if section == "hidden"}

    @functools.cached_property
    def paths(self) -> list[str]:
        """All files, sorted."""
        found = []
        for folder, inner, names in os.walk(self.root):
            inner[:] = [name for name in inner if name != VAULT]
            start = os.path.join(folder, "")[len(os.path.join(self.root, "")):]
            found += [start + name for name in names if os.path.isfile(os.path.join(folder, name))]
        return sorted(found)

    def read(self, path: str) -> bytes:
        with open(os.path.join(self.root, path), "rb") as file:
            return file.read()

    def text(self, path: str) -> str:
        """With "\\n" for every line end."""
        return decode(self.read(path))

    def refuse(self, key: str, why: str) -> NoReturn:
        """For the value of one of `options`."""
        line = ", line %d" % self.lines[key] if self.lines[key] else ""
        raise Refusal("%s%s: %s %s" % (self.settings_path, line, key, why))


def decode(data: bytes) -> str:
    """UTF-8, UTF-16 with its byte order mark, or else Windows-1252; with "\\n" for every line end."""
    try:
        text = data.decode("utf-16" if data[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig")
    except UnicodeDecodeError:
        text = data.decode("cp1252", "replace")
    return text.replace("\r\n", "\n").replace("\r", "\n")


class Job(NamedTuple):
    """One process of tests, as one format sees it."""
    root: str                  # the tree: the student's files and the instructor's
    data: Any                  # `Found.data`
    modules: Sequence[Module]  # those of this format that run here, without `files`
    given: Sequence[str]       # the instructor's files in the tree, as of the survey
    note: Callable[[str], None]  # a remark on this project, for the instructor and the student
    tell: Callable[..., None]    # tell() of runner/harness/grades.py: points, partial credit and visibility of an item
    withhold: Callable[[Any], None]  # withhold() of the same file: the project gets no mark
    restart_clock: Callable[..., None]  # (item, may_interrupt=False): the running test gets its whole time limit again
    has_real_runners: bool  # as in Tree
