"""Under `--dist loadgroup`, finds the units of mirror mode: the tests that share a process, on the mesh or here.

A unit has the tests of an xdist_group, and of the groups that share a test with it. Unless modules may be cut, it also
has the other tests of their modules.
"""

from __future__ import annotations

import functools
from typing import Callable, Container, Hashable, Iterator

import pytest

from testmesh.plugin import groups, xdist
from testmesh.plugin.mirror.excuse import SKIP, excuse_of
from testmesh.plugin.remote import Remote

Unit = list[pytest.Item]  # tests that one process runs, in this order

SHARING_MAX = 8  # processes for the units that share modules, since each process collects those again
TOO_MANY = "groups that share a module ran in one process, because there are too many parts of modules to list"


def list_ties(item: pytest.Item, is_whole: bool) -> Iterator[Hashable]:
    """`is_whole` says that the test's module must stay together."""
    yield from groups.list_names(item)
    if is_whole:
        yield item.path


def find_followers(remote: Remote, items: list[pytest.Item], is_local: Callable[[pytest.Item], object]) -> Unit:
    """Returns the other tests that must run here, because a test of their unit does."""
    if not xdist.has_groups(remote.command):
        return []
    local = {id(item) for item in items if is_local(item)}
    leaders = {id(item) for item in items
               if id(item) in local and item.get_closest_marker("xdist_group") and excuse_of(item) != SKIP}
    if not leaders:
        return []
    is_whole = not xdist.cuts_modules(remote.config)
    units = groups.divide([item for item in items if id(item) in leaders or id(item) not in local],
                          lambda item: list_ties(item, is_whole and id(item) not in leaders))
    return [item for unit in units if not leaders.isdisjoint(map(id, unit)) for item in unit if id(item) not in leaders]


def link(remote: Remote, items: list[pytest.Item], sent: Container[int]) -> dict[int, int]:
    """Tells the mesh of the units that have several modules; it finds the others itself. `sent` has the ranks of the
    items that it runs. Returns "units" of tests.json."""
    if not xdist.has_groups(remote.command):
        return {}
    name_of = functools.cache(remote.layout.name)
    modules = {rank: name_of(item.path) for rank, item in enumerate(items) if rank in sent}

    def link_units(is_whole: bool) -> dict[int, int]:
        units = [unit for unit in groups.divide(list(modules), lambda rank: list_ties(items[rank], is_whole))
                 if len({modules[rank] for rank in unit}) > 1]
        units = [[rank for unit in sharing[first::SHARING_MAX] for rank in unit]
                 for sharing in groups.divide(units, lambda unit: map(modules.get, unit))
                 for first in range(min(len(sharing), SHARING_MAX))]
        numbers = {rank: number for number, unit in enumerate(units, 1) for rank in unit}
        names = [{modules[rank] for rank in unit} for unit in units]
        remote.early.linked = names
        if remote.config.option.mesh_dist != "no":
            remote.options["together"] = groups.make_option(
                names, {name for rank, name in modules.items() if rank not in numbers})
        return numbers

    if xdist.cuts_modules(remote.config):
        remote.options["dist"] = "load"  # parts need it, whichever testmesh.ini the node reads
        try:
            return link_units(is_whole=False)
        except groups.Obstacle:
            remote.summary.notes += {TOO_MANY}.difference(remote.summary.notes)
    try:
        return link_units(is_whole=True)
    except groups.Obstacle as obstacle:
        remote.options.pop("dist", None)
        remote.use_one_process(str(obstacle))
        return link_units(is_whole=True)
