"""The batch scripts of deploy/slurm under real Slurm, as an ordinary user. Runs with --full, as root."""
from __future__ import annotations

import io
import secrets
import zipfile
from typing import Iterator

import classroom
import cluster_class
import enclosure
import pytest
import slurm
import zips
from enclosure import Client
from slurm import Slurm

STANDING = enclosure.ADDRESS + ":5001"
WORKER = ("slurm/worker.sbatch", STANDING, "cluster.key")

REASON = enclosure.why_not()
pytestmark = [pytest.mark.soak, pytest.mark.skipif(bool(REASON), reason=REASON)]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Slurm]:
    with slurm.cluster(tmp_path_factory.mktemp("slurm")) as made:
        made.inside.serve_pytest()
        yield made


@pytest.fixture(scope="module")
def standing(cluster: Slurm) -> Client:
    cluster.user("sh", "-c", "umask 077 && cat >cluster.key", text=secrets.token_hex(32))
    token = cluster.user("testmesh", "token", "new", "--scope=evaluate", "--token-file=tokens").strip()
    cluster.inside.start("standing", *slurm.USER, "testmesh", "node", "--no-tests", "--listen", STANDING,
                         "--data=standing", "--key-file=cluster.key", "--token-file=tokens")
    cluster.inside.wait(lambda: cluster.inside.works("curl", "-f", "--noproxy", "*", f"http://{STANDING}/readyz"),
                        "the standing node is ready")
    return Client(cluster.inside, STANDING, token)


def wait_running(cluster: Slurm, standing: Client, job: str) -> dict[str, int]:
    """The load of the job's worker, as soon as it runs a module."""
    def busy() -> dict[str, int] | None:
        loads = [row["load"] for row in standing.living("worker") if row["name"].endswith(f"-{job}")]
        return next((load for load in loads if load.get("free", load["slots"]) < load["slots"]), None)

    return cluster.inside.wait(busy, f"job {job} runs a module")


def scratch(cluster: Slurm) -> list[str]:
    return [path.name for path in cluster.inside.path(slurm.SCRATCH).glob("testmesh-*")]


def test_a_class_outlasts_scancel(cluster: Slurm, standing: Client) -> None:
    id = standing.submit(classroom.zip_of(cluster_class.PUPILS))
    first = cluster.submit("--mem=3G", *WORKER)
    assert wait_running(cluster, standing, first)["slots"] == 2  # of four processors
    cluster.inside.wait(lambda: standing.evaluation(id)["executed"] > 0, "a module has run")
    wait_running(cluster, standing, first)
    cluster.user("scancel", first)
    assert cluster.wait_end(first) == "CANCELLED"
    assert standing.evaluation(id)["status"] != "done"
    others = [cluster.submit(*WORKER, "--exit-when-idle=10s") for _ in slurm.HOSTS]
    cluster_class.check(standing, id)
    assert [cluster.wait_end(job) for job in others] == ["COMPLETED"] * 2
    assert not scratch(cluster)


def test_a_worker_drains_before_the_time_limit(cluster: Slurm, standing: Client) -> None:
    id = standing.submit(zips.of_files(zips.project("long", test_long=zips.sleeping(45))))
    job = cluster.submit(*WORKER, "--exit-when-idle=24h")
    wait_running(cluster, standing, job)
    cluster.user("scontrol", "update", f"JobId={job}", "TimeLimit=6")  # minutes; Slurm looks every 30 s
    assert cluster.wait_end(job) == "COMPLETED", cluster.output(job)
    assert standing.wait_done(id)["projects"]["long"]["passed"] == 1  # no other worker could have run it


def test_a_class_in_one_allocation(cluster: Slurm) -> None:
    (cluster.shared / "class 4.zip").write_bytes(classroom.zip_of(cluster_class.PUPILS))
    job = cluster.submit("slurm/class.sbatch", "the results", "class 4.zip")
    assert cluster.wait_end(job) == "COMPLETED", cluster.output(job)
    results = cluster.shared / "the results"
    cluster_class.check_table((results / "marks.csv").read_text())
    assert len(zipfile.ZipFile(io.BytesIO((results / "feedback.zip").read_bytes())).namelist()) >= 8
    assert (results / "workers.log").read_text().count("node_ready") == len(slurm.HOSTS)
    assert (results / "backup").is_dir() and not (results / "cluster.key").exists() and not scratch(cluster)


def test_a_class_without_workers_ends_with_the_reason(cluster: Slurm) -> None:
    (cluster.shared / "small.zip").write_bytes(classroom.zip_of(cluster_class.PUPILS))
    job = cluster.submit("--mem=1G", "slurm/class.sbatch", "nothing", "small.zip")
    assert cluster.wait_end(job) == "FAILED"
    assert "no worker is left" in cluster.output(job) and "one slot needs 2048M" in cluster.output(job)
