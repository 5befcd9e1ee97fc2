import os
import pathlib
import shutil
import sys
from typing import Iterator

import pytest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "lib"))

import jobrun  # noqa: E402


def pytest_configure(config: pytest.Config) -> None:
    config.pluginmanager.import_plugin("sizes")


@pytest.fixture(scope="session", params=jobrun.VERSIONS)
def env(request: pytest.FixtureRequest) -> pathlib.Path:
    if jobrun.BUILD is None:
        pytest.skip("job-run is not built")
    return jobrun.environment(request.param)


@pytest.fixture(scope="session", autouse=True)
def served() -> Iterator[None]:
    """Ends them in order, which tells of leaks."""
    yield
    assert not any([program.end() for program in jobrun.served.values()])


def runner_in(mode: str, env: pathlib.Path, tmp_path: pathlib.Path) -> jobrun.Runner:
    jailed, cold = jobrun.MODES[mode]
    if jailed and shutil.which("bwrap") is None:
        pytest.skip("no bubblewrap here")
    tmp_path.chmod(0o755)
    return jobrun.Runner(env, tmp_path, jailed, cold)


@pytest.fixture(params=list(jobrun.MODES))
def runner(request: pytest.FixtureRequest, env: pathlib.Path, tmp_path: pathlib.Path) -> jobrun.Runner:
    return runner_in(request.param, env, tmp_path)


@pytest.fixture
def jail(env: pathlib.Path, tmp_path: pathlib.Path) -> jobrun.Runner:
    return runner_in("jail", env, tmp_path)
