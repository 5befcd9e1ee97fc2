"""Parses the commands of a workflow's test job: what they install, and how they call the tests. None of them is run."""
import os
import re
import shlex
from typing import Dict, Iterator, List, NamedTuple, Optional, Sequence

from describe_command import Argument, Invocation, parse_invocation, split_arguments
from describe_project import Project, normalise
from describe_sources import name_of
from describe_workflow import WORKFLOWS, Job, rank_script

ALL = ":all"  # stands for every extra or group, as in PDM
PACKAGE = re.compile(r"[A-Za-z0-9][\w.-]*(?<!\.whl)(?<!\.gz)(?<!\.txt)(\[[\w, -]*\])?\s*([<>=!~][\w.*,<>=!~ ]+)?")
LOCAL_EXTRAS = re.compile(r"(?:[.$]|.*/).*\[([\w, .-]+)\]")  # .[web], ./app[web], dist/a.whl[web]
TOOLS = ("pip", "setuptools", "wheel", "build", "uv", "poetry", "pdm", "hatch", "pipenv", "flit", "tox", "nox")
INSTALLS = re.compile(r"(pip)[\d.]* (install|sync)|(uv|poetry|pdm|flit) (install|sync|add)|(uv) (run|export)")
VALUED_PIP = re.compile(r"-[rceift]|--(requirement|constraint|editable|(extra-)?index-url|index|find-links|target|group"
                        r"|extra|python|(no|only)-binary|upgrade-strategy|trusted-host)")
VALUED = re.compile(VALUED_PIP.pattern + r"|-[pC]|--(package|project|directory|resolution|prerelease|env-file|timeout"
                    r"|retries|progress-bar|cache-dir|exclude-newer|override|index-strategy|torch-backend|link-mode)")
# The fields of Installs to which an option adds its value; "-" subtracts it. A tool's own row comes first.
OPTIONS = {
    "-r": "files", "--requirement": "files", "--requirements": "files", "--with-requirements": "files",
    "--extra": "extras", "--extras": "extras", "-E": "extras", "--no-extra": "-extras",
    "--group": "groups", "--only-group": "groups", "--only": "groups", "--with": "groups", "uv --with": "packages",
    "--no-group": "-groups", "--without": "-groups", "pdm --without": "-extras -groups",
    "-G": "extras groups", "pdm --group": "extras groups", "pdm --with": "extras groups",
}
SHORTHANDS = {"--all-extras": "--extra=" + ALL, "--all-groups": "--group=" + ALL, "--no-dev": "--no-group=dev"}


class Command(NamedTuple):
    words: List[str]  # An expression of the workflow is "$VALUE".
    folder: str       # absolute

    @property
    def rank(self) -> int:
        return rank_script(" ".join(self.words))

    def locate(self, path: str) -> str:
        return os.path.normpath(os.path.join(self.folder, path))


class Installs(NamedTuple):
    packages: Sequence[str] = ()  # requirements
    files: Sequence[str] = ()     # absolute paths of lists
    extras: Sequence[str] = ()
    groups: Sequence[str] = ()


def split_commands(script: str) -> Iterator[List[str]]:
    """Yields the words of each command. Those with a broken quotation are left out."""
    for command in re.split(r"\n|&&|\|\|?|;(?=\s*(?:then|fi|do|pip|python|pytest|cd)\b)", script.replace("\\\n", " ")):
        try:
            yield shlex.split(re.sub(r"\$\{\{.*?\}\}", "$VALUE", command), comments=True)
        except ValueError:
            continue


def find_checkout(project: Project, job: Job) -> str:
    return os.path.normpath(os.path.join(project.root, job.file.partition(WORKFLOWS)[0]))


def list_commands(project: Project, job: Job) -> List[Command]:
    """Returns the job's commands, up to and including the last one that runs tests."""
    def expand(text: str) -> str:
        return re.sub(r"\$\{\{ *github\.workspace *\}\}|\$\{?GITHUB_WORKSPACE\}?", lambda _: top, text)

    top, found = find_checkout(project, job), []
    for step in job.steps:
        folder = os.path.join(top, expand(step.folder))
        for words in split_commands(expand(step.script)):
            found.append(Command(words, folder))
            folder = found[-1].locate(words[1]) if words[1:] and words[0] == "cd" else folder
    last = max(reversed(range(len(found))), key=lambda at: found[at].rank, default=0)
    return found[:last + 1]


def find_invocation(command: Command) -> Optional[Invocation]:
    """Returns the call of pytest or of Django's runner, behind launchers such as `uv run`; else None."""
    words = command.words if command.rank else []
    calls = (parse_invocation(words[at:]) for at in range(len(words)) if words[at - 1:at] != ["--with"])
    return next((each for each in calls if each.is_test), None)


def read_installer(words: List[str]) -> Iterator[Argument]:
    """Yields the arguments that name something to install. Each `name` is a word of a value of OPTIONS."""
    starts = ((at, INSTALLS.fullmatch(os.path.basename(words[at]) + " " + words[at + 1]))
              for at in range(len(words) - 1) if words[0] != "echo")
    at, start = next((pair for pair in starts if pair[1]), (0, None))
    if not start:
        return
    tool, action = filter(None, start.groups())
    rest = [SHORTHANDS.get(word) or re.sub(r"^-[Udqv]+(?=[reG])", "-", word) for word in words[at + 2:]]
    for each in split_arguments(rest, lambda name, _: name in OPTIONS or VALUED.fullmatch(name)):
        extras = LOCAL_EXTRAS.fullmatch(each.value)
        if not each.name and action == "run":
            return
        if extras:
            yield Argument("extras", extras[1], [])
        elif each.name:
            fields = OPTIONS.get(tool + " " + each.name) or OPTIONS.get(each.name, "")
            yield from (each._replace(name=field) for field in fields.split())
        elif tool == "pip" or action == "add":
            yield each._replace(name="files" if action == "sync" else "packages")


def read_installs(commands: List[Command], extras: List[str], groups: List[str]) -> Installs:
    """`extras` and `groups` are the project's. A negation counts only in its own command."""
    found: Dict[str, List[str]] = {field: [] for field in Installs._fields}
    for command in commands:
        named: Dict[str, List[str]] = {}
        for each in read_installer(command.words):
            named.setdefault(each.name, []).append(each.value)
        lines = (line for text in named.get("packages", ()) for line in re.split(r",(?=[A-Za-z])(?![^\[]*\])", text))
        found["packages"] += [line for line in lines if PACKAGE.fullmatch(line) and name_of(line) not in TOOLS]
        found["files"] += [command.locate(path) for path in named.get("files", ())
                           if not path.endswith((".toml", ".py", ".cfg"))]
        for field, known in ("extras", extras), ("groups", groups):
            wanted, unwanted = (re.split(r"[, ]+", normalise(" ".join(named.get(key, ()))))
                                for key in (field, "-" + field))
            found[field] += [name for name in (known if ALL in wanted else wanted)
                             if name in known and name not in unwanted]
    return Installs(*(list(dict.fromkeys(values)) for values in found.values()))


def read_installs_as_released(job: Job, extras: List[str]) -> Installs:
    """For requests without AS_DECLARED, which must get the same packages on the nodes of 0.4.0 and 0.5.0."""
    packages = []
    for words in (words for step in job.steps for words in split_commands(step.script)):
        at = next((at for at, word in enumerate(words) if re.fullmatch(r"pip[\d.]*", word)), len(words))
        if words[at + 1:at + 2] == ["install"]:
            arguments = split_arguments(words[at + 2:], lambda option, _: VALUED_PIP.fullmatch(option))
            packages += [each.value for each in arguments if not each.name and PACKAGE.fullmatch(each.value)]
    text = "\n".join(step.script for step in job.steps)
    named = re.findall(r"(?:\.[\"']?\[|--extras?[= ][\"']?|install .*-E )([\w, -]+?)(?=\]| -|[\"']|$)", text, re.M)
    wanted = extras if "--all-extras" in text else map(normalise, re.split(r"[, ]+", " ".join(named)))
    return Installs([line for line in dict.fromkeys(packages) if name_of(line) not in TOOLS],
                    extras=list(dict.fromkeys(wanted)))
