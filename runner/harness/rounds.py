"""Runs one batch of a stress test, which searches for an input on which two programs disagree.

In each round, a generator makes an input from the next seed, and the reference and the tested program both read it.
Their outputs are compared, by a checker if there is one. A failing round is repeated to confirm it, and then later
seeds are tried for a shorter input.

Each program runs in a child process with an empty folder and its own limits. Its descendants are killed afterwards, so
that no round affects the next. The node gets lines of JSON: the seed and program before each run, in case that run
kills this process, and finally the result. payload.py calls run().
"""
from __future__ import annotations

import contextlib
import gc
import json
import os
import random
import resource
import shutil
import signal
import time
import typing
import warnings

from . import records, run_main

TEXT_MAX = 16384
OUTPUT_MAX = 16 << 20
SHRINK_TRIES, SHRINK_S = 100, 5  # limits of the search for a shorter failing input
MIB = 1 << 20
CHECKER_FAILED = 3  # the exit status of a checker that cannot judge; 1 and 2 mean a wrong output
PR_SET_CHILD_SUBREAPER = 36
POLL_S = 0.05  # between two samples of a running program
PAUSE_S = 0.2  # a longer gap between samples means that the node was paused
SLOWEST = 40  # the most that a busy node may stretch a time limit: OWN_TIME_SLOWEST in runner/job/own_time.h
TICKS = os.sysconf("SC_CLK_TCK")


class Failure(typing.NamedTuple):
    verdict: str
    program: str
    seed: int
    size: int
    input: bytes | None = None
    expected: bytes | None = None
    got: bytes | None = None
    error: str | None = None

    def is_like(self, other: Failure | None) -> bool:
        """Whether both failures have the same verdict and program."""
        return other is not None and self[:2] == other[:2]


class Program:
    """A Python program, or a binary that build.py has compiled. `error` is the compiler's message if that failed."""

    def __init__(self, name: str, root: str) -> None:
        self.name = name
        self.path = os.path.join(root, ".built", name)
        self.error: str | None = None
        self.source = read(os.path.join(root, name + ".py"))
        if self.source is not None:
            self.code = self.compile(self.source)
        else:
            stderr = read(self.path + ".errors")
            self.error = stderr.decode("utf-8", "backslashreplace") if stderr is not None else None

    def compile(self, source: bytes) -> typing.Any:
        import traceback

        try:
            with warnings.catch_warnings():
                warnings.simplefilter("ignore")
                return compile(source.decode("utf-8"), self.name + ".py", "exec", dont_inherit=True)
        except (SyntaxError, ValueError, RecursionError, MemoryError, OverflowError) as error:
            self.error = "".join(traceback.format_exception_only(type(error), error))
            return None


class File:
    """A file for the input or output of a program, which is reused in every round."""

    def __init__(self, path: str) -> None:
        self.path = path
        self.fd = os.open(path, os.O_RDWR | os.O_CREAT, 0o600)

    def clear(self) -> int:
        os.lseek(self.fd, 0, os.SEEK_SET)
        os.ftruncate(self.fd, 0)
        return self.fd

    def rewind(self) -> int:
        os.lseek(self.fd, 0, os.SEEK_SET)
        return self.fd

    def read(self) -> bytes:
        return os.pread(self.fd, os.fstat(self.fd).st_size, 0)


class Exit(typing.NamedTuple):
    status: int | None  # exit code, or the negative number of a signal; None after a timeout
    description: str  # for the user


class Rounds:
    """One batch: `count` seeds from `first` on. `stream` leads to the node."""

    def __init__(self, job: dict[str, typing.Any], root: str, stream: typing.Any) -> None:
        self.first, self.count, self.size, self.time_ms, self.memory_mb = map(int, job["args"])
        self.stream = stream
        self.is_sandboxed = not job["temp"]  # then kill(-1) reaches only the processes of this job
        self.temp = os.environ["TMPDIR"]
        self.folder = os.path.join(self.temp, "run")
        files_folder = os.path.join(root, ".rounds")
        os.mkdir(files_folder)
        self.programs = {name: Program(name, root) for name in ("generator", "reference", "tested")}
        if any(name.startswith("checker.") for name in os.listdir(root)):
            self.programs["checker"] = Program("checker", root)
        self.input, self.expected, self.got, self.stderr, self.reason = (
            File(os.path.join(files_folder, name)) for name in ("input", "expected", "got", "said", "reason"))
        self.null_fd = os.open(os.devnull, os.O_RDONLY)
        # The interpreter's own memory does not count against the limit of a Python program.
        with open("/proc/self/statm") as file:
            self.own_bytes = int(file.read().split()[0]) * resource.getpagesize()
        os.environ.update(HOME=self.folder, TMPDIR=self.folder)
        gc.freeze()  # so that garbage collection in a child does not write to the inherited pages
        become_reaper()
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCHLD])
        self.reset_folder()

    # ---- one run ----

    def reset_folder(self) -> None:
        """Leaves an empty working folder, and nothing else in the temporary folder."""
        for name in os.listdir(self.temp):
            if name != "run":
                remove(os.path.join(self.temp, name))
        try:
            if not os.listdir(self.folder):
                return
            remove(self.folder)
        except FileNotFoundError:
            pass
        os.mkdir(self.folder)
        os.chdir(self.folder)

    def run(self, seed: int, name: str, arguments: list[str], stdin_fd: int, output: File) -> Exit:
        self.stream.send_blob(b'{"seed":%d,"program":"%s"}\n' % (seed, name.encode()))
        program = self.programs[name]
        fds = (stdin_fd, output.clear(), self.stderr.clear())
        pid = self.spawn(program, arguments, fds) if program.source is None else os.fork()
        if pid == 0:
            try:
                self.run_in_child(program, arguments, fds, seed)
            finally:
                os._exit(127)
        ended = self.wait(pid)
        self.kill_leftovers()
        self.reset_folder()
        return ended

    def spawn(self, program: Program, arguments: list[str], fds: tuple[int, int, int]) -> int:
        """Starts a compiled program, and returns its pid. Forking the interpreter would cost three times as much."""
        pid = os.posix_spawn(
            program.path, [program.name] + arguments, os.environ, setpgroup=0, setsigmask=[],
            setsigdef=[signal.SIGPIPE, signal.SIGXFSZ],
            file_actions=[(os.POSIX_SPAWN_DUP2, fd, number) for number, fd in enumerate(fds)])
        for kind, value in self.limits(self.memory_mb * MIB):
            try:
                resource.prlimit(pid, kind, (value, value))
            except ProcessLookupError:
                break  # it has ended by now
        return pid

    def limits(self, memory: int) -> list[tuple[int, int]]:
        return [(resource.RLIMIT_AS, memory), (resource.RLIMIT_FSIZE, OUTPUT_MAX)]

    def run_in_child(self, program: Program, arguments: list[str], fds: tuple[int, int, int], seed: int) -> None:
        """Runs a Python program in the forked child. Does not return."""
        os.setpgid(0, 0)
        for number, fd in enumerate(fds):
            os.dup2(fd, number)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGCHLD])
        for kind, value in self.limits(self.memory_mb * MIB + self.own_bytes):
            resource.setrlimit(kind, (value, value))
        os.close(self.stream.fd)
        os.closerange(3, self.null_fd + 1)
        random.seed(seed)
        error_status = CHECKER_FAILED if program.name == "checker" else 1
        assert program.source is not None  # compiled programs are spawned
        run_main.run(program.code, program.source, arguments, error_status)

    def wait(self, pid: int) -> Exit:
        """Waits for a program, and kills it at its limit of CPU time.

        A second limit, about three times as high, also counts sleeping and the CPU time of children. Waiting for a CPU,
        or in a paused node, does not count, until the real time exceeds SLOWEST times the second limit."""
        limit_s = self.time_ms / 1000
        wall_s = 3 * limit_s + 1
        begin = last = time.monotonic()
        slept_s, is_over = 0.0, False
        while True:
            ended, status, usage = os.wait4(pid, os.WNOHANG)
            if ended:
                break
            has_signal = signal.sigtimedwait([signal.SIGCHLD], POLL_S)
            now = time.monotonic()
            if has_signal and now - last < POLL_S:  # orphans of the program can signal without end
                continue
            is_runnable, tree_s = sample_tree(pid)
            slept_s += 0 if is_runnable else min(now - last, PAUSE_S)
            last = now
            is_over = slept_s + tree_s > wall_s or now - begin > SLOWEST * wall_s
            if is_over or read_cpu_s(pid) > limit_s:
                os.kill(pid, signal.SIGKILL)
                _, status, usage = os.wait4(pid, 0)
                break
        if usage.ru_utime + usage.ru_stime > limit_s:
            return Exit(None, "took more than %g s of CPU time" % limit_s)
        if is_over:
            return Exit(None, "ran for more than %g s" % wall_s)
        number = os.WTERMSIG(status) if os.WIFSIGNALED(status) else 0
        if number:
            return Exit(-number, "killed by signal %d (%s)" % (number, signal.Signals(number).name))
        code = os.WEXITSTATUS(status)
        return Exit(code, "exit status %d" % code)

    def kill_leftovers(self) -> None:
        """Kills and reaps the processes that a program has left behind."""
        try:
            while os.waitpid(-1, os.WNOHANG) != (0, 0):
                pass
            while True:
                if self.is_sandboxed:
                    kill_others()
                else:
                    kill_children()
                os.waitpid(-1, 0)
        except ChildProcessError:
            pass

    # ---- one round ----

    def make_failure(self, ended: Exit, name: str, seed: int, **texts: bytes | None) -> Failure:
        verdict = "time_limit" if ended.status is None else "runtime_error"
        stderr = self.stderr.read().decode("utf-8", "backslashreplace").strip()
        error = ended.description + ("\n" + stderr if stderr else "")
        return Failure(verdict, name, seed, self.size_of(seed), error=error, **texts)

    def size_of(self, seed: int) -> int:
        return 1 + (seed - 1) % self.size

    def run_round(self, seed: int) -> Failure | None:
        size = self.size_of(seed)
        ended = self.run(seed, "generator", [str(seed), str(size)], self.null_fd, self.input)
        if ended.status != 0:
            return self.make_failure(ended, "generator", seed)
        for name, output in (("reference", self.expected), ("tested", self.got)):
            ended = self.run(seed, name, [], self.input.rewind(), output)
            if ended.status != 0:
                expected = self.expected.read() if name == "tested" else None
                return self.make_failure(ended, name, seed, input=self.input.read(), expected=expected)
        return self.compare_outputs(seed, size)

    def compare_outputs(self, seed: int, size: int) -> Failure | None:
        expected, got = self.expected.read(), self.got.read()
        error = None
        if "checker" in self.programs:
            files = [file.path for file in (self.input, self.got, self.expected)]
            ended = self.run(seed, "checker", files, self.null_fd, self.reason)
            if ended.status == 0:
                return None
            if ended.status not in (1, 2):
                return self.make_failure(ended, "checker", seed, input=self.input.read(), expected=expected, got=got)
            said = b"\n".join(file.read().strip() for file in (self.reason, self.stderr)).strip()
            error = said.decode("utf-8", "backslashreplace") or "the checker printed no reason"
        elif got == expected or got.split() == expected.split():
            return None
        return Failure("different", "tested", seed, size, self.input.read(), expected, got, error)

    # ---- the batch ----

    def search(self) -> dict[str, typing.Any]:
        for program in self.programs.values():
            if program.error is not None:
                broken = Failure("compile_error", program.name, self.first, self.size_of(self.first),
                                 error=program.error)
                return self.report(0, broken, broken, True)
        for passed in range(self.count):
            seed = self.first + passed
            first = self.run_round(seed)
            if first is None:
                continue
            # Send the failure now, in case one of the next runs kills this process.
            self.send_report(self.report(passed, first, first, False))
            again = self.run_round(seed)
            # A timeout may be due to a busy machine, so the result of the repetition counts instead.
            failure = again if first.verdict == "time_limit" else first
            if failure:
                return self.report(passed, failure, self.shrink(failure), first.is_like(again))
        return {"passed": self.count}

    def shrink(self, failure: Failure) -> Failure:
        """The shortest input that fails in the same way, of some later seeds. Inputs are never edited: only the
        generator knows which are valid."""
        best, seed, end = failure, failure.seed, time.monotonic() + SHRINK_S
        for _ in range(SHRINK_TRIES):
            if best.size == 1 or best.input is None or time.monotonic() > end:
                break
            seed += 1
            if self.size_of(seed) >= best.size:
                seed += self.size - (seed - 1) % self.size
            other = self.run_round(seed)
            if other and other.is_like(best) and len(other.input or b"") <= len(best.input):
                best = other
        return best

    def send_report(self, report: dict[str, typing.Any]) -> None:
        self.stream.send_blob(json.dumps(report).encode() + b"\n")

    def report(self, passed: int, failure: Failure, best: Failure, is_confirmed: bool) -> dict[str, typing.Any]:
        cut = records.cut
        found: dict[str, typing.Any] = {
            "verdict": failure.verdict, "program": failure.program, "first_seed": failure.seed, "seed": best.seed,
            "size": best.size, "confirmed": is_confirmed}
        for name in ("input", "expected", "got"):
            data = getattr(best, name)
            if data is not None:
                found[name] = cut(data.decode("utf-8", "backslashreplace"), TEXT_MAX)
        if best.error is not None:
            found["error"] = cut(best.error, TEXT_MAX)
        return {"passed": passed, "found": found}


def read_stat(folder: str) -> list[bytes]:
    """The fields of proc(5) from the state on."""
    with open(folder + "/stat", "rb") as file:
        return file.read().rpartition(b")")[2].split()


def read_cpu_s(pid: int) -> float:
    """CPU time of a child that has not been waited for."""
    return sum(map(int, read_stat("/proc/%d" % pid)[11:13])) / TICKS


def sample_tree(pid: int) -> tuple[bool, float]:
    """Returns whether any thread of a process or its descendants is runnable, and their CPU time in seconds."""
    is_runnable, ticks, folders = False, 0, ["/proc/%d" % pid]
    for folder in folders:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it has ended
            ticks += sum(map(int, read_stat(folder)[11:15]))
            for thread in os.listdir(folder + "/task"):
                is_runnable |= read_stat(folder + "/task/" + thread)[0] == b"R"
                with open(folder + "/task/" + thread + "/children") as file:
                    folders += ["/proc/" + child for child in file.read().split()]
    return is_runnable, ticks / TICKS


def read(path: str) -> bytes | None:
    try:
        with open(path, "rb") as file:
            return file.read()
    except FileNotFoundError:
        return None


def remove(path: str) -> None:
    if os.path.isdir(path) and not os.path.islink(path):
        os.chmod(path, 0o700)
        for folder, names, _ in os.walk(path):  # os.walk() enters each folder after it was made readable
            for name in names:
                if not os.path.islink(os.path.join(folder, name)):
                    os.chmod(os.path.join(folder, name), 0o700)
        shutil.rmtree(path)
    else:
        os.unlink(path)


def become_reaper() -> None:
    """Makes orphaned descendants children of this process, so that it can kill and reap them."""
    import ctypes

    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def kill_others() -> None:
    try:
        os.kill(-1, signal.SIGKILL)
    except ProcessLookupError:
        pass


def kill_children() -> None:
    with open("/proc/self/task/%d/children" % os.getpid()) as file:
        for pid in file.read().split():
            try:
                os.kill(int(pid), signal.SIGKILL)
            except ProcessLookupError:
                pass


def run(job: dict[str, typing.Any], root: str, stream: typing.Any) -> None:
    rounds = Rounds(job, root, stream)
    rounds.send_report(rounds.search())
