"""The pure parts of tests/lib/checker. Each rule of the judge must object to some small history."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from checker import history, judge
from checker.history import Event
from checker.schedule import FRONT, FULL_NODES, steps_of

pytestmark = pytest.mark.harmless


def event(action: str, node: int | None = None, status: int | None = None, body: Any = None, **arguments: Any) -> Event:
    return Event(action, 0, 0, node, arguments, status, body)


def upload(node: int = 0, id: str = "a", key: str | None = None, replicas: int = 3) -> Event:
    return event("upload", node, 202, {"id": id, "replicas": replicas}, key=key, name="week", marks={"eva": 7})


def read(node: int, nota: int | None = 7, id: str = "a", mark: int | None = None, **fields: Any) -> Event:
    project = {"nota": nota, "passed": nota or 0, "failed": 20 - (nota or 0)}
    if mark is not None:
        project.update(mark=mark, adjustment={"comment": "Checked"})
    return event(
        "read", node, 200, {"status": "done", "projects": {"eva": project}, "module_results": {}, **fields}, id=id
    )


def missing(node: int) -> Event:
    return event("read", node, 404, id="a")


def edit(node: int, value: Any, status: int | None = 200, id: str = "a") -> Event:
    return event("edit", node, status, id=id, student="eva", value=value)


def listing(node: int, *ids: str, status: str = "done") -> Event:
    items = [{"id": id, "status": status} for id in ids]
    return event("list", node, 200, {"evaluations": list(ids), "items": items}, name="week")


def stats(passed: int) -> Event:
    return event("stats", FRONT, 200, {"all": {"passed": passed, "evaluations": 1}})


def everywhere(nota: int | None = 7, **fields: Any) -> list[Event]:
    return [read(node, nota, **fields) for node in FULL_NODES]


def extended(deadline: str | None) -> list[Event]:
    body = {"students": [{"name": "eva", "deadline": deadline}]}
    return [event("read_assignment", node, 200, body, id="term") for node in FULL_NODES]


def hand_in(status: int | None = 202) -> Event:
    return event("hand_in", FRONT, status, student="eva", mark=7)


def attempts(count: int = 1, mark: int | None = 7, warning: str = "") -> list[Event]:
    body = {"students": [{"name": "eva", "attempts": count, "mark": mark}], "warnings": [warning]}
    return [event("read_attempts", node, 200, body) for node in FULL_NODES]


def export(mark: int | None = None, may_be_stale: bool = False) -> Event:
    return event("export", 0, 200, {"text": f"project,mark\neva,{mark or ''}\n", "may_be_stale": may_be_stale})


def in_turn(*events: Event) -> list[Event]:
    return [one._replace(begin=at, end=at + 0.5) for at, one in enumerate(events)]


def broken_rules(events: list[Event]) -> set[str]:
    return {violation.rule for violation in judge.violations(events)}


END = event("end_of_faults")
A_MINUTE = [event("heal")] * 60
KEYED = [upload(0, key="k"), upload(2, "b", key="k")]
BOTH = [*everywhere(), *everywhere(id="b")]
TWO_REQUESTS = [{"why": "this id has two requests"}]

# The events during the faults, the reads after them, and the broken rules.
CASES = {
    "sound": ([upload(), missing(1), read(1, None, status="running"), read(1)], everywhere(), ""),
    "mark changes": ([read(0, 9)], everywhere(), "final_results_are_equal"),
    "outcome changes": (
        [read(0, module_results={"eva": {"t.py": {"outcome": "lost"}}})],
        everywhere(),
        "final_results_are_equal",
    ),
    "provisional is replaced": ([read(0), read(1, None, degraded=True)], everywhere(), ""),
    "provisional stays": ([upload(), read(0, degraded=True)], everywhere(degraded=True), ""),
    "provisional wins": ([read(0), event("wipe", 0)], everywhere(9, degraded=True), "final_results_stay"),
    "node goes back": ([read(0), read(0, degraded=True)], everywhere(), "final_results_stay"),
    "killed node forgets": ([read(0), event("kill", 0), missing(0)], everywhere(), "final_results_stay"),
    "wiped node forgets": ([read(0), event("wipe", 0), missing(0)], everywhere(), ""),
    "other node is wiped": ([read(0), event("wipe", 1), missing(0)], everywhere(), "final_results_stay"),
    "provisionals differ": ([], [*everywhere(degraded=True), read(3, 9, degraded=True)], "nodes_agree_on_results"),
    "two final results": ([], everywhere(warnings=[{"why": "has two final results"}]), "nothing_conflicts"),
    "twins are cancelled": (
        [upload()],
        everywhere(status="cancelled", warnings=TWO_REQUESTS),
        "nothing_conflicts students_get_their_marks",
    ),
    "two ids during the faults": (KEYED, BOTH, ""),
    "two ids after the faults": ([], [*KEYED, *BOTH], "a_key_has_one_evaluation"),
    "one replica": ([upload(replicas=1)], everywhere(), "uploads_have_two_copies"),
    "upload is lost": ([upload()], list(map(missing, FULL_NODES)), "uploads_stay"),
    "edit stays": ([read(0), edit(0, 1), edit(0, 2)], everywhere(mark=2), ""),
    "edit is lost": ([edit(0, 1), event("wipe", 0)], everywhere(), "edits_stay"),
    "earlier edit wins": ([edit(0, 1), edit(0, 2)], everywhere(mark=1), "edits_stay"),
    "shown edit wins": ([edit(0, 1), read(1, mark=1), edit(1, 2)], everywhere(mark=1), "edits_stay"),
    "concurrent edit wins": ([edit(0, 1), read(1), edit(1, 2)], everywhere(mark=1), ""),
    "failed edit is lost": ([edit(0, 1, 503), edit(0, 2, None)], everywhere(), ""),
    "failed edit wins": ([edit(0, 1, 503), read(0, mark=1), edit(0, 2, None), edit(0, 3)], everywhere(mark=2), ""),
    "refused edit wins": ([edit(0, 1, 422)], everywhere(mark=1), "edits_have_a_request"),
    "edits differ": ([edit(0, 1, 503)], [*everywhere(), read(0, mark=1)], "nodes_agree_on_edits"),
    "extension stays": ([edit(0, "2100-01-02", id="term")], extended("2100-01-02T00:00:00Z"), ""),
    "extension is lost": ([edit(0, "2100-01-02", id="term")], extended(None), "edits_stay"),
    "no mark": ([upload()], everywhere(None), "students_get_their_marks"),
    "no provisional mark": ([upload()], everywhere(None, degraded=True), "students_get_their_marks"),
    "wrong mark": ([upload()], everywhere(1), "students_get_their_marks"),
    "wrong provisional mark": ([upload(), read(0, 9, degraded=True)], everywhere(), "students_get_their_marks"),
    "student is missing": ([upload()], everywhere(projects={}), "students_get_their_marks"),
    "never ends": ([upload()], everywhere(status="running"), "students_get_their_marks"),
    "attempt is marked": ([hand_in(None), hand_in(), export(), export(7)], attempts(), ""),
    "no receipt, no attempt": ([hand_in(503)], attempts(0), ""),
    "receipt is cancelled": ([hand_in()], attempts(0), "attempts_stay"),
    "retry is an attempt": ([hand_in()], attempts(2), "attempts_stay"),
    "attempt has no mark": ([hand_in()], attempts(mark=None), "attempts_get_their_marks"),
    "export has a wrong mark": ([hand_in(), export(9)], attempts(), "attempts_get_their_marks"),
    "attempt is provisional": ([hand_in()], attempts(warning="It is provisional"), "attempts_end_without_a_warning"),
    "export lags": ([hand_in(), export(7), export()], attempts(), ""),
    "export is old": ([hand_in(), export(7), *A_MINUTE, export()], attempts(), "exports_are_recent_or_warn"),
    "old export warns": ([hand_in(), export(7), *A_MINUTE, export(may_be_stale=True)], attempts(), ""),
    "in order": ([listing(1, "a"), upload(1, "b"), listing(2, "b", "a")], BOTH, ""),
    "reordered": ([listing(1, "a"), upload(1, "b"), listing(2, "a", "b")], BOTH, "evaluations_keep_their_order"),
    "order is unknown": ([listing(0, "a"), upload(1, "b"), listing(1, "a", "b")], BOTH, ""),
}


@pytest.mark.parametrize("case", CASES)
def test_the_verdict_on_a_stored_history(case: str, tmp_path: Path) -> None:
    during, after, rules = CASES[case]
    with (tmp_path / "history").open("w") as file:
        recorder = history.Recorder(file)
        for one in in_turn(*during, END, *after):
            recorder.add(one)
    assert broken_rules(history.load(tmp_path / "history")) == set(rules.split())


# Requests to nginx that are right for a mesh with faults, and the rule that they break on a sound one.
BACK, LISTS = "sound_reads_never_go_back", "sound_lists_have_each_upload_once"
SOUND_CASES = {
    "one server": ([upload(), listing(0, "a"), stats(0), read(0), stats(7), hand_in(), attempts()[0], export(7)], ""),
    "upload is refused": ([upload()._replace(status=503)], "sound_requests_succeed"),
    "accepted is unknown": ([upload(), missing(0)], "sound_requests_succeed"),
    "export warns": ([export(may_be_stale=True)], "sound_responses_do_not_warn"),
    "result is degraded": ([read(0, degraded=True)], "sound_responses_do_not_warn"),
    "list is empty": ([upload(), listing(0)], LISTS),
    "upload counts twice": ([upload(), listing(0, "b", "a")], LISTS),
    "list lacks the end": ([upload(), read(0), listing(0, "a", status="running")], BACK),
    "totals fall": ([stats(7), stats(6)], BACK),
    "attempt is missing": ([hand_in(), attempts(0)[0]], BACK),
    "export is empty": ([hand_in(), attempts()[0], export()], BACK),
    "edit is missing": ([edit(0, 1), read(0)], BACK),
}


@pytest.mark.parametrize("case", SOUND_CASES)
def test_a_sound_mesh_is_held_to_one_server(case: str) -> None:
    during, rules = SOUND_CASES[case]
    last = everywhere(mark=1 if during[0].action == "edit" else None)
    events = in_turn(*(one._replace(node=FRONT) for one in during), END, *last, *attempts())
    assert not broken_rules(events)
    assert broken_rules([*events, event("sound")._replace(end=len(during))]) == set(rules.split())


def test_each_rule_has_a_case() -> None:
    broken = {rule for *_, rules in [*CASES.values(), *SOUND_CASES.values()] for rule in rules.split()}
    assert broken == {rule.__name__ for rules in judge.RULES.values() for rule in rules}


def test_overlapping_reads_have_no_order() -> None:
    final, running, *rest = in_turn(read(0), read(0, status="running"), END, *everywhere())
    assert broken_rules([final, running, *rest])
    assert not broken_rules([final._replace(end=running.end), running, *rest])


@pytest.mark.parametrize("events", [everywhere(), [upload(), END], [*everywhere(), END, read(0)]])
def test_an_incomplete_history_does_not_pass(events: list[Event]) -> None:
    with pytest.raises(ValueError, match="incomplete"):
        judge.violations(in_turn(*events))


def test_a_schedule_has_each_fault_within_the_conditions() -> None:
    for seed in range(50):
        assert steps_of(seed) == steps_of(seed) != steps_of(seed + 1)
        faults = [step.action for step in steps_of(seed) if step.actor == "cluster"]
        assert faults.count("wipe") == faults.count("break_cache") == faults.count("shift_clock") == 1
        assert faults.count("kill") + faults.count("stop") == faults.count("start") > 1
        assert faults.count("pause") == faults.count("resume") > 0
        assert [fault for fault in faults if fault in ("partition", "heal")][-1] == "heal"
    assert {"stop", "delay_syncs"} <= {step.action for seed in range(6) for step in steps_of(seed)}
    assert {step.arguments["rejects"] for step in steps_of(0) if step.action == "partition"} == {False, True}
