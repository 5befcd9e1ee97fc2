"""The names of folders that are skipped in a sandbox, one list for each purpose.

A part of describe.py and of the harness, whose server.py hands it to its modules as `skip`. The lists of the C code are
in proto/base/folders.c.
"""

# pytest's default of norecursedirs.
NOT_COLLECTED = ("*.egg", ".*", "_darcs", "build", "CVS", "dist", "node_modules", "venv", "{arch}")
NOT_SEARCHED = ("__pycache__", "node_modules", "site-packages")


def is_searched(name: str) -> bool:
    """Whether a folder of this name can contain the project's own code."""
    return not name.startswith(".") and name not in NOT_SEARCHED
