"""Django projects, as they come from a repository."""
import json
import pathlib
import subprocess
from typing import Dict, Iterator, Tuple

import pytest
import zips
from node import PROGRAM, Node, environment
from plugin_runs import write

SETTINGS = """
from pathlib import Path

BASE_DIR = Path(__file__).resolve().parent.parent
SECRET_KEY = "x"
INSTALLED_APPS = ["django.contrib.staticfiles"]
STATIC_URL = "/static/"
STATICFILES_DIRS = [BASE_DIR / "files"]
STATICFILES_STORAGE = "django.contrib.staticfiles.storage.ManifestStaticFilesStorage"
%s
"""
MANAGE = """
import os
import sys

os.environ.setdefault("DJANGO_SETTINGS_MODULE", "shop.settings")
from django.core.management import execute_from_command_line
execute_from_command_line(sys.argv)
"""
TESTS = """
from django.templatetags.static import static
from django.test import SimpleTestCase


class Pages(SimpleTestCase):
    def test_a_page_names_the_file_by_its_content(self):
        self.assertRegex(static("site.css"), r"^/static/site\\.[0-9a-f]+\\.css$")

    def test_another(self):
        pass
"""


def shop(name: str, settings: str) -> Dict[str, str]:
    files = {"manage.py": MANAGE, "shop/__init__.py": "", "shop/settings.py": SETTINGS % settings,
             "shop/tests.py": TESTS, "files/site.css": "p {}", "requirements.txt": "Django==4.2.*\n"}
    return {f"{name}/{path}": text for path, text in files.items()}


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("node"), is_warm=True) as started:
        yield started


@pytest.mark.soak
def test_static_files_are_collected_where_pages_need_their_manifest(node: Node) -> None:
    files = {**shop("good", 'STATIC_ROOT = BASE_DIR / "collected"'), **shop("bad", "")}
    rows = node.wait_done(node.submit(zips.of_files(files)))["projects"]
    assert (rows["good"]["passed"], rows["good"]["failed"], rows["good"]["notes"]) == (2, 0, []), rows
    assert (rows["bad"]["passed"], rows["bad"]["failed"]) == (1, 1), rows
    (note,) = rows["bad"]["notes"]
    assert note.startswith("collectstatic: ") and "STATIC_ROOT" in note


PAPER_TEST = "from papers.models import Paper\ndef test_saved(db): Paper.objects.create()\n"
KIOSK = {
    "requirements.txt": "Django==4.2.*\n", "pytest.ini": "[pytest]\nDJANGO_SETTINGS_MODULE = kiosk.settings\n",
    "web/manage.py": MANAGE.replace("shop", "kiosk"), "web/kiosk/__init__.py": "", "web/papers/__init__.py": "",
    "web/kiosk/settings.py": 'INSTALLED_APPS = ["papers"]\n'
                             'DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "db"}}\n',
    "web/papers/models.py": "from django.db import models\nclass Paper(models.Model): pass\n",
    "web/papers/tests/test_a.py": PAPER_TEST, "web/papers/tests/test_b.py": PAPER_TEST}


def run(node: Node, folder: pathlib.Path, files: Dict[str, str], *words: str) -> Tuple[int, str]:
    write(folder, files)
    ran = subprocess.run([PROGRAM, "run", str(folder), "--node", f"http://{node.address}", *words], text=True,
                         capture_output=True, env=environment(), timeout=120, check=False)
    return ran.returncode, ran.stdout + ran.stderr


@pytest.mark.soak
def test_manage_py_may_be_below_the_pytest_settings(node: Node, tmp_path: pathlib.Path) -> None:
    code, text = run(node, tmp_path, KIOSK)
    assert code == 0 and text.count(" 1 passed") == 2, text


STEPS = [{"run": "python manage.py makemigrations --name 'first_one'\npython manage.py migrate",
          "working-directory": "web"}, {"run": "pytest web"}]
JOB = {".github/workflows/ci.yml": json.dumps({"jobs": {"test": {"steps": STEPS}}}, indent=1)}


def test_the_manage_py_steps_of_the_job_run_unless_there_is_a_setup(node: Node, tmp_path: pathlib.Path) -> None:
    code, text = run(node, tmp_path, {**KIOSK, **JOB, "web/papers/migrations/__init__.py": ""})
    assert code == 0, text
    code, text = run(node, tmp_path, {}, "--setup", "true")
    assert code == 1 and "no such table" in text, text


def test_the_advice_on_a_date_comes_last(node: Node, tmp_path: pathlib.Path) -> None:
    files = {path: "import os\nos.removed\n" + text if "/tests/" in path else text for path, text in KIOSK.items()}
    failing = {path: text.replace("--name", "--unknown") for path, text in JOB.items()}
    _, text = run(node, tmp_path, {**files, **failing})
    assert 0 < text.find("a step of the job") < text.find("try --as-of"), text


def test_an_error_at_start_up_shows_only_the_frames_of_the_project(node: Node, tmp_path: pathlib.Path) -> None:
    models = "from django.apps import apps\napps.get_model('absent.Paper')\n"
    code, text = run(node, tmp_path, {**KIOSK, "web/papers/models.py": models})
    assert code == 1 and 'models.py", line 2' in text and "AppRegistryNotReady" in text, text
    assert "in check_models_ready" in text and "in get_model" not in text and "in populate" not in text, text
    shown = subprocess.run([PROGRAM, "logs", text.partition("evaluation ")[2].split()[0], "--node",
                            f"http://{node.address}"], text=True, capture_output=True, env=environment(), timeout=60,
                           check=False)
    assert "in get_model" in shown.stdout, shown


def case(name: str, *methods: str, base: str = "SimpleTestCase") -> str:
    return f"from django.test import SimpleTestCase, tag\nclass {name}({base}):\n" + \
        "".join(f"    {method}(self): pass\n" for method in methods)


MALL = {
    "requirements.txt": "Django==4.2.*\n", "manage.py": MANAGE, "shop/__init__.py": "", "blog/__init__.py": "",
    "shop/settings.py": 'import sys\nassert sys.argv[1] == "test"\nSECRET_KEY = "x"\n',
    "shop/base.py": case("Shared", "def test_shared") + "class TestMixin:\n    def test_mixed(self): self.id()\n",
    "shop/tests.py": "from .base import *\n" + case("Cart", "def test_a", '@tag("slow")\n    def test_b',
                                                    base="TestMixin, SimpleTestCase") +
                     "Alias = Cart\ndef test_plain(request_of_nobody): pass\n",
    "shop/check_more.py": case("More", "def test_a"),
    "blog/tests/__init__.py": case("InPackage", "def test_a"),
    "blog/tests/test_a.py": "from shop.base import Shared\nfrom shop.tests import Cart\n" + case("Post", "def test_a"),
    "blog/tests/views_test.py": "raise ValueError\n",
    # These two are no packages, so only a label reaches them.
    "news/tests.py": "from . import words\n" + case("News", "def test_a", "def test_b"), "news/words.py": "",
    "wiki/tests.py": case("Wiki", "def test_a")}
# Django's own runner reports these numbers.
COUNTS = {"": 6, "news.tests wiki.tests shop.tests.Cart.test_a": 4, "--pattern 'check_*.py'": 2, "blog.tests": 1,
          "blog": 6, "shop --exclude-tag slow": 3, "--tag slow": 1, "shop.tests.Cart blog.tests.test_a": 5}


def with_command(words: str) -> Dict[str, str]:
    job = {"steps": [{"run": "python manage.py test " + words}]}
    return {**MALL, ".github/workflows/ci.yml": json.dumps({"jobs": {"test": job}}, indent=1)}


@pytest.mark.parametrize("words, options", [
    ("", ""), (list(COUNTS)[1], "--dist no"),
    *(pytest.param(words, options, marks=pytest.mark.soak) for words, options in [
        ("", "--dist no"), *((words, "") for words in COUNTS if words)])])
def test_manage_py_test_means_the_tests_of_django(node: Node, tmp_path: pathlib.Path, words: str, options: str) -> None:
    code, text = run(node, tmp_path, with_command(words), "--json", *options.split())
    [row] = json.JSONDecoder().raw_decode(text)[0]["projects"].values()
    assert (code, row["passed"], row.get("caveats") or []) == (0, COUNTS[words], []), text


@pytest.mark.soak
def test_an_old_pytest_finds_the_tests_of_a_package(node: Node, tmp_path: pathlib.Path) -> None:
    files = {**with_command("blog.tests"), "requirements.txt": "Django==4.2.*\npytest==7.4.*\n"}
    code, text = run(node, tmp_path, files)
    assert code == 0 and "blog/tests/__init__.py" in text and "test_a.py" not in text.partition("note")[0], text


@pytest.mark.soak
def test_only_a_red_run_names_its_own_runner(node: Node, tmp_path: pathlib.Path) -> None:
    files = {**with_command("wiki"), "shop/settings.py": 'TEST_RUNNER = "shop.runner.Runner"\n'}
    code, text = run(node, tmp_path, files)
    assert code == 0 and "TEST_RUNNER" not in text, text
    code, text = run(node, tmp_path, {"wiki/test_b.py": case("Red", "def test_a").replace("pass", "1 / 0")}, "--json")
    [row] = json.JSONDecoder().raw_decode(text)[0]["projects"].values()
    assert code == 1 and row["note_codes"][0] == "test-runner" and "shop.runner.Runner" in row["notes"][0], text
