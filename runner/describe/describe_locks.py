"""Reads the pinned versions from uv.lock, pylock.toml, poetry.lock, pdm.lock and Pipfile.lock.

The modules that build requirement lists use the resulting `name==version` rows, mostly as constraints.
"""
import ast
import json
import re
from typing import Any, Dict, List, Set, Tuple, Union

from describe_caveats import ChangedRequirement
from describe_project import INPUT_ERRORS, Project, normalise, read_once, strings, table
from describe_rows import Row, join_marker, parse_items, parse_row
from describe_sources import tables

VALUE = r"""(?:"[^"]*"|'[^']*'|\w+)"""
COMPARISON = re.compile(r"(%s)\s*(not\s+in\b|\bin\b|[<>=!~]=*)\s*(%s)" % (VALUE, VALUE))


def format_pin(name: str, version: str, marker: str) -> Row:
    return parse_row(" ".join(join_marker("%s==%s" % (name, version), marker).split()))


def valid_packages(packages: object) -> List[Dict[str, Any]]:
    return [package for package in tables(packages)
            if isinstance(package.get("name"), str) and isinstance(package.get("version"), str)]


def uv_pins(project: Project, lock: Dict[str, Any]) -> List[Row]:
    """Returns a pin for each package of a parsed uv.lock that comes from an index."""
    packages = valid_packages(lock.get("package"))
    from_index = [package for package in packages if "registry" in table(package, "source")]
    needed = {str(other.get("name")) for package in from_index for other in tables(package.get("dependencies"))}
    for package in packages:
        if package["name"] in needed and {"git", "url"} & set(table(package, "source")):
            project.note(ChangedRequirement("uv.lock takes %s from git or a URL; packages that depend on it get the "
                                            "one of the index" % package["name"]))
    return [format_pin(package["name"], package["version"],
                       " or ".join("(%s)" % marker for marker in strings(package.get("resolution-markers"))))
            for package in from_index]


def reduce_marker(marker: str, chosen: Dict[str, Set[str]]) -> Union[bool, str]:
    """Evaluates the conditions `"x" in extras`, `"x" in dependency_groups` and `extra == "x"` in a marker.

    `chosen` has the selected names for each of these variables. Returns True or False if that decides the marker, and
    otherwise the remaining marker. Installers do not accept these conditions, and `packaging` cannot evaluate a part of
    a marker. So each comparison is replaced by a placeholder, and Python's parser supplies the tree of `and` and `or`.
    """
    values: List[Union[bool, str]] = []

    def evaluate_comparison(found: "re.Match[str]") -> str:
        left, operator, right = found.groups()
        if left in chosen:
            left, operator, right = right, "in" if operator == "==" else "not in", left
        values.append((normalise(left.strip("\"'")) in chosen[right]) == (operator == "in") if right in chosen
                      else found.group())
        return " v%d " % (len(values) - 1)

    def reduce(node: Any) -> Union[bool, str]:
        if not isinstance(node, ast.BoolOp):
            return values[int(node.id[1:])]
        is_or = isinstance(node.op, ast.Or)
        parts = [reduce(part) for part in node.values]
        rest = list(dict.fromkeys(part for part in parts if isinstance(part, str)))
        if is_or in parts or not rest:
            return is_or if is_or in parts else not is_or
        return "(%s)" % (" or " if is_or else " and ").join(rest) if len(rest) > 1 else rest[0]

    try:
        return reduce(ast.parse(COMPARISON.sub(evaluate_comparison, marker).strip(), mode="eval").body) \
            if marker else True
    except INPUT_ERRORS:
        return marker  # describe_reader.py reports the invalid marker later.


def pylock_rows(lock: Dict[str, Any], for_tests: Tuple[str, ...]) -> List[Row]:
    """Returns the requirements of a parsed pylock.toml: those of the default groups, and of the groups and extras
    named in `for_tests`."""
    chosen = {"extras": set(for_tests),
              "dependency_groups": {*for_tests, *map(normalise, strings(lock.get("default-groups")))}}
    lines = []
    for package in tables(lock.get("packages")):
        name, version, marker = package.get("name"), package.get("version"), package.get("marker")
        left = reduce_marker(marker if isinstance(marker, str) else "", chosen)
        if not isinstance(name, str) or "directory" in package or left is False:
            continue
        vcs, archive = table(package, "vcs"), table(package, "archive")
        place = "%s+%s" % (vcs.get("type", "git"), vcs.get("url") or vcs.get("path")) if vcs else \
            archive.get("url") or archive.get("path")
        suffix = " @ %s" % place if place else "==%s" % version if isinstance(version, str) else ""
        lines.append("%s%s%s" % (name, suffix, "" if left is True else " ; %s" % left))
    return parse_items(lines)


@read_once
def read_lock_pins(project: Project) -> Tuple[str, List[Row]]:
    """Returns the file name and the pins of poetry.lock, pdm.lock or Pipfile.lock. If a package has several versions,
    only those with a marker are pinned."""
    for name in ("poetry.lock", "pdm.lock"):
        lock = project.toml(name) if project.exists(name) else None
        versions: Dict[str, Dict[str, object]] = {}
        for package in valid_packages(table(lock).get("package")):
            if "git" not in package and table(package, "source").get("type", "legacy") == "legacy":
                marker = package.get("markers") or package.get("marker")  # Poetry may have a marker for each group.
                if isinstance(marker, dict):
                    marker = " or ".join("(%s)" % part for part in marker.values())
                versions.setdefault(package["name"], {})[package["version"]] = marker
        if versions:
            return name, [format_pin(key, version, str(marker) if len(found) > 1 else "")
                          for key, found in versions.items() for version, marker in found.items()
                          if len(found) == 1 or marker]
    try:
        lock = json.loads(project.read("Pipfile.lock") or "{}") if project.exists("Pipfile.lock") else {}
    except INPUT_ERRORS as error:
        project.note(ChangedRequirement("Pipfile.lock is not valid JSON, so its versions are not used: %s" % error))
        return "", []
    return "Pipfile.lock", [format_pin(key, value["version"][2:], "") for key, value in
                            {**table(lock, "develop"), **table(lock, "default")}.items()
                            if str(table(value).get("version")).startswith("==")]
