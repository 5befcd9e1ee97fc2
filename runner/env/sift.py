"""Finds a subset of a project's requirements that can be installed, after the whole list has failed.

    python -I -S sift.py IN TEMP COMMAND…

The script runs the installer's resolver, drops or unpins a line that the error names, and repeats until the rest
resolves. If an error names no line, it bisects the list. Only the installer decides whether lines are compatible.

The folder IN has requirements.txt, constraints.txt, those of their lines that must stay in fixed.txt, and the output of
the failed build in failed.txt. declared.txt has the project's own lists, as describe_repairs.py writes them; if it is
empty, all lines are of one such list.
COMMAND resolves lists of the first two names in TEMP. The result is printed as JSON,
for build_sift.c:

    {"requirements": text, "constraints": text,
     "pins": text,           the versions that COMMAND chose for these lists, or ""
     "no_build": [name],     packages that have no wheel and failed to build
     "from_index": bool,     whether the index lacks a package or a version that is in "left_out"
     "left_out": [text],     a note for each requirement that was dropped or unpinned
     "older": [text],        a note for each failed build that the resolver has avoided with older versions
     "repair": int, "repair_note": text}    the gravest change to a declared list (proto/base/repair.h), and its note

The output of failed runs goes to standard error, so that the node can recognise an unreachable index, which is no
reason to drop anything. The exit code is 1 if nothing can be installed at all, or as soon as COMMAND itself, and not a
build script, prints one of the phrases in IN/index-errors.txt."""
import json
import os
import re
import subprocess
import sys
import textwrap
from typing import Callable, Dict, List, NamedTuple, Optional, Sequence, Set, Tuple

RUNS_MAX = 300
# These errors arise during resolution, so resolving the same lists again would only repeat them.
UNSOLVED = ("No solution found when resolving", "ERROR: No matching distribution found", "ERROR: ResolutionImpossible",
            "Getting requirements to build wheel: finished with status 'error'",
            "Preparing metadata (pyproject.toml): finished with status 'error'",
            "Preparing metadata (setup.py): finished with status 'error'")
PIP_BUILD_FAILED = "finished with status 'error'"
NAME = r"[A-Za-z0-9][\w.-]*"
# Each pattern captures one name or a list. "Failed to build" also begins sentences, so it is not enough by itself.
FAILED_BUILDS = (r"Failed to (?:download and )?build\s+`(%s)" % NAME,  # uv
                 r"Failed building wheel for (%s)" % NAME,
                 r"(?m)^ *Failed to build (%s(?: %s)*)$" % (NAME, NAME),
                 r"Could not build wheels for (.*), which is required",  # pip 22 and 23
                 r"pyproject\.toml based projects(?: \(|\n *╰─> )(%s(?:, %s)*)" % (NAME, NAME))
PIP_FETCHED = re.compile(r"(?m)^ *(?:Collecting|Downloading|Using cached|Processing) (?:\S*/)?(\S+)")
# A part of a name may begin with a digit too, as in python-3parclient-4.2.tar.gz.
SOURCE_FILE = re.compile(r"^(%s?)-\d+(?:(?:[a-z]|rc|dev|post)\d*)?(?:[.!+]\S*)?\.(?:tar\.\w+|tgz|zip)$" % NAME)
PIP_UNPREPARED = re.compile(r"Failed to build '(%s)' when " % NAME)
NOT_IN_INDEX = "was not found in the package registry"
# The index has no fitting file, in the words of uv and of pip.
NO_FILE = re.compile(r"was not found in the|there (is|are) no versions? of|only \S+ is available"
                     r"|only the following versions|has no wheels with|No matching distribution found")
REASON_MAX = 300
LEFT_OUT, INCOMPLETE, FAILED = 1, 2, 3
CONSTRAINT = "-c "
WHEEL = "; another Python may have a wheel (--python)"
# The output of a failed build script, as uv and pip quote it (transcript.h). failed.txt may have a gap.
BLOCK = r"(?P<block>(?:(?P=indent)%s.*\n| *\n|\[\.\.\. \d+ bytes left out \.\.\.\]\n.*\n)*)"
QUOTES = (r"(?m)^(?P<title>)(?P<indent> +)\[std...\]\n" + BLOCK % "",
          r"(?m)^(?P<indent> *)× (?!.*install.* dependencies)(?P<title>.*)\n"
          r"(?:.*\n){1,3}?.*> \[\d+ lines of output\]\n" + BLOCK % "    ")


class Line(NamedTuple):
    text: str
    is_constraint: bool

    @property
    def name(self) -> str:
        return re.match(r"[a-z0-9-]*", self.text).group()  # type: ignore[union-attr]


Resolver = Callable[[List[Line]], str]


class Sift:
    """The search. `resolve` returns "" for lines that can be installed together, and otherwise the error."""

    def __init__(self, resolve: Resolver) -> None:
        self.resolve = resolve
        self.why: Dict[Line, str] = {}  # the error for which each line was dropped

    def fit(self, lines: List[Line]) -> List[Line]:
        """Returns the lines that can be installed together, some perhaps unpinned. Earlier lines take priority."""
        kept = lines
        conflicts: Dict[Line, Set[Line]] = {}
        error = self.resolve(kept)
        while error:
            named = find_blamed(error, kept)
            if not named:
                return self.fit_by_halves(lines)
            line = min(named, key=lambda line: (not line.is_constraint, not strip_version(line), -kept.index(line)))
            other = None if NOT_IN_INDEX in error else strip_version(line)
            self.why.setdefault(line, error)
            instead = [other] if other else []
            conflicts.update(dict.fromkeys([line, *instead], conflicts.get(line, set()) | set(named) - {line}))
            kept = [one for found in kept for one in (instead if found == line else [found])]
            error = self.resolve(kept)
        others = [other for other in map(strip_version, lines) if other]
        for line in lines + others:  # Restore lines whose conflicting lines were dropped later.
            if line in map(strip_version, kept):
                continue
            rest = [found for found in kept if found != strip_version(line)]
            if not conflicts.get(line, set()) <= set(kept) and not self.resolve(rest + [line]):
                kept = rest + [line]
        return kept

    def fit_by_halves(self, lines: List[Line]) -> List[Line]:
        """Like fit(), but by bisection, for errors that name no line."""
        error = self.resolve([])
        if error:
            raise ValueError(error)
        kept = self.put_back([], lines)
        others = [strip_version(line) for line in lines if line not in kept]
        return self.put_back(kept, [other for other in others if other])

    def put_back(self, kept: List[Line], suspects: List[Line]) -> List[Line]:
        """Returns `kept` plus the `suspects` that are compatible with it."""
        more = kept + suspects
        error = self.resolve(more) if suspects else ""
        if not error:
            return more
        if len(suspects) == 1:
            self.why.setdefault(suspects[0], error)
            return kept
        half = len(suspects) // 2
        return self.put_back(self.put_back(kept, suspects[:half]), suspects[half:])


def expand_rows(error: str, rows: List[str]) -> str:
    """Replaces pip's references "-r FILE (line N)" by the text of that line."""
    def row(found: "re.Match[str]") -> str:
        number = int(found.group(1))
        return rows[number - 1] if 0 < number <= len(rows) else found.group()
    return re.sub(r"-r \S+ \(line (\d+)\)", row, error)


def without_log(error: str) -> str:
    """Removes uv's log, which names packages that have nothing to do with the failure."""
    return re.sub(r"(?m)^(?:TRACE|DEBUG|WARN) .*\n(?:  Caused by: .*\n)*", "", error)


def script_reason(block: str) -> str:
    """The first error of a compiler, else the last line that names an error, else the last line."""
    lines = [line for line in map(str.strip, block.split("\n"))
             if line not in ("", "[stdout]", "[stderr]", "[end of output]")]
    errors = [line for line in lines if re.match(r"(?i)(?!error: command ).*(error|exception): ", line)]
    of_compiler = [line for line in lines if re.search(r":\d+: error: |: fatal error: |ld: cannot find ", line)]
    return textwrap.shorten((of_compiler[:1] or errors or lines or [""])[-1], REASON_MAX)


def without_scripts(error: str) -> Tuple[str, Dict[str, str]]:
    """Returns the installer's own output, and a map from package to the error of its failed build script. The key is ""
    if pip names no package."""
    reasons = {}

    def cut_quote(found: "re.Match[str]") -> str:
        wheel = re.match(r"Building wheel for (\S+)", found["title"])
        reasons[normalised(wheel[1]) if wheel else ""] = script_reason(found["block"])
        return ""

    for quote in QUOTES:
        error = re.sub(quote, cut_quote, error)
    if reasons:
        reasons = {**dict.fromkeys(failed_builds(error), list(reasons.values())[-1]), **reasons}
    return error, reasons


def normalised(text: str) -> str:
    return re.sub(r"[-_.]+", "-", text).lower()


def names_in(text: str) -> List[str]:
    return re.findall(r"[a-z0-9]+(?:-[a-z0-9]+)*", normalised(text))


def find_blamed(error: str, lines: List[Line]) -> List[Line]:
    """Returns the lines that a resolver's error names."""
    until, _, fault = error.partition(PIP_BUILD_FAILED)
    origins = re.findall(r"(?m)^(?:Collecting|Processing) .* \(from (?:.*->)?(.*)\)$", until) if fault else []
    if origins:
        return [line for line in lines if line.text == origins[-1]]
    flat = " ".join(error.split())
    reasons = re.findall(r"(?<!conclude that )you require (.*?)(?:, we can|, |\. |$)", flat) or \
        re.findall(r"ERROR: Could not find a version .* \(from (?!versions:)(.*?)\)", error) or \
        re.findall(r"(?m)^(?:ERROR:| +The user requested \(constraint\)) (.*)", error) or [flat]
    names = set(names_in(" ".join(reasons)))
    return [line for line in lines if line.name in names]


def strip_version(line: Line) -> Optional[Line]:
    """Returns the line without its version. Returns None if it has no version, has hashes, or is a constraint."""
    found = re.match(r"([a-z0-9-]+(?:\[[^\]]*\])?)[<>=!~][^ ]*( ; (?:(?! --hash=).)*)?$", line.text)
    return Line(found.group(1) + (found.group(2) or ""), False) if found and not line.is_constraint else None


def reason(error: str) -> str:
    """An installer's first reason in one line."""
    flat = " ".join(error.split())
    found = re.search(r"Because (.+?)(?:,? and you require|, we can conclude)", flat) or \
        re.search(r"(?m)^(?:error|ERROR): (.*)", error)
    return (found.group(1) if found else flat)[:REASON_MAX].replace("`", "")


def failed_builds(error: str) -> List[str]:
    """Returns the packages whose build has failed. `error` must be without the output of build scripts."""
    found = [name for pattern in FAILED_BUILDS for names in re.findall(pattern, error) for name in names_in(names)]
    until, has_failed, _ = error.partition(PIP_BUILD_FAILED)
    if has_failed and not found:  # If the metadata fails, an older pip names only the file that it has fetched last.
        found = SOURCE_FILE.findall("".join(PIP_FETCHED.findall(until)[-1:]))
    # This comes last, because pip also says it of a package whose build requirement has failed to build.
    return sorted(set(map(normalised, found or PIP_UNPREPARED.findall(error)[:1])))


def explain_older(name: str, chosen: str, why: str) -> str:
    """`chosen` is the output of a resolver that could not build the package `name`."""
    words = " ".join(re.findall(r"(?m)^Would install (.*)", chosen)) or chosen
    versions = {normalised(other): version for other, version in re.findall(r"([\w.-]+)(?:==|-)(\d[\w.!+]*)", words)}
    change = "%s %s is used, because a newer release" % (name, versions[name]) if name in versions else \
        "older versions of the packages that need %s are used, because it" % name
    return "%s cannot be built here%s%s" % (change, why and ": " + why, WHEEL)


def read(folder: str, name: str) -> str:
    try:
        with open(os.path.join(folder, name), encoding="utf-8", errors="replace", newline="") as file:
            return file.read()
    except FileNotFoundError:
        return ""


Lists = Tuple[str, str]  # requirements and constraints


def to_lists(lines: List[Line]) -> Lists:
    wanted, bounds = ("".join(sorted(line.text + "\n" for line in lines if line.is_constraint == kind))
                      for kind in (False, True))
    return wanted, bounds


class Installer:
    """Runs the resolver on lists that it writes into `folder`, and caches the results."""

    def __init__(self, folder: str, command: List[str], no_build: List[str], index_errors: List[str]) -> None:
        self.folder = folder
        self.command = command
        self.index_errors = index_errors
        self.head = "".join("--only-binary %s\n" % name for name in no_build)
        self.errors: Dict[Lists, str] = {}
        self.chosen: Dict[Lists, str] = {}
        self.scripts: Dict[str, Dict[str, str]] = {}  # the errors of build scripts, by the result of resolve()

    def write(self, name: str, text: str) -> None:
        with open(os.path.join(self.folder, name), "w", encoding="utf-8") as file:
            file.write(text)

    def resolve(self, lines: List[Line]) -> str:
        lists = to_lists(lines)
        if lists not in self.errors:
            if len(self.errors) > RUNS_MAX:
                return "too much of the list cannot be installed"
            self.write("requirements.txt", self.head + lists[0])
            self.write("constraints.txt", lists[1])
            found = subprocess.run(self.command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, check=False)
            self.chosen[lists] = found.stdout.decode("utf-8", "replace")
            output = expand_rows(found.stderr.decode("utf-8", "replace") + self.chosen[lists],
                               (self.head + lists[0]).splitlines())
            error, scripts = without_scripts(output)
            if any(phrase in error for phrase in self.index_errors):
                sys.stderr.write(output)
                raise ValueError(error)
            error = without_log(error)
            self.scripts[error] = scripts
            sys.stderr.write(without_log(output) if found.returncode else "")
            self.errors[lists] = (error or "the installer ended with %d" % found.returncode) if found.returncode else ""
        return self.errors[lists]


def read_declared(text: str, lines: List[Line]) -> List[List[Line]]:
    """Returns the lists that the project declares, as far as `lines` still has them."""
    blocks = [set(block.splitlines()) for block in text.split("\n\n")]
    return [[line for line in lines if not text or CONSTRAINT * line.is_constraint + line.text in block]
            for block in blocks]


def is_refused(line: Line, declared: List[Line], installer: Installer) -> bool:
    """Whether the installer refuses the list `declared` by itself. The package of a dropped constraint was needed."""
    return bool(installer.resolve(declared + [Line(line.text, False)] * line.is_constraint))


def sift(inputs: str, folder: str, command: List[str], unbuildable: Sequence[str] = ()) -> Dict[str, object]:
    rows = read(inputs, "requirements.txt").splitlines()
    error, scripts = without_scripts(without_log(expand_rows(read(inputs, "failed.txt"), rows)))
    no_build = sorted({*(row.split()[1] for row in rows if row.startswith("--only-binary ")), *failed_builds(error),
                       *unbuildable})
    lines = [Line(row, False) for row in rows if row and not row.startswith("--")]
    lines += [Line(row, True) for row in read(inputs, "constraints.txt").splitlines() if row]
    installer = Installer(folder, command, no_build, read(inputs, "index-errors.txt").splitlines())
    is_same_head = installer.head == "".join(row + "\n" for row in rows if row.startswith("--"))
    if is_same_head and any(phrase in error for phrase in UNSOLVED):
        installer.errors[to_lists(lines)] = error  # The failed build has already tried these lists.
        installer.scripts[error] = scripts
    must_stay = {"pytest", *read(inputs, "fixed.txt").splitlines()}
    declared = read_declared(read(inputs, "declared.txt"), lines)
    fixed = [line for line in lines if line.text in must_stay]
    lines = [line for line in lines if line.text not in must_stay]
    search = Sift(lambda some: installer.resolve(fixed + some))
    # Drop pinned constraints on packages that failed to build. A resolver would evade them by choosing ancient versions
    # of the packages that depend on those.
    search.why.update((line, error) for line in lines
                      if line.is_constraint and "==" in line.text and line.name in failed_builds(error))
    # A student's pins are in order of priority, which the errors of installers do not respect.
    are_pins = len(must_stay) > 1 and all(line.is_constraint for line in lines)
    fit = search.fit_by_halves if are_pins else search.fit
    try:
        kept = fixed + fit([line for line in lines if line not in search.why])
    except ValueError as failure:
        # Preferred versions may have avoided a failed build of the fixed lines. A dry run of pip ignores them.
        more = set(failed_builds(str(failure))) - set(no_build)
        if not more or len(must_stay) == 1:
            raise
        return sift(inputs, folder, command, [*unbuildable, *more])
    dropped = [line for line in lines if line in search.why and line not in kept]
    from_index = any(NO_FILE.search(" ".join(search.why[line].split()))
                     for line in dropped if line.name not in no_build)

    def explain_build(line: Line) -> str:
        """Returns "" unless the line was dropped for a failed build."""
        why = search.why[line]
        reasons = {**scripts, "": "", **installer.scripts.get(why, {})}
        name = next((name for name in [line.name, *names_in(reason(why)), ""] if reasons.get(name)), None)
        if name is not None:
            return "%s cannot be built here: %s" % (name or "it or a package that it needs", reasons[name]) + WHEEL
        return reason(why) + " and cannot be built here" + WHEEL if line.name in no_build else ""

    def is_replaced(line: Line) -> bool:
        return line.is_constraint or strip_version(line) in kept

    def judge(line: Line) -> int:
        lists = [[other for other in each if other not in unbuilt] for each in declared if line in each]
        if lists and line in unbuilt:
            return INCOMPLETE if is_replaced(line) else LEFT_OUT
        return FAILED if any(is_refused(line, each, installer) for each in lists) else 0

    unbuilt = set(filter(explain_build, dropped))
    notes = ["%s is %s: %s" % (line.text.split(" --hash")[0], "taken in another version" if is_replaced(line) else
                               "left out", explain_build(line) or reason(search.why[line])) for line in dropped]
    repair, repair_note = 0, ""
    for line, note in zip(dropped, notes):
        repair, repair_note = max((repair, repair_note), (repair < FAILED and judge(line), note), key=lambda at: at[0])
    requirements, constraints = to_lists(kept)
    chosen = installer.chosen.get((requirements, constraints), "")
    older = [explain_older(name, chosen, scripts.get(name, "")) for name in failed_builds(error)
             if not any(name in names_in(note) for note in notes)]
    if ":all:" in no_build:
        older.append("after several failed builds only wheels are used, so packages may have older versions")
    return {"requirements": requirements, "constraints": constraints, "no_build": no_build, "from_index": from_index,
            "pins": "" if " --hash=" in requirements + constraints else chosen, "left_out": sorted(notes),
            "older": older, "repair": repair, "repair_note": repair_note}


def main() -> int:
    try:
        print(json.dumps(sift(sys.argv[1], sys.argv[2], sys.argv[3:])))
    except ValueError:  # The installer's output is already on standard error.
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
