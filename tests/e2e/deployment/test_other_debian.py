"""What a newcomer does first, on the other one of the two Debian releases: on 12 in a fresh 13, on 13 in a 12."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator

import pytest
from node import ROOT, SANITIZED, UID_BASE
from ports import free_ports, ports_in_a_row

pytestmark = pytest.mark.soak

OTHER = {"bookworm": "trixie", "trixie": "bookworm"}
MAKE_S = 30 * 60
BOOT_S = 60 * 60
NODES = 4
APT = "/etc/apt/apt.conf.d"
NETWORK = ("/etc/hosts", "/etc/pip.conf", "/usr/local/share/ca-certificates")
# What says how packages are had here: indexes, proxies and certificates.
SETTINGS = re.compile(r"(PIP_|UV_|SSL_CERT_)\w+$|\w+_(CA_BUNDLE|PROXY|proxy)$")

# As if the machine had been started from that folder. Control groups stay outside: they are named after
# processes, and these have other numbers here.
ENTER = """
set -e
root=$1
shift
mount --bind "$root" "$root"
mount -t proc proc "$root/proc"
mount --bind /sys "$root/sys"
mount --rbind /dev "$root/dev"
mkdir -p "$root/old"
cd "$root"
pivot_root . old
cd /
umount -l /old
rmdir /old
exec "$@"
"""
OWN = ["unshare", "--mount", "--propagation", "private", "--pid", "--fork", "--kill-child"]


def run(argv: list[str], seconds: int, env: dict[str, str] | None = None) -> str:
    done = subprocess.run(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          errors="replace", timeout=seconds, env=env or {**os.environ, "PATH": system_path()})
    assert done.returncode == 0, f"{argv[0]} ended with {done.returncode}\n{done.stdout[-4000:]}"
    return done.stdout


def system_path() -> str:
    return os.environ.get("PATH", "") + ":/usr/sbin:/sbin"


def package_sources() -> dict[str, str]:
    """Where this machine's apt has Debian's own releases from, by their names."""
    wanted = "$(ORIGIN) $(COMPONENT) $(CODENAME) $(REPO_URI)"
    listed = run(["apt-get", "indextargets", "--format", wanted, "Created-By: Packages"], 60)
    rows = [line.split() for line in listed.splitlines() if line.startswith("Debian main ")]
    return {name: address for _, _, name, address in rows}


def proxies() -> dict[str, str]:
    """Those that apt alone knows, for debootstrap."""
    told = {f"{kind}_proxy": run(["apt-config", "dump", "--format", "%v%n", f"Acquire::{kind}::Proxy"], 60).strip()
            for kind in ("http", "https")}
    return {name: address for name, address in told.items() if address}


def missing(program: str) -> bool:
    return shutil.which(program, path=system_path()) is None


class Machine:
    """A fresh Debian in a folder, which gets its packages as this one does."""

    def __init__(self, root: str, release: str, mirror: str) -> None:
        self.root = root
        run(["debootstrap", "--variant=minbase", "--include=ca-certificates", release, root, mirror], MAKE_S,
            {**os.environ, **proxies(), "PATH": system_path()})
        self.settings = {name: value for name, value in os.environ.items() if SETTINGS.match(name)}
        for path in [*NETWORK, *self.apt_settings(), *self.settings.values()]:
            self.carry(path)
        self.run("update-ca-certificates")

    @staticmethod
    def apt_settings() -> Iterator[str]:
        """How packages are fetched; nothing that runs programs of this machine."""
        for name in os.listdir(APT):
            path = os.path.join(APT, name)
            with open(path, errors="replace") as file:
                text = file.read()
            if "Acquire::" in text and "Invoke" not in text:
                yield path

    def carry(self, path: str) -> None:
        if os.path.isabs(path) and os.path.exists(path):
            os.makedirs(os.path.dirname(self.root + path), exist_ok=True)
            run(["cp", "-rHT", "--remove-destination", path, self.root + path], 60)

    def run(self, *words: str, **more: str) -> str:
        """In namespaces of its own: with its first process all others end."""
        env = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root",
               "LANG": "C.UTF-8", **self.settings, **more}
        return run([*OWN, "/bin/sh", "-c", ENTER, "enter", self.root, *words], BOOT_S, env)


@pytest.fixture
def machine() -> Iterator[Machine]:
    if SANITIZED:
        pytest.skip("builds its own program, without sanitizers")
    if os.geteuid() != 0:
        pytest.skip("only root can make a Debian in a folder")
    if missing("debootstrap"):
        pytest.skip("debootstrap is not installed (Debian's package of that name)")
    sources = package_sources()
    here = next((name for name in OTHER if name in sources), None)
    if here is None:
        pytest.skip("this is neither Debian 12 nor 13")
    # Not among the other temporary files: those may lie in memory, or where there can be no devices.
    os.makedirs(os.path.join(ROOT, "build"), exist_ok=True)
    folder = tempfile.mkdtemp(prefix="debian-", dir=os.path.join(ROOT, "build"))
    os.chmod(folder, 0o755)  # as / is
    try:
        yield Machine(folder, OTHER[here], sources[here])
    finally:
        shutil.rmtree(folder)


def test_a_fresh_machine_builds_it_and_grades_the_examples(machine: Machine) -> None:
    shutil.copytree(ROOT, machine.root + "/testmesh", symlinks=True,
                    ignore=shutil.ignore_patterns("build", ".testmesh", ".git", "__pycache__"))
    said = machine.run("/testmesh/boot.sh", TESTMESH_PORT=str(ports_in_a_row(NODES)), HTTP_PORT=str(free_ports(1)[0]),
                       TESTMESH_UID_BASE=str(UID_BASE), TESTMESH_PYTHON_VERSIONS="none")
    print(said, file=sys.stderr)
    assert re.search(r"^calculator +13 +0 +0 +0 +20\.00 ", said, re.M)
    assert re.search(r"^all together .* mean mark ", said, re.M)
    with open(machine.root + "/testmesh/.testmesh/build-release.log") as log:
        warnings = [line for line in log if "warning:" in line]
    assert not warnings
