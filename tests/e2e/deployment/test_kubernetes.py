"""The Helm chart and the shipped image on a real kubelet. Runs with --full, as root.

TESTMESH_TEST_IMAGE names an image of the Docker engine to use instead of building one.
"""
from __future__ import annotations

import copy
import json
import os
import secrets
from typing import Any, Iterator

import classroom
import cluster_class
import enclosure
import engine
import kubernetes
import pytest
from enclosure import Client
from kubernetes import Cluster
from node import ROOT

IMAGE = f"localhost/testmesh-test:{os.getpid()}"
PAUSE = IMAGE + "-pause"
CHART = os.path.join(ROOT, "deploy", "helm")
TOKEN = secrets.token_hex(16)
WAIT = f"--timeout={enclosure.WAIT_S}s"
SMALL = {"requests": {"cpu": "10m", "memory": "64Mi"}}
VALUES = {"image": IMAGE, "imagePullPolicy": "Never",
          "env": [{"name": name, "value": value} for name, value in enclosure.INDEX.items()],
          "options": {"no-repeat": True},
          "nodes": {"resources": SMALL, "options": {"no-tests": True}},
          "workers": {"resources": SMALL, "replicas": 0, "slots": 1},
          "ingress": {"enabled": True, "host": "marks.example"}}

REASON = enclosure.why_not(*kubernetes.PROGRAMS)
pytestmark = [pytest.mark.soak, pytest.mark.skipif(bool(REASON), reason=REASON)]


def save_images(found: engine.Engine, archive: str) -> None:
    given = os.environ.get("TESTMESH_TEST_IMAGE")
    try:
        if given:
            found.docker("tag", given, IMAGE)
        else:  # without an index the image has pip; test_docker.py builds it with uv
            found.docker("build", "--tag", IMAGE, "--build-arg", "PIP_INDEX_URL=file:///none",
                         "--build-arg", "TESTMESH_PYTHON_VERSIONS=none", ROOT, timeout=3600)
        enclosure.must("docker", "build", "--tag", PAUSE, "-", env={**os.environ, **found.env},
                       input=f'FROM {IMAGE}\nENTRYPOINT ["tini", "--", "sleep", "infinity"]\n')
        found.docker("save", "--output", archive, IMAGE, PAUSE)
    finally:
        found.run("image", "rm", PAUSE, IMAGE)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """A cluster in which the release `testmesh` is installed and ready."""
    folder = tmp_path_factory.mktemp("kubernetes")
    images = folder / "images.tar"
    try:
        with engine.find(folder / "engine") as found:
            save_images(found, str(images))
    except engine.NoEngine as error:
        pytest.skip(str(error))
    with kubernetes.cluster(folder, images, PAUSE) as made:
        images.unlink()
        made.inside.serve_pytest()
        for number in range(3):
            made.add_volume(f"first-{number}")
        made.kubectl("create", "secret", "generic", "testmesh",
                     "--from-file=" + made.write("cluster.key", secrets.token_hex(32) + "\n"),
                     "--from-file=" + made.write("tokens", TOKEN + "\n"))
        made.inside.start("events", "kubectl", "get", "events", "--watch")
        made.inside.run("helm", "install", "testmesh", CHART, "--values", made.write("values.json", VALUES), "--wait",
                        WAIT)
        wait_for_mesh(made)
        yield made


def client(cluster: Cluster, pod: str) -> Client:
    return Client(cluster.inside, cluster.get("pod", pod)["status"]["podIP"] + ":5001", TOKEN)


def nodes(cluster: Cluster) -> list[Client]:
    return [client(cluster, f"testmesh-{number}") for number in range(3)]


def wait_for_mesh(cluster: Cluster) -> None:
    cluster.kubectl("rollout", "status", "statefulset/testmesh", WAIT)
    for node in nodes(cluster):
        cluster.inside.wait(lambda node=node: len(node.living("full")) == 3, "three nodes")  # type: ignore[misc]


def set_workers(cluster: Cluster, count: int) -> None:
    cluster.inside.run("helm", "upgrade", "testmesh", CHART, "--reuse-values", f"--set=workers.replicas={count}")
    node = client(cluster, "testmesh-0")
    cluster.inside.wait(lambda: len(node.living("worker")) == count, f"{count} workers")


def unfinished(cluster: Cluster) -> float:
    """The value of the autoscaler's query."""
    return sum(float(line.split()[1]) for node in nodes(cluster) for line in node.get("/metrics").body.splitlines()
               if line.startswith(b"testmesh_queue_unfinished "))


def test_the_nodes_answer_to_their_names_and_need_a_token(cluster: Cluster) -> None:
    node = client(cluster, "testmesh-1")
    for host in ("testmesh", "testmesh.default", "testmesh.default.svc", "testmesh.default.svc.cluster.local",
                 "testmesh-1.testmesh-peers.default.svc.cluster.local:5001", "marks.example"):
        assert node.get("/evaluation", {"Host": host}).status == 200, host
    assert node.get("/evaluation", {"Host": "other.example"}).status == 421
    assert node.get("/evaluation", {"Authorization": "Bearer " + "0" * 32}).status == 401


def test_a_pod_has_the_sandbox_and_no_privileges(cluster: Cluster) -> None:
    assert '"A: bubblewrap' in client(cluster, "testmesh-0").get("/nodes").body.decode()
    facts = dict(line.split()[:2] for line in cluster.kubectl(
        "exec", "testmesh-0", "--", "grep", "-E", "^(Uid|NoNewPrivs|CapBnd)", "/proc/1/status").splitlines())
    assert facts == {"Uid:": "1000", "NoNewPrivs:": "1", "CapBnd:": "0" * 16}


def variant(cluster: Cluster, name: str, seccomp: dict[str, str], mode: int = 0o440) -> dict[str, Any]:
    """A pod like the chart's, alone, and with the variables that Kubernetes sets for the Service `testmesh`."""
    spec = copy.deepcopy(cluster.get("statefulset", "testmesh")["spec"]["template"]["spec"])
    spec.update(enableServiceLinks=True, restartPolicy="Never")
    spec["securityContext"]["seccompProfile"] = seccomp
    spec["containers"][0]["args"] = ["node"]
    spec["volumes"][0]["secret"]["defaultMode"] = mode
    spec["volumes"].append({"name": "data", "emptyDir": {}})
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}


def test_other_pods_start_or_name_the_setting_to_change(cluster: Cluster) -> None:
    cluster.inside.run("install", "-D", f"{ROOT}/deploy/seccomp/testmesh.json",
                       "/var/lib/kubelet/seccomp/testmesh.json")
    shipped = {"type": "Localhost", "localhostProfile": "testmesh.json"}
    cluster.apply(variant(cluster, "shipped", shipped, 0o400), variant(cluster, "readable", shipped, 0o644),
                  variant(cluster, "confined", {"type": "RuntimeDefault"}))
    cluster.kubectl("wait", "--for=condition=Ready", "pod/shipped", WAIT)
    assert cluster.kubectl("exec", "shipped", "--", "printenv", "TESTMESH_PORT").startswith("tcp://")
    cluster.kubectl("exec", "shipped", "--", "/usr/local/lib/testmesh/healthcheck.sh")
    for name, setting in (("readable", "defaultMode"), ("confined", "seccompProfile")):
        cluster.kubectl("wait", "--for=jsonpath={.status.phase}=Failed", f"pod/{name}", WAIT)
        assert setting in cluster.kubectl("logs", name)
    cluster.kubectl("delete", "pod", "shipped", "readable", "confined")


def test_a_class_outlasts_a_rolling_restart_and_its_workers(cluster: Cluster) -> None:
    node = client(cluster, "testmesh-0")
    id = node.submit(classroom.zip_of(cluster_class.PUPILS))
    cluster.inside.wait(lambda: unfinished(cluster) > 0, "the queue asks for workers")
    assert node.evaluation(id)["executed"] == 0
    before = {pod["metadata"]["uid"] for pod in cluster.get("pods")["items"]}
    set_workers(cluster, 4)
    cluster.inside.wait(lambda: node.evaluation(id)["executed"] > 0, "a module has run")
    cluster.kubectl("rollout", "restart", "statefulset/testmesh")
    assert node.evaluation(id)["status"] != "done"
    wait_for_mesh(cluster)
    client(cluster, "testmesh-0").wait_done(id)
    cluster.inside.wait(lambda: unfinished(cluster) == 0, "the queue asks for no workers")
    pods = cluster.get("pods")["items"]
    assert not before & {pod["metadata"]["uid"] for pod in pods}
    assert [pod["status"]["containerStatuses"][0]["restartCount"] for pod in pods] == [0] * 7, json.dumps(pods)
    set_workers(cluster, 0)
    for node in nodes(cluster):
        cluster_class.check(node, id)
