"""Reads the list of tests that `pytest --mesh` has collected on the caller's machine and sent with the upload.

describe_mirror.py uses it, so that the node need not run pytest to find the test modules.
python/testmesh/plugin/mirror/identity.py defines the file.
"""
import json
import os
from typing import Any, Dict

LIST_PATH = ".testmesh-mirror/tests.json"
# The required keys of the file, and the column types of a test's row in "modules".
FIELDS = {"modules": dict, "read": list, "seeds": dict}
ROW_TYPES = [int, str, str, str, int, int]


def is_module(root: str, path: Any) -> bool:
    """Whether `path` is a normalised relative path of a file below `root`."""
    return isinstance(path, str) and not {"", ".", ".."}.intersection(path.split("/")) and \
        os.path.isfile(os.path.join(root, path))


def is_well_formed(listed: Any) -> bool:
    if not isinstance(listed, dict) or not all(isinstance(listed.get(key), kind) for key, kind in FIELDS.items()):
        return False
    return all(isinstance(path, str) for path in listed["read"]) and all(
        isinstance(rows, list) and all(isinstance(row, list) and list(map(type, row)) == ROW_TYPES for row in rows)
        for rows in listed["modules"].values())


def describe_listed(root: str) -> Dict[str, Any]:
    """Returns the fields of the project's description that follow from the list. "simple" means that "candidates" are
    exactly the test modules. Without a list, pytest collects the tests on the mesh."""
    try:
        with open(os.path.join(root, LIST_PATH), encoding="utf-8") as file:
            listed = json.load(file)
    except FileNotFoundError:
        return {"simple": False}
    except (OSError, ValueError, RecursionError):
        listed = None
    if not is_well_formed(listed):
        return {"refusal": LIST_PATH + " is not a list of tests"}
    modules = [path for path in listed["modules"] if is_module(root, path)]
    return {"candidates": modules, "candidates_cut": False, "simple": True, "test_files": [], "near": None}
