"""A package index that fails never lowers a mark, with uv and with pip."""

import itertools
import os
import pathlib
import shutil
import ssl
import subprocess
import sys
from typing import Dict, Tuple

import pytest
import zips
from authority import Authority
from course import STAFF, Course, token_options
from node import FULL, Node
from packages import Index

pytestmark = pytest.mark.ci

UV = os.environ.get("TESTMESH_UV") or shutil.which("uv")
PATH = "/usr/bin:/bin"
INSTALLERS = {name: {"PATH": PATH, "TESTMESH_UV": uv} for name, uv in (("pip", "/nonexistent/uv"), ("uv", UV)) if uv}
PIP_WITH_FULL = [*INSTALLERS.keys() - {"pip"}, pytest.param("pip", marks=pytest.mark.soak)]
SILENCE = 0
RESULTS_S = 1800 if FULL else 300

Projects = Dict[str, Tuple[str, str]]  # name, which the test imports: requirements, expected result


@pytest.fixture(scope="module")
def wheels(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    folder = tmp_path_factory.mktemp("wheels")
    folder.chmod(0o755)
    subprocess.run([shutil.which("python3", path=PATH) or sys.executable, "-m", "pip", "download", "-q", "-d",
                    str(folder), "pytest"], check=True)
    return folder


def page(name: str) -> str:
    return f"/simple/{name}/"


def file(name: str) -> str:
    return f"/files/{name}-1.0-py3-none-any.whl"


def fill(main: Index, extra: Index) -> Projects:
    projects = {"gone": ("gone", "left out")}

    def add(name: str, index: Index, path: str, status: int, times: int = 0, also: str = "") -> None:
        main.add_wheel(name)
        index.faults[path] = itertools.repeat(status, times) if times else itertools.repeat(status)
        projects[name] = (also + name, "passed" if times else "no mark")

    add("once", main, page("once"), 503, times=1, also="gone\n")
    add("denied", main, page("denied"), 403)
    add("locked", extra, page("locked"), 403)  # It has a password, so that does not mean "not found".
    add("broken", main, file("broken"), 500)
    main.add_wheel("older")  # an installer could avoid the error with this version
    main.add_wheel("older", "2.0", requires=["denied"])
    projects["older"] = ("older", "no mark")
    extra.add_wheel("newer", "0.5")  # the same for a file
    extra.add_wheel("newer")
    extra.faults[file("newer")] = extra.faults[file("newer") + ".metadata"] = itertools.repeat(403)
    projects["newer"] = ("newer", "no mark")
    main.add("built", build_requires=["denied"])
    projects["built"] = ("built", "no mark")
    for status in (401, 403, 429, 500, 502, SILENCE) if FULL else ():
        add(f"page{status}", main, page(f"page{status}"), status)
        add(f"file{status}", main, file(f"file{status}"), status)
        add(f"healed{status}", main, page(f"healed{status}"), status, times=3)
        add(f"extra{status}", extra, page(f"extra{status}"), status)
    return projects


def results(node: Node, projects: Projects) -> Dict[str, str]:
    files = {}
    for name, (requirements, _) in projects.items():
        files.update(zips.project(name, test_it=f"def test_it():\n    import {name}\n"))
        files[f"{name}/requirements.txt"] = requirements + "\n"
    found = {}
    id = node.submit(zips.of_files(files))
    for name, row in node.wait_done(id, RESULTS_S)["projects"].items():
        if row["passed"] == 1:
            found[name] = "passed"
        elif row["blame"] == "cluster" and "the package index failed in 3 tries" in str(row):
            found[name] = "no mark"
            assert b"<error " in node.get(f"/evaluation/{id}/junit.xml?project={name}").body
        else:
            found[name] = "left out" if f"{name} is left out" in str(row["notes"]) else str(row)
    return found


def check(installer: str, folder: pathlib.Path, wheels: pathlib.Path) -> None:
    with Index() as main, Index() as extra, Index() as bucket:
        projects = fill(main, extra)
        bucket.absent = 403
        env = {**INSTALLERS[installer], "PIP_INDEX_URL": main.url, "PIP_FIND_LINKS": str(wheels), "PIP_RETRIES": "0",
               "PIP_EXTRA_INDEX_URL": bucket.url + " " + extra.url.replace("://", "://me:secret77@"),
               "PIP_DEFAULT_TIMEOUT": "3" if FULL else "60"}  # only then an index is silent
        if installer == "pip":  # A node with pip refuses further indexes.
            del env["PIP_EXTRA_INDEX_URL"]
            projects = {key: row for key, row in projects.items() if not key.startswith(("locked", "newer", "extra"))}
        with Node(folder, env=env, is_warm=True) as node:
            assert f"installer  {installer}" in pathlib.Path(node.log).read_text()
            assert results(node, projects) == {name: result for name, (_, result) in projects.items()}, installer
            main.faults.clear()
            assert results(node, {"denied": projects["denied"]}) == {"denied": "passed"}, installer


@pytest.mark.parametrize("installer", PIP_WITH_FULL)
def test_an_index_error_gives_full_marks_or_no_mark(tmp_path: pathlib.Path, wheels: pathlib.Path,
                                                    installer: str) -> None:
    check(installer, tmp_path, wheels)


PHRASE = "Request failed after 3 attempts: no model file"
STRICT = ("options", None, None, b'{"strict_requirements": true}')


@pytest.mark.soak
@pytest.mark.parametrize("installer", PIP_WITH_FULL)
def test_the_index_decides_whether_a_build_script_met_an_index_error(tmp_path: pathlib.Path, wheels: pathlib.Path,
                                                                     installer: str) -> None:
    def needing(name: str) -> bytes:
        return zips.of_files({"a/test_it.py": "def test_it(): pass", "a/requirements.txt": name})

    with Index() as main:
        main.add("noisy", f"print('No module named pip')\nraise SystemExit({PHRASE!r})")
        main.add("unlucky", f"import urllib.request\ntry: urllib.request.urlopen('{main.url}outage/')\n"
                            f"finally: raise SystemExit({PHRASE!r})")
        before = itertools.takewhile(lambda _: "outage" not in str(main.asked), itertools.repeat(404))
        main.faults[page("pytest")] = itertools.chain(before, [403])
        env = {**INSTALLERS[installer], "PIP_INDEX_URL": main.url, "PIP_FIND_LINKS": str(wheels), "PIP_RETRIES": "0"}
        with Node(tmp_path, env=env) as node:
            row = node.wait_done(node.submit(needing("noisy")), RESULTS_S)["projects"]["a"]
            assert (row["passed"], row["notes"]) == (1, [
                    f"noisy is left out: noisy cannot be built here: {PHRASE}; another Python may have a wheel "
                    "(--python)"])
            assert "env_index_error" not in pathlib.Path(node.log).read_text()
            row = node.wait_done(node.submit(needing("unlucky"), fields=[STRICT]), RESULTS_S)["projects"]["a"]
            assert pathlib.Path(node.log).read_text().count("env_index_error") == 1
            assert row["blame"] == "project" and "a build failed: " + PHRASE in row["message"], row


@pytest.mark.soak
@pytest.mark.parametrize("installer", INSTALLERS)
def test_a_silent_index_does_not_use_up_the_time_of_a_project(tmp_path: pathlib.Path, installer: str) -> None:
    with Index() as main:
        main.faults[page("pytest")] = itertools.repeat(SILENCE)
        env = {**INSTALLERS[installer], "PIP_INDEX_URL": main.url, "PIP_DEFAULT_TIMEOUT": "180"}
        with Node(tmp_path, "--env-timeout", "40s", env=env) as node:  # pip needs seconds to start on a busy machine
            files = zips.project("a", test_it="def test_it():\n    pass\n")
            row = node.wait_done(node.submit(zips.of_files(files)))["projects"]["a"]
            assert (row["outcome"], row["blame"]) == ("setup_failed", "cluster"), row


@pytest.mark.soak
def test_a_hand_in_runs_again_after_a_fault_and_keeps_its_time(tmp_path: pathlib.Path, wheels: pathlib.Path) -> None:
    with Index() as main:
        main.add_wheel("helper")
        main.faults[page("helper")] = itertools.repeat(403)
        env = {**INSTALLERS["uv" if UV else "pip"], "PIP_INDEX_URL": main.url, "PIP_FIND_LINKS": str(wheels)}
        with Node(tmp_path, *token_options(tmp_path), env=env) as node:
            course = Course.create(node, STAFF, {"test_it.py": "def test_it(): import calc\n"}, "Ana\n", attempts=1)
            receipt = course.hand_in("Ana", {"calc.py": "import helper\n", "requirements.txt": "helper\n"})
            first = course.get(f"/evaluation/{receipt['evaluation']}?wait=180")["projects"]["Ana"]
            assert (first["nota"], first["blame"]) == (None, "cluster"), first
            assert (course.read()["pending"], course.students()["Ana"]["mark"]) == (1, None)
            course.change(deadline=receipt["received_at"])  # whatever arrives later is refused
            main.faults.clear()
            assert course.wait_marked() == {"Ana": 20}
            (attempt,) = course.get("/attempts", "Ana")["history"]
            assert attempt["evaluation"] != receipt["evaluation"] and attempt["late_days"] == 0
            assert (attempt["received_at"], attempt["hash"]) == (receipt["received_at"], receipt["hash"])


@pytest.mark.soak
@pytest.mark.parametrize("installer", INSTALLERS)
def test_a_private_authority_adds_to_those_of_the_machine(tmp_path: pathlib.Path, installer: str) -> None:
    """pytest comes from the machine's usual index, and meshprivate from a private one."""
    authority = Authority(tmp_path / "authority")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*authority.issue("localhost"))
    with Index(tls=tls) as private:
        private.add_wheel("meshprivate")
        env = {**INSTALLERS[installer], "SSL_CERT_FILE": str(authority.file), "PIP_EXTRA_INDEX_URL": private.url,
               "PIP_NO_INDEX": "0", "UV_INDEX": private.url,
               **dict.fromkeys(["SSL_CERT_DIR", "PIP_CERT", "REQUESTS_CA_BUNDLE", "PIP_FIND_LINKS"])}
        if installer == "pip":  # With it, a node refuses an extra index.
            env |= {"PIP_EXTRA_INDEX_URL": None, "PIP_FIND_LINKS": private.url + "meshprivate/"}
        with Node(tmp_path / "node", env=env) as node:
            assert "UV_INDEX: use PIP_EXTRA_INDEX_URL" in pathlib.Path(node.log).read_text()
            assert results(node, {"meshprivate": ("meshprivate==1.0", "")}) == {"meshprivate": "passed"}
