"""Django projects, as they come from a repository."""
import pathlib
from typing import Dict

import zips
from node import Node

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


def test_static_files_are_collected_where_pages_need_their_manifest(tmp_path: pathlib.Path) -> None:
    files = {**shop("good", 'STATIC_ROOT = BASE_DIR / "collected"'), **shop("bad", "")}
    with Node(tmp_path, is_warm=True) as node:
        rows = node.wait_done(node.submit(zips.of_files(files)))["projects"]
    assert (rows["good"]["passed"], rows["good"]["failed"], rows["good"]["notes"]) == (2, 0, []), rows
    assert (rows["bad"]["passed"], rows["bad"]["failed"]) == (1, 1), rows
    (note,) = rows["bad"]["notes"]
    assert note.startswith("collectstatic: ") and "STATIC_ROOT" in note
