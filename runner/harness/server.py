"""The fork server of one environment: imports pytest once, then forks a process for each job.

    python loader.py CONTROL_FD [--confine LIBRARY] [--once] [--bare] [--lean] [--preload WORDS]
    python loader.py JOB_FD --anew          one job in an interpreter of its own, see fresh.py

No code of a project ever runs here. Jobs come as packets over a SOCK_SEQPACKET with descriptors
beside them; the answers are hello, started, exited, failed. Each job is an init, which supervises,
and its payload, which runs the project's code:

    server ── fork ── init ── fork ── payload
                       └ writes the payload's wait status, or "!" and why there is none, to `status`

With --confine both go through runner/jail/confine.h. Without, for operators who asked for it, init
copies the project into a folder, reaps and kills what the payload leaves behind, and removes it.
"""
import gc
import marshal
import os
import select
import signal
import socket
import struct
import sys

from . import archives, loader, records, warm

PROTOCOL = 1
FDS_MAX = 16
HIGH_FD = 1000  # where tests that close "all" descriptors seldom look

# Every job in mirror mode loads these files of ours. A server without their byte code compiles them once.
FOR_MIRRORS = ("excuse handback identity import_path journal libraries locales observer reporter roles selection serial "
               "signs withheld worker").split()


class Confine:
    """runner/jail/confine.h through ctypes."""

    def __init__(self, path):
        import ctypes

        self.c = ctypes
        self.lib = ctypes.CDLL(path)
        self.error = ctypes.create_string_buffer(512)

    def _check(self, result):
        if result != 0:
            raise OSError(self.error.value.decode("utf-8", "replace") or "the sandbox failed")

    def before_fork(self):
        self._check(self.lib.confine_before_fork())

    def after_fork(self):
        self._check(self.lib.confine_after_fork())

    def enter(self, spec, layers, cgroup):
        fds = (self.c.c_int * len(layers))(*layers)
        self._check(self.lib.confine_enter(
            spec, self.c.c_size_t(len(spec)), fds, self.c.c_size_t(len(layers)),
            self.c.c_int(cgroup), self.error, self.c.c_size_t(512)))

    def set_hosts(self, text):
        self._check(self.lib.confine_set_hosts(text, self.error, self.c.c_size_t(512)))

    def cover(self, folder, moved):
        self._check(self.lib.confine_cover(os.fsencode(folder), os.fsencode(moved), self.error, self.c.c_size_t(512)))

    def seal(self, folder):
        self._check(self.lib.confine_seal(os.fsencode(folder), self.error, self.c.c_size_t(512)))

    def payload(self, spec):
        self._check(self.lib.confine_payload(spec, self.c.c_size_t(len(spec)), self.error,
                                             self.c.c_size_t(512)))

    def close_others(self, keep):
        fds = (self.c.c_int * len(keep))(*keep)
        self._check(self.lib.confine_close_others(fds, self.c.c_size_t(len(keep))))

    def reap(self, payload, status):
        self.lib.confine_init_reap(self.c.c_int(payload), self.c.c_int(status))


class Server:
    def __init__(self, control, library, once, bare, is_lean, words):
        self.control = control
        self.once = once
        self.jobs = {}  # pid of init -> id of the job
        # First, so that what we import does not count as pytest's.
        self.pytest = None if bare else warm.import_pytest(not once, is_lean)
        self.confine = Confine(library) if library else None
        from . import payload  # noqa: F401  # with all that a job needs besides pytest

        if bare and not once:
            warm.import_early(warm.FOR_SCRIPTS)
        if self.pytest:
            warm.import_plugins(will_serve=not once)
        if not self.confine:
            from . import plain  # noqa: F401
        elif self.pytest and not once:
            warm.offer_preloading(words)
            if warm.preloaded:
                self.say("preloaded", warm.preloaded.bytes, warm.preloaded.problem)

    def say(self, *fields, fds=()):
        ancillary = []
        if fds:
            ancillary = [(socket.SOL_SOCKET, socket.SCM_RIGHTS, struct.pack("%di" % len(fds), *fds))]
        self.control.sendmsg([records.pack(fields)], ancillary)

    def serve(self):
        wake_in, wake_out = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
        signal.signal(signal.SIGCHLD, lambda number, frame: None)
        signal.set_wakeup_fd(wake_out, warn_on_full_buffer=False)
        self.wake = (wake_in, wake_out)
        self.say("hello", PROTOCOL, "%d.%d.%d" % sys.version_info[:3], self.pytest or "")
        # Never thawed: a job that does so writes to every page of the server's objects (20 ms), and
        # all that it would get for it is that gc.get_objects() lists them.
        gc.freeze()
        gc.enable()
        poll = select.poll()
        poll.register(self.control, select.POLLIN)
        poll.register(wake_in, select.POLLIN)
        served = False
        while not (self.once and served and not self.jobs):
            ready = dict(poll.poll())
            if wake_in in ready:
                os.read(wake_in, 4096)
                self.reap()
            if self.control.fileno() in ready:
                if not self.take_job():
                    break
                served = True
        os._exit(0)

    def reap(self):
        while self.jobs:
            pid, status, usage = os.wait4(-1, os.WNOHANG)
            if pid == 0:
                return
            job = self.jobs.pop(pid, None)
            if job is not None:
                self.say("exited", job, status, int(usage.ru_utime * 1e6),
                         int(usage.ru_stime * 1e6), usage.ru_maxrss)

    def take_job(self):
        data, ancillary, flags, _ = self.control.recvmsg(
            1 << 18, socket.CMSG_SPACE(4 * FDS_MAX), socket.MSG_CMSG_CLOEXEC)
        fds = []
        for level, kind, payload in ancillary:
            if level == socket.SOL_SOCKET and kind == socket.SCM_RIGHTS:
                fds += struct.unpack_from("%di" % (len(payload) // 4), payload)
        if not data:
            return False
        job = records.unpack(data)
        try:
            self.start(job, list(fds))
        except Exception as error:
            self.say("failed", job["id"], str(error)[:400] or repr(error))
        for fd in fds:
            os.close(fd)
        return True

    def start(self, job, fds):
        from . import payload

        if job["kind"] == "describe" and not archives.prepared:
            archives.prepare("describe_sample", lambda module: module.describe_sample(job["temp"] or "/tmp"))
        if job["kind"] == "describe" and archives.SURVEY not in archives.prepared and payload.reads_given(job):
            archives.prepare(archives.SURVEY)
        for name in FOR_MIRRORS if job["asked"]["is_mirror"] and not loader.built else ():
            loader.read_code(name)
        if self.confine:
            self.confine.before_fork()
        try:
            pid = os.fork()
            if pid == 0:
                self.init(job, fds)
        finally:
            if self.confine:
                self.confine.after_fork()
        self.jobs[pid] = job["id"]
        handle = os.pidfd_open(pid) if hasattr(os, "pidfd_open") else pidfd_open(pid)
        try:
            self.say("started", job["id"], fds=[handle])
        finally:
            os.close(handle)

    def init(self, job, fds):
        """The job's first process; does not return."""
        from . import installed, repository, script, services

        status = fds[3]
        try:
            signal.set_wakeup_fd(-1)
            signal.signal(signal.SIGCHLD, signal.SIG_DFL)
            self.control.close()
            for fd in self.wake:
                os.close(fd)
            layers = fds[4:4 + job["layers"]]
            rest = fds[4 + job["layers"]:]
            given = [rest.pop(0), rest.pop(0)] if job["script"] else []
            output = rest.pop(0) if job["output"] else -1
            cgroups = rest[:job["cgroups"]]
            job["output_fd"] = output
            if self.confine:
                for other in cgroups[1:]:
                    os.write(other, b"0")
                    os.close(other)
                self.confine.enter(job["spec"], layers, cgroups[0] if cgroups else -1)
                hosts = job["services"] and services.list_hosts(job)
                if hosts:
                    self.confine.set_hosts(hosts)
                root = os.getcwd()
                if job["kind"] in installed.KINDS:
                    installed.link_commands(root, repository.final_root(root), self.confine)
            else:
                from . import plain

                job["file_rules"] = rest[job["cgroups"]:]
                root = plain.prepare(job, layers, cgroups)
            if job["script"]:
                script.place(job, fds[0], given)
            pid = os.fork()
            if pid == 0:
                self.run(job, fds[:4], output, root)
            if self.confine:
                self.confine.reap(pid, status)
            job["status"] = status
            plain.reap(pid, status, job)
        except BaseException as error:
            refuse(status, error)

    def run(self, job, fds, output, root):
        """The payload; does not return."""
        from . import payload, services

        try:
            record = -1 if job["script"] else high(fds[0])
            status = fds[3]
            if self.confine:
                self.confine.payload(job["spec"])
                keep = [record, fds[1], fds[2], status, output]
                self.confine.close_others([fd for fd in keep if fd >= 0])
                if job["services"] and job["kind"] != "build":
                    services.start(job, root)
            else:
                from . import plain

                plain.limit(job, root)
                os.close(fds[0])
        except BaseException as error:
            refuse(fds[3], error)
        # From here on nothing of ours but the record socket is open.
        os.close(status)
        for number in (1, 2):
            os.dup2(fds[number], number)
        for fd in {fds[1], fds[2]}:
            os.close(fd)
        payload.run(job, (record, 1, 2), root)


def high(fd):
    import fcntl

    try:
        return fcntl.fcntl(fd, fcntl.F_DUPFD_CLOEXEC, HIGH_FD)
    except OSError:
        return fcntl.fcntl(fd, fcntl.F_DUPFD_CLOEXEC, 3)


def pidfd_open(pid):
    import ctypes

    fd = ctypes.CDLL(None).syscall(434, pid, 0)
    if fd < 0:
        raise OSError("pidfd_open")
    return fd


def refuse(status, error):
    """There is no job: say why, where the node reads how it ended."""
    try:
        os.write(status, b"!" + (str(error) or repr(error)).encode("utf-8", "replace")[:500])
    finally:
        os._exit(125)


def run_anew():
    """What begin_anew() in fresh.py handed over."""
    file = int(sys.argv[1])
    job, fds, root, codes = marshal.loads(os.pread(file, os.fstat(file).st_size, 0))
    os.close(file)
    os.set_inheritable(fds[0], False)
    loader.compiled.update(codes)
    from . import payload

    payload.run(job, fds, root)


def main():
    words = sys.argv.pop().split() if sys.argv[-2] == "--preload" else None  # a job's text is no option
    if "--anew" in sys.argv:
        run_anew()
    gc.disable()  # what is loaded stays: looking through it again and again takes a quarter of the start
    control = socket.socket(fileno=int(sys.argv[1]))
    control.set_inheritable(False)
    library = sys.argv[sys.argv.index("--confine") + 1] if "--confine" in sys.argv else None
    Server(control, library, "--once" in sys.argv, "--bare" in sys.argv, "--lean" in sys.argv, words).serve()
