"""The format for a whole Gradescope autograder: run_autograder runs in the sandbox, and its results.json gives the
tests and scores. It is used when gradescope.py cannot run the tests directly.

The script runs while its module is collected, as only then the tests are known. It can read all of the instructor's
files, and so can the submission. Students therefore see no test before the feedback is exported.
"""
from __future__ import annotations

import functools
import os
import re
import shutil
import signal
from typing import Any, Iterator, NoReturn

from . import AFTER_PUBLISHED, HIDDEN, Case, Failure, Found, Job, Module, Refusal, Tree, decode
from . import _gradescope, _results, _shell, gradescope
from ._expected import Expected
from ._gradescope import HOME, SCRIPT

KEYS = (_gradescope.KEY, "maximum")
SUBMISSION = "gradescope.submission"  # the folder that holds the student's files until the script runs
RESULTS = HOME + "/results/results.json"
SECONDS = 270  # the script's time limit, which is within the default of --module-timeout
PYTHONS = re.compile(r"(?<![\w/])python3\.\d+\b")
NOT_FOUND = re.compile(r"([\w+-][\w.+-]*): (?:command not found|not found|No such file or directory)$"
                       r"|No such file or directory: '([\w.+-]+)'", re.MULTILINE)
ERROR = re.compile(r"(?i)(error|exception|fatal)(:|$)|\b(cannot|can't|no such file|not found|permission denied|"
                   r"undefined reference|segmentation fault)\b|: \*\*\* ")


def survey(tree: Tree) -> Found | None:
    """At the upload: makes run_autograder the only module, if it has to run."""
    route = _gradescope.choose_route(tree)
    if not route.why:
        is_left = route.script and not gradescope.is_used(tree)
        return Found("Python tests (run_autograder is not run)", data={}) if is_left else None
    maximum = _gradescope.read_maximum(tree)
    expected = Expected(tree) if gradescope.is_used(tree) else None
    weights = expected.find_maximum(route.script) if expected and not (maximum or tree.has_solution) else None
    text = tree.text(route.script)
    garbled = not text.startswith("\x7fELF") and explain_garbled(text)
    if garbled:
        raise Refusal(garbled)
    packages, warnings, is_complete = _gradescope.read_setup(tree, route.script)
    pythons = sorted(set(PYTHONS.findall(text)))
    if pythons:
        warnings.append("run_autograder gets the Python of the evaluation for %s; `python =` in testmesh.ini sets its "
                        "version" % ", ".join(pythons))
    if re.search(r"^[^#\n]*\b(git (pull|clone|fetch)|curl|wget)\b", text, re.MULTILINE):
        warnings.append("run_autograder has no network, so its downloads fail")
    scripts = [tree.text(path) for path in tree.paths if path.endswith(".sh")]
    setup = _gradescope.read_beside(tree, route.script, "setup.sh")
    commands = [words[0] for script in [text, *scripts] for words in _shell.split_commands(script)]
    installed = _shell.list_installs(list(_shell.split_commands(setup))).skipped
    return Found(
        "Gradescope autograder", not_modules=tree.modules, packages=packages, submission=SUBMISSION, seconds=SECONDS,
        modules=[Module(route.script, visibility=AFTER_PUBLISHED, points=maximum or weights,
                        data={"weights": weights, "repeatable": expected.list_repeatable()} if expected else None)],
        data={"pythons": pythons, "programs": sorted({*commands, *installed, *_gradescope.list_compilers(tree)})},
        warnings=["run_autograder runs as it is, because %s. A submission can read the answers and forge results.json, "
                  "so students see only their points until you export the feedback" % route.why, *warnings],
        has_all_packages=is_complete, is_exclusive=True, is_isolated=True)


def cases(job: Job, module: Module) -> Iterator[Case]:
    """Runs the script, and yields a test for each of its results. If there are no results, the mark is withheld,
    because either the submission or the node may be the cause."""
    log = ""
    try:
        if not _gradescope.has_home():
            raise ValueError(_gradescope.NO_SANDBOX)
        lay_out_home(job, module)
        done = run_script(job)
        log = done.out + done.err
        results = read_results(done)
        if any(result.score < result.points for result in results) or sum(result.score for result in results) <= 0:
            check_programs(job, "\n".join([log, *(result.output for result in results)]))
        if module.data:
            results = _results.merge_repeated(results, module.data["repeatable"])
            results = _results.add_unreported(results, module.data["weights"] or 0)
    except Failure as failure:  # The script has exceeded its limit of time or output.
        results = [_results.Result(_results.TOTAL, _results.TOTAL, 0, 0, False, str(failure), AFTER_PUBLISHED)]
    except ValueError as error:
        yield _results.TOTAL, functools.partial(
            withhold_mark, job, str(error) + _shell.format_section("its output", log, is_end=True))
        return
    finally:
        job.data["log"] = log
    for note in sorted({result.note for result in results} - {""}):
        job.note("results.json: " + note)
    job.data["results"] = {result.id: result for result in results}
    for result in results:
        yield result.id, functools.partial(report_result, job, result)


def plugin(job: Job) -> object:
    """Returns a pytest plugin that records the points, title and visibility of each result."""
    class Results:
        def pytest_itemcollected(self, item: Any) -> None:
            result = job.data.get("results", {}).get(item.name)
            if result:
                job.tell(item, points=result.points, visibility=result.visibility, name=result.name,
                         number=result.number)

        def pytest_terminal_summary(self, terminalreporter: Any) -> None:
            """Writes the script's output to the module's log. The module is hidden, so only the instructor sees it."""
            terminalreporter.write(
                _shell.format_section("the output of run_autograder", job.data.get("log", ""), is_end=True))

    return Results()


def report_result(job: Job, result: _results.Result, item: Any) -> None:
    job.tell(item, score=result.score)
    if not result.has_passed or result.score < result.points:
        raise Failure(_shell.strip_colours(result.output).strip() or
                      "earned %g of %g points" % (result.score, result.points))
    print(_shell.strip_colours(result.output), end="")


def withhold_mark(job: Job, why: str, item: Any) -> NoReturn:
    job.tell(item, points=0, visibility=HIDDEN)
    job.withhold(item)
    raise Failure(why)


def lay_out_home(job: Job, module: Module) -> None:
    """Moves the files into /autograder, as on Gradescope. Links would not do: `find` and `cp -r` do not enter them."""
    _gradescope.make_home(os.path.basename(job.root), module.points)
    submission, source = os.path.join(job.root, SUBMISSION), os.path.join(job.root, os.path.dirname(module.path))
    os.makedirs(submission, exist_ok=True)
    os.rename(submission, HOME + "/submission")
    os.mkdir(HOME + "/source")
    for name in set(os.listdir(source)) - {".testmesh"}:
        os.rename(os.path.join(source, name), os.path.join(HOME, "source", name))
    with open(os.path.join(HOME, "source", SCRIPT), "rb") as file:
        script = file.read()
    with open(os.open(os.path.join(HOME, SCRIPT), os.O_WRONLY | os.O_CREAT, 0o755), "wb") as copy:
        copy.write(script if script.startswith(b"\x7fELF") else normalise_script(script))


def explain_garbled(script: str) -> str:
    """Returns a message if a decoded script had an invalid byte outside of its comments, or else ""."""
    before, found, _ = re.sub(r"""(?m)(^[ \t]*#.*|[ \t]#[^"'\n]*)$""", "", script).partition("\ufffd")
    return found and "%s: line %d is not UTF-8; save the file as UTF-8" % (SCRIPT, before.count("\n") + 1)


def normalise_script(script: bytes) -> bytes:
    """Gives a script Unix line ends, and a line for Bash unless it names an interpreter. Absolute paths of Python are
    removed, because only the Python on PATH has the tests' packages. Raises ValueError for a garbled script, which
    an earlier release may have stored."""
    text = decode(script)
    if explain_garbled(text):
        raise ValueError(explain_garbled(text))
    text = re.sub(r"\A#! */usr/(local/)?bin/(?=python)", "#!/usr/bin/env ", text)
    text = re.sub(r"/usr/(local/)?bin/(?=python(3[\d.]*)?\s)", "", text)
    return (text if text.startswith("#!") else "#!/bin/bash\n" + text).encode()


def run_script(job: Job) -> _shell.Result:
    def stop(number: int, frame: object) -> NoReturn:
        raise Failure("run_autograder exceeds its time limit (test_timeout: %d s by default, at least 60 s)" % SECONDS)

    env = _shell.make_environment(job.root)
    tools = env["PATH"].split(os.pathsep)[0]
    for name in job.data["pythons"]:
        os.symlink("python3", os.path.join(tools, name))
    before = signal.signal(signal.SIGURG, stop)  # the node's signal that a collection takes too long
    try:
        return _shell.run([os.path.join(HOME, SCRIPT)], HOME, env=dict(env, PWD=HOME))
    except OSError as error:
        raise ValueError("run_autograder cannot be started; the node may lack its interpreter: %s" % error) from None
    finally:
        signal.signal(signal.SIGURG, before)


def find_first_error(done: _shell.Result) -> str:
    """Returns the first line of the output that looks like an error, or "". Skips indented lines, which quote code."""
    lines = _shell.strip_colours(done.err + "\n" + done.out).splitlines()
    return next((line.strip()[:_shell.SHOWN_WIDTH] for line in lines if line[:1].strip() and ERROR.search(line)
                 and "warning:" not in line.lower()), "")


def read_results(done: _shell.Result) -> list[_results.Result]:
    """Parses results.json. Raises ValueError if it is invalid, missing, or empty, as after a crash of run_tests.py."""
    if not os.path.isfile(RESULTS) or not os.path.getsize(RESULTS):
        end = _shell.describe_crash("run_autograder writes no results.json, and", done)
        first = find_first_error(done)
        raise ValueError(end if first in end else "%s; its first error: %s" % (end, first))
    if os.path.getsize(RESULTS) > 2 * _shell.OUTPUT_MAX:
        raise ValueError("the results.json of run_autograder has more than %d MiB" % (2 * _shell.OUTPUT_MAX >> 20))
    try:
        with open(RESULTS, "rb") as file:
            return _results.read(file.read(2 * _shell.OUTPUT_MAX))
    except (OSError, ValueError) as error:
        raise ValueError("the results.json of run_autograder is invalid: %s" % error) from None


def check_programs(job: Job, output: str) -> None:
    """Raises ValueError if `output` reports a missing program that the instructor's scripts use and the node lacks."""
    for name in sorted({name for names in NOT_FOUND.findall(output) for name in names} & set(job.data["programs"])):
        if not shutil.which(name):
            raise ValueError("run_autograder needs the program %s, which the node does not have" % name)
