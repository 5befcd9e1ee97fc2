"""Finds the things that a test run needs and pytest does not discover by itself, for the description's "run".

These are Django's settings module, which manage.py names; test files that follow the naming of Django or unittest, such
as tests.py; and the metadata of a project that is not installed. The project's own pytest settings take precedence over
these guesses.
"""
import os
import re
from typing import Any, Dict, List, Optional

from describe_caveats import UncalledHook
from describe_project import Project, abbreviate_list, strings, table, text_or_none
from describe_tests import (PYTHON_FILES, CONFIG_FILES, TEST_FUNCTION, count_tests, find_candidates,
                            find_pytest_settings,
                            list_sources, without_imported)
from describe_workflow import Job, find_test_jobs

DJANGO_SETTINGS = re.compile(r"['\"]DJANGO_SETTINGS_MODULE['\"]\s*(?:,|\]\s*=)\s*['\"]([\w.]+)['\"]")
DEFINITION = re.compile(r"(?m)^[^\S\n]*(class|(async\s+)?def)\s")  # Any class counts, as it may inherit its tests.
TEST_LIKE_NAME = re.compile(r"(?i:tests?|pruebas?)|.*([^A-Za-z](?i:tests?|pruebas?)|Tests?|Pruebas?)\.py$")
TEST_COMMAND = re.compile(r"manage\.py\s+test\b[^\n]*--settings[=\s]+([\w.]+)")
LOAD_TESTS = re.compile(r"(?m)^(def load_tests *\(([^),]*,[^),]*,|[^)]*\*)|load_tests *=).*(\n(?![^\s)]).*)*")
COMMAND_FILES = ("tox.ini", "Makefile", "makefile", ".travis.yml", ".gitlab-ci.yml", "README.md", "README.rst")
VERSION = re.compile(r"\d+(\.\d+)*[\w.+-]*$")


def list_manage_py(project: Project) -> List[str]:
    return [path for path in list_sources(project) if path.count("/") < 2 and path.rpartition("/")[2] == "manage.py"]


def django_settings(project: Project) -> Optional[str]:
    """Returns the settings module of a Django project, or None. A `manage.py test --settings` in the project's scripts
    or README wins over the default in manage.py."""
    texts = (project.read(path) or "" for path in list_manage_py(project))
    named = next(filter(None, map(DJANGO_SETTINGS.search, texts)), None)
    if named is None:
        return settings_of_tox_script(project) if project.is_as_author else None
    workflows = os.path.join(project.root, ".github", "workflows")
    commands = [".github/workflows/" + name for name in sorted(os.listdir(workflows))[:20]] \
        if os.path.isdir(workflows) else []
    for name in COMMAND_FILES + tuple(commands):
        found = TEST_COMMAND.search(project.read(name) or "") if project.exists(name) else None
        if found and is_module(project, found.group(1)):
            return found.group(1)
    return named.group(1)


def settings_of_tox_script(project: Project) -> Optional[str]:
    """Returns the settings that a script of tox's commands names, such as the runtests.py of many libraries."""
    sections = [*(project.ini("tox.ini") or {}).values(), table(project.setup_cfg, "testenv")]
    commands = [section.get("commands") for section in sections] + \
        [project.read("tox.toml"), table(project.pyproject, "tool", "tox")]
    scripts = re.findall(r"(?<![\w-])\w[\w/-]{0,200}\.py\b", " ".join(map(str, commands)))
    found = (DJANGO_SETTINGS.search(project.read(script) or "") for script in scripts)
    return next((each[1] for each in found if each and is_module(project, each[1])), None)


def is_module(project: Project, name: str, folder: str = "") -> bool:
    return any(project.exists(os.path.join(folder, name.replace(".", "/") + end)) for end in (".py", "/__init__.py"))


def settings_of_workflow(project: Project, main: Optional[Job]) -> Optional[str]:
    for job in [main] if main else find_test_jobs(project):
        module = job.env.get("DJANGO_SETTINGS_MODULE", "")
        if is_module(project, module):
            project.note("DJANGO_SETTINGS_MODULE is from the job %s of %s" % (job.name, job.file))
            return module
    return None


def manifest_command(project: Project) -> Optional[str]:
    """Returns the path of manage.py if the project needs the manifest of static files that `collectstatic` writes."""
    paths = [path for path in list_sources(project) if path.endswith(".py")]
    if not any("ManifestStaticFilesStorage" in (project.read(path) or "") for path in paths if "settings" in path):
        return None
    return next(iter(list_manage_py(project)), None)


def django_version(project: Project) -> str:
    """Returns a requirement for Django, in the version that `startproject` wrote into the settings."""
    for path in list_sources(project):
        found = re.search(r"startproject' using Django (\d+\.\d+)", project.read(path) or "") \
            if path.endswith("settings.py") else None
        if found:
            return "Django==%s.*" % found.group(1)
    return "Django"


def sets_django_settings(project: Project) -> bool:
    names = (*CONFIG_FILES, find_pytest_settings(project)[0] or "")
    return any("DJANGO_SETTINGS_MODULE" in (project.read(name) or "") for name in names if project.exists(name))


def find_nonstandard_tests(project: Project, settings: Dict[str, Any], is_django: bool) -> List[str]:
    """Returns the test files in the folders that pytest searches, whatever its file patterns are. For Django these are
    the files test*.py. Otherwise they have unittest classes, or test functions and a name that suggests tests."""
    found = []
    for path in find_candidates(project, dict(settings, python_files=["*.py"]))[0]:
        text = project.read(path) or ""
        if is_django:
            if path.rpartition("/")[2].startswith("test") and DEFINITION.search(text):
                found.append(path)
        elif count_tests(text, only_unittest=not TEST_LIKE_NAME.match(path.rpartition("/")[2])) > 0:
            found.append(path)
    return found


def stated_version(project: Project) -> Optional[str]:
    sources = (table(project.pyproject, "project"), table(project.pyproject, "tool", "poetry"),
               table(project.setup_cfg, "metadata"), table(project.setup_py))
    return next((source["version"] for source in sources if VERSION.match(str(source.get("version", "")))), None)


def own_metadata(project: Project) -> Dict[str, Any]:
    """Returns the name, version and entry points that `pip install -e .` would register. Returns {} if the project has
    no name, or already has a metadata folder."""
    meta = table(project.pyproject, "project")
    poetry = table(project.pyproject, "tool", "poetry")
    config = project.setup_cfg or {}
    keywords = project.setup_py or {}
    name = next(filter(None, (text_or_none(source.get("name")) for source in
                              (project.metadata, meta, poetry, config.get("metadata", {}), keywords))), None)
    if name is None or find_metadata_folder(project):
        return {}
    version = project.metadata.get("version") or stated_version(project) or "0"
    groups = {"console_scripts": {**table(poetry, "scripts"), **table(meta, "scripts")},
              **table(poetry, "plugins"), **table(meta, "entry-points")}
    written = config.get("options.entry_points", {}) or keywords.get("entry_points", {})
    for group, rows in (written if isinstance(written, dict) else {}).items():
        pairs = (row.split("=", 1) for row in strings(rows) if "=" in row)
        groups.setdefault(group, {}).update((key.strip(), value.strip()) for key, value in pairs)
    return {"name": name, "version": version, "entry_points": {
        group: {key: value for key, value in table(rows).items() if isinstance(value, str) and "\n" not in key + value}
        for group, rows in project.metadata.get("entry_points", groups).items() if table(rows)}}


def find_metadata_folder(project: Project) -> Optional[str]:
    """Returns the project's .egg-info or .dist-info folder, such as an sdist has; else None."""
    return min((os.path.join(place, name) for place in ("", "src") if os.path.isdir(os.path.join(project.root, place))
                for name in os.listdir(os.path.join(project.root, place))
                if name.endswith((".egg-info", ".dist-info"))), default=None)


def find_tests(project: Project, settings: Dict[str, Any], candidates: List[str], is_django: bool) -> List[str]:
    """Returns the files to collect if pytest's own `candidates` may miss tests; [] leaves the search to pytest."""
    texts = (project.read(path) or "" for path in candidates)
    if settings["section"] is None and (is_django or not any(map(TEST_FUNCTION.search, texts))):
        found = find_nonstandard_tests(project, settings, is_django)
        if not is_django and not set(found) - set(candidates):
            return []
    elif is_made_for_pytest(project, settings):
        return []
    elif is_django:
        found = sorted(set(find_nonstandard_tests(project, settings, True)) - set(candidates))
    else:
        found = unittest_files(project, settings, candidates) if settings["section"] is None else []
    return sorted({*candidates, *found}) if found else []


def note_load_tests(project: Project, modules: List[str], chosen: List[str]) -> None:
    """Names the test modules, and their packages, that have unittest's hook. `chosen` are the request's paths."""
    starts = tuple(os.path.normpath(path).rstrip(".") for path in chosen or ["."])
    modules = [path for path in modules if os.path.join(project.folder, path).startswith(starts)]
    packages = sorted({os.path.join(os.path.dirname(path), "__init__.py") for path in modules} - set(modules))
    texts = {path: project.read(path) or "" for path in modules + packages}
    hooks = {path: LOAD_TESTS.search(text) for path, text in texts.items() if "load_tests" in text}
    # A hook that only discovers modules does what pytest does.
    found = [path for path, hook in hooks.items() if hook and (".discover(" not in hook[0] or "Doc" in hook[0])]
    if found:
        project.note(UncalledHook("pytest does not call load_tests() of %s, so the tests that it adds do not run" %
                                  abbreviate_list(found)))


def is_made_for_pytest(project: Project, settings: Dict[str, Any]) -> bool:
    """Whether the project configures pytest's collection, has a conftest.py, or has set up pytest for Django."""
    return settings["python_files"] != PYTHON_FILES or sets_django_settings(project) or \
        bool(re.search(r"--(doctest|ignore-glob|ds\b)", settings["addopts"])) or \
        any(path.rpartition("/")[2] == "conftest.py" for path in list_sources(project))


def unittest_files(project: Project, settings: Dict[str, Any], candidates: List[str]) -> List[str]:
    """Returns the further files that `python -m unittest` would run at the top and in the folders of the candidates.
    Other folders are often kept apart on purpose, for example for tests that need a network."""
    folders = {"", *map(os.path.dirname, candidates)}
    paths = set(find_candidates(project, dict(settings, python_files=["test*.py"]))[0]) - set(candidates)
    found = [path for path in sorted(paths)
             if os.path.dirname(path) in folders and count_tests(project.read(path) or "", only_unittest=True)]
    return without_imported(project, found, candidates)


def find_run(project: Project, settings: Dict[str, Any], candidates: List[str], is_given: bool,
             main: Optional[Job]) -> Dict[str, Any]:
    """Returns {"env": variables, "tests": files to collect, "own": the project's metadata}. With an instructor's tests
    (`is_given`), the variables of CI jobs are not used. With a `main` job, those of the others are not."""
    django = django_settings(project)
    env = {}
    if django and not sets_django_settings(project):
        env["DJANGO_SETTINGS_MODULE"] = (not is_given and settings_of_workflow(project, main)) or django
    return {"env": env, "tests": find_tests(project, settings, candidates, bool(django)), "own": own_metadata(project)}
