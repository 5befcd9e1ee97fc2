"""docs/openapi.json is what the node answers: every route is there, and nothing else."""

import re

import pytest
import zips
from described import check, described
from routes import routes

SCHEMAS = {"/stats": "Stats", "/network": "Network", "/peers": "Peers", "/nodes": "Nodes",
           "/load": "Load", "/ping": "Ping", "/evaluation": "Evaluations"}


def test_it_is_served(node):
    answer = node.get("/openapi.json")
    assert answer.status == 200 and answer.headers["content-type"].startswith("application/json")
    assert answer.json() == described()


def test_every_route_is_described():
    methods = ("get", "post", "put", "delete")
    rows = {(method.upper(), path) for path, item in described()["paths"].items()
            for method in item if method in methods}
    assert rows == {(route.method, re.sub(r"[:*](\w+)", r"{\1}", route.pattern)) for route in routes()
                    if "(page_" not in route.rest}  # web pages are no part of the API


@pytest.fixture(scope="module")
def with_criteria(node):
    id = node.submit(zips.of_files({"a/test_a.py": zips.passing(1)}))
    answer = node.request("PUT", f"/evaluation/{id}/criteria", b'{"criteria": [{"name": "tests", "max": 1}]}')
    assert answer.status == 200, answer
    return id


def test_every_path_answers(node, examples, search, with_criteria):
    values = {"search": search["id"], "id": examples["id"], "project": "bank-failing", "module": "tests/test_account.py",
              "code": "bad-query", "path": "tests/test_account.py"}
    of_one = ("/evaluation/{id}/gradescope.json", "/evaluation/{id}/feedback.txt")
    writes = {"bank-failing/tests/test_account.py": "def test():\n    open('made.txt', 'w').close()\n"}
    with_files = node.submit(zips.of_files(writes), fields=[("options", None, None, b'{"fetch": ["*.txt"]}')])
    node.wait_done(with_files)
    graded = node.submit(zips.of_files(writes), fields=[("tests", "t.zip", None, zips.of_files({"test_a.py": ""}))])
    for path, item in described()["paths"].items():
        if "get" not in item or "{assignment}" in path or path == "/attempts":  # test_assignments.py has these
            continue
        target = path.replace("{id}/files/", f"{with_files}/files/").replace("{id}/check", f"{graded}/check")
        target = target.replace("{id}/points", f"{with_criteria}/points")
        target = re.sub(r"\{(\w+)\}", lambda name: values[name.group(1)], target)
        answer = node.get(target + "?odd" + ("&project=bank-failing" if path in of_one else ""))
        assert answer.headers["unknown-parameters"].startswith("odd; known: "), path
        needs_token = item["get"].get("security") in ([{"account": []}], [{"operator": []}])
        assert answer.status == (401 if needs_token else 200), (path, answer)


def test_query_parameters_are_read(node, examples, search, with_criteria):
    """A number that is no number is refused where the description has one."""
    values = {"id": examples["id"], "search": search["id"], "project": "bank-failing", "path": "tests/test_account.py"}
    for path, item in described()["paths"].items():
        for parameter in item.get("get", {}).get("parameters", ()):
            if parameter["in"] == "query" and parameter["schema"].get("type") == "integer" and "logs" not in path \
                    and "{assignment}" not in path:
                target = re.sub(r"\{(\w+)\}", lambda name: values[name.group(1)],
                                path.replace("{id}/points", f"{with_criteria}/points"))
                answer = node.get(f"{target}?{parameter['name']}=x")
                assert answer.status == 400, (target, parameter)


@pytest.mark.parametrize("path", sorted(SCHEMAS))
def test_answers_are_as_described(node, path):
    check(described(), {"$ref": "#/" + SCHEMAS[path]}, node.get_json(path))


def test_documents_are_as_described(node, examples, search):
    check(described(), {"$ref": "#/Search"}, search)
    check(described(), {"$ref": "#/Evaluation"}, node.evaluation(examples["id"]))
    check(described(), {"$ref": "#/Tests"}, node.get_json(f"/evaluation/{examples['id']}/tests"))
    check(described(), {"$ref": "#/Timeline"}, node.get_json(f"/evaluation/{examples['id']}/timeline"))
    check(described(), {"$ref": "#/Problem"}, node.get("/evaluation/1").json())
