"""What pytest tells us: plugins that write records and change nothing that a suite may notice.

They are handed to pytest.main() as objects. Nothing is taken from text or from exit codes; ids are
never split, since they may contain anything.
"""
import errno
import fnmatch
import importlib.metadata
import os
import struct
import sys
from _blake2 import blake2b
from typing import Any, Generator

import pytest
from _pytest.config import Config
from _pytest.reports import CollectReport  # pytest's own since version 7

import describe_places as places

from . import cause as causes
from . import advice, chosen, ending, mismatch, services, warm
from . import records as r
from . import repository, sharing, unchecked
from .installed import read_run

MAJOR = int(pytest.__version__.split(".")[0])

_WHENS = {"setup": r.SETUP, "call": r.CALL, "teardown": r.TEARDOWN}
_NO_GRADES = {}


OUTSIDE = ".testmesh-outside"  # path dependencies that `pytest --mesh` sends along; they have no tests to run
MIRROR = ".testmesh-mirror"  # describes the caller's run, and has no tests either
NO_REUSE = "migrate: pytest-django uses the kept database only with --reuse-db, and without --create-db"


def run(root, arguments, recorder):
    """What `python -m pytest ARGUMENTS` does; whatever keeps it from its end is told. Returns pytest's
    exit status."""
    watcher = Watcher(recorder.stream, root, recorder.causes, recorder.hints)
    accept_any_file_name()
    rewrite_own_plugins(root)
    if warm.config:
        warm.config.offer()
    try:
        status = call_from_main(pytest.main, as_arguments(arguments), [watcher, recorder, *recorder.helpers])
    except BaseException as error:
        sys.excepthook(type(error), error, error.__traceback__)
        watcher.tell(error)
        code = error.code if isinstance(error, SystemExit) else 1
        status = code if isinstance(code, int) and 0 < code < 256 else 1
    recorder.finish(status, watcher)
    return status


def follow_django(root: str, job: Any) -> list:
    """Returns the plugins that select the tests of `manage.py test`, unless the request names its own."""
    if not read_run(root).get("django", {}).get("selections"):
        return []
    from . import django_tests

    django_tests.name_modules(list_django_packages(root))
    return [] if job["asked"]["is_command"] else [django_tests.DjangoTests(root)]


def list_django_packages(root: str) -> list:
    return [os.path.join(root, path) for path in read_run(root).get("django", {}).get("packages", ())]


def call_from_main(function, *arguments):
    """Code that walks up the stack, as loggers do, expects to arrive at a frame of __main__."""
    return eval("function(*arguments)", vars(sys.modules["__main__"]), {"function": function, "arguments": arguments})


def as_arguments(words):
    """pytest would take the file @x_test.py for a list of arguments, and -x_test.py for an option."""
    return ["./" + word if word.startswith(("@", "-")) and os.path.isfile(word) else word for word in words]


def accept_any_file_name():
    """In an argument, pytest takes "[" for the start of parameters and "::" for the start of a test's name, and has no
    way to quote them. An argument that is the path of a file means that file."""
    main = sys.modules["_pytest.main"]
    resolve = getattr(main, "resolve_collection_argument", None)

    def resolve_file(folder, argument, *rest, **options):
        path = os.path.normpath(os.path.join(str(folder), str(argument)))
        if not ("[" in str(argument) or "::" in str(argument)) or not os.path.isfile(path):
            return resolve(folder, argument, *rest, **options)
        found = resolve(folder, ".", *rest, **options)
        if isinstance(found, tuple):  # before version 8.1
            return type(found[0])(path), []
        return type(found)(**dict(vars(found), path=type(found.path)(path)))

    if resolve:
        main.resolve_collection_argument = resolve_file


def path_of(item):
    return str(getattr(item, "path", None) or getattr(item, "fspath", ""))


def is_folder(collector):
    return isinstance(collector, (pytest.Session, pytest.Package)) or os.path.isdir(path_of(collector))


def folder_of(collector):
    """Before version 8 the path of a package is that of its __init__.py."""
    path = path_of(collector)
    return path if os.path.isdir(path) else os.path.dirname(path)


def rewrite_own_plugins(root):
    """The asserts of a plugin that lies in the project are rewritten as those of an installed one: pytest
    goes by an installation's list of files, which a folder has none of."""
    mark = getattr(Config, "_mark_plugins_for_rewrite", None)
    if not mark:
        return

    def mark_all(self, hook, *rest):
        mark(self, hook, *rest)
        own = importlib.metadata.distributions(path=[path for path in sys.path if path.startswith(root)])
        names = {point.value.split(":")[0].split(".")[0].strip() for dist in own for point in dist.entry_points
                 if point.group == "pytest11"}
        if names:
            hook.mark_rewrite(*names)

    Config._mark_plugins_for_rewrite = mark_all


def run_in_this_process(option):
    """Workers would send their reports from elsewhere."""
    if getattr(option, "numprocesses", None) or getattr(option, "tx", None):
        option.numprocesses, option.dist, option.tx = 0, "no", []


def run_all_in_order(option, keeps_seeds=True):
    """Whatever some files come to, and without chance. With `keeps_seeds`, a seed that somebody chose stays."""
    if hasattr(option, "randomly_seed") and not (keeps_seeds and isinstance(option.randomly_seed, int)):
        option.randomly_seed = 1
    if hasattr(option, "random_order_seed") and not keeps_seeds:
        option.random_order_seed = "1"
    elif str(getattr(option, "random_order_seed", "")).startswith("default:"):
        option.random_order_seed = "default:1"  # without the prefix, it would turn the shuffling on
    option.continue_on_collection_errors = True


def _text_of(longrepr):
    try:
        return str(longrepr)
    except Exception as error:  # a suite's own representation may fail
        return "<no representation: %r>" % (error,)


def _explain(report):
    """message and longrepr of a report, short and long."""
    longrepr = report.longrepr
    if longrepr is None:
        return "", ""
    if isinstance(longrepr, tuple) and len(longrepr) == 3:
        reason = str(longrepr[2])
        if reason.startswith("Skipped: "):
            reason = reason[len("Skipped: "):]
        return reason, "%s:%s: %s" % longrepr
    text = _text_of(longrepr)
    crash = getattr(longrepr, "reprcrash", None)
    message = getattr(crash, "message", None)
    if not isinstance(message, str):
        lines = [line for line in text[-20000:].splitlines() if line.startswith("E ")]
        message = lines[-1][1:].strip() if lines else text.strip()[:1000].split("\n")[0]
    return message, text


def _explain_doctest(longrepr, root):
    """The message of a failed doctest, or None. pytest's text begins with numbered lines of the docstring."""
    for place, lines in getattr(longrepr, "reprlocation_lines", ())[:1]:
        at = next((at for at, line in enumerate(lines)
                   if line.startswith(("Expected", "Differences", "UNEXPECTED EXCEPTION: "))), 0)
        if not at:
            return None
        example = "%s:%s: %s" % (place.path, place.lineno or "?", lines[at - 1].lstrip("0123456789? "))
        if lines[at].startswith("UNEXPECTED"):
            own = [line for line in lines[at:] if line.startswith('  File "' + root + os.sep)]
            found = [lines[at].partition(": ")[2], example, *own[-1:]]
        else:
            found = [example, *lines[at:]]
        return "\n".join(found).replace(root + os.sep, "").rstrip()


def _is_full(error):
    """Whether the disk was full, by its own word or that of what it came of."""
    for _ in range(16):
        if isinstance(error, OSError) and error.errno == errno.ENOSPC:
            return True
        error = getattr(error, "__cause__", None) or getattr(error, "__context__", None)
    return False


def _captured(report, stream):
    title = "Captured %s %s" % (stream, report.when)
    return "".join(text for name, text in report.sections if name == title)


class _Ids:
    """Node ids relative to the project's root: pytest's are relative to its rootdir, which is where
    a configuration file was found."""

    def __init__(self, root, folder):
        self.root = root
        self.folder = folder and folder + "/"  # of the instructor's files; no id has it
        self.prefix = ""
        self.surplus = ""  # the project's path, if the rootdir is above it
        self.names = {}  # of the caller's tests, see selection.py

    def configure(self, config):
        base = os.path.relpath(str(getattr(config, "rootpath", None) or config.rootdir), self.root)
        if base != "." and not base.startswith(".."):
            self.prefix = base.replace(os.sep, "/") + "/"
        elif base != ".":
            self.surplus = os.path.relpath(self.root, os.path.join(self.root, base)) + "/"

    def of(self, nodeid, fallback):
        if self.surplus and nodeid not in self.names and (nodeid + "/").startswith(self.surplus):
            nodeid = nodeid[len(self.surplus):]
        text = self.names.get(nodeid) or (self.prefix + nodeid if nodeid else fallback)
        return text[len(self.folder):] if text.startswith(self.folder) else text


class Watcher:
    """What keeps pytest from starting, or ends it before its time: told once, by its cause. Registered
    beside one of those below, which have hooks of the same names. It also tells which file is being
    imported, since that may never end."""

    def __init__(self, stream, root, causes_, hints):
        self.stream = stream
        self.hints = hints  # warnings that have not been sent, and may name the cause
        self.causes = causes_
        self.top = os.path.join(root, "")
        self.outside = (os.path.join(root, OUTSIDE), os.path.join(root, MIRROR))
        self.told = False
        self.error = None
        self.collected = False
        self.interruption = None
        self.has_failures = False
        self.has_collect_errors = False

    def say(self, text):
        if not self.told:
            self.told = True
            if causes.adviser:
                causes.adviser.read_failure(text)
            message, newline, detail = text.partition("\n")
            self.stream.send(r.INTERNAL, r.cut("; ".join([message, *self.hints]) + newline + detail, r.LONGREPR_MAX))

    def tell(self, error):
        if not self.told:
            if not self.collected and not self.has_failures:
                mismatch.end_if_ours(self.stream, error)
            self.error = error
            message, detail = self.causes.of(error)
            if not self.collected and causes.adviser:
                detail = self.causes.hide_frames(detail)
            causes.send_code(self.stream, message)
            self.say("%s\n\n%s" % (message, detail))

    def pytest_exception_interact(self, call):
        if call.when == "collect" and not self.collected and not self.has_failures:
            mismatch.end_if_ours(self.stream, call.excinfo.value)

    def pytest_configure(self, config):
        config.addinivalue_line("markers", "mesh_local: with --mesh, run this test on the caller's machine")

    def check_status(self, status, hint):
        """Tells an exit status that the reports do not explain."""
        if status in (0, 1 if self.has_failures else 5) or (status == 2 and self.has_collect_errors):
            return
        if self.interruption is not None:
            self.tell(self.interruption)
        self.say("a hook or a plugin set the exit status of pytest to %d%s" % (status, hint))

    if MAJOR < 7:
        def pytest_ignore_collect(self, path):
            return str(path) in self.outside or None
    else:
        def pytest_ignore_collect(self, collection_path):
            return str(collection_path) in self.outside or None

    def pytest_collectreport(self, report):
        if report.outcome == "failed":
            self.has_failures = self.has_collect_errors = True

    def pytest_runtest_logreport(self, report):
        if report.outcome == "failed":
            self.has_failures = True

    def tell_import(self, path: str) -> None:
        """An empty path means that the import has ended."""
        self.stream.send(r.IMPORTING, r.cut(path[len(self.top):] if path.startswith(self.top) else path, r.PATH_MAX))
        self.stream.flush()

    def watch_conftests(self, manager: Any) -> None:
        """pytest has no hook before the import of a conftest.py."""
        import_conftest = manager._importconftest

        def watched(conftestpath: Any, *arguments: Any, **keywords: Any) -> Any:
            __tracebackhide__ = True
            self.tell_import(str(conftestpath))
            try:
                return import_conftest(conftestpath, *arguments, **keywords)
            finally:
                self.tell_import("")

        manager._importconftest = watched

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_make_collect_report(self, collector: Any) -> Generator[None, Any, None]:
        """An exception ends pytest, as when the import has closed the file that captures the output."""
        is_module = isinstance(collector, pytest.Module)
        if is_module:
            self.tell_import(path_of(collector))
        result = yield
        if is_module and not result.excinfo:
            self.tell_import("")

    def pytest_load_initial_conftests(self, early_config):
        """The keys mesh_* belong to the plugin of `pytest --mesh`, which is not installed here."""
        self.watch_conftests(early_config.pluginmanager)
        unknown = getattr(early_config, "_get_unknown_ini_keys", list)
        early_config._get_unknown_ini_keys = lambda: [key for key in unknown() if not key.startswith("mesh_")]

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_cmdline_parse(self):
        """Before version 8, pytest's own wrapper raises the error, and pluggy then skips the outer ones."""
        result = yield
        if result.excinfo and repository.on_failed_start:
            repository.on_failed_start(result.excinfo[1])
        if result.excinfo:
            self.tell(result.excinfo[1])

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_cmdline_main(self):
        result = yield
        if result.excinfo:
            self.tell(result.excinfo[1])

    @pytest.hookimpl(tryfirst=True)
    def pytest_internalerror(self, excinfo):
        self.tell(excinfo.value)

    def pytest_collection_finish(self, session):
        self.collected = bool(session.items)

    def pytest_keyboard_interrupt(self, excinfo):
        """pytest.exit() too; once tests are collected those that never ran say it."""
        self.interruption = excinfo.value
        if not self.collected and not self.has_collect_errors:
            self.tell(excinfo.value)


class Recorder:
    """One module's tests. If its process dies, the next one is told which tests are done, and runs the others."""

    def __init__(self, stream, root, job):
        self.stream = stream
        self.causes = causes.Causes(root, bool(job["given"]))
        self.collecting = None  # what a collector raised
        self.troubled = {}      # nodeid -> a collector that failed, or skipped itself
        self.ids = _Ids(root, job["given"]["folder"] if job["given"] else "")
        self.module = module = job["module"]
        self.path = os.path.join(root, module)
        self.paths = {self.path}  # of the modules of this process
        self.is_old_package = os.path.basename(module) == "__init__.py" and MAJOR < 8
        self.is_own = not job["given"]
        # The module is picked from what the arguments collect, where naming it would change their meaning.
        self.picks = self.is_own and (job["asked"]["is_command"] or job["asked"]["is_strict"] or
                                      job["neighbours"] == "all")
        self.is_part = job["is_part"]  # the project has more modules
        self.ending = ending.Ending(stream, root, job)
        self.helpers: list = [self.ending]
        within = chosen.Chosen(root)
        if within.paths:
            self.helpers.append(within)
        self.helpers += follow_django(root, job)
        if self.is_own and not job["together"]:
            self.helpers.append(sharing.Timer(stream))
        self.slicer = None     # where files may be divided
        self.selection = None  # where the caller has collected the tests
        modules = job["together"]["modules"] if job["together"] else [module]
        if job["slices"]:
            from . import slices

            self.slicer = slices.Slicer([os.path.join(root, path) for path in modules], job["slices"], path_of)
            self.helpers.append(self.slicer)
        from . import neighbours

        self.neighbours = ()   # the paths of the modules that are only imported
        self.fatal = {os.path.join(root, path) for path in job["fatal"]}  # their import has ended a process
        census = None          # the selection and the journal share one
        if job["asked"]["is_mirror"] and os.path.exists(os.path.join(root, MIRROR, "tests.json")):
            from . import handback, selection

            self.selection = selection.Selection(root, job, modules, self.slicer)
            self.ids.names = self.selection.names
            census = self.selection.census
            self.helpers += [self.selection, census]
            self.handback = handback.Handback(root, job, self)
            self.neighbours = self.selection.neighbours
            self.helpers.append(self.handback)
            if job["neighbours"] == "failed" or self.fatal:
                job["warnings"].append(neighbours.FAILED)
        elif job["neighbours"] == "all" and self.is_part:
            own = {os.path.join(root, path) for path in modules}
            self.neighbours = neighbours.AllExcept(own | self.fatal)
            if "outside" in job:
                self.neighbours = {os.path.join(root, path) for path in job["outside"]} - own - self.fatal
        self.importer = neighbours.Neighbours(stream, self.neighbours, self.is_part)
        if self.neighbours:
            self.helpers.append(self.importer)
        if self.is_own and job["asked"]["is_strict"]:
            from . import journal

            self.ending.journal = journal.Journal(root, job, self.ids, census)
            self.helpers.append(self.ending.journal)
            if not census:
                self.helpers.append(self.ending.journal.census)
        self.hints = job.get("warnings", ())
        self.withdrawn = None  # the nodeid of the running test, if it gets no result
        self.known = {}        # hash of an id -> [(index, is done)], of earlier processes
        self.index_count = self._read_known(job["known"])
        self.seen = []         # items as collected, in order
        self.counted = False   # collection is over, indexes stand
        self.deselected = set()
        self.deselected_count = 0
        self.indexes = {}      # nodeid -> indexes; an id may occur more than once
        self.current = {}      # nodeid -> [position in indexes, torn down]
        self.reported = set()  # nodeids that have an outcome
        self.flags = {}        # (nodeid, when) -> what its exception says about the node's limits
        self.missing = {}      # (nodeid, when) -> a word on what was not there, or the limit that was met
        self.raised = {}       # (nodeid, when) -> the report was made of an exception
        self.inner = {}        # nodeid -> its call raised, whatever hooks further out made of it
        self.called = {}       # nodeid -> its item, if it was called again since pytest began the report of its call
        self.harmless = (pytest.skip.Exception, pytest.xfail.Exception, pytest.exit.Exception)
        self.is_worker = False
        if "TESTMESH_PLUGIN" not in job["variables"] and not job["known"]:  # the caller's pytest shows all warnings
            self.helpers.append(unchecked.Finder(self))
        if self.is_own and "TESTMESH_PLUGIN" in job["variables"]:  # see roles.py
            from . import exits, reporter, worker

            if self.ending.journal:
                self.helpers.append(exits.Exits(self))
            self.is_worker = job["is_worker"] = bool(self.selection and self.ending.journal)
            if self.is_worker:
                self.helpers += [worker.Worker(root, self), reporter.Reporter(self)]
            else:
                self.helpers.append(worker.FinalChecks(root, self))

    # The module that was asked for, in this process: a project's addopts may name other paths, or
    # hand the tests to workers whose reports would come from elsewhere.

    @pytest.hookimpl(tryfirst=True)
    def pytest_cmdline_main(self, config):
        run_in_this_process(config.option)
        self.config = config
        if self.slicer and self.slicer.is_part(self.path):  # as the parts that share a process
            run_all_in_order(config.option)
        if self.picks:
            config.option.continue_on_collection_errors = True
            self._pick(config)
        elif len(config.args) > 1:
            config.args = [os.path.relpath(self.path)]

    def _pick(self, config):
        """pytest collects a file that is named, whatever pytest_ignore_collect() says."""
        if not self.is_part:
            return
        files = [os.path.abspath(word.partition("::")[0]) for word in config.args]
        words = []
        for word, file in zip(config.args, files):
            if not os.path.isfile(file):
                words.append(word)
                self.importer.is_part &= "::" not in word  # with --pyargs, pytest must find that test
            elif file in self.paths:
                words.append(word)
            elif file in self.neighbours:
                words.append(word.partition("::")[0])
        config.args = words or sorted(self.paths)
        self._admit_part()

    def _admit_part(self):
        """Plugins that judge the whole suite, such as syrupy, look at the paths that pytest was given."""
        self.ending.is_part = True
        if not self.config.option.file_or_dir or all(map(os.path.isdir, self.config.option.file_or_dir)):
            self.config.option.file_or_dir = sorted(map(os.path.relpath, self.paths))

    @pytest.hookimpl(tryfirst=True)
    def pytest_sessionstart(self, session):
        self.ids.configure(session.config)
        option = session.config.option
        if self.is_own and hasattr(option, "reuse_db") and (option.create_db or not option.reuse_db) and \
                os.path.isdir(os.path.join(self.ids.root, services.KEPT)):
            self.stream.send(r.CODED, "migration " + NO_REUSE)

    # Collection

    def _ignores(self, path):
        """The project's other modules. Before version 8 the __init__.py of a package stands for the whole package."""
        if self.picks:
            is_other = self.is_part and path not in self.paths and os.path.basename(path) != "__init__.py"
        else:
            is_other = self.is_old_package and path != self.path
        return True if is_other and path not in self.neighbours and not os.path.isdir(path) else None

    def _is_below(self, path, collector):
        return path.startswith(folder_of(collector) + os.sep)

    if MAJOR < 7:
        def pytest_ignore_collect(self, path):
            return self._ignores(str(path))
    else:
        def pytest_ignore_collect(self, collection_path):
            return self._ignores(str(collection_path))

    def pytest_itemcollected(self, item):
        self.seen.append(item)

    def pytest_deselected(self, items):
        fresh = [item for item in items if id(item) not in self.deselected]
        self.deselected.update(id(item) for item in fresh)
        self.deselected_count += len(fresh)
        if self.counted:
            for item in fresh:
                for index in self.indexes.get(item.nodeid, ()):
                    self.stream.send(r.REMOVED, index)

    @pytest.hookimpl(trylast=True)
    def pytest_collection_finish(self, session):
        if self.counted:
            return
        self.counted = True
        self._restore_selection(session)
        self._end_collection(session)
        if self.slicer:
            self.slicer.keep(session.items)
            self._tell_sliced(self.path)
        kept = list(session.items)
        gone = self._find_gone(kept)
        places = self._place(kept + gone)
        session.items[:] = [item for item, (_, done) in zip(kept, places) if not done]
        for item, (index, done) in zip(gone, places[len(kept):]):
            self._tell_gone(item, index, done)
        self.stream.send(r.COUNTED, self.index_count, self.deselected_count)
        self.seen = self.seen if self.deselected else []  # ids of objects hold while those live

    def _restore_selection(self, session):
        """A project may also select in its own pytest_collection_finish()."""
        if self.selection:
            session.items[:] = self.selection.items

    def _tell_sliced(self, path):
        self.stream.send(r.SLICED, self.slicer.digest_of(path))

    def _end_collection(self, session):
        if self.picks and self.is_part:
            session.items[:] = [item for item in session.items if path_of(item) == self.path]

    def _find_gone(self, kept):
        """Tests that were collected and then removed, as far as they count: a project may remove its own."""
        return []

    def _place(self, items):
        """(index, whether it is done) of each; those of an earlier process keep theirs."""
        places, fresh, first = [], [], self.index_count
        for item in items:
            known = self.known and self._take_known(r.cut(self.ids.of(item.nodeid, self.module), r.ID_MAX))
            if known:
                places.append(known)
                if not known[1]:
                    self.indexes.setdefault(item.nodeid, []).append(known[0])
            else:
                places.append((first + len(fresh), False))
                fresh.append(item.nodeid)
        self._announce(fresh)
        return places

    def _read_known(self, known):
        """Notes the tests that a module had in earlier processes. Returns their number."""
        for index, (key, done) in enumerate(struct.iter_unpack("<8s?", known)):
            self.known.setdefault(key, []).append((index, done))
        return len(known) // 9

    def _take_known(self, text):
        """A test of that id, as earlier processes left it; each once."""
        key = blake2b(text.encode("utf-8", "backslashreplace"), digest_size=16).digest()[:8]  # verdict_write_known()
        left = self.known.get(key)
        return left.pop(0) if left else None

    def _announce(self, nodeids):
        piece, size, first = [], 0, self.index_count
        for nodeid in nodeids:
            text = r.cut(self.ids.of(nodeid, self.module), r.ID_MAX)
            length = len(text.encode("utf-8", "backslashreplace")) + 5
            if piece and size + length > r.PIECE_MAX:
                self.stream.send(r.COLLECTED, first, piece)
                piece, size, first = [], 0, self.index_count
            piece.append(text)
            size += length
            self.indexes.setdefault(nodeid, []).append(self.index_count)
            self.index_count += 1
        if piece:
            self.stream.send(r.COLLECTED, first, piece)
        for index, nodeid in enumerate(nodeids, self.index_count - len(nodeids)):
            self._tell_grade(nodeid, index)

    def _tell_grade(self, nodeid, index):
        """Sends what a format has noted with grades.tell(), if that is new."""
        grade = getattr(self.config, "testmesh_grades", _NO_GRADES).get(nodeid)
        if grade and not grade.is_sent:
            grade.is_sent = True
            texts = [r.cut(text, r.TITLE_MAX) for text in (grade.name, grade.number, grade.hint)]
            self.stream.send(r.CREDIT, index, *grade.numbers(), *texts)

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_make_collect_report(self, collector):
        result = yield
        call = None if result.excinfo else getattr(result.get_result(), "call", None)
        self.collecting = call.excinfo.value if call and call.excinfo else None
        if not result.excinfo and not result.get_result().passed:
            self.troubled[collector.nodeid] = collector

    def pytest_collectreport(self, report):
        collector = self.troubled.get(report.nodeid)
        if self.picks and collector is not None and path_of(collector) != self.path and \
                not (is_folder(collector) and self._is_below(self.path, collector)):
            return  # another module's
        self._tell_problem(report)

    def _tell_problem(self, report):
        collector = self.troubled.get(report.nodeid)
        if report.outcome == "passed" or (self.slicer and collector and self.slicer.is_reported_elsewhere(collector)):
            return
        message, text = _explain(report)
        if self.selection and self.selection.rows.get(self.ids.of(report.nodeid, "")) != []:
            self.handback.report_uncollected(report.nodeid, message)  # unless the caller has skipped the module, too
            return
        if report.outcome == "failed" and self.collecting:
            message = self.causes.explain_collect_error(self.collecting) or message
            causes.send_code(self.stream, message)
            causes.send_limit(self.stream, self.collecting)
        if causes.adviser:
            causes.adviser.read_report(report, message, text)
        outcome = r.SKIPPED if report.outcome == "skipped" else r.FAILED
        self.stream.send(r.PROBLEM,
                         r.cut(self.ids.of(report.nodeid, self.module), r.ID_MAX),
                         outcome, r.cut(message, r.MESSAGE_MAX),
                         r.cut(text, r.LONGREPR_MAX))

    # Running

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_runtest_protocol(self, item):
        yield from self._run_test(item)

    def _run_test(self, item):
        """The node is told which test runs: it keeps the time, and knows whom to blame if the process dies."""
        index = self._index(item.nodeid, r.SETUP) if item.nodeid in self.indexes else None
        if index is not None:
            self.stream.send_turn(index, 1)
        self.stream.flush()
        result = yield
        self.withdrawn = None
        if index is not None and not result.excinfo:  # else it ends the whole run
            self.stream.send_turn(index, 0)
        return result

    def withdraw(self, nodeid):
        """Leaves the running test without a result. Returns False if it has one already, from an earlier attempt."""
        index = self._index(nodeid, r.CALL)
        if self.current[nodeid][1]:
            return False
        self.current[nodeid][1], self.withdrawn = True, nodeid
        self.stream.send(r.REMOVED, index)
        return True

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_pyfunc_call(self, pyfuncitem):
        result = yield
        self.inner[pyfuncitem.nodeid] = self._is_harmful(result.excinfo)

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_runtest_call(self, item):
        self.inner.pop(item.nodeid, None)
        self.called[item.nodeid] = item
        result = yield
        if result.excinfo:
            self.inner[item.nodeid] = self._is_harmful(result.excinfo)

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_runtest_makereport(self, item, call):
        self.called.pop(item.nodeid, None)
        yield
        excinfo = call.excinfo and (call.excinfo.type, call.excinfo.value)
        self.raised[item.nodeid, call.when] = self._is_harmful(excinfo)
        if excinfo:
            self.flags[item.nodeid, call.when] = self._flags_of(excinfo[1])
            causes.send_limit(self.stream, excinfo[1])
            self.missing[item.nodeid, call.when] = causes.hint_for_limit(excinfo[1]) or \
                causes.hint_for_service(excinfo[1]) or self.causes.hint_for_missing(excinfo[1])
            if isinstance(self.missing[item.nodeid, call.when], causes.Unsupported):
                causes.send_code(self.stream, self.missing[item.nodeid, call.when])
            elif self.missing[item.nodeid, call.when] and causes.is_url():
                causes.send_code(self.stream, causes.Known())
            note = self.causes.is_given and self.causes.note_line_ends(excinfo[1])
            if note:
                self.stream.send(r.WARNED, "", "Note", r.cut(note, r.MESSAGE_MAX), "", 0)

    def _flags_of(self, error: BaseException) -> int:
        return r.NO_SPACE if _is_full(error) else 0

    def _is_harmful(self, excinfo):
        """An exception that neither skips nor xfails."""
        skip = getattr(sys.modules.get("unittest"), "SkipTest", ())
        return bool(excinfo) and not issubclass(excinfo[0], (self.harmless, skip))

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_logreport(self, report):
        if report.nodeid != self.withdrawn and not self.is_worker:  # else reporter.py passes it on
            self.record(report)

    def phase_of(self, report):
        subtest = hasattr(report, "context") and type(report).__name__ in (
            "SubTestReport", "SubtestReport")
        return r.SUBTEST if subtest else _WHENS.get(report.when, r.CALL)

    def record(self, report):
        when = self.phase_of(report)
        outcome, flags = self._outcome(report, when)
        if outcome is None:  # "rerun" and the like: another attempt follows
            return
        flags |= self.flags.get((report.nodeid, report.when), 0)
        index = self._index(report.nodeid, when)
        self._tell_grade(report.nodeid, index)
        if when != r.SETUP or outcome != r.PASSED:
            self.reported.add(report.nodeid)
        duration = max(0, int(report.duration * 1e6))
        if self.slicer and when in (r.SETUP, r.CALL):
            self.stream.send(r.SPENT, *self.slicer.spent(report))
        if report.longrepr is None and not report.sections and not hasattr(report, "wasxfail"):
            self.stream.send_phase(index, when, outcome, duration, flags)
            return
        message, text = _explain(report)
        if self.is_own:
            message = _explain_doctest(report.longrepr, self.ids.root) or message
        if hasattr(report, "wasxfail"):
            message = str(report.wasxfail) or message
        if outcome == r.FAILED and self.missing.get((report.nodeid, report.when)):
            # Summaries show only the first line, which for an assertion stays as pytest prints it.
            is_assertion = message.startswith(("assert", "AssertionError"))
            first, newline, rest = (message, "", "") if is_assertion else message.partition("\n")
            message = first + self.missing[report.nodeid, report.when] + newline + rest
            if self.ending.journal:
                self.ending.journal.add_advice(report.nodeid, self.missing[report.nodeid, report.when].lstrip("; "))
        if causes.adviser:
            causes.adviser.read_report(report, message, text)
        cut = r.cut
        logged = _captured(report, "log")
        if logged:
            self.stream.send(r.LOGGED, index, cut(logged, r.CAPTURED_MAX))
        self.stream.send(
            r.PHASE, index, when, outcome, duration,
            cut(message, r.MESSAGE_MAX), cut(text, r.LONGREPR_MAX),
            cut(_captured(report, "stdout"), r.CAPTURED_MAX),
            cut(_captured(report, "stderr"), r.CAPTURED_MAX), flags)
        if outcome == r.FAILED:  # its teardown may end the process
            self.stream.flush()

    def pytest_warning_recorded(self, warning_message, when, nodeid):
        if when != "config":  # those are told for each process, and nobody can say of which test
            self._warn(warning_message, nodeid if when == "runtest" else "")

    def _warn(self, warning, nodeid):
        self.stream.send(
            r.WARNED, r.cut(self.ids.of(nodeid, ""), r.ID_MAX), r.cut(warning.category.__name__, r.MARKER_MAX),
            r.cut(_text_of(warning.message), r.MESSAGE_MAX), r.cut(str(warning.filename), r.PATH_MAX),
            max(0, int(warning.lineno)))

    def _outcome(self, report, when):
        xfail = hasattr(report, "wasxfail")
        if report.outcome == "skipped":
            return (r.XFAILED if xfail else r.SKIPPED), 0
        if report.outcome == "failed":
            return r.FAILED, 0
        if report.outcome != "passed":
            return None, 0
        raised = self.raised.get((report.nodeid, report.when))
        if when == r.CALL:
            # pytest-retry calls the test again while the report is made. Then `inner` says how the last call ended.
            again = self.called.get(report.nodeid) if self.is_own else None
            # A test of unittest keeps its failure in `_excinfo`.
            was_retried = again is not None and not getattr(again, "_excinfo", None)
            raised = (raised and not was_retried) or self.inner.get(report.nodeid)
        if when == r.SUBTEST:
            raised = False
        return r.XPASSED if xfail else r.PASSED, r.RAISED if raised else 0

    def _index(self, nodeid, when):
        indexes = self.indexes.get(nodeid)
        if indexes is None:  # made while running; a plugin's own item
            self._announce([nodeid])
            indexes = self.indexes[nodeid]
        place = self.current.setdefault(nodeid, [0, False])
        if when == r.SETUP and place[1] and place[0] + 1 < len(indexes):
            place[0] += 1
            place[1] = False
        if when == r.TEARDOWN:
            place[1] = True
        return indexes[place[0]]

    def finish(self, status, watcher):
        self.ending.finish(status, watcher)
        self.stream.send(r.END, int(status), self.index_count, len(self.reported),
                         self.deselected_count)


class Discoverer:
    """Which files pytest would collect from: collection goes as far as the file and imports none.

    Its report says whether the suite must run in one process (`undivided`), whether -n asks for several (`divided`),
    which chosen modules no process can import together (`clash`), and what is wrong that no module will tell (`fault`,
    and `goes_on` if pytest runs the other tests all the same)."""

    hints = ()

    def __init__(self, stream, root, job):
        self.stream = stream
        self.causes = causes.Causes(root)
        self.root = root
        self.asked = job["asked"]
        self.chosen = chosen.Chosen(root)
        self.helpers = follow_django(root, job)
        self.found = set()
        self.imported = []  # the chosen files that pytest would import
        self.folders = {}  # nodeid -> collector
        self.report = {}

    @pytest.hookimpl(tryfirst=True)
    def pytest_cmdline_main(self, config):
        if getattr(config.option, "numprocesses", None) not in (None, 0, 1):
            self.report["divided"] = True
        run_in_this_process(config.option)
        config.args = [word.partition("::")[0] for word in config.args]

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtestloop(self):
        return True  # not the tests that plugins make without a file

    def _add(self, path):
        relative = os.path.relpath(path, self.root).replace(os.sep, "/")
        if relative.startswith("../"):
            self.report.setdefault("fault", "%s is not a file of the project, so its tests cannot run" % path)
        elif relative not in self.found:
            self.found.add(relative)
            try:
                size = os.stat(path).st_size
            except OSError:
                size = 0
            self.stream.send(r.MODULE, r.cut(relative, r.ID_MAX), size)

    @pytest.hookimpl(tryfirst=True)
    def pytest_make_collect_report(self, collector):
        if not isinstance(collector, pytest.File) or isinstance(collector, pytest.Package):
            self.folders[collector.nodeid] = collector
            return None
        path = path_of(collector)
        self._add(path)
        if isinstance(collector, pytest.Module) and path.endswith(".py") and self.chosen.includes(path):
            self.imported.append(path)
        return CollectReport(collector.nodeid, "passed", None, [])

    def pytest_collectreport(self, report):
        """A folder whose conftest.py cannot be imported has no children, but its test files must not vanish."""
        collector = self.folders.get(report.nodeid)
        is_exact = self.asked["is_command"] or self.asked["is_strict"]
        if collector is None or report.passed or (report.skipped and not is_exact):
            return
        files = list(_test_files(folder_of(collector), collector.config))
        for path in files:
            self._add(path)
        if not files and report.failed and self.chosen.includes(folder_of(collector)):
            call = getattr(report, "call", None)
            message, text = _explain(report)
            message = call and call.excinfo and self.causes.explain_collect_error(call.excinfo.value) or message
            self.report.setdefault("fault", r.cut("%s\n\n%s" % (message, text), r.MESSAGE_MAX))
            self.report["goes_on"] = collector.config.option.continue_on_collection_errors

    def pytest_itemcollected(self, item):
        """A plugin's test without a collector for its file."""
        if os.path.isfile(path_of(item)):
            self._add(path_of(item))
        else:
            self.report["undivided"] = True

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_collection_modifyitems(self, config):
        if ending.threshold_of(config) and self.asked["coverage"] != "data":
            self.report["undivided"] = True
        packages = list_django_packages(self.root)
        unnamed = [path for path in self.imported if not any(places.is_within(path, each) for each in packages)]
        clash = _imports_by_file_name(config) and places.find_name_clash(self.root, unnamed)
        if clash:
            self.report["clash"] = r.cut(clash, r.MESSAGE_MAX)
        ending.skip_report(config)
        self.stream.send(r.COUNTED, 0, 0)
        yield

    def finish(self, status, watcher):
        if self.report:
            import json

            self.stream.send_blob(json.dumps(self.report).encode())
        self.stream.send(r.END, int(status), 0, 0, 0)


def _imports_by_file_name(config: Config) -> bool:
    """Whether only __init__.py files decide on the names of test modules."""
    has_namespaces = "consider_namespace_packages" in config._parser._inidict and \
        config.getini("consider_namespace_packages")
    return config.getoption("importmode") != "importlib" and not has_namespaces


def _test_files(top, config):
    """The files below a folder that have the name of a test file, in the order of pytest."""
    def matches(name, setting):
        return any(fnmatch.fnmatch(name, pattern.rpartition("/")[2]) for pattern in config.getini(setting))

    for entry in sorted(os.scandir(top), key=lambda entry: entry.name):
        if entry.is_dir(follow_symlinks=False):
            if not matches(entry.name, "norecursedirs"):
                yield from _test_files(entry.path, config)
        elif entry.name.endswith(".py") and entry.name != "conftest.py" and matches(entry.name, "python_files"):
            yield entry.path
