"""`migrate` in testmesh.ini runs once, and every process starts from a copy of its data."""
from __future__ import annotations

import json
import re
import subprocess
from pathlib import Path
from typing import Any

import gitserver
import pytest
import servers
import zips
from callers import Caller
from node import ROOT, Node
from plugin_runs import write

pytestmark = pytest.mark.ci
needs_postgresql = pytest.mark.skipif(bool(servers.missing()), reason=servers.missing())

INI = "[testmesh]\nmigrate = python shop.py ; true # a comment\nmigrate_inputs = migrations/*.sql, shop.py\n"
SHOP = """import glob, os, sqlite3, subprocess
def sql(text):
    if "PGHOST" in os.environ:
        return subprocess.check_output(["psql", "-XAtc", text], text=True).strip()
    with sqlite3.connect("shop.db") as db:
        return "".join(str(row[0]) for row in db.execute(text))
if __name__ == "__main__":
    assert not {"TERM", "SECRET"} & set(os.environ)
    for path in glob.glob("migrations/*.sql"):
        sql(open(path).read())
"""
FILES = {"testmesh.ini": INI + "migrate_outputs = shop.db\n", "shop.py": SHOP,
         "migrations/1.sql": "create table fare as select 250 as cents",
         "test_fare.py": "from shop import sql\ndef test_fare():\n    assert sql('select * from fare') == '250'\n"
                         "    sql('drop table fare')\n"}


def evaluate(node: Node, name: str, files: dict[str, str], **more: Any) -> Any:
    id = node.submit(zips.of_files({f"{name}/{path}": text for path, text in files.items()}), **more)
    return node.wait_done(id)["projects"][name]


def origin(project: Any) -> tuple[str, int]:
    assert "migration" in project.get("note_codes", ()), project
    return project["notes"][project["note_codes"].index("migration")].split()[1], project["passed"]


@pytest.mark.soak
@pytest.mark.parametrize("kept", ["migrate_outputs = *.db",
                                  pytest.param("services = postgresql", marks=needs_postgresql)])
def test_data_lasts_until_an_input_changes(node: Node, kept: str) -> None:
    files = {**FILES, "testmesh.ini": INI + kept + "\n"}
    assert origin(evaluate(node, "shop", files)) == ("made", 1)
    assert origin(evaluate(node, "shop", {**files, "test_more.py": zips.passing(1)})) == ("reused", 2)
    assert origin(evaluate(node, "shop", {**files, "migrations/1.sql": "create table fare as select 1"})) == ("made", 0)
    assert origin(evaluate(node, "shop", {**files, "testmesh.ini": INI + kept + "\n[env]\nA = 1\n"})) == ("made", 1)
    assert origin(evaluate(node, "other", files)) == ("made", 1)


# The command imports a list from a module that is large enough to be compiled ahead.
IMPORTING = {**FILES, "shop.py": "import fares.plans\n" + SHOP, "fares/unused.py": "",
             "fares/plans.py": "# enough to be compiled\n" * 4000,
             "test_code.py": "import glob\ndef test_it(): assert glob.glob('fares/__pycache__/unused.*')\n"}


def test_without_inputs_the_files_that_were_read_decide(node: Node) -> None:
    files = {**IMPORTING, "testmesh.ini": FILES["testmesh.ini"] + "migrate_inputs =\n"}
    for change, expected in [({}, "made"), ({"test_fare.py": zips.passing(1), "fares/unused.py": "#"}, "reused"),
                             ({"fares/plans.py": files["fares/plans.py"] + "#"}, "made"),
                             ({"migrations/2.sql": "select 1"}, "made"), ({}, "reused")]:
        assert origin(evaluate(node, "recorded", {**files, **change})) == (expected, 2), list(change)


def test_old_versions_of_the_data_are_removed(node: Node) -> None:
    """The command moves its input, and so never reads it. Its name resembles a package's metadata."""
    ini = "[testmesh]\nmigrate = mv w.pth versioned.db\nmigrate_outputs = versioned.db\n"
    for seed in map(str, range(12)):
        test = f"def test_it(): assert open('versioned.db').read() == {seed!r}"
        files = {"testmesh.ini": ini, "w.pth": seed, "test_a.py": test}
        assert origin(evaluate(node, "versions", files)) == ("made", 1)
    assert 8 <= len(list(Path(node.data).glob("cache/*/data-*/versioned.db"))) < 12


def test_the_note_names_unlisted_changes_and_uploaded_outputs(node: Node) -> None:
    def note(**change: str) -> str:
        project = evaluate(node, "listed", {**IMPORTING, **change})
        return str(project["notes"][project["note_codes"].index("migration")])

    assert ";" not in note() + note(**{"test_more.py": zips.passing(1)})
    assert re.fullmatch("migrate: reused .* not in migrate_inputs: fares/plans.py", note(**{"fares/plans.py": ""}))
    assert note(**{"migrations/seed.csv": ""}).endswith("not in migrate_inputs: migrations")
    assert re.fullmatch("migrate: made .* existed before the command: shop.db", note(**{"shop.db": ""}))


def test_setup_may_make_the_inputs(node: Node) -> None:
    files = {**FILES, "testmesh.ini": FILES["testmesh.ini"] + "setup = cp schema migrations/1.sql\n"}
    assert origin(evaluate(node, "made", {**files, "schema": FILES["migrations/1.sql"]})) == ("made", 1)
    assert origin(evaluate(node, "made", {**files, "schema": "create table fare as select 1"})) == ("made", 0)


@pytest.mark.parametrize("lines, words", [
    ("migrate_inputs = migration/*", "migrate_inputs has migration/*, which matches no file"),
    ("migrate_inputs = ../../etc/passwd", "matches no file"),
    ("migrate_outputs = shop.sqlite", "migrate_outputs has shop.sqlite"), ("migrate_outputs =", "nothing to keep"),
    ("migrate = touch shop.db; echo no way; exit 3", "ended with status 3: no way")])
def test_mistakes_are_named_and_not_kept(node: Node, lines: str, words: str) -> None:
    for _ in range(2):
        project = evaluate(node, "wrong", {**FILES, "testmesh.ini": FILES["testmesh.ini"] + lines + "\n"})
        assert (project["outcome"], project["blame"]) == ("setup_failed", "project") and words in project["message"]


def test_an_instructors_tests_ignore_it(node: Node) -> None:
    tests = zips.of_files({"test_given.py": "import os\ndef test_it(): assert not os.path.exists('shop.db')\n"})
    project = evaluate(node, "ana", FILES, fields=[("tests", "tests.zip", "application/zip", tests)])
    assert project["passed"] == 1 and any("migrate" in note and "no effect" in note for note in project["notes"])


@pytest.mark.soak
@pytest.mark.parametrize("mode", ["mirror", "detect"])
def test_the_plugin_reuses_it_in_any_terminal(node: Node, tmp_path: Path, mode: str) -> None:
    def run(**variables: str) -> str:
        done = caller.run(folder, "-q", f"--mesh={node.address}", f"--mesh-mode={mode}", "--mesh-env=SECRET=12345678",
                          **variables)
        assert done.returncode == 0, done.stdout + done.stderr
        return str(re.findall(r"mesh: migrate: (\w+) .*without the secret", done.stdout)[0])

    caller, folder = Caller(tmp_path / "venv"), write(tmp_path / mode, FILES)
    assert [run(TERM="dumb"), run(TERM="dumb"), run(TERM="xterm", TZ="Asia/Tokyo")] == ["made", "reused", "reused"]
    if mode == "mirror":
        caller.add_editable("library", write(folder / "library", {"books.py": ""}))
        assert run() == "reused"
        caller.add("gauge", {"gauge.py": ""})
        assert run() == "made"


@pytest.mark.skipif(bool(gitserver.missing()), reason="needs a git server")
def test_data_has_an_owner_outlasts_a_restart_and_is_deleted(tmp_path: Path) -> None:
    def ask(user: str, method: str, path: str, body: Any = None) -> Any:
        headers = {"Authorization": f"Bearer {user * 12}", "Content-Type": "application/json"}
        return node.request(method, path, body and json.dumps(body).encode(), headers).json()

    def clone(user: str) -> str:
        document = ask(user, "POST", "/evaluation?wait=60", {"projects": [git.url("owner/shop")]})
        ids.setdefault(user, []).append(document["id"])
        return origin(document["projects"]["shop"])[0]

    ids: dict[str, list[str]] = {}
    tokens = write(tmp_path, {"tokens": f"{'ana' * 12} name=ana\n{'rui' * 12} name=rui\n"}) / "tokens"
    tokens.chmod(0o600)
    with gitserver.GitServer(tmp_path / "git") as git, \
            Node(tmp_path, "--token-file", str(tokens), *git.node_options(), env=git.node_env(), is_warm=True) as node:
        git.repository("owner/shop", FILES)
        assert [clone("ana"), clone("rui")] == ["made", "made"]
        node.stop()
        node.start()
        git.repository("owner/shop", {**FILES, "README": ""})
        assert clone("ana") == "reused"
        for id in ids["ana"]:
            ask("ana", "DELETE", f"/evaluation/{id}?purge=1")
        node.wait_until(lambda: len(list(Path(node.data).glob("cache/*/data-*/shop.db"))) == 1, "one is deleted", 60)
        assert clone("rui") == "reused"


# ---- the manual's recipes ----

def recipe(heading: str) -> list[str]:
    text = Path(ROOT, "docs/teams/services.md").read_text().partition(f"### {heading}\n")[2].partition("\n## ")[0]
    return re.findall(r"```\w+\n(.*?)```", text, re.S)


@pytest.mark.soak
@needs_postgresql
def test_the_recipe_for_alembic(node: Node, tmp_path: Path) -> None:
    """The project is as `alembic init` makes it."""
    ini, lines = recipe("Alembic")[:2]
    caller = Caller(tmp_path / "venv")
    caller.install("alembic", "psycopg[binary]", "psycopg2-binary")
    folder = write(tmp_path / "shop", {"testmesh.ini": ini, "shop.py": SHOP})
    subprocess.run([caller.python, "-m", "alembic", "init", "alembic"], cwd=folder, check=True)
    before, line, after = (folder / "alembic/env.py").read_text().partition("config = context.config\n")
    write(folder, {"alembic/env.py": before + line + lines + after,
                   "alembic/versions/1.py": "from alembic import op\nrevision, down_revision = '1', None\n"
                                            f"def upgrade(): op.execute({FILES['migrations/1.sql']!r})\n"})
    for expected in "made", "reused":
        write(folder, {"test_fare.py": f"{FILES['test_fare.py']}# {expected}\n"})
        done = caller.run(folder, f"--mesh={node.address}", "--mesh-mode=mirror")
        assert done.returncode == 0 and f"mesh: migrate: {expected}" in done.stdout, done.stdout + done.stderr


@pytest.mark.soak
@pytest.mark.parametrize("engine", ["sqlite3", pytest.param("postgresql", marks=needs_postgresql)])
def test_the_recipe_for_django(node: Node, engine: str) -> None:
    ini, script = recipe("Django")[:2]
    database = {"ENGINE": "django.db.backends." + engine, "NAME": "postgres", "TEST": {"NAME": "test.sqlite3"}}
    files = {
        "testmesh.ini": ini.replace("services = postgresql", "migrate_outputs = test.sqlite3", engine == "sqlite3"),
        "make_test_db.py": script, "requirements.txt": "django\npytest-django\npsycopg[binary]\n",
        "pytest.ini": "[pytest]\naddopts = --reuse-db\n", "shop/__init__.py": "", "shop/migrations/__init__.py": "",
        "shop/settings.py": f"INSTALLED_APPS = ['shop', 'plain']\nDATABASES = {{'default': {database}}}\n",
        "plain/models.py": "from django.db import models\nclass Fare(models.Model): pass\n",
        "shop/migrations/0001_a.py": "import sys\nfrom django.db import migrations\n"
                                     "def check(*_): assert 'pytest' not in sys.modules\n"
                                     "class Migration(migrations.Migration):\n"
                                     "    operations = [migrations.RunPython(check)]\n",
        "test_fare.py": "from plain.models import Fare\ndef test_it(db): assert Fare.objects.create().id == 1\n"}
    project = evaluate(node, "site", files)
    assert origin(project) == ("made", 1) and "--reuse-db" not in str(project["notes"])
    for options in b"{}", b'{"strict": true}':
        project = evaluate(node, "site", {**files, "pytest.ini": "[pytest]\n"},
                           fields=[("options", None, None, options)])
        assert project["passed"] == 0 and project["note_codes"].count("migration") == 2
        assert "only with --reuse-db" in str(project["notes"])
        assert b"strict" in options or origin(project)[0] == "reused"


@pytest.mark.soak
def test_the_command_finds_an_empty_ignored_folder(node: Node, tmp_path: Path) -> None:
    folder = write(tmp_path / "flat", {
        "testmesh.ini": "[testmesh]\nmigrate = touch instance/db\nmigrate_outputs = instance/db\n",
        ".gitignore": "instance/\n", "pytest.ini": "", "test_it.py": "def test_it(): open('instance/db').close()\n"})
    (folder / "instance").mkdir()
    subprocess.run(["git", "init", "-q"], cwd=folder, check=True)
    caller = Caller(tmp_path / "venv")
    for expected in "made", "reused":
        done = caller.run(folder, f"--mesh={node.address}", "--mesh-mode=mirror")
        assert done.returncode == 0 and f"migrate: {expected}" in done.stdout, done.stdout + done.stderr
