"""Programs that we did not write read a node: jq its files, and a generated client its API."""
from __future__ import annotations

import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import zips
from node import ROOT, Node

pytestmark = pytest.mark.ci

PROJECTS = {"bank/test_a.py": zips.passing(2), "bank/test_b.py": "def test_b():\n    assert False\n",
            "shop/test_c.py": zips.passing(1)}
CLIENT = """
import sys
from generated import Client
from generated.api.default import list_evaluations, show_evaluation, show_stats, submit
from generated.models import SubmitFilesBody
from generated.types import File

client = Client(sys.argv[1])
accepted = submit.sync(client=client, body=SubmitFilesBody(file=File(open("p.zip", "rb"), "p.zip")))
result = show_evaluation.sync(accepted.id, client=client, wait=120)
assert result.projects["bank"].passed == 2 and result.projects["shop"]["%passed"] == 100
assert result.module_results["bank"]["test_b.py"].failed == 1
assert list_evaluations.sync(client=client).items[0].id == accepted.id
stats = show_stats.sync(client=client)
assert int(accepted.id) in stats.nodes[0].evaluations and stats.load.slots > 0
"""


@pytest.mark.skipif(not shutil.which("jq"), reason="jq is not installed")
def test_the_manuals_jq_line(node: Node) -> None:
    (command,) = re.findall(r"^jq .*?\.json$", Path(ROOT, "docs/operators/storage.md").read_text(), re.M | re.S)
    id = node.submit(zips.of_files(PROJECTS))
    node.wait_until(lambda: list(Path(node.data).glob(f"evals/*/{id}.*.json")), "the evaluation's file")
    printed = subprocess.check_output(command, shell=True, cwd=node.data, text=True)
    rows = [line.split("\t") for line in printed.splitlines()]
    assert [row[1:] for row in rows if row[0] == id] == [
        ["bank", "test_a.py", "passed"], ["bank", "test_b.py", "failed"], ["shop", "test_c.py", "passed"]]


def test_errors_end_with_a_newline(node: Node) -> None:
    for response in node.get("/nowhere"), node.get("/evaluation/5"), node.request("POST", "/eval", b"{"):
        assert response.status >= 400 and response.body.endswith(b"}\n")


@pytest.mark.soak
def test_a_generated_client(node: Node, tmp_path: Path) -> None:
    (tmp_path / "p.zip").write_bytes(zips.of_files(PROJECTS))
    (tmp_path / "openapi.json").write_bytes(node.get("/openapi.json").body)
    for command in ([sys.executable, "-m", "venv", "venv"],
                    ["venv/bin/pip", "install", "--quiet", "openapi-python-client==0.29.1"],
                    ["venv/bin/openapi-python-client", "generate", "--path", "openapi.json", "--meta", "none",
                     "--output-path", "generated"],
                    ["venv/bin/python", "-c", CLIENT, f"http://{node.address}"]):
        subprocess.run(command, cwd=tmp_path, check=True, stdout=subprocess.DEVNULL)
