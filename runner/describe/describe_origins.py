"""Says which packages of a list do not come from the node's index, so that none is replaced in silence.

Only the node knows which indexes it may use. So this module adds facts to the lists in plain form, and
runner/env/list_policy.c decides.
"""
import json
import re
from dataclasses import replace
from typing import Dict, Iterator, List, NamedTuple, Set

from describe_full import DJANGO_SOURCES
from describe_locks import valid_packages
from describe_project import INPUT_ERRORS, Project, abbreviate_list, normalise, read_once, strings, table
from describe_reader import ALSO_PUBLIC, Rejection, mask_credentials, write_row
from describe_requirements import ORIGINS, PackageList
from describe_rows import ALLOW_HINT, INDEX_OPTIONS, LINK_OPTIONS, Row, Rows, join_marker, parse_row
from describe_sources import PUBLIC_INDEX, declared_indexes, general_indexes, tables

TORCH_BUILD = re.compile(r"==[\w.!]+\+(cpu|cu\d|rocm|xpu)")  # as in runner/env/list_policy.c
TORCH_URL = re.compile(r"https?://download(?:-r2)?\.pytorch\.org/[^\s\"']*")
TORCH_WHEEL = re.compile(r"[^/]*//[^/]*/whl/(?:\S+/)?(\w+)-([\d.]+)(?:(?:%2B|\+)([\w.]+))?-\S+\.whl")
SHA256 = re.compile(r"sha256:[0-9a-f]{64}")
# Any address that is not the public index's, or an escape that could hide one.
MAY_HAVE_INDEX = re.compile(r"://(?!pypi\.org/|files\.pythonhosted\.org/packages/)|\\[uUx\s]")
NO_HASH = "sha256:" + "0" * 64  # No file matches it.
FOR_PUBLISHING = re.compile(r"https://(test|upload)\.pypi\.org/")
RUST_BACKEND = re.compile(r"maturin|setuptools[-_]rust")


class Locked(NamedTuple):
    lock: str
    name: str
    url: object  # of its index, unchecked
    hashes: List[str]


def read_toml_locks(project: Project) -> Iterator[Locked]:
    for lock, path in ("uv.lock", project.uv_lock()), ("pylock.toml", "pylock.toml"), ("poetry.lock", "poetry.lock"):
        if not path or not MAY_HAVE_INDEX.search(project.read(path) or ""):  # Parsing a lock takes long.
            continue
        parsed = table(project.toml(path))
        for package in valid_packages(parsed.get("package") or parsed.get("packages")):
            source = table(package, "source")
            files = [file for key in ("sdist", "wheels", "files") for file in tables(package.get(key))]
            yield Locked(lock, normalise(package["name"]),
                         source.get("url") if source.get("type") == "legacy" else
                         source.get("registry") or package.get("index"),
                         [str(file.get("hash") or "sha256:%s" % table(file, "hashes").get("sha256")) for file in files])


def read_pipfile_lock(project: Project) -> Iterator[Locked]:
    try:
        lock = json.loads(project.read("Pipfile.lock") or "{}")
    except INPUT_ERRORS:
        return
    urls = {str(source.get("name")): source.get("url") for source in tables(table(lock, "_meta").get("sources"))}
    first = next(iter(urls), None)
    for name, value in {**table(lock, "develop"), **table(lock, "default")}.items():
        yield Locked("Pipfile.lock", normalise(name), urls.get(str(table(value).get("index", first))),
                     strings(table(value).get("hashes")))


def read_pdm_lock(project: Project) -> Iterator[Locked]:
    """This lock does not say where a package is from, so each may be from the project's first index."""
    urls = [url for place, url in general_indexes(project) if "pdm" in place and not is_dispensable(project, url)]
    lock = table(project.toml("pdm.lock")) if urls and project.exists("pdm.lock") else {}
    for package in valid_packages(lock.get("package")):
        yield Locked("pdm.lock", normalise(package["name"]), urls[0],
                     [str(file.get("hash")) for file in tables(package.get("files"))])


@read_once
def read_bound(project: Project) -> List[Locked]:
    """Returns the packages that a lock takes from another index than the public one."""
    return [package for package in (*read_toml_locks(project), *read_pipfile_lock(project), *read_pdm_lock(project))
            if isinstance(package.url, str) and re.fullmatch(r"https?://\S+", package.url)
            and not PUBLIC_INDEX.match(package.url)]


def bind_to_lock(project: Project, found: PackageList, locks: Set[str]) -> List[Rejection]:
    """Returns an offer for each index in the `locks` that the list follows."""
    by_index: Dict[str, List[Locked]] = {}
    for package in read_bound(project):
        if package.lock in locks:
            by_index.setdefault(mask_credentials(str(package.url)), []).append(package)
    offers = []
    pins = sorted({(write_row(row), row.name) for row in found.rows + found.constraints
                   if not row.extras and row.plain_versions.startswith("==")})
    for url, packages in by_index.items():
        hashes: Dict[str, List[str]] = {}
        for package in packages:
            hashes.setdefault(package.name, []).extend(filter(SHA256.fullmatch, package.hashes))
        words = "the node's index replaces %s for %s; %s" % (url[:200], abbreviate_list(sorted(hashes)), ALLOW_HINT)
        checked = "".join(" --hash=".join([pin, *(hashes[name] or [NO_HASH])]) + "\n"
                          for pin, name in pins if name in hashes and not url.startswith(ALSO_PUBLIC))
        offers.append({"kind": "offer", "reason": "requirement-source", "place": packages[0].lock, "words": words,
                       "value": url, "hashes": checked})
    return offers


def is_dispensable(project: Project, url: str) -> bool:
    """Whether this index is only for publishing, is asked after the public one, or has the same packages."""
    return url.startswith(ALSO_PUBLIC) or any(
        index["url"] == url and (index.get("priority") == "supplemental" or
                                 FOR_PUBLISHING.match(url) and index.get("default") is not True)
        for _, index in declared_indexes(project))


def insist_on_indexes(project: Project, found: PackageList, locks: Set[str]) -> None:
    """Turns the offers of general indexes into demands, unless a lock says where each package is from."""
    locked = {row.name for row in found.rows + found.constraints if row.place.file in locks}
    if all(not row.name or row.name in locked or row.place.source in (*ORIGINS, *DJANGO_SOURCES) for row in found.rows):
        return
    for each in found.rejected:
        if each["kind"] == "offer" and "name" not in each and not is_dispensable(project, each["value"]):
            each.update(kind="index", words="packages come from the index %.200s; %s" % (each["value"], ALLOW_HINT))


def add_origins(project: Project, found: PackageList, locks: Set[str], has_given_tests: bool) -> None:
    """Completes the list `found`, which is in plain form, and follows the `locks`. For a project's own tests, no
    package of the node's index may replace a private one."""
    locked = bind_to_lock(project, found, locks)
    urls = {offer["value"].rstrip("/") for offer in locked}
    found.rejected = [each for each in found.rejected
                      if each["kind"] != "offer" or each["value"].rstrip("/") not in urls]
    if not has_given_tests:
        insist_on_indexes(project, found, locks)
        found.checks_hashes = bool(locked) or None
    found.rejected += locked
    found.has_torch_builds = any(TORCH_BUILD.search(row.plain_versions)
                                 for row in found.rows + found.constraints) or None


def yield_torch_index(row: Row) -> Row:
    """Replaces an option or a wheel's address that names PyTorch's index, so that a node may use its own instead."""
    url = TORCH_URL.match(row.value if row.option in INDEX_OPTIONS + LINK_OPTIONS else row.location)
    if url and row.option:
        return Row(place=row.place, index=url[0])
    wheel = url and not row.extras and TORCH_WHEEL.match(url[0])
    if not wheel:
        return row
    pin = join_marker("%s==%s+%s" % (wheel[1], wheel[2], wheel[3] or "cpu"), row.marker_text)
    return replace(parse_row(pin), place=row.place, hashes=row.hashes)


def find_unsupported(project: Project, found: PackageList, written: Rows) -> Dict[str, object]:
    """Returns run["unsupported"], by which the harness explains a failed import. `written` are the rows of the list
    `found` before its check.

        {"sources": [str],      what no node installs, in words
         "bound": {name: URL},  packages that a node installs only if it may use their index
         "rust": true}          the project has a part in Rust
    """
    sources = ["the requirement in " + each["place"] for each in found.rejected
               if each["reason"] == "requirement-source" and each["kind"] != "offer"]
    if project.exists("pixi.toml") or project.exists("pixi.lock") or table(project.pyproject, "tool", "pixi"):
        sources.append("the packages of pixi")
    facts = {"sources": sources[:3],
             "bound": {row.name: mask_credentials(row.index) for row in written if row.name and row.index},
             "rust": bool(RUST_BACKEND.search(str(table(project.pyproject, "build-system"))))}
    return {key: value for key, value in facts.items() if value}
