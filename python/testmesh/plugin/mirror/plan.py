"""Decides how each installed package reaches the mesh. packages.py makes a new plan whenever the mesh rejects one.

An unedited package from an index or from the system is installed by the node (`wheels`). Any other is uploaded
(`sent`), or omitted if that is impossible (`left_out`). Python imports a regular package from a single folder, so a
wheel that shares one with an uploaded package is uploaded too.
"""

from __future__ import annotations

import platform
from typing import Any, Iterator

from testmesh.plugin.layout import Layout
from testmesh.plugin.mirror.contents import Contents, Obstacle
from testmesh.plugin.mirror.installed import Origin, Package, find_edited, share_package
from testmesh.plugin.mirror.markers import Difference
from testmesh.plugin.mirror.rejected import NATIVE, Rejected
from testmesh.plugin.mode import join_names


class Plan:
    """`linux` lists the packages to add and to drop on Linux. `rejected` has those that the mesh could not provide."""

    def __init__(self, installed: list[Package], linux: Difference, rejected: Rejected, layout: Layout) -> None:
        packages = [package for package in installed if package.name not in linux.dropped]
        self.linux = linux
        self.added = [line for line in linux.added if not rejected.reason(line)]
        self.edited = find_edited(packages)
        self.sent: dict[Package, Contents] = {}
        self.left_out: dict[Package, str] = {}  # the reason why each cannot be sent
        self.wheels = [package for package in packages
                       if (package.origin is Origin.SYSTEM or (package.origin is Origin.INDEX and package.has_hashes))
                       and package.name not in self.edited and not rejected.reason_of(package)]
        others = [package for package in packages if package not in self.wheels]
        for package in others:  # the list grows by the wheels that must be in the same folder
            partners = [wheel for wheel in self.wheels if share_package(package, wheel)]
            try:
                if any(rejected.reason_of(each) == NATIVE for each in (package, *partners)):
                    raise Obstacle("its compiled code does not suit the mesh")
                self.sent.update({each: self.sent.get(each) or Contents(each, layout) for each in (package, *partners)})
            except Obstacle as obstacle:
                self.sent.pop(package, None)
                together = f"together with {partners[0].name}, whose folder it shares, " if partners else ""
                self.left_out[package] = together + str(obstacle)
                continue
            self.wheels = [wheel for wheel in self.wheels if wheel not in partners]
            others += partners

    def environment(self) -> dict[str, Any]:
        """The fields of environment.json that the node reads (runner/describe/describe_mirror.py)."""
        glibc = [contents.glibc for contents in self.sent.values() if contents.glibc is not None]
        newest = f"2.{max(glibc)}" if any(glibc) else ""
        wheels = [{"name": wheel.name, "version": wheel.version,
                   "tags": wheel.tags if wheel.origin is Origin.INDEX else [],
                   "digest": wheel.digest if wheel.origin is Origin.INDEX else None}
                  for wheel in self.wheels]
        return {"wheels": wheels, "added": self.added,
                "native": {"machine": platform.machine(), "glibc": newest} if glibc else None}

    def count_sent_whole(self) -> int:
        return sum(not contents.withheld and not contents.outside_site for contents in self.sent.values())

    def notes(self, uncompared: list[str]) -> Iterator[str]:
        """Yields notes on the packages that are not plain equal wheels. `uncompared` names the wheels that the node
        installed without a comparison."""
        from_system = [wheel.name for wheel in self.wheels if wheel.origin is Origin.SYSTEM]
        topics = {
            "installed here by conda or the system, and on the mesh from the index": from_system,
            "not compared, since the mesh has the wheel for another platform": sorted(set(uncompared) - {*from_system}),
            "sent as installed, since the mesh's index has no equal wheel": [
                package.name for package in self.sent
                if package.origin in (Origin.INDEX, Origin.SYSTEM) and package.name not in self.edited],
            "edited after the installation": sorted(self.edited.values()),
            "sent without their files outside of site-packages": [
                package.name for package, contents in self.sent.items() if contents.outside_site],
            "the installed copies of these ignored files are sent only with --mesh-include": [
                original for contents in self.sent.values() for original in contents.withheld.values()],
            "added for Linux": self.added,
            "required on Linux, but not to be had": [line for line in self.linux.added if line not in self.added],
            "dropped for Linux": self.linux.dropped}
        yield from (f"{topic}: {join_names(names)}" for topic, names in topics.items() if names)
        yield from (f"{package.name} is left out: {obstacle}" for package, obstacle in self.left_out.items())
