"""CPU time of a tree of processes. wait4() misses sandboxes, whose processes nobody in the tree waits for."""
from __future__ import annotations

import ctypes
import os
import platform
import struct

PERF_EVENT_OPEN = {"x86_64": 298, "aarch64": 241}
SOFTWARE, TASK_CLOCK, ATTR_BYTES = 1, 1, 64
INHERIT, EXCLUDE_KERNEL = 1 << 1, 1 << 5  # plain users need the second; this clock includes the kernel in any case
CLOEXEC = 8


class Counter:
    """Counts for the calling thread, and for all threads and processes that descend from it from now on."""

    def __init__(self) -> None:
        attr = struct.pack("IIQ24xQ16x", SOFTWARE, ATTR_BYTES, TASK_CLOCK, INHERIT | EXCLUDE_KERNEL)
        number = PERF_EVENT_OPEN.get(platform.machine())
        self.fd: int = ctypes.CDLL(None).syscall(number, attr, 0, -1, -1, ctypes.c_ulong(CLOEXEC)) if number else -1

    def __enter__(self) -> Counter:
        return self

    def __exit__(self, *unused: object) -> None:
        if self.fd >= 0:
            os.close(self.fd)

    def seconds(self) -> float:
        """0 where the kernel allows no counter, as in most containers."""
        return struct.unpack("Q", os.read(self.fd, 8))[0] / 1e9 if self.fd >= 0 else 0


def of_machine() -> float:
    """Seconds of all processes since the machine started."""
    with open("/proc/stat", encoding="ascii") as file:
        user, nice, system = map(int, file.readline().split()[1:4])
    return (user + nice + system) / os.sysconf("SC_CLK_TCK")
