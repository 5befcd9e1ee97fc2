"""Builds the C files of this folder that tests put into a node with LD_PRELOAD."""

from __future__ import annotations

import hashlib
import secrets
import subprocess
from pathlib import Path

HERE = Path(__file__).resolve().parent
BUILT = HERE.parents[1] / "build" / "test-shims"


def build(name: str) -> str:
    """Returns the path of the library for NAME.c. Tests that run side by side may call this."""
    source = HERE / f"{name}.c"
    library = BUILT / f"{name}-{hashlib.sha256(source.read_bytes()).hexdigest()[:12]}.so"
    if not library.exists():
        BUILT.mkdir(parents=True, exist_ok=True)
        fresh = library.with_suffix(f".{secrets.token_hex(4)}")
        subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", fresh, source], check=True)
        fresh.rename(library)
    return str(library)
