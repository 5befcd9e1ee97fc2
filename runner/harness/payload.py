"""What the job's own process does: become what `python -m pytest` would be, then run.

Everything up to the first line of the project happens here. The process has been forked from the
server and, in a sandbox, already confined; its working folder is the project's.
"""
import gc
import os
import sys

import describe_places as places

from . import advice, archives, cause, compiler, fresh, installed, interpreter, mismatch, records, script, source
from . import repository, syntax, warm
from .installed import read_run

SITE = "/work/.site"  # the testmesh.pth of every environment reads this folder (runner/env/build_command.c)
TOP = "{testmesh:root}"  # as in runner/describe/describe_project.py
VAULT = ".testmesh-formats"  # as in runner/formats/__init__.py

callers_path = None  # in mirror mode, the ImportPath of this process's job (import_path.py)


def run(job, fds, root):
    """Runs one job and ends the process. `fds`: (record socket, stdout, stderr)."""
    global callers_path
    if not job.get("sent") and not job["given"] and not job["script"]:
        top, root = root, repository.final_root(root)
        repository.arrange(top)
    become_clean(job, fds, root)
    loaded = frozenset(sys.modules).difference(warm.preloaded.modules if warm.preloaded else ())
    if job["script"]:
        script.run(job, root)
    stream = records.Stream(fds[0], job.get("sent", 0))
    interpreter.use_pythons(job["pythons"])
    status = 3
    if job["kind"] in NEED_PYTEST:
        mismatch.watch(job, root)
    try:
        trees = {} if stream.number else begin(job, root, stream)
        if job["kind"] in WITH_VARIABLES and job["asked"]["is_mirror"]:
            from . import import_path, locales

            locales.withhold_unusable(job)
            callers_path = import_path.ImportPath(root)
        cause.is_mirror = is_mirror = job["kind"] in NEED_PYTEST and job["asked"]["is_mirror"]
        if is_mirror:
            locales.adopt(job, root)
        if job["kind"] in NEED_PYTEST and not is_isolated(job):
            fresh.begin_anew(dict(job, sent=stream.number), fds, root, first_on_path(root))
        if job["kind"] in NEED_PYTEST and not job["given"]:
            offer_stacks()
        options = read_run(root).get("advice") if job["kind"] in NEED_PYTEST and not job["given"] else None
        if options:
            cause.adviser = advice.Adviser(options, stream)
        if job["kind"] in NEED_PYTEST and places.find_repository_top(root) != root:
            prepare_retreat(job, fds, root, stream)
        if job["given"]:
            read_given(job, root, stream, trees)
        if not warm.has_plugins and job["kind"] in NEED_PYTEST:
            # The path is as `python -m` has it when it looks for pytest.
            warm.import_pytest_anew(lambda: is_isolated(job) or put_on_path(root))
        if is_mirror:
            from . import libraries

            libraries.watch(job, root)
        if warm.can_preload and job["may_move"] and not is_isolated(job):
            from . import preload

            preload.Chooser(job, root, fds[0], warm.preloaded).watch()
        elif warm.preloaded:
            from . import preload

            preload.move(fds[0])
        status = KINDS[job["kind"]](job, root, stream)
    except BaseException as error:
        mismatch.end_if_ours(stream, error)
        message, text = cause.Causes(root).of(error)
        cause.send_code(stream, message)
        stream.send(records.INTERNAL, records.cut(message + "\n\n" + text, records.LONGREPR_MAX))
        os.write(2, text.encode("utf-8", "backslashreplace"))
    for output in (sys.stdout, sys.stderr):
        try:
            output.flush()
        except Exception:
            pass
    if job["kind"] in ("run", "together") and warm.has_plugins and stream.pid == os.getpid():
        from . import ending

        ending.leave(int(status) & 255, job["asked"]["is_strict"], loaded, job.get("is_worker", False))
    os._exit(int(status) & 255)


def offer_stacks() -> None:
    """Makes JOB_STACKS_SIGNAL (runner/job/job_inner.h) print the stacks of all threads and then end the process.
    They go to a copy of stderr, which pytest does not capture."""
    import faulthandler
    import signal

    from .server import high

    faulthandler.register(signal.SIGRTMAX - 3, high(2), chain=True)


def prepare_retreat(job, fds, root, stream):
    """Lets a linked folder start again without the settings above it, if they keep pytest from starting."""
    def retreat(error):
        if repository.is_caused_above(root, error, read_run(root).get("inherits_settings", False)):
            why = cause.Causes(places.find_repository_top(root)).of(error)[0]
            repository.remove_settings_above(root)
            os.chdir(root)
            fresh.restart(dict(job, sent=stream.number, retreat=repository.RETREAT % why), fds, root)

    if "retreat" in job:
        advice.send_note(stream, job["retreat"])
    elif not job["asked"]["is_strict"]:
        repository.on_failed_start = retreat


def modules_of(job):
    return job["together"]["modules"] if job["together"] else [job["module"]]


def is_isolated(job):
    """Whether its formats keep the project's code out of this process."""
    return "formats" in job and job["formats"]["is_isolated"]


def begin(job, root, stream):
    """Sends the first records, before a fresh interpreter could run a sitecustomize.py of the project. Returns the
    syntax trees that were read for them, by path."""
    given = job["given"]
    stream.send(records.BEGIN, records.VERSION)
    if not given:
        if job["kind"] not in ("describe", "setup") and os.path.isdir(os.path.join(root, VAULT)):
            import shutil

            shutil.rmtree(os.path.join(root, VAULT), ignore_errors=True)  # a build runs the project's code, too
        if job["absent"] and job["kind"] != "setup":  # commands.py first stores them
            from . import hidden

            hidden.remove_tests(root, job["absent"])
        return {}
    more = read_run(root).get("formats", ())
    if given["has_formats"] or more:
        from . import formats

        formats.begin(job, root, modules_of(job), more)
    if given["folder"]:
        add_folder(job, given["folder"])
    modules = modules_of(job)
    own = job["formats"]["own"] if "formats" in job else ()
    if given["hidden"]:
        from . import hidden

        hidden.remove(root, given["hidden"], modules + given["files"])
    checker = syntax.Checker(root, [path for path in modules + given["files"] if path not in own])
    job["needs"] = {module: checker.list_needed(module) for module in modules}
    for module in modules:
        stream.send(records.CHECKED, records.cut(checker.find_error(job["needs"][module]), records.BROKEN_MAX))
    return checker.trees


def add_folder(job, folder):
    """Makes the instructor's paths relative to the project's top. The recorder takes the folder out of the ids."""
    def from_top(paths):
        return [os.path.join(folder, path) for path in paths]

    job["given"].update({key: from_top(job["given"][key]) for key in ("files", "hidden")})
    if job["together"]:
        job["together"]["modules"] = from_top(job["together"]["modules"])
    else:
        job["module"] = os.path.join(folder, job["module"])


def read_given(job, root, stream, trees):
    """Before pytest is imported, which may run files of the project already."""
    given = job["given"]
    job["sources"] = {path: source.Source(trees.get(path) or source.parse(os.path.join(root, path)))
                      for path in modules_of(job)}
    if "formats" in job:
        from . import formats

        formats.load_formats(job, root)
    if not job["together"] and not given["has_settings"] and not job["known"]:
        job["sources"][job["module"]].tell(stream)


def become_clean(job, fds, root):
    os.dup2(fds[1], 1)
    os.dup2(fds[2], 2)
    os.environ.clear()
    os.environ.update(job["env"])
    if job["kind"] in WITH_VARIABLES:
        os.environ.update(read_variables(job, fds[0], root))
    home = job["env"].get("HOME")
    if home:
        os.makedirs(home, exist_ok=True)
    if job["temp"] and job["kind"] in WITH_VARIABLES:  # no sandbox, so no /work
        os.environ["TESTMESH_SITE"] = os.path.join(os.path.dirname(root), ".site")
    os.umask(0o022)


def read_variables(job, record, root):
    """The project's own, then the request's. Its secrets wait in the record socket (job_prepare.c)."""
    if "variables" not in job:  # else a first interpreter has read them, see fresh.py
        size = job["asked"]["secrets_len"]
        secrets = os.fsdecode(os.read(record, size)).split("\0")[:-1] if size else []
        job["secrets"] = dict(text.split("=", 1) for text in secrets)
        asked = dict(text.split("=", 1) for text in job["asked"]["variables"])
        own = {name: value.replace(TOP, root) for name, value in read_run(root).get("env", {}).items()}
        if "PYTHONHASHSEED" in job["env"]:  # fixed for the instructor's tests
            own.pop("PYTHONHASHSEED", None)
        job["variables"] = {**own, **asked, **job["secrets"]}
    return job["variables"]


def pose_as_pytest(root, arguments, directory=""):
    """sys as `python -m pytest ARGUMENTS` in `root`, or in a `directory` below it, has it."""
    if callers_path:
        put_on_path(root)  # pytest itself may have been sent
        pose_as_main(arguments)
    else:
        pose_as_main(arguments)
        use_installed(os.path.join(root, ".testmesh"))
        put_on_path(root)
        use_run(root)
    if directory:
        os.makedirs(os.path.join(root, directory), exist_ok=True)  # an empty folder is not sent
        os.chdir(os.path.join(root, directory))
        if not callers_path:
            sys.path.insert(0, os.getcwd())


def pose_as_main(arguments):
    """sys as `python -m pytest ARGUMENTS` has it, but for the path."""
    import importlib.util
    import types

    spec = importlib.util.find_spec("pytest.__main__")
    main = types.ModuleType("__main__", None)
    main.__file__ = spec.origin
    main.__cached__ = spec.cached
    main.__loader__ = spec.loader
    main.__package__ = "pytest"
    main.__spec__ = spec
    main.__builtins__ = sys.modules["builtins"]
    sys.modules["__main__"] = main
    sys.argv[:] = [spec.origin] + arguments
    if hasattr(sys, "orig_argv"):
        sys.orig_argv[:] = [sys.executable, "-m", "pytest"] + arguments


def put_on_path(root):
    """The project's folder, and `src` as though it were installed. Twice is harmless."""
    if callers_path:
        return callers_path.use(os.environ.get("TESTMESH_SITE", SITE), start_children_with)
    src = os.path.join(root, "src")
    if sys.path[0] != root:
        sys.path.insert(0, root)
    if has_src_layout(src) and src not in sys.path:
        sys.path.insert(1, src)
        tell_children(src)


def first_on_path(root):
    """Where an import looks before the standard library, from the start."""
    if callers_path:
        return callers_path.folders
    src = os.path.join(root, "src")
    parts = [os.path.join(root, folder) for folder in read_run(root).get("paths", ())]
    return [root] + [src] * has_src_layout(src) + parts


def tell_children(*folders):
    """Programs that the tests start find the project too, as if it were installed: through PYTHONPATH, where it
    precedes a package of the same name in the environment, and at the end of the path if they ignore that."""
    os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, (os.environ.get("PYTHONPATH"),) + folders))
    start_children_with("import sys; sys.path += [folder for folder in %a if folder not in sys.path]" % (folders,))


def start_children_with(line):
    """Adds a line to the .pth file of this job. The folder is outside of the project, so no upload can fill it, and its
    empty sitecustomize.py hides that of the project from `python -I`."""
    folder = os.environ.get("TESTMESH_SITE", SITE)
    try:
        os.makedirs(folder, exist_ok=True)
        open(os.path.join(folder, "sitecustomize.py"), "w").close()
        with open(os.path.join(folder, "project.pth"), "a", encoding="ascii") as file:
            file.write(line + "\n")
    except OSError:  # a disk limit: PYTHONPATH remains
        pass


def use_run(root):
    """Packages that the upload holds in folders of their own come before those of the index."""
    run = read_run(root)
    folders = [os.path.normpath(os.path.join(root, folder)) for folder in run.get("paths", ())]
    top = places.find_repository_top(root)
    if top != root:
        sys.path.append(top)
        start_children_with("import sys; sys.path.append(%a)" % top)
    if folders:
        sys.path[1:1] = folders
        tell_children(*folders)
    site = installed.put_metadata(root, run)
    if site:
        sys.path.append(site)
        tell_children(root, site)
    if installed.is_built(root):
        if run.get("build"):
            prefer_built(root)
    elif not run.get("own") and any(name.endswith((".egg-info", ".dist-info")) for name in os.listdir(root)):
        tell_children(root)  # the upload is an sdist


def prefer_built(root: str) -> None:
    """The build wins over its older products in the upload, and over a namesake that the environment has as a
    dependency."""
    site, renewed = (os.path.join(root, ".testmesh", name) for name in ("site", "renewed"))
    for path in [os.path.join(folder, name) for folder, _, names in os.walk(renewed) for name in names]:
        os.replace(path, root + path[len(renewed):])
    sys.path[:] = [path for path in sys.path if path != site]
    sys.path.insert(next((at for at, path in enumerate(sys.path) if path.endswith("site-packages")), -1), site)
    tell_children(root)


def use_installed(place):
    """What installer.py made of the project; for programs that the tests start as well."""
    import site

    folder = os.path.join(place, "site")
    if os.path.isdir(folder):
        tell_children(folder)
        start_children_with("import site; site.addsitedir(%a)" % folder)
        os.environ["PATH"] = os.path.join(place, "bin") + os.pathsep + os.environ.get("PATH", "")
        site.addsitedir(folder)


def has_src_layout(src):
    """A src folder with code right in it, and no package itself."""
    try:
        names = os.listdir(src)
    except OSError:
        return False
    if "__init__.py" in names:
        return False
    return any(name.endswith(".py") or os.path.isdir(os.path.join(src, name)) for name in names)


def pose_for(job, root, paths):
    """Returns pytest's arguments from tox or a job and from the request, then `paths` unless the request has paths."""
    hidden = []
    if "TESTMESH_PYTEST_ADDOPTS" in os.environ:  # secret options: plugin/addopts.py
        import shlex  # only here, because a project may have its own shlex.py

        hidden = shlex.split(os.environ.pop("TESTMESH_PYTEST_ADDOPTS"))
    home, command = find_home(job, root), {} if "outside" in job else read_run(root).get("command", {})
    folder, first = home.get("folder", ""), [] if "directory" in command else command.get("options", [])
    if "outside" in job:
        folder, paths = "", paths and (home["outside"] if job["neighbours"] == "all" else modules_of(job))
    elif "directory" in command:
        folder, first = follow_command(job, root, command)
    elif home:
        paths = [os.path.relpath(path, folder) for path in paths if path not in home["outside"]]
    first = list_plugin_options(command) + first
    first += ["--ignore=" + os.path.join(root, path) for path in read_run(root).get("copies", ())]
    arguments = first + hidden + list(job["args"]) + ([] if job["asked"]["is_command"] else paths)
    pose_as_pytest(root, arguments, job["asked"]["directory"] or folder)
    if "django" in read_run(root):
        sys.argv[:] = ["manage.py", "test"]
    return arguments


def list_plugin_options(command: dict) -> list:
    """Returns a job's options for the plugins that are installed (describe_ci_options.py)."""
    if not command.get("plugins"):
        return []
    from importlib.metadata import distributions

    return [word for name, words in command["plugins"].items() if any(distributions(name=name)) for word in words]


def follow_command(job, root, command):
    """Returns the directory and the arguments of tox's test command (describe_tox_run.py). The request's paths replace
    its paths."""
    for folder in (command["directory"], ""):
        if job["asked"]["directory"] or names_paths(job, os.path.join(root, folder)):
            return folder, command["options"]
    return command["directory"], command["args"]


def find_home(job, root):
    """The folder in which the tests run, such as backend/ (describe_home.py); {} for the root. A command line that
    names a directory, or paths from the root, decides itself."""
    asked, home = job["asked"], read_run(root).get("home", {})
    if not home.get("runs_there") or asked["directory"] or asked["is_as_pytest"] or names_paths(job, root):
        return {}
    return dict(home, outside=[]) if names_paths(job, os.path.join(root, home["folder"])) else home


def note_outside(job: dict, root: str) -> None:
    """Modules outside of the tests' folder run from the root, as a suite of their own. If the job has only such
    modules, lists that suite in job["outside"]."""
    outside = find_home(job, root).get("outside", ())
    if all(module in outside for module in modules_of(job)):
        job["outside"] = outside


def names_paths(job, folder):
    return job["asked"]["is_command"] and any(
        word and os.path.exists(os.path.join(folder, word.partition("::")[0])) for word in job["args"])


def run_module(job, root, stream):
    from . import given, plugin

    if job["given"]:
        return given.run(job, root, stream)
    note_outside(job, root)
    recorder = plugin.Recorder(stream, root, job)
    recorder.picks = recorder.picks or "directory" in read_run(root).get("command", {})
    arguments = pose_for(job, root, read_run(root).get("tests", []) if recorder.picks else [job["module"]])
    # The project's own -x and --maxfail stop no counting; those of whoever asked come behind.
    return plugin.run(root, ["--maxfail=0"] + arguments, recorder)


def run_together(job, root, stream):
    from . import given, plugin, together

    if job["given"]:
        return given.run(job, root, stream)
    note_outside(job, root)
    arguments = pose_for(job, root, read_run(root).get("tests", []))
    has_others = os.getcwd() != root and not set(find_home(job, root).get("outside", ())).isdisjoint(modules_of(job))
    return plugin.run(root, arguments, together.Recorder(stream, root, job, has_others))


def discover(job, root, stream):
    from . import plugin

    if job["asked"]["imports"] and "imports" in read_run(root):
        from . import pins

        return pins.probe(read_run(root)["imports"], stream)
    if job["asked"]["imports"]:
        from .imports import Importer as kind
    else:
        kind = plugin.Discoverer
    arguments = pose_for(job, root, read_run(root).get("tests", []))
    discoverer = kind(stream, root, job)
    for path in find_home(job, root).get("outside", ()):
        discoverer._add(os.path.join(root, path))
    return plugin.run(root, arguments, discoverer)


def compile_tree(job, root, stream):
    import json

    report = compiler.compile_tree(root, job["output_fd"], not job["temp"])
    stream.send_blob(json.dumps(report).encode())
    stream.send(records.END, 0, 0, 0, 0)
    return 0


def install(job, root, stream):
    import json

    from . import installer

    report = installer.install(root, read_run(root), job, stream)
    if "requires" in report:
        report = archives.load("describe").more_requires(report["requires"])
    stream.send_blob(json.dumps(report).encode())
    stream.send(records.END, 0, 0, 0, 0)
    return 0


def collect(job, root, stream):
    import json

    from . import installer

    pose_as_pytest(root, [])  # with the settings that the tests have
    report = installer.collect_static(root, job, stream)
    stream.send_blob(json.dumps(report).encode())
    stream.send(records.END, 0, 0, 0, 0)
    return 0


def set_up(job, root, stream):
    import json

    from . import commands

    stream.send_blob(json.dumps(commands.run(root, job, stream.fd)).encode())
    stream.send(records.END, 0, 0, 0, 0)
    return 0


def reads_given(job):
    """Whether a description needs the formats of an instructor's tests."""
    return job["output"] or "--given" in job["args"]


def describe(job, root, stream):
    import json

    describer, formats = archives.load("describe"), archives.load(archives.SURVEY) if reads_given(job) else None
    if job["output"]:  # the survey of an instructor's tests (node/submit/survey.h)
        with open(os.open("question.json", os.O_RDONLY, dir_fd=job["output_fd"]), "rb") as file:
            report = describer.survey(root, json.load(file), job["output_fd"], formats)
    else:
        report = describer.describe(root, job["args"], formats)
    stream.send_blob(json.dumps(report).encode())
    stream.send(records.END, 0, 0, 0, 0)
    return 0


def ask(job, root, stream):
    import json

    from . import installer

    installer.set_dumpable(0)  # the tool must not find the record socket in /proc
    stream.send_blob(json.dumps(archives.load("ask").answer_question(root, *job["args"])).encode())
    stream.send(records.END, 0, 0, 0, 0)
    return 0


def build(job, root, stream):
    import json

    from .build import build

    stream.send_blob(json.dumps(build(job)).encode())
    stream.send(records.END, 0, 0, 0, 0)
    return 0


def run_rounds(job, root, stream):
    from . import rounds

    rounds.run(job, root, stream)
    stream.send(records.END, 0, 0, 0, 0)
    return 0


NEED_PYTEST = ("run", "together", "discover")
WITH_VARIABLES = NEED_PYTEST + ("collect", "setup")
KINDS = {"run": run_module, "together": run_together, "discover": discover, "compile": compile_tree, "ask": ask,
         "describe": describe, "install": install, "collect": collect, "build": build, "rounds": run_rounds,
         "setup": set_up}
