"""Random indexes, lists and events at real nodes, against the model in tests/lib/installs.

TESTMESH_INSTALLS=100-140 chooses other seeds, and TESTMESH_INSTALLS_JOBS says how many of them run at a time.
"""
from __future__ import annotations

import multiprocessing
import os
from concurrent.futures import Future, ProcessPoolExecutor
from pathlib import Path
from typing import Iterator

import pytest
import warm
from checker.cluster import FAKETIME
from installs.runner import play, take_uids
from installs.scenario import Scenario
from mutants import INSTALLS, seeds_of
from node import FULL, PROGRAM, SANITIZED, build_environment

pytestmark = [
    pytest.mark.ci,
    pytest.mark.skipif(not FAKETIME, reason="libfaketime is not installed"),
    pytest.mark.skipif(SANITIZED, reason="ASan must be the first library, but libfaketime is preloaded"),
]

FULL_SEEDS = (*range(1, 121), 525)  # 525: an older wheel on the only node; choose again if Scenario changes
RANGES = [text.split("-") for text in os.environ.get("TESTMESH_INSTALLS", "").split(",") if text]
SEEDS = ([seed for ends in RANGES for seed in range(int(ends[0]), int(ends[-1]) + 1)]
         or sorted({*seeds_of(INSTALLS), *(FULL_SEEDS if FULL else ())}))
JOBS = int(os.environ.get("TESTMESH_INSTALLS_JOBS", "3"))


@pytest.fixture(scope="module")
def plays(request: pytest.FixtureRequest, tool_wheels: dict[str, bytes],
          tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[int, tuple[Path, Future[list[str]]]]]:
    """Starts the selected seeds side by side, because each of them mostly waits."""
    folder, tools = tmp_path_factory.mktemp("installs"), tool_wheels
    seeds = [item.callspec.params["seed"] for item in request.session.items if item.module is request.module]
    warm.plant(str(folder / "warm"), PROGRAM, build_environment)
    context = multiprocessing.get_context("spawn")
    with ProcessPoolExecutor(JOBS, context, take_uids, (context.Value("i"),)) as pool:
        started = {seed: (folder / str(seed),
                          pool.submit(play, seed, folder / str(seed), tools, folder / "warm/envs/pyc"))
                   for seed in seeds}
        yield started
        for _, future in started.values():
            future.cancel()


@pytest.mark.parametrize("seed", SEEDS)
def test_marks_follow_the_model(plays: dict[int, tuple[Path, Future[list[str]]]], seed: int) -> None:
    folder, future = plays[seed]
    print(f"TESTMESH_INSTALLS={seed}, with its files in {folder}\n{Scenario(seed)}")
    if future.result():
        pytest.fail("\n".join(future.result()), pytrace=False)
