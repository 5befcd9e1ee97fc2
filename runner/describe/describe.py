"""Says what a Python project is, from its files alone: none of its code is run or imported.

    python describe.py ROOT [ARG…]      prints one JSON object; an ARG is the version of a node's Python,
    describe.describe(root, args)       returns it              or a flag of describe_request.py
    python describe.zip ROOT --formats  prints "formats" and "settings", or "refusal", of an instructor's tests

    {"name": str|null,              the distribution's own name, normalised
     "pytest": {"config_file": str|null, "section": str|null, "testpaths": [str],
                "python_files": [str], "norecursedirs": [str], "addopts": str},
     "candidates": [str],           test modules by these patterns, byte order
     "candidates_cut": bool,
     "test_files": [str],           files that have tests by their text, candidates or not
     "simple": bool,                there are some, and pytest would find the same and nothing else
     "python_bytes": int,           of its sources
     "near": str|null,              if no tests are found: why, and files that nearly match
     "requirements": {"source": str, "files": [str], "why": str,
                      "text": str, "constraints": str,   plain lines for an installer, and
                      "rows": [{…}],                     the others: see describe_reader.py
                      "overrides": str, "is_resolved": bool},   optional, see describe_uv.py
                                  and "is_given", "extends_given", "is_guessed" and "supplies", see describe_given.py
                                  and "declared", see describe_repairs.py
     "full": the same with what else the project says; null for no more
     "grouped": the same with all groups for tests, see describe_groups.py; null for no more
     "extended": the same with the extras of a workflow; null for no more
     "of_job": the same with its lists and groups; null for no more
     "named": the same with the packages in its commands; null for no more
     "whole": the same with all of the lists that it always installs; optional
     "pinned": "full" with "imports" and "given_imports", see describe_given.py; optional
     "unborrowed": the list that is left if the others are from above a linked folder, and fail; or null
     "run": {"paths": [str],        folders of the upload with packages that others of it import
             "env": {str: str}, "tests": [str], "own": {},   see describe_run.py; null for nothing
             "locals": [{}],        like "own", for the other packages of the upload
             "keeps_changes": true, the build's changes to the project's files stay
             "has_fixed_packages": true,    a student cannot add any
             "imports": [str],      of "pinned", for runner/harness/pins.py
             "command": {…},        see describe_tox_run.py and describe_ci_options.py
             "django": {…},         see describe_django_tests.py
             "steps": {…},          see describe_steps.py
             "copies": [str],       tests that those steps have copied; runner/harness/commands.py adds this
             "advice": {…}, "build": {…},   see describe_advice.py and describe_build.py
             "unsupported": {…},    see describe_origins.py
             "inherits_settings": true,     pytest's are above the linked folder
             "home": {…},           see describe_home.py
             "chosen": {…},         the request's paths, see runner/harness/chosen.py
             "formats": [str]},     of runner/formats, which the project's own files call for
     "services": [{…}]|null,        servers to start beside the tests, see describe_services.py
     "requires_python": str|null,
     "python": str|null,            one of the VERSIONS, see describe_python.py
     "is_python_wish": bool,        another one may do: it is of the tools that the project uses
     "is_python_declared": bool,    a pin or the workflow names it
     "is_python_unmet": bool,       "requires_python" allows only newer versions
     "other_pythons": [str],        that may replace it, if more of the packages have wheels for them
     "workflow_pythons": [int],     the minor versions that the workflow tests; optional
     "may_need_newer": bool,        it names no Python, and has a syntax error that a newer one might accept
     "as_of": str|null, "is_date_open": bool,       see describe_date.py
     "is_locked": bool,             a list follows a lock file
     "src_layout": bool, "editable": bool,
     "build": {"requires": {"text", "rows"}, "backend": str, "path": [str],    how it is built (PEP 517)
               "is_declared": bool, it is built even if its tests do not seem to need that
               "makes_only_version": true,      optional
               "makes": str|null},  what its tests need and only its build makes, in words
     "manage": str|null,            a manage.py whose `collectstatic` its tests need
     "questions": [{…}],            still open, see describe_questions.py; until then the rest is provisional
     "tox": str|null,               the environment of tox that the description follows
     "setup": {"commands": [str], "folder": str, "is_of_tox": bool}|null,    see describe_setup.py
                                    or {"is_of_job": true}, for run["steps"]
     "settings": {…},               of testmesh.ini, see describe_recipe.py
     "refusal": str|null,           why the request cannot be met
     "repair": {"kind": int, "text": str},  see describe_repairs.py; optional
     "facts": str,                  lines for the recipe
     "notes": [str], "note_codes": [str or null]}

Everything here was written by strangers. Files over 1 MiB, links that leave the project, devices and
junk are left out with a note; nothing raises. Needs Python 3.8; TOML needs 3.11 or tomli.
"""
import json
import os
import sys

from describe_django_tests import OwnRunner
from describe_folder import describe_folder
from describe_home import describe_upload
from describe_mirror import describe_mirror
from describe_project import Project
from describe_reader import check_items
from describe_recipe import quote_settings
from describe_request import read_request
from describe_result import as_json
from describe_rows import parse_items
from describe_settings import find_mistake, load_files, nearest_files, promote_given, read_settings
from describe_tests import find_candidates, pytest_settings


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
    checked = check_items(map(str, lines))
    if checked["rows"]:
        return {"error": "its build requires something that cannot be installed here: %(place)s: %(words)s" %
                checked["rows"][0]}
    return {"requires": checked["text"]}


def describe(root, args=(), formats=None):
    """`formats` is runner/formats/_survey.py, for an instructor's tests."""
    asked = read_request(args)
    names, packages, notes, are_all = formats.survey_project(root) if formats else ([], [], [], False)
    ini_files = load_files(root, asked.settings)
    promote_given(ini_files, asked.folder)
    if asked.is_mirror:
        return clean(describe_mirror(root, asked, ini_files))
    rows = parse_items(packages)
    found = describe_upload(root, lambda project: describe_folder(project, asked, rows, are_all, ini_files), asked)
    run = dict(found.run, formats=names) if names else found.run
    if asked.paths:  # The plugin's are for --lf, which enters every folder.
        run = dict(run, chosen={"paths": asked.paths, "keeps_folders": asked.has_own_command})
    notes = sorted(notes + found.notes, key=lambda note: not isinstance(note, OwnRunner))
    return clean(as_json(found._replace(notes=notes, run=run)))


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
    mistake = next(("testmesh.ini " + text for file in nearest_files(inner)
                    for text in [*file["mistakes"], file.get("garbled")] if text), find_mistake("testmesh.ini", rows))
    if mistake:
        return clean({"refusal": mistake})
    modules = find_candidates(whole, pytest_settings(whole))[0]
    found = _survey.name_formats(root, {"modules": modules, "rows": rows, "settings_path": "testmesh.ini"})
    if nearest_files(inner):
        found["settings"] = dict(quote_settings(inner, read_settings(inner), True), is_given=True)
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
