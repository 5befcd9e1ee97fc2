"""Describes an upload in mirror mode, where the node reproduces the Python environment of the caller. describe.py calls
describe_mirror() in place of its usual detection.

It guesses nothing and asks no tool. The packages are those of ENVIRONMENT, which `pytest --mesh` writes:

    {"wheels": [{"name": str, "version": str, "tags": [str], "digest": str|null}],
     "added": [str],                                    requirements that only Linux has
     "native": {"machine": str, "glibc": str}|null}     the needs of compiled code among the sent files

The keys that only detection needs are absent from the description, and it has two more: "is_unsuitable", which says
that the refusal is about "native", and "mirror" in its requirements, which runner/env/mirror.py reads.
"""
import json
import os
import platform
import re
from typing import Any, Dict, List, Optional, Tuple

from packaging.requirements import Requirement
from packaging.version import Version

from describe_request import Request, requested_python
from describe_listed import describe_listed
from describe_project import INPUT_ERRORS, Project, normalise
from describe_reader import ITEMS_MAX, check_rows
from describe_recipe import quote_settings
from describe_requirements import find_requirements
from describe_rows import offer_index
from describe_services import find_services
from describe_settings import nearest_files, read_settings
from describe_setup import find_migration, find_setup
from describe_simple import count_source_bytes
from describe_sources import PUBLIC_INDEX, declared_indexes
from describe_tests import find_candidates, pytest_settings
from describe_variables import list_folder

ENVIRONMENT = ".testmesh-mirror/environment.json"
# The folder of the packages that are sent as files, and not installed from wheels.
SITE = ".testmesh-mirror/site"
NAME = r"[A-Za-z0-9]([\w.-]{0,200}[A-Za-z0-9])?"


def describe_mirror(top: str, request: Request, ini_files: List[Dict[str, Any]]) -> Dict[str, Any]:
    upload, project = Project(top), Project(top, request.directory)
    project.notes.clear()  # The notes so far are about pyproject.toml and the like, which do not apply here.
    project.ini_files = ini_files
    try:
        environment = json.loads(upload.read(ENVIRONMENT) or "")
        requirements = read_packages(environment, list_folder(upload, SITE))
        unsuitable = check_native(environment.get("native"), platform.machine(), platform.libc_ver()[1])
    except INPUT_ERRORS as error:
        return {"requirements": {}, "refusal": "%s is missing or not valid: %.200r" % (ENVIRONMENT, error)}
    testmesh = read_settings(project)
    if testmesh.setup:
        project.note("testmesh.ini: the key setup runs only on the mesh")
    services = find_services(project, testmesh.services, request, requirements["text"].split())
    listed = describe_listed(top)
    candidates = listed["candidates"] if "candidates" in listed else find_candidates(upload, pytest_settings(upload))[0]
    note_other_settings(project, candidates)
    return {
        "candidates": candidates,
        "python_bytes": count_source_bytes(upload),
        "requirements": dict(requirements, rows=list_index_rows(project) if "+" in requirements["text"] else []),
        "run": {"env": {**services.env, **testmesh.env}},
        "services": services.wanted or None,
        "python": requested_python(request, None) or None,
        "setup": find_setup(project, testmesh, False),
        "migration": find_migration(project, testmesh, False),
        "settings": quote_settings(project, testmesh, False),
        "refusal": unsuitable,
        "is_unsuitable": bool(unsuitable),
        "notes": project.notes, **project.repairs,
        **listed,
    }


def require_match(pattern: str, text: str) -> str:
    if not re.fullmatch(pattern, text, re.A):
        raise ValueError(text)
    return text


def normalise_added(line: str) -> str:
    """Returns a requirement of "added" in normal form. Raises ValueError if it has a URL or a marker."""
    found = Requirement(line)
    if found.url or found.marker:
        raise ValueError(found.name)
    extras = "[%s]" % ",".join(sorted(map(normalise, found.extras))) if found.extras else ""
    return normalise(found.name) + extras + require_match(r"[\w.,*+!<=>~-]*", str(found.specifier))


def read_packages(environment: Dict[str, Any], sent_files: List[str]) -> Dict[str, Any]:
    """Returns the requirement list for the parsed ENVIRONMENT. `sent_files` are the names in SITE.

    The list is sorted and normalised, so that equal sets of packages share a cached environment. Raises one of
    INPUT_ERRORS for invalid input.
    """
    wheels: Dict[str, Tuple[List[str], Optional[str]]] = {}
    lines = set(map(normalise_added, environment.get("added", [])))
    sent = [normalise(name.partition("-")[0]) for name in sent_files if name.endswith("-info")] if lines else []
    for wheel in environment["wheels"]:
        name, digest = normalise(require_match(NAME, wheel["name"])), wheel.get("digest")
        if name in wheels:
            raise ValueError("%s is listed twice" % name)
        wheels[name] = (sorted({require_match(r"[!-~]+", tag) for tag in wheel.get("tags", [])}),
                        None if digest is None else require_match(r"[0-9a-f]{64}", digest))
        lines.add("%s==%s" % (name, Version(wheel["version"])))
    if len(lines) > ITEMS_MAX:
        raise ValueError("more than %d packages" % ITEMS_MAX)
    return {"source": "the caller's environment", "why": "its wheels are installed in the same versions",
            "text": "".join(line + "\n" for line in sorted(lines)),
            "mirror": {"wheels": dict(sorted(wheels.items())), "sent": sent}}


def check_native(needs: Optional[Dict[str, str]], machine: str, glibc: str) -> Optional[str]:
    """Returns why this node cannot load the compiled code that was sent, or None. `glibc` is "" for another C
    library."""
    if needs and needs["machine"] != machine:
        return "the compiled code that was sent is for %.40s, and the node is %s" % (needs["machine"], machine)
    if needs and Version(needs.get("glibc") or "0") > Version(glibc or "0"):
        return "the compiled code that was sent needs glibc %.40s, and the node has %s" % (
            needs["glibc"], glibc or "none")
    return None


def note_other_settings(project: Project, modules: List[str]) -> None:
    """Adds a note for each testmesh.ini in a subfolder such as backend/ that does not apply. Outside of mirror mode,
    such a file may be used even for a run from the top."""
    if nearest_files(project):
        return
    for file in project.ini_files:
        folder = os.path.dirname(file["path"])
        if any(path.startswith(folder + "/") for path in modules):
            project.note("%s applies only if pytest starts in %s or below" % (file["path"], folder))


def list_index_rows(project: Project) -> List[Dict[str, str]]:
    """Returns an "offer" row for each extra package index that the project names. Only such an index has a version like
    2.9.0+cpu, and the node uses it if its operator allows that."""
    urls = set()
    for up in project.ancestors:
        owner = Project(project.top, os.path.normpath("/%s/%s" % (project.folder, up)).strip("/"))
        rows = check_rows(find_requirements(owner).rows, [])[1]
        urls |= {row["value"].partition(" ")[0] for row in rows if row["kind"] in ("index", "offer")}
        urls |= {index["url"] for _, index in declared_indexes(owner)}
    rows = check_rows([row for url in sorted(urls) if not PUBLIC_INDEX.match(url) for row in offer_index(url)], [])[1]
    return [dict(row, place="the project's settings") for row in rows if row["kind"] == "offer"]
