"""What a module prints, while it runs and after, from any node."""

import pathlib
import subprocess
import threading
from collections.abc import Iterator

import pytest
import zips
from described import check, described
from gate import Gate
from mesh import Mesh
from node import PROGRAM, Node

LONG = 200_000


def pieces(node: Node, path: str) -> Iterator[dict[str, object]]:
    at = 0
    while True:
        piece = node.get_json(f"{path}?from={at}&wait=20")
        check(described(), {"$ref": "#/Printed"}, piece)
        yield piece
        if not piece["running"] and piece["next"] == at:
            return
        at = piece["next"]


def test_any_node_tells_what_a_running_module_prints(tmp_path: pathlib.Path) -> None:
    """One of both nodes runs it, and the other one has to ask."""
    with Mesh(tmp_path, 2, ("--slots", "1")) as mesh:
        gates = [Gate() for _ in range(3)]
        module = zips.passing(1) + "".join(gate.module for gate in gates)
        id = mesh[1].submit(zips.of_files(zips.project("p", test_a=module)))
        path = f"/evaluation/{id}/logs/p/tests/test_a.py"
        seen: list[list[dict[str, object]]] = [[], []]
        readers = [threading.Thread(target=lambda n=n: seen[n].extend(pieces(mesh[n], path)))  # type: ignore[misc]
                   for n in range(2)]
        for reader in readers:
            reader.start()
        client = subprocess.Popen([PROGRAM, "logs", "-f", "--node", mesh[0].home, id, "p", "tests/test_a.py"],
                                  stdout=subprocess.PIPE)

        def count_live() -> int:
            return min(sum(bool(piece["running"] and piece["text"]) for piece in said) for said in seen)

        for count, gate in enumerate(gates):
            mesh.wait(lambda count=count: count_live() > count, "both readers get more while it runs", 120)
            gate.open(*mesh)
        followed = client.communicate(timeout=120)[0]
        for reader in readers:
            reader.join(60)
        whole = mesh[0].get(path).body
        assert b"4 passed" in whole and (client.returncode, followed) == (0, whole)
        for said in seen:
            assert "".join(str(piece["text"]) for piece in said) == whole.decode()


@pytest.mark.soak
def test_a_reader_goes_on_when_the_node_dies(tmp_path: pathlib.Path) -> None:
    """The node that answers is killed; the other ones finish the module, or run it again."""
    with Mesh(tmp_path, 3, ("--slots", "1")) as mesh:
        id = mesh[1].submit(zips.of_files(zips.project("p", test_a=zips.sleeping(1, 6))))
        words = [PROGRAM, "logs", "-f", "--node", f"{mesh[0].home},{mesh[2].home}", id, "p", "tests/test_a.py"]
        with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as client:
            assert client.stdout and client.stderr
            begin = client.stdout.read(1)
            mesh[0].kill()
            rest, said = client.stdout.read(), client.stderr.read()
        assert client.returncode == 0, said
        assert (begin + rest).endswith(mesh[2].get(f"/evaluation/{id}/logs/p/tests/test_a.py").body)
        assert b"6 passed" in rest


def test_an_ended_module_is_read_in_pieces(node: Node) -> None:
    text = f"def test_a(capsys):\n    with capsys.disabled(): print('a\\0é' + 'x' * {LONG})\n    assert False\n"
    id = node.submit(zips.of_files(zips.project("p", test_long=text, test_quiet="def test_a():\n    pass\n")))
    node.wait_done(id)
    path = f"/evaluation/{id}/logs/p/tests/test_long.py"
    said = list(pieces(node, path))
    dropped = sum(int(str(piece["left_out"])) for piece in said)
    assert "a\ufffdé" in str(said[0]["text"]) and "AssertionError" in str(said[-2]["text"])
    assert said[0]["from"] == 0 and not said[0]["running"]
    assert f"[... {dropped} bytes left out ...]".encode() in node.get(path).body
    assert node.get(f"{path}?from={said[-1]['next']}&wait=60", timeout=50).json()["text"] == "", "it does not wait"
    assert node.get(f"/evaluation/{id}/logs/p/tests/none.py?from=0&wait=20").status == 404
    assert node.get(f"{path}?from=x").status == 400
