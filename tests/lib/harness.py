"""Makes the harness importable from the source tree, as `testmesh_harness`, by Python's own means.

    import harness
    slices = harness.load("slices")
"""
import importlib
import os
import sys
import types
from typing import Any

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
PACKAGE = "testmesh_harness"


def load(name: str) -> Any:
    if PACKAGE not in sys.modules:
        sys.modules[PACKAGE] = types.ModuleType(PACKAGE)
        sys.modules[PACKAGE].__path__ = [os.path.join(ROOT, "runner", "harness")]
        sys.path.append(os.path.join(ROOT, "runner", "describe"))
    return importlib.import_module(PACKAGE + "." + name)
