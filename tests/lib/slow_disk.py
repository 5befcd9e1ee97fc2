"""Makes the syncs of a node slow, or lets them hang, with the preloaded library slow_sync.c."""

from __future__ import annotations

from pathlib import Path

import shims

HANGS = -1


def guard_loop(variables: dict[str, str]) -> dict[str, str]:
    """Returns a node's variables, with those added that abort it if its event loop syncs."""
    libraries = dict.fromkeys([*variables.get("LD_PRELOAD", "").split(), shims.build("slow_sync")])
    return {**variables, "LD_PRELOAD": " ".join(libraries), "SLOW_SYNC_GUARDS_LOOP": "1"}


class SlowDisk:
    """The disk of one node, whose process must get `variables`. `folder` is the node's own."""

    def __init__(self, folder: Path, *other_libraries: str) -> None:
        self.file = folder / "sync-delay"
        libraries = [*other_libraries, shims.build("slow_sync")]
        self.variables = {"LD_PRELOAD": " ".join(libraries), "SLOW_SYNC_FILE": str(self.file)}

    def delay(self, ms: int) -> None:
        """From now on, each sync takes so much longer. HANGS holds all syncs until the next call."""
        new = self.file.with_suffix(".new")
        new.write_text(f"{ms}\n")
        new.rename(self.file)
