"""Determines the cutoff date for a project's packages (`as_of`), and the Python versions that suit that date.

With a date, the node installs the packages as they were on that day, so that an old project still works. describe.py
calls find_date() before it chooses the Python.
"""
from typing import List, NamedTuple, Optional, Tuple

from describe_request import Request
from describe_project import Project

# By minor version N, the day in October of the year 2011 + N on which Python 3.N was released.
RELEASE_DAYS = {8: 14, 9: 5, 10: 4, 11: 24, 12: 2}
USUAL_RELEASE_DAY = 7
OLDEST_PYTEST_DAY = "2021-08-30"  # the release date of 6.2.5, the oldest supported pytest
YOUNG_MINOR = 15  # Many packages have no wheels from this Python on.


class Date(NamedTuple):
    day: Optional[str]  # "2020-08-07", or None for today's packages
    is_open: bool       # No setting has decided, so the node may consider the date of the commit.
    pythons: List[str]  # the available Python versions, in the order of preference


def find_date(project: Project, ini_value: Optional[str], request: Request) -> Date:
    """Returns the date of the request, or else `ini_value`, the date in the project's testmesh.ini. The latter is
    ignored if there are instructor's tests."""
    day = request.as_of or (None if request.given else ini_value)
    if not day or day == "none":
        return Date(None, not day, sorted(request.versions, key=lambda version: rank_youth(request, version)))
    if day < OLDEST_PYTEST_DAY and not request.is_date_for_python:
        project.note("the pytest of %s is too old for testmesh; a version from 6.2.5 on is used, which old packages "
                     "and conftest.py files may not support" % day)
    return Date(day, False, order_pythons(request, day))


def is_later(version: str, day: str) -> bool:
    minor = minor_of(version)
    return "%d-10-%02d" % (2011 + minor, RELEASE_DAYS.get(minor, USUAL_RELEASE_DAY)) > day


def rank_youth(request: Request, version: str) -> int:
    """A sort key that puts the versions from YOUNG_MINOR on last, oldest first. The default keeps its place."""
    is_young = minor_of(version) >= YOUNG_MINOR and version != request.versions[0]
    return minor_of(version) if is_young else 0


def order_pythons(request: Request, day: str) -> List[str]:
    """Sorts the available versions: those that existed on `day`, newest first, and then the later ones, oldest first.
    Versions outside of `request.dated_pythons` come last. With `is_as_author`, the default leads if it existed,
    except in the retry after its failure."""
    keeps_default = request.is_as_author and not request.dated_pythons

    def rank(version: str) -> Tuple[bool, bool, bool, int, int]:
        minor, later = minor_of(version), is_later(version, day)
        leads = keeps_default and version == request.versions[0] and not later
        return (minor not in map(minor_of, request.dated_pythons), later, not leads,
                0 if later else rank_youth(request, version), minor if later else -minor)

    return sorted(request.versions, key=rank)


def cap_pythons(request: Request, date: Date, versions: List[str]) -> List[str]:
    """Returns those of `versions` that suit the date, or else the first. They are in the order of `date.pythons`."""
    if not date.day or not request.is_as_author:
        return versions
    usable = set(map(minor_of, request.dated_pythons or versions))
    return [each for each in versions if minor_of(each) in usable and not is_later(each, date.day)] or versions[:1]


def minor_of(version: str) -> int:
    return int(version.split(".")[1])
