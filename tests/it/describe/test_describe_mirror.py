"""describe.py in mirror mode guesses nothing, and trusts nothing in environment.json."""
from __future__ import annotations

import json
import platform
import random
import re
from pathlib import Path
from typing import Any

import pytest
from describing import describe
from plugin_runs import write

ENVIRONMENT = ".testmesh-mirror/environment.json"
WHEEL = {"name": "More_Itertools", "version": "8.14.0", "tags": ["py3-none-any"], "digest": "a" * 64}
GUESSED = {"requirements.txt": "pg8000\n", "tox.ini": "[testenv]\ncommands = pytest\n",
           "setup.py": "from setuptools import *\nsetup(name='x', ext_modules=[Extension('x', ['x.c'])])\n",
           "manage.py": "import os\nos.environ.setdefault('DJANGO_SETTINGS_MODULE', 'site.settings')\n",
           "tests.py": "import os\ndef test(): os.environ['KEY']\n", ".env.example": "KEY=1\n",
           "compose.yml": "services:\n  db:\n    image: postgres:16\n"}
PLAIN = r"([a-z0-9][\w.,*+!<=>~\[\]-]*\n)*"
JUNK = [None, True, 7, 1e400, "", "\0", "\ud800", "é", "-r /etc/passwd", "a\n--pre", "1 --hash=x", "a===--x$",
        "x" * 5000, "a @ https://localhost/a.whl", "a; os_name=='x'", [], [None], [[]], {}, {"name": 1}]


def described(folder: Path, files: dict[str, str], *args: str, **environment: Any) -> dict[str, Any]:
    write(folder, {ENVIRONMENT: json.dumps({"wheels": [WHEEL], **environment}), **files})
    return describe(str(folder), ["3.11.2", "3.12.1", "--python=3.12", "--mirror", *args])


def test_nothing_is_guessed(tmp_path: Path) -> None:
    found = described(tmp_path, GUESSED)
    assert (found["requirements"]["text"], found["run"]) == ("more-itertools==8.14.0\n", {"env": {}})
    assert [service["name"] for service in found["services"]] == ["postgresql"]
    for key in ("questions", "tox", "build", "full", "manage", "is_date_open", "candidates", "notes"):
        assert not found.get(key), key
    assert describe(str(tmp_path))["requirements"]["text"].count("more-itertools") == 0


def test_the_nearest_settings_apply_or_are_named(tmp_path: Path) -> None:
    files = {"api/tests/test_it.py": "",
             "api/testmesh.ini": "[testmesh]\nservices = redis\npython = 3.11\ndependencies = six\ntox = none\n"
                                 "as_of = 2020-01-01\n[env]\nKEY = 1\n"}
    found = described(tmp_path, files, "--directory=api/tests")
    assert found["python"] == "3.12.1" and {"KEY", "REDIS_URL"} <= set(found["run"]["env"])
    assert {"dependencies", "python", "as_of"} < set(found["settings"]["stated"]), "the node names them"
    assert described(tmp_path, files)["notes"] == ["api/testmesh.ini applies only if pytest starts in api or below"]


@pytest.mark.parametrize(("machine", "glibc", "suits"), [(platform.machine(), "2.4", True), ("vax", "2.4", False),
                                                         (platform.machine(), "2.100", False)])
def test_compiled_code_must_suit_the_node(tmp_path: Path, machine: str, glibc: str, suits: bool) -> None:
    found = described(tmp_path, {}, native={"machine": machine, "glibc": glibc})
    assert (found["refusal"] is None, found["is_unsuitable"]) == (suits, not suits)


def test_junk_is_refused_or_gives_plain_lines(tmp_path: Path) -> None:
    good = {"wheels": [WHEEL], "added": ["a[b]>=1"], "native": {"machine": platform.machine(), "glibc": "2.4"}}
    values = [*JUNK, *(dict(good, **{key: value}) for key in good for junk in JUNK for value in (junk, [junk]))]
    values += [dict(good, wheels=[{**WHEEL, key: junk}]) for key in WHEEL for junk in JUNK]
    values += [dict(good, native={**good["native"], key: junk}) for key in good["native"] for junk in JUNK]
    whole, rng = json.dumps(good), random.Random(1)
    damaged = [whole[:at] + chr(rng.randrange(128)) + whole[at + 1:] for at in range(len(whole))]
    for text in [*map(json.dumps, values), *damaged, "", "[" * 100000]:
        found = described(tmp_path, {ENVIRONMENT: text})
        json.dumps(found, allow_nan=False, ensure_ascii=False).encode()
        assert found["refusal"] or re.fullmatch(PLAIN, found["requirements"]["text"]), text
