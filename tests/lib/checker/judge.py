"""Finds the violations of the promises in a history. Pure. Apart from the age of an export, only the order of events
counts.

Each rule is a function of the history. No schedule breaks a condition of the promises: none deletes an evaluation,
rolls a folder back, leaves no sound node, or keeps a leader from its majority for ten minutes.
"""

from __future__ import annotations

import csv
import io
import itertools
from collections import defaultdict
from typing import Any, Iterator, NamedTuple

from .history import Event
from .schedule import FRONT, FULL_NODES, ROUTINE_NAME

TWO_REQUESTS, TWO_RESULTS, PROVISIONAL = "two requests", "two final results", "is provisional"
OUTCOME = ("outcome", "blame", "passed", "failed", "errors", "skipped")
EXPORT_AGE_S = 60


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


def marks_of(export: Event) -> dict[str, float]:
    """The marks in an export, by student."""
    rows = csv.DictReader(io.StringIO(export.body["text"])) if export.status == 200 else ()
    return {row["project"]: float(row["mark"]) for row in rows if row["mark"]}


def attempts_of(read: Event) -> dict[str, tuple[int, float | None]]:
    """The number of attempts and the mark, for each student who has handed in."""
    rows = read.body["students"] if read.status == 200 else ()
    return {row["name"]: (row["attempts"], row["mark"]) for row in rows if row["attempts"]}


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


def are_attempts_settled(reads: list[Event]) -> bool:
    """Like is_settled(), given a read of the students' assignment from each node."""
    are_over = all(read.status == 200 and not read.body["pending"] and not warns(read, PROVISIONAL) for read in reads)
    return are_over and all_equal(list(map(attempts_of, reads)))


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
        self.last = {id: self.last_of(self.reads[id], id) for id in sorted(ids)}
        self.handed_in = [event for event in self.of("hand_in") if event.status == 202]
        self.last_attempts = self.last_of(self.of("read_attempts"), "the attempts") if self.of("hand_in") else []

    def of(self, *actions: str) -> list[Event]:
        return [event for event in self.events if event.action in actions]

    def while_sound(self, *actions: str) -> Iterator[list[Event]]:
        """The requests to nginx in each period without a fault; of these kinds, if any are named. None overlap."""
        requests = [event for event in (self.of(*actions) if actions else self.events) if event.node == FRONT]
        for period in self.of("sound"):
            yield [event for event in requests if period.begin <= event.begin and event.end <= period.end]

    def is_late(self, event: Event) -> bool:
        return event.begin >= self.of("end_of_faults")[0].end

    def last_of(self, reads: list[Event], what: str) -> list[Event]:
        last = {read.node: read for read in reads if read.node != FRONT}
        if set(last) != set(FULL_NODES) or not all(map(self.is_late, last.values())):
            raise ValueError(f"the history is incomplete: not all nodes were asked for {what} in the end")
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


# ---- promise 1: a final result never changes ----


def final_results_are_equal(history: History) -> Iterator[str]:
    for id in history.evaluations:
        finals = list(filter(is_final, history.reads[id]))
        if other := next((read for read in finals if result_of(read) != result_of(finals[0])), None):
            yield f"{id}: {describe(finals[0])}; {describe(other)}"


def final_results_stay(history: History) -> Iterator[str]:
    """On each node from its first response with the result, and in the end on all nodes."""
    for id in history.evaluations:
        finals = list(filter(is_final, history.reads[id]))
        others = [read for read in history.reads[id] if read.status in (200, 404) and not is_final(read)]
        for other, final in itertools.product(others, finals):
            if history.follows(final, other) or other in history.last[id]:
                yield f"{id}: {describe(final)}; {describe(other)}"
                break


def nodes_agree_on_results(history: History) -> Iterator[str]:
    for id in history.evaluations:
        if any(map(is_over, history.last[id])) and not have_one_result(history.last[id]):
            yield f"{id}: " + "; ".join(map(describe, history.last[id]))


def nothing_conflicts(history: History) -> Iterator[str]:
    """A warning proves a conflict, even if no client has seen both sides of it."""
    for id, text in itertools.product(history.evaluations, (TWO_REQUESTS, TWO_RESULTS)):
        warning = next((read for read in history.reads[id] if warns(read, text)), None)
        if warning:
            yield f"{id}: {where(warning)} warns of {text}"


def a_key_has_one_evaluation(history: History) -> Iterator[str]:
    """After the faults. During them, a key may get a second evaluation."""
    for first, second in itertools.combinations(filter(history.is_late, history.receipts), 2):
        if second in history.tries(first) and first.body["id"] != second.body["id"]:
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


def attempts_stay(history: History) -> Iterator[str]:
    """A cancelled attempt is not listed. Each student hands in once, however often the request is repeated."""
    for receipt, read in itertools.product(history.handed_in, history.last_attempts):
        student = receipt.arguments["student"]
        if (count := attempts_of(read).get(student, (0, None))[0]) != 1:
            yield f"{student}: has a receipt from {receipt.end:.2f} s; {where(read)} lists {count} attempts"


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


def students_get_their_marks(history: History) -> Iterator[str]:
    """In each result, provisional or not, and in whatever a node shows in the end."""
    for id, receipt in history.accepted.items():
        done = [read for read in history.reads[id] if read.status == 200 and read.body["status"] == "done"]
        for read in [*done, *(read for read in history.last[id] if read.status == 200)]:
            marks = {name: project["nota"] for name, project in read.body["projects"].items()}
            if read.body["status"] != "done" or marks != receipt.arguments["marks"]:
                yield f"{id}: {describe(read)}"
                break


def attempts_get_their_marks(history: History) -> Iterator[str]:
    right = {sent.arguments["student"]: sent.arguments["mark"] for sent in history.of("hand_in")}
    shown = [(export, marks_of(export)) for export in history.of("export")]
    shown += [(read, {name: row[1] for name, row in attempts_of(read).items()}) for read in history.last_attempts]
    for event, marks in shown:
        if wrong := {name: mark for name, mark in marks.items() if mark != right.get(name)}:
            yield f"{where(event)} has the wrong marks {wrong}"


def attempts_end_without_a_warning(history: History) -> Iterator[str]:
    for read, text in itertools.product(history.last_attempts, (PROVISIONAL, TWO_REQUESTS, TWO_RESULTS)):
        if warns(read, text):
            yield f"{where(read)} warns: {text}"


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
        older = set.intersection(*known)
        for event in lists:
            ids = event.body["evaluations"]
            if id in ids and (wrong := older.intersection(ids[: ids.index(id)])):
                yield f"{id}: {where(event)} lists {min(wrong)} as newer"
                break


# ---- promise 5: an export is never old in silence ----


def exports_are_recent_or_warn(history: History) -> Iterator[str]:
    exports = [export for export in history.of("export") if export.status == 200]
    marked_at: dict[str, float] = {}
    for export in sorted(exports, key=lambda export: export.end):
        marked_at = {**dict.fromkeys(marks_of(export), export.end), **marked_at}
    for export in exports:
        due = {student for student, at in marked_at.items() if at + EXPORT_AGE_S <= export.begin}
        if (lacking := due - set(marks_of(export))) and not export.body["may_be_stale"]:
            yield f"{where(export)} lacks {sorted(lacking)}"


# ---- promise 6: a sound mesh acts as one server ----


def sound_requests_succeed(history: History) -> Iterator[str]:
    for event in itertools.chain(*history.while_sound()):
        if event.status not in (200, 202):
            yield f"{event.action}, {where(event)}: {event.status} {event.body}"


def sound_responses_do_not_warn(history: History) -> Iterator[str]:
    for event in itertools.chain(*history.while_sound("export", "read")):
        if event.status == 200 and (event.body.get("may_be_stale") or event.body.get("degraded")):
            yield f"{event.action}, {where(event)}: {'stale' if event.action == 'export' else 'degraded'}"


def sound_lists_have_each_upload_once(history: History) -> Iterator[str]:
    accepted: set[str] = set()
    for event in itertools.chain(*history.while_sound("upload", "list")):
        if event.status == 202:
            accepted.add(event.body["id"])
        elif event.status == 200 and (wrong := accepted.symmetric_difference(event.body["evaluations"])):
            yield f"{where(event)} is wrong about {sorted(wrong)} of {ROUTINE_NAME}"


def progress_of(event: Event) -> dict[tuple[str, str], float]:
    """The quantities in a successful response that never fall on one server. The clients only raise adjusted marks."""
    body, arguments = event.body, event.arguments
    if event.action == "stats":
        return {("total", key): body["all"][key] for key in ("passed", "evaluations")}
    if event.action == "list":
        return {("end", item["id"]): item["status"] == "done" for item in body["items"]}
    if event.action == "edit":
        return {(arguments["id"], arguments["student"]): arguments["value"]}
    if event.action == "read":
        edits = {(arguments["id"], name): edits_of(event).get(name, 0) for name in body["projects"]}
        return {("end", arguments["id"]): is_over(event), **edits}
    if event.action == "hand_in":
        return {("attempts", arguments["student"]): 1}
    if event.action == "read_attempts":
        return {(key, row["name"]): row[key] or 0 for row in body["students"] for key in ("attempts", "mark")}
    return {("mark", name): mark for name, mark in marks_of(event).items()} if event.action == "export" else {}


def sound_reads_never_go_back(history: History) -> Iterator[str]:
    for events in history.while_sound():
        shown: dict[tuple[str, str], float] = {}
        for event in (event for event in events if event.status in (200, 202)):
            omitted = {key: 0.0 for key in shown if key[0] == "mark" and event.action == "export"}
            for key, value in {**omitted, **progress_of(event)}.items():
                if value < shown.get(key, 0):
                    yield f"{event.action}, {where(event)}: {' of '.join(key)} falls from {shown[key]} to {value}"
                shown[key] = max(value, shown.get(key, 0))


RULES = {
    1: [
        final_results_are_equal,
        final_results_stay,
        nodes_agree_on_results,
        nothing_conflicts,
        a_key_has_one_evaluation,
    ],
    2: [uploads_have_two_copies, uploads_stay, attempts_stay, edits_stay, edits_have_a_request, nodes_agree_on_edits],
    3: [students_get_their_marks, attempts_get_their_marks, attempts_end_without_a_warning],
    4: [evaluations_keep_their_order],
    5: [exports_are_recent_or_warn],
    6: [
        sound_requests_succeed,
        sound_responses_do_not_warn,
        sound_lists_have_each_upload_once,
        sound_reads_never_go_back,
    ],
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
        f"({len(provisional)} seen provisional); {len(history.receipts)} of {len(history.of('upload'))} uploads, "
        f"{len(history.handed_in)} of {len(history.of('hand_in'))} hand-ins and "
        f"{edits.count(200)} of {len(edits)} edits acknowledged; {len(history.of('export'))} exports"
    )
