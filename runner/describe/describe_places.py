"""Places in a project that both describe.py and the harness must know."""
import os
from typing import Dict, Iterable, Optional

# In pytest's order. The C code has them in proto/base/pytest_files.c.
PYTEST_SETTINGS = ("pytest.toml", ".pytest.toml", "pytest.ini", ".pytest.ini", "pyproject.toml", "tox.ini", "setup.cfg")
# A link to libs/app has the rest of its repository in REPOSITORY/libs%2Fapp (runner/git/export.h).
REPOSITORY = ".testmesh/repository"
SLASH = "%2F"


def find_linked_folder(root: str) -> str:
    """Returns the path of the project `root` in its repository; "" unless it has brought the rest along."""
    try:
        name, = os.listdir(os.path.join(root, REPOSITORY))
    except (OSError, ValueError):
        return ""
    return "" if {"", ".", ".."} & set(name.split(SLASH)) else name.replace(SLASH, "/")


def find_repository_top(root: str) -> str:
    """Returns the top of the repository that a job has put around the project `root`; else `root`."""
    end = "/" + find_linked_folder(root)
    return root[:-len(end)] if end != "/" and root.endswith(end) else root


def is_within(path: str, folder: str) -> bool:
    return (path + "/").startswith(folder + "/")


def find_name_clash(root: str, modules: Iterable[str]) -> Optional[str]:
    """Returns a sentence on the first two test modules, or their outermost packages, that pytest's default import mode
    gives one name; None if there are none. `modules` are absolute paths, or relative to `root`."""
    tops: Dict[str, str] = {}  # by name
    for module in modules:
        top = os.path.join(root, module)
        while os.path.basename(os.path.dirname(top)).isidentifier() and \
                os.path.isfile(os.path.join(os.path.dirname(top), "__init__.py")):
            top = os.path.dirname(top)
        name = os.path.splitext(os.path.basename(top))[0]
        if tops.setdefault(name, top) != top and name not in ("conftest", "__init__"):  # only for their doctests
            return "%s and %s have the same module name" % (os.path.relpath(tops[name], root),
                                                            os.path.relpath(top, root))
    return None
