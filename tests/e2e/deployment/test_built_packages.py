"""What `./boot.sh package` builds. Only with --full: it compiles the program twice."""

import json
import os
import pathlib
import platform
import re
import shutil
import subprocess
import sys
import tarfile
import zipfile

import container
import formats
import pytest
import zips
from node import PROGRAM, ROOT, SANITIZED, UID_BASE, environment

DIST = pathlib.Path(ROOT, "build/dist")

pytestmark = [pytest.mark.soak, pytest.mark.skipif(not shutil.which("dpkg-query"), reason="only on Debian"),
              pytest.mark.skipif(SANITIZED, reason="the suite without sanitizers builds in the same folders")]


def run(*words: object, cwd: object = None) -> str:
    done = subprocess.run(list(map(str, words)), cwd=cwd, env=environment(), stdin=subprocess.DEVNULL, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    assert done.returncode == 0, done.stdout[-4000:]
    return done.stdout


@pytest.fixture(scope="module")
def built() -> dict[str, pathlib.Path]:
    run(os.path.join(ROOT, "boot.sh"), "package")
    patterns = {"deb": "*.deb", "wheel": "*-manylinux*.whl", "pure": "*-py3-none-any.whl"}
    assert len(list(DIST.iterdir())) == len(patterns)
    return {kind: next(DIST.glob(pattern)) for kind, pattern in patterns.items()}


def test_lintian_finds_no_error(built: dict[str, pathlib.Path]) -> None:
    if not shutil.which("lintian"):
        pytest.skip("lintian is not installed")
    run("lintian", "--fail-on", "error", built["deb"])


def test_the_installed_deb_grades_the_examples(built: dict[str, pathlib.Path],
                                               tmp_path_factory: pytest.TempPathFactory) -> None:
    """With only its declared dependencies, so with pip. The container has no systemd: we run the unit's command."""
    sandbox = (f"seccomp={ROOT}/deploy/seccomp/testmesh.json", "apparmor=unconfined", "systempaths=unconfined")
    with container.fresh(tmp_path_factory, *(f"--security-opt={option}" for option in sandbox),
                         release=platform.freedesktop_os_release()["VERSION_CODENAME"]) as debian:
        debian.put(built["deb"], "/tmp/testmesh.deb")
        debian.put(pathlib.Path(ROOT, "examples"), "/srv/examples")
        debian.run("apt-get update; apt-get install -y --no-install-recommends /tmp/testmesh.deb curl;"
                   "install -d -m 0700 -o testmesh -g testmesh /var/lib/testmesh")
        (command,) = re.findall(r"^ExecStart=(.*)", debian.run("cat $(dpkg -L testmesh | grep '[.]service$')"), re.M)
        debian.start(f"cd /var/lib/testmesh; echo $$ >/tmp/pid; exec {command}", user="testmesh")
        debian.run("curl --fail --retry 8 --retry-connrefused http://127.0.0.1:5001/readyz")

        expected = json.loads(pathlib.Path(ROOT, "examples/expected.json").read_text())["projects"]
        said = debian.run(f"cd /srv/examples; testmesh run --node 127.0.0.1:5001 {' '.join(expected)} || test $? = 1",
                          user="nobody")
        assert "no sandbox" not in said, said
        for name, row in expected.items():
            assert re.search(rf"^{name} .* {row['mark']:.2f} ", said, re.M), said

        folder = tmp_path_factory.mktemp("text")
        formats.write(folder, zips.UTF16_PROJECT)
        debian.put(folder / "utf-16", "/srv/utf-16")
        said = debian.run("testmesh run --node 127.0.0.1:5001 /srv/utf-16", user="nobody")
        assert re.search(r"^utf-16 .* 20\.00 ", said, re.M), said

        debian.run("kill $(cat /tmp/pid); timeout 90 tail --pid $(cat /tmp/pid) -f /dev/null")
        debian.run("apt-get purge -y testmesh")
        assert debian.run("ls -d /etc/testmesh /var/lib/testmesh /usr/bin/testmesh 2>/dev/null || true") == ""


def test_the_programs_name_no_folder_of_this_machine(built: dict[str, pathlib.Path], tmp_path: pathlib.Path) -> None:
    """A compiler outside of /usr, such as conda-forge's, would add its folder of libraries."""
    run("dpkg-deb", "--extract", built["deb"], tmp_path)
    with zipfile.ZipFile(built["wheel"]) as wheel:
        in_wheel = wheel.extract("testmesh/bin/testmesh", tmp_path)
    paths = [re.findall(r"\(R(?:UN)?PATH\).*\[(.*)\]", run("readelf", "--dynamic", program))
             for program in (tmp_path / "usr/bin/testmesh", in_wheel)]
    assert paths == [[], ["$ORIGIN/../../testmesh.libs"]]


def test_zsh_looks_where_the_completion_is(built: dict[str, pathlib.Path]) -> None:
    folder = re.search(r" \.(\S+)/_testmesh$", run("dpkg-deb", "--contents", built["deb"]), re.M)
    assert folder and folder[1] in run("zsh", "-fc", "print -l $fpath").split()


def test_the_wheel_has_a_license_for_each_library(built: dict[str, pathlib.Path]) -> None:
    with zipfile.ZipFile(built["wheel"]) as wheel:
        files = {name.rpartition("/bundled/")[2]: wheel.read(name) for name in wheel.namelist() if "/bundled/" in name}
        libraries = re.findall(r"^testmesh\.libs/(.+)-\w{8}\.", "\n".join(wheel.namelist()), re.M)
    rows = dict(re.findall(r"^(lib.+?)\.\S*: (\S+\.txt)", files["README"].decode(), re.M))
    assert libraries and all(files[rows[library]] for library in libraries)
    recipe = pathlib.Path(ROOT, "runner/env/CMakeLists.txt").read_text()
    inside = re.findall(r"^bundle_library\(\S+ ([\w-]+)", recipe, re.M)
    assert {name + ".txt" for name in (*inside, "libarchive-dev", "prism")} <= set(files)
    assert b"GNU LESSER GENERAL PUBLIC LICENSE" in files["common-licenses/LGPL-3"]
    assert not {"libicudata", "libxml2", "libstdc++"} & set(libraries)


def test_a_library_without_a_license_stops_the_build(tmp_path: pathlib.Path) -> None:
    with zipfile.ZipFile(tmp_path / "a.whl", "w") as wheel:
        wheel.writestr("testmesh.libs/libstranger-0123abcd.so.1", "")
    done = subprocess.run([sys.executable, os.path.join(ROOT, "cmake/licenses.py"), tmp_path / "a.whl"], text=True,
                          capture_output=True, check=False)
    assert done.returncode == 1 and "the license of libstranger.so.1 is unknown" in done.stderr


def test_the_wheel_grades_a_project_in_a_tar_archive(built: dict[str, pathlib.Path], tmp_path: pathlib.Path) -> None:
    """Its libarchive is linked differently, and it bundles no converter for UTF-16. pip prefers this wheel to the pure
    one."""
    run(sys.executable, "-m", "venv", tmp_path / "venv")
    run(tmp_path / "venv/bin/pip", "install", "--quiet", "uv")
    run(tmp_path / "venv/bin/pip", "install", "--quiet", "--no-index", "--find-links", DIST, "testmesh")
    (tmp_path / "class/ana").mkdir(parents=True)
    with tarfile.open(tmp_path / "class/ana/calculator.tar.xz", "w:xz") as archive:
        archive.add(os.path.join(ROOT, "examples/calculator"), "calculator")
    said = run(tmp_path / "venv/bin/python", "-m", "testmesh", "dev", "--once", "--run", tmp_path / "class", "--",
               "--uid-base", UID_BASE)
    assert re.search(r" 13 .* 20\.00 ", said), said
    formats.write(tmp_path, zips.UTF16_PROJECT)
    said = run(tmp_path / "venv/bin/python", "-m", "testmesh", "dev", "--once", "--run", tmp_path / "utf-16", "--",
               "--uid-base", UID_BASE)
    assert re.search(r"^utf-16 .* 20\.00 ", said, re.M), said


def test_apparmor_accepts_the_profile(tmp_path: pathlib.Path) -> None:
    """The parser is only unpacked, and loads nothing: installing it would load profiles into the kernel."""
    run("apt-get", "download", "apparmor", cwd=tmp_path)
    run("dpkg-deb", "--extract", next(tmp_path.glob("*.deb")), tmp_path)
    if not (tmp_path / "etc/apparmor.d/abi/4.0").exists():
        pytest.skip("AppArmor before version 4 has no rule for user namespaces")
    program = tmp_path / 'a [b] "{c,*}" é/testmesh'
    program.parent.mkdir()
    shutil.copy(PROGRAM, program)
    (tmp_path / "profile").write_text(run(program, "doctor", "--apparmor"))
    run(next(tmp_path.glob("**/sbin/apparmor_parser")), "--skip-kernel-load", "--skip-cache", "--config-file=/dev/null",
        "--base", tmp_path / "etc/apparmor.d", tmp_path / "profile")
