"""The entry point of `pytest --mesh`, which runs the tests of a local project on a mesh of testmesh nodes.

pytest imports this module in every run. Without the option it only declares options and settings, and warns if they are
used in vain. With it, pytest_load_initial_conftests() imports the other modules and hands over to run.py.

Throughout this package, "here" is the user's machine, and an evaluation is one submitted run on the mesh.
"""

from __future__ import annotations

import os
import re
from typing import Any, Generator

import pytest

from testmesh.plugin import settings

OLDEST_PYTEST = 7  # The oldest major version in which --mesh works. This module must still load in older ones.
WORKER_VARIABLE = "TESTMESH_LOCAL_WORKER"  # set for a worker of --mesh-local-parallel, which removes it
NO_NODE_ADVICE = ("\nStart a node with `testmesh node`, or name one with --mesh=URL or TESTMESH_NODE. "
                  "With --mesh-or-local, the tests run here if none responds.")
HOST_AND_PORT = re.compile(r"[A-Za-z0-9.-]+:[0-9]+|\[[0-9A-Fa-f:]+\]:[0-9]+")


def pytest_addoption(parser: pytest.Parser, pluginmanager: pytest.PytestPluginManager) -> None:
    group = parser.getgroup("mesh", "run the tests on a mesh (testmesh)")
    group.addoption("--mesh", nargs="?", const="", metavar="URL",
                    help="run the tests on the mesh of this node; without a URL on that of $TESTMESH_NODE")
    group.addoption("--mesh-or-local", action="store_true",
                    help="like --mesh, but run the tests here if no node responds, or if the node is older than this "
                         "plugin")
    group.addoption("--mesh-mode", choices=("mirror", "detect"),
                    help="mirror: use the packages and tests of this environment, or fail; "
                         "detect: let the mesh find them in the project's files")
    group.addoption("--mesh-no-local", action="store_true",
                    help="a test that the mesh cannot run is an error, unless it has the marker mesh_local")
    group.addoption("--mesh-local-parallel", action="store_true",
                    help="with -n, run the tests that must run here on that many workers of pytest-xdist")
    group.addoption("--mesh-lenient", action="store_true",
                    help="run as `testmesh run` does: repair the set-up, such as packages that cannot be installed")
    group.addoption("--mesh-independent", action="store_true",
                    help="each module can run by itself: divide the suite at once, import no other test modules, "
                         "and repeat no failure")
    group.addoption("--mesh-dist", choices=("loadfile", "load", "no"),
                    help="loadfile: divide the suite by modules at once, and not only after 3 s; "
                         "load: divide long modules, too; no: run the whole suite in one process, as pytest does")
    group.addoption("--mesh-env", action="append", default=[], metavar="NAME[=VALUE]",
                    help="give the tests this environment variable; its value is treated as a secret")
    group.addoption("--mesh-python", metavar="3.N", help="insist on this version of Python")
    group.addoption("--mesh-extra", action="append", default=[], metavar="NAME", help="install this extra, too")
    group.addoption("--mesh-group", action="append", default=[], metavar="NAME",
                    help="install this dependency group, too")
    group.addoption("--mesh-with", action="append", default=[], metavar="PACKAGE", help="install this package, too")
    group.addoption("--mesh-service", action="append", default=[], metavar="NAME",
                    help="start this server beside the tests, such as postgresql or redis")
    group.addoption("--mesh-include", action="append", default=[], metavar="GLOB",
                    help="also send the ignored, secret or neighbouring files of this pattern, which is relative to "
                         "the project")
    group.addoption("--mesh-unneeded", action="append", default=[], metavar="NAME",
                    help="the tests do not need this variable, file or folder: they run on the mesh without it, even "
                         "if they look for it")
    group.addoption("--mesh-fetch", action="append", default=[], metavar="GLOB",
                    help="bring back the files of this pattern that the tests write")
    group.addoption("--mesh-replay", metavar="ID[:TEST]",
                    help="run here the process of this evaluation in which a test failed: same tests, order and seeds")
    settings.declare(parser)
    postpone_required_plugins(pluginmanager.get_plugin("pytestconfig"))


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "mesh_local: with --mesh, run this test on this machine")


def postpone_required_plugins(config: Any) -> None:
    """Skips the check of `required_plugins` in a run on a mesh, since they are needed only where the tests run. The
    method is replaced because pytest calls it before any other hook."""
    check = getattr(config, "_validate_plugins", None)
    if check:
        config._validate_plugins = lambda: None if is_mesh_requested(config) else check()


def is_mesh_requested(config: pytest.Config) -> bool:
    options = config.known_args_namespace
    wanted = (getattr(options, "mesh", None) is not None or getattr(options, "mesh_or_local", False)
              or config.getini("mesh_or_local"))
    runs_no_test = ("collectonly", "help", "version", "markers", "showfixtures", "show_fixtures_per_test", "cacheshow")
    return wanted and not any(getattr(options, name, False) for name in runs_no_test)


def is_address(arg: str) -> bool:
    """Whether the argument after `--mesh` is a node's address, or a list of them, rather than a path with tests."""
    return all("://" in part or HOST_AND_PORT.fullmatch(part) for part in arg.replace(" ", "").split(",") if part)


def write_line(config: pytest.Config, text: str, **markup: bool) -> None:
    """Writes at every verbosity, and also without pytest's terminal plugin."""
    if config.pluginmanager.hasplugin("terminalreporter"):
        config.get_terminal_writer().line(text, **markup)
    else:
        print(text)


class Notes:
    """A pytest plugin that prints its lines at the end of a local run."""

    def __init__(self, lines: list[str]) -> None:
        self.lines = lines

    def pytest_unconfigure(self, config: pytest.Config) -> None:
        for line in self.lines:
            write_line(config, "mesh: " + line, yellow=True)


def warn_of_local_run(config: pytest.Config, args: list[str], reasons: list[str]) -> None:
    """Arranges to print `reasons` and the options that had no effect. Their values are omitted: they may be secrets."""
    names = dict.fromkeys(arg.partition("=")[0] for arg in args if arg.startswith("--mesh-"))
    names.pop("--mesh-or-local", None)
    lines = list(reasons)
    if names:
        lines.append("warning: these options have no effect when the tests run here: " + ", ".join(names))
    if lines:
        config.pluginmanager.register(Notes(lines), "mesh-notes")


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_load_initial_conftests(early_config: pytest.Config, parser: pytest.Parser,
                                  args: list[str]) -> Generator[None, Any, None]:
    """Chooses between a local run, a replay and a run on the mesh, before any conftest.py is loaded."""
    options = early_config.known_args_namespace
    for index, arg in enumerate(args[:-1]):
        if arg == "--mesh" and not is_address(args[index + 1]):
            args[index], options.mesh = "--mesh=", ""
    if not is_mesh_requested(early_config) and options.mesh_replay is None:
        if options.mesh is None and not options.mesh_or_local:
            warn_of_local_run(early_config, args, [])
        yield
        return
    if int(pytest.__version__.partition(".")[0]) < OLDEST_PYTEST:
        raise pytest.UsageError(f"--mesh needs pytest {OLDEST_PYTEST} or later; this is pytest {pytest.__version__}")
    original_args = list(args)
    settings.apply(early_config, parser, args)
    if os.environ.pop(WORKER_VARIABLE, None):
        from testmesh.plugin.mirror.worker import Worker

        early_config.pluginmanager.register(Worker(early_config), "mesh-worker")
        yield
        return
    if options.mesh_replay is not None:
        from testmesh.plugin.replay import Replay

        early_config.pluginmanager.register(Replay(early_config), "mesh-replay")
        yield
        return
    from testmesh.plugin import client, command, run

    try:
        node = client.Node(options.mesh or os.environ.get("TESTMESH_NODE") or client.DEFAULT_URL)
        node.ping()
    except (client.NoNode, client.Refused) as error:
        if not (options.mesh_or_local and isinstance(error, (client.NoNode, client.OlderNode))):
            advice = NO_NODE_ADVICE if isinstance(error, client.NoNode) else ""
            raise pytest.UsageError(f"--mesh: {error}{advice}") from None
        warn_of_local_run(early_config, original_args, [f"{error}: the tests run here"])
        type(early_config)._validate_plugins(early_config)
        yield
        return
    mesh_run = run.MeshRun(early_config, node, command.Command(early_config, parser, args))
    mesh_run.start((yield), args)
