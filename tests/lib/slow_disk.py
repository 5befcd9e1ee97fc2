"""Makes the syncs of a node slow, or lets them hang, with the preloaded library slow_sync.c."""

from __future__ import annotations

import subprocess
from pathlib import Path

HANGS = -1


class SlowDisk:
    """The disk of one node, whose process must get `variables`. `folder` is the node's own."""

    def __init__(self, folder: Path, *other_libraries: str) -> None:
        self.file, library = folder / "sync-delay", folder / "slow_sync.so"
        source = Path(__file__).with_name("slow_sync.c")
        subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", library, source], check=True)
        self.variables = {"LD_PRELOAD": " ".join([*other_libraries, str(library)]), "SLOW_SYNC_FILE": str(self.file)}

    def delay(self, ms: int) -> None:
        """From now on, each sync takes so much longer. HANGS holds all syncs until the next call."""
        new = self.file.with_suffix(".new")
        new.write_text(f"{ms}\n")
        new.rename(self.file)
