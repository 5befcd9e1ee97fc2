"""Finds the programs that files of pytest tests need, so that tests/run.py builds no others."""
from __future__ import annotations

import re
from pathlib import Path
from typing import Iterable

# A pattern in the text of a test file, and the preset and target that it stands for. "" is the build under test.
HELPERS = [
    (r"^(from|import) jobrun\b", "debug", "job-run"),
    (r"^(from|import) intake\b", "debug", "it_intake_intake"),
    (r"^(from|import) intake\b", "release", "it_intake_intake"),
    (r'"http_testmain"', "debug", "http_testmain"),
    (r'"mesh-bench"', "debug", "mesh-bench"),
    (r'"testmesh-core"', "", "testmesh-core"),
    (r'"lib\*\.a"', "", "all"),
    (r"^from simulator import (?!as_released, seeds$)", "sim", "mesh-sim"),
    (r"^from simulator import .*\bas_released\b", "release", "mesh-sim"),
    (r"^from simulator import .*\bsanitized\b", "debug", "mesh-sim"),
]


def find_helpers(files: Iterable[str], preset: str) -> set[tuple[str, str]]:
    """(preset, target) of each program other than testmesh. `preset` is that of the build under test."""
    text = "\n".join(Path(file).read_text("utf-8") for file in files)
    return {(own or preset, target) for pattern, own, target in HELPERS if re.search(pattern, text, re.M)}


def has_quick_tests(file: str) -> bool:
    """Other files are not even collected for the quick tests, so their imports need not be installed."""
    return bool(re.search(r"^(@|pytestmark\b).*\bmark\.quick\b", Path(file).read_text("utf-8"), re.M))
