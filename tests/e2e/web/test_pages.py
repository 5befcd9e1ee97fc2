"""The web pages in a real browser: what a person does with them, and what strangers' names do not."""
from __future__ import annotations

import gzip
import json
import pathlib
import re
import subprocess
from typing import Any

import calculators
import pytest
import zips
from browser import Browser, check_accessible, choose, download, log_in, press
from mesh import Mesh
from node import ROOT, Node, environment
from ports import free_ports

pytestmark = pytest.mark.ci

WEB = pathlib.Path(ROOT, "web")
GZIPPED_MAX = 60 * 1024  # of the files that one page loads
TOKEN = "a token of the course 2026"
HOSTILE = '<img src=x onerror=alert(1)>'
HOSTILE_TESTS = f"""import pytest

@pytest.mark.parametrize("text", ["{HOSTILE}", "\\u202egnp"])
def test_text(text):
    print("\\x1b]0;title\\x07\\x1b[31mred\\x1b[0m {HOSTILE}")
    raise ValueError(text)
"""


@pytest.fixture(name="run", scope="module")
def fixture_run(node: Node) -> str:
    """The address of a class's run."""
    id = node.submit(calculators.download(), fields=[calculators.tests(), ("name", None, None, b"week-3")])
    node.wait_done(id)
    return f"http://{node.address}/run/{id}"


def texts(page: Any, selector: str) -> list[str]:
    return page.locator(selector).all_inner_texts()


def test_each_page_is_small(node: Node) -> None:
    """A page is page.html and one module that main.js chooses, with all that they import, at once or later."""
    page = node.get("/", headers={"Accept": "text/html"}).body
    folder = re.findall(rb'"(/assets/\w+/)', page)[0].decode()
    names = [str(path.relative_to(WEB)) for path in WEB.rglob("*.*") if path.suffix != ".html"]
    files = {name: node.get(folder + name) for name in names}
    assert all(file.status == 200 for file in files.values())

    def loaded_with(module: str) -> set[str]:
        loaded, new = set(), {module, *re.findall(folder + '([^"]+)', page.decode())}
        while new:
            loaded |= new
            new = {found for name in new for found in re.findall(r"'\./([^']+)'", files[name].body.decode())} - loaded
        return loaded

    assert loaded_with("project.js") >= {"style.css", "account.js", "prism/prism-python.min.js"}
    sizes = {name: len(gzip.compress(file.body)) for name, file in files.items()}
    size, module = max((sum(sizes[name] for name in loaded_with(module)), module) for module in names)
    size += len(gzip.compress(page))
    print(f"the largest page is {module}, with {size} bytes")
    assert size <= GZIPPED_MAX


def test_programs_get_text_and_files_are_kept(node: Node) -> None:
    assert node.get("/").headers["content-type"].startswith("text/plain")
    page = node.get("/", headers={"Accept": "text/html,*/*;q=0.8"})
    assert page.headers["vary"] == "Accept" and "trusted-types 'none'" in page.headers["content-security-policy"]
    path = re.search(rb'src="(/assets/[^"]+)"', page.body)
    assert path is not None
    assert "immutable" in node.get(path[1].decode()).headers["cache-control"]
    assert node.get("/assets/0/main.js").status == 404


def test_from_a_file_to_a_failure(chromium: Browser, own_node: Node, tmp_path: pathlib.Path) -> None:
    (tmp_path / "class.zip").write_bytes(calculators.download())
    (tmp_path / "tests.zip").write_bytes(calculators.tests()[3])
    page = chromium.open(f"http://{own_node.address}/")
    page.get_by_role("button", name="Run", exact=True).click()
    page.get_by_text("Choose a zip or a folder, or enter the URL of a repository").wait_for()
    choose(page, "A zip of your projects", tmp_path / "class.zip")
    page.get_by_role("heading", name="5 projects, 1 without Python files").wait_for()
    page.get_by_text("You have not chosen tests.").wait_for()
    choose(page, "Your tests", tmp_path / "tests.zip")
    page.get_by_text("Your tests run in each: tests/test_calc.py").wait_for()
    page.get_by_text("More options").click()
    page.get_by_label("Name", exact=True).fill("week-3")
    page.get_by_role("button", name="Run", exact=True).click()
    page.get_by_text("5 of 5 projects done, 1 needs attention").first.wait_for()
    page.get_by_role("row", name="Rui Costa").locator(".f").first.wait_for()
    page.get_by_role("row", name="Zoé Müller").locator(".f").first.wait_for()
    page.get_by_role("row", name="Max Lopes").locator(".e").first.wait_for()
    page.get_by_role("row", name="Inês Reis").locator(".f").first.wait_for()
    page.get_by_role("row", name="Ana Silva").locator(".c:not(.w)").first.wait_for()
    rows = {name: letters for name, _, _, *letters in (row.split("\t") for row in texts(page, ".matrix tbody tr"))}
    assert {name: "".join(letters).replace("·", ".") for name, letters in rows.items()} == calculators.LETTERS
    assert page.title() == "week-3: 5 of 5 done · testmesh"
    page.get_by_text("· took").wait_for()
    page.get_by_role("link", name="test_mul[1]").click()  # who fails it, and why
    page.get_by_role("link", name="Rui Costa", exact=True).first.wait_for()
    assert "assert 4 == (1 * 3)" in page.locator(".who-fails pre").first.inner_text()
    page.get_by_role("button", name="Close").click()
    page.keyboard.press("n")
    page.keyboard.press("Enter")
    page.get_by_role("heading", name="What failed").wait_for()
    assert "assert" in page.locator(".failures .message").first.inner_text()
    page.get_by_text("Traceback").first.click()
    page.get_by_text("def test_").first.wait_for()
    page.get_by_role("link", name="week-3").click()
    page.get_by_text("Marks and feedback").click()
    assert b"Ana Silva,20.00" in download(page, "Marks as a spreadsheet")
    chromium.check_quiet()


def test_a_view_is_a_link(chromium: Browser, run: str) -> None:
    page = chromium.open(run + "?order=mark")
    page.locator(".matrix .f").first.wait_for()
    assert texts(page, ".matrix tbody .who") == ["Max Lopes", "Inês Reis", "Rui Costa", "Zoé Müller", "Ana Silva"]
    page.get_by_label("Find").fill("ines")
    page.wait_for_url("**find=ines*")
    assert texts(page, ".matrix tbody .who") == ["Inês Reis"]
    page.goto(run + "?show=look")
    page.locator(".matrix .e").first.wait_for()
    assert texts(page, ".matrix tbody :is(.who, .note)") == ["Max Lopes", "contains no Python files"]
    chromium.check_quiet()


def test_a_cell_is_explained_beside_it(chromium: Browser, run: str) -> None:
    page = chromium.open(run)
    page.set_viewport_size({"width": 1280, "height": 800})
    cell = page.get_by_role("row", name="Zoé Müller").locator(".f")
    cell.hover()
    tip, box = page.locator(".tip").filter(has_text="KeyError: 3").bounding_box(), cell.bounding_box()
    assert abs(tip["y"] - box["y"]) < 80 and tip["y"] + tip["height"] <= 800 and tip["x"] + tip["width"] <= 1280
    page.keyboard.press("Escape")
    page.locator(".tip").wait_for(state="hidden")
    chromium.check_quiet()


def test_projects_with_different_tests_are_a_list(chromium: Browser, node: Node) -> None:
    id = node.submit(zips.of_files({"Zoé/test_a.py": "def test_a(): pass\ndef test_b(): assert 0\n",
                                    "Łukasz/test_c.py": "import absent\n", "ana/work.zip": b"PK\3\4 no zip"}))
    node.wait_done(id)
    page = chromium.open(f"http://{node.address}/run/{id}")
    page.get_by_role("link", name="test_b").wait_for()
    assert texts(page, ".list .who") == ["ana", "Łukasz", "Zoé"] and not page.locator(".matrix").is_visible()
    broken, unimported, failed = texts(page, ".list .tests")
    assert "work.zip" in broken and "No module named 'absent'" in unimported and failed == "test_b"
    page.get_by_label("Find").fill("lukasz")
    assert texts(page, ".list .who") == ["Łukasz"]
    page.get_by_role("link", name="Łukasz").click()
    page.get_by_text("Environment: Python 3.").wait_for()
    chromium.check_quiet()


def test_partial_credit(chromium: Browser, node: Node) -> None:
    script = "#!/bin/sh\ncp /autograder/submission/results.json /autograder/results/\n"
    files = {f"{name}/{file}": json.dumps({"tests": [{"name": "Sorts", "score": score, "max_score": 5}]})
             for name, score in (("ana", 6), ("eva", 0), ("rui", 3)) for file in ("results.json", "main.py")}
    id = node.submit(zips.of_files(files), fields=[
        ("options", None, "application/json", b'{"layout": "class"}'),
        ("tests", "tests.zip", "application/zip", zips.of_files({"run_autograder": script}))])
    node.wait_done(id)
    page = chromium.open(f"http://{node.address}/run/{id}")
    page.locator(".matrix .p").hover()
    assert texts(page, ".matrix tr:has(td) td:nth-child(4)") == ["+", "F", "p"]
    assert "3 of 5 points" in page.locator(".tip").inner_text()
    page.locator(".matrix .p").click()
    page.locator(".failures").get_by_text("· 3 of 5 points").wait_for()
    chromium.check_quiet()


def test_names_stay_text(chromium: Browser, node: Node) -> None:
    files = {f"{HOSTILE.replace('/', '')}/test_it.py": HOSTILE_TESTS, "other/test_it.py": HOSTILE_TESTS}
    id = node.submit(zips.of_files(files), fields=[("name", None, None, HOSTILE.encode())])
    document = node.wait_done(id)
    page = chromium.open(f"http://{node.address}/run/{id}")
    page.locator(".matrix .f").first.wait_for()
    page.locator(".matrix .f").first.hover()
    assert HOSTILE in page.locator("h1").inner_text() and HOSTILE in page.locator(".tip").inner_text()
    shown = next(iter(document["projects"].values()))["display_name"]
    page.locator(".who").get_by_role("link", name=shown).click()
    page.locator(".failures").get_by_text("ValueError").first.wait_for()
    page.locator(".module").get_by_text("test_it.py").first.click()
    page.locator(".log").get_by_text(HOSTILE).first.wait_for()
    assert page.locator("main img").count() == 0
    assert page.locator(".log span").first.inner_text() == "red"  # a colour, not the letters that ask for it
    chromium.check_quiet()


def test_warnings_and_display_names(chromium: Browser, node: Node) -> None:
    """The document and its events are replaced, so that every case fits into one run."""
    test = "import pytest\n@pytest.mark.parametrize('a', [\"$(it's)\"])\ndef test_a(a): assert False\n"
    id = node.submit(zips.of_files({f"{name}/test_it.py": test for name in ("O_Brien", "eva-1", "eva-2")}),
                     fields=[("name", None, None, b"namesakes")])  # no earlier run has this name
    document = node.wait_done(id)
    for name, shown in {"O_Brien": "O'Brien", "eva-1": "Eva", "eva-2": "Eva"}.items():
        document["projects"][name] |= {"display_name": shown, "late": name == "eva-2", "nota": None}
    doubts = {"warnings": [{"why": HOSTILE}, {"why": "calc.py is yours"}], "withheld": "calc.py is yours"}
    change = {**document, **doubts}
    events = "".join(f"event: {kind}\ndata: {json.dumps(data)}\n\n" for kind, data in (
        ("change", change | doubts), ("change", change | {"name": "last"}), ("end", {})))
    page = chromium.open(f"http://{node.address}/")
    page.route(f"**/evaluation/{id}/events*",
               lambda route: route.fulfill(content_type="text/event-stream", body=events))
    page.route(f"**/evaluation/{id}", lambda route: route.fulfill(json=change | {"name": "last"}))  # the later polls
    page.route(f"**/evaluation/{id}", lambda route: route.fulfill(json=document), times=1)
    page.goto(f"http://{node.address}/run/{id}")
    page.get_by_role("heading", name="last").wait_for()
    warnings = page.locator(".warnings p").all_inner_texts()
    assert warnings == ["Error: calc.py is yours", f"Warning: {HOSTILE}"]
    page.locator("td.mark").nth(2).wait_for()
    assert page.locator("tbody .who").all_text_contents() == ["eva-1", "lateeva-2", "O'Brien"]
    assert page.locator("td.mark").all_inner_texts() == ["–"] * 3
    page.goto(f"http://{node.address}/run/{id}/brien")
    page.get_by_text("Did you mean O'Brien?").wait_for()
    page.goto(f"http://{node.address}/run/{id}/O'Brien", wait_until="commit")
    page.wait_for_url("**/O_Brien")
    assert page.locator(".copied code").inner_text() == "python -m pytest 'test_it.py::test_a[$(it'\\''s)]'"
    chromium.check_quiet()


@pytest.mark.parametrize("place, sign", [("{node}/", "week-3"), ("{run}", "Rui Costa"),
                                         ("{run}/Rui%20Costa", "What failed"), ("{node}/mesh", "alive"),
                                         ("{node}/scripts", "Input"), ("{node}/stress-test", "Reference")])
def test_everybody_can_use_them(chromium: Browser, node: Node, run: str, place: str, sign: str) -> None:
    page = chromium.open(place.format(node=f"http://{node.address}", run=run))
    page.get_by_text(sign).first.wait_for()
    check_accessible(page, ("light", "dark"))
    chromium.check_quiet()


@pytest.mark.soak
def test_scripts_and_stress_tests(chromium: Browser, node: Node) -> None:
    def add_warning(route: Any) -> None:
        route.fulfill(json={**route.fetch().json(), "warnings": [{"why": "no sandbox"}]})

    page = chromium.open(f"http://{node.address}/scripts")
    page.route("**/execute", add_warning)
    page.get_by_label("Python", exact=True).fill("print(input())\nopen('out.txt', 'w').write('x')\n")
    page.get_by_label("Input", exact=True).fill("words")
    page.get_by_role("button", name="Run").click()
    page.get_by_role("link", name="out.txt").wait_for()
    assert page.locator(".result pre").first.inner_text().strip() == "words"
    assert "Warning: no sandbox" in page.locator(".result").inner_text()
    page.get_by_role("link", name="Stress test").click()
    page.get_by_label("First seed").fill("101")
    press(page, "Start")  # the samples: a maximum that is never below 0
    page.get_by_role("heading", name="Expected").wait_for()
    page.goto(page.locator(".copied code").inner_text())
    page.get_by_role("heading", name="The outputs differ").wait_for()
    seed = node.get_json("/stress/" + page.url.partition("id=")[2])["counterexample"]["seed"]
    assert seed >= 101 and f"seed {seed}," in page.locator(".result").inner_text()
    assert [text.strip() for text in texts(page, ".result pre")][2:] == ["0"]
    page.get_by_text("Checker, if several").click()
    page.get_by_label("Checker: gets").fill("import sys\nsys.exit(0)\n")  # accepts all
    page.get_by_label("Rounds").fill("100000")
    assert page.locator("details .numbers").inner_text().split() == ["1", "2", "3"]
    press(page, "Start")
    press(page, "Stop")
    page.get_by_role("heading", name="The stress test has been stopped").wait_for()
    chromium.check_quiet()


def test_a_token_is_asked_for_once(chromium: Browser, tmp_path: pathlib.Path) -> None:
    (tmp_path / "tokens").write_text(f"{TOKEN} name=almeida\n")
    (tmp_path / "tokens").chmod(0o600)
    with Node(tmp_path, "--token-file", str(tmp_path / "tokens"), is_warm=True) as node:
        page = chromium.open(f"http://{node.address}/")
        log_in(page, "not the token at all")
        page.get_by_text("The node does not know this token.").wait_for()
        assert page.get_by_role("button", name="Sign up").count() == 0
        log_in(page, TOKEN)
        page.get_by_text("There is no evaluation yet.").wait_for()
        page.goto(f"http://{node.address}/mesh")
        page.get_by_text("The node is healthy").wait_for()
        (own,) = node.get("/nodes", {"Authorization": f"Bearer {TOKEN}"}).json()["nodes"]
        assert re.search(own["version"] + r" · [\d.]+ [KMG]iB free", page.inner_text(".node"))
        assert "--token-file" in page.locator(".copied code").inner_text()
        assert page.evaluate("document.cookie") == ""
        (cookie,) = page.context.cookies()
        assert cookie["httpOnly"] and cookie["sameSite"] == "Strict" and TOKEN not in cookie["value"]
        sent = {"Cookie": f"a=b; {cookie['name']}={cookie['value']}"}
        assert node.get("/evaluation", headers=sent).status == 200
        assert node.request("POST", "/drain", headers=sent).status == 401  # the operator's
        sent["Cookie"] = sent["Cookie"][:-1] + ("0" if sent["Cookie"][-1] != "0" else "1")
        assert node.get("/evaluation", headers=sent).status == 401
        assert texts(page, "#user bdi") == ["almeida"]
        press(page, "Log out")
        page.get_by_role("dialog", name="Log in").wait_for()
        assert not page.context.cookies()
    chromium.check_quiet(401)


def test_a_new_account_gets_the_pages_of_its_scopes(chromium: Browser, tmp_path: pathlib.Path) -> None:
    (tmp_path / "tokens").write_text(f"{TOKEN}\n")
    (tmp_path / "tokens").chmod(0o600)
    with Node(tmp_path, "--token-file", str(tmp_path / "tokens"), "--register", is_warm=True) as node:
        page = chromium.open(f"http://{node.address}/")
        press(page, "Sign up")
        form = page.get_by_role("dialog", name="Sign up")
        for label, text in (("Account name", "ana"), ("E-mail", "ana@example.org"), ("Password", "a password of 2026")):
            form.get_by_label(label).fill(text)
        press(form, "Sign up")
        page.get_by_role("heading", name="Welcome, ana").wait_for()
        assert texts(page, "header nav a") == ["Start", "Scripts", "Stress test"]
        chromium.check_quiet()


@pytest.mark.soak
def test_the_mesh_and_a_run_whose_leader_dies(chromium: Browser, tmp_path: pathlib.Path) -> None:
    with Mesh(tmp_path, 3) as nodes:
        files = {f"p{number}/test_a.py": zips.sleeping(1.5) for number in range(12)}
        id = nodes[0].submit(zips.of_files(files))
        page = chromium.open(f"http://{nodes[1].address}/run/{id}")
        page.get_by_text("of 12 projects done").first.wait_for()
        nodes[0].kill()
        page.get_by_text("12 with full marks").first.wait_for()
        other = chromium.open(f"http://{nodes[1].address}/mesh")
        other.get_by_text("1 of 3 nodes is dead").wait_for()
        assert ["dead" in row for row in texts(other, ".node")] == [True, False, False]
        assert [" free" in row for row in texts(other, ".node")] == [False, True, True]
        assert all(nodes[1].get_json("/ping")["version"] in card for card in texts(other, ".node")[1:])
        command = other.locator(".copied code").inner_text()
        assert command.endswith(f"--join {nodes[1].address}")
        command = re.sub(r"(--listen [\d.]+):\d+", rf"\1:{free_ports(1)[0]}", command)  # other tests run beside this
        with subprocess.Popen("exec " + command, shell=True, cwd=tmp_path, env=environment()) as added:
            try:
                other.get_by_text("1 of 4 nodes is dead").wait_for()
            finally:
                added.terminate()
        chromium.check_quiet()
