"""The pytest hooks of a run on a mesh. __init__.py creates a MeshRun once a node has responded.

A run usually begins in mirror mode (mirror/run.py): pytest collects here, and the mesh runs those tests with this
machine's packages. If that proves impossible before the first test is reported, the run falls back to detect mode
(detect.py), in which the mesh installs the project's packages and collects itself. With options such as --pdb, or if no
node has this Python, all tests run here instead. The last hooks set the exit status and print the summary.
"""

from __future__ import annotations

import contextlib
import os
import platform
import re
import sys
import sysconfig
from collections import Counter
from typing import Any, Collection, Generator, Iterator

import pytest

from testmesh.plugin import checks, environ, groups, mode, namesakes, notices, request, verdict, write_line, xdist
from testmesh.plugin.client import Node, NoNode, Refused
from testmesh.plugin.collection_watch import CollectionWatch, withdraw_collection
from testmesh.plugin.command import Command, find_owner
from testmesh.plugin.detect import Detect
from testmesh.plugin.evaluation import PYTHON_MISSING, SERVER_ERROR, MeshFault
from testmesh.plugin.layout import find_top
from testmesh.plugin.local_plugins import LocalPlugins
from testmesh.plugin.mirror import roles
from testmesh.plugin.mirror.local import why_not_local
from testmesh.plugin.mirror.parallel import Parallel
from testmesh.plugin.mirror.run import Mirror
from testmesh.plugin.mode import Fallback
from testmesh.plugin.ordering import Ordering
from testmesh.plugin.remote import Remote
from testmesh.plugin.reports import add_faults_to_junit
from testmesh.plugin.summary import Summary

INTERNAL_ERROR = 3
MAX_WARNINGS_ERROR = 6
PYTHON = "%d.%d" % sys.version_info[:2]
CPYTHON = "CPython"  # the only implementation that nodes run


@contextlib.contextmanager
def exit_on_mesh_error() -> Iterator[None]:
    """Ends pytest with an internal error if the mesh fails, and with a usage error if it refuses the request."""
    try:
        yield
    except (MeshFault, NoNode) as error:
        pytest.exit(f"the mesh failed: {error}", returncode=INTERNAL_ERROR)
    except Refused as error:
        if error.status >= SERVER_ERROR:
            pytest.exit(f"the mesh failed: {error}", returncode=INTERNAL_ERROR)
        raise pytest.UsageError(f"--mesh: {error}") from None


def stop_at_collection_errors(session: pytest.Session) -> None:
    if session.testsfailed and not session.config.option.continue_on_collection_errors:
        plural = "s" if session.testsfailed != 1 else ""
        raise session.Interrupted(f"{session.testsfailed} error{plural} during collection")


def has_too_many_warnings(config: pytest.Config) -> bool:
    reporter: Any = config.pluginmanager.getplugin("terminalreporter")
    limit = reporter._get_max_warnings() if hasattr(reporter, "_get_max_warnings") else None
    return limit is not None and len(reporter.stats.get("warnings", ())) > limit


class MeshRun:
    """The plugin. It is created before pytest loads a conftest.py, and start() registers it afterwards."""

    def __init__(self, config: pytest.Config, node: Node, command: Command) -> None:
        self.config, self.node, self.command = config, node, command
        self.is_forced = config.known_args_namespace.mesh_mode == "mirror"
        self.summary = Summary()
        self.reason: str | None = None  # why the run uses detect mode; None in mirror mode
        self.collection_watch: CollectionWatch | None = None
        self.mirror: Mirror | None = None
        self.detect: Detect | None = None
        self.remote: Remote | None = None
        self.session: pytest.Session | None = None
        self.mistyped: list[str] = []  # unknown options that no missing package explains
        self.earlier: Collection[str] | None = None  # the names of the files that the previous run sent
        self.local_line = ""  # says why all tests run here, unless mirror mode fails
        self.missing_python = ""  # this build or version of CPython, once it is known that no node has it
        self.has_workers = False
        self.parallel = Parallel(config)
        self.outcomes: dict[str, str] = {}  # of the reported tests and collectors, wherever they ran
        self.skipped_checks: set[str] = set()  # plugins whose checks at the session's end were disabled here
        self.implementation = platform.python_implementation()
        version = PYTHON if self.implementation == CPYTHON else None
        self._fall_back(mode.by_options(config.known_args_namespace, version))
        self.is_detect_chosen = bool(self.reason)  # by an option, as opposed to a fallback
        if not self.reason:
            environ.apply(config)
            self.collection_watch = CollectionWatch(config, self._fall_back)
            self._fall_back(self.collection_watch.explain_runner())
        self._fall_back(command.tolerate_settings())
        if not self.reason:
            self.mirror = Mirror(config)

    def start(self, loaded: Any, args: list[str]) -> None:
        """Registers the hooks, and in detect mode removes unknown options from `args`. `loaded` is the outcome of the
        hook that loads the first conftest.py files."""
        plugins = self.config.pluginmanager
        if self.collection_watch and self.collection_watch.fall_back_on_error(loaded):
            plugins._noconftest = True
        self.command.read()
        self._check_unknown_options(self.command.list_unknown())
        if not self.mirror:
            args[:] = self.command.drop_unknown(args)
        plugins.register(self, "mesh-run")
        if self.mirror:
            plugins.register(self.collection_watch, "mesh-attempt")

    def _check_unknown_options(self, names: list[str]) -> None:
        """Falls back if options are unknown here, and notes those that seem mistyped. After an earlier fallback it does
        nothing, since the plugin or conftest.py that declares them may not be loaded."""
        if names and self.collection_watch and not self.reason:
            self.mistyped = [] if self.collection_watch.absent else [name for name in names if not find_owner(name)]
            owner = find_owner(names[0])
            self._fall_back(f"{names[0]} needs {owner}, which is not loaded here" if owner else
                            f"the option {names[0]} is unknown here")

    def _make_remote(self, ordering: Ordering) -> Remote:
        remote = Remote(self.config, self.node, self.command, ordering, self.summary)
        if self.has_workers:
            remote.options["variables"] = request.public_variables() | xdist.UNORDERED
        if self.earlier is None:  # a fallback may follow an upload
            self.earlier = remote.evaluation.sent_files.before.get("files", ())
        return remote

    def _fall_back(self, reason: str | None) -> None:
        """Leaves mirror mode if there is a reason. It is called in hook wrappers, which must not raise."""
        if reason and not self.reason:
            self.reason, self.mirror = reason, None
            self.config._validate_config_options = lambda: None  # type: ignore[method-assign]

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_cmdline_main(self) -> Generator[None, Any, None]:
        if self.mistyped:
            raise pytest.UsageError(f"--mesh: unrecognized arguments: {' '.join(self.mistyped)}; "
                                    f"{self.command.advise(self.mistyped[0])}")
        option = self.config.option
        self.has_workers = xdist.has_workers(self.config, self.command)
        self.parallel.read_options(self.command)
        option.mesh_dist = xdist.choose_dist(self.config, self.command)
        if sysconfig.get_config_var("Py_GIL_DISABLED"):  # a node would take the ordinary build of this version
            self.missing_python = "a free-threaded Python"
        self._choose_where_to_run()
        self.parallel.take_over(has_local_tests=bool(self.mirror and not self.local_line))
        if self.local_line and any(getattr(option, name, None) for name in ("looponfail", "regen_from")):
            print(self.local_line, flush=True)  # these options start no session in this process
        yield

    def _choose_where_to_run(self) -> None:
        """Handles the options that need this terminal or rewrite this checkout, and an interpreter that no node has.
        Called again after a fallback, and if the mesh lacks this version of Python."""
        self.local_line = ""
        interactive, update = self.command.find_interactive_option(), self.command.find_update_option()
        if interactive:
            need, obstacle = f"{interactive} needs this terminal", f"{interactive} does not work on a mesh"
        elif self.implementation != CPYTHON and not self.is_detect_chosen:
            need = obstacle = f"no node has {self.implementation}"
        elif self.missing_python and self.mirror:
            need = obstacle = f"no node has {self.missing_python}"
        elif update:
            need, obstacle = f"{update} rewrites this checkout", ""
        else:
            return
        objection = why_not_local(self.config) if self.mirror else self.reason
        self.local_line = "" if objection else f"mesh: the tests run here, because {need}"
        if objection and obstacle:
            remedy = "" if interactive else "; to test on the mesh's Python instead, add --mesh-mode=detect"
            raise pytest.UsageError(f"--mesh: {obstacle}, and the tests cannot run here, because {objection}{remedy}")
        if objection:
            self.config.option.mesh_dist = "no"
            self.summary.notes.append(f"{update} ran on the mesh, in one process, because {objection}" + (
                "" if self.config.option.mesh_fetch else "; without --mesh-fetch it changes no file here"))

    def pytest_sessionstart(self) -> None:
        top = find_top(self.config.rootpath, self.config.invocation_params.dir)
        self.command.local_plugins = LocalPlugins(self.config, self.command.list_plugins(), top)
        roles.declare_node_down(self.config)

    def pytest_report_header(self) -> list[str]:
        names = self.command.local_plugins.names
        return [] if self.local_line else [
            f"mesh: {self.node.name}" + (f"; plugins that stay here: {mode.join_names(names)}" if names else "")]

    @pytest.hookimpl(tryfirst=True)
    def pytest_collection(self, session: pytest.Session) -> bool | None:
        self.session = session
        if not self.mirror:
            self._collect_on_mesh(session)
            return True
        if self.local_line:
            return None
        self.command.is_mirror = True
        ordering = Ordering(self.config)
        ordering.failed.clear()  # pytest applies --lf itself
        self.remote = self._make_remote(ordering)
        self.remote.options.update(python=PYTHON, prefer_python=None)
        self.mirror.begin(self.remote)
        return None

    def _collect_on_mesh(self, session: pytest.Session) -> None:
        self.summary = Summary()
        if self.remote:
            self.remote.evaluation.early_upload.close()
        if self.is_forced:
            raise pytest.UsageError(f"--mesh-mode=mirror is not possible, because {self.reason}")
        self.summary.mode = f"detect mode, because {self.reason}"
        self.command.is_mirror = False
        self._choose_where_to_run()
        if self.implementation != CPYTHON:
            self.summary.notes.append(f"the mesh uses {CPYTHON}, not {self.implementation}")
        if self.missing_python:
            self.summary.notes.append(f"no node has {self.missing_python}")
        self.remote = self._make_remote(Ordering(self.config))
        self.remote.layout.add_dependencies()
        groups.link_modules(self.remote)
        skipped = checks.skip(self.remote, None)
        # Except in lenient mode, the processes on the mesh report the skipped checks themselves.
        self.skipped_checks = skipped if self.config.option.mesh_lenient else set()
        self.summary.notes += namesakes.check(self.config, self.remote.layout, self.is_detect_chosen)
        self.detect = Detect(self.remote)
        with exit_on_mesh_error():
            self.detect.collect(session)

    def _run_mirror(self, session: pytest.Session) -> None:
        assert self.mirror and self.remote
        totals = self.mirror.totals
        totals.collected = len(session.items)
        stop_at_collection_errors(session)
        try:
            if session.items:
                self.mirror.run(session, self.remote, self.parallel)
        except Fallback as reason:
            if self.remote.evaluation.lacks_python(PYTHON):
                self._stay_here(self.remote)
            else:
                self._fall_back(str(reason))
        except Refused as error:
            if error.code != PYTHON_MISSING:
                raise
            self._stay_here(self.remote)
        finally:
            if self.remote:
                totals.on_mesh = sum((self.remote.replayed & Counter(item.nodeid for item in session.items)).values())
                if totals.here < totals.collected or self.parallel.has_started:
                    self.skipped_checks = checks.skip(
                        self.remote, None if self.command.find_update_option() else session.items)

    def _stay_here(self, remote: Remote) -> None:
        """Leaves the collected tests to this machine, because no node has this version of Python."""
        remote.evaluation.early_upload.close()
        self.remote, self.summary, self.missing_python = None, Summary(), f"Python {PYTHON}"
        self._choose_where_to_run()

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtestloop(self, session: pytest.Session) -> bool | None:
        if self.mirror and not self.local_line:
            with exit_on_mesh_error():
                self._run_mirror(session)
        if self.mirror and self.local_line:
            write_line(self.config, self.local_line, yellow=True)
            return self.parallel.run_all() or None
        if not self.mirror and not self.detect:
            withdraw_collection(session)
            self._collect_on_mesh(session)
        if self.detect:
            if session.shouldfail and self.detect.collects_more:
                raise session.Failed(session.shouldfail)
            stop_at_collection_errors(session)
            self.detect.run(session)
        assert self.remote
        if self.remote.is_cut_short:
            raise session.Interrupted("the evaluation was cancelled on the mesh")
        return True

    def pytest_runtest_logreport(self, report: pytest.TestReport | pytest.CollectReport) -> None:
        if report.failed or self.outcomes.get(report.nodeid, "passed") == "passed":
            self.outcomes[report.nodeid] = report.outcome

    pytest_collectreport = pytest_runtest_logreport

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_sessionfinish(self, session: pytest.Session, exitstatus: int) -> Generator[None, Any, None]:
        """Makes errors outside of the tests count in the exit status. In detect mode, hooks could already change the
        status on the mesh, so here they may only excuse a run without tests."""
        if self.remote and (self.remote.replayed or self.parallel.has_started):
            checks.report_skipped(self.remote, self.skipped_checks, bool(self.mirror and self.mirror.totals.here),
                                  self.parallel.has_started)
        faults = self.summary.faults
        if has_too_many_warnings(self.config):  # pytest reports it here, so no process needs to
            faults[:] = [fault for fault in faults if fault.code != MAX_WARNINGS_ERROR]
            exitstatus = exitstatus or MAX_WARNINGS_ERROR
        if self.remote and (repair := verdict.find_repair(self.remote.results.document)):
            if exitstatus in (pytest.ExitCode.OK, pytest.ExitCode.NO_TESTS_COLLECTED):
                faults.append(verdict.Fault(repair, code=pytest.ExitCode.USAGE_ERROR))
            else:
                self.summary.notes.append(repair)
        add_faults_to_junit(self.config, [(fault.message, self._localise(fault.detail)) for fault in faults])
        if faults:  # hooks must see the status that plain pytest would have
            least = exitstatus if exitstatus == pytest.ExitCode.INTERRUPTED else 0
            session.exitstatus = exitstatus = max(least, *(fault.code for fault in faults))
        yield
        if self.mirror and session.exitstatus not in (pytest.ExitCode.OK, exitstatus):
            return
        if faults:
            session.exitstatus = exitstatus
        elif exitstatus != pytest.ExitCode.NO_TESTS_COLLECTED and self.detect and self.detect.remote.evaluation.id:
            session.exitstatus = exitstatus

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_terminal_summary(self, terminalreporter: Any) -> Generator[None, Any, None]:
        if self.remote:
            for module, text in self.remote.uncaptured.items():
                terminalreporter.write_sep("-", f"output of {module}")
                terminalreporter.write_line(self._localise(text))
        yield
        if self.remote:
            for text in filter(None, self.remote.journals.checks.values()):
                terminalreporter.write_line(self._localise(text).rstrip("\n"))
        if self.remote and self.remote.coverage_report:
            terminalreporter.write_sep("-", "coverage")
            terminalreporter.write_line(self.remote.coverage_report.strip("\n"))

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_unconfigure(self) -> Generator[None, Any, None]:
        """Prints the plugin's summary last, even if pytest prints none: its totals omit errors outside of the tests."""
        yield
        self.summary.has_failed = bool(self.session and self.session.exitstatus)
        if self.remote and self.node.sent:
            earlier = () if self.remote.evaluation.has_sent_all else self.earlier or ()
            notices.report_untracked(self.remote.layout, earlier, self.summary)
        if self.remote:
            self.summary.notes += self.remote.last_notes(self.outcomes)
        self.summary.notes += self.parallel.list_notes(bool(self.mirror), bool(self.local_line))
        if self.mirror and self.remote:
            self._sum_up_mirror(self.mirror, self.remote)
        for text, markup in self.summary.lines(self.config.getoption("verbose", 0)):
            write_line(self.config, self._localise(text), **markup)

    def _sum_up_mirror(self, mirror: Mirror, remote: Remote) -> None:
        assert self.collection_watch
        summary, absent = self.summary, self.collection_watch.absent
        summary.mode = "mirror mode, " + ("because --mesh-mode=mirror is given" if self.is_forced else "the default")
        is_denied = any(re.search("(?i)permi|read-only", record.get("longrepr", "")) for record in remote.results.tests
                        if record["test"] in remote.reported)
        if is_denied and hasattr(os, "geteuid") and os.geteuid() == 0:
            summary.notes.append("you are root here but not on the mesh, so tests of permissions may end differently")
        if absent:
            summary.facts.append(f"declared, but installed neither here nor on the mesh: {mode.join_names(absent)}")
        # A cancelled module names no node, although some of its tests may have results.
        mirror.totals.nodes = len(verdict.nodes(remote.results.document)) if not remote.is_cut_short else 0
        summary.totals = str(mirror.totals)

    def _localise(self, text: str) -> str:
        return self.remote.translator.localise(text) if self.remote else text
