"""The hooks of a run on a mesh. They lead pytest through mirror mode, detect mode, or first one and then the other."""

from __future__ import annotations

import contextlib
from typing import Any, Generator, Iterator

import pytest

from testmesh.plugin import write_line
from testmesh.plugin.choice import Choice
from testmesh.plugin.client import Node, NoNode, Refused
from testmesh.plugin.command import Command
from testmesh.plugin.detect import Detect
from testmesh.plugin.evaluation import SERVER_ERROR, MeshFault
from testmesh.plugin.mirror.run import Mirror
from testmesh.plugin.mode import Fallback
from testmesh.plugin.remote import Remote
from testmesh.plugin.reports import add_faults_to_junit
from testmesh.plugin.summary import Summary

INTERNAL_ERROR = 3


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


class MeshRun:
    def __init__(self, config: pytest.Config, node: Node, command: Command) -> None:
        self.config, self.node, self.command = config, node, command
        self.is_forced = config.known_args_namespace.mesh_mode == "mirror"
        self.summary = Summary(self.is_forced)
        self.mirror = Mirror(config) if self.is_forced else None
        self.detect: Detect | None = None
        self.remote: Remote | None = None

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_cmdline_main(self) -> Generator[None, Any, None]:
        option = self.config.option
        if hasattr(option, "numprocesses"):  # of pytest-xdist
            option.numprocesses, option.dist, option.tx = None, "no", []
        self.command.refuse_options()
        yield

    def pytest_report_header(self) -> str:
        return f"mesh: {self.node.name}"

    @pytest.hookimpl(tryfirst=True)
    def pytest_collection(self, session: pytest.Session) -> bool | None:
        choice = Choice(self.config)
        if self.mirror:
            choice.failed.clear()  # pytest applies --lf itself
        self.remote = Remote(self.config, self.node, self.command, choice, self.summary)
        if self.mirror:
            return None
        self.detect = Detect(self.remote)
        with blaming():
            self.detect.collect(session)
        return True

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtestloop(self, session: pytest.Session) -> bool:
        assert self.remote
        if self.mirror:
            stop_at_collection_errors(session)
            self.mirror.proof.collected = len(session.items)
            try:
                with blaming():
                    if session.items:
                        self.mirror.run(session, self.remote)
            except Fallback as reason:
                raise pytest.UsageError(f"--mesh-mode=mirror: {reason}") from None
        if self.detect:
            if session.shouldfail and self.detect.collects_more:
                raise session.Failed(session.shouldfail)
            stop_at_collection_errors(session)
            self.detect.run(session)
        if self.remote.is_cut_short:
            raise session.Interrupted("the evaluation was cancelled on the mesh")
        return True

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_sessionfinish(self, session: pytest.Session, exitstatus: int) -> Generator[None, Any, None]:
        """Hooks had their say on the mesh. Here, where no test ran, they may only excuse a run without tests."""
        faults = self.summary.faults
        add_faults_to_junit(self.config, [(fault.message, self._localise(fault.detail)) for fault in faults])
        yield
        if faults:
            session.exitstatus = max(fault.code for fault in faults)
        elif exitstatus != pytest.ExitCode.NO_TESTS_COLLECTED:
            session.exitstatus = exitstatus

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_terminal_summary(self, terminalreporter: Any) -> Generator[None, Any, None]:
        yield
        if self.remote and self.remote.coverage_report:
            terminalreporter.write_sep("-", "coverage")
            terminalreporter.write_line(self.remote.coverage_report.strip("\n"))

    @pytest.hookimpl(tryfirst=True)
    def pytest_unconfigure(self) -> None:
        """Last of all, and also without a summary: the line of totals does not show a fault."""
        if self.remote:
            self.summary.notes += self.remote.early.retractions(self.remote.results.tests, self.remote.reported)
        if self.mirror:
            self.summary.proof = str(self.mirror.proof)
        for text, marks in self.summary.lines():
            write_line(self.config, self._localise(text), **marks)

    def _localise(self, text: str) -> str:
        return self.remote.translator.localise(text) if self.remote else text
