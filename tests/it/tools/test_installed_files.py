"""What `cmake --install` puts where, and the Python package that starts the program."""

import os
import pathlib
import subprocess
import sys

import pytest

ROOT = pathlib.Path(__file__).parents[3]
BUILD = pathlib.Path(os.environ.get("TESTMESH_BIN") or ROOT / "build/release/testmesh").parent
FILES = ["bin/testmesh", "share/man/man1/testmesh.1", "share/bash-completion/completions/testmesh",
         "share/zsh/site-functions/_testmesh", "share/fish/vendor_completions.d/testmesh.fish",
         "lib/systemd/system/testmesh.service", "etc/testmesh/testmesh.conf", "share/doc/testmesh/copyright",
         "share/testmesh/nginx/render.sh", "share/testmesh/nginx/front.conf.in"]


def run(*words: str, **env: str) -> str:
    return subprocess.run(words, env={**os.environ, **env}, stdout=subprocess.PIPE, check=True, text=True).stdout


@pytest.fixture(scope="module")
def installed(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """Below a folder that stands for /."""
    root = tmp_path_factory.mktemp("root")
    run("cmake", "--install", str(BUILD), DESTDIR=str(root))
    return root / "usr/local"


def test_all_is_there_and_nothing_else(installed: pathlib.Path) -> None:
    there = {str(path.relative_to(installed)) for path in installed.rglob("*") if path.is_file()}
    assert there == set(FILES)
    assert run(str(installed / "bin/testmesh"), "version").startswith("testmesh ")
    assert ".SH COMMANDS" in (installed / "share/man/man1/testmesh.1").read_text()


def test_the_service_starts_what_was_installed(installed: pathlib.Path) -> None:
    unit = (installed / "lib/systemd/system/testmesh.service").read_text()
    assert "_folder@" not in unit
    line = next(line for line in unit.splitlines() if line.startswith("ExecStart="))
    assert line.startswith("ExecStart=/usr/local/bin/testmesh node --config /usr/local/etc/testmesh/testmesh.conf ")


def test_a_prefix_holds_all_files(tmp_path: pathlib.Path) -> None:
    run("cmake", "--install", str(BUILD), "--prefix", "/opt/mesh", DESTDIR=str(tmp_path))
    there = {str(path.relative_to(tmp_path)) for path in tmp_path.rglob("*") if path.is_file()}
    assert there == {"opt/mesh/" + name for name in FILES}
    unit = (tmp_path / "opt/mesh/lib/systemd/system/testmesh.service").read_text()
    assert "\nExecStart=/opt/mesh/bin/testmesh node --config /opt/mesh/etc/testmesh/testmesh.conf " in unit


def test_the_settings_of_the_service_are_understood(installed: pathlib.Path, tmp_path: pathlib.Path) -> None:
    """With every line of them in use; the first wrong one would end it with 4."""
    settings = (installed / "etc/testmesh/testmesh.conf").read_text().replace("# ", "", 100).splitlines()
    config = tmp_path / "testmesh.conf"
    config.write_text("\n".join(line for line in settings if " = " in line) + "\nslots = none\n")
    done = subprocess.run([installed / "bin/testmesh", "node", "--config", str(config)], stderr=subprocess.PIPE,
                          text=True, check=False)
    assert done.returncode == 4 and "slots = none: not a whole number" in done.stderr, done.stderr


def test_the_python_package_starts_its_program(installed: pathlib.Path, tmp_path: pathlib.Path) -> None:
    package = tmp_path / "testmesh"
    (package / "bin").mkdir(parents=True)
    for name in ("__init__.py", "__main__.py"):
        (package / name).write_bytes((ROOT / "python/testmesh" / name).read_bytes())
    (package / "bin/testmesh").symlink_to(installed / "bin/testmesh")
    assert run(sys.executable, "-m", "testmesh", "version", PYTHONPATH=str(tmp_path)).startswith("testmesh ")
