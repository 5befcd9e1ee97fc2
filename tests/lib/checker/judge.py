"""Finds the violations of the promises in a history. Pure, and without limits on time: only the order of events counts.

Each rule is a function of the history. Of the promises' conditions, only one can arise under a schedule: a key that is
used on both sides of a partition. No schedule deletes an evaluation, rolls a folder back, or leaves no sound node.
"""

from __future__ import annotations

import itertools
from collections import defaultdict
from typing import Any, Iterator, NamedTuple

from .history import Event
from .schedule import FULL_NODES

TESTS = 20  # of each project. Each is worth one point of the mark, and the first one always passes
TWO_REQUESTS, TWO_RESULTS = "two requests", "two final results"
OUTCOME = ("outcome", "blame", "passed", "failed", "errors", "skipped")


class Violation(NamedTuple):
    promise: int
    rule: str
    detail: str

    def __str__(self) -> str:
        return f"promise {self.promise}, {self.rule}: {self.detail}"


# ---- single responses ----


def is_over(read: Event) -> bool:
    return read.status == 200 and read.body.get("status") in ("done", "cancelled", "failed")


def is_final(read: Event) -> bool:
    return is_over(read) and not read.body.get("degraded")


def warns(read: Event, text: str) -> bool:
    return read.status == 200 and text in str(read.body.get("warnings"))


def result_of(read: Event) -> Any:
    """The outcomes and automatic marks of an evaluation that is over."""
    projects = {name: [row.get(key) for key in ("nota", *OUTCOME)] for name, row in read.body["projects"].items()}
    modules = {
        (name, path): [row.get(key) for key in OUTCOME]
        for name, rows in read.body["module_results"].items()
        for path, row in rows.items()
    }
    return read.body["status"], projects, modules


def edits_of(read: Event) -> dict[str, Any]:
    """The adjusted marks of an evaluation, or the days of an assignment's extensions, by student."""
    if read.status != 200:
        return {}
    if read.action == "read_assignment":
        return {row["name"]: row["deadline"][:10] for row in read.body["students"] if row["deadline"]}
    return {name: row["mark"] for name, row in read.body["projects"].items() if row.get("adjustment")}


def all_equal(values: list[Any]) -> bool:
    return all(value == values[0] for value in values)


def have_one_result(reads: list[Event]) -> bool:
    return all(map(is_over, reads)) and all_equal([(is_final(read), result_of(read)) for read in reads])


def is_settled(reads: list[Event]) -> bool:
    """Whether more waiting is useless, given a read of one evaluation or assignment from each node."""
    if not all_equal([(read.status, edits_of(read)) for read in reads]) or reads[0].status not in (200, 404):
        return False
    if reads[0].status == 404 or reads[0].action == "read_assignment":
        return True
    return have_one_result(reads) or all(is_over(read) and warns(read, TWO_REQUESTS) for read in reads)


def where(event: Event) -> str:
    return f"node {event.node} at {event.end:.2f} s"


def describe(read: Event) -> str:
    if read.status != 200:
        return f"{where(read)}: {read.status or 'no response'}"
    marks = [row["nota"] for row in read.body["projects"].values()]
    return f"{where(read)}: {read.body['status']}{' (provisional)' if read.body.get('degraded') else ''} {marks}"


# ---- the history ----


class History:
    """Indexes of the events. Raises ValueError unless all nodes were asked for everything after the last fault."""

    def __init__(self, events: list[Event]) -> None:
        self.events = sorted(events, key=lambda event: event.begin)
        self.wipes = self.of("wipe")
        self.receipts = [event for event in self.of("upload") if event.status == 202]
        self.accepted = {receipt.body["id"]: receipt for receipt in self.receipts}
        self.reads: dict[str, list[Event]] = defaultdict(list)
        for read in self.of("read", "read_assignment"):
            self.reads[read.arguments["id"]].append(read)
        self.evaluations = sorted({read.arguments["id"] for read in self.of("read")})
        if not self.of("end_of_faults"):
            raise ValueError("the history is incomplete: its faults have not ended")
        ids = {*self.reads, *self.accepted, *(edit.arguments["id"] for edit in self.of("edit"))}
        self.last = {id: self.last_reads(id) for id in sorted(ids)}
        self.divided = {receipt.body["id"] for receipt in self.receipts if self.is_divided(receipt)}

    def of(self, *actions: str) -> list[Event]:
        return [event for event in self.events if event.action in actions]

    def last_reads(self, id: str) -> list[Event]:
        end = self.of("end_of_faults")[0].end
        last = {read.node: read for read in self.reads[id] if read.begin >= end}
        if set(last) != set(FULL_NODES):
            raise ValueError(f"the history is incomplete: not all nodes were asked for {id} in the end")
        return list(last.values())

    def tries(self, upload: Event) -> list[Event]:
        """All requests with the key of this upload that may have reached a node."""
        key = upload.arguments["key"]
        same = [other for other in self.of("upload") if other.arguments["key"] == key] if key else [upload]
        return [other for other in same if other.body != "ConnectionRefusedError"]

    def follows(self, earlier: Event, later: Event) -> bool:
        """Whether one node, with one disk, got `later` after it had responded to `earlier`."""
        if earlier.node != later.node or earlier.end > later.begin:
            return False
        return not any(wipe.node == later.node and earlier.begin < wipe.end < later.end for wipe in self.wipes)

    def were_apart(self, first: Event, second: Event) -> bool:
        """Whether a partition divided their nodes at some time from the one request to the other."""
        changes = self.of("partition", "heal", "end_of_faults")
        return any(
            change.action == "partition"
            and change.begin < second.end
            and first.begin < following.end
            and not any({first.node, second.node} <= set(group) for group in change.arguments["groups"])
            for change, following in zip(changes, changes[1:])
        )

    def is_divided(self, upload: Event) -> bool:
        """Whether its key was used on both sides of a partition."""
        return any(self.were_apart(*pair) for pair in itertools.combinations(self.tries(upload), 2))

    def is_exempt(self, id: str) -> bool:
        """The schedule must explain two requests under one id, and all nodes must admit them."""
        return id in self.divided and all(warns(read, TWO_REQUESTS) for read in self.last[id])

    def promised(self) -> list[str]:
        return [id for id in self.evaluations if not self.is_exempt(id)]


# ---- promise 1: a final result never changes ----


def final_results_are_equal(history: History) -> Iterator[str]:
    for id in history.promised():
        finals = list(filter(is_final, history.reads[id]))
        if other := next((read for read in finals if result_of(read) != result_of(finals[0])), None):
            yield f"{id}: {describe(finals[0])}; {describe(other)}"


def final_results_stay(history: History) -> Iterator[str]:
    """On each node from its first response with the result, and in the end on all nodes."""
    for id in history.promised():
        finals = list(filter(is_final, history.reads[id]))
        others = [read for read in history.reads[id] if read.status in (200, 404) and not is_final(read)]
        for other, final in itertools.product(others, finals):
            if history.follows(final, other) or other in history.last[id]:
                yield f"{id}: {describe(final)}; {describe(other)}"
                break


def nodes_agree_on_results(history: History) -> Iterator[str]:
    for id in history.promised():
        if any(map(is_over, history.last[id])) and not have_one_result(history.last[id]):
            yield f"{id}: " + "; ".join(map(describe, history.last[id]))


def conflicts_have_a_cause(history: History) -> Iterator[str]:
    """A warning proves a conflict, even if no client has seen both sides of it."""
    for id, text in itertools.product(history.evaluations, (TWO_REQUESTS, TWO_RESULTS)):
        warning = next((read for read in history.reads[id] if warns(read, text)), None)
        if warning and id not in history.divided:
            yield f"{id}: {where(warning)} warns of {text}"


def a_key_has_one_evaluation(history: History) -> Iterator[str]:
    for first, second in itertools.combinations(history.receipts, 2):
        if second in history.tries(first) and first.body["id"] != second.body["id"] and not history.is_divided(first):
            yield f"{first.arguments['key']}: {first.body['id']} and {second.body['id']}"


# ---- promise 2: what is acknowledged is on two disks ----


def uploads_have_two_copies(history: History) -> Iterator[str]:
    for receipt in history.receipts:
        if receipt.body["replicas"] < 2:
            yield f"{receipt.body['id']}: {where(receipt)} accepted it with {receipt.body['replicas']} replica"


def uploads_stay(history: History) -> Iterator[str]:
    for id, receipt in history.accepted.items():
        if lacking := [read for read in history.last[id] if read.status != 200]:
            yield f"{id}: accepted by {where(receipt)}; {describe(lacking[0])}"


def edits_stay(history: History) -> Iterator[str]:
    """Another edit may win in the end, unless the node of this edit had shown or acknowledged it before."""
    acknowledged = [edit for edit in history.of("edit") if edit.status == 200]
    for edit in acknowledged:
        id, student, value = (edit.arguments[key] for key in ("id", "student", "value"))
        replaced = {None, *(other.arguments["value"] for other in acknowledged if history.follows(other, edit))}
        replaced |= {edits_of(read).get(student) for read in history.reads[id] if history.follows(read, edit)}
        for read in history.last[id]:
            if (shown := edits_of(read).get(student)) in replaced:
                yield f"{id}, {student}: {where(edit)} acknowledged {value}; {where(read)} has {shown}"
                break


def edits_have_a_request(history: History) -> Iterator[str]:
    """An edit may take effect after a 5xx or without a response, but not after a 4xx."""
    possible = {
        (edit.arguments["id"], edit.arguments["student"], edit.arguments["value"])
        for edit in history.of("edit")
        if edit.status not in range(400, 500)
    }
    shown = {(id, *item) for id, reads in history.reads.items() for read in reads for item in edits_of(read).items()}
    for id, student, value in sorted(shown - possible):
        yield f"{id}, {student}: {value} was refused or never sent"


def nodes_agree_on_edits(history: History) -> Iterator[str]:
    for id, reads in history.last.items():
        if not all_equal(list(map(edits_of, reads))):
            yield f"{id}: " + "; ".join(f"{where(read)}: {edits_of(read)}" for read in reads)


# ---- promise 3: one sick node costs nobody a mark ----


def is_marked(project: dict[str, Any]) -> bool:
    return project["nota"] == project["passed"] >= 1 and project["passed"] + project["failed"] == TESTS


def students_get_their_marks(history: History) -> Iterator[str]:
    """In each final result, and in whatever a node shows in the end."""
    for id, receipt in history.accepted.items():
        reads = [*filter(is_final, history.reads[id]), *(read for read in history.last[id] if read.status == 200)]
        for read in reads:
            if history.is_exempt(id) and read.body["status"] == "cancelled":
                continue  # the request of the other side, which was refused
            marked = sum(map(is_marked, read.body["projects"].values()))
            if read.body["status"] != "done" or marked != receipt.arguments["students"]:
                yield f"{id}: {describe(read)}"
                break


# ---- promise 4: a wrong clock reorders nothing ----


def evaluations_keep_their_order(history: History) -> Iterator[str]:
    """An evaluation is newer than those of its name that its node had listed. With a key, any try may have made it."""
    for id, receipt in history.accepted.items():
        name = receipt.arguments["name"]
        lists = [event for event in history.of("list") if event.status == 200 and event.arguments["name"] == name]
        known = [
            {other for event in lists if history.follows(event, sent) for other in event.body["evaluations"]}
            for sent in history.tries(receipt)
        ]
        older = {other for other in set.intersection(*known) if not history.is_exempt(other)}
        for event in lists:
            ids = event.body["evaluations"]
            if id in ids and (wrong := older.intersection(ids[: ids.index(id)])):
                yield f"{id}: {where(event)} lists {min(wrong)} as newer"
                break


RULES = {
    1: [
        final_results_are_equal,
        final_results_stay,
        nodes_agree_on_results,
        conflicts_have_a_cause,
        a_key_has_one_evaluation,
    ],
    2: [uploads_have_two_copies, uploads_stay, edits_stay, edits_have_a_request, nodes_agree_on_edits],
    3: [students_get_their_marks],
    4: [evaluations_keep_their_order],
}


def violations(events: list[Event]) -> list[Violation]:
    history = History(events)
    return [
        Violation(promise, rule.__name__, detail)
        for promise, rules in RULES.items()
        for rule in rules
        for detail in rule(history)
    ]


def summary(events: list[Event]) -> str:
    """Shows how much evidence a verdict rests on."""
    history = History(events)
    provisional = {read.arguments["id"] for read in history.of("read") if is_over(read) and not is_final(read)}
    edits = [edit.status for edit in history.of("edit")]
    return (
        f"{history.events[-1].end:.0f} s, {len(history.of('read'))} reads of {len(history.evaluations)} evaluations "
        f"({len(provisional)} seen provisional, {sum(map(history.is_exempt, history.evaluations))} exempt); "
        f"{len(history.receipts)} of {len(history.of('upload'))} uploads and "
        f"{edits.count(200)} of {len(edits)} edits acknowledged"
    )
