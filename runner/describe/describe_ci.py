"""Uses the test job of a GitHub workflow, for a project without tox. The job only adds: packages that no list names,
extras, and a newer Python. Its command is never followed; a note names the options that come closest.
"""
import os
import re
import shlex
from typing import Iterator, List, Optional, Set, Tuple

from describe_command import VALUED_PYTEST, parse_invocation, split_arguments
from describe_project import Project, normalise
from describe_request import Request, extras_of
from describe_sources import name_of
from describe_workflow import Job, find_test_jobs

VALUED_PIP = re.compile(r"-[rceift]|--(requirement|constraint|editable|(extra-)?index-url|index|find-links|target|group"
                        r"|extra|python|(no|only)-binary|upgrade-strategy|trusted-host)")
PACKAGE = re.compile(r"[A-Za-z0-9][\w.-]*(?<!\.whl)(?<!\.gz)(?<!\.txt)(\[[\w, -]*\])?\s*([<>=!~][\w.*,<>=!~ ]+)?")
TOOLS = ("pip", "setuptools", "wheel", "build", "uv", "poetry", "pdm", "hatch", "pipenv", "flit", "tox", "nox")
CHOOSES_TESTS = ("--ignore", "--ignore-glob", "--deselect", "--doctest-modules", "--doctest-glob", "--pyargs")


def find_job(project: Project) -> Optional[Job]:
    """Returns the first job that runs tests in the project's folder, or above or below it."""
    def is_near(job: Job) -> bool:
        folder = os.path.normpath(job.folder).rstrip(".")
        return not folder or not project.folder or (folder + "/").startswith(project.folder + "/")

    return next((job for job in find_test_jobs(project, "steps") if job.test_script and is_near(job)), None)


def split_commands(script: str) -> Iterator[List[str]]:
    """Yields the words of each command. Those with a broken quotation are left out."""
    for command in re.split(r"\n|&&|\|\|?|;(?=\s*(?:then|fi|do|pip|python|pytest|cd)\b)", script.replace("\\\n", " ")):
        try:
            yield shlex.split(re.sub(r"\$\{\{.*?\}\}", "$VALUE", command), comments=True)
        except ValueError:
            continue


def list_packages(job: Job) -> List[str]:
    """Returns the requirements that the job's `pip install` commands name."""
    found = []
    for words in (words for script in job.scripts for words in split_commands(script)):
        at = next((at for at, word in enumerate(words) if re.fullmatch(r"pip[\d.]*", word)), len(words))
        if words[at + 1:at + 2] == ["install"]:
            arguments = split_arguments(words[at + 2:], lambda option, _: VALUED_PIP.fullmatch(option))
            found += [each.value for each in arguments if not each.name and PACKAGE.fullmatch(each.value)]
    return [line for line in dict.fromkeys(found) if name_of(line) not in TOOLS]


def list_extras(project: Project, job: Job, listed: Set[str]) -> List[str]:
    """Returns the extras that the job installs and that have a package besides those `listed`."""
    text, extras = "\n".join(job.scripts), extras_of(project)
    named = re.findall(r"(?:\.[\"']?\[|--extras?[= ][\"']?|install .*-E )([\w, -]+?)(?=\]| -|[\"']|$)", text, re.M)
    wanted = extras if "--all-extras" in text else map(normalise, re.split(r"[, ]+", " ".join(named)))
    return [name for name in dict.fromkeys(wanted) if set(map(name_of, extras.get(name, ()))) - listed - {""}]


def find_command(job: Job) -> Tuple[str, List[str]]:
    """Returns the folder and the arguments of the job's call of pytest."""
    folder = job.folder
    for words in split_commands(job.test_script):
        folder = os.path.join(folder, words[1]) if words[:1] == ["cd"] and words[1:] else folder
        for at in range(len(words)):  # skips launchers such as `uv run`
            if "install" not in words[:at] and words[at - 1:at] != ["--with"] and parse_invocation(words[at:]).is_test:
                invocation = parse_invocation(words[at:])
                return folder, [] if invocation.is_django else invocation.words
    return "", []


def note_differences(project: Project, request: Request, job: Job, listed: Set[str], modules: List[str]) -> None:
    """`listed` are the names of the installed packages, and `modules` the test modules that will run."""
    def leaves_out(paths: List[str]) -> bool:
        return bool(paths) and "." not in paths and not all(
            any((os.path.join(project.folder, module) + "/").startswith(path + "/") for path in paths)
            for module in modules)

    extras = list_extras(project, job, listed)
    options = ["--extra " + name for name in extras]
    folder, words = ("", []) if request.paths or request.has_arguments else find_command(job)
    arguments = list(split_arguments(words, lambda option, _: VALUED_PYTEST.fullmatch(option)))
    paths = [os.path.normpath(os.path.join(folder, each.value)) for each in arguments if not each.name and
             project.exists(project.ancestors[-1] + os.path.join(folder, each.value)) or not each.name and
             os.path.isdir(os.path.join(project.top, folder, each.value))] or [os.path.normpath(folder)]
    options += ["--path " + shlex.quote(path) for path in paths if leaves_out(paths) and "$" not in path]
    options += ["%s %s" % (each.name, shlex.quote(each.value)) for each in arguments if each.name in ("-k", "-m")]
    others = ["=".join(each.words) for each in arguments
              if each.name in CHOOSES_TESTS or not each.name and "--pyargs" in words]
    options += ["--env " + shlex.quote("PYTEST_ADDOPTS=" + " ".join(others))] * bool(others)
    if options:
        facts = ["installs the extra " + ", ".join(extras)] * bool(extras) + \
            ["runs `pytest %s`" % shlex.join(words)] * bool(words) + ["starts in " + folder] * bool(folder)
        project.note("the job %s of %s %s, which is not followed; the closest options are %s" % (
            job.name, job.file, " and ".join(facts), " ".join(options)))
