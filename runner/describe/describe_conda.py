"""Translates Conda's package lists into requirements for the Python package index, since nodes do not run Conda.

It serves environment.yml, and lines of `conda list` in a requirements file.
"""
import re
from typing import List, Optional, Set, Tuple

from describe_project import Project, read_once, strings, table
from describe_rows import Row, parse_items
from describe_workflow import load_yaml

# Conda packages that are not Python packages, or that every environment has anyway.
NOT_ON_INDEX = re.compile(
    r"python|python_abi|pip|setuptools|wheel|certifi|anaconda|conda|mamba|openssl|ca-certificates|sqlite|zlib|bzip2|xz"
    r"|tk|readline|ncurses|lib(gcc|gomp|stdcxx|gfortran|ffi|blas|cblas|lapack|openblas|pq|sqlite|uuid|zlib|xml2)(-ng)?"
    r"|gcc|gxx|gfortran|(c|cxx|fortran)-compiler|compilers|make|cmake|pkg-config|git|nodejs|openjdk|postgresql|ffmpeg"
    r"|pandoc|graphviz|hdf5|mkl|blas|openblas|nomkl|cpuonly|cuda|cudatoolkit|cudnn|pytorch-cuda|pytorch-mutex|vc"
    r"|vs2015_runtime|nb_conda(_kernels)?|r-.*|_.*")
# Conda packages that have another name on the index.
INDEX_NAMES = {
    "pytorch": "torch", "pytorch-cpu": "torch", "pytorch-gpu": "torch", "tensorflow-gpu": "tensorflow",
    "opencv": "opencv-python-headless", "py-opencv": "opencv-python-headless", "pyqt": "pyqt5", "pytables": "tables",
    "matplotlib-base": "matplotlib", "seaborn-base": "seaborn", "geopandas-base": "geopandas", "dask-core": "dask",
    "psycopg2": "psycopg2-binary", "msgpack-python": "msgpack", "redis-py": "redis", "docker-py": "docker",
    "python-graphviz": "graphviz", "python-duckdb": "duckdb", "python-kaleido": "kaleido", "python-build": "build",
    "python-tzdata": "tzdata", "python-xxhash": "xxhash", "python-fastjsonschema": "fastjsonschema",
    "py-xgboost": "xgboost", "brotli-python": "brotli", "ruamel_yaml": "ruamel.yaml", "faiss": "faiss-cpu",
}
VARIANTS = ("opencv-", "psycopg2", "faiss-")  # Packages that share one of these prefixes provide the same modules.
SPEC = re.compile(r"(?:\S+::)?([\w.-]+)"  # channel, name; operator, versions; build, and the channel in `conda list`
                  r"\s*(?:([<>=!~]*)\s*(\*|\d[^\s=]*(?:(?<=[<>!])=[^\s=]*)*))?"
                  r"(?:[\s=]+(\S+))?(\s+\S+)?")


def conda_line(text: str) -> Tuple[str, Optional[str]]:
    """Translates one specification: "numpy=1.21=py39_0" becomes "numpy==1.21.*".

    Returns the line, and a note on the change or None. The line is "#" for a package that is not installed.
    """
    found = SPEC.fullmatch(re.sub(r"\s*([,|])\s*", r"\1", text.strip()))
    if not found:
        return text, None
    name, operator, version, build = ((part or "").lower() for part in found.groups()[:4])
    is_from_pip = build.startswith("pypi")
    if name in ("python", "pip", "setuptools", "wheel", "certifi"):
        return "#", None
    if not is_from_pip and NOT_ON_INDEX.fullmatch(name) or build and not re.search(r"py|\*", build):
        return "#", "%s is a package of Conda only, so it is not installed" % name
    change = None
    if name in INDEX_NAMES and not is_from_pip:
        name, change = INDEX_NAMES[name], "Conda's %s is installed as %s" % (name, INDEX_NAMES[name])
    version = version.rpartition("|")[2]  # The last alternative is usually the newest.
    if not version[:1].isdigit():
        return name + version.strip("*"), change
    if operator in ("", "="):
        operator, version = "==", version.rstrip(".*") + ".*"
    return name + operator + version, change


@read_once
def read_conda_environment(project: Project) -> Tuple[str, List[str], List[Row]]:
    """Returns the file name, the Conda packages and the pip lines of environment.yml; all empty without that file."""
    name = project.find("environment.yml") or project.find("environment.yaml")
    if not name:
        return "", [], []
    items = load_yaml(project, name).get("dependencies")
    if not isinstance(items, list):
        project.note('%s has no list "dependencies", so no packages are installed from it' % name)
        return name, [], []
    for_pip = next(filter(None, (strings(table(item).get("pip")) for item in items)), [])
    return name, strings(items), parse_items(for_pip)


def conda_lines(project: Project, file: str, packages: List[str], listed: Set[str]) -> List[Row]:
    """Translates `packages`, except those of which a variant is already `listed`. The changes are combined into at most
    two notes, because an exported environment has dozens."""
    present = tuple(family for family in VARIANTS if any(name.startswith(family) for name in listed))
    found = [(line, change) for line, change in map(conda_line, packages) if not line.startswith(present)]
    changes = [change for line, change in found if change and line != "#"]
    absent = [change.split()[0] for line, change in found if change and line == "#"]
    if changes:
        project.note("%s: %s" % (file, "; ".join(changes)))
    if absent:
        project.note("%s: these packages of Conda are not Python packages, so they are not installed: %s" % (
            file, ", ".join(absent)))
    return parse_items(line for line, _ in found if line != "#")
