"""Chooses the environment variables that mirror mode forwards: locale, time zone, terminal and Django's settings.

Any other value may be a secret, so files.py sends only its name. The mesh then notices if the tests read it.
"""

from __future__ import annotations

import os
import time
import zoneinfo
from typing import Any, Iterable, Iterator, Mapping

# Only these LC_* variables are forwarded, since others carry arbitrary data through ssh.
CATEGORIES = ("ALL", "COLLATE", "CTYPE", "MESSAGES", "MONETARY", "NUMERIC", "TIME", "ADDRESS", "IDENTIFICATION",
              "MEASUREMENT", "NAME", "PAPER", "TELEPHONE")
TERMINAL = ("TERM", "COLORTERM", "COLUMNS", "LINES", "NO_COLOR", "SHELL")
FORWARDED = ("DJANGO_SETTINGS_MODULE", "TZ", "LANG", "LANGUAGE", *TERMINAL, *("LC_" + name for name in CATEGORIES))
# The sandbox (runner/job/wire.c), the harness, pytest or any shell sets these.
SET_ON_MESH = frozenset(("PATH", "HOME", "TMPDIR", "USER", "LOGNAME", "PYTHONPATH", "PYTEST_VERSION",
                         "PYTEST_CURRENT_TEST", "_", "OLDPWD", "SHLVL"))
SYSTEM_ZONE = "/etc/localtime"
ZONE_MAX = 1 << 16


def forwarded(environ: Mapping[str, str], secrets: Iterable[str]) -> dict[str, str]:
    """Returns the variables to send as public ones. A name in `secrets` is never among them."""
    variables = {"TZ": name_system_zone(), **{name: environ[name] for name in FORWARDED if name in environ}}
    return {name: value for name, value in variables.items() if name not in secrets}


def withheld(environ: Mapping[str, str], sent: Iterable[str]) -> list[str]:
    return sorted(set(environ).difference(sent, SET_ON_MESH))


def read_by_models(base: Any, names: list[str]) -> Iterator[str]:
    """Yields the names that a subclass of pydantic-settings' BaseSettings reads. Such a class looks them up in a copy
    of the environment, which the mesh cannot observe."""
    for model in base.__subclasses__():
        prefix, nesting = (model.model_config.get(key) or "" for key in ("env_prefix", "env_nested_delimiter"))
        for field_name, field in model.model_fields.items():
            alias = field.validation_alias or prefix + field_name
            for key in (str(choice).lower() for choice in getattr(alias, "choices", [alias])):
                yield from (name for name in names
                            if name.lower() == key or (nesting and name.lower().startswith(key + nesting)))
        yield from read_by_models(model, names)


def name_system_zone() -> str:
    """Returns the value of TZ that means the system's time zone. Without a file for it, that is today's offset."""
    if not os.path.exists(SYSTEM_ZONE):
        return format_offset(time.localtime().tm_gmtoff)
    target = os.readlink(SYSTEM_ZONE) if os.path.islink(SYSTEM_ZONE) else ""
    return target.partition("/zoneinfo/")[2] or ":" + SYSTEM_ZONE


def format_offset(east_s: int) -> str:
    """Returns a value of TZ for a fixed offset in seconds east of UTC. POSIX counts the offset to the west."""
    hours, minutes = divmod(abs(east_s) // 60, 60)
    east, west = "+-" if east_s > 0 else "-+"
    return f"<{east}{hours:02}{minutes:02}>{west}{hours}:{minutes:02}" if east_s else "UTC"


def read_zone(value: str) -> bytes | None:
    """Returns the file that this value of TZ names, for a node that lacks it. A rule such as EST5 has no file."""
    for folder in (os.environ.get("TZDIR", os.sep), *zoneinfo.TZPATH):
        try:
            with open(os.path.join(folder, value.lstrip(":")), "rb") as file:
                content = file.read(ZONE_MAX)
        except OSError:
            continue
        return content if content.startswith(b"TZif") else None
    return None
