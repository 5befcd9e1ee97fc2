"""The fork server of one environment: imports pytest once, then forks a process for each job.

    python server.py CONTROL_FD [--confine LIBRARY] [--once] [--bare] [--preload WORDS]
    python server.py JOB_FD --anew          one job in an interpreter of its own, see fresh.py

No code of a project ever runs here. Jobs come as packets over a SOCK_SEQPACKET with descriptors
beside them; the answers are hello, started, exited, failed. Each job is an init, which supervises,
and its payload, which runs the project's code:

    server ── fork ── init ── fork ── payload
                       └ writes the payload's wait status, or "!" and why there is none, to `status`

With --confine both go through runner/jail/confine.h. Without, for operators who asked for it, init
copies the project into a folder, reaps and kills what the payload leaves behind, and removes it.

It is not started with -I, which a project's own child processes would inherit through sys.flags:
its environment is given by the node, and its own folder leaves sys.path at once. Nothing of ours
stays in sys.modules.
"""
import sys

RUNTIME = sys.path.pop(0)
STARTED = frozenset(sys.modules)  # what every interpreter has before its first line

import array  # noqa: E402
import gc  # noqa: E402
import importlib  # noqa: E402
import marshal  # noqa: E402
import os  # noqa: E402
import select  # noqa: E402
import signal  # noqa: E402
import socket  # noqa: E402
import types  # noqa: E402
import warnings  # noqa: E402

PROTOCOL = 1
FDS_MAX = 16
HIGH_FD = 1000  # where tests that close "all" descriptors seldom look

# What a run of pytest imports late, then what the tests of many projects import. Only modules whose
# import neither looks at the environment (readline does; OpenSSL reads its settings once, and no job
# has others), nor warns, nor starts anything: they are the same in every process that has them, and
# a job that needs them need not load them again.
EARLY = ("_pytest._argcomplete _pytest.config.compat cmd code codeop email.parser faulthandler "
         "getpass pdb pwd termios tomllib "
         "asyncio concurrent.futures contextvars doctest fractions hashlib pickle pkgutil queue ssl "
         "unittest.mock").split()

# What scripts import. The server that has no pytest has them instead.
FOR_SCRIPTS = ("bisect collections copy csv dataclasses datetime decimal enum fractions functools heapq io itertools "
               "json math operator pathlib pprint random re shutil statistics string subprocess tempfile textwrap "
               "threading time traceback typing").split()

# Every job in mirror mode loads these files of ours. A server without their byte code compiles them once.
FOR_MIRRORS = ("excuse handback identity import_path journal libraries locales observer reporter roles selection serial "
               "withheld worker").split()

FORMATS = "testmesh_formats"
SURVEY = FORMATS + "._survey"
MISSED = set()  # modules that pytest's imports looked for in vain, such as msvcrt: a project may have them
READ = {}  # modules by name: see read_archive()
CODES = {}  # of the files that were compiled here, by name: a job in an interpreter of its own need not do it again


def read_built():
    """Byte code of our files by name, where the Python that built the node is of this one's kind."""
    with open(os.path.join(RUNTIME, "codes"), "rb") as file:
        magic = importlib._bootstrap_external.MAGIC_NUMBER
        return marshal.load(file) if file.read(len(magic)) == magic else {}


BUILT = read_built()


def read_code(name, path):
    if name in BUILT:
        return importlib._bootstrap_external._compile_bytecode(BUILT[name], source_path=path)
    if name not in CODES:
        with open(path, "rb") as file:
            CODES[name] = compile(file.read(), path, "exec")
    return CODES[name]


def load(name, **others):
    """A module of ours that sys.modules does not know, so that a project may have the name. It finds
    the `others` that it needs among its globals."""
    path = os.path.join(RUNTIME, name + ".py")
    module = types.ModuleType("testmesh_" + name)
    module.__file__ = path
    module.__dict__.update(others)
    exec(read_code(name, path), module.__dict__)
    return module


def load_archive(name):
    """A module of describe.zip, which brings a library that may be loaded already in another version. Only for jobs in
    which nothing of the project runs afterwards."""
    for other in [other for other in sys.modules if other.split(".")[0] in ("packaging", "poetry", "tomli", "yaml")]:
        del sys.modules[other]
    sys.path.insert(0, os.path.join(RUNTIME, "describe.zip"))
    sys.modules.update(READ)
    return importlib.import_module(name)


def read_archive(name, warm=lambda module: None):
    """Reads its modules for every later load_archive() in a fork of this process, which itself does not show them.
    `warm` is called with the module while it can still import others."""
    warm(load_archive(name))
    place = sys.path.pop(0)
    for other, module in list(sys.modules.items()):
        if (getattr(module, "__file__", None) or "").startswith(place):
            READ[other] = sys.modules.pop(other)
    gc.freeze()


def load_parts():
    """What a job is made of, but for the part that needs pytest."""
    parts = {name: load(name) for name in ("records", "payload", "fresh", "script", "_generators", "advice")}
    parts["skip"] = load("describe_skip")
    parts.update({name: load(name, skip=parts["skip"]) for name in ("compiler", "cause", "source")})
    parts["services"] = load("services", servers=load("describe_servers"))
    parts["cause"].services = parts["services"]
    parts["cause"].interpreter = load("interpreter")
    parts["mismatch"] = load("mismatch", cause=parts["cause"], records=parts["records"])
    parts["syntax"] = load("syntax", source=parts["source"])
    parts["hidden"] = lambda: load("hidden", source=parts["source"])
    parts["commands"] = lambda: load("commands", payload=parts["payload"], skip=parts["skip"])
    parts["locales"], parts["libraries"] = lambda: load("locales"), lambda: load("libraries")
    parts["import_path"] = lambda: load("import_path")
    parts["describe"] = lambda: load_archive("describe")
    parts["ask"] = lambda: load_archive("ask")
    parts["survey"] = lambda: load_archive(SURVEY)
    parts["formats"] = lambda: load("formats", grades=load("grades"), records=parts["records"], source=parts["source"])
    parts["installer"] = lambda: load("installer", backends=load("ask_backend_hooks"))
    for name in ("build", "rounds", "run_main"):
        parts[name] = lambda name=name: load(name, services=parts["services"])
    parts["started"], parts["missed"] = STARTED, MISSED
    parts["codes"] = CODES
    parts["hash_seed"] = os.environ.get("PYTHONHASHSEED", "random")
    parts["import_pytest"] = lambda set_path: import_pytest_anew(parts, set_path)
    return parts


def load_plugin(parts, will_serve):
    blake2b = parts["compiler"].blake2b  # an import from here on may find a file of the project
    parts["plugin"] = load("plugin", blake2b=blake2b)
    parts["plugin"].mismatch = parts["mismatch"]
    parts["ending"] = load("ending")
    parts["plugin"].setup(parts["records"], parts["cause"], parts["ending"], lambda: load("slices", blake2b=blake2b),
                          lambda: load("selection", plugin=parts["plugin"], identity=load("identity")))
    parts["plugin"].load_handback = lambda: load("handback", observer=load("observer", withheld=load("withheld")),
                                                 excuse=load("excuse"), plugin=parts["plugin"], records=parts["records"])
    parts["plugin"].load_journal = lambda: load("journal", plugin=parts["plugin"], identity=load("identity"),
                                                hash_seed=parts["hash_seed"])
    parts["plugin"].load_worker = lambda: load("worker", roles=load("roles"), serial=load("serial"))
    parts["plugin"].load_reporter = lambda: load("reporter", records=parts["records"], serial=load("serial"))
    parts["together"] = load("together", **parts)
    parts["imports"] = lambda: load("imports", plugin=parts["plugin"], r=parts["records"])
    parts["seeds"] = load("seeds", plugin=parts["plugin"],
                          **{name: getattr(parts["_generators"], name) for name in ("Libraries", "Scopes", "derive")})
    parts["titles"] = load("titles", grades=load("grades"))
    parts["missing"] = load("missing", cause=parts["cause"], records=parts["records"])
    parts["own_plugins"] = load("own_plugins", blake2b=blake2b)
    parts["standard_names"] = load("standard_names", source=parts["source"], started=STARTED)
    parts["given"] = load("given", late=load("late"), tampering=load("tampering"), **parts)
    parts["given"].load_whole = lambda: load("complete_run", late=parts["given"].late, **parts)
    with_plugins = ("plugin", "ending", "together", "given", "seeds", "titles", "own_plugins", "standard_names")
    load("plugin_scan").install_filter([parts[name] for name in with_plugins], will_serve)
    load("excerpt").parse_less()
    load("rewritten").offer()
    if will_serve:
        parts["plugin"].beginning = load("prebuilt_config").prepare(parts["payload"])
        load("caches", skip=parts["skip"]).fill()


def pytests_modules():
    try:
        from _pytest.config import default_plugins

        return ["_pytest." + name for name in default_plugins]
    except Exception:
        return []  # another pytest has other insides: then they are imported after the fork


def import_pytest_anew(parts, set_path):
    """With the project's folder on the path: what fails here would fail in pytest, where it is only
    printed. What we have imported is forgotten first, as the project may have modules of these names."""
    for name in set(sys.modules) - STARTED:
        if not name.startswith(FORMATS):
            del sys.modules[name]
    set_path()
    importlib.import_module("pytest")
    for name in pytests_modules():
        importlib.import_module(name)
    load_plugin(parts, will_serve=False)


def import_pytest(will_serve):
    """pytest and what most runs of it import; returns its version, None where there is none, and the names
    of what is loaded when it begins."""
    last = types.SimpleNamespace(find_spec=lambda name, path=None, target=None: MISSED.add(name))
    sys.meta_path.append(last)
    try:
        import pytest

        import_early(pytests_modules())
    except Exception:  # the job imports it again, and reports the error as the project's
        return None, frozenset()
    finally:
        sys.meta_path.remove(last)
    of_pytest = frozenset(sys.modules)
    if will_serve:
        import_early(EARLY)
    return pytest.__version__, of_pytest


def import_early(names):
    for name in names:
        try:
            with warnings.catch_warnings():
                warnings.simplefilter("error")
                importlib.import_module(name)
        except (ImportError, Warning):
            pass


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

    def payload(self, spec):
        self._check(self.lib.confine_payload(spec, self.c.c_size_t(len(spec)), self.error,
                                             self.c.c_size_t(512)))

    def close_others(self, keep):
        fds = (self.c.c_int * len(keep))(*keep)
        self._check(self.lib.confine_close_others(fds, self.c.c_size_t(len(keep))))

    def reap(self, payload, status):
        self.lib.confine_init_reap(self.c.c_int(payload), self.c.c_int(status))


class Server:
    def __init__(self, control, library, once, bare, words):
        self.control = control
        self.once = once
        self.jobs = {}  # pid of init -> id of the job
        # First, so that what we import does not count as pytest's.
        self.pytest, of_pytest = (None, frozenset()) if bare else import_pytest(not once)
        self.confine = confine = Confine(library) if library else None
        self.parts = load_parts()
        self.parts["of_pytest"] = of_pytest
        self.pack = self.parts["records"].pack
        if bare and not once:
            import_early(FOR_SCRIPTS)
        if self.pytest:
            load_plugin(self.parts, will_serve=not once)
        if not confine:
            self.parts["plain"] = load("plain")
        elif self.pytest and not once:
            self.preload(words)

    def preload(self, words):
        """Lets jobs ask for a server with heavy packages; with `words`, becomes one. See preload.py."""
        preload = load("preload", leading=load("leading"))
        if preload.is_possible():
            self.parts["preload"] = preload
        if words is not None:
            preloaded = self.parts["preloaded"] = load("preloaded", preload=preload).Preloaded(words)
            load("caches", skip=self.parts["skip"]).fill()
            self.say("preloaded", preloaded.bytes, preloaded.problem)

    def say(self, *fields, fds=()):
        ancillary = []
        if fds:
            ancillary = [(socket.SOL_SOCKET, socket.SCM_RIGHTS, array.array("i", fds))]
        self.control.sendmsg([self.pack(fields)], ancillary)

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
        fds = array.array("i")
        for level, kind, payload in ancillary:
            if level == socket.SOL_SOCKET and kind == socket.SCM_RIGHTS:
                fds.frombytes(payload[:len(payload) - len(payload) % 4])
        if not data:
            return False
        job = self.parts["records"].unpack(data)
        try:
            self.start(job, list(fds))
        except Exception as error:
            self.say("failed", job["id"], str(error)[:400] or repr(error))
        for fd in fds:
            os.close(fd)
        return True

    def start(self, job, fds):
        if job["kind"] == "describe" and not READ:
            read_archive("describe_sample", lambda module: module.describe_sample(job["temp"] or "/tmp"))
        if job["kind"] == "describe" and SURVEY not in READ and self.parts["payload"].reads_given(job):
            read_archive(SURVEY)
        for name in FOR_MIRRORS if job["asked"]["is_mirror"] and not BUILT else ():
            read_code(name, os.path.join(RUNTIME, name + ".py"))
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
                hosts = job["services"] and self.parts["services"].list_hosts(job)
                if hosts:
                    self.confine.set_hosts(hosts)
                root = os.getcwd()
            else:
                job["file_rules"] = rest[job["cgroups"]:]
                root = self.parts["plain"].prepare(job, layers, cgroups)
            if job["script"]:
                self.parts["script"].place(job, fds[0], given, self.parts["records"])
            pid = os.fork()
            if pid == 0:
                self.run(job, fds[:4], output, root)
            if self.confine:
                self.confine.reap(pid, status)
            job["status"] = status
            self.parts["plain"].reap(pid, status, job)
        except BaseException as error:
            refuse(status, error)

    def run(self, job, fds, output, root):
        """The payload; does not return."""
        try:
            record = -1 if job["script"] else high(fds[0])
            status = fds[3]
            if self.confine:
                self.confine.payload(job["spec"])
                keep = [record, fds[1], fds[2], status, output]
                self.confine.close_others([fd for fd in keep if fd >= 0])
                if job["services"] and job["kind"] != "build":
                    self.parts["services"].start(job)
            else:
                self.parts["plain"].limit(job, root)
                os.close(fds[0])
        except BaseException as error:
            refuse(fds[3], error)
        # From here on nothing of ours but the record socket is open.
        os.close(status)
        for number in (1, 2):
            os.dup2(fds[number], number)
        for fd in {fds[1], fds[2]}:
            os.close(fd)
        self.parts["payload"].run(job, (record, 1, 2), root, self.parts)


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
    CODES.update(codes)
    parts = load_parts()
    parts["payload"].run(job, fds, root, parts)


def main():
    words = sys.argv.pop().split() if sys.argv[-2] == "--preload" else None  # a job's text is no option
    if "--anew" in sys.argv:
        run_anew()
    gc.disable()  # what is loaded stays: looking through it again and again takes a quarter of the start
    control = socket.socket(fileno=int(sys.argv[1]))
    control.set_inheritable(False)
    library = sys.argv[sys.argv.index("--confine") + 1] if "--confine" in sys.argv else None
    Server(control, library, "--once" in sys.argv, "--bare" in sys.argv, words).serve()


if __name__ == "__main__":
    main()
