"""Finds the Pythons of this machine, for tests that need a node with several."""
from __future__ import annotations

import glob
import os

PLACES = ("~/.pyenv/versions/3.%d.*/bin/python3", "~/.local/share/uv/python/cpython-3.%d.*/bin/python3",
          "/usr/bin/python3.%d")


def find_python(minor: int) -> str | None:
    return next((path for place in PLACES for path in glob.glob(os.path.expanduser(place % minor))), None)
