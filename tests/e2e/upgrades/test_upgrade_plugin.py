"""`pytest --mesh` sends each run as a rerun of the last one, which an earlier release may have stored."""
from __future__ import annotations

import json
from pathlib import Path

import plugin_runs
import pytest
import released
from node import PROGRAM, Node

pytestmark = pytest.mark.soak

TEST = "from importlib.metadata import version\n\n\ndef test_it():\n    assert version('billing') == '2.5'\n"
SHOP = {"pytest.ini": "[pytest]\n", "requirements.txt": "-e ./libs/billing\n", "test_billing.py": TEST,
        "libs/billing/pyproject.toml": '[project]\nname = "billing"\nversion = "2.5"\n',
        "libs/billing/billing/__init__.py": ""}


@pytest.mark.parametrize("edit", ["", "# a comment\n"], ids=["unchanged", "edited"])
def test_a_checkout_gets_the_current_rules_and_a_rerun_keeps_its_own(tmp_path: Path, edit: str) -> None:
    """0.3.0 gave local packages no metadata."""
    shop = plugin_runs.write(tmp_path / "shop", SHOP)
    with Node(tmp_path / "node", program=released.program(released.LATEST)) as node:
        assert "PackageNotFoundError" in plugin_runs.run(shop, "--mesh", node.address).stdout
        (first,) = node.get_json("/evaluation")["items"]
        node.stop()
        node.program = PROGRAM
        node.start()
        plugin_runs.write(shop, {"test_billing.py": TEST + edit})
        done = plugin_runs.run(shop, "--mesh", node.address)
        assert done.returncode == 0, done.stdout
        assert first["id"] in [row.get("rerun_of") for row in node.get_json("/evaluation")["items"]]
        again = node.request("POST", f"/evaluation/{first['id']}/rerun", json.dumps({}),
                             {"Content-Type": "application/json"}).json()
        assert node.wait_done(again["id"])["_run_info"]["nota"] == 0
