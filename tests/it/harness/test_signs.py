"""The kernel's counters show failed connections to mirror mode."""

from __future__ import annotations

import harness
import pytest

pytestmark = pytest.mark.harmless

COUNTERS = b"""Ip: Forwarding OutNoRoutes
Ip: 2 1
Tcp: ActiveOpens AttemptFails
Tcp: 50 20
Udp: InDatagrams NoPorts
Udp: 7 300
UdpLite: InDatagrams NoPorts
UdpLite: 0 4000
"""


def test_the_failures_of_all_protocols_count(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.syspath_prepend(harness.ROOT + "/python")
    signs = harness.load("signs")
    monkeypatch.setattr(signs, "read", lambda fd, size: COUNTERS)
    assert signs.count_connections() == (50, 20, 4321)
