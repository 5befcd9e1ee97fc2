"""Marking a class takes milliseconds, so a request handler leaves it to the pool (node/report/viewing.h)."""
from __future__ import annotations

import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[1]
MARKING = {"summary_init", "view_init", "view_init_export", "kept_weights_init", "rerun_delta"}
# Not handlers. Whoever adds one must be able to say how often it runs.
ON_THE_LOOP = {
    "entry_derive",  # at most once for each change of a document
    "comparison_list", "comparison_advises_move",  # for each upload that replaces tests
    "tell_all",  # commit statuses; pauses in proportion to its cost
}
FUNCTION = re.compile(r"^\w[^;{}()=]*?(\w+)\([^;{}]*\)(\n\{\n.*?^\}| \{[^\n]*\})$", re.M | re.S)
# The step of a request or of a job, and the first step of a reader.
IN_POOL = re.compile(r"(?:pending_work\([^,]+,[^,]+,\s*|\.step = |reader_kind \w+ = \{[^}]*\.open = )(\w+)")


def marking_on_the_loop(source: str) -> set[str]:
    """The functions of a C file that mark, directly or through others, and that more than the pool may call."""
    bodies = dict(FUNCTION.findall(source))

    def callers(callee: str) -> set[str]:
        return {name for name, body in bodies.items() if name != callee and re.search(rf"\b{callee}\(", body)}

    def entries(name: str) -> set[str]:
        if name in ON_THE_LOOP or not re.search(rf"^static [^;{{(]*\b{name}\(", source, re.M):
            return {name}
        if not callers(name):
            return {name} - set(IN_POOL.findall(source))
        return {entry for caller in callers(name) for entry in entries(caller)}

    return {entry for marking in MARKING for caller in callers(marking) for entry in entries(caller)} - MARKING


def test_no_handler_marks_on_the_loop() -> None:
    sources = [path.read_text(encoding="utf-8") for path in ROOT.glob("node/**/*.c")]
    assert {name for source in sources for name in marking_on_the_loop(source)} == ON_THE_LOOP


def test_a_handler_that_marks_would_be_found() -> None:
    source = ("static void find(void)\n{\n    view_init(&view);\n}\n"
              "static bool step(struct pending *self) { find(); }\n"
              "void good(void) { pending_work(self, QUEUE_REPORTS, step, NULL); }\n")
    assert marking_on_the_loop(source) == set()
    assert marking_on_the_loop(source + "void bad(void) { find(); }\n") == {"bad"}
    assert marking_on_the_loop(source.replace("step, NULL", "other, step")) == {"step"}
