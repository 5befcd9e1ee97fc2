"""Seeds of all modes; TESTMESH_FULL=1 takes 2,000."""

import os
import sys

import pytest

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from simulator import FULL, sanitized, seeds

pytestmark = pytest.mark.ci

MODES = ("crash", "part", "perm", "disk", "blackout")
COUNT = 400 if FULL else 10


@pytest.mark.harmless
@pytest.mark.parametrize("mode", MODES)
def test_one_seed_in_the_debug_build(mode):
    assert seeds("--mode", mode, "--seed", 1, "--count", 1, program=sanitized())[0] == 1


@pytest.mark.parametrize("mode", MODES)
def test_what_must_hold_holds(mode):
    assert seeds("--mode", mode, "--seed", 1, "--count", COUNT)[0] == COUNT


def test_modules_with_a_bond_stay_together_when_their_node_is_killed() -> None:
    count = 100 if FULL else 10
    assert seeds("--scenario", "bond", "--seed", 2, "--count", count)[0] == count


@pytest.mark.parametrize("scenario", ("least-loaded", "long-suite", "only-helpers", "slow-preparation",
                                      "first-upload"))
def test_projects_are_prepared_on_the_right_nodes(scenario):
    count = 100 if FULL else 10
    assert seeds("--scenario", scenario, "--seed", 2, "--count", count)[0] == count


@pytest.mark.parametrize("scenario", ("frozen-home", "cut-home", "no-index", "no-index-for-long", "failed-plan"))
def test_a_troubled_node_costs_no_receipt_and_no_mark(scenario):
    count = 100 if FULL else 3
    assert seeds("--scenario", scenario, "--seed", 2, "--count", count)[0] == count


@pytest.mark.parametrize("scenario", ("refresh", "silent-peers", "stopped", "retired"))
def test_a_mesh_acts_as_one_server(scenario):
    count = 100 if FULL else 3
    assert seeds("--scenario", scenario, "--seed", 2, "--count", count)[0] == count


@pytest.mark.parametrize("workers", (0, 3))
@pytest.mark.parametrize("scenario", ("rolling", "rolling-5", "repair", "repair-5", "two-leave", "broken-link", "heir",
                                      "expired", "same-address"))
def test_replacing_nodes_loses_nothing(scenario, workers):
    count = 100 if FULL else 1
    assert seeds("--scenario", scenario, "--workers", workers, "--seed", 2, "--count", count)[0] == count


@pytest.mark.parametrize("scenario", ("hanging-suite", "slow-installation", "replicas-missing", "replicas-retired",
                                      "cancelled-without-replicas"))
def test_every_wait_has_a_reason_and_an_end(scenario):
    count = 100 if FULL else 3
    assert seeds("--scenario", scenario, "--seed", 2, "--count", count)[0] == count


def test_a_repository_whose_token_was_lost_with_its_holders_ends():
    assert seeds("--mode", "perm", "--seed", 980336, "--count", 1)[0] == 1


@pytest.mark.parametrize("seed", (24, 41, 77))
def test_a_read_shows_a_plan_that_its_leader_still_lacks(seed):
    assert seeds("--scenario", "refresh", "--seed", seed)[0] == 1
