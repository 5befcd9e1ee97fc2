"""Runs describe.py in this process as a node runs it: the program's helpers parse the testmesh.ini files first."""
from __future__ import annotations

import importlib
import json
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path
from typing import Any, Sequence

from node import PROGRAM

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "runner" / "describe"))


def helper(*words: str | Path) -> Any:
    return json.loads(subprocess.run([PROGRAM, "--helper", *words], stdout=subprocess.PIPE, check=True).stdout)


def parse_settings(root: str, scratch: Path, is_given: bool) -> Path:
    with tarfile.open(scratch / "upload.tar", "w") as tar:
        for path in Path(root).iterdir():
            tar.add(path, path.name)
    [project] = helper("intake", "--layout", "whole", "--", scratch / "upload.tar", scratch / "bundles")["projects"]
    layer = [scratch / "bundles" / (project["bundle"] + ".zst"), project["bundle"]]
    helper("materialise", "--settings", scratch / "settings", scratch / "tree", *layer * (1 + is_given))
    [parsed] = (scratch / "settings").iterdir()
    return parsed


def describe(root: str, args: Sequence[str] = (), is_given: bool = False) -> dict[str, Any]:
    """`is_given`: the same files also come as the instructor's."""
    with tempfile.TemporaryDirectory() as scratch:
        if any(Path(root).rglob("testmesh.ini")):
            args = [*args, "--settings=%s" % parse_settings(root, Path(scratch), is_given)]
        return dict(importlib.import_module("describe").describe(root, args))
