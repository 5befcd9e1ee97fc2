"""What a run of the tests needs that pytest does not find out by itself: a part of describe.py.

Django names its settings in manage.py and its test files after its own pattern; unittest's files are often
called tests.py. None of this is said where the project's own settings of pytest say something."""
import os
import re
from typing import Any, Dict, List, Optional

from describe_project import Project, strings, table, text_or_none
from describe_tests import NEAR_FILES, count_tests, find_candidates, walk_near

SETTINGS = re.compile(r"['\"]DJANGO_SETTINGS_MODULE['\"]\s*(?:,|\]\s*=)\s*['\"]([\w.]+)['\"]")
DEFINES = re.compile(r"(?m)^[^\S\n]*(class|(async\s+)?def)\s")  # a class may have inherited its tests
CALLED_TESTS = re.compile(r"(?i:tests?|pruebas?)|.*([^A-Za-z](?i:tests?|pruebas?)|Tests?|Pruebas?)\.py$")
TEST_COMMAND = re.compile(r"manage\.py\s+test\b[^\n]*--settings[=\s]+([\w.]+)")
COMMANDS = ("tox.ini", "Makefile", "makefile", ".travis.yml", ".gitlab-ci.yml", "README.md", "README.rst")
VERSION = re.compile(r"\d+(\.\d+)*[\w.+-]*$")
EXAMPLES = (".env.example", ".env.sample", ".env.template", ".env.dist", "env.example", "example.env")
ROW = re.compile(r"(?m)^[ \t]*(?:export[ \t]+)?(\w+)[ \t]*=[ \t]*(\"[^\"\n]*\"|'[^'\n]*'|[^\n]*?)[ \t\r]*$")
# config("KEY"), env.int("KEY"), os.environ["KEY"]: without a default, and only read
WANTED = re.compile(r"(?:\b(?:config|env(?:\.\w+)?)\(\s*|\benviron\[)['\"](\w+)['\"]\s*"
                    r"(?:\)|\](?!\s*=[^=])|,\s*cast\b(?![^\n]*\bdefault\b))")
SET_UP_BY = ("pytest.ini", "tox.ini", "setup.cfg", "pyproject.toml", "conftest.py")


def django_settings(project: Project) -> Optional[str]:
    """The module that the project's own command for its tests names, or else manage.py."""
    named = next(filter(None, (SETTINGS.search(project.read(path) or "") for path in walk_near(project)
                               if path.count("/") < 2 and path.rpartition("/")[2] == "manage.py")), None)
    if named is None:
        return None
    flows = os.path.join(project.root, ".github", "workflows")
    commands = [".github/workflows/" + name for name in sorted(os.listdir(flows))[:20]] if os.path.isdir(flows) else []
    for name in COMMANDS + tuple(commands):
        found = TEST_COMMAND.search(project.read(name) or "") if project.exists(name) else None
        if found and any(os.path.exists(os.path.join(project.root, found.group(1).replace(".", "/") + end))
                         for end in (".py", "/__init__.py")):
            return found.group(1)
    return named.group(1)


def manifest_command(project: Project) -> Optional[str]:
    """The manage.py of a project whose pages find their static files by a manifest, which `collectstatic` writes."""
    paths = [path for path in walk_near(project) if path.endswith(".py")]
    if not any("ManifestStaticFilesStorage" in (project.read(path) or "") for path in paths if "settings" in path):
        return None
    return next((path for path in paths if path.count("/") < 2 and path.rpartition("/")[2] == "manage.py"), None)


def django_version(project: Project) -> str:
    """Django as a requirement, in the version that `startproject` wrote into the settings."""
    for path in walk_near(project):
        found = re.search(r"startproject' using Django (\d+\.\d+)", project.read(path) or "") \
            if path.endswith("settings.py") else None
        if found:
            return "Django==%s.*" % found.group(1)
    return "Django"


def is_set_up(project: Project) -> bool:
    return any("DJANGO_SETTINGS_MODULE" in (project.read(name) or "") for name in SET_UP_BY if project.exists(name))


def loose_tests(project: Project, settings: Dict[str, Any], is_django: bool) -> List[str]:
    """Files that Django takes for tests, or a person: by their names, or since unittest's classes are in them.
    They lie where pytest searches."""
    found = []
    for path in find_candidates(project, dict(settings, python_files=["*.py"]))[0][:NEAR_FILES]:
        text = project.read(path) or ""
        if is_django:
            if path.rpartition("/")[2].startswith("test") and DEFINES.search(text):
                found.append(path)
        elif count_tests(text, only_unittest=not CALLED_TESTS.match(path.rpartition("/")[2])) > 0:
            found.append(path)
    return found


def example_variables(project: Project) -> Dict[str, str]:
    """What the project's example of an .env file has for variables that its code cannot do without: people copy
    it before they run the tests. Whatever the project sets by itself is left to it."""
    name = next((name for name in EXAMPLES if project.exists(name)), None)
    if name is None or project.exists(".env"):
        return {}
    values = {key: value.strip("\"'") for key, value in ROW.findall(project.read(name) or "")}
    texts = [project.read(path) or "" for path in walk_near(project) if path.endswith(".py")]
    settings = [project.read(path) or "" for path in SET_UP_BY if project.exists(path)]
    wanted = {key for text in texts for key in WANTED.findall(text)}
    found = {key: value for key, value in values.items() if key in wanted and
             not any(re.search(r"\b%s\b" % key, text) for text in settings) and
             not any(re.search(r"environ(\.setdefault\(|\[)\s*['\"]%s['\"]\s*(,|\]\s*=[^=])" % key, text)
                     for text in texts)}
    if found:
        project.note("the project has no .env; %s %s from %s" % (
            " and ".join(sorted(found)), "is" if len(found) == 1 else "are", name))
    return found


def own_metadata(project: Project) -> Dict[str, Any]:
    """What `pip install -e .` would make known of the project itself, as far as it is written down."""
    meta = table(project.pyproject, "project")
    poetry = table(project.pyproject, "tool", "poetry")
    config = project.setup_cfg or {}
    keywords = project.setup_py or {}
    name = next(filter(None, (text_or_none(source.get("name")) for source in
                              (meta, poetry, config.get("metadata", {}), keywords))), None)
    if name is None or has_metadata(project):
        return {}
    version = next((source["version"] for source in (meta, poetry, config.get("metadata", {}), keywords)
                    if VERSION.match(str(source.get("version", "")))), "0")
    groups = {"console_scripts": {**table(poetry, "scripts"), **table(meta, "scripts")},
              **table(poetry, "plugins"), **table(meta, "entry-points")}
    written = config.get("options.entry_points", {}) or keywords.get("entry_points", {})
    for group, rows in (written if isinstance(written, dict) else {}).items():
        pairs = (row.split("=", 1) for row in strings(rows) if "=" in row)
        groups.setdefault(group, {}).update((key.strip(), value.strip()) for key, value in pairs)
    return {"name": name, "version": version, "entry_points": {
        group: {key: value for key, value in table(rows).items() if isinstance(value, str) and "\n" not in key + value}
        for group, rows in groups.items() if table(rows)}}


def has_metadata(project: Project) -> bool:
    """An sdist carries its own."""
    return any(name.endswith((".egg-info", ".dist-info")) for place in ("", "src")
               if os.path.isdir(os.path.join(project.root, place))
               for name in os.listdir(os.path.join(project.root, place)))


def find_run(project: Project, settings: Dict[str, Any], candidates: List[str]) -> Dict[str, Any]:
    """{"env": variables, "tests": files to collect from in place of what pytest would look for,
    "own": the project's metadata}"""
    run: Dict[str, Any] = {"env": example_variables(project), "tests": [], "own": own_metadata(project)}
    django = django_settings(project)
    if django and not is_set_up(project):
        run["env"]["DJANGO_SETTINGS_MODULE"] = django
    if settings["section"] is None and (django or not candidates):
        found = loose_tests(project, settings, bool(django))
        run["tests"] = sorted(set(candidates) | set(found)) if found else []
    return run
