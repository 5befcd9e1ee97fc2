"""Namespaces for system services under test, such as a kubelet or Slurm. Needs root.

    with Enclosure(folder, ["dnsmasq-base"]) as inside:
        inside.start("dns", "dnsmasq", "--no-daemon")
        inside.run("ip", "address")

The enclosure has its own network without a route out, and its own processes, host name, /run, /var/lib and /var/log.
Debian packages that the machine lacks are unpacked over its /usr, so no service is installed on the machine. All its
processes end with it, and when the test is killed.
"""
from __future__ import annotations

import glob
import http.client
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any, Callable, Sequence

import netns
from node import ROOT, SANITIZED, Node, environment, wait_for

BRIDGE = "bridge0"
NETWORK = "10.88.0"
ADDRESS = NETWORK + ".1"
WAIT_S = 600
DOWNLOADS = Path(ROOT, "build", "downloads")
INDEX = {"PIP_NO_INDEX": "1", "PIP_FIND_LINKS": f"http://{ADDRESS}:8000/", "PIP_TRUSTED_HOST": ADDRESS}
SET_UP = f"""
for place in /run /var/lib /var/log; do mount -t tmpfs -o mode=755 tmpfs $place; done
[ ! -d "$1" ] || mount -t overlay -o "lowerdir=$1:/usr" overlay /usr
mount --make-rshared /
hostname head
ip link set lo up
ip link add {BRIDGE} address 02:00:00:00:00:01 type bridge
ip address add {ADDRESS}/24 dev {BRIDGE}
ip link set {BRIDGE} up
echo ready
cat
exit
"""


def why_not(*programs: str) -> str:
    """The reason to skip a test that needs an enclosure and these programs, or ""."""
    if SANITIZED:
        return "runs only against the release build"
    if os.geteuid() != 0 or shutil.which("apt-get") is None:
        return "needs root on Debian"
    missing = [name for name in programs if shutil.which(name) is None]
    return f"needs {', '.join(missing)} (deps/conda-full.txt)" if missing else ""


def must(*words: str | Path, **more: Any) -> str:
    done = subprocess.run(words, capture_output=True, text=True, timeout=WAIT_S, **{"input": "", **more})
    assert done.returncode == 0, f"{words}: {done.returncode}\n{done.stdout[-3000:]}{done.stderr[-3000:]}"
    return done.stdout


def unpack(packages: Sequence[str], target: Path) -> None:
    """Unpacks the packages that the machine lacks, with their dependencies."""
    plan = must("apt-get", "install", "--simulate", "--no-install-recommends", "--no-upgrade", *packages)
    cache = DOWNLOADS / "debs"
    cache.mkdir(parents=True, exist_ok=True)
    for name in (line.split()[1] for line in plan.splitlines() if line.startswith("Inst ")):
        if not any(cache.glob(name + "_*.deb")):
            must("apt-get", "download", name, cwd=cache)
        must("dpkg", "--extract", max(cache.glob(name + "_*.deb")), target)
    for program in target.glob("usr/sbin/*-wlm"):  # Slurm's packages leave these links to update-alternatives
        program.with_name(program.name[:-len("-wlm")]).symlink_to(program.name)


class Enclosure:
    def __init__(self, folder: Path, packages: Sequence[str] = ()) -> None:
        self.folder = folder
        self.logs = folder / "logs"
        self.logs.mkdir(parents=True)
        self.env = {**environment(), "PATH": os.environ["PATH"] + ":/usr/sbin:/sbin", "TMPDIR": "/run"}
        self.started: list[subprocess.Popen[bytes]] = []
        unpack(packages, folder / "packages")
        self.holder = subprocess.Popen(
            ["unshare", "--net", "--mount", "--uts", "--ipc", "--pid", "--fork", "--kill-child", "--mount-proc",
             "bash", "-ec", SET_UP, "-", folder / "packages" / "usr"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=self.env)
        assert self.holder.stdout and self.holder.stdout.readline() == b"ready\n", "the namespaces cannot be made"
        self.pid = int(must("pgrep", "--parent", str(self.holder.pid)))
        self.prefix = ["nsenter", f"--target={self.pid}", "--net", "--mount", "--uts", "--ipc", "--pid", "--"]

    def __enter__(self) -> Enclosure:
        return self

    def __exit__(self, failure: object, *unused: object) -> None:
        if failure:
            print(self.tail())  # the logs of pods end with the enclosure
        self.holder.communicate()  # the first process ends, and the kernel kills the others
        for process in self.started:
            process.wait()
        shutil.rmtree(self.folder / "packages", ignore_errors=True)

    def path(self, inner: str) -> Path:
        """Where the test finds a path of the enclosure."""
        return Path(f"/proc/{self.pid}/root{inner}")

    def run(self, *words: str | Path, text: str = "") -> str:
        """The output of a command that must succeed; `text` is its input."""
        return must(*self.prefix, *words, input=text, env=self.env)

    def works(self, *words: str | Path) -> bool:
        return subprocess.run([*self.prefix, *words], input=b"", capture_output=True, env=self.env).returncode == 0

    def start(self, name: str, *words: str | Path) -> None:
        with open(self.logs / f"{name}.log", "ab") as log:
            self.started.append(subprocess.Popen([*self.prefix, *words], stdin=subprocess.DEVNULL, stdout=log,
                                                 stderr=log, env=self.env))

    def tail(self) -> str:
        logs = [*sorted(self.logs.iterdir()), *sorted(self.path("/var/log").glob("pods/*/*/*.log"))]
        return "".join(f"---- {log}\n{log.read_text(errors='replace')[-800:]}\n" for log in logs)

    def wait(self, condition: Callable[[], Any], what: str) -> Any:
        return wait_for(condition, what, WAIT_S, self.tail, pause=1)

    def serve_pytest(self, *others: str) -> None:
        """Serves pytest, `others` and their dependencies to installers that have the variables INDEX."""
        wheels = DOWNLOADS / "wheels"
        for name in ("pytest", *others):
            if not glob.glob(f"{wheels}/{name}-*.whl"):
                must(sys.executable, "-m", "pip", "download", "--dest", wheels, name)
        self.start("index", sys.executable, "-m", "http.server", "--bind", ADDRESS, "--directory", wheels, "8000")


class Client(Node):
    """Sends requests with a token to a node in an enclosure."""

    def __init__(self, inside: Enclosure, address: str, token: str) -> None:
        self.inside, self.address, self.token = inside, address, token
        self.place = netns.Place(f"/proc/{inside.pid}/ns/net", ADDRESS)

    def connection(self, timeout: float) -> http.client.HTTPConnection:
        made = super().connection(timeout)
        made._create_connection = self.place.connect
        return made

    def request(self, method: str, path: str, body: Any = None, headers: Any = None, timeout: float = 60) -> Any:
        return super().request(method, path, body, {"Authorization": f"Bearer {self.token}", **(headers or {})},
                               timeout)

    def tail(self, bytes_kept: int = 0) -> str:
        return self.inside.tail()

    def living(self, role: str) -> list[dict[str, Any]]:
        return [row for row in self.get_json("/nodes")["nodes"] if row["role"] == role and row["state"] == "alive"]
