"""Prepares advice for the user who sent a project.

When a test fails to import a module, the harness suggests the option that would install it. describe.py stores the
table for that as run["advice"]:

    {"options": {module: "--group NAME" or "--extra NAME"},     modules in lower case
     "is_url": bool,                                            the sender cannot change a file
     "hides_frames": true}                                      of libraries, in an error at start-up
"""
from typing import Any, Dict, List, Sequence, Set, Tuple

from describe_request import Request, extras_of, groups_of
from describe_developers import EXTRA_MODULES, modules_of
from describe_local import find_local_packages
from describe_project import Project
from describe_rows import Row, package_names
from describe_tox_packages import read_active


def find_advice(project: Project, request: Request, installed: Sequence[Row], python: str) -> Dict[str, Any]:
    """Maps modules to the --group or --extra option that would install them under the Python version `python`.

    The requirements `installed` need no option. If several groups have a package, the smallest wins.
    """
    release = ".".join(((python or "3").split(".") + ["0", "0"])[:3])
    note_count = len(project.notes)
    offers: List[Tuple[str, Set[str]]] = [
        ("%s %s" % (flag, name), package_names(read_active(rows, release)))
        for owner in [project] + [part.inner for part in find_local_packages(project)]
        for flag, find in (("--group", groups_of), ("--extra", extras_of)) for name, rows in find(owner).items()]
    del project.notes[note_count:]  # These lists are not installed, so their flaws do not matter.
    listed = package_names(read_active(installed, release)) if offers else set()
    direct: Dict[str, str] = {}
    indirect: Dict[str, str] = {}
    for option, packages in sorted(offers, key=lambda offer: -len(offer[1])):
        for name in sorted(packages - listed):
            direct.update(dict.fromkeys(sorted(modules_of(name)), option))
            indirect.update(dict.fromkeys(EXTRA_MODULES.get(name, "").split(), option))
    return {"options": {**indirect, **direct}, "is_url": request.is_url, "hides_frames": True}
