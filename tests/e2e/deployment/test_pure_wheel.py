"""The wheel without the program, for macOS and Windows."""

import http.server
import os
import pathlib
import shutil
import ssl
import subprocess
import sys
import threading

import plugin_runs
import pytest
from authority import Authority
from callers import Caller
from node import PROGRAM, ROOT, Node, environment

pytestmark = pytest.mark.ci

FINE = {"tests/test_fine.py": "def test_fine():\n    pass\n"}
# Modules and functions that Python lacks on Windows, after pytest itself has been imported.
WITHOUT_POSIX = """
import os, signal, sys, pytest
sys.modules.update(dict.fromkeys(("fcntl", "grp", "posix", "pty", "pwd", "resource", "termios")))
for name in ("fchmod", "fork", "geteuid", "getuid", "killpg", "setsid", "O_CLOEXEC", "O_NOFOLLOW"):
    delattr(os, name)
for name in ("SIGALRM", "SIGHUP", "SIGKILL", "SIGPIPE", "alarm"):
    delattr(signal, name)
sys.exit(pytest.main())
"""
PINS = pathlib.Path(ROOT, "deps", "python-package.txt").as_uri()  # of the build's tools; pip splits a path at spaces


def pip(*words: object, **variables: str) -> None:
    subprocess.run([sys.executable, "-m", "pip", "--quiet", "--disable-pip-version-check", *map(str, words)],
                   env={**environment(), "PIP_COMPILE": "0", "PIP_CONSTRAINT": PINS, **variables}, check=True)


def python(site: pathlib.Path, folder: pathlib.Path, *words: str, program: str = sys.executable,
           **variables: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([program, *words], cwd=folder, env={**environment(), "PYTHONPATH": str(site), **variables},
                          capture_output=True, text=True, timeout=300, check=False)


def install(wheel: pathlib.Path, platform: str, site: pathlib.Path) -> pathlib.Path:
    pip("install", "--no-deps", "--no-index", "--platform", platform, "--target", site, wheel)
    return site


@pytest.fixture(scope="module")
def wheel(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    folder = tmp_path_factory.mktemp("dist")
    pip("wheel", "--no-deps", "--wheel-dir", folder, "-Cwheel.cmake=false", f"-Cbuild-dir={folder}/build", ROOT)
    (found,) = folder.glob("testmesh-*-py3-none-any.whl")
    return found


@pytest.fixture(scope="module")
def site(wheel: pathlib.Path, tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    return install(wheel, "win_amd64", tmp_path_factory.mktemp("site"))


def test_it_installs_for_macos_and_says_what_it_can_do(wheel: pathlib.Path, tmp_path: pathlib.Path) -> None:
    site = install(wheel, "macosx_14_0_arm64", tmp_path)
    for words in (("-m", "testmesh", "run", "."), (str(site / "bin/testmesh"),)):
        done = python(site, tmp_path, *words, PATH=str(site / "bin"))
        assert done.returncode == 4 and "pytest --mesh URL" in done.stderr and "Traceback" not in done.stderr


def test_its_command_does_not_hide_a_program_on_the_path(site: pathlib.Path) -> None:
    path = os.pathsep.join([str(site / "bin"), os.path.dirname(PROGRAM)])
    done = python(site, site, str(site / "bin/testmesh"), "--version", PATH=path)
    assert done.returncode == 0 and done.stdout.startswith("testmesh "), done


def test_it_runs_tests_on_a_mesh(site: pathlib.Path, node: Node, tmp_path: pathlib.Path) -> None:
    assert not (site / "testmesh/bin").exists()
    done = python(site, plugin_runs.write(tmp_path / "project", FINE), "-c", WITHOUT_POSIX, "--mesh", str(node.address),
                  program=Caller(tmp_path / "venv").python)
    assert done.returncode == 0 and "1 passed" in done.stdout and "1 ran on 1 node" in done.stdout, done


@pytest.mark.soak
def test_beside_pytest_6(site: pathlib.Path, tmp_path: pathlib.Path) -> None:
    old = pathlib.Path(shutil.copytree(site, tmp_path / "site"))
    pip("install", "--target", old, "pytest==6.2.5", "pluggy==0.13.1")
    folder = plugin_runs.write(tmp_path / "project", FINE)
    words = ("-m", "pytest", "--assert=plain")  # its rewriting needs a Python before 3.12
    done = python(old, folder, *words)
    assert done.returncode == 0 and "pytest-6.2.5" in done.stdout and "testmesh-" in done.stdout, done
    done = python(old, folder, *words, "--mesh")
    assert done.returncode == 4 and "needs pytest 7 or later" in done.stderr, done


@pytest.mark.parametrize("variables, cause", [
    ({"CC": "/bin/false"}, "it needs GCC 16 or clang 22, and /bin/false is neither."),
    ({"PKG_CONFIG_LIBDIR": "/none"}, "it needs the libraries and headers of libarchive, libcurl, ")],
    ids=["compiler", "libraries"])
def test_a_failed_build_falls_back_to_it_and_says_why(tmp_path: pathlib.Path, variables: dict[str, str],
                                                      cause: str) -> None:
    pip("wheel", "--no-deps", "--wheel-dir", tmp_path, f"-Cbuild-dir={tmp_path}/build", ROOT, **variables)
    (wheel,) = tmp_path.glob("testmesh-*-py3-none-any.whl")
    done = python(install(wheel, "linux_x86_64", tmp_path / "site"), tmp_path, "-m", "testmesh", PATH="")
    assert done.returncode == 4 and cause in done.stderr, done


class Redirect(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(301)
        self.send_header("Location", "/elsewhere")
        self.end_headers()


def test_a_private_certificate_authority(tmp_path: pathlib.Path) -> None:
    """The server's redirect shows that a request has reached it."""
    authority = Authority(tmp_path / "authority")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.issue("localhost"))
    with http.server.HTTPServer(("127.0.0.1", 0), Redirect) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            for file, message in (("", "set SSL_CERT_FILE to its PEM file"), (authority.file, "redirects to another"),
                                  (tmp_path / "absent", "absent: not a readable file of PEM certificates")):
                done = plugin_runs.run(tmp_path, f"--mesh=https://localhost:{server.server_port}", "--mesh-or-local",
                                       SSL_CERT_FILE=str(file))
                assert done.returncode == 4 and message in done.stderr, done
        finally:
            server.shutdown()
