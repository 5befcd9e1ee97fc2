"""Makes the packages of an upload look installed without a build: their metadata, entry points and commands.

The environment is shared and read-only. So that commands lie beside sys.executable all the same, a sandbox's first
process covers that folder with links to its former content and to the project's commands, which the job writes later.
"""
from __future__ import annotations

import os
import re
import sys
from typing import Any, Iterator

KINDS = ("run", "together", "discover", "setup")  # the jobs that may call the commands
PLACE = ".testmesh"
FORMER = "/work/.bin"  # the environment's own commands, after they were covered
# Where the upload or the build has commands, and where they can be run; relative to the project.
COMMAND_FOLDERS = {".testmesh-mirror/bin": "../.site/bin", PLACE + "/bin": PLACE + "/bin"}
COMMAND = """#!%s
import sys
from %s import %s
sys.exit(%s())
"""


def read_run(root: str) -> dict[str, Any]:
    """What the description of the project says of its runs (describe_run.py)."""
    import json

    try:
        with open(os.path.join(root, PLACE, "run.json"), encoding="utf-8") as file:
            return dict(json.load(file))
    except (OSError, ValueError, TypeError):
        return {}


def is_built(root: str) -> bool:
    return os.path.isdir(os.path.join(root, PLACE, "site"))


def list_packages(root: str, run: dict[str, Any]) -> list[dict[str, Any]]:
    return ([run["own"]] if run.get("own") and not is_built(root) else []) + list(run.get("locals", ()))


def list_scripts(packages: list[dict[str, Any]]) -> Iterator[tuple[str, str]]:
    """Yields the name and the text of each command."""
    for package in packages:
        for name, target in package["entry_points"].get("console_scripts", {}).items():
            found = re.match(r"([\w.]+)\s*:\s*(\w+)([\w.]*)", target)
            if found and re.fullmatch(r"[\w-][\w.-]{0,200}", name):
                yield name, COMMAND % (sys.executable, found[1], found[2], found[2] + found[3])


def put_metadata(root: str, run: dict[str, Any]) -> str:
    """Writes the metadata and the commands, and puts these on PATH. Returns the folder for sys.path, or ""."""
    packages = list_packages(root, run)
    site, commands = os.path.join(root, PLACE, "own"), os.path.join(root, PLACE, "own-bin")
    if not packages:
        return ""
    try:
        os.makedirs(commands, exist_ok=True)
        for package in packages:
            folder = os.path.join(site,
                                  "%s-%s.dist-info" % (re.sub(r"[^\w.]+", "_", package["name"]), package["version"]))
            os.makedirs(folder, exist_ok=True)
            with open(os.path.join(folder, "METADATA"), "w", encoding="utf-8") as file:
                file.write("Metadata-Version: 2.1\nName: %(name)s\nVersion: %(version)s\n" % package)
            with open(os.path.join(folder, "entry_points.txt"), "w", encoding="utf-8") as file:
                for group, rows in package["entry_points"].items():
                    file.write("[%s]\n%s\n" % (group, "".join("%s = %s\n" % row for row in rows.items())))
        for name, text in list_scripts(packages):
            with open(os.path.join(commands, name), "w", encoding="utf-8") as file:
                file.write(text)
            os.chmod(file.name, 0o755)
    except OSError:  # a disk limit: the project runs without
        return ""
    os.environ["PATH"] = commands + os.pathsep + os.environ.get("PATH", "")
    return site


def find_commands(root: str, final_root: str) -> dict[str, str]:
    """Returns the path that each of the project's commands will have, by name."""
    scripts = list_scripts(list_packages(root, read_run(root)))
    found = {name: os.path.join(final_root, PLACE, "own-bin", name) for name, _ in scripts}
    for source, target in COMMAND_FOLDERS.items():
        if os.path.isdir(os.path.join(root, source)):
            found.update((name, os.path.normpath(os.path.join(final_root, target, name)))
                         for name in os.listdir(os.path.join(root, source)))
    return found


def link_commands(root: str, final_root: str, confine: Any) -> None:
    """Call it in a sandbox's first process, while that may still mount. `confine` is server.Confine. The
    project will move from `root` to `final_root` (repository.py)."""
    try:
        links = find_commands(root, final_root)
    except Exception:  # An upload may have files of these names. An error here would count as the node's fault.
        return
    folder = os.path.dirname(sys.executable)
    if not links or sys.prefix == sys.base_prefix:
        return
    for name in os.listdir(folder):
        if re.fullmatch(r"python[\d.]*", name):  # Python finds its environment by the place of this link.
            links[name] = os.readlink(os.path.join(folder, name))
        else:
            links.setdefault(name, os.path.join(FORMER, name))
    confine.cover(folder, FORMER)
    for name, target in links.items():
        os.symlink(target, os.path.join(folder, name))
    confine.seal(folder)
