"""Serialises pytest's reports and `workeroutput`, on their way from a process on the mesh to `pytest --mesh`.

Both sides run this file, so it must work with Python 3.8. A value is JSON. A type that JSON lacks is an object with a
single key, such as {"$tuple": [1, 2]}.

The reports of a test are lines, one for each report: [when, duration, start, stop, fields]. The fields are those of
pytest_report_to_serializable(), without ITEM_FIELDS and those that equal their DEFAULTS.
"""

from __future__ import annotations

from typing import Any, Callable

COLUMNS = ("when", "duration", "start", "stop")
ITEM_FIELDS = ("nodeid", "location", "keywords")  # not sent: they contain the test's id, which may have a secret
DEFAULTS: dict[str, Any] = {"$report_type": "TestReport", "outcome": "passed", "longrepr": None, "sections": [],
                            "user_properties": []}
NEW_KEYWORDS = "$keywords"  # a field with the markers that the test got while it ran
IS_TEXT = "$text"  # a field that is true if pytest has serialised `longrepr` as the text that it prints
# A field with the programs and paths that a failed or skipped test has missed. A path has a slash and may begin with ~.
MISSED = "$missed"
SERVED = "$served"  # a field that is true if a test has skipped itself beside a service or the data of `migrate`
TAGS: dict[str, Callable[[Any], Any]] = {
    "$tuple": tuple, "$set": set, "$frozenset": frozenset, "$dict": dict,
    "$bytes": lambda text: text.encode("utf-8", "surrogateescape")}


def encode(value: Any, mask: Callable[[str], str]) -> Any:
    """Returns a copy that json can write. `mask` hides the secrets in a text. An unknown object becomes its str()."""
    if value is None or isinstance(value, (bool, float)):
        return value
    if isinstance(value, dict):
        if all(type(key) is str and key not in TAGS for key in value):
            return {mask(key): encode(part, mask) for key, part in value.items()}
        return {"$dict": [encode(list(pair), mask) for pair in value.items()]}
    if isinstance(value, list):
        return [encode(part, mask) for part in value]
    if isinstance(value, bytes):
        return {"$bytes": mask(value.decode("utf-8", "surrogateescape"))}
    for kind in (tuple, set, frozenset):
        if isinstance(value, kind):
            return {"$" + kind.__name__: [encode(part, mask) for part in value]}
    text = mask(str(value))
    return value if type(value) is int and text == str(value) else text


def decode(value: Any, localise: Callable[[str], str]) -> Any:
    """Reverses encode(), and applies `localise` to each string. It makes only values of builtin types. Damaged input
    raises ValueError, TypeError, AttributeError or RecursionError."""
    if isinstance(value, str):
        return localise(value)
    if isinstance(value, list):
        return [decode(part, localise) for part in value]
    if not isinstance(value, dict):
        return value
    if tags := TAGS.keys() & value.keys():
        tag = tags.pop()
        return TAGS[tag](decode(value[tag], str if tag == "$bytes" else localise))
    return {localise(key): decode(part, localise) for key, part in value.items()}
