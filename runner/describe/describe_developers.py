"""Selects the packages of a project's development groups that its tests may need. describe_full.py and
describe_groups.py use it for a project that also has a list for tests.

Such groups often hold large tools for documentation, and sometimes a package without which tests fail. A failed test
costs more than a large environment, so in doubt a package is installed."""
import glob
import os
import re
import sys
import sysconfig
from typing import List, Set

from describe_project import Project
from describe_rows import Row
from describe_tests import SOURCES_MAX, find_pytest_settings, list_sources

# Packages that work without being named: plugins, drivers, and optional parts of common libraries.
USED_IMPLICITLY = re.compile(
    r".*pytest.*|httpx|requests|coverage|psycopg.*|asyncpg|aiosqlite|.*mysql.*|greenlet|anyio|trio"
    r"|python-multipart|email-validator|python-dotenv|tzdata|openpyxl|pyarrow|lxml|pillow|setuptools"
    r"|syrupy|(.*-)?mock|time-machine|pyfakefs|faker|hypothesis|nbval|nbmake|ipykernel|tavern")
# Modules that come with a package under another name, or as its dependencies.
EXTRA_MODULES = {
    "pytest": "_pytest pluggy packaging py", "pyyaml": "yaml", "beautifulsoup4": "bs4", "pillow": "pil",
    "scikit-learn": "sklearn numpy scipy joblib", "attrs": "attr", "pandas": "numpy dateutil", "scipy": "numpy",
    "matplotlib": "numpy mpl_toolkits", "flask": "werkzeug jinja2 click markupsafe itsdangerous",
    "fastapi": "starlette pydantic anyio typing_extensions", "pydantic": "pydantic_core typing_extensions",
    "django": "asgiref", "djangorestframework": "rest_framework django", "requests": "urllib3", "httpx": "anyio",
    "boto3": "botocore", "typer": "click", "sqlmodel": "sqlalchemy pydantic", "flask-sqlalchemy": "sqlalchemy",
    "pymongo": "bson", "opencv-python": "cv2 numpy", "factory-boy": "faker",
}
IMPORT = re.compile(r"(?m)^[ \t]*(?:from[ \t]+(\w+)[\w.]*[ \t]+import\b|import[ \t]+(\w[\w., \t]*?)[ \t]*(?:[#;].*)?$)")
IS_TEST = re.compile(r"(?i)(^|[/_])(conf)?test")
NOT_RUN = re.compile(r"(docs?|documentation)/|(setup|noxfile)\.py$")


def modules_of(name: str) -> Set[str]:
    """Guesses the module names of a package: python-dateutil has dateutil, and PyJWT has jwt."""
    short = re.sub(r"^(python-|django-|py)|-(py|python|binary|boy|sdk)$", "", name)
    return {name.replace("-", "_"), name.replace("-", ""), short.replace("-", "_"), short.replace("-", "")}


def standard_modules() -> Set[str]:
    if sys.version_info >= (3, 10):
        return {*sys.stdlib_module_names, "tomllib"}
    folder = glob.escape(sysconfig.get_path("stdlib"))
    files = glob.glob(folder + "/*") + glob.glob(folder + "/lib-dynload/*")
    return {*sys.builtin_module_names, "tomllib", "zoneinfo", *(os.path.basename(file).split(".")[0] for file in files)}


def list_imports(text: str) -> Set[str]:
    return {part.split()[0].split(".")[0] for one, several in IMPORT.findall(text)
            for part in (one or several).split(",") if part.strip()}


def select_needed(project: Project, rows: List[Row], listed: Set[str]) -> List[Row]:
    """Returns the requirements among `rows` that the tests may need besides the packages already `listed`.

    A package is kept if it works implicitly, or if an import, a string or pytest's settings name one of its modules.
    All rows are kept if a test imports a module of unknown origin, or if there are too many files to check.
    """
    words = set(re.findall(r"\w+", str(find_pytest_settings(project)[2])))
    paths = list(list_sources(project))
    texts = {path: project.read(path) or "" for path in paths if path.endswith(".py") and not NOT_RUN.match(path)}
    imported: Set[str] = set()
    for path, text in texts.items():
        modules = list_imports(text)
        # Strings may name commands and Django applications.
        words |= modules | set(re.findall(r"[\"'](\w+)[\"'. ]", text))
        imported |= modules if IS_TEST.search(path) else set()
    words = {word.lower() for word in words}

    def provided(name: str) -> Set[str]:
        return modules_of(name) | set(EXTRA_MODULES.get(name, "").split())

    known = {module for name in listed | {"pytest"} for module in provided(name)}
    kept = [row for row in rows if not row.name or USED_IMPLICITLY.fullmatch(row.name)
            or (modules_of(row.name) | provided(row.name) - known) & words]
    known.update(*(provided(row.name) for row in kept))
    local_modules = {part for path in paths for part in os.path.splitext(path)[0].split("/")}
    unknown = {module.lower() for module in imported - local_modules - standard_modules()} - known
    return rows if unknown or len(paths) >= SOURCES_MAX else kept
