"""Serves the releases of the model, and pytest, as the public index would."""
from __future__ import annotations

import hashlib
import io
import re
import subprocess
import sys
import zipfile
from functools import lru_cache
from pathlib import Path
from typing import Callable

from packages import Index, metadata, tar_of, wheel_package

from .model import Release, Releases

UNUSED_LEXER = re.compile(r"pygments/lexers/(?!(__init__|_mapping|python|diff|special)\.py)")
BUILD_SYSTEM = '[build-system]\nrequires = []\nbuild-backend = "backend"\nbackend-path = ["."]\n'
BACKEND = """import os, shutil

def prepare_metadata_for_build_wheel(folder, config_settings=None):
    if "{form}" == "fails-in-metadata":
        raise SystemExit("error: tree-config is not installed")
    os.mkdir(folder + "/{stem}.dist-info")
    shutil.copy("PKG-INFO", folder + "/{stem}.dist-info/METADATA")
    return "{stem}.dist-info"

def build_wheel(folder, config_settings=None, metadata_directory=None):
    if "{form}" != "source":
        raise SystemExit("error: tree.h is not installed")
    shutil.copy("built", folder + "/{stem}-py3-none-any.whl")
    return "{stem}-py3-none-any.whl"
"""


def download_tools(folder: Path) -> dict[str, bytes]:
    """Returns the files of pytest and its dependencies. Most lexers are removed, which makes installations faster."""
    subprocess.run([sys.executable, "-m", "pip", "download", "-q", "-d", folder, "pytest"], check=True)
    files = {}
    for path in folder.glob("*.whl"):
        out = io.BytesIO()
        with zipfile.ZipFile(path) as whole, zipfile.ZipFile(out, "w") as slim:
            for name in whole.namelist():
                data = whole.read(name)
                if name.endswith(".dist-info/RECORD"):
                    data = b"".join(row for row in data.splitlines(True) if not UNUSED_LEXER.match(row.decode()))
                if name.endswith(".dist-info/METADATA"):
                    files[path.name + ".metadata"] = data
                if not UNUSED_LEXER.match(name):
                    slim.writestr(name, data)
        files[path.name] = out.getvalue()
    return files


@lru_cache(maxsize=None)
def files_of(release: Release) -> dict[str, bytes]:
    name, version, needs = release.name, f"{release.version}.0", [line.name for line in release.needs]
    module = "raise RuntimeError('a bad release')\n" if release.is_broken else (
        "".join(f"import {other}\n" for other in needs) + "def versions():\n    return {"
        + "".join(f"**{other}.versions(), " for other in needs) + f"{name!r}: {release.version}}}\n")
    wheel = wheel_package(name, version, release.needs, {f"{name}.py": module})
    stem, info = f"{name}-{version}", metadata(name, version, release.needs).encode()
    if release.form == "wheel":
        return {f"{stem}-py3-none-any.whl": wheel, f"{stem}-py3-none-any.whl.metadata": info}
    return {f"{stem}.tar.gz": tar_of(stem, {"pyproject.toml": BUILD_SYSTEM.encode(), "PKG-INFO": info, "built": wheel,
                                            "backend.py": BACKEND.format(stem=stem, form=release.form).encode()})}


class ModelIndex(Index):
    """Calls `on_request` for each request, which returns False during an outage."""

    def __init__(self, tools: dict[str, bytes], on_request: Callable[[], bool] = lambda: True) -> None:
        super().__init__()
        self.tools, self.on_request, self.is_cacheable = tools, on_request, True

    def fault(self, path: str) -> int | None:
        return super().fault(path) if self.on_request() else 503

    def publish(self, releases: Releases) -> None:
        files, yanked = dict(self.tools), set()
        for release in sorted(releases):
            files.update(files_of(release._replace(is_yanked=False)))
            yanked.update(files_of(release._replace(is_yanked=False)) if release.is_yanked else ())
        served = {f"/files/{file}": data for file, data in files.items()}
        for file in (file for file in files if not file.endswith(".metadata")):
            page = f"/simple/{file.partition('-')[0].lower().replace('_', '-')}/"
            marks = ' data-core-metadata="true"' * file.endswith(".whl") + ' data-yanked=""' * (file in yanked)
            link = f'<a href="/files/{file}#sha256={hashlib.sha256(files[file]).hexdigest()}"{marks}>{file}</a>\n'
            served[page] = served.get(page, b"<!DOCTYPE html>\n") + link.encode()
        self.files = served


def start_index(tools: dict[str, bytes]) -> Index:
    """Returns an index that has only pytest so far."""
    index = ModelIndex(tools)
    index.publish(frozenset())
    return index


def node_variables(index: Index, installer: str = "uv") -> dict[str, str | None]:
    """With these, a node has no other source of packages, so no public namesake gets installed."""
    return {"PIP_INDEX_URL": index.url, "PIP_RETRIES": "0", "TESTMESH_UV": "/no/uv" if installer == "pip" else None,
            **dict.fromkeys(["PIP_EXTRA_INDEX_URL", "PIP_FIND_LINKS", "PIP_NO_INDEX"])}
