"""The steps of a run in mirror mode, which follow pytest's own collection."""

from __future__ import annotations

import pytest

from testmesh.plugin import verdict
from testmesh.plugin.mirror.files import Files, drop_unsafe
from testmesh.plugin.mirror.proof import Proof
from testmesh.plugin.mirror.tests import Tests
from testmesh.plugin.mirror.upload import Upload
from testmesh.plugin.remote import Remote


class Mirror:
    """Made before pytest loads a conftest.py. Each step may raise Fallback until the first test is reported."""

    def __init__(self, config: pytest.Config) -> None:
        self.config = config
        self.proof = Proof()
        self.files = Files(config)
        self.tests = Tests(config)

    def run(self, session: pytest.Session, remote: Remote) -> None:
        """Takes the place of pytest's loop over `session.items`, which is not empty."""
        drop_unsafe(remote.layout)
        upload = Upload(self.config, remote.layout.files)
        self._describe(session, remote, upload)
        try:
            self._evaluate(remote, upload)
        except KeyboardInterrupt:
            self._report(session, remote)
            raise
        remote.finish()
        self._report(session, remote)

    def _describe(self, session: pytest.Session, remote: Remote, upload: Upload) -> None:
        """Adds the packages, the files and the tests of this machine to the request."""
        remote.options["mirror"] = True
        self.files.describe(remote, upload, [])
        upload.add_json("tests.json", self.tests.describe(session.items, remote.layout, lambda item: ""))

    def _evaluate(self, remote: Remote, upload: Upload) -> None:
        remote.evaluate()

    def _report(self, session: pytest.Session, remote: Remote) -> None:
        records = [record for _, record in self.tests.match(remote.results.tests) if record] + self.tests.others
        remote.summary.notes += self.tests.notes(verdict.modules(remote.results.document))
        self.proof.on_mesh = len(records)
        remote.replay_all(session, records)
