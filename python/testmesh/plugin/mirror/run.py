"""The steps of a run in mirror mode, which follow pytest's own collection."""

from __future__ import annotations

import pytest

from testmesh.plugin.mirror.proof import Proof
from testmesh.plugin.mirror.upload import Upload
from testmesh.plugin.remote import Remote
from testmesh.plugin.reports import is_collector


class Mirror:
    """Made before pytest loads a conftest.py. Each step may raise Fallback until the first test is reported."""

    def __init__(self, config: pytest.Config) -> None:
        self.config = config
        self.proof = Proof()

    def run(self, session: pytest.Session, remote: Remote) -> None:
        """Takes the place of pytest's loop over `session.items`, which is not empty."""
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

    def _evaluate(self, remote: Remote, upload: Upload) -> None:
        remote.evaluate()

    def _report(self, session: pytest.Session, remote: Remote) -> None:
        records = [record for record in remote.results.tests if not is_collector(record)]
        self.proof.on_mesh = len(records)
        remote.replay_all(session, records)
