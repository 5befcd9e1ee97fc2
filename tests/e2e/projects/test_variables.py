"""Environment variables for tests: those of testmesh.ini and of the options, and secret ones, which reach the tests on
every node and are stored nowhere in plain text."""

import json
import os
import pathlib
import secrets
import subprocess
from typing import Any, Iterator

import gitserver
import pytest
import zips
from mesh import Mesh
from node import PROGRAM, Node, environment, form

pytestmark = pytest.mark.ci

VALUE = "tm" + secrets.token_hex(12)
# It never has the value itself, which would then be in the upload.
KNOWS = f"import os\nimport time\n\n\ndef test_knows():\n    time.sleep(0.3)\n" \
        f"    assert os.environ['API_KEY'][::-1] == {VALUE[::-1]!r}\n"
TELLS = ("import logging\nimport os\nimport sys\nimport warnings\n\nimport pytest\n\nKEY = os.environ['API_KEY']\n\n\n"
         "def test_tells():\n    print('out', KEY)\n    print('err', KEY, file=sys.stderr)\n"
         "    logging.error(KEY)\n    warnings.warn(KEY)\n    assert KEY == 'another'\n\n\n"
         "def test_skips():\n    pytest.skip(KEY)\n\n\n"
         "@pytest.mark.parametrize('key', [KEY])\ndef test_named(key):\n    assert not key\n\n\n"
         "@pytest.mark.parametrize('key', [KEY])\ndef test_named_passes(key, record_property):\n"
         "    record_property('key', key)\n    warnings.warn_explicit(key, UserWarning, key, 1)\n")
AT_EXIT = "import os\n\n\ndef pytest_sessionfinish():\n    raise RuntimeError(os.environ['API_KEY'])\n"


def part(name: str, value: object) -> tuple[str, None, str, bytes]:
    return name, None, "application/json", json.dumps(value).encode()


def expects(**values: str | None) -> str:
    return ("import os\n\n\ndef test_env():\n"
            f"    assert {{name: os.environ.get(name) for name in {list(values)}}} == {values}\n")


def write(folder: pathlib.Path, files: dict[str, str]) -> str:
    folder.mkdir()
    for name, text in files.items():
        (folder / name).write_text(text)
    return str(folder)


def client(node: Node, *words: str, **variables: str) -> tuple[int, str]:
    ran = subprocess.run([PROGRAM, *words, "--node", f"http://{node.address}"], stdin=subprocess.DEVNULL,
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                         env={**environment(), **variables}, timeout=120, check=False)
    return ran.returncode, ran.stdout


def stored(node: Node) -> Iterator[pathlib.Path]:
    """Its log, and every file in its data folder except the environment that it began with."""
    yield pathlib.Path(node.log)
    for folder, folders, names in os.walk(node.data):
        folders[:] = [name for name in folders if name != "site-packages"]
        yield from (pathlib.Path(folder, name) for name in names)


def holders(node: Node) -> list[str]:
    """The files that have the value in plain text."""
    found = []
    for path in stored(node):
        try:
            if path.is_file() and not path.is_symlink() and VALUE.encode() in path.read_bytes():
                found.append(str(path))
        except FileNotFoundError:
            pass
    return found


def answers(node: Node, id: str) -> dict[str, bytes]:
    """All that a node says of an evaluation."""
    paths = ["", "/tests", "/junit.xml", "/events"]
    paths += [f"/logs/{project}/{module}" for project, modules in node.evaluation(id)["module_results"].items()
              for module in modules]
    said = {path: node.get(f"/evaluation/{id}{path}") for path in paths}
    assert all(answer.status == 200 for path, answer in said.items() if not path.startswith("/logs")), said
    return {path: answer.body for path, answer in said.items()}


def counts(document: dict[str, Any]) -> tuple[int, ...]:
    return tuple(sum(project[key] for project in document["projects"].values())
                 for key in ("passed", "failed", "errors"))


def many(count: int) -> bytes:
    return zips.of_files({f"p{p}/test_{m}.py": KNOWS + f"# {p}\n" for p in range(count) for m in range(3)})


# ---- on one node ----

def test_secrets_come_before_options_and_those_before_the_file(node: Node) -> None:
    files = {"shop/testmesh.ini": "[env]\nOF_FILE = file\nOF_OPTION = file\nOF_SECRET = file\n",
             "shop/test_a.py": expects(OF_FILE="file", OF_OPTION="option", OF_SECRET="secret")}
    id = node.submit(zips.of_files(files), fields=[
        part("options", {"variables": {"OF_OPTION": "option", "OF_SECRET": "option"}}),
        part("env", {"OF_SECRET": "secret"})])
    assert counts(node.wait_done(id)) == (1, 0, 0), list(node.tests(id))


def test_a_secret_does_not_reach_the_next_evaluation(node: Node) -> None:
    data = zips.of_files({"shop/test_a.py": expects(API_KEY=None), "shop/test_b.py": zips.passing(1)})
    assert counts(node.wait_done(node.submit(data, fields=[part("env", {"API_KEY": VALUE})]))) == (1, 1, 0)
    assert counts(node.wait_done(node.submit(data))) == (2, 0, 0)


@pytest.mark.parametrize("strict", [False, True])
def test_what_tests_say_is_masked(node: Node, strict: bool) -> None:
    files = {"shop/test_a.py": TELLS, "shop/conftest.py": AT_EXIT,
             "shop/test_b.py": "import os\n\nraise RuntimeError(os.environ['API_KEY'])\n"}
    id = node.submit(zips.of_files(files),
                     fields=[part("env", {"API_KEY": VALUE}), part("options", {"strict": strict})])
    assert "***" in node.wait_done(id)["projects"]["shop"]["faults"][0]["message"]
    said = answers(node, id)
    assert {path: body for path, body in said.items() if VALUE.encode() in body} == {}
    assert b"out ***" in said["/tests"] + said["/logs/shop/test_a.py"]
    assert holders(node) == []


def test_a_failed_collection_is_masked(node: Node) -> None:
    files = {"shop/test_a.py": zips.passing(1),
             "shop/conftest.py": "import os\n\nraise RuntimeError(os.environ['API_KEY'])\n"}
    for options in ({}, {"pytest_args": ["-W", "error"]}):
        id = node.submit(zips.of_files(files), fields=[part("env", {"API_KEY": VALUE}), part("options", options)])
        node.wait_done(id)
        said = b"".join(answers(node, id).values())
        assert b"RuntimeError: ***" in said and VALUE.encode() not in said
    assert holders(node) == []


def test_a_file_with_a_secret_is_not_returned(node: Node) -> None:
    writes = ("import os\nimport pathlib\n\n\n"
              "def test():\n    pathlib.Path('key.txt').write_text(os.environ['API_KEY'])\n")
    id = node.submit(zips.of_files({"shop/test_a.py": writes}),
                     fields=[part("env", {"API_KEY": VALUE}), part("options", {"fetch": ["*.txt"]})])
    assert "key.txt is not returned" in node.wait_done(id)["projects"]["shop"]["faults"][0]["message"]
    assert node.get(f"/evaluation/{id}/files/shop/test_a.py").status == 404
    assert holders(node) == []


@pytest.mark.parametrize("text", [f'["{VALUE}"]', f'{{"A B": "{VALUE}"}}', f'{{"A": "{VALUE}', '{"A": 1}'],
                         ids=["list", "name", "cut", "number"])
def test_bad_secrets_are_refused_without_their_values(node: Node, text: str) -> None:
    answer = node.post_zip(many(1), fields=[("env", None, None, text.encode())])
    assert answer.status == 422 and VALUE.encode() not in answer.body, answer


def test_a_rerun_needs_the_secrets_again(node: Node, tmp_path: pathlib.Path) -> None:
    project = write(tmp_path / "shop", {"test_a.py": KNOWS})
    code, said = client(node, "run", project, "--env", "API_KEY")
    assert code == 4 and "API_KEY" in said, said
    code, said = client(node, "run", project, "--env", "API_KEY", API_KEY=VALUE)
    assert code == 0, said
    id = said.split("evaluation ")[1].split()[0]
    refused = node.request("POST", f"/evaluation/{id}/rerun", "{}", {"Content-Type": "application/json"})
    assert refused.status == 422 and b"env-missing" in refused.body and b"API_KEY" in refused.body, refused
    kind, body = form([part("env", {"OTHER": VALUE})])
    assert node.request("POST", f"/evaluation/{id}/rerun", body, {"Content-Type": kind}).status == 422
    code, said = client(node, "rerun", id)
    assert code == 4 and "API_KEY" in said, said
    assert client(node, "rerun", id, "--env", f"API_KEY={VALUE}")[0] == 0
    assert client(node, "rerun", id, "--env", "API_KEY=another")[0] == 1
    assert holders(node) == []


def test_with_an_instructors_tests_only_their_section_applies(node: Node, tmp_path: pathlib.Path) -> None:
    project = write(tmp_path / "ana", {"calc.py": "", "testmesh.ini": "[env]\nLEVEL = easy\nOF_STUDENT = yes\n"})
    given = write(tmp_path / "given", {"testmesh.ini": "[env]\nLEVEL = hard\n", "test_b.py": KNOWS,
                                       "test_a.py": "import calc\n" + expects(LEVEL="hard", OF_STUDENT=None)})
    code, said = client(node, "run", project, "--tests", given, "--env", "API_KEY", API_KEY=VALUE)
    assert code == 0 and "warning: the students' code can read the values of --env" in said, said
    assert "[env] has no effect" in said
    id = said.split("evaluation ")[1].split()[0]
    assert b"code can read the values" in node.get(f"/evaluation/{id}").body


@pytest.mark.skipif(bool(gitserver.missing()), reason="there is no git server here")
def test_secrets_beside_the_token_of_a_repository(tmp_path: pathlib.Path) -> None:
    with gitserver.GitServer(tmp_path / "git") as server:
        for name in ("private/calc", "public/calc"):
            server.repository(name, {"test_a.py": KNOWS})
        (tmp_path / "token").write_text(server.token)
        (tmp_path / "token").chmod(0o600)
        with Node(tmp_path, *server.node_options(), env=server.node_env(), is_warm=True) as node:
            for words in ([server.url("private/calc"), "--git-token-file", str(tmp_path / "token")],
                          [server.url("public/calc")]):
                code, said = client(node, "run", *words, "--env", "API_KEY", API_KEY=VALUE)
                assert code == 0, said
            assert holders(node) == []


# ---- in a mesh ----

def test_secrets_reach_every_node_and_outlive_the_leader(tmp_path: pathlib.Path) -> None:
    with Mesh(tmp_path, 3, ["--slots", "1"]) as mesh:
        env = [part("env", {"API_KEY": VALUE})]
        id = mesh[0].submit(many(6), fields=env)
        assert [holders(node) for node in mesh.nodes] == [[], [], []]
        document = mesh.wait_same(id)
        assert counts(document) == (18, 0, 0), document
        assert len({row["node"] for rows in document["module_results"].values() for row in rows.values()}) > 1
        assert client(mesh[2], "rerun", str(id), "--project", "p0", "--env", "API_KEY", API_KEY=VALUE)[0] == 0

        id = mesh[0].submit(many(8), fields=env)
        mesh.wait(lambda: mesh[0].evaluation(id)["executed"] > 0, "work has begun", 60)
        mesh[0].kill()
        assert counts(mesh.wait_same(id)) == (24, 0, 0)
        assert [holders(node) for node in mesh.nodes] == [[], [], []]
        assert not any(VALUE.encode() in body for node in mesh.alive() for body in answers(node, id).values())
        mesh.wait(lambda: not [path for node in mesh.alive() for path in stored(node) if path.suffix == ".sealed"],
                  "the encrypted values are deleted", 60)


def test_a_restarted_node_finishes_with_the_secrets(own_node: Node) -> None:
    id = own_node.submit(many(3), fields=[part("env", {"API_KEY": VALUE})])
    own_node.kill()
    assert holders(own_node) == []
    own_node.start()
    assert counts(own_node.wait_done(id)) == (9, 0, 0)
