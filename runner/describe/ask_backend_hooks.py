"""Calls the hooks of a build backend (PEP 517), which run the project's code.

The harness (installer.py) loads this module to build a project. To read only the metadata, ask_backend.py runs it in a
process of its own:

    python -c SOURCE BACKEND [PATH…]      prints the answer that ask_backend.py describes
"""
import importlib
import importlib.metadata
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import zipfile
from pathlib import Path
from typing import Any, Dict, List, Sequence

# An upload has no history, so the tools that would ask git for the project's version are given this one.
VERSION = "0.1.dev0"
VERSION_VARIABLES = ("SETUPTOOLS_SCM_PRETEND_VERSION", "PDM_BUILD_SCM_VERSION", "PBR_VERSION",
                     "POETRY_DYNAMIC_VERSIONING_BYPASS", "UV_DYNAMIC_VERSIONING_BYPASS")
MISSING_MAX = 100


def name_version(root: str, version: str = "", tag: str = "") -> None:
    """Supplies a version to build tools that would take it from git. Changes the environment variables and the job's
    copy of the project."""
    version = version or VERSION
    if not tag and os.path.exists(os.path.join(root, "PKG-INFO")):
        return  # An sdist has its version in PKG-INFO.
    for name in VERSION_VARIABLES:
        os.environ.setdefault(name, version)
    path = Path(root, "pyproject.toml")
    text = path.read_bytes() if path.exists() else b""
    if b"versioningit" in text and b"default-version" not in text:  # this tool has a setting in place of a variable
        path.write_bytes(re.sub(rb"(?m)^(\[tool\.versioningit\])", rb'\1\ndefault-version = "%s"' % version.encode(),
                                text))
    if tag:
        commit_with_tag(root, tag)


def commit_with_tag(root: str, tag: str) -> None:
    """Creates a git repository with one tagged commit, for tools such as Versioneer that read no variable. The tests do
    not get this repository."""
    git = ["git", "-c", "user.name=testmesh", "-c", "user.email=testmesh@localhost", "-c", "gc.auto=0"]
    try:
        for arguments in (["init"], ["add", "--all"], ["commit", "-m", tag], ["tag", "-m", tag, tag]):
            subprocess.run(git + arguments, cwd=root, capture_output=True, check=True)
    except (OSError, subprocess.CalledProcessError):  # The node lacks git, or the job lacks disk space.
        shutil.rmtree(os.path.join(root, ".git"), ignore_errors=True)


def load_hooks(root: str, backend: str, paths: Sequence[str]) -> Any:
    """Imports and returns the backend, which is named as "module" or "module:object". `paths` is its backend-path."""
    sys.argv[:] = ["setup.py"]
    sys.path[:0] = [os.path.join(root, path) for path in paths]
    module, _, attributes = backend.partition(":")
    hooks = importlib.import_module(module)
    for name in filter(None, attributes.split(".")):
        hooks = getattr(hooks, name)
    return hooks


def find_missing(hooks: Any, kind: str) -> List[str]:
    """Returns the packages that the backend needs and that are not installed. `kind` is "wheel" or "editable"."""
    wanted: List[str] = getattr(hooks, "get_requires_for_build_" + kind, lambda settings: [])(None)
    return [text for text in wanted if not is_installed(text)][:MISSING_MAX]


def is_installed(text: str) -> bool:
    """Whether the requirement `text` is installed in any version, or is excluded by its marker."""
    from packaging.requirements import Requirement  # Every environment has it, as a dependency of pytest.

    requirement = Requirement(text)
    if requirement.marker and not requirement.marker.evaluate({"extra": ""}):
        return True
    try:
        importlib.metadata.distribution(requirement.name)
        return True
    except importlib.metadata.PackageNotFoundError:
        return False


def read_metadata(hooks: Any, folder: str) -> Dict[str, str]:
    """Returns the headers of METADATA and the text of entry_points.txt, using the scratch `folder`. A backend without
    the optional metadata hook has to build a whole wheel."""
    if hasattr(hooks, "prepare_metadata_for_build_wheel"):
        info: Any = Path(folder, hooks.prepare_metadata_for_build_wheel(folder, None))
    else:
        wheel = zipfile.Path(os.path.join(folder, hooks.build_wheel(folder, None, None)))
        info = next(path for path in wheel.iterdir() if path.name.endswith(".dist-info"))
    files = importlib.metadata.PathDistribution(info)
    return {"METADATA": (files.read_text("METADATA") or "").partition("\n\n")[0],
            "entry_points.txt": files.read_text("entry_points.txt") or ""}


def main(backend: str, *paths: str) -> None:
    with os.fdopen(os.dup(1), "w") as out, tempfile.TemporaryDirectory() as folder:
        os.dup2(2, 1)
        hooks = load_hooks(os.getcwd(), backend, paths)
        missing = find_missing(hooks, "wheel")
        json.dump({"requires": missing} if missing else {"files": read_metadata(hooks, folder)}, out)


if __name__ == "__main__":
    main(*sys.argv[1:])
