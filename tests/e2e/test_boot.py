"""./boot.sh as its users run it, on other ports and in another folder; and what installs packages."""

import json
import os
import re
import shutil
import signal
import socket
import stat
import subprocess
import time
import urllib.error
import urllib.request

import pytest
import transcript
from booted import NODES, Boot, needs_nginx
from mesh import new_key
from netns import Network, NoNamespaces
from node import ROOT, environment, wait_for

pytestmark = pytest.mark.ci


def is_alive(pid):
    try:
        with open(f"/proc/{pid}/stat", "rb") as file:
            return file.read().rpartition(b")")[2].split()[0] not in (b"Z", b"X")
    except OSError:
        return False


def kill(pid):
    os.kill(pid, signal.SIGKILL)
    wait_for(lambda: not is_alive(pid), "the killed node is gone", 60, str)


@pytest.fixture(scope="module")
def boot(tmp_path_factory):
    made = Boot(tmp_path_factory.mktemp("boot"))
    try:
        made.said = made.must()
        yield made
    finally:
        made.run("stop")


@needs_nginx
def test_four_nodes_behind_nginx_run_the_examples(boot):
    assert boot.url in boot.said
    boot.check_brevity(boot.said)
    home = subprocess.run(["curl", "-sS", "--noproxy", "*", boot.url], capture_output=True, text=True, check=True).stdout
    assert set(re.findall(r"http://[\d.:]+", home)) == {boot.url}
    with open(os.path.join(ROOT, "README.md"), encoding="utf-8") as file:
        [shown] = re.findall(r"^```text\n(==> .*?)^```", file.read(), re.M | re.S)
    assert not transcript.differences(shown, boot.said), boot.said
    assert re.search(r"^all together .* mean mark ", boot.said, re.M)
    assert sorted(boot.pids()) == ["front", *(f"node-{n}" for n in range(1, NODES + 1))]
    homes = {f"127.0.0.1:{boot.first + n}" for n in range(NODES)}
    for port in (boot.front, *(boot.first + n for n in range(NODES))):
        network = boot.get("/network", port)
        assert set(network) == homes
        assert all(set(others) == homes - {home} for home, others in network.items())


@needs_nginx
def test_the_key_is_its_owners_alone(boot):
    path = os.path.join(boot.state, "cluster.key")
    assert stat.S_IMODE(os.stat(path).st_mode) == 0o600
    with open(path) as file:
        key = file.read()
    assert re.fullmatch(r"[0-9a-f]{64}\n", key)
    for name in os.listdir(boot.state):
        if name.endswith(".log"):
            with open(os.path.join(boot.state, name), errors="replace") as file:
                assert key.strip() not in file.read()


@needs_nginx
def test_a_second_time_finds_what_runs(boot):
    before = boot.pids()
    boot.must("start")
    assert boot.pids() == before


@needs_nginx
def test_status(boot):
    said = boot.must("status")
    assert len(re.findall(r"^node-\d +pid \d+ +http://127\.0\.0\.1:\d+ +sees 4 nodes", said, re.M)) == 4
    assert re.search(rf"^nginx +pid \d+ +{boot.url} ", said, re.M) and "examples" in said


@needs_nginx
def test_a_killed_node_is_started_again_and_the_rest_left_alone(boot):
    before = boot.pids()
    kill(before["node-2"])
    assert "node-2  is not running" in boot.must("status")
    said = boot.must("start")
    assert "(3 already running)" in said
    after = boot.pids()
    assert after.pop("node-2") != before.pop("node-2") and after == before, said


@needs_nginx
def test_one_node_is_stopped_or_restarted(boot):
    before = boot.pids()
    assert "node-2 stopped" in boot.must("stop", "node-2")
    assert not is_alive(before.pop("node-2")) and boot.pids() == before
    assert boot.run("restart", "node-3", "node-9")[0] == 4 and boot.pids() == before
    boot.must("restart", "node-2", "node-3")
    after = boot.pids()
    assert after.pop("node-2") and after.pop("node-3") != before.pop("node-3") and after == before


@needs_nginx
def test_a_pid_that_is_somebody_elses_by_now(boot):
    """A file with a pid is not enough: a stranger's process is neither ours nor ours to end."""
    pids = boot.pids()
    stranger = subprocess.Popen(["sleep", "600"])
    try:
        kill(pids["node-3"])
        with open(os.path.join(boot.state, "node-3.pid"), "w") as file:
            file.write(f"{stranger.pid}\n")
        boot.must("start")
        assert stranger.poll() is None and boot.pids()["node-3"] != stranger.pid
    finally:
        stranger.kill()
        stranger.wait()


@needs_nginx
def test_other_options_take_effect(boot):
    before = boot.pids()
    boot.must("start", TESTMESH_UPLOAD_MAX="2M")
    after = boot.pids()
    assert not set(after.values()) & set(before.values())
    request = urllib.request.Request(boot.url + "/evaluation", b"x" * (3 << 20), method="POST")
    with pytest.raises(urllib.error.HTTPError) as refused:
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30)
    assert refused.value.code == 413


@pytest.mark.soak
@needs_nginx
def test_a_node_is_added_and_the_rest_left_alone(tmp_path):
    boot = Boot(tmp_path)
    try:
        assert "nothing is running" in boot.run("add")[1]
        os.makedirs(boot.state, exist_ok=True)
        with open(os.path.join(boot.state, "node-count"), "w") as file:
            file.write("2\n")
        boot.must("start", TESTMESH_NODES="")
        before = boot.pids()
        assert "other ports or limits" in boot.run("add", TESTMESH_UPLOAD_MAX="2M")[1]
        assert "it sees 3 nodes" in boot.must("add", TESTMESH_NODES="")
        after = boot.pids()
        assert "(3 already running)" in boot.must("start", TESTMESH_NODES="") and boot.pids() == after
        assert after.pop("node-3") and after == before
        wait_for(lambda: boot.get("/ping")["address"].endswith(f":{boot.first + 2}"), "nginx uses it", 60, str)
        assert "starting 3 nodes" in boot.must("restart", TESTMESH_NODES="")
    finally:
        boot.run("stop")


@needs_nginx
def test_restart_and_stop_leave_the_data_and_nothing_else(boot):
    evaluations = boot.get("/evaluation")["evaluations"]
    before = boot.pids()
    boot.must("restart")
    pids = boot.pids()
    assert not set(pids.values()) & set(before.values())
    assert boot.get("/evaluation")["evaluations"] == evaluations
    assert "stopped" in boot.must("stop")
    assert not any(is_alive(pid) for pid in pids.values())
    assert not boot.pids()
    code, said = boot.run("status")
    assert code == 1 and "nothing is running from this folder" in said
    assert "nothing is running from this folder" in boot.must("stop")


@needs_nginx
@pytest.mark.soak
def test_an_assignment_to_try(tmp_path):
    made = Boot(tmp_path)
    try:
        said = made.must("assignment", TESTMESH_NODES="2")
        links = re.findall(rf"{made.url}/hand-in#(\w+)", (tmp_path / "links.csv").read_text())
        token = (tmp_path / "tokens").read_text().split()[0]
        assert len(links) == 4 and not any(secret in said for secret in [token, *links])
        request = urllib.request.Request(made.url + "/attempts", headers={"Authorization": f"Bearer {links[0]}"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as answer:
            assert json.load(answer)["is_open"]
        with pytest.raises(urllib.error.HTTPError, match="401"):
            made.get("/evaluation")
        assert "sees 2 nodes" in made.must("status")
    finally:
        made.run("stop")


@needs_nginx
def test_a_machine_joins(tmp_path):
    """One node here, a member there, of two folders: on one machine, and so on the loopback."""
    home, away = Boot(tmp_path / "home"), Boot(tmp_path / "away")
    os.mkdir(home.state), os.mkdir(away.state)
    try:
        home.must("start", TESTMESH_NODES="1")
        target = f"127.0.0.1:{home.first}"
        code, said = away.run("join", target)
        assert code != 0 and "key" in said
        code, said = away.run("join", target, TESTMESH_CLUSTER_KEY="0123")
        assert code != 0 and "invalid key" in said
        said = away.must("join", target, "--key", os.path.join(home.state, "cluster.key"))
        assert "sees 2 nodes" in said
        assert len(home.get("/network")) == 2
        copy = os.path.join(away.state, "member.key")
        assert stat.S_IMODE(os.stat(copy).st_mode) == 0o600
        code, said = away.run("start")
        assert code != 0 and "member" in said
        away.must("stop")
        home_sees = lambda: len(home.get("/network"))  # noqa: E731
        deadline = time.monotonic() + 30
        while home_sees() != 1 and time.monotonic() < deadline:
            time.sleep(0.1)
        assert home_sees() == 1
    finally:
        away.run("stop")
        home.run("stop")


@needs_nginx
def test_another_machine_joins(tmp_path):
    """Each in a network of its own: it finds its address, and serves others only when told to."""
    try:
        network = Network(2)
    except NoNamespaces as error:
        pytest.skip(f"no network namespaces: {error}")
    home, away = Boot(tmp_path / "home"), Boot(tmp_path / "away")
    os.mkdir(home.state), os.mkdir(away.state)
    home.prefix, away.prefix = (place.prefix for place in network.places)
    home_address, away_address = (place.address for place in network.places)
    join = ("join", f"{home_address}:{home.first}", "--key", os.path.join(home.state, "cluster.key"))
    with network:
        try:
            home.must("start", TESTMESH_NODES="1", TESTMESH_ADDRESS=home_address, TESTMESH_OPEN="1")
            code, said = away.run(*join)
            assert code == 1 and "--open" in said and "--token-file" in said and not away.pids()
            said = away.must(*join, "--open")
            assert f"{away_address}:{away.first} (TCP and UDP" in said and "sees 2 nodes" in said
            assert "sees 2 nodes" in home.must("status")
        finally:
            away.run("stop")
            home.run("stop")


def test_what_join_refuses(tmp_path):
    away = Boot(tmp_path)
    code, said = away.run("join", "nowhere")
    assert code == 1 and "join HOST:PORT" in said
    target = f"127.0.0.1:{away.first + 1}"
    code, said = away.run("join", target, "--key", str(tmp_path / "absent"))
    assert code == 1 and "cannot be read" in said
    wrong = new_key(str(tmp_path / "wrong"))
    with open(wrong, "a") as file:
        file.write("zz\n")
    code, said = away.run("join", target, "--key", wrong)
    assert code == 1 and "invalid key" in said and not away.pids()
    code, said = away.run("join", target, "--opne")
    assert code == 1 and "--opne" in said


def test_ports_of_others_are_named(tmp_path):
    boot = Boot(tmp_path)
    with socket.create_server(("127.0.0.1", boot.first + 1)):
        code, said = boot.run("start")
    assert code == 1 and f"port {boot.first + 1} is taken" in said and not boot.pids()


@needs_nginx
def test_a_folder_with_spaces_quotes_and_accents(tmp_path):
    boot = Boot(tmp_path / 'Ana\'s "Projects"; résumé' / "state")
    try:
        assert re.search(r"^calculator +13 ", boot.must(TESTMESH_NODES="1"), re.M)
        assert "sees 1 nodes" in boot.must("status")
    finally:
        boot.run("stop")
    assert not boot.pids()


def test_a_start_that_fails_leaves_no_node_running(tmp_path):
    machine = FreshMachine(tmp_path)  # its copy of boot.sh has no nginx/render.sh
    try:
        code, said = machine.boot.run("start", TESTMESH_NODES="2")
        assert code != 0 and "starting 2 nodes" in said and "nothing is running" in machine.boot.run("status")[1]
    finally:
        machine.boot.run("stop")


def test_a_folder_without_modes_is_refused_before_the_build(tmp_path):
    machine = FreshMachine(tmp_path)
    machine.tool("chmod", f'exec {shutil.which("chmod")} 777 "$2"')
    code, said, asked = machine.build(verb="start")
    assert code == 1 and "chmod has no effect" in said and "TESTMESH_STATE=" in said and not asked


def test_unknown_words(tmp_path):
    code, said = Boot(tmp_path).run("dance")
    assert code == 4 and "./boot.sh help" in said


def test_a_program_that_is_not_there(tmp_path):
    for verb in ("build", "start"):
        code, said = Boot(tmp_path).run(verb, TESTMESH_PROGRAM=str(tmp_path / "absent"))
        assert code == 1 and "absent does not exist" in said


# ---- a fresh machine ----

class FreshMachine:
    """Nothing is installed; apt-get and cmake write down what they were asked for, and do as they are told."""

    def __init__(self, folder):
        self.boot, self.folder = Boot(folder / "state"), folder
        self.asked = folder / "asked"
        self.boot.script = shutil.copy(self.boot.script, folder)  # it writes below its own folder
        shutil.copy(os.path.join(ROOT, ".python-version"), folder)
        shutil.copytree(os.path.join(ROOT, "deps"), folder / "deps")
        (folder / "state" / "tools" / "bin").mkdir(parents=True)
        self.tool("state/tools/bin/uv", "true")
        self.tool("dpkg-query", "exit 1")
        self.tool("update-rc.d", "true")
        self.tool("sudo", '[ "$1" != -n ] || shift; exec "$@"')

    def tool(self, name, text):
        path = self.folder / name
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)

    def build(self, apt=0, cmake=0, verb="build", ci="", compiler=0):
        self.asked.write_text("")
        self.tool("apt-get", f'[ "$3" != fish ] || exit 100; [ "$1" != install ] || {{ echo "apt-get $*" >>{self.asked}; exit {apt}; }}')
        self.tool("cmake", f'case $* in --list*) exit;; -P*) exit {compiler};; -D*new*) exit;; -D*) exit 1;; esac\n'
                           f'echo "cmake $*" >>{self.asked}; [ $1 != --build ] || seq -f "[%g/120] Building" 120; exit {cmake}')
        code, said = self.boot.run(*verb.split(), TESTMESH_PROGRAM="", PATH=f"{self.folder}:{os.environ['PATH']}", CI=ci,
                                   TESTMESH_POLICY_RC=str(self.folder / "policy-rc.d"))
        return code, said, self.asked.read_text()


def test_build_installs_what_is_missing_first(tmp_path):
    code, said, asked = FreshMachine(tmp_path).build()
    assert code == 0 and said.splitlines()[-1].startswith("built "), said
    assert re.match(r"apt-get install .* libgit2-dev .*\ncmake --preset release\ncmake --build ", asked), asked


@pytest.mark.parametrize("compiler", [0, 1])
def test_clang_is_installed_only_if_no_compiler_will_do(tmp_path, compiler):
    code, said, asked = FreshMachine(tmp_path).build(compiler=compiler)
    assert code == 0 and ("clang-22" in asked) == bool(compiler), said


def test_a_build_folder_with_an_unsupported_compiler_is_configured_again(tmp_path):
    for name in "old", "new":
        (tmp_path / "build" / name / "CMakeFiles").mkdir(parents=True)
        (tmp_path / "build" / name / "CMakeCache.txt").write_text(
            f"CMAKE_C_COMPILER:FILEPATH=/bin/ccache\nCMAKE_C_COMPILER_ARG1:STRING= {name}\n")
    code, said, _ = FreshMachine(tmp_path).build()
    assert code == 0 and "build/old is configured again" in said, said
    assert [path.parent.name for path in tmp_path.glob("build/*/CMakeCache.txt")] == ["new"]


def test_pip_settings_do_not_keep_tools_from_being_installed(tmp_path, monkeypatch):
    machine = FreshMachine(tmp_path)
    shutil.rmtree(tmp_path / "state" / "tools")
    (tmp_path / "deps" / "python-tools.txt").write_text("iniconfig\n")
    for name in "PIP_REQUIRE_VIRTUALENV", "PIP_USER":
        monkeypatch.setenv(name, "1")
    said = machine.build()[1]
    assert (tmp_path / "state" / "tools" / "iniconfig").is_dir(), said


def test_a_build_shows_its_progress(tmp_path):
    said = FreshMachine(tmp_path).build()[1]
    assert re.findall(r"(\d+) of 120 steps", said) == ["50", "100"]
    assert (tmp_path / "state" / "build-release.log").read_text().count("Building") == 120


WITHOUT_WORDS = "assignment build package start stop restart status logs clean docker-stop".split()


@pytest.mark.parametrize("verb, word, expected", [
    *((verb, "--help", 0) for verb in [*WITHOUT_WORDS, "test", "lint", "join", "docker", "docker-node", "docker-scale"]),
    *((verb, "node-2", 4) for verb in WITHOUT_WORDS), ("docker-stop", "--volumes -h", 0), ("docker-stop", "--open", 4)])
def test_help_and_unused_words_change_nothing(tmp_path, verb, word, expected):
    machine = FreshMachine(tmp_path)
    machine.tool("docker", f"echo docker >>{machine.asked}; exit 1")
    shutil.copytree(os.path.join(ROOT, "deploy", "docker"), tmp_path / "deploy" / "docker")
    (tmp_path / "state" / "node-1.pid").write_text("0")
    code, said, asked = machine.build(verb=f"{verb} {word}")
    assert (code, asked, sorted(os.listdir(tmp_path / "state"))) == (expected, "", ["node-1.pid", "tools"]), said
    assert set(re.findall(r"^\./boot\.sh (\S+)", said, re.M)) == {verb}
    assert (f'does not take "{word}"' in said) == bool(expected)


@pytest.mark.parametrize("ci", ["", "true"])
def test_a_package_for_some_tests_is_optional_except_in_ci(tmp_path, ci):
    """apt has no fish."""
    machine = FreshMachine(tmp_path)
    machine.tool("dpkg-query", f"tr ' ' '\\n' <{machine.asked} | sed 's/^/installed /'")
    (tmp_path / "deps" / "conda-test.txt").write_text("")
    (tmp_path / "tests").mkdir()
    (tmp_path / "tests" / "run.py").write_text("print('the tests run')")
    code, said, asked = machine.build(verb="test", ci=ci)
    assert code == 0 and "the tests run" in said and "cmocka" in asked and "zsh" not in asked
    code, said, asked = machine.build(verb="test --ci", ci=ci)
    assert " zsh " in asked and "fish" not in asked and re.search(r"(skipped|not be installed): fish\b", said), said
    assert (code, "the tests run" in said) == ((1, False) if ci else (0, True))


@pytest.mark.parametrize("failing", ["apt", "cmake"])
def test_a_build_that_fails_does_not_say_built(tmp_path, failing):
    code, said, asked = FreshMachine(tmp_path).build(**{failing: 1})
    assert code == 1 and "failed" in said and not re.search("^built ", said, re.M)
    assert ("cmake --preset" in asked) == (failing == "cmake")


@pytest.mark.parametrize("system, words", [
    ("Linux", ["the program bwrap\n", "the library libgit2, ", "the Python module yaml"]), ("Darwin", ["needs Linux"])])
def test_without_apt_it_names_what_is_missing_and_stops(tmp_path, system, words):
    machine = FreshMachine(tmp_path)
    (tmp_path / "dpkg-query").unlink()
    for name in ("bash", "dirname", "mkdir", "sed"):
        (tmp_path / name).symlink_to(shutil.which(name))
    machine.tool("uname", f"echo {system}")
    machine.tool("ninja", "true")
    machine.tool("pkg-config", '[ "$2" != libgit2 ]')
    code, said = machine.boot.run("build", TESTMESH_PROGRAM="", PATH=str(tmp_path))
    assert code == 1 and all(word in said for word in words), said
    assert not re.search("ninja|libzip|nginx|building|not found", said), said


# ---- deps/install.sh ----

MACHINES_OWN = "#!/bin/sh\n# the machine's own\nexit 0\n"


@pytest.fixture
def install(tmp_path):
    """Runs deps/install.sh with an apt-get of ours: (exit code or the process, what apt met)."""
    tools, policy = tmp_path / "tools", tmp_path / "policy-rc.d"
    tools.mkdir()
    met, hold = tmp_path / "met", tmp_path / "hold"

    def run(code=0, wait=True):
        """Without `wait`, apt-get installs until `run.hold` is removed."""
        if not wait:
            hold.touch()
        (tools / "apt-get").write_text(
            f'#!/bin/sh\necho "$@" >>{met}\n[ "$1" = install ] || exit 0\n'
            f'{policy} nginx start; echo "policy $?" >>{met}\n'
            f'while [ -e {hold} ]; do sleep 0.05; done\nexit {code}\n')
        (tools / "update-rc.d").write_text(f'#!/bin/sh\necho "update-rc.d $@" >>{met}\n')
        for name in ("apt-get", "update-rc.d"):
            (tools / name).chmod(0o755)
        env = {**environment(), "TESTMESH_POLICY_RC": str(policy), "TESTMESH_INIT_D": str(tmp_path),
               "PATH": f"{tools}:{os.environ['PATH']}"}
        process = subprocess.Popen([os.path.join(ROOT, "deps", "install.sh"),
                                    str(tmp_path / "log"), "cmake", "nginx", "postgresql", "redis-server"], env=env,
                                   stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                                   preexec_fn=heed_hangups)
        return process.wait(30) if wait else process

    run.policy, run.met = policy, lambda: met.read_text().splitlines() if met.exists() else []
    run.hold = hold
    yield run
    hold.unlink(missing_ok=True)


def heed_hangups():
    """Whoever runs the tests under nohup passes on that SIGHUP is ignored, and no shell can undo that."""
    signal.signal(signal.SIGHUP, signal.SIG_DFL)


def test_no_service_is_started_while_packages_are_installed(install):
    assert install() == 0
    assert "policy 101" in install.met()
    assert "install -y --no-install-recommends cmake nginx postgresql redis-server" in install.met()
    assert {f"update-rc.d {name} disable" for name in ("nginx", "postgresql", "redis-server")} <= set(install.met())
    assert not install.policy.exists()


def test_a_server_that_the_machine_had_before_stays_enabled(install, tmp_path):
    (tmp_path / "postgresql").touch()
    assert install() == 0
    assert "update-rc.d postgresql disable" not in install.met()


def test_the_policy_goes_when_apt_fails(install):
    assert install(code=100) == 100
    assert "policy 101" in install.met() and not install.policy.exists()


def test_the_machines_own_policy_comes_back(install):
    for code in (0, 100):
        install.policy.write_text(MACHINES_OWN)
        install.policy.chmod(0o755)
        assert install(code=code) == code
        assert install.policy.read_text() == MACHINES_OWN
    assert install.met().count("policy 101") == 2 and "policy 0" not in install.met()


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGHUP])
def test_the_policy_goes_when_it_is_ended(install, how):
    install.policy.write_text(MACHINES_OWN)
    process = install(wait=False)
    deadline = time.monotonic() + 30
    while "policy 101" not in install.met() and time.monotonic() < deadline:
        time.sleep(0.02)
    process.send_signal(how)
    install.hold.unlink()
    assert process.wait(30) != 0
    assert install.policy.read_text() == MACHINES_OWN


def test_what_a_killed_one_left_is_put_right(install):
    install.policy.write_text(MACHINES_OWN)
    process = install(wait=False)
    deadline = time.monotonic() + 30
    while "policy 101" not in install.met() and time.monotonic() < deadline:
        time.sleep(0.02)
    process.kill()
    process.wait()
    install.hold.unlink()
    assert install.policy.read_text() != MACHINES_OWN
    assert install() == 0
    assert install.policy.read_text() == MACHINES_OWN
