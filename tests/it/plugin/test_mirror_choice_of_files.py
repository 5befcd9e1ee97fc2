"""The plugin's choice of the files and variables that leave the machine, without a node."""

from __future__ import annotations

import os
import random
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace
from typing import Any, Iterable

import pytest

ROOT = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "python"))

from testmesh.plugin import gitignore, sensitive  # noqa: E402
from testmesh.plugin.layout import OUTSIDE, Layout  # noqa: E402
from testmesh.plugin.mirror import files, variables, withheld  # noqa: E402

pytestmark = pytest.mark.harmless


@pytest.fixture(autouse=True)
def plain_git(tmp_path, monkeypatch):
    """Hides the user's settings of git, and any checkout around the temporary folder."""
    monkeypatch.setenv("GIT_CEILING_DIRECTORIES", str(tmp_path.parent))
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", os.devnull)
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path))


def make(folder: Path, names: str, ignored: str = "", is_checkout: bool = True) -> Path:
    """Creates empty files, and links for names like `link>target`. git tracks none of them."""
    for name, _, target in (word.partition(">") for word in f"{names} {ignored}".split()):
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        if target:
            (folder / name).symlink_to(target)
        else:
            (folder / name).touch()
    if ignored:
        (folder / ".gitignore").write_text("".join(f"/{word.partition('>')[0]}\n" for word in ignored.split()))
    if is_checkout:
        subprocess.run(["git", "init", "-q", "--template=", folder], check=True)
    return folder


def lay_out(top: Path, loaded: str = "", path: str = "", include: Iterable[str] = ()) -> Layout:
    """`loaded` has the files and packages that a collection has loaded, and `path` the import path."""
    config: Any = SimpleNamespace(rootpath=top, inipath=None, invocation_params=SimpleNamespace(dir=top),
                                  option=SimpleNamespace(mesh_include=list(include)))
    layout = Layout(config)
    for name in path.split():
        layout.add_folder(Path(os.path.normpath(top / name)))
    paths = {os.path.normpath(top / name) for name in loaded.split()}
    seen: Any = SimpleNamespace(files=set(filter(os.path.isfile, paths)), packages=set(filter(os.path.isdir, paths)))
    files.add_import_path(layout)
    files.add_ignored(layout, seen)
    return layout


def sent(layout: Layout) -> set[str]:
    return {name.replace(OUTSIDE + "/_", "..") for name in layout.files if not name.endswith(".gitignore")}


@pytest.mark.parametrize("name", ["local_settings.py", "a/SECRETS.py", "Settings/dev.py", "myCredentials.so",
                                  "instance/config.py", "api_keys.py", "prod.py", ".ENV.production"])
def test_names_like_settings(name):
    assert sensitive.is_like_settings(name)


@pytest.mark.parametrize("name", ["_version.py", "conftest.py", "product_pb2.py", "conf/locale/de/django.mo",
                                  "__config__.py", "tokenizer.py"])
def test_harmless_names(name):
    assert not sensitive.is_like_settings(name)


def test_ignored_code_is_sent_if_it_is_loaded_or_in_an_imported_package(tmp_path):
    needed = "made.py app/_version.py app/deep/fast.so.1 app/locale/de.mo space/near.py"
    make(tmp_path, "app/__init__.py", f"{needed} other.py app/data.json app/Secrets.py app/.history/old.py "
         "space/far/away.py tools/pyvenv.cfg tools/lib/six.py app/node_modules/gyp.py")
    layout = lay_out(tmp_path, "made.py app space app/Secrets.py tools/lib/six.py")
    assert sent(layout) == {"app/__init__.py", *needed.split()}


def test_no_link_brings_an_ignored_file_along(tmp_path):
    make(tmp_path, "LICENSE", "vault/a.py vault/values")
    top = make(tmp_path / "top", "setup.py app/__init__.py LICENSE>../LICENSE values>../vault/values",
               "app/a.py>../../vault/a.py app/far>../../vault app/b.py>secret.py app/secret.py "
               "app/lib.so.1 app/lib.so>lib.so.1", is_checkout=False)
    layout = lay_out(top, "app app/far app/far/a.py app/a.py app/b.py")
    assert sent(layout) == {"setup.py", "LICENSE", "app/__init__.py", "app/lib.so", "app/lib.so.1"}
    assert [note.split()[2] for note in layout.details] == ["LICENSE"]


def test_a_store_of_secrets_is_sent_only_if_git_tracks_it(tmp_path):
    make(tmp_path, ".env .env.test .env.example settings.py a/credentials.json __pycache__/prod.pyc .prod.py.swp "
         "venv/pyvenv.cfg venv/direct_url.json")
    subprocess.run(["git", "-C", tmp_path, "add", ".env.test"], check=True)
    assert sent(lay_out(tmp_path)) == {".env.test", ".env.example", "settings.py"}


@pytest.mark.parametrize("is_checkout", [True, False])
def test_private_keys_and_state_files_are_withheld(tmp_path, is_checkout):
    secret = "tls/site.key site.pem a.p12 cloud.tfstate cloud.tfstate.backup .terraform/state deploy account.json"
    make(tmp_path, secret + " id_rsa.pub main.tf LICENSE keys.py pyvenv.cfg bin/activate", is_checkout=is_checkout)
    for name in ("deploy", "account.json", "keys.py"):
        (tmp_path / name).write_text("-----BEGIN MADE UP PRIVATE KEY-----")
    layout = lay_out(tmp_path)
    assert sent(layout) == {"id_rsa.pub", "main.tf", "LICENSE", "keys.py"} and layout.withheld == set(secret.split())


def test_gitignore_counts_without_a_checkout_and_without_git(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", "")
    make(tmp_path, "", "top/above outside", is_checkout=False)
    top = make(tmp_path / "top", "settings.py .env a/b/kept link>../outside node_modules/a.js .DS_Store",
               "dump.sql data/rows a/b/left", is_checkout=False)
    make(top / "a", "", "below", is_checkout=False)
    assert sent(lay_out(top)) == {"settings.py", "a/b/kept"}


def test_random_patterns_mean_the_same_as_in_git(tmp_path):
    chance = random.Random(1)
    pieces = [*"aab**//?. #![\\", "/**/", "/**", "[ab]", "[!a]", "[a-c]", "[]a]", "[[:digit:]]", "\\ ", "\\!"]
    names = [f"{n}/{folder}{name}" for n in range(100) for folder in ("", "a/", "a/a/", "ab/")
             for name in ("b", "a.b", "1", "a ", "!a")]
    for name in names:
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).touch()
    make(tmp_path, "")
    for _ in range(10 if os.environ.get("TESTMESH_FULL") else 1):
        for folder in (f"{n}/{below}" for n in range(100) for below in ("", "a")):
            lines = [chance.choice(["", "", "!", "**/"]) + "".join(chance.choices(pieces, k=chance.randint(1, 3)))
                     for _ in range(4)]
            text = chance.choice(["", "\ufeff"]) + chance.choice(["\n", "\r\n"]).join(lines)
            (tmp_path / folder / ".gitignore").write_text(text)
        theirs = subprocess.check_output(["git", "-C", tmp_path, "ls-files", "-zoi", "--exclude-standard"], text=True)
        assert set(filter(gitignore.Rules(tmp_path).ignores, names)) == set(theirs.split("\0")).intersection(names)


def test_folders_of_the_import_path(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(make(tmp_path / "home", "setup.cfg mine.py diary.txt unused.py .env")))
    make(tmp_path / "git", "a.py data.txt .env", "made.py rows.csv")
    make(tmp_path / "copy", "setup.py src/b.py src/data.txt src/.env", "src/rows.csv", is_checkout=False)
    make(tmp_path / "loose", "c/__init__.py c/late.py c/rows.csv unused.py .env", is_checkout=False)
    make(tmp_path / "outer", "single.py", "build/setup.py build/d.py build/rows.csv")
    top = make(tmp_path / "top", "e.py", "vendor/f.py vendor/rows.csv secrets/g.py")
    loaded = "../home/mine.py ../git/made.py ../outer/build/d.py vendor/f.py"
    layout = lay_out(top, loaded + " ../loose/c secrets/g.py",
                     ".. ../home ../git ../copy/src ../loose ../outer/build ../outer/single.py vendor secrets")
    assert sent(layout) == {*loaded.split(), "e.py", "../git/a.py", "../git/data.txt", "../copy/src/b.py",
                            "../copy/src/data.txt", "../loose/c/__init__.py", "../loose/c/late.py",
                            "../outer/single.py", "../top/vendor/f.py"}
    assert OUTSIDE + "/_/loose/c/rows.csv" in files.list_withheld(layout, set())


def test_a_hook_of_git_does_not_hide_the_rules_of_a_sibling(tmp_path, monkeypatch):
    make(tmp_path / "lib", "src/a.py", "src/rows.csv")
    top = make(tmp_path / "top", "b.py")
    monkeypatch.setenv("GIT_DIR", str(top / ".git"))
    assert sent(lay_out(top, path="../lib/src")) == {"b.py", "../lib/src/a.py"}


@pytest.mark.parametrize(("pattern", "names"), [
    ("data", "data/a.txt data/deep/b.txt"), ("./data/**", "data/a.txt data/deep/b.txt"), ("*/*.txt", "data/a.txt"),
    ("data/.env", "data/.env"), ("data/link/", "data/link/c.txt"), ("../lib/*", "../lib/c.txt"), ("absent", "")])
def test_include(tmp_path, pattern, names):
    make(tmp_path, "lib/c.txt", is_checkout=False)
    top = make(tmp_path / "top[1]", "a.py", "data/a.txt data/deep/b.txt data/.env data/secrets.txt data/link>../../lib")
    layout = lay_out(top, include=[pattern])
    assert sent(layout) == {"a.py", *names.split()}
    assert bool(layout.notes) == (not names)


def test_withheld_names_have_no_caches_environments_or_reports(tmp_path):
    make(tmp_path, "app/a.py", ".env app/rows.csv node_modules/a/b.js app/__pycache__/a.pyc .coverage.host.1 "
         ".pytest_cache/v tools/pyvenv.cfg out/junit.xml build/report.html build/program")
    outputs = {tmp_path / "out/junit.xml", tmp_path / "build/report.html"}
    assert files.list_withheld(lay_out(tmp_path), outputs) == [".env", "app/rows.csv", "build/", "node_modules/"]


def test_crowded_folders_are_shortened_first():
    names = [".env", "app/a", "app/b", *(f"logs/{day}" for day in range(9)), *(f"x/{day}/y/z" for day in range(9))]
    assert withheld.shorten(names[:12], 4) == [".env", "app/a", "app/b", "logs/"]
    assert withheld.shorten(names, 4) == [".env", "app/", "logs/", "x/"]
    assert withheld.shorten(names, 3) == ["./"]


def test_forwarded_variables():
    environ = {"TZ": "EST5", "LC_TIME": "C", "LC_TOKEN": "x", "LANG": "secret", "HOME": "/", "KEY": "x"}
    assert variables.forwarded(environ, ["LANG"]) == {"TZ": "EST5", "LC_TIME": "C"}
    assert variables.withheld(environ, ["TZ", "LC_TIME", "LANG"]) == ["KEY", "LC_TOKEN"]


def test_the_zone_of_the_system(tmp_path, monkeypatch):
    make(tmp_path, "zoneinfo/Asia/Tokyo linked>./zoneinfo/Asia/Tokyo copied", is_checkout=False)
    for name, value in (("linked", "Asia/Tokyo"), ("copied", f":{tmp_path}/copied")):
        monkeypatch.setattr(variables, "SYSTEM_ZONE", str(tmp_path / name))
        assert variables.forwarded({}, []) == {"TZ": value}
    assert list(map(variables.format_offset, (19800, -12600, 0))) == ["<+0530>-5:30", "<-0330>+3:30", "UTC"]
    assert variables.read_zone(__file__) is None
