"""Recognises the messages of nodes before 0.4.0, which send no codes. No other module matches the text of a node."""
from __future__ import annotations

SENTENCES = {"tests left to the caller's machine": "left-to-caller", "unknown option": "unknown-option",
             "printed nothing": "printed-nothing"}


def find_code(text: str) -> str | None:
    return next((code for words, code in SENTENCES.items() if words in text), None)
