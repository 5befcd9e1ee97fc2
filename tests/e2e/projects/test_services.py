"""PostgreSQL and Redis beside the tests, on real nodes. The projects speak to them with psql and plain sockets."""

from __future__ import annotations

import json
import os
import signal
import subprocess
from pathlib import Path
from typing import Any, Iterator

import pytest
import servers
import zips
from mesh import Mesh
from node import PROGRAM, Node
from processes import Processes

pytestmark = [pytest.mark.ci, pytest.mark.skipif(bool(servers.missing()), reason=servers.missing())]

CLIENTS = '''
import os, socket, subprocess

def sql(text, *where):
    return subprocess.run(["psql", "-XqAt", "-v", "ON_ERROR_STOP=1", "-c", text, *where], check=True, text=True,
                          stdout=subprocess.PIPE).stdout.strip()

def redis(*commands, host="localhost", port=6379):
    with socket.create_connection((host, port)) as connection, connection.makefile("rwb", 0) as stream:
        return [stream.write(command + b"\\r\\n") and stream.readline().strip() for command in commands]
'''
USES_REDIS = CLIENTS + "def test_counter():\n    assert redis(b'INCR n') == [b':1']\n"
NEEDS_NOTHING = "def test_nothing():\n    pass\n"
COMPOSE = """
services:
  db:
    image: postgres:16-alpine
    environment: [POSTGRES_USER=Shop-1, "POSTGRES_DB=${NAME:-orders}", POSTGRES_PASSWORD=hunter2hunter2]
    ports: ["5433:5432"]
  cache:
    image: redis
    command: redis-server --requirepass s3cret\\\\x
"""


def run(node: Node, files: dict[str, str], tests: dict[str, str] | None = None, **options: Any) -> dict[str, Any]:
    """The projects of the evaluation, each with the messages of its tests that did not pass."""
    fields: list[Any] = [("options", None, None, json.dumps(options).encode())]
    fields += [("tests", "tests.zip", None, zips.of_files(tests))] if tests else []
    document = node.wait_done(node.submit(zips.of_files(files), fields=fields))
    return {name: dict(project, modules=document["module_results"].get(name), failures=[
        test["message"] for test in node.tests(document["id"], project=name) if test["outcome"] != "passed"])
        for name, project in document["projects"].items()}


@pytest.fixture(scope="module")
def serving(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("serving"), "--slots", "2", is_warm=True) as node:
        yield node


def test_named_services_run_with_their_variables_and_end_with_the_session(serving: Node) -> None:
    test = USES_REDIS + '''
def test_database():
    assert os.environ["REDIS_URL"] == "mine"
    assert sql("SELECT current_user, current_database()", os.environ["DATABASE_URL"]) == "postgres|postgres"
    assert sql("CREATE DATABASE test_app") == ""

def test_the_servers_are_no_children_of_the_tests():
    import pytest
    with pytest.raises(ChildProcessError):
        os.wait()
'''
    project = run(serving, {"p/test_a.py": test, "p/conftest.py": CLIENTS + "sql('SELECT 1')\npytest_plugins = []\n",
                            "p/testmesh.ini": "[testmesh]\nservices = Postgres, redis\n[env]\nREDIS_URL = mine\n"})["p"]
    assert project["nota"] == 20, project

    def names() -> set[str]:
        return {name_of(pid) for pid, _ in Processes().below(serving.pid)}

    serving.wait_until(lambda: not names() & {"postgres", *servers.REDIS}, "the servers have ended", 60)
    assert "bwrap" in names()


def name_of(pid: int) -> str:
    try:
        return Path(f"/proc/{pid}/comm").read_text().strip()
    except OSError:
        return ""


def test_a_compose_file_gives_accounts_hosts_and_ports_but_no_variables(serving: Node) -> None:
    test = CLIENTS + r'''
def test_servers():
    assert not {"DATABASE_URL", "PGHOST", "REDIS_URL"} & set(os.environ)
    for place in ("db", "localhost:5433"):
        assert sql("SELECT current_user", f"postgresql://Shop-1:any@{place}/orders") == "Shop-1"
    assert sql("SELECT 1", "postgresql:///orders") == "1"
    refused, accepted = redis(b"PING", rb"AUTH s3cret\\x", host="cache")
    assert refused.startswith(b"-NOAUTH") and accepted == b"+OK"
    assert not os.access("/etc/hosts", os.W_OK)
'''
    other = "import socket, pytest\ndef test_name():\n    pytest.raises(OSError, socket.gethostbyname, 'db')\n"
    projects = run(serving, {"p/test_a.py": test, "p/compose.yaml": COMPOSE, "q/test_a.py": other}, layout="class")
    assert projects["p"]["nota"] == projects["q"]["nota"] == 20, projects
    notes = " ".join(projects["p"]["notes"])
    assert "postgres:16-alpine in compose.yaml" in notes and "port 5433" in notes and "hunter2" not in notes


def test_a_jobs_variables_count_only_where_its_server_starts(serving: Node, tmp_path: Path) -> None:
    files = {"p/test_a.py": "import os\ndef test_it(): assert os.getenv('DATABASE_URL', 'sqlite://') == 'sqlite://'\n",
             "p/.github/workflows/ci.yml": "jobs:\n  test:\n    services: {db: {image: postgres}}\n"
             "    env: {DATABASE_URL: 'postgresql://localhost/a'}\n    steps:\n      - run: pytest\n"}
    served = run(serving, files)["p"]
    with Node(tmp_path, "--services", "none", is_warm=True) as bare:
        unserved = run(bare, files)["p"]
    assert (served["nota"], unserved["nota"]) == (0, 20)
    assert ["other-variables" in each["note_codes"] for each in (served, unserved)] == [False, True]


def test_projects_that_run_at_the_same_time_never_see_each_others_data(serving: Node) -> None:
    """Each writes, then waits until this test has seen both at that point."""
    test = CLIENTS + '''
def test_alone():
    import signal
    sql("CREATE TABLE notes (text text); INSERT INTO notes VALUES ('NAME')")
    assert redis(b"SADD notes NAME") == [b":1"]
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    with open("/proc/self/comm", "w") as name:
        name.write("has-written")
    signal.sigwait([signal.SIGUSR1])
    assert sql("SELECT text FROM notes") == "NAME" and redis(b"SCARD notes") == [b":1"]
'''
    files = {f"{name}/test_a.py": test.replace("NAME", name) for name in ("ana", "rui")}
    options = json.dumps({"services": ["postgresql", "redis"], "layout": "class", "strict": True}).encode()
    evaluation = serving.submit(zips.of_files(files), fields=[("options", None, None, options)])

    def both() -> list[int] | None:
        waiting = [pid for pid, _ in Processes().below(serving.pid) if name_of(pid) == "has-written"]
        return waiting if len(waiting) == 2 else None

    for pid in serving.wait_until(both, "both projects have written"):
        os.kill(pid, signal.SIGUSR1)
    assert [project["nota"] for project in serving.wait_done(evaluation)["projects"].values()] == [20, 20]


def test_a_refused_connection_and_a_missing_table_get_hints(serving: Node) -> None:
    test = "def test_a():\n    raise ConnectionError('Error 111 connecting to localhost:6379. Connection refused.')\n"
    test += "def test_b():\n    raise RuntimeError('relation \"users\" does not exist')\n"
    failures = " ".join(run(serving, {"p/test_a.py": test}, services=["postgresql"], strict=True)["p"]["failures"])
    assert "services = redis" in failures and "`migrate` in testmesh.ini" in failures


def test_only_the_instructor_chooses_the_services_of_a_class(serving: Node) -> None:
    students = {"ana/testmesh.ini": "services = mongodb\ndependencies = six\n", "ana/a.py": "",
                "rui/compose.yml": COMPOSE, "rui/a.py": ""}
    test = "import a\n" + USES_REDIS
    test += "    assert os.environ['REDIS_URL'] and not os.path.exists('/work/.services/postgresql')\n"
    tests = {"tests/test_a.py": test, "tests/testmesh.ini": "services = redis\n"}
    projects = run(serving, students, tests, layout="class")
    assert [project["nota"] for project in projects.values()] == [20, 20], projects
    assert any("services, dependencies have no effect" in note for note in projects["ana"]["notes"])


def test_a_server_that_does_not_start_costs_no_mark(serving: Node) -> None:
    files = {"p/test_a.py": NEEDS_NOTHING, "p/testmesh.ini": "services = postgresql\n"}
    assert run(serving, files)["p"]["nota"] == 20
    control, = Path(serving.data).glob("runtime/services/postgresql-*/data/global/pg_control")
    kept = control.read_bytes()
    control.write_bytes(bytes(len(kept)))
    try:
        project = run(serving, files)["p"]
    finally:
        control.write_bytes(kept)
    module = project["modules"]["test_a.py"]
    assert project["nota"] is None and module["blame"] == "cluster", project
    assert "the service postgresql did not start" in module["message"] + serving.tail(1 << 20)


@pytest.mark.soak
@pytest.mark.parametrize("limit", ["--module-disk 8M --module-file-size 8M", "--module-memory 32M",
                                   "--module-processes 3"])
def test_limits_that_are_too_low_for_a_server_cost_no_mark(tmp_path: Path, limit: str) -> None:
    with Node(tmp_path, *limit.split(), is_warm=True) as node:
        project = run(node, {"p/test_a.py": NEEDS_NOTHING}, services=["postgresql"])["p"]
    assert project["nota"] is None and "service" in project["message"], project


def test_work_goes_to_the_nodes_that_have_the_service(tmp_path: Path) -> None:
    with Mesh(tmp_path, 2, options=["--slots", "1"], start=False) as mesh:
        mesh[0].options += ["--services", "none"]
        mesh[1].options += ["--services", "valkey"]
        for node in mesh.nodes:
            node.is_warm = True
        mesh.start()
        offered = {node["name"]: node["tools"]["services"] for node in mesh[0].get_json("/nodes")["nodes"]}
        assert offered == {"node-0": [], "node-1": ["redis"]}
        projects = run(mesh[0], {
            "named/test_a.py": USES_REDIS, "named/testmesh.ini": "services = redis\n",
            "guessed/test_a.py": USES_REDIS, "guessed/compose.yml": COMPOSE.partition("    command")[0],
            "absent/test_a.py": NEEDS_NOTHING, "absent/testmesh.ini": "services = redis postgresql\n",
            "unknown/test_a.py": NEEDS_NOTHING, "unknown/testmesh.ini": "services = mongodb\n"}, layout="class")
    assert {name: project["nota"] for name, project in projects.items()} == {
        "named": 20, "guessed": 20, "absent": None, "unknown": None}, projects
    assert any("is left out: the service postgresql is on no node" in note for note in projects["guessed"]["notes"])
    assert "postgresql is on no node (package postgresql" in projects["absent"]["message"]
    assert "mongodb is not supported" in projects["unknown"]["message"]


def test_the_client_asks_for_a_service_and_doctor_lists_them(serving: Node, tmp_path: Path) -> None:
    def client(*words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([PROGRAM, *words, "--node", f"http://{serving.address}"], capture_output=True, text=True,
                              check=False, env={"PATH": os.environ["PATH"], "HOME": str(tmp_path)})

    (tmp_path / "p").mkdir()
    (tmp_path / "p" / "test_a.py").write_text(USES_REDIS)
    ran = client("run", str(tmp_path / "p"), "--service", "redis", "--name", "counter")
    assert ran.returncode == 0, ran
    repro = client("repro", "counter", "p", "test_a.py", "--to", str(tmp_path / "r"))
    assert "run.sh starts no server. On the mesh, the service redis" in repro.stderr, repro
    assert "postgresql, redis" in client("run", str(tmp_path / "p"), "--service", "mysql").stderr
    assert "postgresql at /usr/lib/postgresql/" in client("doctor").stdout


def test_of_two_equal_jobs_the_one_with_the_database_counts(serving: Node) -> None:
    workflow = """
jobs:
  test: {steps: [{run: pytest}]}
  test-postgres:
    services: {db: {image: "postgres:16"}}
    env: {DATABASE_URL: "postgres://postgres:postgres@localhost/postgres"}
    steps: [{run: pip install psycopg}, {run: pytest}]
"""
    test = """
import os

def test_select():
    assert os.getenv("DATABASE_URL")
    import psycopg
    psycopg.connect(os.getenv("DATABASE_URL"))
"""
    project = run(serving, {"p/test_store.py": test, "p/.github/workflows/ci.yml": workflow})["p"]
    assert project["nota"] == 20 and any("from the job test-postgres" in note for note in project["notes"]), project
