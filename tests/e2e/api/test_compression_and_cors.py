"""How answers travel: packed for those who take it, and to the pages that may read them."""

import gzip
import subprocess

import pytest
import zips
from node import PROGRAM, Node

GZIP = {"Accept-Encoding": "gzip"}
FRIEND, STRANGER = "https://grades.example", "https://evil.example"


@pytest.mark.soak
def test_a_document_is_packed_for_those_who_take_it(node: Node, examples: dict[str, object]) -> None:
    path = f"/evaluation/{examples['id']}"
    plain, packed = node.get(path), node.get(path, GZIP)
    assert "content-encoding" not in plain.headers and packed.headers["content-encoding"] == "gzip"
    assert gzip.decompress(packed.body) == plain.body and len(packed.body) < len(plain.body) / 3
    assert packed.headers["etag"] == "W/" + plain.headers["etag"]
    assert {plain.headers["vary"], packed.headers["vary"]} == {"Accept-Encoding"}
    for known in (plain, packed):
        for headers in ({}, GZIP):
            answer = node.get(path, {"If-None-Match": known.headers["etag"], **headers})
            assert answer.status == 304 and answer.headers["vary"] == "Accept-Encoding"


def test_what_is_small_or_no_text_goes_as_it_is(node: Node, examples: dict[str, object]) -> None:
    assert "content-encoding" not in node.get("/ping", GZIP).headers
    events = node.get(f"/evaluation/{examples['id']}/events", GZIP)
    assert "content-encoding" not in events.headers and b"event: end" in events.body


@pytest.mark.ci
def test_a_large_answer_is_packed_in_slices(node: Node) -> None:
    files: dict[str, str] = {}
    for number in range(20):
        files.update(zips.project(f"p{number:02}", **{f"test_{module:03}{'x' * 100}": "def test():\n    pass\n"
                                                      for module in range(120)}))
    id = node.submit(zips.of_files(files))
    node.wait_until(lambda: len(node.get(f"/evaluation/{id}").body) > 400_000, "it is large")
    whole = node.get(f"/evaluation/{id}", GZIP)
    assert len(gzip.decompress(whole.body)) > 400_000
    node.request("DELETE", f"/evaluation/{id}")


def test_the_path_of_a_module_may_have_escaped_slashes(node: Node, examples: dict[str, object]) -> None:
    path = f"/evaluation/{examples['id']}/logs/bank-failing/tests"
    assert node.get(path + "%2Ftest_account.py").body == node.get(path + "/test_account.py").body != b""
    assert node.get(f"/evaluation%2F{examples['id']}").json()["code"] == "http-encoded-slash"


def test_there_is_no_mark_before_the_end_nor_after_a_cancel(node: Node) -> None:
    files = zips.project("p", test_a="def test_a():\n    pass\n", test_b=zips.sleeping(600))
    files.update(zips.project("quick", test_a="def test_a():\n    pass\n"))
    id = node.submit(zips.of_files(files))
    node.wait_until(lambda: node.evaluation(id)["projects"]["quick"]["nota"] == 20, "one project has its mark")
    node.wait_until(lambda: node.evaluation(id)["projects"]["p"]["executed"] == 1, "half of the other has run")

    def said() -> tuple[object, object, object]:
        document = node.evaluation(id)
        item = next(item for item in node.get_json("/evaluation")["items"] if item["id"] == id)
        return document["projects"]["p"]["nota"], document["_run_info"]["mean_nota"], item["mean_nota"]

    assert said() == (None, None, None)
    node.request("DELETE", f"/evaluation/{id}")
    assert node.wait_done(id)["status"] == "cancelled" and said() == (None, None, None)
    shown = subprocess.run([PROGRAM, "show", id, "--node", node.address], stdout=subprocess.PIPE, text=True).stdout
    row = next(line for line in shown.splitlines() if line.startswith("p "))
    assert " - " in row and "fault" not in row, shown


@pytest.fixture(scope="module")
def open_node(tmp_path_factory: pytest.TempPathFactory):  # type: ignore[no-untyped-def]
    with Node(tmp_path_factory.mktemp("open"), "--origin", FRIEND, is_warm=True) as running:
        yield running


@pytest.mark.parametrize("method", ["GET", "HEAD"])
def test_pages_of_an_origin_may_read(open_node: Node, method: str) -> None:
    for path in ("/evaluation", "/evaluation/1"):
        answer = open_node.request(method, path, headers={"Origin": FRIEND})
        assert answer.headers["access-control-allow-origin"] == FRIEND
        assert "Origin" in answer.headers["vary"]
        answer = open_node.request(method, path, headers={"Origin": STRANGER})
        assert "access-control-allow-origin" not in answer.headers


def test_a_page_asks_before_it_sends_its_token(open_node: Node) -> None:
    asked = {"Access-Control-Request-Method": "GET", "Access-Control-Request-Headers": "authorization"}
    answer = open_node.request("OPTIONS", "/evaluation", headers={"Origin": FRIEND, **asked})
    assert answer.status == 204 and answer.headers["access-control-allow-origin"] == FRIEND
    assert "Authorization" in answer.headers["access-control-allow-headers"]
    assert answer.headers["access-control-allow-methods"] == "GET, HEAD"
    answer = open_node.request("OPTIONS", "/evaluation", headers={"Origin": STRANGER, **asked})
    assert not any(name.startswith("access-control") for name in answer.headers)


@pytest.mark.parametrize("origin", [FRIEND, STRANGER])
def test_pages_of_other_origins_may_not_write(open_node: Node, origin: str) -> None:
    data = zips.of_files(zips.project("p", test_a="def test():\n    pass\n"))
    answer = open_node.post_zip(data, headers={"Origin": origin})
    assert (answer.status, answer.json()["code"]) == (403, "origin-not-allowed")
    assert open_node.request("DELETE", "/evaluation/1", headers={"Origin": origin}).status == 403
