"""Gives a job the time zone, locale and terminal of the machine that ran `pytest --mesh` in mirror mode.

Python reads these variables at its start, but a job is a fork of a running interpreter. Applying them here saves the
restart that fresh.py would otherwise make.
"""
from __future__ import annotations

import _locale  # the project may have a locale.py
import os
import time
from typing import Any

DEFAULT = "C.UTF-8"
ZONES = "/usr/share/zoneinfo"
SENT_ZONE = ".testmesh-mirror/localtime"  # from python/testmesh/plugin/mirror/files.py
CATEGORIES = ("ALL", "COLLATE", "CTYPE", "MESSAGES", "MONETARY", "NUMERIC", "TIME", "ADDRESS", "IDENTIFICATION",
              "MEASUREMENT", "NAME", "PAPER", "TELEPHONE")
TERMINFO = ("/etc/terminfo", "/lib/terminfo", "/usr/share/terminfo")
NAMES = ("LANG", *("LC_" + category for category in CATEGORIES))


def adopt(job: dict[str, Any], root: str) -> None:
    """Applies the variables in os.environ, and lists those that are now in effect in job["adopted"]. A locale that the
    node lacks is replaced with DEFAULT. A second call is harmless."""
    adopt_zone(os.path.join(root, SENT_ZONE))
    lacking = {name: os.environ[name] for name in NAMES if os.environ.get(name) and not try_locale(os.environ[name])}
    os.environ.update(dict.fromkeys(lacking, DEFAULT))
    if lacking and "adopted" not in job:
        values = sorted({"of " + name if name in job["secrets"] else value for name, value in lacking.items()})
        job.setdefault("notes", []).append(f"a node lacks the locale {' and '.join(values)}, and uses {DEFAULT}")
    # At its start Python selects only LC_CTYPE, and derives its encodings from that.
    is_same_encoding = try_locale("") and _locale.nl_langinfo(_locale.CODESET) == "UTF-8"
    job["adopted"] = ["TZ", "LANGUAGE", *(NAMES if is_same_encoding else ())]


def withhold_unusable(job: dict[str, Any]) -> None:
    """Removes a forwarded terminal or shell that this node lacks, and lists the variables in job["unusable"]."""
    forwarded = dict(text.split("=", 1) for text in job["asked"]["variables"])
    term = forwarded.get("TERM", "")
    files = {"SHELL": [forwarded.get("SHELL", "")], "TERM": [os.path.join(top, term[:1], term) for top in TERMINFO]}
    job["unusable"] = [name for name, paths in files.items()
                       if forwarded.get(name) and not any(map(os.path.isfile, paths))]
    for name in job["unusable"]:
        os.environ.pop(name, None)


def adopt_zone(sent: str) -> None:
    """Applies TZ. The uploaded zone file `sent` is used only if the node lacks the zone: libraries read its name from
    TZ."""
    name = os.environ.get("TZ", "").lstrip(":")
    if os.path.isfile(sent) and (os.path.isabs(name) or not os.path.isfile(os.path.join(ZONES, name))):
        os.environ["TZ"] = ":" + sent
    time.tzset()


def try_locale(locale: str) -> bool:
    try:
        _locale.setlocale(_locale.LC_CTYPE, locale)
    except (_locale.Error, ValueError):  # type: ignore[attr-defined]
        return False
    return True
