"""The description of a Django project: the folder of its manage.py."""
from __future__ import annotations

from pathlib import Path

import pytest
from describing import describe
from plugin_runs import write

pytestmark = pytest.mark.harmless

FLAGS = "3.11 --as-author"
INI = "[pytest]\nDJANGO_SETTINGS_MODULE = kiosk.settings\n"
FILES = {"pytest.ini": INI, "requirements.txt": "Django\n", "web/kiosk/settings.py": "",
         "web/test_a.py": "def test_it(): pass\n",
         "web/manage.py": 'os.environ.setdefault("DJANGO_SETTINGS_MODULE", "kiosk.settings")\n'}
OTHER_MODES = [FLAGS + " --given", FLAGS.replace("--as-author", "")]


@pytest.mark.parametrize("more, flags, paths", [
    ({}, FLAGS, ["web"]), ({"pytest.ini": "[pytest]\n"}, FLAGS, ["web"]), ({"demo/manage.py": ""}, FLAGS, ["web"]),
    ({"pytest.ini": INI + "addopts = --ds=ci\n", "a/b/manage.py": "", "a/b/ci.py": ""}, FLAGS, ["a/b"]),
    ({"kiosk/settings.py": ""}, FLAGS, []), ({"pytest.ini": INI + "django_find_project = false\n"}, FLAGS, []),
    ({"pytest.ini": INI + "pythonpath = lib\n", "lib/kiosk/settings.py": ""}, FLAGS, []),
    *(({}, flags, []) for flags in OTHER_MODES)])
def test_the_folder_of_manage_py_is_imported_if_the_settings_need_it(tmp_path: Path, more: dict[str, str], flags: str,
                                                                     paths: list[str]) -> None:
    write(tmp_path, {**FILES, **more})
    assert (describe(str(tmp_path), flags.split())["run"] or {}).get("paths", []) == paths
