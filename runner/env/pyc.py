"""Compiles the files of an environment that have no byte code yet: LIST ROOT OUT PROCESSES [PROJECT].

LIST has lines `<hash> <path below ROOT>`; OUT/<hash>.pyc is written for each that compiles. Runs in
a jail without network, by the bare interpreter: nothing of the environment is imported. What is
written trusts its source's name alone (unchecked): the sources of an environment never change.

With the folder PROJECT, files that its imports do not reach are left for later (env_complete.c). The
search reads text, and may miss a file. That costs each process of the first run its compilation.
"""
import glob
import os
import re
import sys
from importlib.util import MAGIC_NUMBER, source_hash
from marshal import dumps

LATER_MIN = 4 << 20    # bytes of source; leaving fewer saves less than the missed files cost
PROJECT_MAX = 8 << 20  # bytes of source; a larger project takes long to read, and imports nearly everything
NAME_MAX = 200

IMPORT = rb"(?m)^[ \t]*(?:from[ \t]+([\w.]+)[ \t]+import[ \t]*(\([^)]*|.*)|import[ \t]+(.*))"
NOT_AT_IMPORT = rb"(?m)^(?:def |class |async |if (?:\w+\.)?TYPE_CHECKING).*(?:\n(?:[ \t)#].*)?$)*"


def read(path):
    with open(path, "rb") as file:
        return file.read()


def list_imports(text, package):
    """Yields the names of modules and their members. `package` has the parts of the name of the file's package."""
    for base, members, modules in re.findall(IMPORT, text):
        dots = len(base) - len(base.lstrip(b"."))
        parts = package[:len(package) - dots + 1] if dots else []
        for name in re.findall(rb"[\w.]+", modules or members) or [b""]:
            yield b".".join(filter(None, [*parts, base[dots:], name]))


def list_wanted(site, project):
    """Returns the names with which a run begins, or None for too large a project. Dotted words count as well, since
    they name modules in settings and after a lazy import."""
    names, size = [b"pytest"], 0
    for path in glob.glob(site + "/*.dist-info/entry_points.txt"):
        plugins = read(path).partition(b"[pytest11]")[2].partition(b"\n[")[0]
        names += re.findall(rb"=\s*([\w.]+)", plugins)
    for folder, _, files in os.walk(project):
        for path in filter(os.path.isfile, (folder + "/" + file for file in files if file.endswith(".py"))):
            size += os.path.getsize(path)
            if size > PROJECT_MAX:
                return None
            text = read(path)
            names += {*list_imports(text, []), *re.findall(rb"\b\w+(?:\.\w+)+", text)}
    return names


def find_reached(site, names):
    """Returns the files that importing these names would run. Empties `names`."""
    tops = {name.partition(b".")[0] for name in os.listdir(os.fsencode(site))}
    seen, reached = {b""}, set()
    while names:
        name = names.pop()[:NAME_MAX]
        top = name.partition(b".")[0]
        if name in seen or top not in tops:
            continue
        seen.add(name)
        names.append(name.rpartition(b".")[0])
        stem = site + "/" + name.decode().replace(".", "/")
        for path in filter(os.path.isfile, (stem + "/__init__.py", stem + ".py")):
            reached.add(path)
            package = os.fsencode(os.path.dirname(path[len(site) + 1:])).split(b"/")
            text = read(path)
            names += list_imports(re.sub(NOT_AT_IMPORT, b"", text), package)
            names += re.findall(rb"""%s(?<=["']%s)\.[\w.]+""" % (top, top), text)  # as in Django's default settings
    return reached


def choose_first(files, root, project):
    """Returns the pairs of hash and path that the project's first run needs."""
    def is_much(some):
        return sum(os.path.getsize(path) for _, path in some) >= LATER_MIN

    [site] = glob.glob(root + "/lib/python*/site-packages")
    names = is_much(files) and list_wanted(site, project)
    if not names:
        return files
    reached = find_reached(site, names)
    is_worth_it = is_much(file for file in files if file[1] not in reached)
    return [file for file in files if file[1] in reached] if is_worth_it else files


def compile_one(path, target):
    source = read(path)
    code = compile(source, path, "exec", dont_inherit=True)
    with open(target, "wb") as file:
        file.write(MAGIC_NUMBER + b"\1\0\0\0" + source_hash(source) + dumps(code))


def compile_all(files, out):
    for name, path in files:
        try:
            compile_one(path, out + "/" + name + ".pyc")
        except (SyntaxError, ValueError, RecursionError, MemoryError):
            pass  # no Python 3: it will say so where it is imported


def main(listed, root, out, processes, project=None):
    with open(listed, encoding="utf-8", errors="surrogateescape") as file:
        lines = file.read().split("\n")[:-1]
    files = [(name, root + "/" + path) for name, path in (line.split(" ", 1) for line in lines)]
    try:
        files = choose_first(files, root, project) if project and os.path.isdir(project) else files
    except (OSError, ValueError):
        pass  # a file cannot be read, or a package has added a folder of its own beside site-packages
    count = min(len(os.sched_getaffinity(0)), int(processes), 1 + len(files) // 64)
    others = []
    for i in range(1, count):
        pid = os.fork()
        if pid == 0:
            try:
                compile_all(files[i::count], out)
            finally:
                os._exit(0)
        others.append(pid)
    compile_all(files[::count], out)
    for pid in others:
        os.waitpid(pid, 0)


if __name__ == "__main__":
    main(*sys.argv[1:])
