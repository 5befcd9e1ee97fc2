"""Django projects, as they come from a repository."""
import json
import pathlib
import shlex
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


def test_manage_py_may_be_below_the_pytest_settings(node: Node, tmp_path: pathlib.Path) -> None:
    code, text = run(node, tmp_path, KIOSK)
    assert code == 0 and text.count(" 1 passed") == 2, text


STEPS = [{"run": "python manage.py makemigrations --name 'first_one'\npython manage.py migrate",
          "working-directory": "web"}, {"run": "pytest web"}]
JOB = {".github/workflows/ci.yml": json.dumps({"jobs": {"test": {"steps": STEPS}}}, indent=1)}


def test_only_a_red_run_without_a_setup_quotes_the_steps_of_its_job(node: Node, tmp_path: pathlib.Path) -> None:
    code, text = run(node, tmp_path, {**KIOSK, **JOB})
    assert code == 0 and "--setup" not in text, text
    code, text = run(node, tmp_path, {"web/papers/migrations/__init__.py": ""})
    assert code == 1 and "no such table" in text and "--setup" in text, text
    pasted = shlex.split(text[text.index("--setup"):].partition("\n")[0])
    code, text = run(node, tmp_path, {}, *pasted)
    assert code == 0, text
    code, text = run(node, tmp_path, {}, "--setup", "true")
    assert code == 1 and "--setup" not in text, text


def test_the_advice_on_a_date_comes_last(node: Node, tmp_path: pathlib.Path) -> None:
    files = {path: "import os\nos.removed\n" + text if "/tests/" in path else text for path, text in KIOSK.items()}
    _, text = run(node, tmp_path, {**files, **JOB})
    assert 0 < text.find("--setup") < text.find("try --as-of"), text


def test_an_error_at_start_up_shows_only_the_frames_of_the_project(node: Node, tmp_path: pathlib.Path) -> None:
    models = "from django.apps import apps\napps.get_model('absent.Paper')\n"
    code, text = run(node, tmp_path, {**KIOSK, "web/papers/models.py": models})
    assert code == 1 and 'models.py", line 2' in text and "AppRegistryNotReady" in text, text
    assert "in check_models_ready" in text and "in get_model" not in text and "in populate" not in text, text
    shown = subprocess.run([PROGRAM, "logs", text.partition("evaluation ")[2].split()[0], "--node",
                            f"http://{node.address}"], text=True, capture_output=True, env=environment(), timeout=60,
                           check=False)
    assert "in get_model" in shown.stdout, shown
