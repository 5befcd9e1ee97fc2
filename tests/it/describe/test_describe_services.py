"""Which servers a project gets (describe_services.py), and the hint where one is missing (harness/services.py)."""
from __future__ import annotations

import json
import random
from pathlib import Path
from typing import Any

import describing
import harness
import pytest

WORKFLOW = """
jobs:
  lint:
    services: {cache: {image: redis}}
    steps: [{run: ruff check}]
  test:
    services:
      pg:
        image: postgis/postgis:${{ matrix.version }}
        env: {POSTGRES_USER: app, POSTGRES_PASSWORD: "p@ss/word"}
        ports: ["15432:5432"]
      mongo: {image: "mongo:7"}
    steps: [{run: pytest}]
"""
COMPOSE = """
services:
  web: {build: ., image: shop}
  admin: {image: rediscommander/redis-commander}
  db:
    image: ${REGISTRY:-docker.io}/library/postgres:16
    container_name: shop_db
    env_file: [.env]
    environment:
      POSTGRES_DB: ${DB_NAME:?needed}
      POSTGRES_PASSWORD:
    ports: ["127.0.0.1:5433:5432", {target: 5432, published: "5434"}, "80:5432", "6379:5432"]
  cache:
    image: valkey/valkey
    environment: [SECRET=sesame]
    command: [sh, -c, 'valkey-server --save "" --requirepass "$$SECRET"']
"""
EXAMPLE = "POSTGRES_USER='shop'\nDB_NAME=orders # a comment\nPOSTGRES_PASSWORD=pw\n"


def described(root: Path, files: dict[str, str], *args: str) -> dict[str, Any]:
    for name, text in {"test_a.py": "def test(): pass\n", **files}.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text, encoding="utf-8")
    found = describing.describe(str(root), list(args))
    return {"services": {row["name"]: row for row in found["services"] or ()}, "notes": "\n".join(found["notes"]),
            "env": (found["run"] or {}).get("env", {})}


def parts(row: dict[str, Any]) -> tuple[Any, ...]:
    return row["accounts"], row["password"], row["hosts"], row["ports"]


def test_the_test_job_of_a_workflow_comes_before_a_compose_file(tmp_path: Path) -> None:
    found = described(tmp_path, {".github/workflows/ci.yml": WORKFLOW, "compose.yaml": COMPOSE})
    assert list(found["services"]) == ["postgresql"] and not found["env"]
    assert parts(found["services"]["postgresql"]) == (["app", "app"], "p@ss/word", ["pg"], [15432])
    assert "not started: mongo" in found["notes"]


def test_a_compose_file_is_read_with_its_variables(tmp_path: Path) -> None:
    found = described(tmp_path, {"docker-compose.yml": COMPOSE, ".env.example": EXAMPLE})
    assert parts(found["services"]["postgresql"]) == (["shop", "orders"], "pw", ["db", "shop_db"], [5433, 5434])
    assert parts(found["services"]["redis"]) == ([], "sesame", ["cache"], [])
    assert "not started: redis-commander\n" in found["notes"] + "\n"
    assert not any(row["is_explicit"] for row in found["services"].values())


def test_several_files_and_containers_share_one_server(tmp_path: Path) -> None:
    found = described(tmp_path, {
        "compose.yml": "services: {db: {image: postgres}}",
        "compose.override.yml": "services: {db: {ports: ['5440:5432']}}",
        "compose.prod.yml": "services: {cache: {image: redis}}",
        "tests/docker-compose.yml": "services: {other: {image: postgres, environment: {POSTGRES_DB: t}}}"})
    assert list(found["services"]) == ["postgresql"]
    assert parts(found["services"]["postgresql"]) == (
        ["postgres", "postgres", "postgres", "t"], "postgres", ["db", "other"], [5440])


@pytest.mark.parametrize("value, names", [
    ("postgresql, redis", ["postgresql", "redis"]), ('["Valkey"] ; a cache', ["redis"]), ("redis\n  postgres", [
        "postgresql", "redis"]), ("none", []), ("", []), ("mysql", ["mysql"])])
def test_the_key_replaces_the_guess(tmp_path: Path, value: str, names: list[str]) -> None:
    found = described(tmp_path, {"testmesh.ini": f"services = {value}\n", "compose.yml": COMPOSE})
    assert list(found["services"]) == names and all(row["is_explicit"] for row in found["services"].values())


def test_the_option_adds_to_the_guess_and_sets_only_its_own_variables(tmp_path: Path) -> None:
    found = described(tmp_path, {".github/workflows/ci.yml": WORKFLOW}, "--service=redis")
    assert list(found["services"]) == ["postgresql", "redis"]
    assert found["env"] == {"REDIS_URL": "redis://localhost:6379/0"}


def test_a_named_service_has_the_account_of_the_workflow_and_env_wins(tmp_path: Path) -> None:
    found = described(tmp_path, {".github/workflows/ci.yml": WORKFLOW,
                                 "testmesh.ini": "[testmesh]\nservices = postgresql\n[env]\nPGHOST = pg\n"})
    assert found["env"] == {"DATABASE_URL": "postgresql://app:p%40ss%2Fword@localhost:5432/app", "PGHOST": "pg",
                            "PGPORT": "5432", "PGUSER": "app", "PGPASSWORD": "p@ss/word", "PGDATABASE": "app"}


def test_a_students_files_change_nothing_in_a_class(tmp_path: Path) -> None:
    found = described(tmp_path, {"compose.yml": COMPOSE, ".env": EXAMPLE, "testmesh.ini": "services = redis\n"},
                      "--given", "--service=postgresql")
    assert list(found["services"]) == ["postgresql"] and found["env"]["PGUSER"] == "postgres"
    assert parts(found["services"]["postgresql"]) == (["postgres", "postgres"], "postgres", [], [])


@pytest.mark.parametrize("user", ["pg_admin", "public", "a b", "x" * 64, "-c"])
def test_a_name_that_the_server_would_refuse_is_replaced_with_a_note(tmp_path: Path, user: str) -> None:
    service = {"image": "postgres", "environment": {"POSTGRES_USER": user}, "hostname": "a\n1.2.3.4 b"}
    found = described(tmp_path, {"compose.yml": json.dumps({"services": {"db": service}})})
    assert parts(found["services"]["postgresql"])[::2] == (["postgres", "postgres"], ["db"])
    assert "the user of postgresql is not valid" in found["notes"]


def test_what_needs_docker_is_named(tmp_path: Path) -> None:
    found = described(tmp_path, {
        "requirements.txt": "testcontainers[postgres]>=4\n",
        "compose.yml": "services: {db: {image: postgres, volumes: ['./init.sql:/docker-entrypoint-initdb.d/a.sql']}}"})
    assert "requires testcontainers, but tests that need Docker are not supported" in found["notes"]
    assert "docker-entrypoint-initdb.d of db are not run" in found["notes"]


def test_any_compose_file_gives_services_that_can_start(tmp_path: Path) -> None:
    rand = random.Random(37)
    words = ["postgres", "redis", "", "${A}", "${A:-5433}", "$$", "../x", "/", "\0", "\ud800", "é", "99999:1", "a\nb",
             "POSTGRES_USER", "POSTGRES_PASSWORD=\0", "POSTGRES_DB=x", "--requirepass", "published", "path"]
    keys = ["environment", "env_file", "ports", "command", "hostname", "volumes", "image"]

    def value(depth: int) -> Any:
        kind = rand.randrange(3 if depth else 1)
        inner = [value(depth - 1) for _ in range(rand.randrange(4) if kind else 0)]
        return (rand.choice(words), inner, {rand.choice(words): item for item in inner})[kind]

    started = 0
    for _ in range(150):
        services = {rand.choice(words): {"image": rand.choice(words[:2]), **{
            key: value(2) for key in rand.sample(keys, 3)}} for _ in range(2)}
        found = described(tmp_path, {"compose.yml": json.dumps({"services": services})}, "--service=redis")
        for row in found["services"].values():
            started += row["name"] == "postgresql"
            assert all(name.isascii() and name.split() == [name] for name in row["accounts"] + row["hosts"])
            assert all(1024 <= port < 65536 for port in row["ports"])
    assert started > 30


@pytest.mark.parametrize("text, hint", [
    ('connection to server at "localhost" (::1), port 5432 failed: Connection refused', "services = postgresql"),
    ('connection to server on socket "/run/postgresql/.s.PGSQL.5432" failed: No such file or directory', "postgresql"),
    ("[Errno 111] Connect call failed ('127.0.0.1', 5432)", "--service postgresql"),
    ("Error 111 connecting to localhost:6379. Connection refused.", "services = redis"),
    ("localhost:27017: [Errno 111] Connection refused", "MongoDB, which is not supported"),
    ("[Errno 2] No such file or directory: 'docker'", "Docker are not supported"),
    ("HTTPConnectionPool(host='localhost', port=8000): Connection refused", ""),
    ("assert 5432 == 6379", "")])
def test_a_failure_to_connect_gets_a_hint(text: str, hint: str) -> None:
    said = harness.load("services").explain([RuntimeError("no database"), OSError(text)])
    assert hint in said and bool(said) == bool(hint)
