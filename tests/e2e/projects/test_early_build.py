"""The packages of a project's build are installed while those of its tests are."""
from __future__ import annotations

from pathlib import Path

import pytest
import zips
from node import HANG_S, Node
from packages import Index

SETTINGS = ('[build-system]\nrequires = ["hatchling"]\nbuild-backend = "hatchling.build"\n'
            '[project]\nname = "shop"\nversion = "1"\ndependencies = ["slowlib"]\n')


@pytest.mark.ci
def test_the_backend_is_ready_before_the_packages(tmp_path: Path) -> None:
    def has_backend() -> bool:
        return any(next(marker.parent.glob("lib/*/site-packages/editables"), None)
                   for marker in Path(node.data).glob("envs/*/.testmesh.json"))

    files = {"shop/pyproject.toml": SETTINGS, "shop/src/shop/__init__.py": "", "shop/test_a.py": zips.passing(1)}
    with Index() as index, Node(tmp_path, env={"PIP_EXTRA_INDEX_URL": index.url}, is_warm=True) as node:
        index.add("slowlib", "import time; time.sleep(600)")
        id = node.submit(zips.of_files(files))
        node.wait_until(has_backend, "the backend's environment", HANG_S)
        assert node.evaluation(id)["status"] == "preparing"
