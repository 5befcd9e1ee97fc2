"""Runs a command that can create no namespace, as in a default Docker container.

    subprocess.run([*no_namespaces.prefix(), "testmesh", "doctor"])
"""
from __future__ import annotations

import ctypes
import errno
import os
import struct
import sys

ALLOW, FAIL, MASKED_EQUAL = 0x7FFF0000, 0x00050000, 7  # seccomp.h
CLONE_NEWNS, CLONE_NEWUSER = 0x00020000, 0x10000000  # every sandbox needs one of them
HAS_FILE_RULES = ctypes.CDLL(None).syscall(444, None, ctypes.c_size_t(0), 1) >= 2  # the version of Landlock


def prefix(*absent: str) -> list[str]:
    """The kernel also seems to lack the system calls in `absent`."""
    return [sys.executable, "-I", os.path.abspath(__file__), " ".join(absent)]


def forbid(absent: list[str]) -> None:
    rules = [(name, errno.ENOSYS, b"") for name in ("clone3", *absent)]
    rules += [(name, errno.EPERM, b"") for name in ("unshare", "setns", "mount")]
    rules += [("clone", errno.EPERM, struct.pack("IIQQ", 0, MASKED_EQUAL, flag, flag))
              for flag in (CLONE_NEWNS, CLONE_NEWUSER)]
    seccomp = ctypes.CDLL("libseccomp.so.2")
    seccomp.seccomp_init.restype = ctypes.c_void_p
    context = ctypes.c_void_p(seccomp.seccomp_init(ALLOW))
    for name, error, condition in rules:
        call = seccomp.seccomp_syscall_resolve_name(name.encode())
        if seccomp.seccomp_rule_add_array(context, FAIL | error, call, 1 if condition else 0, condition) != 0:
            sys.exit(f"cannot forbid {name}")
    if seccomp.seccomp_load(context) != 0:
        sys.exit("cannot load the filter")


if __name__ == "__main__":
    forbid(sys.argv[1].split())
    os.execvp(sys.argv[2], sys.argv[2:])
