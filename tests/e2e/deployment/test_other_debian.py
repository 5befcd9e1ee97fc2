"""Runs the README's commands and examples as an ordinary user, in a fresh Debian 12 and a fresh Debian 13."""

import os
import platform
import re
import shlex
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import debian
import extensions
import formats
import gitserver
import pytest
import zips
from booted import Boot
from node import ROOT, SANITIZED
from packages import Index
from python_downloads import find_prefix, list_downloads, serve_python
from readme import Reader, serve_calculator
from required_python import REQUIRED

pytestmark = pytest.mark.soak

RELEASES = ("bookworm", "trixie")
CLONE = "/home/ana/My Projects/résumé"
OLDER_PYTHONS = {"on-3.11/pyproject.toml": '[project]\nname = "a"\nversion = "1"\nrequires-python = ">=3.10,<3.12"\n',
                 "on-3.11/test_it.py": "import sys\ndef test_it(): assert sys.version_info[1] == 11\n",
                 "on-3.9/pyproject.toml": '[tool.poetry.dependencies]\npython = "~3.9"\nsix = "^1.16"\n',
                 "on-3.9/test_it.py": "import six, sys\ndef test_it(): assert sys.version_info[1] == 9\n"}
BOOT_S = 60 * 60
NETWORK = ("/etc/hosts", "/etc/pip.conf", "/usr/local/share/ca-certificates")
# What says how packages are had here: indexes, proxies and certificates.
SETTINGS = re.compile(r"(PIP_|UV_|SSL_CERT_)\w+$|\w+_(CA_BUNDLE|PROXY|proxy)$")

# As if the machine had been started from that folder. Control groups stay outside: they are named after
# processes, and these have other numbers here.
ENTER = """
set -e
root=$1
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
echo started
while :; do sleep 3600 & wait; done # as the first process, it reaps orphans
"""
OWN = ["unshare", "--mount", "--propagation", "private", "--pid", "--fork", "--kill-child"]


def run(argv: list[str], seconds: int, env: dict[str, str] | None = None) -> str:
    done = subprocess.run(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          errors="replace", timeout=seconds, env=env or {**os.environ, "PATH": system_path()})
    failed = "".join(re.findall(r"^---- FAILED .*\n", done.stdout, re.M))
    assert done.returncode == 0, f"{argv[0]} ended with {done.returncode}\n{done.stdout[-30000:]}{failed}"
    return done.stdout


def system_path() -> str:
    return os.environ.get("PATH", "") + ":/usr/sbin:/sbin"


def missing(program: str) -> bool:
    return shutil.which(program, path=system_path()) is None


class Machine:
    """A fresh Debian in a folder, which gets its packages as this one does."""

    def __init__(self, root: str, release: str) -> None:
        self.root = root
        debian.bootstrap(root, release, "ca-certificates", "sudo")
        self.settings = {name: value for name, value in os.environ.items() if SETTINGS.match(name)}
        for path in [*NETWORK, *self.settings.values()]:
            self.carry(path)
        self.holder = subprocess.Popen([*OWN, "/bin/bash", "-c", ENTER, "enter", root], stdout=subprocess.PIPE)
        assert self.holder.stdout and self.holder.stdout.readline() == b"started\n"
        first = Path(f"/proc/{self.holder.pid}/task/{self.holder.pid}/children").read_text().strip()
        self.enter = ["nsenter", "--mount", "--pid", f"--target={first}"]
        run([*self.enter, "env", "-u", "TMPDIR", "sh", "-ec", "update-ca-certificates; useradd -m -u 4711 ana;"
             "echo 'ana ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ana"], 600)
        shutil.copytree(ROOT, root + CLONE, symlinks=True,
                        ignore=shutil.ignore_patterns("build", ".testmesh", "__pycache__"))
        run([*self.enter, "chown", "-R", "ana:", "/home/ana"], 600)
        self.as_user = [*self.enter, "setpriv", "--reuid=ana", "--regid=ana", "--init-groups", "env", "-C", CLONE]
        self.env = {"PATH": "/usr/local/bin:/usr/bin:/bin", "HOME": "/home/ana", "LANG": "C.UTF-8", **self.settings}

    def close(self) -> None:
        """With the first process, all others end."""
        self.holder.kill()
        self.holder.communicate()

    def carry(self, path: str) -> None:
        if os.path.isabs(path) and os.path.exists(path):
            os.makedirs(os.path.dirname(self.root + path), exist_ok=True)
            run(["cp", "-rHT", "--remove-destination", path, self.root + path], 60)

    def run(self, command: str, **more: str) -> str:
        return run([*self.as_user, "bash", "-O", "expand_aliases", "-ec", command], BOOT_S, {**self.env, **more})


@pytest.fixture
def machine(release: str) -> Iterator[Machine]:
    if SANITIZED:
        pytest.skip("builds its own program, without sanitizers")
    if os.geteuid() != 0:
        pytest.skip("only root can make a Debian in a folder")
    if missing("debootstrap"):
        pytest.skip("debootstrap is not installed (Debian's package of that name)")
    if platform.freedesktop_os_release().get("VERSION_CODENAME") not in RELEASES:
        pytest.skip("this is neither Debian 12 nor 13")
    # Not among the other temporary files: those may lie in memory, or where there can be no devices.
    os.makedirs(os.path.join(ROOT, "build"), exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="debian-", dir=os.path.join(ROOT, "build")) as folder:
        os.chmod(folder, 0o755)  # as / is
        made = Machine(folder, release)
        try:
            yield made
        finally:
            made.close()


def boot_and_use(machine: Machine, server: gitserver.GitServer, mirror: Index) -> None:
    boot = Boot(Path(machine.root + CLONE, ".testmesh"))
    git = serve_calculator(server)
    shutil.copyfile(git["SSL_CERT_FILE"], machine.root + "/etc/authorities.pem")
    Path(machine.root + "/etc/pythons.json").write_text(list_downloads(mirror, "3.9", "3.11"))
    said = machine.run("./boot.sh", **{**git, "SSL_CERT_FILE": "/etc/authorities.pem"}, TESTMESH_PORT=str(boot.first),
                       HTTP_PORT=str(boot.front), UV_PYTHON_DOWNLOADS_JSON_URL="/etc/pythons.json")
    print(said)
    assert re.search(r"^calculator +13 +0 +0 +0 +20\.00 ", said, re.M) and "no sandbox" not in said
    assert re.search(r"^all together .* mean mark ", said, re.M)
    assert "warning:" not in Path(boot.state, "build-release.log").read_text()

    printed = "".join(re.findall(r"^ +((?:export|alias) .*\n)", said, re.M))
    doctor = machine.run(printed + "testmesh doctor")
    assert re.search(r"^ok +installer +uv ", doctor, re.M) and re.search(r"^ok +compilers ", doctor, re.M), doctor
    examples = boot.get("/evaluation")["evaluations"]
    machine.run(printed + f"testmesh rm {shlex.join(examples)}")  # the README's totals are without them

    reader = Reader(Path("/"), boot, server.url("OWNER/NAME"))
    reader.prefix, reader.env = machine.as_user, machine.env
    reader.follow("Use the mesh")

    formats.write(Path(machine.root, "srv"), {**extensions.BOTH, **OLDER_PYTHONS, **zips.UTF16_PROJECT})
    table = machine.run(printed + "testmesh run --layout class /srv")
    assert len(re.findall(r"^\S+ +1 +0 +0 +0 +20\.00 ", table, re.M)) == 5, table
    machine.run("./boot.sh stop")


@pytest.mark.skipif(bool(gitserver.missing()), reason=str(gitserver.missing()))
@pytest.mark.skipif(not all(map(find_prefix, ("3.9", "3.11", REQUIRED))), reason="serves Pythons of pyenv")
@pytest.mark.parametrize("release", RELEASES)
def test_both_commands_work(machine: Machine, tmp_path: Path) -> None:
    with gitserver.GitServer(tmp_path) as server, Index() as mirror:
        for version in "3.9", "3.11":
            serve_python(mirror, version)
        boot_and_use(machine, server, mirror)

        serve_python(mirror, REQUIRED)
        shutil.rmtree(machine.root + "/home/ana/.local/share/testmesh-pythons")  # it remembers failed downloads
        Path(machine.root + "/etc/pythons.json").write_text(list_downloads(mirror, REQUIRED))
        said = machine.run("./boot.sh test", UV_PYTHON_DOWNLOADS_JSON_URL="/etc/pythons.json")
    print(said)
    assert re.search(r"^\d{4} passed, 0 failed, \d+ skipped$", said, re.M)
