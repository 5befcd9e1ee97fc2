"""Translates Poetry's constraints into standard specifiers (PEP 440) and markers (PEP 508), for the requirement lists
and the choice of the Python.

poetry-core reads them. Its releases differ in how they print a constraint and in wildcards, and all nodes of a mesh
must get the same lines, so the text is written here, from the bounds."""
import itertools
import re
from typing import Any, List, Optional, Tuple

from packaging.specifiers import InvalidSpecifier, SpecifierSet

LENGTH_MAX = 200
EXCLUDED_MAX = 30

Release = Tuple[int, ...]


def parse_ranges(constraint: str) -> List[Any]:
    """Returns the disjoint version ranges of a constraint, in ascending order. Raises ValueError if there is none."""
    from poetry.core.constraints.version import parse_constraint  # slow, and most projects do not need it

    text = re.sub(r"([<>]=?\s*[\d.]+)\.\*", r"\1", re.sub(r"\^\s+", "^", constraint))
    text = re.sub(r"(?<![\w.!=])(?<!= )=*\s*(\d+(?:\.\d+)*)\.\*", r" ~=\1.0", text).strip()
    found = parse_constraint(text).flatten() if len(text) <= LENGTH_MAX else []
    if not found:
        raise ValueError(constraint)
    return found


def normalise_wildcards(constraint: str) -> str:
    return re.sub(r"(?<=\d)(\.[xX*])+(?![\w.])", ".*", constraint.strip())


def release_numbers(version: Any) -> Optional[Release]:
    """Returns a version's numbers without trailing zeros; None for a pre-release, a post-release or a local version."""
    found = re.fullmatch(r"(\d+(?:\.\d+)*?)(?:\.0)*(?:\.dev0)?", version.text)
    return tuple(map(int, found.group(1).split("."))) if found else None


def format_release(numbers: Release) -> str:
    return ".".join(map(str, numbers))


def exclude_gap(below: Any, above: Any) -> Tuple[List[str], bool]:
    """Returns `!=` clauses for the versions between two ranges, and whether they exclude the whole gap. For example,
    the gap between <1.2 and >=1.4 gives !=1.2.* and !=1.3.*."""
    if below.max == above.min:
        return ["!=" + above.min.text], True
    low, high = release_numbers(below.max), release_numbers(above.min)
    if not low or not high or low == high:
        return [], False
    low += (0,) * (len(high) - len(low))
    at = next(at for at in range(len(high)) if low[at] != high[at])
    is_whole = not below.include_max and not any(low[at + 1:])
    first = low[at] if is_whole else low[at] + 1
    series = (high[:place] + (number,) for place in range(at, len(high))
              for number in range(first if place == at else 0, high[place]))
    clauses = ["!=%s.*" % format_release(numbers) for numbers in itertools.islice(series, EXCLUDED_MAX + 1)]
    clauses += [] if above.include_min else ["!=" + above.min.text]
    return (clauses, is_whole) if len(clauses) <= EXCLUDED_MAX else ([], False)


def to_specifier(constraint: str) -> Tuple[str, bool]:
    """Translates a constraint: "^1.2" becomes ">=1.2,<2".

    The second value is false if the specifier allows more versions, because PEP 440 has no "or". An invalid constraint
    is passed on, for describe_reader.py to report.
    """
    text = normalise_wildcards(constraint)
    plain = re.sub(r"\s*,\s*", ",", re.sub(r"^=?\s*(?=\d)", "==", text))
    try:
        SpecifierSet(plain)
        return plain, True
    except InvalidSpecifier:
        pass
    try:
        found = [] if text == "*" else parse_ranges(text)
    except ValueError:
        return " " + constraint, True
    clauses, is_exact = [], True
    if found and found[0].min is not None:
        clauses.append((">=" if found[0].include_min else ">") + found[0].min.text)
    if found and found[-1].max is not None:
        numbers = release_numbers(found[-1].max)
        clauses.append(("<=" if found[-1].include_max else "<") +
                       (format_release(numbers) if numbers else found[-1].max.text))
    for below, above in zip(found, found[1:]):
        more, is_whole = exclude_gap(below, above)
        clauses, is_exact = clauses + more, is_exact and is_whole
    return ",".join(clauses), is_exact


def python_marker(constraint: str) -> str:
    """Translates the key `python` of a dependency into a marker; "" for any version. Raises ValueError."""
    def compare(operator: str, version: Any) -> str:
        numbers = release_numbers(version) or ()
        is_minor = len(numbers) in (1, 2) and operator in (">=", "<") or operator == "==" and version.precision == 2
        name, size = ("python_version", 2) if is_minor else ("python_full_version", 3)
        return '%s %s "%s"' % (name, operator, format_release((numbers + (0, 0))[:size]) if numbers else version.text)

    def range_marker(part: Any) -> str:
        if part.min is not None and part.min == part.max:
            return compare("==", part.min)
        bounds = ((">=" if part.include_min else ">", part.min), ("<=" if part.include_max else "<", part.max))
        return " and ".join(compare(operator, version) for operator, version in bounds if version is not None)

    return " or ".join(map(range_marker, parse_ranges(normalise_wildcards(constraint))))


def platform_marker(constraint: str) -> str:
    """Translates the key `platform`, such as "linux || darwin" or "!=win32", into a marker; "" for any system."""
    return " or ".join(" and ".join('sys_platform %s "%s"' % ("!=" if "!" in operator else "==", name)
                                    for operator, name in re.findall(r"([!=]*)\s*([\w.-]+)", part))
                       for part in re.split(r"\|\|?", constraint))
