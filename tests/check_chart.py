"""The rendered Helm chart. tests/e2e/deployment/test_kubernetes.py runs it."""
from __future__ import annotations

import json
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml  # type: ignore[import-untyped]

ROOT = Path(__file__).resolve().parent.parent
CHART = ROOT / "deploy" / "helm"
AUTOSCALING = {"enabled": True, "prometheusUrl": "http://prometheus:9090"}
INGRESS = {"enabled": True, "host": "marks.example", "tlsSecretName": "certificate"}

pytestmark = [pytest.mark.ci,
              pytest.mark.skipif(shutil.which("helm") is None, reason="needs helm (deps/conda-test.txt)")]


def helm(values: dict[str, Any], release: str = "testmesh") -> subprocess.CompletedProcess[str]:
    return subprocess.run(["helm", "template", release, CHART, "--namespace=course", "--kube-version=1.30.0",
                           "--values=-"], input=json.dumps({"image": "testmesh:1", **values}), capture_output=True,
                          text=True)


def render(release: str = "testmesh", **values: Any) -> dict[str, Any]:
    """The `spec` of each object, by "Kind/name"."""
    done = helm(values, release)
    assert done.returncode == 0, done.stderr
    return {f"{one['kind']}/{one['metadata']['name']}": one["spec"] for one in yaml.safe_load_all(done.stdout)}


@pytest.fixture(scope="module")
def chart() -> dict[str, Any]:
    return render()


def pods(chart: dict[str, Any]) -> dict[str, Any]:
    return {role: chart[name]["template"] for role, name in (("node", "StatefulSet/testmesh"),
                                                             ("worker", "Deployment/testmesh-worker"))}


def args(chart: dict[str, Any], role: str) -> list[str]:
    return pods(chart)[role]["spec"]["containers"][0]["args"]


def selected(chart: dict[str, Any], labels: dict[str, str]) -> set[str]:
    return {role for role, pod in pods(chart).items() if labels.items() <= pod["metadata"]["labels"].items()}


def test_selectors_find_the_right_pods(chart: dict[str, Any]) -> None:
    selectors = {name: spec.get("selector") or spec["podSelector"] for name, spec in chart.items()}
    assert {name: selected(chart, one.get("matchLabels", one)) for name, one in selectors.items()} == {
        "StatefulSet/testmesh": {"node"}, "Deployment/testmesh-worker": {"worker"}, "Service/testmesh": {"node"},
        "Service/testmesh-peers": {"node"}, "PodDisruptionBudget/testmesh": {"node"},
        "NetworkPolicy/testmesh-mesh": {"node", "worker"}, "NetworkPolicy/testmesh-clients": {"node"}}
    other = render("second")
    assert not selected(chart, other["Service/second-testmesh"]["selector"])
    assert not {*other} & {*chart}


def test_pods_have_no_privileges(chart: dict[str, Any]) -> None:
    for pod in pods(chart).values():
        spec = pod["spec"]
        assert spec["securityContext"]["runAsNonRoot"] and spec["automountServiceAccountToken"] is False
        assert [one["securityContext"] for one in spec["containers"]] == [
            {"allowPrivilegeEscalation": False, "readOnlyRootFilesystem": True, "capabilities": {"drop": ["ALL"]}}]
        assert not [key for key in spec if key.startswith("host")]
        assert {key for volume in spec["volumes"] for key in volume} == {"name", "secret", "emptyDir"}


def test_only_full_nodes_get_the_tokens_and_they_need_them(chart: dict[str, Any]) -> None:
    for role, keys in (("node", ["cluster.key", "tokens"]), ("worker", ["cluster.key"])):
        spec = pods(chart)[role]["spec"]
        secret = spec["volumes"][0]["secret"]
        assert [item["key"] for item in secret["items"]] == keys and "optional" not in secret
        assert secret["defaultMode"] == 0o440 and spec["securityContext"]["fsGroup"]
    assert "--token-file=/var/lib/testmesh-secrets/tokens" in args(chart, "node")


def test_all_join_through_the_headless_service_and_have_time_to_drain() -> None:
    chart = render(clusterDomain="uni.example", drainSeconds=200)
    assert chart["Service/testmesh-peers"]["clusterIP"] == "None"
    for role, pod in pods(chart).items():
        assert {"--join=dns:testmesh-peers.course.svc.uni.example:5001", "--drain-timeout=200s"} <= {*args(chart, role)}
        assert pod["spec"]["terminationGracePeriodSeconds"] > 200


def test_the_node_knows_the_options_and_the_metric() -> None:
    chart = render(autoscaling=AUTOSCALING)
    used = {word[2:].partition("=")[0] for role in pods(chart) for word in args(chart, role)[1:]}
    assert used <= set(re.findall(r'ROW\("([a-z-]+)"', (ROOT / "node/options.c").read_text()))
    query = chart["ScaledObject/testmesh-worker"]["triggers"][0]["metadata"]["query"]
    assert query == 'sum(testmesh_queue_unfinished{namespace="course",pod=~"testmesh-[0-9]+"})'
    assert '"testmesh_queue_unfinished"' in (ROOT / "node/metrics/metrics_work.c").read_text()
    assert chart["ScaledObject/testmesh-worker"]["minReplicaCount"] == 0
    assert "replicas" not in chart["Deployment/testmesh-worker"]  # an upgrade would reset the autoscaler's number


def test_options_of_a_role_override_the_common_ones() -> None:
    chart = render(options={"no-repeat": True, "archive-entries": 2000000, "git-host": ["a", "b: c"], "calls": 0},
                   workers={"options": {"no-repeat": False, "git-host": "d"}})
    common = {"--archive-entries=2000000", "--calls=0"}
    assert common | {"--no-repeat", "--git-host=a", "--git-host=b: c"} <= {*args(chart, "node")}
    assert {*args(chart, "worker")[3:]} == common | {"--git-host=d", "--worker", "--slots=2"}


def test_nodes_accept_the_names_that_lead_to_them() -> None:
    chart = render(ingress=INGRESS, hosts=["lb.example"])
    assert chart["Ingress/testmesh"]["tls"] == [{"hosts": ["marks.example"], "secretName": "certificate"}]
    assert {f"--host={name}" for name in ("testmesh", "testmesh.course", "testmesh.course.svc.cluster.local",
                                          "marks.example", "lb.example")} <= {*args(chart, "node")}


def test_no_clients_does_not_admit_everybody() -> None:
    chart = render(networkPolicy={"clients": []})
    rules = [rule for name, spec in chart.items() if name.startswith("NetworkPolicy/") for rule in spec["ingress"]]
    assert len(rules) == 1 and rules[0]["from"]


@pytest.mark.parametrize("values, message", [
    ({"image": ""}, "set `image`"), ({"worker": {"replicas": 1}}, "worker"), ({"workers": {"slots": 0}}, "slots"),
    ({"seccompProfile": {"type": "RuntimeDefault"}}, "Localhost"), ({"ingress": {"enabled": True}}, "ingress.host"),
    ({"autoscaling": {"enabled": True}}, "prometheusUrl")])
def test_values_that_cannot_work_are_refused(values: dict[str, Any], message: str) -> None:
    done = helm(values)
    assert done.returncode != 0 and message in done.stderr, done.stderr


def test_the_chart_has_the_version_of_the_program() -> None:
    version = yaml.safe_load((CHART / "Chart.yaml").read_text())["appVersion"]
    assert f"project(testmesh VERSION {version} " in (ROOT / "CMakeLists.txt").read_text()
