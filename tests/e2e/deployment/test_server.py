"""docs/operators/server.md, followed on three machines in an enclosure, and then the product through its TLS.

The commands are those of the page. These things stand in for the real ones:

    apt        copies what `cmake --install` gives, adds the user, and starts this machine's nginx
    systemctl  runs the unit's ExecStart as its User, without systemd and without the unit's restrictions
    scp        copies into the other machine's mount namespace
    DNS        a line in the first machine's /etc/hosts, for loopback

Each machine has overlays on /etc and /usr, so this one stays as it is. The browser ignores certificate errors.
"""
from __future__ import annotations

import csv
import io
import json
import os
import re
import shlex
import sys
from pathlib import Path
from typing import Iterator

import browser
import enclosure
import formats
import pytest
from authority import Authority
from front import find_nginx
from node import PROGRAM, ROOT

WHY_NOT = enclosure.why_not() or ("" if find_nginx() else "nginx is not installed")
pytestmark = [pytest.mark.soak, pytest.mark.skipif(bool(WHY_NOT), reason=WHY_NOT)]

NAME = "grader.example.edu"
URL = "https://" + NAME
CALC = "def add(a, b):\n    return a + b\n"
TEST = "import calc\n\ndef test_add():\n    assert calc.add(2, 3) == 5\n"

# $1: the machine's number. It is the first process of its namespaces.
BOOT = f"""
mount -t tmpfs -o mode=755 tmpfs /mnt
for top in etc usr; do
    mkdir -p /mnt/$top/upper /mnt/$top/work
    mount -t overlay -o lowerdir=/$top,upperdir=/mnt/$top/upper,workdir=/mnt/$top/work overlay /$top
done
for place in /run /var/lib /var/log; do mount -t tmpfs -o mode=755 tmpfs $place; done
mkdir -p /var/lib/nginx /var/log/nginx /etc/testmesh
ip link add eth0 type veth peer name machine$1 netns 1
nsenter --target 1 --net ip link set machine$1 master {enclosure.BRIDGE} up
ip address add 10.0.0.$1/24 dev eth0
ip address add {enclosure.NETWORK}.1$1/24 dev eth0
ip link set eth0 up
ip link set lo up
echo '127.0.0.1 localhost {NAME} other.example.edu' >/etc/hosts
printf '%s\\n' {" ".join(f"{name}={value}" for name, value in enclosure.INDEX.items())} >/etc/testmesh/testmesh.env
echo $$ >"$2/machine$1.pid"
exec sleep infinity
"""

STAND_INS = """
apt() {
    test ! -e /var/lib/testmesh || return 0 # an upgrade to the same build
    cp -rT "$FOLDER/package/usr/local/etc" /etc
    cp -r "$FOLDER"/package/usr/local/{bin,lib,share} /usr
    sed -i 's,/usr/local/etc,/etc,g; s,/usr/local,/usr,g' /usr/lib/systemd/system/testmesh.service
    getent passwd testmesh >/dev/null || useradd --system --home-dir /var/lib/testmesh testmesh
    nginx >/dev/null 2>&1
}
unit() { sed -n "s/^$1=-\\?//p" /usr/lib/systemd/system/testmesh.service; }
systemctl() {
    case "$*" in
    'enable testmesh') ;;
    'reload nginx') nginx -s reload ;;
    'stop testmesh') start-stop-daemon --stop --oknodo --retry TERM/300 --pidfile /run/testmesh.pid ;;
    'restart testmesh' | 'start testmesh')
        systemctl stop testmesh
        install -d -m "$(unit StateDirectoryMode)" -o "$(unit User)" "/var/lib/$(unit StateDirectory)"
        start-stop-daemon --start --background --no-close --make-pidfile --pidfile /run/testmesh.pid \\
            --chuid "$(unit User)" --chdir "$(unit WorkingDirectory)" --startas /usr/bin/env -- -i \\
            PATH=/usr/local/bin:/usr/bin $(cat "$(unit EnvironmentFile)") $(unit ExecStart) \\
            >>"$FOLDER/logs/node$MACHINE.log" 2>&1 ;;
    *) return 1 ;;
    esac
}
scp() {
    [[ ${*: -1} =~ ^10.0.0.([23]):/etc/testmesh/$ ]]
    cp --preserve=mode "${@:2:$#-2}" "/proc/$(<"$FOLDER/machine${BASH_REMATCH[1]}.pid")/root/etc/testmesh/"
}
"""


def read_commands(heading: str, page: str = "server") -> list[str]:
    """The blocks of code in one section of an operators' page."""
    section = Path(ROOT, "docs", "operators", f"{page}.md").read_text().split(f"# {heading}\n")[1].split("\n##")[0]
    return re.findall(r"(?ms)^```\n(.*?)^```$", section)


class Machine:
    def __init__(self, inside: enclosure.Enclosure, number: int) -> None:
        self.inside, self.folder = inside, inside.folder
        self.variables = {"FOLDER": str(self.folder), "MACHINE": str(number), "PATH": "/usr/sbin:/usr/bin",
                          "HOME": str(self.folder), "PYTHONPATH": os.path.join(ROOT, "python"), **enclosure.INDEX}
        inside.start(f"machine{number}", "unshare", "--mount", "--net", "bash", "-ec", BOOT, "-", str(number),
                     self.folder)
        file = self.folder / f"machine{number}.pid"
        pid = inside.wait(lambda: file.exists() and file.read_text().strip(), "the machine is up")
        self.prefix = ["nsenter", f"--target={pid}", "--mount", "--net", "--"]

    def run(self, script: str) -> str:
        """Returns all the output. Each command must succeed."""
        return self.inside.run(*self.prefix, "env", "-i", *map("=".join, self.variables.items()), "bash", "-ec",
                               f'{STAND_INS}\ncd "$FOLDER"\nexec 2>&1\n{script}')

    def get(self, path: str) -> str:
        return self.run(f'curl -fs --retry 30 -H "Authorization: Bearer $TESTMESH_TOKEN" "$TESTMESH_NODE{path}"')


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Machine]:
    """The first machine, after "Check it"."""
    folder = tmp_path_factory.mktemp("server")
    authority = Authority(folder / "authority")
    for file, name in zip(authority.issue(NAME), ("grader.crt", "grader.key"), strict=True):
        file.rename(folder / name)
    formats.write(folder, {"calc/calc.py": CALC, "calc/test_calc.py": TEST, "calc/pytest.ini": "[pytest]\n",
                           "tests/test_calc.py": TEST, "roster.txt": "Ana Silva\n"})
    enclosure.must("cmake", "--install", Path(PROGRAM).parent, env={**os.environ, "DESTDIR": str(folder / "package")})
    with enclosure.Enclosure(folder) as inside:
        inside.serve_pytest("uv")
        machine = Machine(inside, 1)
        said = machine.run("".join(block for heading in ("Install", "Token and host name", "TLS")
                                   for block in read_commands(heading)))
        assert "[warn]" not in said, said
        token, = re.findall(r"(?m)^[0-9a-f]{48}$", said)
        machine.variables["SSL_CERT_FILE"] = str(authority.file)
        check, = read_commands("Check it")
        assert "alive" in machine.run(check.replace("=TOKEN", "=" + token))
        assert "installer  uv " in (folder / "logs" / "node1.log").read_text()
        machine.variables.update(TESTMESH_NODE=URL, TESTMESH_TOKEN=token)
        yield machine


@pytest.fixture
def chromium(server: Machine, monkeypatch: pytest.MonkeyPatch) -> Iterator[browser.Browser]:
    """A browser on the first machine."""
    if browser.PROGRAM:
        words = [*server.inside.prefix, *server.prefix, browser.PROGRAM, "--ignore-certificate-errors",
                 "--no-proxy-server"]
        script = formats.write(server.folder, {"chromium": f'#!/bin/sh\nexec {shlex.join(words)} "$@"\n'}) / "chromium"
        script.chmod(0o755)
        monkeypatch.setattr(browser, "PROGRAM", str(script))
    with browser.Browser() as started:
        yield started


def test_the_client_and_the_plugin(server: Machine) -> None:
    (server.folder / "calc" / "large.bin").write_bytes(os.urandom(3 << 20))  # nginx's own limit is 1 MiB
    document = json.loads(server.run("testmesh run calc --json 2>/dev/null"))
    assert document["projects"]["calc"]["passed"] == 1
    assert "event: " in server.get(f"/evaluation/{document['id']}/events")
    said = server.run(f"cd calc; {sys.executable} -m pytest -p testmesh.plugin --mesh --mesh-mode=detect")
    assert f"mesh: {URL}" in said and "1 passed" in said


def test_mistakes_are_named(server: Machine) -> None:
    for mistake, words in (("SSL_CERT_FILE=", "is not trusted"), (f"TESTMESH_NODE={NAME}", "write https://"),
                           ("TESTMESH_TOKEN=", "token")):
        assert words in server.run(f"! {mistake} testmesh ls")
    assert '"operator-route"' in server.run(f"curl -sS -X POST {URL}/kill")


def test_staff_and_students_in_a_browser(server: Machine, chromium: browser.Browser) -> None:
    server.run("testmesh assignment new Week --tests tests --roster roster.txt")
    link = next(csv.DictReader(io.StringIO(server.run("testmesh assignment links Week 2>/dev/null"))))["link"]
    assert link.startswith(URL + "/")
    student = chromium.open(link)
    browser.choose(student, "Your work", server.folder / "calc" / "calc.py")
    browser.press(student, "Hand in")
    student.get_by_text("Visible tests: 1 passed").wait_for()

    staff = chromium.open(f"http://{NAME}/assignment")
    browser.log_in(staff, server.variables["TESTMESH_TOKEN"])
    staff.get_by_role("link", name="Week").wait_for()
    cookie, = staff.context.cookies()
    assert staff.url.startswith(URL) and cookie["secure"] and cookie["httpOnly"]
    chromium.check_quiet(401)
    log = server.run("cat /var/log/nginx/testmesh.log")
    assert link.partition("#")[2] not in log and server.variables["TESTMESH_TOKEN"] not in log


def test_a_browser_is_told_of_a_missing_host_name(chromium: browser.Browser) -> None:
    page = chromium.open("https://other.example.edu/")
    manual = Path(ROOT, "docs", "operators", "server.md").read_text()
    assert f"*{page.get_by_role('heading').inner_text()}* (421)" in manual
    assert "other.example.edu" in page.inner_text("main") and "--host" in page.inner_text("main")
    browser.check_accessible(page)


def test_three_machines_follow_the_operators_pages(server: Machine) -> None:
    def wait_for_all(count: int = 3) -> None:
        server.inside.wait(lambda: server.run("testmesh mesh || true").count("alive") == count, "the nodes have met")

    second, third = (Machine(server.inside, number) for number in (2, 3))
    share, start = read_commands("More nodes")
    for machine in second, third:
        machine.run(*read_commands("Install"))
    server.run(share)
    for machine in second, third, server:
        machine.run(start.replace("ADDRESS", "10.0.0.$MACHINE"))
    wait_for_all()
    server.run(*read_commands("Reverse proxy", "operations"))
    server.inside.wait(lambda: len({server.get("/ping") for _ in range(6)}) == 3, "nginx uses all nodes")
    assert all("passed" in server.get("/stats") for _ in range(12)) and " has other " not in server.run("testmesh mesh")

    second.run("".join(read_commands("systemd", "upgrading")))
    second.run("testmesh drain --data /var/lib/testmesh")
    upload = f'curl -fsS -H "Authorization: Bearer $TESTMESH_TOKEN" -F file=@tests/test_calc.py {URL}/evaluation\n'
    server.run(upload * 6)
    server.run("echo 'no-tests = yes' >>/etc/testmesh/testmesh.conf\n"
               "testmesh token new --scope read --token-file /etc/testmesh/tokens; systemctl restart testmesh")
    server.inside.wait(lambda: "has other tokens" in server.run("testmesh mesh"), "the warning")
    wait_for_all(2)
    document = json.loads(server.run("testmesh run calc --json 2>/dev/null"))
    module, = document["module_results"]["calc"].values()
    assert module["passed"] == 1 and module["node"].startswith("10.0.0.3:"), module
    assert "verified their copies" in second.run(*read_commands("Replace a node", "storage"))
