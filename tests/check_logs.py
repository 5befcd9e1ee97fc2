"""docs/operators/monitoring.md names every log event of the level error, and only warnings that exist."""

import glob
import os
import re

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
LEVELS = ("info", "warn", "error")


def calls(path):
    """[(level, [the names that it may be])]: a name may be one of two, `ok ? "a_done" : "a_failed"`."""
    with open(path, encoding="utf-8") as file:
        found = re.findall(r"\blog_(%s)\(([^,;]*)," % "|".join(LEVELS), file.read())
    return [(level, re.findall(r'"([^"]*)"', name)) for level, name in found]


def sources():
    return [path for room in ("loadbalance", "runner", "node")
            for path in sorted(glob.glob(os.path.join(ROOT, room, "**", "*.c"), recursive=True))]


def written():
    """{event: levels} of the sources; debug lines are for whoever reads those."""
    events = {}
    for path in sources():
        for level, names in calls(path):
            for name in names:
                events.setdefault(name, set()).add(level)
    return events


def described(pattern):
    """The events in the parts of the section "Log events" that match."""
    with open(os.path.join(ROOT, "docs", "operators", "monitoring.md"), encoding="utf-8") as file:
        section = file.read().split("\n## Log events\n")[1]
    return re.findall(r"`(\w+)`", " ".join(re.findall(pattern, section, re.M)))


def written_at(level):
    return {event for event, levels in written().items() if level in levels}


def test_the_table_has_every_error_once_with_a_remedy():
    assert len(written()) > 50, "the sources are read wrongly"
    assert sorted(described(r"^\| (`[^|]+) \| \w[^|]+ \|$")) == sorted(written_at("error"))


def test_no_warning_is_described_that_nobody_writes():
    warnings = set(described(r"^\* ([^:]+):"))
    assert warnings and not warnings - written_at("warn")


def test_events_are_words():
    assert all(re.fullmatch(r"[a-z]+(_[a-z]+)*", event) for event in written())


def test_every_name_is_found():
    """None comes from a variable: it would be in no table."""
    assert not [path for path in sources() for _, names in calls(path) if not names]
