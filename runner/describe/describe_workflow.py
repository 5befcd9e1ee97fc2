"""Loads YAML files within limits, and finds the jobs of GitHub Actions and GitLab CI that run a project's tests. Other
describe_* modules take environment variables and services from those jobs.

PyYAML is imported only when there is a file to read, because that takes longer than describing a small project."""
import contextlib
import os
import re
from itertools import islice, product, takewhile
from typing import Any, Dict, Iterator, List, NamedTuple, Optional, Sequence, Tuple

from describe_command import split_script
from describe_dotenv import VALUE_MAX
from describe_project import INPUT_ERRORS, Project, read_once, strings, table

YAML_MAX = 128 << 10  # characters
NODES_MAX = 50000  # with aliases expanded
DEPTH_MAX = 40
TEST_STEPS_MAX = 8  # of one job, whose variables are compared
CELLS_MAX = 256  # of a matrix, as on GitHub
WORKFLOWS = ".github/workflows"
GITLAB = ".gitlab-ci.yml"
NULLS = {"~": "", "null": ""}
GITHUB_WORDS = {**NULLS, "True": "true", "TRUE": "true", "False": "false", "FALSE": "false"}
RUNS_PYTHON_TESTS = re.compile(r"(?<![\w.-])(py\.?test|unittest|(manage\.py|django-admin|django)\s+test|coverage\s+run)"
                               r"(?![\w.=<>-])")
RUNS_NOSE = re.compile(r"(?<![\w.-])(nosetests|nose2)(?![\w.=<>-])")
RUNS_TESTS = re.compile(r"(?<![\w.-])(tox|nox)(?![\w.=<>-])|test[\w-]{0,40}\.(sh|py)\b|(scripts?|bin)/tests?\b|"
                        r"\b(make|just|task|poe|inv|invoke|hatch|pdm|pipenv|rye|pixi)\s.{0,80}(test|cov)")
IN_ENV = re.compile(r"\$\{\{ *env\.(\w+) *\}\}")  # these two refer to a variable
IN_SHELL = re.compile(r"\$(?:\{(\w+)(?::?-([^$}]*))?[^}]*\}+|(\w*))")
IN_JOB = re.compile(r"\$\{\{ *((?:matrix|job)\.[\w.'\[\]-]+) *\}\}")
TO_LATER_STEPS = re.compile(r"""(>>|\| *tee +-a) *["']?\$\{?GITHUB_ENV\}?["']?""")
SETS_SECRET = re.compile(r"""\b(\w{1,99})=["']?\$\{\{ *secrets\.""")
ECHO_GROUP = re.compile(r"(?m)^ *\{ *\n((?: *echo .*\n)+) *\} +GITHUB_ENV")
UV_PYTHON = re.compile(r"""\buv .*?(?:--python|-p)[ =]["']?(3\.\d[\w.]*|\$\{\{.*?\}\})""")
UV_SETUP = re.compile(r"\buv (sync|venv|pip) ")
ON_CHANGES = ("push", "pull_request", "pull_request_target", "merge_group", "workflow_call")
# The terms of a condition, in lower case and without whitespace, that only a manual, scheduled or release event meets.
SIDE_EVENT = re.compile(r"""github\.event_name==E|E==github\.event_name|contains\(fromjson\('\[(E,?)+\]'\),"""
                        r"github\.event_name\)|github\.event\.(schedule|inputs\.[\w-]+)(=='[^']+')?"
                        .replace("E", """['"](workflow_dispatch|repository_dispatch|schedule|release)['"]"""))
PYTHON_IMAGE = re.compile(r"(?:.*/)?python:(.+)")
WORKSPACE = "${{ github.workspace }}"
# Commands that may mention a test tool without running it.
NO_RUN = re.compile(r"\s*(#|echo\b)|.*\b(install|add)\s|.*\s--version\s*($|\|)"
                    r"|.*\b(which|command -v|show|grep( -\w+)*) +.?py\.?test")


class Service(NamedTuple):
    """A service container of a CI job."""
    host: str  # its name in the job
    image: str
    env: Dict[str, str]
    ports: List[str]  # as written: "5432:5432"


class Step(NamedTuple):
    script: str
    folder: str  # in which it starts
    condition: str
    written: str  # `script` before `${{ env.NAME }}` was replaced
    env: Dict[str, str]  # its own
    action: str  # its `uses`


class Job(NamedTuple):
    file: str
    name: str
    env: Dict[str, str]  # literal values that the command of the tests gets
    services: List[Service]
    # The rest is read only for GitHub Actions.
    steps: Sequence[Step] = ()
    test_script: str = ""
    folder: str = ""             # in which that starts
    versions: Sequence[str] = ()  # of Python, as they are written
    may_fail: bool = False
    import_paths: Sequence[str] = ()  # its PYTHONPATH, relative to the checkout
    secrets: Sequence[str] = ()       # the names of the variables that get a secret
    unknown: Sequence[str] = ()       # of those that are computed, or differ between its test steps
    is_side: bool = False             # it runs on Windows or macOS, or not for a change
    shared: Dict[str, str] = {}       # the variables of all steps, with their expressions
    test_at: int = 0                  # the index of its first test step
    differing: Sequence[str] = ()     # the variables that differ between its test steps

    @property
    def pythons(self) -> List[int]:
        """The minor versions."""
        return [int(found[1]) for found in (re.match(r"3\.(\d{1,2})\b", each) for each in self.versions) if found]


def load_yaml(project: Project, name: str) -> Dict[str, Any]:
    """Returns the mapping in a file's first document, with aliases and merge keys resolved.

    Each scalar stays the text that was written ("3.10", "true"; "" for null), and tags are ignored. In a workflow,
    unquoted booleans become lower case, as on GitHub. Returns {} for a missing file and, with a note, for an invalid
    one.
    """
    text = project.read(name) if project.exists(name) else None
    if not text:
        return {}
    import yaml
    try:
        if len(text) > YAML_MAX:
            raise ValueError("it is larger than %d KiB" % (YAML_MAX >> 10))
        # YAML allows tabs between words, but PyYAML does not.
        text = re.sub(r"(?m)\S.*", lambda words: words[0].replace("\t", " "), text)
        node = next(yaml.compose_all(text, Loader=yaml.BaseLoader), None)
        return table(convert_node(node, 0, [NODES_MAX], GITHUB_WORDS if WORKFLOWS in name else NULLS)) if node else {}
    except yaml.MarkedYAMLError as error:
        line = error.problem_mark.line + 1 if error.problem_mark else 1
        project.note("%s is not valid YAML: line %d: %s" % (name, line, error.problem))
    except RecursionError:
        project.note("%s could not be read: it is nested too deeply" % name)
    except (yaml.YAMLError, OverflowError, *INPUT_ERRORS) as error:
        project.note("%s could not be read: %s" % (name, str(error).split("\n")[0]))
    return {}


def convert_node(node: Any, depth: int, budget: List[int], words: Dict[str, str]) -> Any:
    """Converts a YAML node into strings, lists and dictionaries. `budget[0]` counts down the values that are still
    allowed, since aliases can expand a small file enormously. `words` replace unquoted scalars."""
    budget[0] -= 1
    if budget[0] < 0:
        raise ValueError("it has more than %d values" % NODES_MAX)
    if depth > DEPTH_MAX:
        raise RecursionError
    if node.id == "scalar":
        return words.get(node.value, node.value) if node.style is None else node.value
    if node.id == "sequence":
        return [convert_node(item, depth + 1, budget, words) for item in node.value]
    found = {key.value: convert_node(value, depth + 1, budget, words)
             for key, value in node.value if key.id == "scalar"}
    for base in as_list(found.pop("<<", [])):
        found = {**table(base), **found}
    return found


def as_list(value: object) -> List[Any]:
    """Returns `value` as a list. CI files allow a single item in place of a list."""
    return value if isinstance(value, list) else [value] if value else []


@read_once
def find_test_jobs(project: Project) -> List[Job]:
    """The jobs of GitHub Actions and GitLab CI that run tests. Jobs that call pytest, unittest or Django's runner
    come before jobs that call tox, make or a script; otherwise the order is that of the files.

    The commands of a job set variables only for a project that is installed as its author would do it."""
    found: List[Ranked] = []
    for name in workflow_files(project):
        text = project.read(name) or ""
        if (project.is_as_author or re.search("env|variables|services", text)) and \
                rank_script(text, project.is_as_author):
            read_jobs = github_jobs if WORKFLOWS in name else gitlab_jobs
            found += read_jobs(name, load_yaml(project, name), project.is_as_author)
    return [one.job for one in sorted(found, key=lambda one: -one.rank) if one.rank]


def workflow_files(project: Project) -> List[str]:
    paths = []
    for up in project.lineage:
        with contextlib.suppress(OSError):
            names = os.listdir(os.path.join(project.root, up + WORKFLOWS))
            paths += [up + WORKFLOWS + "/" + name for name in names if name.endswith((".yml", ".yaml"))]
    paths.sort(key=lambda path: ("test" not in path, path))
    return [path for path in paths + [up + GITLAB for up in project.lineage] if project.exists(path)]


class Ranked(NamedTuple):
    rank: int
    job: Job


def rank_script(script: str, knows_nose: bool = True) -> int:
    """Returns 2 for a script that runs Python tests, 1 for a script that probably does, and otherwise 0."""
    commands = [command for command in re.split(r"\n|&&|;", script.replace("\\\n", " ")) if not NO_RUN.match(command)]
    if any(map(RUNS_PYTHON_TESTS.search, commands)) or knows_nose and any(map(RUNS_NOSE.search, commands)):
        return 2
    return 1 if any(map(RUNS_TESTS.search, commands)) else 0


def literal_values(*levels: object, computed: str) -> Dict[str, str]:
    """Merges mappings of variables, of which the last wins. Drops values that contain `computed`, the sign of an
    expression."""
    merged = {key: value for level in levels for key, value in table(level).items()}
    return {key: value for key, value in merged.items() if isinstance(value, str) and computed not in value}


def text_of(value: object, key: str) -> str:
    """Returns a string that is written either directly or under `key` of a mapping; "" if there is none."""
    text = value.get(key) if isinstance(value, dict) else value
    return text if isinstance(text, str) else ""


def expand_variables(node: Any, env: Dict[str, Any]) -> Any:
    """Replaces `${{ env.NAME }}` throughout a part of a workflow. Each `env` in it applies to its own mapping."""
    if isinstance(node, str):
        return IN_ENV.sub(lambda name: text_of(env, name[1])[:VALUE_MAX] or name[0], node, 32)
    if isinstance(node, list):
        return [expand_variables(item, env) for item in node]
    own = {name: expand_variables(value, env) for name, value in table(node, "env").items() if isinstance(value, str)}
    return {key: own if key == "env" else expand_variables(value, {**env, **own}) for key, value in node.items()}


def find_first_cell(matrix: Dict[str, Any]) -> Dict[str, Any]:
    """Returns the values of the first job that GitHub makes of a matrix."""
    axes = {key: as_list(values) for key, values in matrix.items() if key not in ("include", "exclude")}
    added, excluded = (list(filter(None, map(table, as_list(matrix.get(key))))) for key in ("include", "exclude"))
    cells = (dict(zip(axes, values)) for values in islice(product(*axes.values()), CELLS_MAX))
    cell = next((each for each in cells if not any(row.items() <= each.items() for row in excluded)), {})
    fitting = [row for row in added if all(cell.get(key, value) == value for key, value in row.items())]
    return {key: value for row in [cell, *(fitting if cell else added[:1])] for key, value in row.items()}


def read_contexts(job: Dict[str, Any]) -> Dict[str, Any]:
    """Returns the known parts of GitHub's contexts `matrix` and `job`. A port that Docker would choose stays the
    container's own."""
    def map_ports(service: object) -> Dict[str, str]:
        pairs = (text.partition("/")[0].split(":")[-2:] for text in strings(table(service).get("ports")))
        return {pair[-1]: pair[0] or pair[-1] for pair in pairs}

    return {"matrix": find_first_cell(table(job, "strategy", "matrix")),
            "job": {"services": {host: {"ports": map_ports(each)} for host, each in table(job, "services").items()}}}


def read_env(node: object, contexts: Dict[str, Any]) -> Dict[str, str]:
    """Returns the `env` of a part of a workflow, with the values of the `contexts`. PYTEST_ADDOPTS stays computed,
    since other cells of the matrix may select other tests."""
    def look_up(expression: "re.Match[str]") -> str:
        *path, key = re.findall(r"[\w-]+", expression[1])
        value = table(contexts, *path).get(key)
        return value[:VALUE_MAX + 1] if isinstance(value, str) else expression[0]

    return {name: text if name == "PYTEST_ADDOPTS" else IN_JOB.sub(look_up, text, 32)
            for name, text in table(node, "env").items() if isinstance(text, str)}


def unify(text: str) -> str:
    text = re.sub(r"\$\(pwd\)|`pwd`", "$PWD", text)
    return re.sub(r"\$\{\{ *github\.workspace *\}\}", "$GITHUB_WORKSPACE", text)


def list_handed_on(steps: Sequence[Step]) -> List[str]:
    """Returns each NAME=value that the steps certainly write to $GITHUB_ENV. These count even if no step runs."""
    scripts = (ECHO_GROUP.sub(lambda group: group[1].replace("\n", " GITHUB_ENV\n"),
                              TO_LATER_STEPS.sub(" GITHUB_ENV", unify(step.script)))
               for step in steps if not step.condition)
    return [" ".join(words[1:-1]) for script in scripts for words, is_conditional in split_script(script)
            if words[0] == "echo" and words[-1] == "GITHUB_ENV" and not is_conditional]


def run_assignments(step: Step, env: Dict[str, str], handed_on: List[str]) -> Tuple[Dict[str, str], List[str]]:
    """Returns the variables that the step's test command gets after the assignments `handed_on`, `export NAME=value`
    and `NAME=value pytest`, and the folders of its PYTHONPATH. A value that cannot be computed contains "${{", and
    replaces no other."""
    def expand(text: str) -> str:
        known = {"PYTHONPATH": "", **env, "PWD": os.path.join(WORKSPACE, folder), "GITHUB_WORKSPACE": WORKSPACE}
        return IN_SHELL.sub(lambda name: known.get(name[1] or name[3], name[2] or "${{"), text, 32)

    def in_checkout(path: str) -> str:
        is_from_top = path.startswith(WORKSPACE)
        return os.path.normpath("./" + path[len(WORKSPACE):] if is_from_top else os.path.join(folder, path))

    env, folder, rank = dict(env), ".", rank_script(step.script)
    folder = in_checkout(expand(unify(step.folder)))
    env["PYTHONPATH"] = expand(unify(env.pop("PYTHONPATH", "").replace("${{ env.PYTHONPATH }}", "")))
    exports = [(["export", each], False) for each in handed_on if each.partition("=")[0] not in step.env]
    for words, is_conditional in [*exports, *split_script(unify(step.script))]:
        is_test = rank_script(" ".join(takewhile(lambda word: word != "export", words))) == rank
        if is_test or words[0] == "export" and not is_conditional:
            for word in takewhile(re.compile(r"\w+=").match, words[words[0] in ("export", "env"):]):
                name, value = word.partition("=")[0], expand(word.partition("=")[2])[:VALUE_MAX + 1]
                env[name] = value if "${{" not in value or name == "PYTHONPATH" else env.get(name, value)
        if is_test:
            break
        folder = in_checkout(expand(words[1])) if words[0] == "cd" and words[1:] else folder
    return env, list(map(in_checkout, filter(None, env.pop("PYTHONPATH").split(":"))))


def excludes_changes(condition: str) -> bool:
    """Whether a job's `if` is false for every push and pull request. A term that is not understood may be true."""
    def is_false(text: str) -> bool:
        return all("false" in part.split("&&") for part in text.split("||"))

    text = SIDE_EVENT.sub("false", re.sub(r"\$\{\{|\}\}|\s", "", condition[:VALUE_MAX].lower()))
    text = re.sub(r"'[^']*'", "text", text)
    for _ in range(DEPTH_MAX):
        text = re.sub(r"\(([^()]*)\)", lambda inner: "false" if is_false(inner[1]) else "unknown", text)
    return is_false(text)


def is_side_job(workflow: Dict[str, Any], job: Dict[str, Any]) -> bool:
    events = list(table(workflow, "on")) or strings(workflow.get("on"))
    return any(label.lower().startswith(("windows", "macos")) for label in strings(job.get("runs-on"))) or \
        bool(events) and set(events).isdisjoint(ON_CHANGES) or excludes_changes(text_of(job, "if"))


def github_jobs(file: str, workflow: Dict[str, Any], is_as_author: bool) -> Iterator[Ranked]:
    original, workflow = workflow, expand_variables(workflow, {}) if is_as_author else workflow
    for name, job in table(workflow, "jobs").items():
        job = table(job)
        written = list(map(table, as_list(job.get("steps")))) or [{}]
        contexts = read_contexts(job) if is_as_author else {}
        services = [Service(host, text_of(service, "image"),
                            literal_values(read_env(service, contexts), computed="${{"),
                            strings(table(service).get("ports"))) for host, service in table(job, "services").items()]
        folder = text_of({**table(workflow, "defaults", "run"), **table(job, "defaults", "run")}, "working-directory")
        steps = [Step(text_of(each, "run"), text_of(each, "working-directory") or folder, text_of(each, "if"),
                      text_of(table(raw), "run"), read_env(each, contexts), text_of(each, "uses"))
                 for each, raw in zip(written, as_list(table(original, "jobs", name).get("steps")) or [{}])]
        ranks = [rank_script(step.script, is_as_author) for step in steps]
        rank = max(ranks)
        tests = [at for at in range(len(steps)) if ranks[at] == rank][:TEST_STEPS_MAX if rank else 1]
        shared = {key: value for level in (workflow, job.get("container"), job)
                  for key, value in read_env(level, contexts).items()}
        (env, paths), *others = (
            run_assignments(steps[at], {**shared, **steps[at].env}, list_handed_on(steps[:at]))
            if is_as_author else ({**shared, **steps[at].env}, []) for at in tests)
        differing = [key for key, value in env.items() if any(other.get(key) != value for other, _ in others)]
        unknown = [key for key, value in env.items() if "${{" in value or key in differing]
        secrets = [key for key, value in env.items() if re.search(r"\$\{\{ *secrets\.", value)]
        secrets += [key for step in steps[:tests[0] + 1] for key in SETS_SECRET.findall(step.script) if key in unknown]
        yield Ranked(rank, Job(
            file, name, literal_values(env, computed="${{"), services, steps, steps[tests[0]].script,
            steps[tests[0]].folder, list_pythons(workflow, job), job.get("continue-on-error") == "true", paths,
            secrets, unknown, is_side_job(workflow, job), shared, tests[0], differing))


def list_pythons(workflow: Dict[str, Any], job: Dict[str, Any]) -> List[str]:
    """Returns the versions that the job gives to uv, or else sets up, or else has in its container. They may come from
    its matrix or its variables. Of several lines, setup-python makes the last one the default."""
    def resolve(text: str) -> List[str]:
        text = text if re.search(r"\{\{[^}]*\n", text) else "".join(strings(text)[-1:])
        key = re.search(r"\b(?:matrix|env)\.([\w-]+)", text)
        return [each for source in sources for each in strings(source.get(key[1]))] if key else text.split()

    matrix, steps = table(job, "strategy", "matrix"), list(map(table, as_list(job.get("steps"))))
    sources = [matrix, *map(table, as_list(matrix.get("include"))), table(job, "env"), table(workflow, "env")]
    set_up = [each for step in steps for each in resolve(text_of(table(step, "with"), "python-version"))]
    lines = [line for step in steps for line in text_of(step, "run").splitlines()
             if UV_SETUP.search(line) or rank_script(line)]
    of_uv = [each for line in lines for text in UV_PYTHON.findall(line) for each in resolve(text)]
    image = PYTHON_IMAGE.fullmatch(text_of(job.get("container"), "image"))
    return [each for each in of_uv if each.startswith("3.")] or set_up or resolve(image[1] if image else "")


def gitlab_jobs(file: str, pipeline: Dict[str, Any], is_as_author: bool) -> Iterator[Ranked]:
    for name in pipeline:
        if name.startswith("."):
            continue
        levels = [pipeline, table(pipeline, "default")] + inheritance_chain(pipeline, name)
        job = {key: value for level in levels for key, value in level.items()}
        variables = [{key: text_of(value, "value") for key, value in table(level, "variables").items()}
                     for level in levels]
        services = list(filter(None, (gitlab_service(service, variables) for service in as_list(job.get("services")))))
        script = "\n".join(line for part in as_list(job.get("script")) for line in strings(part))
        yield Ranked(rank_script(script, is_as_author),
                     Job(file, name, literal_values(*variables, computed="$"), services))


def inheritance_chain(pipeline: Dict[str, Any], name: str) -> List[Dict[str, Any]]:
    """Returns the GitLab jobs that the job `name` extends, bases first, followed by the job itself."""
    names = [name]
    for child in names:
        names += [base for base in reversed(strings(table(pipeline, child).get("extends")))
                  if base not in names][:DEPTH_MAX - len(names)]
    return [table(pipeline, one) for one in reversed(names)]


def gitlab_service(service: object, variables: List[Dict[str, str]]) -> Optional[Service]:
    image = text_of(service, "name")
    aliases = text_of(table(service), "alias").replace(",", " ").split()
    host = aliases[0] if aliases else image.partition(":")[0].replace("/", "-")
    env = literal_values(*variables, table(service, "variables"), computed="$")
    return Service(host, image, env, []) if image else None
