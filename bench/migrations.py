"""`pytest --mesh` with `migrate` after an edit, against `pytest -n 2` on a fresh PostgreSQL database.

The project is a shop with all applications and migrations of django-oscar, set up as the manual says. Oscar does not
publish its tests with its package, so ours place orders through its factories. Both sides have the same server with the
same settings, and the node has two slots.
"""
from __future__ import annotations

import argparse
import contextlib
import functools
import glob
import os
import re
import subprocess
import sys
import time
from pathlib import Path
from typing import Iterator

import made
import plain_venv
from node import Node
from ports import free_ports

ABOUT = "pytest --mesh with kept migrations of django-oscar, after an edit / pytest -n 2 on a fresh database"
GOAL = 0.5
PACKAGES = ["django-oscar==4.2.1", "sorl-thumbnail", "psycopg[binary]", "pytest-django", "pytest-xdist"]
SETTINGS = """import oscar
from oscar.defaults import *
INSTALLED_APPS, SECRET_KEY, SITE_ID = oscar.INSTALLED_APPS, "bench", 1
HAYSTACK_CONNECTIONS = {"default": {"ENGINE": "haystack.backends.simple_backend.SimpleEngine"}}
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres"}}
"""
MODULE = """import pytest
from oscar.test.factories import create_order

@pytest.mark.parametrize("number", range(20))
def test_order(db, number):
    assert create_order().lines.count() == 1
"""


def list_files() -> dict[str, str]:
    manual = Path(made.ROOT, "docs/teams/services.md").read_text().partition("### Django\n")[2]
    ini, script = re.findall(r"```\w+\n(.*?)```", manual, re.S)[:2]
    return {"testmesh.ini": ini, "make_test_db.py": script, "shop/settings.py": SETTINGS, "shop/models.py": "",
            "shop/migrations/__init__.py": "", "pytest.ini": "[pytest]\nDJANGO_SETTINGS_MODULE = shop.settings\n",
            **{f"test_orders_{number}.py": MODULE for number in range(6)}}


@contextlib.contextmanager
def postgresql(folder: Path) -> Iterator[dict[str, str]]:
    """Starts a server with the node's own script, and yields the variables that lead to it."""
    def call(action: str) -> None:
        subprocess.run(["sh", "-c", script, "sh", action], cwd=folder, env=env, user=user, check=True,
                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    script = Path(made.ROOT, "runner/services/postgresql.sh").read_text().replace("/var/run/postgresql, ", "")
    port, user = str(free_ports(1)[0]), os.geteuid() or 65534
    env = {"PATH": os.defpath, "PORT": port, "PROGRAM": max(glob.glob("/usr/lib/postgresql/*/bin/postgres"))}
    script = script.replace("listen_addresses = '*'", "listen_addresses = '127.0.0.1'")
    folder.mkdir(0o700)
    os.chown(folder, user, -1)
    call("init")
    call("start")
    try:
        yield {"PGHOST": "127.0.0.1", "PGPORT": port, "PGUSER": "postgres"}
    finally:
        call("stop")


def run_side(python: str, project: Path, env: dict[str, str], words: list[str]) -> tuple[float, made.Counts]:
    is_repeat = "testmesh.plugin" in words and (project / ".pytest_cache/v/testmesh").exists()
    (project / "test_orders_0.py").write_text(MODULE + f"EDITED = {time.time_ns()}\n")
    started = time.perf_counter()
    done = subprocess.run([python, "-m", "pytest", "-q", *words], cwd=project, env=env, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)
    seconds = time.perf_counter() - started
    assert done.returncode == 0 and is_repeat == ("migrate: reused" in done.stdout), done.stdout[-3000:]
    return seconds, {"shop": {"passed": int(re.findall(r"(\d+) passed", done.stdout)[0])}}


def run(arguments: list[str]) -> float:
    parser = argparse.ArgumentParser(prog="bench/run migrations", description=__doc__)
    parser.add_argument("--rounds", type=int, default=3, help="measured rounds after the warm-up")
    options = parser.parse_args(arguments)
    with plain_venv.made(PACKAGES) as (folder, python):
        os.chmod(folder, 0o755)
        made.write(folder, {"shop": list_files()})
        with postgresql(Path(folder, "database")) as server, \
                Node(f"{folder}/node", "--python", sys.executable, "--slots", "2") as node:
            env = {**plain_venv.environment(), **server, "PYTHONPATH": os.path.join(made.ROOT, "python")}
            sides = {"fresh": ["-n2", "--create-db"], "reused": ["-n2"],
                     "mesh": ["-p", "testmesh.plugin", f"--mesh={node.address}"]}
            side = functools.partial(run_side, python, Path(folder, "shop"), env)
            times = made.measure({name: functools.partial(side, ["--reuse-db", *words])
                                  for name, words in sides.items()}, options.rounds)
    print(f"against pytest -n 2 --reuse-db: {times['mesh'] / times['reused']:.2f}")
    return times["mesh"] / times["fresh"]
