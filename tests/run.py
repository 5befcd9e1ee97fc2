#!/usr/bin/env python3
"""Runs the tests and counts them. `./boot.sh test` installs what they need, and calls this with --build.

    python3 tests/run.py                   the quick tests, on the release build
    python3 tests/run.py --ci              the other tests that CI runs, and all C tests with sanitizers
    python3 tests/run.py --full [PART …]   all tests with large numbers, or some parts of that
    python3 tests/run.py --only unit       one suite, in both of the first two sizes
    python3 tests/run.py --only test_api   programs and files whose name has that in it
    python3 tests/run.py --list            the suites and the parts

Each cmocka function, each fuzzer and each pytest test counts as one. Failures are shown in full, and
the last line is "N passed, N failed, N skipped". Logs of everything, and the folders of failed tests, are kept
in build/test-logs.

Tests run beside each other on a machine that has few cores. One that fails runs again when all others have
ended, for diagnosis only: the end says whether it passed alone, and it counts as failed in any case.
"""

import argparse
import atexit
import collections
import concurrent.futures
import glob
import hashlib
import json
import os
import queue
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import typing
import xml.etree.ElementTree as xml

import needs
import parts
import surroundings
from lib import cpu_time, required_python, sandbox_probe, stretched  # noqa: F401

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
BUILD = os.path.join(ROOT, "build")
LOGS = os.path.join(BUILD, "test-logs")
SECONDS = os.path.join(ROOT, "tests", "seconds.json")  # of the long jobs, which begin first; --record writes it
LONG_S = 20
CORES = int(os.environ.get("TESTMESH_JOBS") or len(os.sched_getaffinity(0)))
CALLERS_PATH = os.environ.get("PATH", "")  # builds use the compiler and CMake that ./boot.sh does
BUILD_S = 3600
SILENCE_S = 30  # longest time without a line of progress
PROGRAM_S = 900  # one cmocka program; the slowest builds environments, 300 s on a busy machine
PYTEST_S = 30 * 60
PYTEST_FULL_S = 6 * 3600
FUZZ_S = 1  # with --only, after all seeds
FUZZ_RUNS = 3000  # or so many inputs, where that is sooner
FUZZ_FULL_S = 60
FUZZ_MEMORY_MB = 2048
FUZZ_BYTES = 1 << 17  # of an input, so that no stretched seed is cut
FUZZ_SHOWN = 4000  # the end says it all; before it stand thousands of lines of progress
LANES = 5  # jobs beside each other, which wait more than they work; each lane has its own users (tests/lib/node.py)
VENV = threading.Lock()
RUNNING = set()  # process groups; they end with us
STARTING = threading.RLock()  # stop() keeps it, or the lanes would begin their next jobs
SIGNAL_S = 0.1  # longest delay before a signal is handled
SLOWEST = 10  # that the end names
AGAIN_MAX = 20  # tests that may run again, alone: with more, something is broken
AGAIN_S = 300  # the tests of a longer job do not run again
SHOWN = 20000  # characters of a failing program's output; all of it is in its log


class Job(typing.NamedTuple):
    name: str
    run: typing.Callable  # (lane) -> [Result]
    part: str = ""  # of --full
    is_alone: bool = False


class Result:
    """What one program gave: counts, and what to show of it."""

    def __init__(self, name):
        self.name = name
        self.passed = self.failed = self.skipped = 0
        self.seconds = self.cpu_seconds = 0.0
        self.failures = []  # (test, text)
        self.again = None  # (tests that failed) -> the Result of running them alone
        self.skips = []  # (test, reason)

    def fail(self, test, text):
        self.failed += 1
        self.failures.append((test, text))

    def skip(self, test, reason):
        self.skipped += 1
        self.skips.append((test, reason))


def skipped_job(name, part, count=1, reason=""):
    """Stands in for `count` tests that cannot run; by default, because they need the sandbox."""
    result = Result(name)
    for _ in range(count):
        result.skip(name, reason or sandbox_probe.why_not())
    return Job(name, lambda lane: [result], part)


def run_command(argv, log, timeout, env=None, cwd=ROOT):
    """Runs a program in a session of its own, so that nothing of it is left when the time is over.
    Returns (exit code, or None for the time limit; output; CPU seconds)."""
    os.makedirs(LOGS, exist_ok=True)
    with open(os.path.join(LOGS, log), "w+b") as out, cpu_time.Counter() as counter:
        with STARTING:
            process = subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=out, stderr=out, cwd=cwd,
                                       env=env or os.environ, start_new_session=True)
            RUNNING.add(process.pid)
        late = threading.Timer(timeout, kill_group, [process.pid])
        late.start()
        _, status, used = os.wait4(process.pid, 0)
        is_late = not late.is_alive()
        late.cancel()
        process.returncode = os.waitstatus_to_exitcode(status)
        kill_group(process.pid)
        RUNNING.discard(process.pid)
        out.seek(0)
        return (None if is_late else process.returncode, out.read().decode("utf-8", "replace"),
                counter.seconds() or used.ru_utime + used.ru_stime)


def kill_group(pid):
    try:
        os.killpg(pid, signal.SIGKILL)
    except ProcessLookupError:
        pass


def stop(number, frame):
    """Who ends us ends the tests: they are in sessions of their own."""
    STARTING.acquire()
    for pid in list(RUNNING):
        kill_group(pid)
    surroundings.remove_temporary_folder()
    os._exit(128 + number)


def cut(text):
    return text if len(text) <= SHOWN else text[:SHOWN // 4] + "\n[…]\n" + text[-SHOWN * 3 // 4:]


# ---- builds ----

def run_step(name, argv, env=None):
    """Runs a command that tests depend on. If it fails, the run ends with one failure."""
    def run(lane):
        result, begin = Result(name), time.monotonic()
        code, output, result.cpu_seconds = run_command(argv, name + ".log", BUILD_S, env)
        result.seconds = time.monotonic() - begin
        if code != 0:
            result.fail(name, cut(re.sub(r"^\[\d+/\d+\] .*\n", "", output, flags=re.M)))
        return [result]

    results = run_all([Job(name, run)], 1)[name]
    if results[0].failed:
        print("%d passed, %d failed, %d skipped" % tuple(show(name, results)))
        sys.exit(1)


def build_preset(preset, targets, options):
    # Optimising doubles the time of the fuzzers' build, which only their long runs repay.
    settings = f"-DTESTMESH_SANITIZE_LEVEL={'g' if options.full else '0'}" if preset == "fuzz" else ""
    script = f'cmake --preset {preset} {settings} && cmake --build --preset {preset} --parallel {CORES} --target "$@"'
    run_step(f"build-{preset}", ["sh", "-c", script, "sh", *targets], dict(os.environ, PATH=CALLERS_PATH))


def require(programs, options):
    """With --build, builds each (preset, target) once. A suite calls this before it collects its tests."""
    missing = set(programs) - options.built if options.build else set()
    options.built |= missing
    for preset in sorted({preset for preset, _ in missing}):
        build_preset(preset, sorted(target for own, target in missing if own == preset), options)


# ---- cmocka ----

TAP_LINE = re.compile(r"^\s*(not ok|ok) (\d+)(?: - (\S+))?(.*)$")


def run_program(name, path):
    """Runs one cmocka program. Its TAP says how each function ended; an exit code that does not fit
    it (a crash, a leak found at the end) is a failure more."""
    result = Result(name)
    if not os.path.exists(path):
        result.fail(name, f"{path} has not been built")
        return result
    env = dict(os.environ, CMOCKA_MESSAGE_OUTPUT="TAP")
    begin = time.monotonic()
    # Where it was compiled: what it finds beside its source may have a path from there.
    code, output, result.cpu_seconds = run_command([path], name + ".log", PROGRAM_S, env,
                                                   os.path.dirname(os.path.dirname(path)))
    result.seconds = time.monotonic() - begin
    for line in output.splitlines():
        found = TAP_LINE.match(line)
        if not found:
            continue
        test = f"{name}: {found.group(3) or found.group(2)}"
        if "# SKIP" in line.upper():
            reason = re.search(r"#\s*skip\S*\s*(.*)", line, re.I)
            result.skip(test, reason.group(1) if reason else "")
        elif found.group(1) == "ok":
            result.passed += 1
        else:
            result.fail(test, cut(output))
    counted = result.passed + result.failed + result.skipped
    if code == result.failed:  # what cmocka ends with when nothing else is wrong
        result.again = lambda tests: run_program(name + "-again", path)
    if code is None:
        result.fail(name, f"does not end within {PROGRAM_S} s\n" + cut(output))
    elif code != 0 and result.failed == 0:
        result.fail(name, f"ended with {code}\n" + cut(output))
    elif counted == 0:
        result.fail(name, "ran no test\n" + cut(output))
    return result


def programs(kind, options):
    """(name, path) of the cmocka programs of one kind, as tests/CMakeLists.txt names them."""
    sources = glob.glob(os.path.join(ROOT, "tests", kind, "*", "test_*.c"))
    names = [f"{kind}_{folder}_{file[:-2].replace('test_', '')}"
             for *_, folder, file in (source.split("/") for source in sources)]
    return [(name, os.path.abspath(os.path.join(getattr(options, options.preset), "tests", name)))
            for name in sorted(names)]


def wanted_programs(kind, options):
    return [(name, path) for name, path in programs(kind, options)
            if options.wants(kind, name) and options.has_part(parts.part_of(kind))]


def suite_unit(options):
    """Short jobs that only compute: they come last, and keep the processor busy while the last others wait."""
    wanted = wanted_programs("unit", options)
    require([(options.preset, name) for name, _ in wanted], options)
    return [Job(row[0], lambda lane, row=row: [run_program(*row)], parts.part_of("unit")) for row in wanted]


def suite_it(options):
    """One job: these programs set limits on real processes, and none runs beside another one."""
    wanted, part = wanted_programs("it", options) if "ci" in options.sizes else [], parts.part_of("it")
    if sandbox_probe.why_not():
        return [skipped_job(name, part) for name, _ in wanted]
    require([(options.preset, name) for name, _ in wanted], options)
    return [Job("it", lambda lane: [run_program(*row) for row in wanted], part)] if wanted else []


# ---- fuzzers ----

def why_no_fuzzers():
    if not shutil.which("clang-22"):
        return "clang-22 is not installed"
    runtime = subprocess.check_output(["clang-22", "--print-resource-dir"], text=True).strip()
    return "" if glob.glob(f"{runtime}/lib/*/libclang_rt.fuzzer*") else "libclang-rt-22-dev is not installed"


def run_fuzzer(path, seconds, runs):
    name = os.path.basename(path)
    result = Result(name)
    seeds = glob.glob(os.path.join(ROOT, "tests", "fuzz", "*", name[len("fuzz_"):]))
    begin = time.monotonic()
    with tempfile.TemporaryDirectory() as found:
        stretched.write([file for folder in seeds for file in glob.glob(folder + "/*")], found)
        argv = [path, f"-max_len={FUZZ_BYTES}", f"-max_total_time={seconds}", f"-runs={runs}", "-timeout=10", "-print_final_stats=1",
                "-print_funcs=0", f"-rss_limit_mb={FUZZ_MEMORY_MB}", f"-artifact_prefix={LOGS}/{name}-", found]
        code, output, result.cpu_seconds = run_command(argv + seeds, name + ".log", seconds + 60)
    result.seconds = time.monotonic() - begin
    if code == 0:
        result.passed += 1
    else:
        result.fail(name, f"ended with {code}\n" + output[-FUZZ_SHOWN:])
    return result


def suite_fuzz(options):
    sources = sorted(glob.glob(os.path.join(ROOT, "tests", "fuzz", "*", "fuzz_*.c")))
    names = [os.path.splitext(os.path.basename(source))[0] for source in sources]
    seconds = FUZZ_FULL_S if options.full else FUZZ_S

    def run(name):
        path = os.path.join(options.fuzz, "fuzz", name)
        if os.path.exists(path):
            return run_fuzzer(path, seconds, -1 if options.full else FUZZ_RUNS)
        missing = Result(name)
        missing.fail(name, f"{path} has not been built")
        return missing

    names = [name for name in names if options.wants("fuzz", name) and (options.full or options.only)
             and options.has_part(parts.part_of("fuzz"))]
    if names and why_no_fuzzers():
        return [skipped_job("fuzz", parts.part_of("fuzz"), len(names), why_no_fuzzers())]
    require([("fuzz", name) for name in names], options)
    return [Job(name, lambda lane, name=name: [run(name)], parts.part_of("fuzz")) for name in names]


# ---- pytest ----

def ensure_venv(name, *lists):
    """A virtual environment with what is pinned in deps/, made anew when the pins change."""
    lists = [os.path.join(ROOT, "deps", file) for file in lists]
    pins = [word for file in lists for word in ("-r", file)]
    stamp = hashlib.sha256((sys.version + " compiled").encode())
    for path in lists:
        with open(path, "rb") as file:
            stamp.update(file.read())
    stamp = stamp.hexdigest()
    venv = os.path.join(BUILD, name)
    mark = os.path.join(venv, "pins")
    python = os.path.join(venv, "bin", "python")
    if os.path.exists(mark):
        with open(mark) as file:
            if file.read() == stamp and os.path.exists(python):
                return python
    shutil.rmtree(venv, ignore_errors=True)
    uv = os.environ.get("TESTMESH_UV") or shutil.which("uv")
    real = os.path.realpath(sys.executable)  # Nodes and sandboxes know only this folder, and no link to it.
    if uv:
        steps = [[uv, "venv", "--quiet", "--python", real, venv],
                 [uv, "pip", "install", "--quiet", "--compile-bytecode", "--python", python, *pins]]
    else:
        steps = [[real, "-m", "venv", venv],
                 [python, "-m", "pip", "install", "--quiet", *pins]]
    env = dict(os.environ)
    # uv reads none of pip's settings: an index or certificate of the machine counts for both.
    for ours, pips in (("UV_INDEX_URL", "PIP_INDEX_URL"), ("SSL_CERT_FILE", "PIP_CERT"),
                       ("UV_FIND_LINKS", "PIP_FIND_LINKS")):
        if pips in env:
            env.setdefault(ours, env[pips])
    for step in steps:
        subprocess.run(step, check=True, env=env, stdin=subprocess.DEVNULL, stdout=sys.stderr)
    with open(mark, "w") as file:
        file.write(stamp)
    return python


def python_for(options):
    if "ci" in options.sizes:
        return ensure_venv("test-venv", "python-tests.txt", "python-ci.txt")
    return ensure_venv("quick-venv", "python-tests.txt")


def pytest_environment(options, build=None):
    """`build`: the folder of the program under test, if that is not the release build."""
    kept = {name: value for name, value in os.environ.items()
            if not name.startswith(("PYTEST_", "PYTHON"))}
    # Some tests know the program and the folder of the test programs by other names.
    program = os.path.abspath(os.path.join(build or options.release, "testmesh"))
    kept.update(TESTMESH_BIN=program, TESTMESH_PROGRAM=program)
    if build:  # tests/lib/node.py takes this exit code for a crash
        kept.update(TESTMESH_SANITIZED="1", **{name: kept.get(name, "") + ":exitcode=86"
                                               for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS")})
    for name in ("TESTMESH_BUILD_DEBUG", "TESTMESH_BUILD_DIR", "TESTMESH_BUILD"):
        kept[name] = os.path.abspath(getattr(options, options.preset))
    # Tests give a node no variable of ours; it finds uv as a user's node would, on PATH.
    if os.environ.get("TESTMESH_UV"):
        kept["PATH"] = os.path.dirname(os.environ["TESTMESH_UV"]) + ":" + kept.get("PATH", "")
    return kept


def read_junit(path, result):
    for case in xml.parse(path).getroot().iter("testcase"):
        test = f"{case.get('classname', '')}::{case.get('name', '')}"
        bad = [part for part in case if part.tag in ("failure", "error")]
        skipped = case.find("skipped")
        if bad:
            result.fail(test, "\n".join((part.text or part.get("message") or "") for part in bad))
        elif skipped is not None:
            reason = skipped.get("message") or ""
            if reason == "collection skipped":  # a whole file; its reason stands in the text
                found = re.search(r"Skipped: (.*?)['\"]\)\s*$", skipped.text or "", re.S)
                reason = found.group(1) if found else reason
            result.skip(test, reason)
        else:
            result.passed += 1


def node_id(test):
    """What pytest calls a test of its report, which names modules with dots."""
    place, name = test.split("::", 1)
    parts = place.split(".")
    for count in range(len(parts), 0, -1):
        file = "/".join(parts[:count]) + ".py"
        if os.path.exists(os.path.join(ROOT, file)):
            return "::".join([file, *parts[count:], name])
    return test


PYTEST = ["-m", "pytest", "-q", "-ra", "-p", "no:cacheprovider", "-o", "python_files=test_*.py check_*.py", "-o",
          "junit_family=xunit1", "--rootdir", ROOT, "--import-mode=importlib", "--strict-markers", "-o", "markers=ci"]


def run_pytest(name, files, options, lane=0, build=None, kinds=()):
    result = Result(name)
    junit = os.path.join(LOGS, name + ".xml")
    os.makedirs(LOGS, exist_ok=True)
    if os.path.exists(junit):
        os.unlink(junit)
    begin = time.monotonic()
    try:
        with VENV:  # one makes it for all
            python = python_for(options)
    except (OSError, subprocess.CalledProcessError) as error:
        result.fail(name, f"the environment for pytest cannot be made: {error}")
        return result
    folder = tempfile.mkdtemp(prefix="")
    argv = [python, *PYTEST, "--continue-on-collection-errors", f"--basetemp={folder}/t", f"--junitxml={junit}"] + files
    code, output, result.cpu_seconds = run_command(
        argv, name + ".log", PYTEST_FULL_S if options.full else PYTEST_S,
        dict(pytest_environment(options, build), TESTMESH_TEST_LANE=str(lane), TESTMESH_TEST_KINDS=" ".join(kinds)))
    result.seconds = time.monotonic() - begin
    if os.path.exists(junit):
        read_junit(junit, result)
    if code == 1:  # tests failed, and nothing else is wrong
        result.again = lambda tests: run_pytest(name + "-again", [node_id(test) for test in tests], options,
                                                build=build, kinds=kinds)
    if code is None:
        result.fail(name, "takes too long\n" + cut(output))
    elif code != 0 and result.failed == 0 and not (code == 5 and result.skipped):  # 5: files were skipped as a whole
        result.fail(name, f"pytest ended with {code}\n" + cut(output))
    if result.failures:
        surroundings.keep(folder, os.path.join(LOGS, name))
    else:
        surroundings.remove(folder)
    return result


def suite_layers(options):
    """The static checks, in one process. All are quick unless they need a tool of CI, which repeats the others on the
    objects of the debug build."""
    files, part = wanted_files("layers", "tests/check_*.py", options), parts.part_of("layers")
    if not files or not options.has_part(part):
        return []
    require({("release", "testmesh"), *needs.find_helpers(files, options.preset)}, options)
    words = files if "ci" in options.sizes else [*files, "-m", "not ci"]
    return [Job("layers", lambda lane: [run_pytest("layers", words, options, lane)], part)]


def wanted_files(name, pattern, options):
    """The files that match in the pattern's folder and in its folders of subjects. Deeper files are test data."""
    folder, file = os.path.split(os.path.join(ROOT, pattern))
    files = sorted(glob.glob(f"{folder}/{file}") + glob.glob(f"{folder}/*/{file}"))
    assert len(set(map(os.path.basename, files))) == len(files), f"two files of {name} have one name"
    return [file for file in files if options.wants(name, os.path.relpath(file, ROOT))]


def list_tests(name, files, options):
    """(file, kind, whether it is harmless) of each test, as tests/lib/sizes.py reads them from the markers."""
    with tempfile.NamedTemporaryFile("r", encoding="utf-8") as listing:
        # Exit code 5: all files are skipped.
        run_step(f"collect-{name}", ["sh", "-c", '"$@" || [ $? = 5 ]', "sh", python_for(options), *PYTEST, "-q",
                                     "--collect-only", *files],
                 dict(pytest_environment(options), TESTMESH_TEST_LISTING=listing.name))
        return [json.loads(line) for line in listing]


# Small files, those of a row in one process: most of what each costs alone is the start of pytest, and of what its
# tests share. They leave the node of tests/e2e/conftest.py as it was, or do not use it.
TOGETHER = [["test_api.py", "test_bad_input.py", "test_diff.py", "test_events.py", "test_examples.py",
             "test_execute.py", "test_export.py", "test_grading.py", "test_openapi.py", "test_repro.py",
             "test_review.py", "test_seeds.py", "test_worksheet.py"],
            ["test_compression_and_cors.py", "test_eval.py", "test_live_logs.py", "test_matrix.py", "test_preview.py",
             "test_uploads.py"],
            ["test_pages.py", "test_pages_history.py", "test_pages_form.py", "test_pages_large.py",
             "test_pages_assignment.py", "test_pages_dialogs.py", "test_pages_review.py", "test_pages_rooms.py"],
            ["test_controls.py", "test_rerun.py", "test_stress_tester.py", "test_withheld_marks.py"],
            ["test_partial_credit.py", "test_formats.py"],
            ["test_plugin.py", "test_plugin_early_failures.py", "test_plugin_files.py", "test_plugin_reports.py",
             "test_plugin_workflows.py", "test_pytest_exit.py", "test_command_meaning.py", "test_same_process.py"],
            ["test_mirror_early_upload.py", "test_mirror_files.py", "test_mirror_ids.py", "test_mirror_local.py",
             "test_mirror_modes.py", "test_mirror_packages.py", "test_mirror_recipe.py", "test_mirror_start_up.py"],
            ["test_built_packages.py", "test_first_start.py", "test_pure_wheel.py"],
            ["test_classroom_commands.py", "test_doctests.py", "test_gradescope.py", "test_gradescope_loader.py",
             "test_manual.py", "test_notebooks.py"],
            ["test_script_forwarding.py", "test_operator.py", "test_temporary_node.py", "test_file_encodings.py",
             "test_missing_result_messages.py"],
            ["test_cli.py", "test_cli_exec.py", "test_cli_mesh.py", "test_intake_names.py", "test_installed_files.py",
             "test_stress_timing.py", "test_tls.py"],
            ["test_caches.py", "test_prebuilt_config.py",
             "test_describe.py", "test_describe_build.py", "test_describe_lists.py",
             "test_describe_reader.py", "test_describe_settings.py", "test_source_excerpts.py", "test_plugin_scan.py",
             "test_mesh_bench.py", "test_problems.py", "test_test_runner.py", "test_conflicting_requirements.py",
             "test_static_test_listing.py", "test_plugin_paths.py", "test_plugin_requests.py",
             "test_promise_checker.py", "test_python_choice.py"]]


# Tests of the HTTP API. --ci runs them against the debug build, whose sanitizers then see the handlers and the threads.
# That includes their quick tests.
API = ["test_access.py", "test_api.py", "test_bad_input.py", "test_diff.py", "test_events.py", "test_examples.py",
       "test_execute.py", "test_export.py", "test_grading.py", "test_openapi.py", "test_repro.py", "test_seeds.py",
       "test_worksheet.py", "test_compression_and_cors.py", "test_eval.py", "test_live_logs.py", "test_matrix.py",
       "test_preview.py", "test_uploads.py", "test_controls.py", "test_rerun.py", "test_stress_tester.py",
       "test_delete.py", "test_partial_credit.py", "test_formats.py", "test_review.py", "test_assignments.py"]

# With --full, these also run against the build with the thread sanitizer: the pool, the store and their users.
THREADED = ["test_access.py", "test_api.py", "test_events.py", "test_export.py", "test_matrix.py", "test_delete.py",
            "test_live_logs.py", "test_worksheet.py", "test_rerun.py", "test_review.py", "test_sweep.py",
            "test_damaged_blobs.py", "test_losses.py"]


def suite_pytest_side_by_side(name, pattern, chooses=lambda options, file: True, build=None):
    """A process for each file or row of files, which has its lane's users, ports and folders. `build` names the
    option with the folder of the program under test."""
    def job(tests, part, is_alone, options):
        files, kinds, harmless = zip(*tests)
        files, kinds = sorted(set(files), key=os.path.basename), sorted(set(kinds))
        log = f"{name}-{os.path.splitext(os.path.basename(files[0]))[0]}{'-alone' if is_alone else ''}"
        if sandbox_probe.why_not() and not any(harmless):
            return skipped_job(log, part, len(tests))
        return Job(log, lambda lane: [run_pytest(log, files, options, lane, build and getattr(options, build), kinds)],
                   part, is_alone)

    def jobs(options):
        files = [file for file in wanted_files(name, pattern, options) if chooses(options, os.path.basename(file))]
        files = [file for file in files if ("ci" in options.sizes or needs.has_quick_tests(file))
                 and any(options.has_part(parts.part_of(name, file, is_alone)) for is_alone in (False, True))]
        # A program with sanitizers uses the release build for its helpers.
        program = [("release", "testmesh"), (build or "release", "testmesh")] if files and name != "sim" else []
        require({*program, *needs.find_helpers(files, build or "release")}, options)
        rows = {}
        for file, kind, is_harmless in list_tests(name, files, options) if files else ():
            size, _, alone = kind.partition("-")
            if size in options.sizes or (build and size == "quick"):
                row = next((row for row in TOGETHER if os.path.basename(file) in row), [file])
                key = row[0], parts.part_of(name, file, bool(alone)), bool(alone)
                rows.setdefault(key, []).append((file, kind, is_harmless))
            else:
                options.left_out[size] += 1
        return [job(tests, part, is_alone, options) for (_, part, is_alone), tests in rows.items()]

    return jobs


# ---- all of it ----

E2E = "tests/e2e/test_*.py"


def is_sanitized(options, file):
    return file in API and "ci" in options.sizes


# What they have to do goes into one queue.
SUITES = {
    "layers": suite_layers,
    "unit": suite_unit,
    "it": suite_it,
    "fuzz": suite_fuzz,
    "sim": suite_pytest_side_by_side("sim", "tests/sim/test_*.py"),
    "pytest-it": suite_pytest_side_by_side("pytest-it", "tests/it/test_*.py"),
    "e2e": suite_pytest_side_by_side("e2e", E2E, lambda options, file: options.full or not is_sanitized(options, file)),
    "e2e-asan": suite_pytest_side_by_side("e2e-asan", E2E,
                                          lambda options, file: options.full or is_sanitized(options, file), "debug"),
    "e2e-tsan": suite_pytest_side_by_side("e2e-tsan", E2E, lambda options, file: options.full and file in THREADED,
                                          "tsan"),
}


def show_progress(name, results, done, count):
    seconds, cpu_seconds, failed = (sum(getattr(result, field) for result in results)
                                    for field in ("seconds", "cpu_seconds", "failed"))
    print(f"{f'[{done}/{count}]' if count > 1 else '==>'} {name}: {f'{failed} FAILED, ' if failed else ''}"
          f"{seconds:.0f} s, {cpu_seconds:.1f} s of CPU", flush=True)


def run_all(jobs, lanes):
    """Begins the jobs in their order, one in each lane, and shows the progress. Returns their results by name."""
    free = queue.SimpleQueue()
    for lane in range(lanes):
        free.put(lane)

    def run(job):
        lane = free.get()
        try:
            return job.run(lane)
        finally:
            free.put(lane)

    results = {}
    with concurrent.futures.ThreadPoolExecutor(lanes) as pool:
        left = {pool.submit(run, job): job.name for job in jobs}
        begin = shown = time.monotonic()
        while left:
            # Only this thread runs stop(), and a signal that another thread receives does not wake it.
            for end in concurrent.futures.wait(left, SIGNAL_S).done:
                name, shown = left.pop(end), time.monotonic()
                results[name] = end.result()
                show_progress(name, results[name], len(results), len(jobs))
            if time.monotonic() - shown > SILENCE_S:
                shown = time.monotonic()
                print(f"    running after {shown - begin:.0f} s:", *(left[end] for end in left if end.running()),
                      flush=True)
    return results


def run_part(jobs, options, lanes=LANES):
    """Runs jobs side by side, the longest first, and then one by one those that need the machine alone."""
    with open(SECONDS, encoding="utf-8") as file:
        recorded = json.load(file)
    seconds = recorded["ci" if "ci" in options.sizes else "quick"]
    jobs = sorted(jobs, key=lambda job: (-seconds.get(job.name, seconds.get(job.name.replace("-asan", ""), 0)),
                                         job.name.startswith(("unit", "fuzz"))))
    results = run_all([job for job in jobs if not job.is_alone], lanes)
    if options.record:
        took = {name: round(sum(result.seconds for result in found)) for name, found in results.items()}
        recorded[options.sizes[0]] = {name: value for name, value in took.items() if value >= LONG_S}
        with open(SECONDS, "w", encoding="utf-8") as file:
            print(json.dumps(recorded, indent=1, sort_keys=True), file=file)
    return {**results, **run_all([job for job in jobs if job.is_alone], 1)}


def run_parts(jobs, options):
    if not options.full:
        return run_part(jobs, options)
    results = {}
    for part in parts.NAMES:
        begin, own = time.monotonic(), [job for job in jobs if job.part == part]
        if own:  # a fuzzer runs for a fixed time, so it needs a whole core
            results.update(run_part(own, options, CORES if part == "fuzz" else LANES))
            print(f"==> the part {part} took {(time.monotonic() - begin) / 60:.1f} minutes", flush=True)
    return results


def show(name, results):
    counts = [sum(getattr(result, kind) for result in results)
              for kind in ("passed", "failed", "skipped")]
    seconds = sum(result.seconds for result in results)  # one after the other; they run beside each other
    print("%-10s %5d passed  %3d failed  %3d skipped  %7.1f s" % (name, *counts, seconds))
    reasons = {}
    for result in results if name != "unit" else ():  # A unit test skips only if it belongs to another build or size.
        for test, reason in result.skips:
            reasons.setdefault(reason, []).append(test)
    for reason, tests in sorted(reasons.items()):
        more = f" and {len(tests) - 1} more" if len(tests) > 1 else ""
        print(f"           skipped: {tests[0]}{more}: {reason}")
    shown = set()
    for result in results:
        for test, text in result.failures:
            print(f"\n---- FAILED {test}")
            if text not in shown:  # one program's output, once for all that failed in it
                print(text.rstrip())
                shown.add(text)
            print("----", flush=True)
    sys.stdout.flush()
    return counts


def run_again(results):
    """Runs what failed once more, alone. Returns the tests that passed."""
    failed = [result for result in results if result.failures]
    if sum(result.failed for result in failed) > AGAIN_MAX:
        return []
    passed = []
    for result in failed:
        tests = [test for test, _ in result.failures]
        if result.again and result.seconds <= AGAIN_S:
            alone = result.again(tests)
            if alone.passed and not alone.failed:
                passed += tests
    return passed


def show_costliest(results):
    costliest = sorted(results, key=lambda result: result.cpu_seconds, reverse=True)[:SLOWEST]
    print("most CPU seconds: " + ", ".join(f"{result.name} {result.cpu_seconds:.0f}" for result in costliest))


def parse(argv):
    parser = argparse.ArgumentParser(description="Runs the tests and counts them. By default, the quick ones.",
                                     allow_abbrev=False)
    size = parser.add_mutually_exclusive_group()
    size.add_argument("--ci", action="store_true", help="the other tests that CI runs; fails without a sandbox")
    size.add_argument("--full", nargs="*", choices=parts.NAMES, metavar="PART", dest="parts",
                      help="all tests, with large numbers; or only these parts of that")
    parser.add_argument("--build", action="store_true", help="first build what the tests need")
    parser.add_argument("--record", action="store_true", help="write the times of the jobs to tests/seconds.json")
    parser.add_argument("--only", action="extend", nargs="+", default=[], metavar="NAME",
                        help="suites, or parts of the names of programs and files")
    parser.add_argument("--list", action="store_true", help="name the suites, and the parts of --full")
    parser.add_argument("--debug", default=os.path.join(BUILD, "debug"), metavar="FOLDER")
    parser.add_argument("--release", default=os.path.join(BUILD, "release"), metavar="FOLDER")
    parser.add_argument("--tsan", default=os.path.join(BUILD, "tsan"), metavar="FOLDER")
    parser.add_argument("--fuzz", default=os.path.join(BUILD, "fuzz"), metavar="FOLDER")
    options = parser.parse_args(argv)
    options.full = options.parts is not None
    options.sizes = (["quick", "ci", "soak"] if options.full else ["ci"] if options.ci else
                     ["quick", "ci"] if options.only else ["quick"])
    options.left_out = collections.Counter()  # pytest tests of the other sizes
    if options.record and (options.full or options.only):
        parser.error("--record needs all quick tests, or all of --ci")
    options.preset = "debug" if "ci" in options.sizes else "release"  # of the C tests
    options.built = set()
    options.unmatched = set(options.only)

    def wants(suite, name):
        words = {word for word in options.only if (word == suite if word in SUITES else word in name)}
        options.unmatched -= words
        return bool(words) or not options.only

    options.wants = wants
    options.has_part = lambda part: not options.parts or part in options.parts
    return options


def main(argv):
    options = parse(argv)
    if options.list:
        print("suites, for --only:", *SUITES)
        print("parts, for --full:", *parts.NAMES)
        return 0
    if sandbox_probe.why_not():
        if options.ci:
            print(f"--ci cannot run: {sandbox_probe.why_not()}\n0 passed, 1 failed, 0 skipped")
            return 1
        print(f"==> {sandbox_probe.why_not()}: only harmless tests run", flush=True)
    surroundings.make_temporary_folder(may_be_in_memory=not options.full)
    surroundings.put_python_first()
    atexit.register(surroundings.remove_temporary_folder)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, stop)
    if options.full:
        os.environ["TESTMESH_FULL"] = "1"  # tests/lib/rounds.h, tests/lib/node.py
    else:  # a sanitizer that holds back less of what was freed needs fewer new pages
        os.environ.setdefault("ASAN_OPTIONS", "quarantine_size_mb=32")
    counter, machine_s, begin = cpu_time.Counter(), cpu_time.of_machine(), time.monotonic()
    suites = {name: [job for job in jobs(options) if options.has_part(job.part)] for name, jobs in SUITES.items()}
    suites = {name: jobs for name, jobs in suites.items() if jobs}
    if options.unmatched:
        sys.exit(f"--only {min(options.unmatched)} matches no suite, program or file")
    ended = run_parts([job for jobs in suites.values() for job in jobs], options)
    totals, all_results = [0, 0, 0], []
    for name, jobs in suites.items():
        results = [result for job in jobs for result in ended[job.name]]
        totals = [total + count for total, count in zip(totals, show(name, results))]
        all_results += results
    if "ci" not in options.sizes:
        print("not in this run: the tests of --ci and --full")
    elif options.left_out["soak"]:
        print(f"not in this run: {options.left_out['soak']} pytest tests that need --full")
    print(f"CPU time{'' if counter.seconds() else ' of the whole machine'}: "
          f"{counter.seconds() or cpu_time.of_machine() - machine_s:.0f} s in {time.monotonic() - begin:.0f} s")
    if len(all_results) > 1:
        show_costliest(all_results)
        alone = run_again(all_results)
        if alone:
            print("failed, but passed alone on a second try (look for a race): " + ", ".join(alone))
    print("%d passed, %d failed, %d skipped" % tuple(totals))
    return 1 if totals[1] or not any(totals) else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
