import contextlib
import os
import socket
import sys


def test_sees_nothing():
    seen = []
    for path in ("/etc/shadow", "/root/.bashrc", "/root/.config", "/proc/1/environ", "/proc/1/root/etc", "/sys/kernel",
                 "/var/run/docker.sock", "/var/lib"):
        try:
            seen.append(os.listdir(path) if os.path.isdir(path) else open(path).read())
        except OSError:
            pass
    assert [one for one in seen if one] == []
    # A version manager's Python may live in root's home: the way to it is there, and nothing else.
    for folder in filter(os.path.isdir, ("/root", "/home")):
        for name in os.listdir(folder):
            assert sys.base_prefix.startswith(os.path.join(folder, name) + "/")
    # The machine's first process is not the harness, and belongs to another user.
    assert "/opt/harness/" in open("/proc/1/cmdline").read()
    for name in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it has ended
            assert "\nUid:\t1000\t" in open("/proc/%s/status" % name).read(), name
    assert len([name for _, name in socket.if_nameindex() if name != "lo"]) == 0
    assert os.getuid() == 1000
