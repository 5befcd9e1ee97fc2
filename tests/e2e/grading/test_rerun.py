"""A class that runs again: what has not changed keeps its results, and everything else runs."""

import json
import os
import subprocess
import urllib.parse

import pytest
import zips
from gate import Gate
from mesh import Mesh
from node import PROGRAM, Answer, Node, form

pytestmark = pytest.mark.ci

GOOD = "def add(a, b):\n    return a + b\n\n\ndef mul(a, b):\n    return a * b\n"
BAD = GOOD.replace("a * b", "a + b")
TESTS = {"tests/test_add.py": "import calc\n\n\ndef test_add():\n    assert calc.add(2, 3) == 5\n",
         "tests/test_mul.py": "import calc\n\n\ndef test_mul():\n    assert calc.mul(2, 3) == 6\n"}
PUPILS = {"ana": GOOD, "eva": GOOD, "max": BAD, "rui": BAD, "zoe": GOOD}


def hand_in(pupils: dict[str, str]) -> bytes:
    return zips.of_files({f"{name}/calc.py": text for name, text in pupils.items()})


def grade(node: Node, pupils: dict[str, str] = PUPILS, **more: object) -> str:
    fields = [("options", None, "application/json", b'{"layout": "class"}'),
              ("tests", "tests.zip", "application/zip", zips.of_files(TESTS))]
    id: str = node.submit(hand_in(pupils), name="exercise 4.zip", fields=fields, **more)
    node.wait_done(id)
    return id


def post(node: Node, id: str, body: object = None, headers: dict[str, str] | None = None) -> Answer:
    text = None if body is None else json.dumps(body)
    kind = {} if body is None else {"Content-Type": "application/json"}
    return node.request("POST", f"/evaluation/{id}/rerun", text, {**kind, **(headers or {})})


def post_zip(node: Node, id: str, pupils: dict[str, str], *fields: tuple) -> Answer:
    kind, body = form([("file", "late.zip", "application/zip", hand_in(pupils)), *fields])
    return node.request("POST", f"/evaluation/{id}/rerun", body, {"Content-Type": kind})


def done(node: Node, answer: Answer) -> dict:
    assert answer.status == 202, answer
    document: dict = node.wait_done(answer.json()["id"])
    assert document["status"] == "done", document
    return document


def ran(document: dict) -> dict[str, list[str]]:
    """The modules that ran, by project; what is not among them kept its result."""
    found = {name: [path.removeprefix("tests/test_").removesuffix(".py")
                    for path, module in modules.items() if not module["cached"]]
             for name, modules in document["module_results"].items()}
    return {name: modules for name, modules in found.items() if modules}


def marks(document: dict) -> dict[str, float]:
    return {name: project["nota"] for name, project in document["projects"].items()}


def test_late_and_corrected_submissions(node: Node) -> None:
    """Max has corrected his, Zoe sends the same again, and Tom is late: only what is new runs."""
    first = grade(node)
    before = node.evaluation(first)
    after = done(node, post_zip(node, first, {"max": GOOD, "zoe": GOOD, "tom": BAD}))
    assert ran(after) == {"max": ["add", "mul"], "tom": ["add", "mul"]}
    assert marks(after) == {"ana": 20, "eva": 20, "max": 20, "rui": 10, "tom": 10, "zoe": 20}
    assert after["rerun_of"] == first and after["name"] == before["name"]
    told = {row["path"]: row["why"] for row in after["remarks"]}
    assert "replaces the earlier" in told["max"] and "new" in told["tom"] and "same files" in told["zoe"]
    assert node.evaluation(first) == before  # the earlier marks stay readable
    assert {item["project"] for item in node.tests(after["id"], outcome="failed")} == {"rui", "tom"}


def test_students_are_known_by_id_and_found_by_name(node: Node) -> None:
    """A namesake comes late, and Rui's correction has a folder of data beside its code."""
    moodle = "{}_{}_assignsubmission_file".format
    first = grade(node, {moodle("Eva O'Neill", 101): GOOD, moodle("Rui Sá", 102): BAD})
    late = done(node, post_zip(node, first, {moodle("Eva O'Neill", 303): BAD}))["id"]
    reads = GOOD + "open(__file__.rpartition('/')[0] + '/../words/w.txt').close()\n"
    fix = zips.of_files({"monday/rui sá/code/calc.py": reads, "monday/rui sá/words/w.txt": "w"})
    kind, body = form([("file", "monday.zip", "application/zip", fix)])
    after = done(node, node.request("POST", f"/evaluation/{late}/rerun", body, {"Content-Type": kind}))
    projects = after["projects"]
    assert {name: (its["display_name"], its["platform_id"], its["nota"]) for name, its in projects.items()} == {
        "Eva O_Neill": ("Eva O'Neill", "101", 20), "Eva O_Neill_303": ("Eva O'Neill", "303", 10),
        "Rui Sá": ("Rui Sá", "102", 20)}

    base = f"/evaluation/{after['id']}"
    assert {item["project"] for item in node.tests(after["id"], project="rui sa")} == {"Rui Sá"}
    for route in ("?must_match=1&project={}", "/tests?project={}", "/feedback.txt?project={}", "/sources/{}",
                  "/logs/{}/tests/test_add.py"):
        answer = node.get(base + route.format("rui"))
        assert answer.status == 404 and 'did you mean "Rui Sá"?' in answer.json()["detail"], (route, answer)
    assert 'did you mean "tests/test_add.py"?' in node.get(base + "/tests?module=test_add.py").json()["detail"]
    assert "more than one" in post(node, after["id"], {"projects": ["Eva O'Neill"]}).json()["detail"]


def test_what_failed(node: Node) -> None:
    first = grade(node)
    after = done(node, post(node, first, {"only": "failed"}))
    assert ran(after) == {"max": ["mul"], "rui": ["mul"]}
    assert marks(after) == marks(node.evaluation(first))
    after = done(node, post(node, first, {"only": "failed", "projects": ["rui"]}))
    assert ran(after) == {"rui": ["mul"]}


def test_one_project_and_all(node: Node) -> None:
    first = grade(node)
    both = ["add", "mul"]
    assert ran(done(node, post(node, first, {"projects": ["ana"]}))) == {"ana": both}
    assert ran(done(node, post(node, first))) == dict.fromkeys(PUPILS, both)
    assert ran(done(node, post(node, first, {}))) == dict.fromkeys(PUPILS, both)


def test_again_and_again(node: Node) -> None:
    """What ran again can run again, and nothing that is left to run is no reason to refuse."""
    second = done(node, post_zip(node, grade(node), {"max": GOOD, "rui": GOOD}))
    third = done(node, post(node, second["id"], {"only": "failed"}))
    assert ran(third) == {} and third["rerun_of"] == second["id"]
    assert marks(third) == dict.fromkeys(PUPILS, 20)
    assert ran(done(node, post(node, third["id"], {"projects": ["ana"]}))) == {"ana": ["add", "mul"]}


def test_one_project_alone(node: Node) -> None:
    """The corrected zip of a single project may have any name."""
    files = {"calc.py": BAD, "test_calc.py": TESTS["tests/test_mul.py"]}
    first = node.submit(zips.of_files(files), name="calculator.zip")
    assert marks(node.wait_done(first)) == {"calculator": 0}
    kind, body = form([("file", "calculator (2).zip", "application/zip", zips.of_files({**files, "calc.py": GOOD}))])
    answer = node.request("POST", f"/evaluation/{first}/rerun", body, {"Content-Type": kind})
    assert marks(done(node, answer)) == {"calculator": 20}


def test_what_is_wrong_is_said(node: Node) -> None:
    first = grade(node, {"ana": GOOD, "max": BAD})
    for body, status, code in (({"only": "passed"}, 422, "unprocessable"),
                               ({"projects": ["tom"]}, 404, "project-not-found"),
                               ({"projects": []}, 422, "unprocessable"),
                               ({"onyl": "failed"}, 422, "unprocessable"),
                               ({"by": "x" * 101}, 422, "unprocessable"),
                               ([], 422, "unprocessable")):
        answer = post(node, first, body)
        assert (answer.status, answer.json()["code"]) == (status, code), (body, answer)
    assert post(node, "123456789").json()["code"] == "evaluation-not-found"
    assert post(node, "x").json()["code"] == "evaluation-not-found"
    assert "earlier evaluation" in post_zip(node, first, {"max": GOOD}, ("name", None, None, b"other")).json()["detail"]


def test_a_repeated_request_is_one(node: Node) -> None:
    first = grade(node, {"ana": GOOD, "max": BAD})
    key = {"Idempotency-Key": f"again-{first}"}
    answers = [post(node, first, {"only": "failed"}, key) for _ in range(2)]
    assert answers[0].json()["id"] == answers[1].json()["id"]
    assert post(node, first, {}, key).json()["code"] == "idempotency-key-reused"


def bundles(node: Node) -> list[str]:
    return [os.path.join(node.data, path) for path in node.files() if path.endswith(".zst")]


def test_files_that_are_gone(own_node: Node) -> None:
    """What has to run needs its files; what keeps its results does not."""
    def project(name: str, tests: str) -> dict[str, str]:
        return zips.project(name, test_own=tests)

    first = own_node.submit(zips.of_files(project("ana", zips.passing(2)) | project("max", "def test(): assert 0\n")))
    own_node.wait_done(first)
    for path in bundles(own_node):
        os.unlink(path)
    answer = post(own_node, first, {"only": "failed"})
    assert (answer.status, answer.json()["code"]) == (410, "sources-gone")
    assert "max" in answer.json()["detail"]
    kind, body = form([("file", "late.zip", "application/zip", zips.of_files(project("max", zips.passing(1))))])
    after = done(own_node, own_node.request("POST", f"/evaluation/{first}/rerun", body, {"Content-Type": kind}))
    assert ran(after) == {"max": ["own"]} and marks(after) == {"ana": 20, "max": 20}


def test_who_asked(node: Node) -> None:
    """It is in documents and lists, which can be asked for what one person did."""
    by = ("by", None, None, "Zoé's desk".encode())
    first = node.submit(zips.of_files(zips.project("a", test_x=zips.passing(1))), name="who.zip", fields=[by])
    assert node.wait_done(first)["by"] == "Zoé's desk"
    second = done(node, post(node, first, {"by": "nightly"}))
    assert second["by"] == "nightly" and done(node, post(node, first))["by"] is None

    def listed(**query: str) -> list[str]:
        page = node.get_json("/evaluation?" + urllib.parse.urlencode(query))
        return [item["id"] for item in page["items"]]

    assert listed(name="who.zip", by="Zoé's desk") == [first]
    assert listed(name="who.zip", by="nightly") == [second["id"]]
    assert len(listed(name="who.zip")) == 3 and listed(by="nobody") == []
    item = node.get_json("/evaluation?by=nightly")["items"][0]
    assert item["by"] == "nightly" and item["rerun_of"] == first
    assert node.post_zip(b"", fields=[("by", None, None, b"x" * 101)]).status == 422


def test_the_client(node: Node, tmp_path) -> None:
    """A folder with the late submissions, as a platform's download is unpacked."""
    def client(*words: str) -> tuple[int, str]:
        ran = subprocess.run([PROGRAM, *words, "--node", f"http://{node.address}"], capture_output=True, text=True)
        return ran.returncode, ran.stdout + ran.stderr

    first = grade(node, {"ana": GOOD, "max": BAD})
    for name in ("max", "tom"):
        os.makedirs(tmp_path / "late" / name)
        (tmp_path / "late" / name / "calc.py").write_text(GOOD)
    code, text = client("rerun", first, "--changed", str(tmp_path / "late"), "--by", "desk")
    assert code == 0 and all(f"{name} " in text for name in ("ana", "max", "tom")), text
    newest = node.get_json("/evaluation?by=desk")["items"][0]
    assert newest["rerun_of"] == first and newest["mean_nota"] == 20
    code, text = client("rerun", first, "--failed")
    assert code > 1 and f"the submission of tom; rerun the latest evaluation, {newest['id']}," in text, text
    code, text = client("rerun", first, "--failed", "--json", "--force")
    assert code == 1 and ran(json.JSONDecoder().raw_decode(text)[0]) == {"max": ["mul"]}
    code, text = client("rerun", first, "--project", "eva")
    assert code == 4 and "eva" in text, text
    code, text = client("tests", first, "--failed", "--project", "eva")
    assert code == 4 and "no test failed" not in text, text


@pytest.mark.soak
def test_on_a_node_without_the_files(tmp_path) -> None:
    """Any node takes it, and when it dies another one goes on, which knows what was kept."""
    slow = "import time, calc\n\n\ndef test_mul():\n    time.sleep(3)\n    assert calc.mul(2, 3) == 6\n"
    with Mesh(tmp_path, 4) as mesh:
        fields = [("options", None, "application/json", b'{"layout": "class"}'),
                  ("tests", "tests.zip", "application/zip",
                   zips.of_files({**TESTS, "tests/test_mul.py": slow}))]
        first = mesh[0].submit(hand_in(PUPILS), fields=fields)
        mesh.wait_same(first)
        other = min(mesh.nodes, key=lambda node: len(bundles(node)))
        for path in bundles(other):
            os.unlink(path)
        answer = post(other, first, {"only": "failed"})
        assert answer.status == 202 and answer.json()["replicas"] >= 2, answer
        id = answer.json()["id"]
        other.kill()
        document = mesh.wait_same(id)
        assert ran(document) == {"max": ["mul"], "rui": ["mul"]}
        assert marks(document) == {**dict.fromkeys(PUPILS, 20), "max": 10, "rui": 10}


def test_flaky_tests_are_named(node: Node, tmp_path) -> None:
    """One passes only alone, another one only in the first run."""
    gate = Gate()
    tests = {"tests/test_leaves.py": "import os\n\n\ndef test_it():\n    os.environ['LEFT'] = '1'\n",
             "tests/test_minds.py": "import os\n\n\ndef test_it():\n    assert 'LEFT' not in os.environ\n",
             "tests/test_random.py": f"import os\n\n\ndef test_it():\n    assert not {gate.is_open}\n"}
    first = node.submit(zips.of_files({"a/calc.py": ""}),
                        fields=[("tests", "tests.zip", "application/zip", zips.of_files(tests))])
    assert node.wait_done(first)["projects"]["a"]["passed"] == 3
    alone = {"project": "a", "module": "tests/test_minds.py", "test": "tests/test_minds.py::test_it",
             "outcome": "passed", "passes_only": "alone", "before": None}
    assert node.get_json(f"/evaluation/{first}/flaky") == {"items": [alone], "missing": 0}
    assert b'name="passes_only"' in node.get(f"/evaluation/{first}/junit.xml").body
    gate.open(node)
    ran = subprocess.run([PROGRAM, "rerun", first, "--node", f"http://{node.address}"], capture_output=True, text=True)
    assert "failed, but passed in the earlier evaluation" in ran.stdout, ran.stdout
    listed = subprocess.run([PROGRAM, "tests", "--flaky", "--json", "--node", f"http://{node.address}"],
                            capture_output=True, text=True)
    found = [json.loads(line) for line in listed.stdout.splitlines()]
    assert {item["module"]: item["before"] for item in found} == {"tests/test_minds.py": None,
                                                                  "tests/test_random.py": "passed"}
