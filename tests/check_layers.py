"""The layers of docs/internals/architecture.md, held: who may include whom, and that the pure parts are pure."""

import functools
import glob
import json
import os
import re
import subprocess

import pytest

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
BUILD = os.environ.get("TESTMESH_BUILD_DEBUG") or os.path.join(ROOT, "build", "debug")

# A room, and the rooms whose headers it may include. The first that fits a path counts.
MAY_INCLUDE = [
    ("node/main.c", ["proto/", "loadbalance/", "runner/", "node/", "cli/"]),  # the composition root
    ("proto/base/", ["proto/base/"]),
    ("proto/", ["proto/"]),
    ("loadbalance/", ["proto/", "loadbalance/"]),
    ("runner/", ["proto/", "runner/"]),
    ("node/", ["proto/", "loadbalance/", "runner/", "node/"]),
    ("cli/", ["proto/base/", "cli/"]),
]
# The folders of node/, and the one file that they share. Each may include only those before it.
NODE_ORDER = ["pool.h",
              "doc", "score", "store", "marks",  # data
              "swim", "own", "sync", "mesh", "net",  # cluster
              "prepare", "eval",  # execution
              "host", "space", "slots", "env_transfer",  # daemon
              "http", "request", "report", "submit", "metrics", "api",  # API
              "apps"]
# The folders of runner/intake/, likewise. The files on top drive them.
INTAKE_ORDER = ["archive", "bundle", "layout", "given"]
# Each application, and the other applications that it may use.
APPS = {"scripts": [], "accounts": [], "exports": [], "assignments": ["accounts", "exports"]}
ROOMS = ("proto", "loadbalance", "runner", "node", "cli")
OURS = re.compile(r'^\s*#\s*include\s+"([^"]+)"', re.M)

# What a pure part must not call: input and output, clocks, chance, the loop, threads, the
# environment. Memory is allowed.
FORBIDDEN = re.compile(
    r"^(open(at|at2)?(64)?|creat|read|pread|write|pwrite|readv|writev|close|dup\d?|pipe2?|ioctl|fcntl(64)?"
    r"|fopen(64)?|fdopen|fread|fwrite|fputs|fputc|fflush|puts|putchar|v?f?printf|__v?f?printf_chk|perror"
    r"|stat|lstat|fstat(at)?|unlink(at)?|rename(at)?|mkdir(at)?|opendir|readdir|scandir|realpath|access|mmap"
    r"|socket|socketpair|bind|listen|accept4?|connect|send(to|msg)?|recv(from|msg)?|poll|select|epoll_.*"
    r"|time|clock|clock_gettime|gettimeofday|localtime(_r)?|nanosleep|usleep|sleep|alarm|timer_.*"
    r"|rand|srand|random|getrandom|getentropy|randombytes.*|rand_system"
    r"|fork|vfork|clone3?|f?exec[lv].*|posix_spawn.*|wait(pid|id|3|4)?|kill|raise|signal|sigaction|system|popen"
    r"|getenv|setenv|putenv|environ|getpid|getuid|geteuid|exit|_exit"
    r"|event_.*|evbuffer_.*|bufferevent_.*|evutil_.*|evtimer_.*|evconnlistener_.*|evhttp_.*|pthread_.*"
    r"|clock_mono_[mu]s|clock_wall_ms|file_.*|log_line|log_setup)$")


def sources():
    return sorted(os.path.relpath(path, ROOT) for room in ROOMS
                  for path in glob.glob(os.path.join(ROOT, room, "**", "*.[ch]"), recursive=True))


def allowed_for(path):
    return next(allowed for prefix, allowed in MAY_INCLUDE if path.startswith(prefix))


def test_includes_go_the_allowed_way():
    wrong = []
    for path in sources():
        with open(os.path.join(ROOT, path), encoding="utf-8") as file:
            for include in OURS.findall(file.read()):
                if not include.startswith(tuple(allowed_for(path))):
                    wrong.append(f"{path} includes {include}")
    assert not wrong, "\n".join(wrong)


def test_the_rule_would_find_a_wrong_include():
    assert "node/" not in " ".join(allowed_for("runner/child/child.c"))
    assert allowed_for("proto/base/err.c") == ["proto/base/"]
    assert "proto/" not in allowed_for("cli/commands/run.c")


def uses(room):
    """Which modules (a header, its source, or both) of a room use which, by their includes. The header
    with the room's name is everybody's: it says what the room as a whole does."""
    found = {}
    face = os.path.basename(room)
    for path in glob.glob(os.path.join(ROOT, room, "*.[ch]")):
        module = os.path.splitext(os.path.basename(path))[0]
        with open(path, encoding="utf-8") as file:
            names = {os.path.splitext(os.path.basename(include))[0]
                     for include in OURS.findall(file.read()) if os.path.dirname(include) == room}
        found.setdefault(module, set()).update(names - {module, face})
    return found


def cycle_in(graph):
    """The modules that are left when those which use nobody are taken away, again and again."""
    left = dict(graph)
    while True:
        free = [module for module, used in left.items() if not used & left.keys()]
        if not free:
            return sorted(left)
        for module in free:
            del left[module]


def test_the_parts_of_the_mesh_use_each_other_one_way():
    graph = uses("node/mesh")
    assert "clone" in graph["mesh"]
    assert not cycle_in(graph)


@pytest.mark.parametrize("folder", ["request", "report", "submit", "metrics", "api"])
def test_the_parts_of_the_api_use_each_other_one_way(folder):
    graph = uses(f"node/{folder}")
    assert any(graph.values())
    assert not cycle_in(graph)


def test_the_folders_of_the_node_are_in_order():
    wrong = []
    for path in sources():
        if not path.startswith("node/") or path.count("/") < 2:
            continue
        allowed = NODE_ORDER[:NODE_ORDER.index(path.split("/")[1]) + 1]
        with open(os.path.join(ROOT, path), encoding="utf-8") as file:
            wrong += [f"{path} includes {include}" for include in OURS.findall(file.read())
                      if include.startswith("node/") and include.split("/")[1] not in allowed]
    assert not wrong, "\n".join(wrong)


def test_a_cycle_would_be_found():
    assert cycle_in({"a": {"b"}, "b": {"c"}, "c": {"b"}, "d": {"a"}, "e": set()}) == ["a", "b", "c", "d"]


def find_ours(top, pattern):
    """Looks only in the folders of our code. A walk through the tests' tools and environments takes minutes."""
    return [path for folder in (*ROOMS, "tests")
            for path in glob.glob(os.path.join(top, folder, "**", pattern), recursive=True)]


def libraries():
    """The pure targets: those whose name ends with _core, and the decisions of loadbalance."""
    return sorted(find_ours(BUILD, "lib*_core.a") + find_ours(BUILD, "libloadbalance.a"))


def declared():
    """The pure targets that the build's files name."""
    names = set()
    for path in find_ours(ROOT, "CMakeLists.txt"):
        with open(path, encoding="utf-8") as file:
            names.update(re.findall(r"testmesh_room\(\s*(\w+_core|loadbalance)\b", file.read()))
    return names


def symbols(paths):
    """(library, name, nm's letter) of each global symbol. One nm reads them all: its start is what takes time."""
    text = subprocess.check_output(["nm", "-g", "-A", "-P", *paths], stderr=subprocess.DEVNULL, text=True)
    found = re.findall(r"/(lib\w+\.a)\[[^]]+\]: (\S+) (\w)", text)
    assert found, text[:1000]
    return found


def test_pure_parts_call_nothing_that_is_not():
    if not os.path.isdir(BUILD):
        pytest.skip(f"{os.path.relpath(BUILD, ROOT)} is not built")
    built = {os.path.basename(path)[3:-2]: path for path in libraries()}
    pure = declared()
    assert set(built) >= pure, f"not built: {sorted(pure - set(built))}"
    wrong = []
    for library, name, kind in symbols([built[name] for name in sorted(pure)]):
        if kind == "U" and FORBIDDEN.match(name.split("@")[0]):
            wrong.append(f"{library} calls {name}")
    assert not wrong, "\n".join(wrong)


@pytest.mark.parametrize("symbol, forbidden", [
    ("read", True), ("execve", True), ("execution_step", False),
    ("openat64", True), ("event_add", True), ("clock_gettime", True), ("fprintf", True),
    ("file_read", True), ("malloc", False), ("free", False), ("snprintf", False), ("vsnprintf", False),
    ("__snprintf_chk", False), ("buf_printf", False), ("rand_u64", False), ("doc_time", False),
    ("__assert_fail", False), ("memcpy", False),
])
def test_the_list_of_forbidden_symbols_means_what_it_says(symbol, forbidden):
    assert bool(FORBIDDEN.match(symbol)) == forbidden


def test_no_name_is_defined_in_two_rooms():
    """Static libraries hide that: the linker takes whichever it meets first."""
    if not os.path.isdir(BUILD):
        pytest.skip(f"{os.path.relpath(BUILD, ROOT)} is not built")
    owners = {}
    for library, name, kind in symbols(find_ours(BUILD, "lib*.a")):
        if kind in "TDRB" and not name.startswith("__"):
            owners.setdefault(name, set()).add(library)
    twice = {name: sorted(libraries) for name, libraries in owners.items() if len(libraries) > 1}
    assert not twice


@functools.lru_cache(maxsize=None)
def references():
    """{source: the sources whose symbols it uses} for node/ and runner/intake/. A shared header hides such uses from the
    includes."""
    if not os.path.isdir(BUILD):
        pytest.skip(f"{os.path.relpath(BUILD, ROOT)} is not built")
    with open(os.path.join(BUILD, "compile_commands.json"), encoding="utf-8") as file:
        built = {re.search(r" -o (\S+)", row["command"])[1]: os.path.relpath(row["file"], ROOT)
                 for row in json.load(file)}
    objects = [path for path, source in built.items()
               if source.startswith(("node/", "runner/intake/")) and os.path.exists(os.path.join(BUILD, path))]
    text = subprocess.check_output(["nm", "-g", "-A", "-P", *objects], cwd=BUILD, text=True)
    found = re.findall(r"^(\S+): (\S+) (\w)", text, re.M)
    homes = {name: built[path] for path, name, kind in found if kind != "U"}
    graph = {built[path]: set() for path in objects}
    for path, name, kind in found:
        if kind == "U" and name in homes:
            graph[built[path]].add(homes[name])
    return graph


def references_within(folder):
    """The part of references() inside one folder, by the names of its modules."""
    modules = {path: os.path.basename(path)[:-2] for path in references() if os.path.dirname(path) == folder}
    return {module: {modules[used] for used in references()[path] if used in modules}
            for path, module in modules.items()}


@pytest.mark.parametrize("folder", ["mesh", "prepare", "request", "report", "submit", "metrics", "api",
                                    *(f"apps/{app}" for app in APPS)])
def test_the_symbols_of_a_folder_have_no_cycle(folder):
    graph = references_within(f"node/{folder}")
    assert any(graph.values())
    assert not cycle_in(graph)


def respects_the_apps(path, used):
    """Whether the file `path` may include the file `used`, or use its symbols, as far as node/apps/ is concerned."""
    if not used.startswith("node/apps/") or os.path.dirname(path) == "node/apps":
        return True
    if not path.startswith("node/apps/"):
        return path in ("node/assemble.c", "node/main.c") and os.path.dirname(used) == "node/apps"
    app = path.split("/")[2]
    return used.split("/")[2] in ("apps.h", app, *APPS[app])


def includes():
    """{source or header: the headers of ours that it includes}"""
    found = {}
    for path in sources():
        with open(os.path.join(ROOT, path), encoding="utf-8") as file:
            found[path] = OURS.findall(file.read())
    return found


@pytest.mark.parametrize("graph", [includes, references])
def test_the_applications_are_above_the_core(graph):
    pairs = [(path, used) for path, files in graph().items() for used in files]
    assert any(path == "node/main.c" and used.startswith("node/apps/") for path, used in pairs)
    assert not [pair for pair in pairs if not respects_the_apps(*pair)]


@pytest.mark.parametrize("graph", [includes, references])
def test_the_folders_of_intake_are_in_order(graph):
    def rank(path):
        return INTAKE_ORDER.index(path.split("/")[2]) if path.count("/") > 2 else len(INTAKE_ORDER)

    pairs = [(path, used) for path, files in graph().items() for used in files
             if path.startswith("runner/intake/") and used.startswith("runner/intake/")]
    assert any(rank(path) > rank(used) for path, used in pairs)
    assert not [(path, used) for path, used in pairs if rank(path) < rank(used)]


def test_a_wrong_use_of_an_application_would_be_found():
    assert not respects_the_apps("node/node.c", "node/apps/apps.h")
    assert not respects_the_apps("node/assemble.c", "node/apps/scripts/call.c")
    assert not respects_the_apps("node/apps/exports/csv.c", "node/apps/assignments/ledger.h")


def test_an_application_is_listed_after_those_that_it_uses():
    with open(os.path.join(ROOT, "node", "apps", "apps.c"), encoding="utf-8") as file:
        listed = re.findall(r"&(\w+)_app\b", file.read())
    assert sorted(listed) == sorted(APPS)
    assert all(listed.index(used) < listed.index(app) for app in APPS for used in APPS[app])


def test_preparation_has_no_cycle():
    """Also, only the driver uses the stages."""
    assert not cycle_in(uses("node/prepare"))
    graph = references_within("node/prepare")
    stages = {module for module in graph if module.startswith("stage_")}
    assert {module: used & stages for module, used in graph.items() if used & stages} == {"prepare": stages}


# The module of rules, and the encoders of documents.
MAY_USE_SWITCHES = {"node/doc/rules.c", "node/doc/table_grading.c", "node/doc/table_request.c"}
# The folders that read results, or decide whether stored tests can be used again.
MAY_ASK_FOR_RULES = ("node/doc/rules.", "node/score/", "node/marks/", "node/report/", "node/apps/",
                     "node/submit/rerun_delta.c")
SWITCH = re.compile(r"(?:\.|->)\s*switches\b|\bswitches\s*[.[]")


def read_code(path):
    """The text of a file, without comments and strings."""
    with open(os.path.join(ROOT, path), encoding="utf-8") as file:
        text = file.read()
    return re.sub(r"""/\*.*?\*/|(["'])(?:\\.|(?!\1).)*\1""", "", text, flags=re.S)


def test_only_the_rules_and_the_encoders_use_the_switches():
    users = {path for path in sources() if path.startswith("node/") and SWITCH.search(read_code(path))}
    assert users == MAY_USE_SWITCHES


def test_only_readers_ask_for_the_rules_and_there_are_no_new_ones():
    askers = {path for path in sources() if "rules_apply" in read_code(path) and not path.startswith("tests/")}
    assert [path for path in askers if not path.startswith(MAY_ASK_FOR_RULES)] == []
    rules = set(re.findall(r"\bRULE_\w+", read_code("node/doc/rules.h")))
    assert len(rules) <= 12
    assert rules == {name for path in askers if not path.startswith("node/doc/")
                     for name in re.findall(r"\bRULE_\w+", read_code(path))}
