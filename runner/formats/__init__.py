"""The interface of test formats, which let testmesh run tests that were written for other graders, such as nbgrader.

A format works in two phases. The survey reads the instructor's files when they are uploaded, and describes their
modules, tests and points. Later, each job (a sandboxed pytest process) runs some of those modules on one project.

A format is a module of this package. Its functions are all optional:

    survey(tree) -> Found | None                 Once, at the upload. Reads the instructor's tests, and runs nothing.
    survey_project(tree, data) -> Found | None   Once for each project. Reads the tree in which the tests will run. Only
                                                 `packages` and `warnings` count. `data` is `Found.data` of survey(), or
                                                 None. With a result, the format is active for this project.
    prepare(job) -> None                         In each job, before any code of the project runs. Changes only files.
    plugin(job) -> object | None                 In each job: a pytest plugin.
    cases(job, module) -> Iterable[Case]         The tests of a module that is not ordinary, when pytest collects it.

KEYS, a tuple, names its keys in testmesh.ini; add them to `format_keys` in proto/base/setting.c too. Both surveys run
without pytest, with the standard library and PyYAML: import pytest and the format's own library inside of the other
functions. Modules that begin with "_" are helpers.

Answers are concealed at the upload. `Found.removed` never reaches a project's tree. `Module.data` and `Module.files`
are stored in the folder VAULT, from which a job reads those of its own modules before it deletes the folder.
"""
from __future__ import annotations

import functools
import os
from typing import Any, Callable, Mapping, NamedTuple, NoReturn, Sequence, Tuple

PACKAGE = __name__  # before Python 3.10, a module in a zip has no __package__ while it is imported
VAULT = ".testmesh-formats"
TWIN = ".hidden/"  # the prefix of the path of a module's hidden part; equal to DOC_TWIN in C

# What students see of a test, as in runner/harness/grades.py: everything; its name and outcome; only how many such
# tests there are, until the instructor exports the feedback; or never more than that.
VISIBLE, NO_MESSAGES, AFTER_PUBLISHED, HIDDEN = "visible", "no messages", "after published", "hidden"

# A test's name, and a function that gets its pytest item, and raises if the test fails.
Case = Tuple[str, Callable[[Any], None]]


class Refusal(Exception):
    """Raised by survey() to refuse the instructor's upload with this message, before any project is marked."""


class Failure(Exception):
    """Raised by cases() or by a case to fail with this message and no traceback. Its first line is the summary."""

    def __init__(self, text: str, given_code: str = "", earlier: Sequence[str] = ()) -> None:
        """runner/harness/missing.py looks for failed imports in `text`, and in the `earlier` tracebacks. `given_code`
        is a pattern for the names that tracebacks have for the instructor's code outside of files, such as cells."""
        super().__init__(text)
        self.given_code, self.earlier = given_code, earlier


class Test(NamedTuple):
    """A function of a module, as far as the survey knows it. testmesh.ini wins over these values."""
    name: str                    # the test id after "PATH::", without parameters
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
    tests: Sequence[Test] = ()  # A listed test that pytest does not collect counts as failed.
    data: Any = None            # JSON, for the jobs of this module alone: cases, cells, expected outputs
    files: Mapping[str, bytes] = {}  # written into the tree of these jobs alone
    visibility: str = VISIBLE   # any other value makes it a hidden module or part; a test may be stricter
    points: float | None = None  # the module's maximum, if its tests are known only at run time
    is_ordinary: bool = False  # a Python file that pytest collects as usual; else cases() has its tests
    replays: bool = False      # For an ordinary hidden part: the visible tests between its tests run too, unreported.
    run: str = ""              # names its complete run


class Found(NamedTuple):
    """The result of a format's survey: its modules, and its changes to the files. Paths are relative to the tree."""
    title: str  # for users: "nbgrader notebook"; with "" and no `modules`, only `warnings` count
    modules: Sequence[Module] = ()   # in addition to `Tree.modules`, which may be named again to describe their tests
    not_modules: Sequence[str] = ()  # entries of `Tree.modules` that stay as files, but are not run
    removed: Sequence[str] = ()      # files with answers
    moved: Mapping[str, str] = {}    # files, from their old path to a new one
    written: Mapping[str, bytes] = {}  # new files, or new contents
    masks: Mapping[str, bytes] = {}  # new contents of test modules, for jobs only; `Module.files` win over them
    data: Any = None                 # JSON for all jobs, and for survey_project(): no answers
    packages: Sequence[str] = ()     # requirement lines
    has_all_packages: bool = False   # The original grader installs no list of a student.
    solution: Mapping[str, bytes] = {}  # the files of a model solution; one that the instructor names wins
    submission: str = ""             # the folder for the student's files
    starters: Sequence[str] = ()     # files and folders that do not replace the student's
    not_starters: Sequence[str] = ()  # files that the original grader never takes from a submission
    seconds: float | None = None     # the time limit of each test and of the collection, unless the instructor set one
    # The total points, in place of the sum over all modules. 0 means that the points are known only at run time.
    maximum: float | None = None
    warnings: Sequence[str] = ()
    is_exclusive: bool = False  # Other formats are ignored, because their files are only data of this format.
    is_fallback: bool = False   # The format is used only if no other format has modules.
    # The project runs only in child processes. Its conftest.py, settings and modules are kept out of the test process,
    # whose memory has the answers.
    is_isolated: bool = False


class Tree:
    """The folder that a survey reads, with the instructor's settings. `options` has the section [testmesh] of
    testmesh.ini, `hidden` the visibility for each row of [hidden], and `points` the line number of each row of
    [points]."""

    def __init__(self, root: str, modules: Sequence[str] = (), rows: Sequence[Sequence[Any]] = (),
                 settings_path: str = "", test_timeout: float | None = None, has_solution: bool = False,
                 gone: Sequence[str] = (), inherits_settings: bool = False) -> None:
        """`rows` are the entries of testmesh.ini, each starting with section, key, value and line number."""
        self.root = root
        self.has_solution = has_solution  # the instructor has sent or named a model solution
        self.modules = list(modules)  # the paths of the files that are named like pytest modules
        self.gone = gone  # the files of the previous tests, after their formats' changes, that this folder lacks
        self.settings_path = settings_path
        self.inherits_settings = inherits_settings  # testmesh.ini is that of the previous tests
        self.points: dict[str, int] = {key: line for section, key, _, line, *_ in rows if section == "points"}
        self.test_timeout = test_timeout  # seconds, if the instructor set it; 0: no limit
        own = [(key.lower(), value, line) for section, key, value, line, *_ in rows if section == "testmesh"]
        self.options: dict[str, str] = {key: value for key, value, _ in own}
        self.lines: dict[str, int] = {key: line for key, _, line in own}
        self.hidden: dict[str, str] = {key: HIDDEN if value.lower() == "count" else NO_MESSAGES
                                       for section, key, value, *_ in rows if section == "hidden"}

    @functools.cached_property
    def paths(self) -> list[str]:
        """The sorted relative paths of all files outside of the vault."""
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
        """Returns the decoded text of a file, with "\\n" for every line end."""
        return decode(self.read(path))

    def exact_text(self, path: str) -> str:
        """Like text(), for a file that students' work is compared with. Raises Refusal for an invalid byte, because no
        student could pass such a test."""
        try:
            return decode(self.read(path), "strict")
        except UnicodeDecodeError:
            line = self.text(path).partition("\ufffd")[0].count("\n") + 1
            raise Refusal("%s: line %d is not UTF-8; save the file as UTF-8" % (path, line)) from None

    def refuse(self, key: str, why: str) -> NoReturn:
        """Raises Refusal for an invalid value of the option `key`, and names its line in testmesh.ini."""
        line = ", line %d" % self.lines[key] if self.lines[key] else ""
        raise Refusal("%s%s: %s %s" % (self.settings_path, line, key, why))


def decode(data: bytes, errors: str = "replace") -> str:
    """Decodes UTF-8, or UTF-16 with a byte order mark. Every line end becomes "\\n". Zeros are dropped unless `errors`
    is "strict", because they may be a part of a test's data."""
    text = data.decode("utf-16" if data[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig", errors)
    text = text if errors == "strict" else text.replace("\0", "")
    return text.replace("\r\n", "\n").replace("\r", "\n")


class Job(NamedTuple):
    """One process of tests, as one format sees it."""
    root: str                  # the tree: the student's files and the instructor's
    data: Any                  # `Found.data`
    modules: Sequence[Module]  # this format's modules that run in this job, without their `files`
    given: Sequence[str]       # the instructor's files in the tree, as of the survey
    note: Callable[[str], None]  # a remark on this project, for the instructor and the student
    tell: Callable[..., None]    # (item, **values): records a test's points, score, title or visibility
    withhold: Callable[[Any], None]  # (item): the project gets no mark, as the failure may not be its fault
    restart_clock: Callable[..., None]  # (item, may_interrupt=False): the running test gets its whole time limit again
