"""Finds the modules and packages that a student's code uses, so that the rest of a `pip freeze` does not count."""
import ast
import json
import os
import re
from typing import Dict, List, NamedTuple, Set, Tuple

from describe_developers import EXTRA_MODULES, list_imports, modules_of, standard_modules
from describe_project import INPUT_ERRORS, Project, abbreviate_list, read_once, strings
from describe_settings import is_given
from describe_tests import SOURCES_MAX, list_sources

DYNAMIC_IMPORT = re.compile(r"\b(import_module|__import__)\b")
# Optional parts of common libraries, and the words with which code asks for them.
ASKED_BY_WORDS = {
    "openpyxl|xlrd|xlsxwriter": r"_excel\b|\bExcel(File|Writer)", "pyarrow|fastparquet": r"_(parquet|feather)\b",
    "lxml|html5lib": r"read_html|_xml\b", "tabulate": r"to_markdown", "jinja2": r"\.style\b|Jinja2Templates",
    "matplotlib": r"\.(plot|hist|boxplot)\b", "python-multipart": r"\b(UploadFile|Form)\b",
    "email-validator": r"\bEmail(Str)?\b", "httpx": r"\bTestClient\b", "pillow": r"\bImageField\b",
    "psycopg.*": r"postgres", "python-dotenv": r"env_file", "tzdata": r"\bzoneinfo\b",
}


class Code(NamedTuple):
    texts: List[str]
    imported: Set[str]  # top-level modules that are neither Python's nor the project's
    imports: Set[str]   # their imports in full, as MODULE or MODULE:NAME
    quoted: Set[str]    # modules that strings may name


def read_text(project: Project, path: str) -> str:
    text = project.read(path) or ""
    try:
        cells = json.loads(text)["cells"] if path.lower().endswith(".ipynb") else None
        return text if cells is None else "\n".join(line for cell in cells for line in strings(cell["source"]))
    except INPUT_ERRORS:
        return text


def read_names(text: str) -> Tuple[Set[str], Set[str]]:
    """Returns the imports of the code, as MODULE or MODULE:NAME, and the modules that its strings may name."""
    try:
        tree = ast.parse(text)
    except (SyntaxError, *INPUT_ERRORS):
        return list_imports(text), set()
    imported: List[str] = []
    quoted: List[str] = []
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            imported += [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom) and not node.level:
            imported += ["%s:%s" % (node.module, alias.name) for alias in node.names]
        elif isinstance(node, ast.Constant) and isinstance(node.value, str):
            quoted += re.split(r"[.:]", node.value)[0].split("+")  # "app.config", "sqlite+aiosqlite://"
    return set(imported), set(quoted) - {""}


def split_module_paths(project: Project) -> List[List[str]]:
    return [os.path.splitext(re.sub(r"^src/", "", path))[0].split("/") for path in list_sources(project)]


def read_code(project: Project, is_instructors: bool) -> Code:
    """Reads the sources of the instructor, or those of the student."""
    texts = [read_text(project, path) for path in list_sources(project) if is_given(project, path) == is_instructors]
    found = list(map(read_names, texts))
    tops = {each: re.split(r"[.:]", each)[0] for imports, _ in found for each in imports}
    imported = set(tops.values()) - {path[0] for path in split_module_paths(project)} - standard_modules()
    quoted = set().union(*(words for _, words in found)) - standard_modules()
    return Code(texts, imported, {each for each in tops if tops[each] in imported}, quoted)


@read_once
def read_students_code(project: Project) -> Code:
    return read_code(project, False)


def select_imported(project: Project, names: Set[str]) -> Dict[str, Set[str]]:
    """Maps each package of `names` that the student's code may use to the modules that it would supply; to none if the
    code uses it without an import. A module of unknown origin may come from any package but a plugin of pytest."""
    texts, imported, _, quoted = read_students_code(project)
    own_paths = split_module_paths(project)
    used = {name: {module for module in imported if module.lower() in modules_of(name)} or quoted & modules_of(name)
            for name in names}
    unknown = imported.difference(*used.values(), *own_paths)
    for module in sorted(unknown):
        for name in names:
            if module.lower() in EXTRA_MODULES.get(name, "").split():
                used[name].add(module)
                unknown.discard(module)
    is_blind = len(own_paths) >= SOURCES_MAX or any(map(DYNAMIC_IMPORT.search, texts))
    asked = [pattern for pattern, words in ASKED_BY_WORDS.items() if any(re.search(words, text) for text in texts)]
    for name in [name for name in names if not used[name]]:
        is_plugin = "pytest" in name  # A frozen one may break every test, and the instructor's tests need none.
        if not is_plugin and (is_blind or any(re.fullmatch(pattern, name) for pattern in asked)):
            continue
        if unknown and not is_plugin:
            used[name] = unknown
        else:
            del used[name]
    if unknown and unknown in used.values():
        project.note("it is unclear which package supplies %s, so any in the project's list may be added"
                     % abbreviate_list(sorted(unknown)))
    return used
