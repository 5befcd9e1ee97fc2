"""The hooks of a run on a mesh. They lead pytest through mirror mode, detect mode, or first one and then the other."""

from __future__ import annotations

import contextlib
import os
import sys
from collections import Counter
from typing import Any, Collection, Generator, Iterator

import pytest

from testmesh.plugin import environ, mode, namesakes, notices, verdict, write_line
from testmesh.plugin.attempt import Attempt, withdraw_collection
from testmesh.plugin.choice import Choice
from testmesh.plugin.client import Node, NoNode, Refused
from testmesh.plugin.command import TOLERATED, Command
from testmesh.plugin.detect import Detect
from testmesh.plugin.evaluation import SERVER_ERROR, MeshFault
from testmesh.plugin.mirror.run import Mirror
from testmesh.plugin.mode import Fallback
from testmesh.plugin.remote import Remote
from testmesh.plugin.reports import add_faults_to_junit
from testmesh.plugin.summary import Summary

INTERNAL_ERROR = 3
MAX_WARNINGS_ERROR = 6
PYTHON = "%d.%d" % sys.version_info[:2]


@contextlib.contextmanager
def blaming() -> Iterator[None]:
    """Ends pytest with the exit code that tells the mesh's faults from the user's."""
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
        many = "s" if session.testsfailed != 1 else ""
        raise session.Interrupted(f"{session.testsfailed} error{many} during collection")


def has_too_many_warnings(config: pytest.Config) -> bool:
    reporter: Any = config.pluginmanager.getplugin("terminalreporter")
    limit = reporter._get_max_warnings() if hasattr(reporter, "_get_max_warnings") else None
    return limit is not None and len(reporter.stats.get("warnings", ())) > limit


class MeshRun:
    """Made before pytest loads a conftest.py, and registered by start() after that."""

    def __init__(self, config: pytest.Config, node: Node, command: Command) -> None:
        self.config, self.node, self.command = config, node, command
        self.is_forced = config.known_args_namespace.mesh_mode == "mirror"
        self.summary = Summary(self.is_forced)
        self.reason: str | None = None  # for detect mode
        self.attempt: Attempt | None = None
        self.mirror: Mirror | None = None
        self.detect: Detect | None = None
        self.remote: Remote | None = None
        self.session: pytest.Session | None = None
        self.mistyped: list[str] = []  # unknown options that no missing package explains
        self.earlier: Collection[str] | None = None  # the files of the run before
        self._fall_back(mode.by_options(config.known_args_namespace, PYTHON))
        if not self.reason:
            environ.apply(config)
            self.attempt = Attempt(config, self._fall_back)
            self._fall_back(self.attempt.explain_runner())
        self._fall_back(command.tolerate_settings())
        if not self.reason:
            self.mirror = Mirror(config)

    def start(self, loaded: Any, args: list[str]) -> None:
        """`loaded` is the outcome of loading the first conftest.py files."""
        plugins = self.config.pluginmanager
        if self.attempt and self.attempt.rescue(loaded):
            plugins._noconftest = True
        args[:] = self.command.read()
        self._judge_unknown(self.command.list_unknown())
        plugins.register(self, "mesh-run")
        if self.mirror:
            plugins.register(self.attempt, "mesh-attempt")

    def _judge_unknown(self, names: list[str]) -> None:
        """After a fallback, the plugin or the conftest.py that has an option may not be loaded."""
        if names and self.attempt and not self.reason:
            self.mistyped = [] if self.attempt.absent else [name for name in names if not TOLERATED.fullmatch(name)]
            self._fall_back(f"the option {names[0]} is unknown here")

    def _make_remote(self, choice: Choice) -> Remote:
        remote = Remote(self.config, self.node, self.command, choice, self.summary)
        if self.earlier is None:  # a fallback may follow an upload
            self.earlier = remote.evaluation.memory.before.get("files", ())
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
                                    "for a plugin that only the mesh installs, add --mesh-mode=detect")
        option = self.config.option
        if hasattr(option, "numprocesses"):  # of pytest-xdist
            option.numprocesses, option.dist, option.tx = None, "no", []
        self.command.refuse_options()
        yield

    def pytest_report_header(self) -> str:
        return f"mesh: {self.node.name}"

    @pytest.hookimpl(tryfirst=True)
    def pytest_collection(self, session: pytest.Session) -> bool | None:
        self.session = session
        if not self.mirror:
            self._collect_on_mesh(session)
            return True
        choice = Choice(self.config)
        choice.failed.clear()  # pytest applies --lf itself
        self.remote = self._make_remote(choice)
        self.remote.options.update(python=PYTHON, prefer_python=None)
        self.mirror.begin(self.remote)
        return None

    def _collect_on_mesh(self, session: pytest.Session) -> None:
        self.summary = Summary(is_strict=False)
        if self.remote:
            self.remote.evaluation.ahead.close()
        if self.is_forced:
            raise pytest.UsageError(f"--mesh-mode=mirror is not possible, because {self.reason}")
        self.summary.mode = f"detect mode, because {self.reason}"
        self.remote = self._make_remote(Choice(self.config))
        self.remote.layout.add_dependencies()
        is_chosen = bool(mode.by_options(self.config.known_args_namespace, PYTHON))
        for warning in namesakes.check(self.config, self.remote.layout, is_chosen):
            self.summary.warn(warning)
        self.detect = Detect(self.remote)
        with blaming():
            self.detect.collect(session)

    def _run_mirror(self, session: pytest.Session) -> None:
        assert self.mirror and self.remote
        proof = self.mirror.proof
        proof.collected = len(session.items)
        stop_at_collection_errors(session)
        try:
            if session.items:
                self.mirror.run(session, self.remote)
        except Fallback as reason:
            self._fall_back(str(reason))
        except Refused as error:
            self._fall_back(mode.by_refusal(error.code, str(error)))
            if not self.reason:
                raise
        finally:
            proof.on_mesh = sum((self.remote.replayed & Counter(item.nodeid for item in session.items)).values())

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtestloop(self, session: pytest.Session) -> bool:
        if self.mirror:
            with blaming():
                self._run_mirror(session)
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

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_sessionfinish(self, session: pytest.Session, exitstatus: int) -> Generator[None, Any, None]:
        """Hooks had their say on the mesh. Here they may excuse a run without tests, and fail a mirrored one."""
        faults = self.summary.faults
        if has_too_many_warnings(self.config):  # pytest reports it here, so no process needs to
            faults[:] = [fault for fault in faults if fault.code != MAX_WARNINGS_ERROR]
            exitstatus = exitstatus or MAX_WARNINGS_ERROR
        add_faults_to_junit(self.config, [(fault.message, self._localise(fault.detail)) for fault in faults])
        yield
        if faults:
            session.exitstatus = max(fault.code for fault in faults)
        elif exitstatus != pytest.ExitCode.NO_TESTS_COLLECTED and self.remote and self.remote.evaluation.id:
            session.exitstatus = exitstatus or (self._judge_hooks(session.exitstatus) if self.mirror else exitstatus)

    def _judge_hooks(self, code: int) -> int:
        """A local hook has seen all reports, but none of the state that tests left on the mesh."""
        assert self.mirror
        if not code or self.mirror.proof.here:
            return code
        self.summary.warn(f"a hook asked for exit code {int(code)} here, where no test ran, but not on the mesh; "
                          "with --mesh-dist=no it sees the whole suite there")
        return code if self.is_forced else pytest.ExitCode.OK

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_terminal_summary(self, terminalreporter: Any) -> Generator[None, Any, None]:
        for module, text in self.remote.printed.items() if self.remote else ():
            terminalreporter.write_sep("-", f"output of {module}")
            terminalreporter.write_line(self._localise(text))
        yield
        if self.remote and self.remote.coverage_report:
            terminalreporter.write_sep("-", "coverage")
            terminalreporter.write_line(self.remote.coverage_report.strip("\n"))

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_unconfigure(self) -> Generator[None, Any, None]:
        """Last of all, and also without a summary: the line of totals does not show a fault."""
        yield
        self.summary.has_failed = bool(self.session and self.session.exitstatus)
        if self.remote and self.node.sent:
            earlier = () if self.remote.evaluation.has_sent_all else self.earlier or ()
            notices.name_files(self.remote.layout, earlier, self.summary)
        if self.remote:
            self.summary.notes += self.remote.last_notes()
        if self.mirror and self.remote:
            self._sum_up_mirror(self.mirror, self.remote)
        for text, marks in self.summary.lines(is_quiet=self.config.getoption("verbose", 0) < 0):
            write_line(self.config, self._localise(text), **marks)

    def _sum_up_mirror(self, mirror: Mirror, remote: Remote) -> None:
        assert self.attempt
        summary, absent = self.summary, self.attempt.absent
        summary.mode = "mirror mode, " + ("because --mesh-mode=mirror is given" if self.is_forced else "the default")
        if remote.reported and hasattr(os, "geteuid") and os.geteuid() == 0:
            summary.notes.append("you are root here but not on the mesh, so tests of permissions may end differently")
        if absent:
            summary.details.append(f"declared, but installed neither here nor on the mesh: {mode.listed(absent)}")
        mirror.proof.nodes = len(verdict.nodes(remote.results.document))
        summary.proof = str(mirror.proof)

    def _localise(self, text: str) -> str:
        return self.remote.translator.localise(text) if self.remote else text
