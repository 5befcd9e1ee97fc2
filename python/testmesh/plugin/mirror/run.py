"""The steps of a run in mirror mode, in which the mesh reproduces this machine's packages and selection of tests.

After pytest has collected locally, Mirror.run() describes the packages, files and tests, runs them on the mesh and
reports the results. Then it runs here the tests that have no result. The hooks in ../run.py call it.
"""

from __future__ import annotations

import itertools
import math

import pytest

from testmesh.plugin import signals, verdict
from testmesh.plugin.early_failures import is_failure
from testmesh.plugin.mirror import units
from testmesh.plugin.mirror.files import Files
from testmesh.plugin.mirror.import_path import read_initial_path
from testmesh.plugin.mirror.local import LocalRunner, Pair
from testmesh.plugin.mirror.packages import NewPlan, Packages
from testmesh.plugin.mirror.parallel import Parallel
from testmesh.plugin.mirror.playback import Playback
from testmesh.plugin.mirror.rejected import Rejected
from testmesh.plugin.mirror.tests import Tests
from testmesh.plugin.mirror.totals import Totals
from testmesh.plugin.mirror.upload import Upload
from testmesh.plugin.remote import Remote

INTERRUPTED_CLEANUP_S = 0.3


class Mirror:
    """Create it before pytest loads a conftest.py. Until the first test is reported, each step may raise Fallback to
    switch to detect mode."""

    def __init__(self, config: pytest.Config) -> None:
        self.config = config
        self.totals = Totals()
        self.start = read_initial_path(config)
        self.files = Files(config)
        self.tests = Tests(config)

    def begin(self, remote: Remote) -> None:
        """Starts the upload before the collection, so that the two overlap."""
        remote.evaluation.start_early_upload()

    def run(self, session: pytest.Session, remote: Remote, parallel: Parallel) -> None:
        """Takes the place of pytest's loop over `session.items`, which is not empty."""
        with parallel.running(session, remote, self.tests.census):
            self._run(session, remote, LocalRunner(remote, self.totals, parallel))

    def _run(self, session: pytest.Session, remote: Remote, local: LocalRunner) -> None:
        upload = Upload(self.config, remote.layout.files)
        remote.early.is_excused = local.missed.find
        try:
            self._evaluate(session, remote, upload, local)
        except KeyboardInterrupt:
            remote.is_cut_short = True
            if remote.results.document:
                self._report(session, remote, local.withdraw(self.tests.match(remote.results.tests)))
            if begun := local.parallel.cut_short(waits=False):
                local.run(session, begun, self.tests.why_missing)
            raise
        self.files.check_uses(remote.layout, local.take_warnings())
        local.take_limits()
        if remote.results.document:
            remote.finish()
        pairs = local.withdraw(self.tests.match(remote.results.tests))
        self.tests.others = [record for record in self.tests.others if record["module"] not in local.modules]
        try:
            left = self._report(session, remote, pairs)
        except pytest.exit.Exception as error:  # a run that passes needs the local tests before that call
            exits = remote.journals.exits
            before = itertools.takewhile(lambda pair: not pair[1] or pair[1]["test"] not in exits, pairs)
            if exits and error.returncode == 0 and not remote.is_cut_short and not local.parallel.count:
                local.run(session, [item for item, record in before if not record], self.tests.why_missing)
            raise
        if remote.is_cut_short:
            left = local.parallel.cut_short(waits=True)
        if not left:
            return
        try:
            local.run(session, left, self.tests.why_missing)
        finally:
            remote.evaluation.tell_handed_back(remote.results.document, self.totals.here - len(local.skipped_twice))

    def _describe(self, session: pytest.Session, remote: Remote, upload: Upload, packages: Packages,
                  local: LocalRunner) -> bool:
        """Adds the packages, the files and the tests of this machine to the request. Returns whether it has a test."""
        remote.options["mirror"] = True
        packages.describe(upload)
        self.files.describe(remote, upload, packages.withheld_modules(), packages.withheld_files(),
                            set(local.missed.present))
        local.keep_groups_here(session.items)
        listed = self.tests.describe(session.items, remote.layout, local.flags_of)
        listed["units"] = units.link(remote, session.items,
                                     {row[0] for rows in listed["modules"].values() for row in rows})
        upload.add_json("tests.json", listed)
        # The mesh counts a module that skips itself as one test.
        remote.options["collected"] = len(session.items) + sum(not rows for rows in listed["modules"].values())
        return any(listed["modules"].values())

    def _evaluate(self, session: pytest.Session, remote: Remote, upload: Upload, local: LocalRunner) -> None:
        """Runs the tests on the mesh. Submits again if the mesh rejects further packages, or if --maxfail has stopped
        it for a failure that does not count."""
        self.files.loaded.stop()
        packages = Packages(self.start, remote.layout, Rejected(self.config), self.files.loaded.files)
        remote.check = packages.check
        trials: list[str] = []  # evaluations that only found out which packages the mesh lacks
        wait_s = math.inf  # for their deletion
        try:
            while True:
                present = set(local.missed.present)
                if not self._describe(session, remote, upload, packages, local):
                    return
                self.files.check_here(remote)
                try:
                    document = remote.evaluate().document
                    if not (remote.was_stopped() and local.has_too_few_failures() and present != local.missed.present):
                        break
                except NewPlan:
                    trials.append(remote.evaluation.id)
        except KeyboardInterrupt:
            wait_s = INTERRUPTED_CLEANUP_S
            raise
        finally:  # only now, because the next one takes its files from them
            deleted = set(signals.take_in_thread(filter(remote.evaluation.delete, trials), wait_s) if trials else ())
            remote.summary.details += [f"evaluation {id} only found out which packages the mesh lacks; it could not be "
                                       "deleted" for id in trials if id not in deleted]
        self.totals.equal = packages.count_equal(document)
        has_failed = remote.faults or any(map(is_failure, remote.results.tests))  # a difference may be the cause
        (remote.summary.details if has_failed else remote.summary.facts).extend(packages.notes(document))

    def _report(self, session: pytest.Session, remote: Remote, pairs: list[Pair]) -> list[pytest.Item]:
        """Reports the results of the mesh, and returns the tests without one."""
        remote.summary.notes += self.tests.notes(verdict.modules(remote.results.document))
        playback = Playback(remote)
        try:
            playback.report_tests(session, [(item, record) for item, record in pairs if record])
            remote.replay_all(session, self.tests.others)
        finally:
            playback.report_workers()
        return [item for item, record in pairs if not record]
