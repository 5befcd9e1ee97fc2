"""Says what a Python project is, from its files alone: none of its code is run or imported.

    python describe.py ROOT [ARG…]      prints one JSON object; an ARG is the version of a node's Python,
    describe.describe(root, args)       returns it              or a flag of describe_request.py
    python describe.zip ROOT --formats  prints {"formats": [str]} or {"refusal": str} of an instructor's tests

    {"name": str|null,              the distribution's own name, normalised
     "pytest": {"config_file": str|null, "section": str|null, "testpaths": [str],
                "python_files": [str], "norecursedirs": [str], "addopts": str},
     "candidates": [str],           test modules by these patterns, byte order
     "candidates_cut": bool,
     "test_files": [str],           files that have tests by their text, candidates or not
     "simple": bool,                there are some, and pytest would find the same and nothing else
     "python_bytes": int,           of its sources
     "error_filter": str|null,      a module of tests whose import turns warnings into errors
     "near": str|null,              if no tests are found: why, and files that nearly match
     "requirements": {"source": str, "files": [str], "why": str,
                      "text": str, "constraints": str,   plain lines for an installer, and
                      "rows": [{…}],                     the others: see describe_reader.py
                      "overrides": str, "is_resolved": bool},   optional, see describe_uv.py
     "full": the same with what else the project says; null for no more
     "grouped": the same with all groups for tests, see describe_groups.py; null for no more
     "run": {"paths": [str],        folders of the upload with packages that others of it import
             "env": {str: str}, "tests": [str], "own": {},   see describe_run.py; null for nothing
             "command": {…},        see describe_tox_run.py
             "preload": "yes"|"no", the key of testmesh.ini, if it is set
             "advice": {…}, "build": {…},   see describe_advice.py and describe_build.py
             "home": {…},           see describe_home.py
             "formats": [str]},     of runner/formats, which the project's own files call for
     "services": [{…}]|null,        servers to start beside the tests, see describe_services.py
     "requires_python": str|null,
     "python": str|null,            one of the VERSIONS, see describe_python.py
     "is_python_wish": bool,        another one may do: it is of the tools that the project uses
     "may_need_newer": bool,        it names no Python, and has a syntax error that a newer one might accept
     "as_of": str|null, "is_date_open": bool, "is_locked": bool,     see describe_date.py
     "src_layout": bool, "editable": bool, "divides": bool,
     "build": {"requires": {"text", "rows"}, "backend": str, "path": [str],    how it is built (PEP 517)
               "is_declared": bool, it is built even if its tests do not seem to need that
               "makes": str|null},  what its tests need and only its build makes, in words
     "manage": str|null,            a manage.py whose `collectstatic` its tests need
     "questions": [{…}],            still open, see describe_questions.py; until then the rest is provisional
     "tox": str|null,               the environment of tox that the description follows
     "setup": {"commands": [str], "folder": str, "is_of_tox": bool}|null,    see describe_setup.py
     "settings": {…},               of testmesh.ini, see describe_recipe.py
     "refusal": str|null,           why the request cannot be met
     "notes": [str]}

Everything here was written by strangers. Files over 1 MiB, links that leave the project, devices and
junk are left out with a note; nothing raises. Needs Python 3.8; TOML needs 3.11 or tomli.
"""
import json
import os
import sys

from describe_advice import find_advice
from describe_request import add_requested, read_request, expand_self_install
from describe_backend import find_metadata
from describe_full import find_full, note_unneeded
from describe_build import choose_tag, find_build, name_versions
from describe_date import find_date, is_locked
from describe_groups import find_grouped
from describe_home import describe_upload
from describe_local import find_local_packages, has_module, source_roots, drop_local_lines
from describe_mirror import describe_mirror
from describe_project import Project
from describe_python import find_python, may_need_newer
from describe_questions import load_answers
from describe_reader import LEAST, LEAST_OF_RECIPES, read_lines
from describe_recipe import add_constraints, quote_settings
from describe_requirements import find_requirements, own_dependencies
from describe_run import find_run, find_tests, manifest_command
from describe_services import find_services
from describe_settings import find_mistake, load_files, nearest_files, promote_given, read_settings
from describe_setup import find_setup
from describe_simple import count_source_bytes, is_simple
from describe_tests import find_candidates, find_error_filter, explain_no_tests, find_test_files, pytest_settings
from describe_tox import find_tox
from describe_tox_packages import tox_requirements
from describe_uv import follow_uv
from describe_variables import find_variables


def has_src_layout(project):
    src = os.path.join(project.root, "src")
    if not os.path.isdir(src) or os.path.lexists(os.path.join(src, "__init__.py")):
        return False
    try:
        with os.scandir(src) as entries:
            for _, entry in zip(range(1000), entries):
                if entry.name.endswith(".py") or entry.is_dir() and not entry.name.endswith("-info"):
                    return True
    except OSError:
        pass
    return False


def clean(value):
    """Only what UTF-8 and a strict JSON reader can hold."""
    if isinstance(value, str):
        return value.encode("utf-8", "replace").decode("utf-8").replace("\0", "\ufffd")
    if isinstance(value, list):
        return [clean(item) for item in value]
    if isinstance(value, dict):
        return {clean(key): clean(item) for key, item in value.items()}
    return value


def more_requires(lines):
    """What a build backend asks for besides, as an installer may see it."""
    text, rows = read_lines("".join(" ".join(str(line).split()) + "\n" for line in lines), [])
    if rows:
        return {"error": "its build requires something that cannot be installed here: %(place)s: %(words)s" % rows[0]}
    return {"requires": text}


def keep_own(project, own, lists):
    """Takes what the upload holds itself out of requirement lists. Returns the folders to import it from."""
    parts = find_local_packages(project, lists[0]["text"])
    names = [part.name for part in parts if part.name]
    if own.name and has_module(project, own.name):
        names.append(own.name)
    for found in lists:
        found["text"] = drop_local_lines(found["text"], names, project)
        found["constraints"] = drop_local_lines(found["constraints"], names, project)
        for part in parts:
            if part.needs:
                found["text"] += '#line 1 "%s"\n%s\n' % (part.path, "\n".join(
                    line for line in part.needs if "\n" not in line))
                found["text"] = drop_local_lines(found["text"], names, project)
    return [part.path for part in parts]


def in_plain_form(found, notes, least):
    """A list as an installer may see it."""
    text, rows = read_lines(found["text"], notes, least)
    constraints, more = read_lines(found["constraints"], notes, least)
    return dict(found, text=text, constraints=constraints, rows=rows + more)


def beyond(full, requirements):
    """What is wrong in the part that goes beyond the list that counts costs a note alone; and where not all of it goes
    together, the first lines have the most weight."""
    first = requirements["text"].splitlines(True)
    text = "".join(first + [line for line in full["text"].splitlines(True) if line not in first])
    rows = [row if row in requirements["rows"] or row["kind"] == "offer" else dict(row, kind="spare")
            for row in full["rows"]]
    return dict(full, text=text, rows=rows)


def describe(root, args=(), formats=None):
    """`formats` is runner/formats/_survey.py, for an instructor's tests."""
    asked = read_request(args)
    names, packages, notes = formats.survey_project(root, asked.has_real_runners) if formats else ([], [], [])
    ini_files = load_files(root, asked.settings)
    if asked.has_real_runners:
        promote_given(ini_files)
    if asked.is_mirror:
        return clean(describe_mirror(root, asked, ini_files))
    found = describe_upload(root, lambda project: describe_folder(project, asked, packages, ini_files), asked)
    return clean(dict(found, notes=notes + found["notes"],
                      run=dict(found["run"] or {}, formats=names) if names else found["run"]))


def describe_folder(project, asked, packages, ini_files):
    project.ini_files = ini_files
    project.has_recipes = asked.has_recipes
    project.answers = load_answers(project.top, asked.answers)
    testmesh = read_settings(project)
    is_as_author = asked.is_as_author and not asked.given and not testmesh.names_requirements
    project.tag = choose_tag(asked.tags) if is_as_author else {}
    if asked.has_recipes:
        find_metadata(project, may_ask=not asked.given)
    date = find_date(project, testmesh.as_of, asked)
    versions = date.pythons
    settings = pytest_settings(project)
    tox, tox_refusal = find_tox(project, testmesh, asked)
    if tox and tox.run.test_paths:
        settings["testpaths"] = tox.run.test_paths
    candidates, cut = find_candidates(project, settings)
    requirements = tox_requirements(project, tox) if tox else find_requirements(project)
    own = own_dependencies(project)
    better = [] if tox else find_full(project, requirements)
    grouped = find_grouped(project, better + [requirements]) if is_as_author and not tox else []
    lists = grouped + better + [requirements]
    note_unneeded(project)
    run = tox.start_run(project) if tox else find_run(project, settings, candidates, asked.given)
    if tox and asked.has_own_command:
        run["tests"] = find_tests(project, settings, candidates, tox.run.is_django)
    packages, is_installed = expand_self_install(project, packages) if asked.has_real_runners else (packages, False)
    refusal = add_requested(project, asked, lists, packages) or tox_refusal
    services = find_services(project, testmesh.services, asked, requirements["text"])
    stated = tox.variables(project, services.env) if tox else services.env
    run["env"].update(find_variables(project, stated, testmesh, asked.given, services.stopped, tox and tox.passes))
    run.update(testmesh.run)
    run["paths"] = keep_own(project, own, lists) + source_roots(project) + run.get("paths", [])
    python = find_python(project, asked, testmesh, own.python, versions)
    in_use = python.version or "".join(versions[:1])
    if asked.has_recipes and not testmesh.names_requirements:
        follow_uv(project, lists, in_use)
    add_constraints(project, testmesh, lists)
    least = LEAST_OF_RECIPES if asked.has_recipes else LEAST
    requirements = in_plain_form(requirements, project.notes, least)
    full = beyond(in_plain_form(better[0], [], least), requirements) if better else None
    widest = in_plain_form(grouped[0], [], least) if grouped else None
    build = find_build(project, not testmesh.names_requirements, is_as_author)
    if build["is_declared"]:
        run["build"] = name_versions(project)
    if is_as_author:
        run["advice"] = find_advice(project, asked, (full or requirements)["text"], in_use)
    return {
        "name": own.name,
        "pytest": settings,
        "candidates": run["tests"] or candidates,
        "candidates_cut": cut,
        "test_files": [] if tox and asked.paths else find_test_files(project, run["tests"] or candidates),
        "simple": bool(candidates) and not cut and is_simple(project, settings, run, grouped + better + [requirements]),
        "python_bytes": count_source_bytes(project),
        "error_filter": find_error_filter(project, run["tests"] or candidates)
        if asked.has_recipes and not asked.given else None,
        "near": explain_no_tests(project, settings, run["tests"] or candidates),
        "requirements": requirements,
        "full": full,
        "grouped": widest and dict(widest, rows=beyond(widest, requirements)["rows"]),
        "run": run if any(run.values()) else None,
        "services": services.wanted or None,
        "requires_python": python.requires,
        "python": python.version or None,
        "is_python_wish": python.is_wish and not (tox and python.version),
        "may_need_newer": not project.questions and may_need_newer(project, asked, python),
        "as_of": date.day,
        "is_date_open": date.is_open,
        "is_locked": is_locked(better + [requirements]),
        "src_layout": has_src_layout(project),
        "editable": testmesh.is_editable or is_installed,
        "divides": testmesh.divides,
        "build": build,
        "manage": manifest_command(project) if not tox or tox.leaves_out_collectstatic else None,
        "tox": tox and tox.name,
        "setup": find_setup(project, testmesh, asked.given) or (tox and tox.run.setup),
        "questions": list(project.questions.values()),
        "settings": quote_settings(project, testmesh, asked.given),
        "refusal": None if project.questions else refusal,
        "notes": project.notes,
    }


def survey(root, question, out, formats):
    """As survey() of `formats`, after a check of the instructor's settings."""
    mistake = find_mistake(question["settings_path"], question["rows"])
    return clean({"bad_settings": mistake} if mistake else formats.survey(root, question, out))


def name_formats(root, args):
    """Of an instructor's tests, which are in `root` or in its only folder."""
    from testmesh_formats import _survey

    whole, entries = Project(root), os.listdir(root)
    is_inside = len(entries) == 1 and os.path.isdir(os.path.join(root, entries[0]))
    inner = Project(root, entries[0]) if is_inside else whole
    inner.ini_files = load_files(root, read_request(args).settings)
    rows = [row for file in nearest_files(inner) for row in file["rows"]]
    mistake = find_mistake("testmesh.ini", rows)
    if mistake:
        return clean({"refusal": mistake})
    modules = find_candidates(whole, pytest_settings(whole))[0]
    found = _survey.name_formats(root, {"modules": modules, "rows": rows, "settings_path": "testmesh.ini"})
    return clean(found)


def main(args):
    if not args or not os.path.isdir(args[0]):
        sys.stderr.write("usage: describe.py ROOT [VERSION...]\n")
        return 2
    json.dump((name_formats if "--formats" in args else describe)(args[0], args[1:]), sys.stdout)
    sys.stdout.write("\n")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
