"""The date of a project's packages, and the Python that suits it: a part of describe.py."""
from typing import Any, Dict, List, NamedTuple, Optional, Tuple

from describe_request import Request
from describe_project import Project

LOCK_FILES = ("uv.lock", "pylock.toml", "poetry.lock", "pdm.lock", "Pipfile.lock")
RELEASE_DAYS = {8: 14, 9: 5, 10: 4, 11: 24, 12: 2}  # Python 3.N appears in October of the year 2011 + N.
USUAL_RELEASE_DAY = 7
OLDEST_PYTEST_DAY = "2021-08-30"  # the release of 6.2.5


class Date(NamedTuple):
    day: Optional[str]  # None for today's packages
    is_open: bool       # No setting has decided, so the node may consider the date of the commit.
    pythons: List[str]  # `asked.versions` in the order of preference


def find_date(project: Project, ini_value: Optional[str], request: Request) -> Date:
    """`own` is the value in testmesh.ini."""
    if request.given and ini_value and not request.as_of:
        project.note("as_of in the project's testmesh.ini is ignored, because there are instructor's tests")
    day = request.as_of or (None if request.given else ini_value)
    if not day or day == "none":
        return Date(None, not day, request.versions)
    if day < OLDEST_PYTEST_DAY:
        project.note("the pytest of %s is too old for testmesh; a version from 6.2.5 on is used, which old packages "
                     "and conftest.py files may not support" % day)
    return Date(day, False, order_pythons(request, day))


def is_locked(lists: List[Dict[str, Any]]) -> bool:
    """Whether a lock file decides the versions. One that lies unused beside a requirements file does not."""
    return any(name in found["source"] for found in lists for name in LOCK_FILES)


def order_pythons(request: Request, day: str) -> List[str]:
    """The newest version that existed on that day comes first, or else the oldest."""
    def rank(version: str) -> Tuple[bool, bool, int]:
        minor = minor_of(version)
        is_later = "%d-10-%02d" % (2011 + minor, RELEASE_DAYS.get(minor, USUAL_RELEASE_DAY)) > day
        return minor not in map(minor_of, request.dated_pythons), is_later, minor if is_later else -minor

    return sorted(request.versions, key=rank)


def minor_of(version: str) -> int:
    return int(version.split(".")[1])
