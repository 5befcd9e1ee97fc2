"""The client sends the files of one project that git would add, without secrets, and all files of a class."""
from __future__ import annotations

import io
import json
import os
import random
import shutil
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest
from node import PROGRAM, ROOT, Node
from plugin_runs import write

sys.path.insert(0, f"{ROOT}/python")
from testmesh.plugin.unignored import Selection  # noqa: E402

pytestmark = pytest.mark.ci

KEY = "-----BEGIN OPENSSH PRIVATE KEY-----\n"
TEST = {"test_a.py": "def test_a(): pass\n"}
KEPT = {**TEST, ".gitignore": ".env\n*.csv\n/backups/\n/instance/config.py\n", ".env.example": "", "keys.py": KEY,
        "data/.gitignore": "!keep.csv\n", "data/keep.csv": ""}
SECRETS = {".env": "", "infra/Cloud.TFSTATE": "", "deploy_key": KEY, ".aws/config": ""}
IGNORED = {"data/a.csv": "", "backups/a/all.sql": "", "backups/b.sql": "", "instance/config.py": ""}
ALL = KEPT | SECRETS | IGNORED
COMMIT = "git init -q && git add . && git commit -qm first"


@pytest.fixture(autouse=True)
def plain_git(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write(tmp_path, {".gitconfig": "[user]\nname = A\nemail = a@example.org\n[protocol.file]\nallow = always\n"})
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv("XDG_CONFIG_HOME", raising=False)


def shell(folder: Path, command: str) -> str:
    return subprocess.run(command, shell=True, cwd=folder, check=True, capture_output=True, text=True).stdout


def send(node: Node, *words: str | Path) -> tuple[set[str], str]:
    """Returns the files that the node has got, each below the name of its project, and what the client has said."""
    done = subprocess.run([PROGRAM, *words, "--json", "--node", str(node.address)], capture_output=True,
                          text=True, check=False)
    assert done.stdout, done.stderr
    archive = zipfile.ZipFile(io.BytesIO(node.get(f"/evaluation/{json.loads(done.stdout)['id']}/sources.zip").body))
    return {name.partition("/")[2] for name in archive.namelist() if not name.endswith("/")}, done.stderr


def below(folder: str, files: dict[str, str]) -> dict[str, str]:
    return {f"{folder}/{name}": text for name, text in files.items()}


def inspect(folder: Path, *words: str) -> str:
    done = subprocess.run([PROGRAM, "inspect", folder, *words], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done
    return done.stderr


def unsent(folder: Path, *words: str) -> set[str]:
    names = inspect(folder, "--all", *words).partition("): ")[2].rpartition("; --include")[0]
    return set(names.split(", ")) - {""}


@pytest.mark.parametrize("command", ["true", "git init -q", COMMIT])
def test_ignored_files_and_secrets_stay_and_are_named(node: Node, tmp_path: Path, command: str) -> None:
    shell(write(tmp_path / "shop", KEPT), command)
    folder = write(tmp_path / "shop", ALL)
    line = ("testmesh: not sent (ignored or secret): .aws/, .env, backups/, deploy_key, infra/, instance/, data/a.csv; "
            "--include NAME sends one\n")
    assert send(node, "run", folder) == (set(below("shop", KEPT)), line)
    assert inspect(folder) == line and set(Selection(folder).files) == set(KEPT)


def test_include(node: Node, tmp_path: Path) -> None:
    words = [f"--include={pattern}" for pattern in ("./.env", "infra/", "backups/*/all.sql", "*/*.csv")]
    sent, said = send(node, "run", write(tmp_path / "shop", ALL), *words)
    assert sent - set(below("shop", KEPT)) == {
        "shop/.env", "shop/infra/Cloud.TFSTATE", "shop/backups/a/all.sql", "shop/data/a.csv"}
    assert ": .aws/, deploy_key, instance/, backups/b.sql;" in said


@pytest.mark.parametrize("command", [
    "true", "git update-index --split-index", "git config extensions.worktreeConfig true",
    "mv ../shop ../main && git -C ../main worktree add -q ../shop",
    pytest.param("chown -R 65534 .", marks=pytest.mark.skipif(os.geteuid() != 0, reason="needs root"))])
def test_tracked_files_are_sent_in_any_checkout(tmp_path: Path, command: str) -> None:
    folder = write(tmp_path / "shop", {**KEPT, "server.pem": KEY, "backups/seed.sql": ""})
    write(tmp_path, {".config/git/ignore": "global\n"})
    shell(folder, f"git init -q && git add -f . && {COMMIT} && mkdir -p .git/info && echo own >.git/info/exclude")
    shell(folder, command)
    write(folder, {"backups/all.sql": "", "own": "", "global": "", "new": ""})
    assert unsent(folder) == {"backups/all.sql", "own", "global"}


def test_submodules_and_nested_repositories_have_their_own_rules(tmp_path: Path) -> None:
    inner = {".gitignore": "*.log\n", "a.csv": "", "test.pem": ""}
    shell(write(tmp_path / "lib", inner), COMMIT)
    folder = write(tmp_path / "shop", KEPT)
    shell(folder, f"{COMMIT} && git submodule -q add ../lib && git clone -q ../lib nested && "
                  "git clone -q ../lib backups && touch lib/a.log nested/a.log a.log")
    assert unsent(folder) == {"lib/a.log", "nested/a.log", "nested/test.pem", "backups/"}
    assert "backups/test.pem" in unsent(folder, "--include=backups/a.csv")


@pytest.mark.parametrize("command", ["true", "git init -q"])
@pytest.mark.parametrize(("patterns", "names"), [
    ("*.log\n/work/shop/b\n", {"a.log", "b"}), ("work/\n", set()), ("work/shop/*\n", set()), ("*\n!*/\n", set())])
def test_rules_above_apply_unless_they_ignore_the_whole_folder(tmp_path: Path, command: str, patterns: str,
                                                               names: set[str]) -> None:
    shell(write(tmp_path / "outer", {".gitignore": patterns}), command)
    folder = write(tmp_path / "outer/work/shop", {**KEPT, "a.log": "", "b": "", "c.csv": ""})
    assert unsent(folder) == {"c.csv", *names}


def test_random_patterns_mean_the_same_as_in_git(tmp_path: Path) -> None:
    chance = random.Random(1)
    pieces = [*"aab**//?. #!", "/**/", "/**", "[ab]", "[!a]", "[a-c]", "[]a]", "[[:digit:]]", "\\ ", "\\!"]
    names = [f"{n}/{folder}{name}" for n in range(150) for folder in ("", "a/", "a/a/", "ab/")
             for name in ("b", "a.b", "1", "a ", "!a")]
    top = write(tmp_path / "shop", TEST | dict.fromkeys(names, ""))
    for folder in (f"{n}/{inner}" for n in range(150) for inner in ("", "a")):
        lines = [chance.choice(["", "", "!", "**/"]) + "".join(chance.choices(pieces, k=chance.randint(1, 3)))
                 for _ in range(4)]
        (top / folder / ".gitignore").write_text(chance.choice(["", "\ufeff"])
                                                 + chance.choice(["\n", "\r\n"]).join(lines))
    left = unsent(top)
    folders = tuple(name for name in left if name.endswith("/"))
    theirs = shell(top, "git init -q && git ls-files -z --cached --others --exclude-standard").split("\0")
    assert {name for name in names if name not in left and not name.startswith(folders)} == set(names) & set(theirs)


def test_the_line_stays_short(tmp_path: Path) -> None:
    files = {f"data/{n:03}.csv": "" for n in range(300)} | {"z.csv": "", ".venv/pyvenv.cfg": "", "node_modules/a": ""}
    line = inspect(write(tmp_path / "shop", KEPT | files))
    assert ": z.csv, data/000.csv," in line and " and 295 more;" in line and len(line) < 170


def test_folders_without_sent_files_arrive_empty(node: Node, tmp_path: Path) -> None:
    test = ("import os\ndef test_a():\n    assert not any(map(os.listdir, ['tmp', 'logs', 'out']))\n"
            "    assert not os.path.exists('a.egg-info')\n")
    folder = write(tmp_path / "shop", {".gitignore": "tmp/\nout/\n*.log\n*.egg-info\n", "test_a.py": test,
                                       "logs/a.log": "", "out/a": "", "a.egg-info/PKG-INFO": ""})
    (folder / "tmp").mkdir()
    subprocess.run([PROGRAM, "run", folder, "--node", str(node.address)], check=True)


def test_the_version_module_of_a_sent_package_is_sent(tmp_path: Path) -> None:
    names = ["pkg/__init__.py", "pkg/_version.py", "pkg/db_version.py", "build/pkg/_version.py"]
    folder = write(tmp_path / "shop", {**TEST, ".gitignore": "*version.py\nbuild\n", **dict.fromkeys(names, "")})
    assert unsent(folder) == {"pkg/db_version.py", "build/"}


@pytest.mark.parametrize("command", ["true", "git init -q", "git init -q && git add test_a.py"])
def test_modules_that_sound_secret_are_code_where_git_tracks_nothing(tmp_path: Path, command: str) -> None:
    code = {"secret.py", "auth/credentials.py", "auth/secrets.py", "credentials/__init__.py"}
    private = {"secrets.py", "auth/local_settings.py", "auth/secret.py", "auth/.env.py", "credentials/a.json"}
    folder = write(tmp_path / "shop", {**TEST, **dict.fromkeys(code | private, ""), "auth/__init__.py": "",
                                       ".gitignore": "auth/secret.py\n", "credential.py": KEY})
    shell(folder, command)
    if "add" in command:
        private = {name.partition("/")[0] + "/" if name.startswith("credentials/") else name for name in private | code}
    assert unsent(folder) == private | {"credential.py"}


def test_folders_that_are_one_project(node: Node, tmp_path: Path) -> None:
    top = write(tmp_path / "shop", {".gitignore": "*.csv\n", "src/a.py": "", "src/a.csv": "", **below("tests", TEST)})
    sent, said = send(node, "run", top / "src", top / "tests")
    assert len(sent) == 2 and ": a.csv;" in said
    shutil.copytree(top / "tests", top / "two")
    (top / "tests").rename(top / "one")
    (top / "src").rename(top / "three")
    assert (unsent(top), unsent(top, "--layout=one")) == (set(), {"three/a.csv"})


@pytest.mark.parametrize("patterns", ["", "*\n", "/bob/\n", "/*/\n"])
@pytest.mark.parametrize("command", ["true", "git init -q"])
def test_a_class_loses_no_file(node: Node, tmp_path: Path, patterns: str, command: str) -> None:
    students = below("ana", ALL) | below("bob", ALL)
    folder = write(tmp_path / "class", {**students, ".gitignore": patterns, "grade.py": "", ".env": ""})
    shell(folder, command + " && git init -q ana")
    sent, said = send(node, "run", folder)
    assert sent == set(students) and ": .env;" in said


@pytest.mark.parametrize("names", [("ana.zip", "bob.zip"), ("Ana Silva_41234_assignsubmission_file/a.zip",
                                                            "Bob Sousa_41235_assignsubmission_file/a.zip")])
def test_a_class_loses_no_ignored_archive(tmp_path: Path, names: tuple[str, ...]) -> None:
    folder = write(tmp_path / "class", {".gitignore": "*.zip\n", **dict.fromkeys(names, "")})
    for name in names:
        with zipfile.ZipFile(folder / name, "w") as archive:
            archive.writestr("test_a.py", TEST["test_a.py"])
    assert not unsent(folder)


def test_a_large_ignored_archive_beside_the_code_stays(tmp_path: Path) -> None:
    folder = write(tmp_path / "shop", {".gitignore": "*.zip\n", **below("code", TEST), "data/a.zip": "x" * (5 << 20)})
    assert unsent(folder) == {"data/"}


def test_several_projects_of_a_checkout_keep_only_their_secrets(tmp_path: Path) -> None:
    shell(write(tmp_path / "all", below("shop", KEPT) | below("bank", KEPT)), COMMIT)
    folder = write(tmp_path / "all", {"shop/.env": "", "shop/a.csv": ""})
    assert (unsent(folder), unsent(folder, "--layout=class")) == ({"shop/.env"}, set())


@pytest.mark.parametrize("patterns", ["", "/bob/\n", "/*/\n"])
def test_untracked_projects_of_a_checkout_keep_only_their_secrets(tmp_path: Path, patterns: str) -> None:
    shell(write(tmp_path / "all", {".gitignore": patterns}), COMMIT)
    folder = write(tmp_path / "all", below("ana", KEPT | IGNORED) | below("bob", KEPT | IGNORED) | {
        "ana/.env": "", "bob/.env": "", "credentials.json": "", "deploy_key": KEY})
    shell(folder / "ana", "git init -q && git add -f .")
    assert unsent(folder) == {"ana/.env", "bob/.env", "credentials.json", "deploy_key"}


def test_tracked_archives_bring_no_secret_along(tmp_path: Path) -> None:
    folder = write(tmp_path / "all", {"credentials.json": "", "deploy_key": KEY})
    for name in ("a.zip", "b.zip"):
        with zipfile.ZipFile(folder / name, "w") as archive:
            archive.writestr("test_a.py", TEST["test_a.py"])
    shell(folder, "git init -q && git add *.zip")
    assert unsent(folder) == {"credentials.json", "deploy_key"}


@pytest.mark.parametrize("kind", ["suite", "tests", "several"])
def test_a_rerun_has_the_rule_of_its_evaluation(node: Node, tmp_path: Path, kind: str) -> None:
    folder = write(tmp_path / "shop", KEPT)
    words = {"suite": [], "tests": ["--tests", write(tmp_path / "tests", {"test_given.py": "def test(): pass\n"})],
             "several": [write(tmp_path / "bank", TEST)]}[kind]
    send(node, "run", folder, *words, "--name", f"rerun of {kind}")
    sent, _ = send(node, "rerun", f"rerun of {kind}", "--changed", write(folder, ALL), "--include", ".env")
    assert sent & set(below("shop", ALL)) == set(below("shop", KEPT | {".env": ""} if kind == "suite" else ALL))
