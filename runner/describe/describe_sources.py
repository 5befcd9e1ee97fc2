"""Applies the package sources in the settings of uv, Poetry, PDM and Pipenv to requirements.

A package from git, a URL, a folder or another index must not be replaced silently by an unrelated package of that name
on the node's index. So `name @ location` takes its place, or its row is bound to the index. describe_reader.py passes
such rows to the node, which allows or refuses them.
"""
import os
import re
from dataclasses import replace
from typing import Any, Dict, List, Tuple

from packaging.markers import Marker

from describe_project import INPUT_ERRORS, Project, find_workspace, normalise, read_once, table
from describe_reader import ALSO_PUBLIC
from describe_rows import Row, join_marker, offer_index, parse_items

PUBLIC_INDEX = re.compile(r"https?://pypi\.(python\.)?org(/|$)")


def tables(value: object) -> List[Dict[str, Any]]:
    """Returns the dictionaries in `value`, which may be one dictionary or a list."""
    return [item for item in (value if isinstance(value, list) else [value]) if isinstance(item, dict)]


@read_once
def read_pipfile(project: Project) -> Dict[str, Any]:
    return table(project.toml("Pipfile") if project.exists("Pipfile") else None)


@read_once
def uv_settings(project: Project) -> Dict[str, Any]:
    """Returns [tool.uv] together with uv.toml, and with the settings of a workspace above a linked folder."""
    up = find_workspace(project)
    inherited = uv_settings(project.enter(up)) if up else {}
    own = table(project.pyproject, "tool", "uv")
    file = table(project.toml("uv.toml")) if project.is_primary else {}
    sources = {name: dict(source, path=up + str(source["path"])) if "path" in table(source) else source
               for name, source in table(inherited, "sources").items()}
    return {**inherited, **own, **file, "sources": {**sources, **table(own, "sources")},
            "index": [index for each in (file, own, inherited) for index in tables(each.get("index"))]}


def declared_indexes(project: Project) -> List[Tuple[str, Dict[str, Any]]]:
    """Returns (name of the setting, table) for each package index that the project declares."""
    tool = table(project.pyproject, "tool")
    uv = uv_settings(project)
    urls = [uv.get("index-url")] + (uv["extra-index-url"] if isinstance(uv.get("extra-index-url"), list) else [])
    places = (("uv.toml" if project.exists("uv.toml") else "[tool.uv.index]",
               tables(uv.get("index")) + [{"url": url} for url in urls]),
              ("[tool.poetry.source]", table(tool, "poetry").get("source")),
              ("[tool.pdm.source]", table(tool, "pdm").get("source")),
              ("Pipfile [source]", read_pipfile(project).get("source")))
    return [(place, index) for place, found in places for index in tables(found)
            if isinstance(index.get("url"), str) and re.fullmatch(r"\S+", index["url"])]


def general_indexes(project: Project) -> List[Tuple[str, str]]:
    """Returns (name of the setting, URL) for each extra index that is searched for all packages."""
    return [(place, index["url"]) for place, index in declared_indexes(project)
            if not PUBLIC_INDEX.match(index["url"]) and index.get("explicit") is not True
            and index.get("priority") != "explicit"]


def bind_to_index(project: Project, row: Row, name: object) -> List[Row]:
    """Returns the rows for a requirement that must come from the index called `name`."""
    for at, (place, index) in enumerate(declared_indexes(project)):
        is_main = at == 0 and place.startswith("Pipfile")  # Pipenv binds every package to its first source
        if str(index.get("name")).lower() == str(name).lower() and not is_main and not PUBLIC_INDEX.match(index["url"]):
            for offer in offer_index(index["url"]):
                return [row, offer] if offer.index.startswith(ALSO_PUBLIC) else [replace(row, index=offer.index)]
            break
    return [row]


def apply_source(project: Project, row: Row, source: Dict[str, Any]) -> List[Row]:
    """Returns the rows for a requirement whose `source` is a table such as {git = "…"} or {index = "…"}."""
    texts = {key: value for key, value in source.items() if isinstance(value, str)}
    place = texts.get("url") or texts.get("file")
    if "git" in texts:
        reference = next(("@" + texts[key] for key in ("rev", "tag", "branch", "ref") if key in texts), "")
        place = re.sub(r"^(git\+)?", "git+", texts["git"]) + reference
    elif "path" in texts:
        place = os.path.normpath(texts["path"])
        if place == ".":
            return []
        place = place if place.startswith(("../", "/")) else "./" + place
    if place and row.name:
        return parse_items([join_marker("%s @ %s" % (row.head, place), row.marker_text)])
    index = texts.get("index") or texts.get("source")
    return bind_to_index(project, row, index) if index else [row]


def is_applicable(source: Dict[str, Any]) -> bool:
    """Whether a source table applies to this machine when no extra is selected."""
    try:
        marker = source.get("marker") or source.get("markers")
        return "extra" not in source and (not marker or Marker(marker).evaluate({"extra": ""})) and \
            "linux" in source.get("platform", "linux")
    except INPUT_ERRORS:
        return False


def with_sources(project: Project, rows: List[Row]) -> List[Row]:
    """Returns the requirements with the sources that [tool.uv.sources] and Poetry's dependencies give them."""
    poetry = table(project.pyproject, "tool", "poetry", "dependencies")
    sources = {normalise(name): value for found in (poetry, uv_settings(project)["sources"])
               for name, value in found.items()}
    return [new for row in rows for new in
            apply_source(project, row, next(filter(is_applicable, tables(sources.get(row.name))), {}))]
