#!/usr/bin/env python3
"""Makes the pictures in the README with a real browser: docs/run.png of a class, and docs/timeline.png and
docs/mesh.png of runs in which a node is killed.

    build/test-venv/bin/python tests/picture.py [run] [timeline] [mesh]

A picture knows of which files in web/ it was made; tests/check_readme.py asks for a new one when they change.
"""
from __future__ import annotations

import hashlib
import pathlib
import random
import struct
import sys
import tempfile
import zlib

ROOT = pathlib.Path(__file__).resolve().parents[1]
SOURCES = {"run": ("manage.js", "matrix.js", "overview.js", "page.html", "run.js", "style.css", "text.js"),
           "timeline": ("timeline.js",), "mesh": ("chart.js", "mesh.js", "nodes.js")}
MARK = b"web\0"
HEAD = 33  # bytes of a PNG up to the end of its first chunk, IHDR

MODULES = {
    "account": ["opens_empty", "deposit", "withdraw", "withdraw_too_much", "interest_is_exact", "history"],
    "transfer": ["moves_money", "refused_moves_nothing", "is_logged", "to_itself", "two_at_once"],
    "store": ["save_and_load", "missing_file", "broken_file", "keeps_order", "unicode_names"],
    "server": ["answers_json", "unknown_path_is_404", "bad_json_is_400", "many_clients", "closes_cleanly"],
}


def path_of(name: str) -> pathlib.Path:
    return ROOT / "docs" / f"{name}.png"


def hash_of_pages(name: str) -> bytes:
    return hashlib.sha256(b"".join((ROOT / "web" / file).read_bytes() for file in SOURCES[name])).hexdigest().encode()


def hash_in(picture: bytes) -> bytes:
    found = picture.find(b"tEXt" + MARK)
    return picture[found + 8:found + 72] if found > 0 else b""


def marked(name: str, picture: bytes) -> bytes:
    body = b"tEXt" + MARK + hash_of_pages(name)
    chunk = struct.pack(">I", len(body) - 4) + body + struct.pack(">I", zlib.crc32(body))
    return picture[:HEAD] + chunk + picture[HEAD:]


def group(chance: random.Random) -> dict[str, str]:
    """The code of one group: some tests are hard, and some groups are weak."""
    weak, hard, files = chance.random() ** 2, random.Random(3), {}
    for module, names in MODULES.items():
        passes = [chance.random() > hard.random() ** 3 * weak * 2 for _ in names]
        files[f"{module}.py"] = "".join(f"{name} = {is_right}\n" for name, is_right in zip(names, passes))
    return files


def write_tests(module: str) -> str:
    return f"from {module} import *\n" + "".join(f"def test_{name}():\n    assert {name}\n" for name in MODULES[module])


def take_run() -> bytes:
    import zips
    from browser import Browser
    from node import Node

    chance = random.Random(11)
    files = {f"group-{number:02}/{path}": text for number in range(1, 25) for path, text in group(chance).items()}
    with tempfile.TemporaryDirectory() as folder, Node(folder, is_warm=True) as node, Browser() as chromium:
        tests = zips.of_files({f"tests/test_{module}.py": write_tests(module) for module in MODULES})
        fields = [("name", None, None, b"week-3"), ("tests", "tests.zip", "application/zip", tests)]
        id = node.submit(zips.of_files(files), fields=fields)
        node.wait_done(id)
        page = chromium.open(f"http://{node.address}/run/{id}")
        page.locator(".matrix .f").first.wait_for()
        page.locator(".matrix .f").nth(6).hover()
        chromium.check_quiet()
        return bytes(page.screenshot())


def take_timeline() -> bytes:
    import zips
    from browser import Browser
    from mesh import Mesh

    chance = random.Random(5)
    files = {f"shop/test_{number:02}.py": zips.sleeping(round(chance.uniform(0.8, 3), 1)) for number in range(56)}
    for path in chance.sample(sorted(files), 3):
        files[path] = zips.sleeping(0.6) + "def test_wrong():\n    assert False\n"
    with tempfile.TemporaryDirectory() as folder, Mesh(folder, 4, ["--slots", "2"]) as mesh, Browser() as chromium:
        node, victim = mesh[0], mesh[3]
        node.wait_done(node.submit(zips.of_files(files)))  # the mesh learns the durations
        id = node.submit(zips.of_files(files))
        page = chromium.open(f"http://{node.address}/run/{id}/shop", width=1000)
        page.locator(".lanes").wait_for()
        node.wait_until(lambda: node.evaluation(id)["executed"] > len(files) / 3, "a third of the results")
        victim.kill()
        node.wait_done(id)
        page.reload()
        page.locator(".lanes .again").first.wait_for(state="attached")
        chromium.check_quiet()
        page.locator(".timeline").evaluate("section => section.style.padding = '1rem'")
        return bytes(page.locator(".timeline").screenshot())


def take_mesh() -> bytes:
    import zips
    from browser import Browser
    from mesh import Mesh

    chance = random.Random(7)
    with tempfile.TemporaryDirectory() as folder, Mesh(folder, 4, ["--slots", "4"]) as mesh, Browser() as chromium:
        def submit(name: str, modules: int, then_wait_s: int) -> None:
            files = {f"{name}/test_{at}.py": zips.sleeping(0.5, chance.randint(5, 16)) for at in range(modules)}
            mesh[0].submit(zips.of_files(files), name=name)
            page.wait_for_timeout(then_wait_s * 1000)

        page = chromium.open(f"http://{mesh[0].address}/mesh", width=1200)
        submit("bank", 30, 24)
        submit("shop", 70, 12)
        mesh[2].kill()
        submit("library", 24, 16)
        bottom = page.get_by_role("heading", name="Add a node").bounding_box()["y"]
        picture = page.screenshot(clip={"x": 0, "y": 0, "width": 1200, "height": bottom})
        mesh.kill_all()
        return bytes(picture)


def main() -> None:
    sys.path.insert(0, str(ROOT / "tests" / "lib"))
    takers = {"run": take_run, "timeline": take_timeline, "mesh": take_mesh}
    for name in sys.argv[1:] or SOURCES:
        path_of(name).write_bytes(marked(name, takers[name]()))


if __name__ == "__main__":
    main()
