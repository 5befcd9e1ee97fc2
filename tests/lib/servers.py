"""The servers that nodes start beside tests."""
import glob
import shutil

REDIS = {"redis-server", "valkey-server"}


def missing() -> str:
    """The reason to skip a test that needs them; empty if both are installed."""
    if not glob.glob("/usr/lib/postgresql/*/bin/postgres"):
        return "postgresql is not installed"
    return "" if any(map(shutil.which, REDIS)) else "redis-server is not installed"
