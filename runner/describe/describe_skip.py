"""The names of the folders that are skipped when code in a sandbox searches a project.

describe.py and the harness import this module. The corresponding lists of the C code
are in proto/base/folders.c.
"""

# pytest's default of norecursedirs.
NOT_COLLECTED = ("*.egg", ".*", "_darcs", "build", "CVS", "dist", "node_modules", "venv", "{arch}")
NOT_SEARCHED = ("__pycache__", "node_modules", "site-packages")


def is_searched(name: str) -> bool:
    """Whether a folder of this name can contain the project's own code."""
    return not name.startswith(".") and name not in NOT_SEARCHED
