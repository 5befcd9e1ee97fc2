"""Finds the packages of a list that a student's code uses, so that the rest of a `pip freeze` is not installed."""
import ast
import os
import re
from typing import List, Optional, Set, Tuple

from describe_developers import EXTRA_MODULES, modules_of, standard_modules
from describe_project import INPUT_ERRORS, Project
from describe_requirements import is_given
from describe_tests import SOURCES_MAX, list_sources

DYNAMIC_IMPORT = re.compile(r"\b(import_module|__import__)\b")
# Optional parts of common libraries, and the words with which code asks for them.
ASKED_BY_WORDS = {
    "openpyxl|xlrd|xlsxwriter": r"_excel\b|\bExcel(File|Writer)", "pyarrow|fastparquet": r"_(parquet|feather)\b",
    "lxml|html5lib": r"read_html|_xml\b", "tabulate": r"to_markdown", "python-multipart": r"\b(UploadFile|Form)\b",
    "email-validator": r"\bEmail(Str)?\(?\b", "httpx": r"\bTestClient\b", "pillow": r"\bImageField\b",
    "psycopg.*": r"postgres", "python-dotenv": r"env_file", "tzdata": r"\bzoneinfo\b",
}


def read_names(text: str) -> Tuple[Set[str], Set[str]]:
    """Returns the top-level modules that the code imports, and those that its strings may name."""
    imported: List[str] = []
    strings = set()
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, ast.Import):
            imported += [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom) and not node.level:
            imported.append(node.module or "")
        elif isinstance(node, ast.Constant) and isinstance(node.value, str):
            strings.add(re.split(r"[.:+]", node.value)[0].lower())
    return {name.partition(".")[0] for name in imported}, strings - {""}


def select_imported(project: Project, names: Set[str], given: Set[str]) -> Optional[Set[str]]:
    """Returns the packages among `names` that the student's code uses, or None if that is in doubt. `given` are the
    instructor's packages."""
    paths = list_sources(project)
    own = [path for path in paths if not is_given(project, path)]
    texts = [project.read(path) or "" for path in own]
    if len(paths) >= SOURCES_MAX or not all(path.endswith(".py") for path in own) or any(map(DYNAMIC_IMPORT.search, texts)):
        return None
    try:
        found = list(map(read_names, texts))
    except (SyntaxError, *INPUT_ERRORS):
        return None
    imported = {module.lower() for module in set().union(*(modules for modules, _ in found)) - standard_modules()}
    named = imported.union(*(strings for _, strings in found))
    asked = [pattern for pattern, words in ASKED_BY_WORDS.items() if any(re.search(words, text) for text in texts)]
    used = {name for name in names if modules_of(name) & named or any(re.fullmatch(each, name) for each in asked)}

    known = {part.lower() for path in paths for part in os.path.splitext(path)[0].split("/")}
    known.update(*map(modules_of, used | given | {"pytest"}), *(EXTRA_MODULES.get(name, "").split() for name in given))
    for module in imported - known:
        providers = {name for name in names if module in EXTRA_MODULES.get(name, "").split()}
        if not providers:
            return None
        used |= providers
    return used
