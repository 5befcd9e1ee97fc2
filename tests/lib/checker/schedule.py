"""Turns a seed into the steps of one history. Pure: a seed always gives the same steps.

Faults at uniformly random times rarely meet the few seconds in which a promise is at risk. So a schedule is a sequence
of episodes, each of which aims one kind of fault at some requests. The seed chooses their order, nodes and timing, and
further requests in between.
"""

from __future__ import annotations

import random
from typing import Any, Iterator, NamedTuple

from slow_disk import HANGS

FULL_NODES = (0, 1, 2, 3, 4)
WORKER = 5
NODES = (*FULL_NODES, WORKER)
FRONT = 6  # nginx
CLASS_SIZE = 80  # of the assignment to which students hand in
NAMES = ("week-1", "week-2")
ROUTINE_NAME = "routine"  # of the uploads to a sound mesh
STUDENTS = 6  # of the class and the assignment that are edited
SHARED_STUDENTS = 2  # random edits keep to these, so that they do not overwrite the evidence of a lost edit


class Step(NamedTuple):
    """Calls the method `action` of the cluster or of the clients."""

    actor: str  # "cluster", "clients", or "background" for a client that the next step does not wait for
    action: str
    arguments: dict[str, Any]


Steps = Iterator[Step]


def fault(action: str, **arguments: Any) -> Step:
    return Step("cluster", action, arguments)


def client(action: str, **arguments: Any) -> Step:
    return Step("clients", action, arguments)


def background(action: str, **arguments: Any) -> Step:
    return Step("background", action, arguments)


def sleep(rng: random.Random, least_s: float, most_s: float) -> Step:
    return client("sleep", seconds=round(rng.uniform(least_s, most_s), 2))


def shuffled(rng: random.Random) -> list[int]:
    return rng.sample(FULL_NODES, len(FULL_NODES))


def partition(rng: random.Random, *groups: list[int], rejects: bool | None = None) -> Step:
    """The worker joins one of the groups."""
    chosen = rng.choice(groups)
    sides = [[*group, WORKER] if group is chosen else group for group in groups]
    return fault("partition", groups=sides, rejects=rng.random() < 0.5 if rejects is None else rejects)


def traffic(rng: random.Random) -> Steps:
    """Requests to any node, whatever its state."""
    yield background("upload", nodes=shuffled(rng)[:3], name=rng.choice(NAMES), seconds=rng.randrange(3))
    for action in ("adjust", "extend"):
        yield background(action, node=rng.choice(FULL_NODES), student=rng.randrange(SHARED_STUDENTS))
    yield background("rush", count=1, gap_s=0, seconds=rng.randrange(3))


def long_partition(rng: random.Random) -> Steps:
    """Both sides finish the same evaluations; a side without a majority does so after 30 s."""
    nodes = shuffled(rng)
    yield client("upload_at_once", nodes=nodes[:4], name=rng.choice(NAMES), seconds=4)
    yield partition(rng, nodes[:3], nodes[3:])
    yield from traffic(rng)
    yield client("watch", nodes=nodes, most_s=70)
    yield fault("heal")


def divided_pair(rng: random.Random) -> Steps:
    """An evaluation has only two replicas, and each of them finds the port of the other closed."""
    a, b, *rest = shuffled(rng)
    yield partition(rng, [a, b], rest)
    yield sleep(rng, 8, 12)
    yield client("upload", nodes=[a], name=rng.choice(NAMES), seconds=4)
    yield partition(rng, [a], [b], rest, rejects=True)
    yield client("watch", nodes=[a, b], most_s=rng.choice([15, 50]))
    yield fault("heal")


def divided_key(rng: random.Random) -> Steps:
    """A client repeats its request on the other side of a partition."""
    nodes = shuffled(rng)
    yield partition(rng, nodes[:2], nodes[2:])
    yield sleep(rng, 0, 12)
    yield client("upload", nodes=nodes[1:3], name=rng.choice(NAMES), receipts=2)
    yield sleep(rng, 0, 5)
    yield fault("heal")


def changing_partitions(rng: random.Random) -> Steps:
    """Short partitions. In some of them, one node reaches both sides."""
    for _ in range(3):
        nodes, size = shuffled(rng), rng.randint(1, 2)
        yield from traffic(rng)
        yield sleep(rng, 0, 2)
        yield partition(rng, nodes[: size + rng.randrange(2)], nodes[size:])
        yield sleep(rng, 2, 8)
    yield fault("heal")


def outage(rng: random.Random, begin: str, end: str) -> Steps:
    """Stops the node that has taken an upload, and up to two others."""
    first = rng.choice(FULL_NODES)
    nodes = [first, *rng.sample([node for node in NODES if node != first], rng.randrange(3))]
    yield client("upload", nodes=[first, rng.choice(FULL_NODES)], name=rng.choice(NAMES), seconds=2, receipts=2)
    for node in nodes:
        yield sleep(rng, 0, 2)
        yield fault(begin, node=node)
    yield from traffic(rng)
    yield sleep(rng, 2, 12)
    for node in nodes:
        yield fault(end, node=node)


def kills(rng: random.Random) -> Steps:
    return outage(rng, "kill", "start")


def pauses(rng: random.Random) -> Steps:
    return outage(rng, "pause", "resume")


def stops(rng: random.Random) -> Steps:
    return outage(rng, "stop", "start")


def frozen_rush(rng: random.Random) -> Steps:
    """A node with a slow disk freezes while it accepts hand-ins. When it wakes, their tests are still running."""
    node = rng.choice(FULL_NODES)
    yield fault("delay_syncs", node=node, ms=100)
    yield background("rush", count=20, gap_s=0.05, seconds=4)
    yield sleep(rng, 0.6, 1.2)
    yield fault("pause", node=node)
    yield sleep(rng, 12, 14)
    yield fault("resume", node=node)
    yield fault("delay_syncs", node=node, ms=0)


def cut_rush(rng: random.Random) -> Steps:
    """nginx still reaches a node that is cut off, and repeats its hand-ins at another one."""
    node, *rest = shuffled(rng)
    yield background("rush", count=20, gap_s=0.1, seconds=0)
    yield sleep(rng, 0.2, 0.8)
    yield partition(rng, [node], rest, rejects=False)
    yield sleep(rng, 20, 30)
    yield fault("heal")


def old_export(rng: random.Random) -> Steps:
    """A node is cut off for over a minute, while the others mark attempts."""
    node, *rest = shuffled(rng)
    yield fault("partition", groups=[[node], [*rest, WORKER]], rejects=True)
    yield sleep(rng, 4, 6)
    yield client("rush", count=2, gap_s=0, seconds=0)
    yield sleep(rng, 80, 85)
    yield fault("heal")


def hung_disk(rng: random.Random) -> Steps:
    node = rng.choice(FULL_NODES)
    yield client("upload", nodes=[node], name=rng.choice(NAMES), students=4, seconds=2)
    yield fault("delay_syncs", node=node, ms=HANGS)
    yield background("rush", count=5, gap_s=0.5, seconds=0)
    yield sleep(rng, 40, 50)
    yield fault("delay_syncs", node=node, ms=0)


def no_index(rng: random.Random) -> Steps:
    """A replica that cannot install anything is cut off and takes over. It is back before the others have finished."""
    node, leader, other, *rest = shuffled(rng)
    yield fault("stop", node=node)
    yield fault("start", node=node, has_index=False)
    yield client("wait_for_members")
    yield partition(rng, [node, leader, other], rest, rejects=True)
    yield sleep(rng, 8, 10)
    yield client("upload", nodes=[leader], name=rng.choice(NAMES), students=6, seconds=40)
    yield fault("partition", groups=[[node], [leader, other, *rest, WORKER]], rejects=True)
    yield sleep(rng, 60, 65)
    yield fault("heal")
    yield client("wait_for_members")
    yield fault("stop", node=node)
    yield fault("start", node=node)


def wiped_disk(rng: random.Random) -> Steps:
    """A node takes requests just before and after it is cut off, and then loses its disk. Its packets are rejected, so
    that it soon believes that it is the only live node."""
    node, *rest = shuffled(rng)
    before, after = rng.sample(range(SHARED_STUDENTS, STUDENTS), 2)
    yield client("upload", nodes=[node], name=rng.choice(NAMES), seconds=rng.randrange(3))
    for action in rng.sample(["adjust", "extend"], 2):
        yield client(action, node=node, student=before)
    yield partition(rng, [node], rest, rejects=True)
    yield background("upload", nodes=[node], name=rng.choice(NAMES))
    for action in rng.sample(["adjust", "extend"], 2):
        yield client(action, node=node, student=after)
    yield fault("kill", node=node)
    yield fault("wipe", node=node)
    yield fault("heal")
    yield fault("start", node=node)


def broken_cache(rng: random.Random) -> Steps:
    node = rng.choice([WORKER, rng.choice(FULL_NODES)])
    yield fault("break_cache", node=node)
    yield client("upload", nodes=shuffled(rng), name=rng.choice(NAMES), students=8, seconds=2)
    yield client("watch", nodes=[rng.choice(FULL_NODES)], most_s=30)


def wrong_clock(rng: random.Random) -> Steps:
    """Later requests go to a node with an earlier time. The clock stays wrong during the following episodes."""
    nodes, name, seconds = shuffled(rng)[:2], rng.choice(NAMES), rng.choice([-86400, -3600, 3600, 86400])
    yield fault("shift_clock", node=nodes[0 if seconds > 0 else 1], seconds=seconds)
    for node in nodes:
        yield client("adjust", node=node, student=0)
        yield client("upload", nodes=[node], name=name)
        yield client("watch", nodes=nodes, most_s=10)


def restarts_of(seed: int) -> list[Step]:
    """Restarts all full nodes in turn, which is no fault. The users go on while each drains, stops and starts."""
    rng, steps = random.Random(seed), []
    for node in shuffled(rng):
        if rng.random() < 0.5:
            steps += [client("drain", node=node), client("routine")]
        steps += [background("routine"), sleep(rng, 0, 1), fault("stop", node=node), fault("start", node=node)]
        steps.append(client("wait_for_members"))
    return steps


CLASS_EPISODES = (frozen_rush, cut_rush, old_export, no_index, hung_disk, stops)


def steps_of(seed: int) -> list[Step]:
    """Every schedule has the first kinds of fault, and one of CLASS_EPISODES. That of seed 0 is the short one: it has
    no further partitions."""
    rng = random.Random(seed)
    episodes = [long_partition, kills, pauses, wiped_disk, broken_cache, wrong_clock]
    episodes.append(CLASS_EPISODES[seed % len(CLASS_EPISODES)])
    if seed != 0:
        episodes.append(rng.choice([divided_pair, divided_key, changing_partitions]))
    rng.shuffle(episodes)
    steps = []
    for episode in episodes:
        steps += episode(rng)
        # Otherwise the next fault meets a mesh that is still recovering.
        steps.append(client("wait_for_members") if seed == 0 or rng.random() < 0.7 else sleep(rng, 0, 3))
    return steps
