"""Describes one folder of an upload as a project. The order of the steps is the order of their notes."""
import os
import shlex
from typing import Any, Dict, List, Optional, Sequence, Tuple

from describe_above import note_modules_above
from describe_advice import find_advice
from describe_backend import find_metadata
from describe_build import choose_tag, find_build, name_versions
from describe_ci import Ci, find_ci, find_import_path, note_options, note_paths, note_peers, note_script
from describe_ci_options import apply_options, list_applied
from describe_date import find_date, minor_of
from describe_django import find_django_path
from describe_django_tests import follow_django
from describe_github import with_github_variables
from describe_given import (
    add_displaced, drop_students_lists, find_pinned, follows_given_list, let_given_decide, put_given_first,
)
from describe_job_variables import find_job_variables, note_missing
from describe_lists import add_versions, choose_lists, in_plain_form, keep_own
from describe_local import source_roots
from describe_origins import find_unsupported
from describe_places import find_name_clash
from describe_preparing import note_preparing
from describe_project import Project
from describe_python import PythonChoice, find_python, may_need_newer
from describe_questions import load_answers
from describe_recipe import quote_settings
from describe_repairs import check_database, mark_declared
from describe_request import Request, add_requested, expand_self_install
from describe_requirements import own_dependencies
from describe_result import Description, Source, Tests
from describe_rows import Row, package_names
from describe_run import find_run, find_tests, manifest_command, note_load_tests, own_metadata
from describe_services import Services, find_services, list_startable
from describe_settings import Settings, read_settings
from describe_setup import find_migration, find_setup
from describe_simple import count_source_bytes, is_simple
from describe_steps import Steps
from describe_tests import explain_no_tests, find_candidates, find_test_files, pytest_settings
from describe_tox import Tox, find_file, find_tox
from describe_variables import find_variables


def has_src_layout(project: Project) -> bool:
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


def start_run(project: Project, asked: Request, tox: Optional[Tox], settings: Dict[str, Any],
              candidates: List[str], ci: Optional[Ci]) -> Dict[str, Any]:
    if not tox:
        return find_run(project, settings, candidates, asked.given, ci.job if ci and ci.calls_runner else None)
    run = tox.start_run(project)
    if asked.has_own_command:
        run["tests"] = find_tests(project, settings, candidates, tox.run.is_django)
    return run


def choose_other_pythons(asked: Request, python: PythonChoice, ci: Optional[Ci]) -> Sequence[str]:
    """Returns the Python versions to try for wheels: only the workflow's versions, if a node has one."""
    minors = ci.job.pythons if ci and not python.is_declared else ()
    tested = [version for version in (python.version, *python.others) if version and minor_of(version) in minors]
    return [version for version in python.others if version in tested or not tested]


def gather_variables(project: Project, asked: Request, testmesh: Settings, tox: Optional[Tox], ci: Optional[Ci],
                     services: Services, for_django: Dict[str, str]) -> Tuple[Dict[str, str], Steps]:
    stated, job = tox.variables(project, services.env) if tox else services.env, None
    if ci and not tox and "PYTHONPATH" not in testmesh.env:
        stated = {**stated, **find_import_path(project, ci)}
    # A job that calls tox gives the tests only some of its variables.
    if ci and not tox and (ci.calls_runner or not find_file(project)):
        ci = ci._replace(job=with_github_variables(project, ci.job, services, asked, set(testmesh.env)))
        job = find_job_variables(project, ci, services, asked, {*for_django, *stated, *testmesh.env},
                                 {*services.env, *testmesh.env}, testmesh.setup)
        stated = {**stated, **job.taken}
    steps = job.steps if job else Steps()
    env = {**for_django, **find_variables(project, stated, testmesh, asked.given, services.stopped,
                                          tox.passes if tox else None, job.withheld if job else set(),
                                          steps.written)}
    if job:
        note_missing(project, job, env)
    if job and steps.preparing and not testmesh.texts.get("migrate"):
        note_preparing(project, job.title, steps.preparing,
                       any(each["name"] == "postgresql" for each in services.wanted), bool(steps.task))
    return env, steps


def describe_folder(project: Project, asked: Request, packages: List[Row], are_all: bool,
                    ini_files: List[Dict[str, Any]]) -> Description:
    """`packages` are the requirements of the format of an instructor's tests. With `are_all`, that format lets no
    student add any. `ini_files` are every testmesh.ini of the upload."""
    project.ini_files, project.is_primary, project.is_as_author = ini_files, True, asked.is_as_author
    project.demotes_tests_require = asked.is_as_author and not asked.extras
    project.answers = load_answers(project.top, asked.answers)
    testmesh = read_settings(project)
    detects_packages = not testmesh.names_requirements
    installs_all = detects_packages and asked.is_as_author  # The project is built, and gets all its groups for tests.
    project.tag = choose_tag(asked.tags) if installs_all else {}
    find_metadata(project, may_ask=not asked.given)
    date = find_date(project, testmesh.as_of, asked)

    settings = pytest_settings(project)
    tox, tox_refusal = find_tox(project, testmesh, asked)
    if tox and tox.run.test_paths:
        settings["testpaths"] = tox.run.test_paths
    candidates, is_cut = find_candidates(project, settings)

    owner = project.enter(project.lender) if project.lender else project  # of the lists of packages
    startable = list_startable(testmesh.services, asked)
    ci = find_ci(project, owner, candidates, asked.packages, startable) if installs_all else None
    lists = choose_lists(owner, tox, ci, detects_packages, installs_all)
    follows_given = asked.given and follows_given_list(project)
    lists = put_given_first(project, lists) if follows_given else lists
    # A student's line may have to stand in for one of the instructor's that a node cannot install.
    are_all = are_all and follows_given and not any(row.problem and row.place.is_given for row in lists.basic.rows)
    if follows_given and not are_all:
        lists = add_displaced(project, lists)
    for each in lists.longest_first() if project.lender else ():
        each.source, each.why = project.lender + ": " + each.source, "the nearest list above the folder"
    own = own_dependencies(project)
    run = start_run(project, asked, tox, settings, candidates, ci)
    follow_django(project, asked, tox, run, candidates)
    packages, is_installed = expand_self_install(project, packages)
    refusal = add_requested(owner, asked, lists.longest_first(), packages) or tox_refusal

    services = find_services(project, testmesh.services, asked, [row.head for row in lists.basic.rows])
    if ci and testmesh.services is None and not asked.services:
        check_database(project, ci, asked)
    run["env"], steps = gather_variables(project, asked, testmesh, tox, ci, services, run["env"])
    if steps.task:
        run["steps"] = steps.task
    if ci and not tox:
        apply_options(project, asked, ci, run, settings["addopts"], package_names(lists.longest_first()[0].rows),
                      candidates, set(testmesh.env))
    parts = keep_own(owner, lists)
    for part in parts:
        part.path = os.path.normpath(project.lender + part.path)
    if parts:
        run["locals"] = list(filter(None, (own_metadata(part.inner) for part in parts)))
    run["paths"] = [part.path for part in parts] + source_roots(project) + run.get("paths", [])
    if project.lender:
        run["paths"] += [project.lender + path for path in ["src"] * has_src_layout(owner) + source_roots(owner)]
        run["locals"] = list(filter(None, [own_metadata(owner), *run.get("locals", ())]))
    run["paths"] += find_django_path(project, run, settings["addopts"])
    if (settings["config_file"] or "").startswith("../"):
        run["inherits_settings"] = True

    python = find_python(project, asked, testmesh, own_dependencies(owner).python, date,
                         None if find_file(project) else ci)
    in_use = python.version or "".join(date.pythons[:1])
    add_versions(project, lists, testmesh, in_use)
    if asked.given:
        lists = (drop_students_lists if are_all else let_given_decide)(project, lists)
    if are_all:
        run["has_fixed_packages"] = True
    plain = in_plain_form(owner, lists, asked.given, asked.fixed_python or in_use)
    if not asked.given:
        mark_declared(project, owner, lists, plain, tox)
    pinned = find_pinned(project, plain.full, run)
    unsupported = asked.is_as_author and \
        find_unsupported(owner, plain.full or plain.basic, (lists.full or lists.basic).rows)
    if unsupported:
        run["unsupported"] = unsupported
    build = find_build(project, detects_packages, installs_all)
    if build["is_declared"]:
        run["build"] = name_versions(project)
        run["keeps_changes"] = True
    if installs_all:
        run["advice"] = find_advice(owner, asked, (plain.full or plain.basic).rows, in_use)

    modules = run["tests"] or candidates
    listed = package_names(lists.longest_first()[0].rows)
    if ci and not tox:
        note_paths(project, asked, ci, listed, modules)
        note_peers(project, ci, modules)
    if ci and not tox and not asked.has_arguments:
        note_options(project, ci, settings["addopts"] + "\n" + shlex.join(list_applied(run)), run)
    if ci and not asked.has_arguments and not find_file(project):
        note_script(project, ci)
    if asked.is_as_author:
        note_load_tests(project, modules, asked.paths)
    if asked.is_as_author and project.above:
        note_modules_above(project, listed | {part.name for part in parts if part.name})
    tests = Tests(
        settings=settings, candidates=modules, is_cut=is_cut,
        files=[] if tox and asked.paths else find_test_files(project, modules),
        is_simple=bool(candidates) and not is_cut and not find_name_clash(project.root, candidates) and
        is_simple(project, settings, run, lists._replace(basic=plain.basic).longest_first()),
        near=explain_no_tests(project, settings, modules))
    follows_wheels = asked.is_as_author and not tox
    source = Source(
        name=own.name, python_bytes=count_source_bytes(project), has_src_layout=has_src_layout(project),
        may_need_newer=not project.questions and may_need_newer(project, asked, python),
        is_editable=testmesh.is_editable or is_installed, build=build,
        manage=manifest_command(project) if not tox or tox.leaves_out_collectstatic else None,
        migration=find_migration(project, testmesh, asked.given),
        setup={"is_of_job": True} if steps.task else
        find_setup(project, testmesh, asked.given) or (tox.run.setup if tox else None))
    return Description(
        source=source, tests=tests, lists=plain, is_locked=bool((lists.full or lists.basic).list_locks()),
        python=python._replace(is_wish=python.is_wish and not (tox and python.version),
                               others=choose_other_pythons(asked, python, ci) if follows_wheels else ()),
        date=date._replace(day=None, is_open=True) if asked.is_date_for_python else date,
        tox=tox.name if tox else None, run=run if any(run.values()) else {}, services=services.wanted,
        settings=quote_settings(project, testmesh, asked.given), questions=list(project.questions.values()),
        refusal=None if project.questions else refusal, notes=project.notes, facts=project.facts, pinned=pinned,
        workflow_pythons=ci.all_pythons if ci and not tox and not asked.python else (),
        repair=project.repairs.get("repair"))
