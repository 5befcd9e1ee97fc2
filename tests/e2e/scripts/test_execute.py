"""POST /execute: what came of a script. The first part are the cases of the older service, CloudCode."""
from __future__ import annotations

import base64
import concurrent.futures
import http.client
from pathlib import Path

import processes
import pytest
from node import Node, form
from scripts import execute, ran

NO_FILE = "File is not provided or does not have a name"


def test_hello(node: Node) -> None:
    result = ran(node, "print(1)")
    assert 0 < result.pop("time") < 10
    assert result == {"output": "1\n", "error": "\n", "files": [], "exit_code": 0, "outcome": "passed"}


def test_a_syntax_error_is_in_error(node: Node) -> None:
    result = ran(node, "print('a'\n")
    assert result["output"] == "" and result["exit_code"] == 1 and result["outcome"] == "failed"
    assert result["error"].startswith('File "/work/code/script.py", line 1\n')
    assert result["error"].endswith("SyntaxError: '(' was never closed\n")


def test_the_standard_library_is_there(node: Node) -> None:
    source = "import decimal, json, math, sqlite3\nprint(json.dumps([math.pi, str(decimal.Decimal(1))]))"
    assert ran(node, source)["output"] == '[3.141592653589793, "1"]\n'


def test_files_that_it_wrote_are_in_the_answer(node: Node) -> None:
    result = ran(node, """
import os
open("b.txt", "w").write("two")
open("a.txt", "w").write("é\\n")
open("ü.bin", "wb").write(b"\\xff\\x00")
os.makedirs("out/deep"); open("out/deep/c", "w")
open("made.py", "w").write("x = 1"); import made
os.symlink("/etc/passwd", "link"); os.mkfifo("pipe")
os.chmod("b.txt", 0)
""")
    assert result["error"] == "\n"
    assert result["files"] == [
        {"filename": "a.txt", "content": "é\n"}, {"filename": "b.txt", "content": "two"},
        {"filename": "made.py", "content": "x = 1"}, {"filename": "out/deep/c", "content": ""},
        {"filename": "ü.bin", "content": base64.b64encode(b"\xff\x00").decode(), "encoding": "base64"}]


def test_a_form_without_a_file_is_refused_in_known_words(node: Node) -> None:
    nameless = form([("file", None, None, b"print(1)")])
    for kind, body in (form([("stdin", None, None, b"")]), nameless, ("application/x-www-form-urlencoded", b"a=b"),
                       (None, b"")):
        answer = node.request("POST", "/execute", body, {"Content-Type": kind} if kind else {})
        document = answer.json()
        assert answer.status == 400 and document["code"] == "script-missing", answer
        assert (document["error"], document["output"], document["files"]) == (NO_FILE, "", [])


def test_what_was_printed_before_the_time_limit_is_kept(node: Node) -> None:
    result = ran(node, """
import sys
print("before", end="")
print("trouble", file=sys.stderr)
open("a", "w").write("kept")
import time; time.sleep(600)
""", timeout_s="5")
    assert result["output"] == "before"
    assert result["error"] == "Execution time out, code 500\ntrouble\n"
    assert (result["exit_code"], result["outcome"]) == (137, "timeout")
    assert result["files"] == [{"filename": "a", "content": "kept"}]
    assert 5 <= result["time"] < 60


def test_ten_at_once_do_not_see_each_other(node: Node) -> None:
    def one(number: int) -> dict:
        return ran(node, f"import os, time\nopen('a', 'w').write('{number}')\ntime.sleep(0.2)\n"
                         f"print({number}, os.listdir())")

    with concurrent.futures.ThreadPoolExecutor(10) as pool:
        results = list(pool.map(one, range(10)))
    for number, result in enumerate(results):
        assert result["output"].startswith(f"{number} [") and result["output"].count("'") == 4
        assert result["files"] == [{"filename": "a", "content": str(number)}]


def test_a_restart_in_between(own_node: Node) -> None:
    assert ran(own_node, "print(1)")["output"] == "1\n"
    assert own_node.stop() == 0
    own_node.start()
    assert ran(own_node, "print(2)")["output"] == "2\n"


# What else people send


def test_arguments_and_stdin(node: Node) -> None:
    source = "import sys\nprint(sys.argv[1:], sys.stdin.read())"
    assert ran(node, source, args='["-n", 3, "é"]', stdin="a\nb")["output"] == "['-n', '3', 'é'] a\nb\n"
    assert ran(node, source)["output"] == "[] \n"
    assert ran(node, source, args=" ", timeout_s="")["output"] == "[] \n"


def test_reading_without_stdin_ends_at_once(node: Node) -> None:
    assert "EOFError" in ran(node, "input()")["error"]


@pytest.mark.parametrize("source, output", [
    (b"", ""), ("print('é')".encode("utf-8-sig"), "é\n"), (b"if 1:\r\n    print(1)\r\n", "1\n"),
    ("# -*- coding: cp1251 -*-\nprint('да')".encode("cp1251"), "да\n"),
    (b"import sys; sys.stdout.buffer.write(b'\\xff')", "\ufffd"),
], ids=["empty", "mark", "windows", "declared encoding", "no text"])
def test_variants_of_a_script(node: Node, source: bytes, output: str) -> None:
    result = ran(node, source, name="Übung 1.py")
    assert (result["output"], result["error"], result["outcome"]) == (output, "\n", "passed")


@pytest.mark.parametrize("fields, status, code", [
    ({"args": "a b"}, 400, "bad-json"), ({"args": '{"a": 1}'}, 422, "bad-call"), ({"args": "[null]"}, 422, "bad-call"),
    ({"timeout_s": "61"}, 422, "bad-call"), ({"timeout_s": "0"}, 422, "bad-call"),
    ({"timeout_s": "1s"}, 422, "bad-call"), ({"timeout_s": "nan"}, 422, "bad-call"),
    ({"stdin": "x" * 1048577}, 413, "field-too-large"),
])
def test_fields_that_make_no_sense_are_named(node: Node, fields: dict[str, str], status: int, code: str) -> None:
    answer = execute(node, "print(1)", **fields)
    document = answer.json()
    assert (answer.status, document["code"]) == (status, code), answer
    assert f'"{next(iter(fields))}"' in document["detail"]
    assert (document["error"], document["output"], document["files"]) == (document["detail"], "", [])


def test_too_much_output_is_cut_in_the_middle(node: Node) -> None:
    result = ran(node, "print('a' * 600000 + 'b' * 600000)\nimport sys; print('c' * 2000000, file=sys.stderr)")
    assert result["outcome"] == "passed"
    assert result["output"].startswith("aaa") and result["output"].endswith("bbb\n")
    assert "\n[... 151425 bytes left out ...]\n" in result["output"]
    assert 1048576 <= len(result["error"]) < 1050000


def test_endless_output_is_stopped(node: Node) -> None:
    result = ran(node, "while True: print('x' * 10000)", timeout_s="30")
    assert result["outcome"] == "output_limit" and len(result["output"]) < 1050000


def test_too_many_files_are_counted(node: Node) -> None:
    result = ran(node, "for i in range(100): open(f'{i:03}', 'w').write('x')\nopen('z', 'wb').truncate(5000000)")
    assert [file["filename"] for file in result["files"]] == [f"{i:03}" for i in range(64)]
    assert result["files_left_out"] == 37


def test_memory_has_a_limit(node: Node) -> None:
    result = ran(node, "a = []\nwhile True: a.append(bytearray(1 << 20))")
    assert result["outcome"] == "oom" or "MemoryError" in result["error"], result


def test_a_script_that_dies_says_of_what(node: Node) -> None:
    result = ran(node, "import os, signal; os.kill(os.getpid(), signal.SIGSEGV)")
    assert (result["exit_code"], result["outcome"]) == (139, "crashed")


def test_there_is_no_network(node: Node) -> None:
    host, port = node.address.rsplit(":", 1)
    source = f"import socket; socket.create_connection(({host!r}, {port}), 2)"
    assert "Error" in ran(node, source)["error"]
    assert "Network is unreachable" in ran(node, source.replace(host, "192.0.2.1"))["error"]


def test_a_client_that_leaves_ends_its_script(own_node: Node) -> None:
    assert ran(own_node, "print(1)")["output"] == "1\n"  # the server is up
    before = processes.Processes().below(own_node.pid)
    kind, body = form([("file", "a.py", None, b"import time; time.sleep(600)"), ("timeout_s", None, None, b"60")])
    connection = http.client.HTTPConnection(own_node.address)
    connection.request("POST", "/execute", body, {"Content-Type": kind})

    def started() -> set:
        return processes.Processes().below(own_node.pid) - before

    own_node.wait_until(started, "it runs")
    connection.close()
    own_node.wait_until(lambda: not started(), "it has ended", timeout=45)
    assert ran(own_node, "print(1)")["output"] == "1\n"


@pytest.mark.parametrize("path", ["/execute", "/eval"])
def test_a_page_of_another_origin_can_start_nothing(node: Node, path: str) -> None:
    kind, body = form([("file", "a.py", None, b"print(1)")]) if path == "/execute" else ("text/plain", b'{"code": "1"}')
    for headers in ({"Origin": "https://elsewhere.example"}, {"Origin": "null"}, {"Sec-Fetch-Site": "cross-site"}):
        answer = node.request("POST", path, body, {"Content-Type": kind, **headers})
        assert answer.status == 403 and "access-control-allow-origin" not in answer.headers, answer


def test_a_script_does_not_wait_for_modules(own_node: Node, tmp_path: Path) -> None:
    import zips

    files: dict[str, bytes] = {}
    for number in range(300):
        files.update(zips.project(f"student{number:03}", test_a="import time\ndef test():\n    time.sleep(600)\n"))
    id = own_node.submit(zips.of_files(files))
    own_node.wait_until(lambda: own_node.get_json("/load")["running"], "modules run")
    for _ in range(5):
        assert ran(own_node, "print(1)")["output"] == "1\n"
    assert own_node.evaluation(id)["executed"] == 0
    assert own_node.request("DELETE", f"/evaluation/{id}").status in (200, 202)
