"""Gets the metadata that a project computes at build time, from an sdist's PKG-INFO or from the build backend.

describe.py calls find_metadata() before it reads the requirements. The result is `project.metadata`. Besides the name,
it has only the parts that cannot be read from the project's settings:

    {"name": str, "version": str,
     "requires": {extra: [str]},                the extra "" has the dependencies
     "entry_points": {group: {name: str}}}
"""
import os
import re
from typing import Any, Dict, List, Optional, Set

from describe_build import read_build_system
from describe_computed import ENTRY_POINTS, PARTS, REQUIREMENTS, VERSION, find_computed
from describe_locks import reduce_marker
from describe_project import INPUT_ERRORS, LINES_MAX, Project, normalise, strings, table
from describe_questions import Answer, ask_tool
from describe_run import find_metadata_folder, stated_version

UNKNOWN_VERSION = "0+unknown"  # the version that Versioneer gives without git
EXTRA = re.compile(r"""\bextra\s*==\s*["']([^"']+)""")


def find_metadata(project: Project, may_ask: bool) -> None:
    """Sets `project.metadata`. Call it before the project's dependencies are read. Without `may_ask`, the build backend
    is not consulted."""
    computed = find_computed(project)
    if find_metadata_folder(project):  # The tests read these two parts from the existing .egg-info or .dist-info.
        computed -= {VERSION, ENTRY_POINTS}
    if computed and project.exists("PKG-INFO"):
        computed -= read_sdist(project, computed)
    if computed and may_ask:
        read_backend(project, computed)
    project.records.clear()  # The metadata overrides the settings.
    if "requires" in project.metadata:
        outdated = [project.explain_computed("install_requires"), project.explain_computed("extras_require")]
        project.notes[:] = [note for note in project.notes if note not in outdated]


def read_sdist(project: Project, computed: Set[str]) -> Set[str]:
    """Stores the `computed` parts that PKG-INFO states, and returns their names.

    Before metadata version 2.2, a PKG-INFO may omit the requirements; setuptools then has them in the .egg-info folder.
    """
    text, folder = project.read("PKG-INFO") or "", find_metadata_folder(project)
    may_omit_requires = re.search(r"(?im)^(Metadata-Version: (1\.|2\.[01]$)|Dynamic: requires-dist)", text)
    has_requirements = folder or "\nRequires-Dist:" in text or not may_omit_requires
    stated = computed & ({VERSION, REQUIREMENTS} if has_requirements else {VERSION})
    files = {"METADATA": text, "requires.txt": folder and project.read(os.path.join(folder, "requires.txt"))}
    return stated if store_metadata(project, files, stated) else set()


def read_backend(project: Project, computed: Set[str]) -> None:
    """Stores the `computed` parts from the backend's answer, or adds a note if the backend has failed."""
    names = [part for part in PARTS if part in computed]
    purpose = "the project's " + " and ".join(filter(None, (", ".join(names[:-1]), names[-1])))
    answer = ask_backend(project, purpose)
    # The backend has not run yet. Empty requirements suppress the advice to list them in a file, since `testmesh
    # inspect` shows the open question instead.
    if answer is None:
        if REQUIREMENTS in computed:
            project.metadata["requires"] = {}
    elif not store_metadata(project, table(answer, "files"), computed):
        is_zero = VERSION in computed and not stated_version(project)
        project.note("the build backend did not give %s%s: %s" % (
            purpose, ", so the version is 0" if is_zero else "", answer.get("error", "its answer is invalid")))
    elif VERSION in computed and (answer.get("is_version_made_up") or project.metadata["version"] == UNKNOWN_VERSION):
        project.note("the project's version comes from its git history, which the tests do not get; %s is used"
                     % project.metadata["version"])


def ask_backend(project: Project, purpose: str) -> Optional[Answer]:
    """Returns the backend's answer, or None while it is pending. If the backend demands more packages, the question is
    repeated once with them."""
    packages, backend, path = read_build_system(project)
    arguments = {"backend": backend, "path": path, **project.tag}
    answer = ask_tool(project, "backend", purpose, packages, arguments)
    more = strings(table(answer).get("requires"))
    return ask_tool(project, "backend", purpose, packages + more, arguments) if more else answer


def store_metadata(project: Project, files: Dict[str, Any], parts: Set[str]) -> bool:
    """Parses metadata and stores its `parts` in `project.metadata`. `files` maps names such as "METADATA" to their
    texts. Returns False if they are invalid."""
    from importlib.metadata import Distribution  # Importing it takes longer than describing most projects.

    class InMemoryDistribution(Distribution):
        def read_text(self, filename: str) -> Optional[str]:
            return files.get(filename)

        def locate_file(self, path: Any) -> Any:
            raise FileNotFoundError(path)

    try:
        texts = InMemoryDistribution()
        found: Dict[str, Any] = {"name": texts.metadata["Name"]}
        if not re.fullmatch(r"\w[\w.-]{0,99} \d[\w.!+-]{0,99}", found["name"] + " " + texts.version, re.A):
            return False
        if VERSION in parts:
            found["version"] = texts.version
        if REQUIREMENTS in parts:
            found["requires"] = split_by_extra(texts.requires or [], texts.metadata.get_all("Provides-Extra") or [])
        if ENTRY_POINTS in parts:
            for point in texts.entry_points:
                found.setdefault("entry_points", {}).setdefault(point.group, {})[point.name] = point.value
    except INPUT_ERRORS:
        return False
    project.metadata.update(found)
    return True


def split_by_extra(lines: List[str], extras: List[str]) -> Dict[str, List[str]]:
    """Groups Requires-Dist lines by the extra in their markers, and removes that condition. The key "" has the lines
    that need no extra."""
    found: Dict[str, List[str]] = {normalise(extra): [] for extra in ["", *extras]}
    for line in lines[:LINES_MAX]:
        text, _, marker = " ".join(line.split()).partition(";")
        for extra in ["", *map(normalise, dict.fromkeys(EXTRA.findall(marker)))]:
            rest = reduce_marker(marker.strip(), {"extra": {extra}})
            if rest:
                found.setdefault(extra, []).append(text.strip() + ("" if rest is True else " ; %s" % rest))
    return found
