"""Gives a forked process the caller's time zone and locale, so that it need not become a new interpreter."""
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
NAMES = ("LANG", *("LC_" + category for category in CATEGORIES))


def adopt(job: dict[str, Any], root: str) -> None:
    """Follows the job's variables, and lists those that are now in effect in job["adopted"]. Twice is harmless."""
    adopt_zone(os.path.join(root, SENT_ZONE))
    lacking = {name: os.environ[name] for name in NAMES if os.environ.get(name) and not try_locale(os.environ[name])}
    os.environ.update(dict.fromkeys(lacking, DEFAULT))
    if lacking and "adopted" not in job:
        values = sorted({"of " + name if name in job["secrets"] else value for name, value in lacking.items()})
        job.setdefault("notes", []).append(f"a node lacks the locale {' and '.join(values)}, and uses {DEFAULT}")
    # At its start Python selects only LC_CTYPE, and derives its encodings from that.
    is_same_encoding = try_locale("") and _locale.nl_langinfo(_locale.CODESET) == "UTF-8"
    job["adopted"] = ["TZ", "LANGUAGE", *(NAMES if is_same_encoding else ())]


def adopt_zone(sent: str) -> None:
    """The name of a zone stays if the node knows it, because libraries read it from TZ."""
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
