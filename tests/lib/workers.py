"""Workers for a Mesh."""
from __future__ import annotations

import os

from mesh import Member, Mesh
from netns import Place
from node import UID_BASE
from ports import free_ports


def new_worker(mesh: Mesh, *options: str, place: Place | None = None) -> Member:
    """A worker that is not started yet. The mesh stops it and shows its log. All workers have one --data."""
    number = len(mesh.nodes)
    words = ["--worker", "--key-file", os.path.join(mesh.folder, "cluster.key"), "--name", f"worker-{number}",
             "--uid-base", str(UID_BASE + number * 1024), "--join", mesh[0].home, *options]
    home = f"{place.address}:5001" if place else f"127.0.0.1:{free_ports(1)[0]}"
    worker = Member(os.path.join(mesh.folder, str(number)), number, home, words, place)
    worker.data = os.path.join(mesh.folder, "scratch")
    worker.is_warm = False
    mesh.nodes.append(worker)
    return worker
