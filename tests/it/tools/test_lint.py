"""What ./boot.sh lint says of files that are new in a repository, and that it leaves the others alone."""
import os
import pathlib
import shutil
import subprocess
import sys
from typing import List, Tuple

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[3]
UGLY = "int f( int a ){return a;}\n"
NEW = {
    "ugly.c": UGLY,
    "part.h": "static inline int half(int *a) { return *a - *a; }\n",
    "wrong.c": '#include "part.h"\n\nint g(int a)\n{\n    int *none = 0;\n    return a ? half(&a) : *none;\n}\n',
    "copy.c": "#include <stdio.h>\n\nint h(char *to)\n{\n"
              "    sprintf(to, \"a\");\n    return snprintf(to, 1, \"a\");\n}\n",
    "old_style.c": "#include <stdbool.h>\n",
    "bare.py": "def f(a):\n    return a\n",
    "tests/test_unused.py": "import os\n\n\ndef test_a(a):\n    pass\n",
}
FOUND = [("ugly.c", "1", "-Wclang-format-violations"), ("tests/test_unused.py", "1", "F401"),
         ("bare.py", "1", "no-untyped-def"), ("part.h", "1", "misc-redundant-expression"),
         ("copy.c", "5", "unbounded"), ("copy.c", "6", "unbounded"),
         ("wrong.c", "6", "clang-analyzer-core.NullDereference"), ("old_style.c", "1", "restrict-system-includes")]

pytestmark = [pytest.mark.ci,
              pytest.mark.skipif(shutil.which("clang-tidy-22") is None, reason="./boot.sh lint installs clang-tidy-22")]


def git(root: pathlib.Path, *words: str) -> str:
    who = ["-c", "user.name=a", "-c", "user.email=a@example.org", "-c", "commit.gpgsign=false"]
    return subprocess.run(["git", "-C", str(root), *who, *words], check=True, stdout=subprocess.PIPE, text=True).stdout


@pytest.fixture
def released(tmp_path: pathlib.Path) -> Tuple[pathlib.Path, str]:
    """A repository with old files that nobody formatted, and its commit."""
    for name in (".clang-format", ".clang-tidy", ".mypy.ini", ".prettierrc.json", ".ruff.toml", "eslint.config.cjs"):
        shutil.copy(ROOT / name, tmp_path)
    (tmp_path / "old.c").write_text(UGLY)
    (tmp_path / "moved.c").write_text(UGLY * 5)
    git(tmp_path, "init", "-q")
    git(tmp_path, "add", ".")
    git(tmp_path, "commit", "-q", "-m", "Release")
    return tmp_path, git(tmp_path, "rev-parse", "HEAD").strip()


def lint(root: pathlib.Path, since: str, *words: str) -> Tuple[int, List[str]]:
    done = subprocess.run([sys.executable, str(ROOT / "tests" / "lint.py"), "--root", str(root), "--since", since,
                           "--debug", str(root), *words], stdout=subprocess.PIPE, text=True, check=False, timeout=300)
    return done.returncode, done.stdout.splitlines()


def test_new_files_are_held_to_the_rules(released: Tuple[pathlib.Path, str]) -> None:
    root, since = released
    git(root, "mv", "moved.c", "here.c")
    (root / "old.c").write_text(UGLY + UGLY)
    git(root, "commit", "-q", "-a", "-m", "Move")
    assert lint(root, since) == (0, ["lint: 0 findings in 0 new files"])
    os.mkdir(root / "tests")
    for name, text in NEW.items():
        (root / name).write_text(text)
    git(root, "add", "ugly.c")
    git(root, "commit", "-q", "-m", "Add one; the others are not known to git yet")
    code, said = lint(root, since)
    assert code == 1 and said[-1].endswith("in 7 new files")
    for file, line, rule in FOUND:
        assert [text for text in said if text.startswith(f"{file}:{line}:") and rule in text], (file, said)
    assert not [text for text in said if text.startswith(("old.c", "here.c"))]


def test_clang_tidy_reads_changed_sources_and_those_of_changed_headers(released: Tuple[pathlib.Path, str]) -> None:
    def reported(*words: str) -> set[str]:
        return {line.partition(":")[0] for line in lint(root, since, *words)[1] if "NullDereference" in line}

    root, since = released
    wrong = NEW["wrong.c"].replace("half(&a)", "a")
    (root / "sub").mkdir()
    for name, text in {"same.c": wrong, "edited.c": wrong, "sub/user.c": wrong.replace("part.h", "outer.h"),
                       "part.h": "", "sub/outer.h": '#include "../inner.h"\n', "inner.h": ""}.items():
        (root / name).write_text(text)
    git(root, "add", ".")
    git(root, "commit", "-q", "-m", "Tidied")
    for name in "edited.c", "inner.h":
        with (root / name).open("a") as file:
            file.write("/* more */\n")
    assert reported("--tidied", "HEAD") == {"edited.c", "sub/user.c"}
    assert reported("--tidied", "HEAD", "--full") == {"edited.c", "sub/user.c", "same.c"}
    with (root / ".clang-tidy").open("a") as file:
        file.write("# more\n")
    assert "same.c" in reported("--tidied", "HEAD")


def test_a_listed_move_keeps_a_rewritten_file_old(released: Tuple[pathlib.Path, str]) -> None:
    root, since = released
    git(root, "mv", "moved.c", "here.c")
    (root / "here.c").write_text("int g( void ){return 2;}\n")
    os.mkdir(root / "tests")
    (root / "tests/moved.txt").write_text("never.c here.c\n")
    assert lint(root, since)[0] == 1
    (root / "tests/moved.txt").write_text("# old, new\nmoved.c here.c\n")
    assert lint(root, since) == (0, ["lint: 0 findings in 1 new files"])


@pytest.mark.skipif(shutil.which("npm") is None, reason="npm is not here: ./boot.sh lint")
def test_a_finding_in_javascript_fails_the_lint(released: Tuple[pathlib.Path, str]) -> None:
    root, since = released
    os.mkdir(root / "web")
    (root / "web/good.js").write_text("export const title = document.body?.title ?? (await fetch('/'));\n")
    (root / "web/wrong.js").write_text("export const a = 1;\nexport const b = documnet.title;\n")
    (root / "web/long.js").write_text("//" + " word" * 24 + "\n")
    (root / "web/ugly.css").write_text("a{color:red}\n")
    code, said = lint(root, since)
    assert code == 1 and said[-1] == "lint: 3 findings in 4 new files", said
    for place, rule in (("wrong.js:2:", "no-undef"), ("long.js:1:", "max-len"), ("ugly.css:1:", "not formatted")):
        assert [text for text in said if text.startswith("web/" + place) and rule in text], said


def test_a_shallow_clone_says_why_nothing_is_checked(released: Tuple[pathlib.Path, str],
                                                     tmp_path_factory: pytest.TempPathFactory) -> None:
    root, since = released
    (root / "ugly.c").write_text(UGLY)
    git(root, "add", ".")
    git(root, "commit", "-q", "-m", "More")
    clone = tmp_path_factory.mktemp("shallow") / "clone"
    git(root, "clone", "-q", "--depth", "1", root.as_uri(), str(clone))
    code, said = lint(clone, since)
    assert code == 0 and said[0].startswith(f"lint: skipped: the history up to {since[:7]} is not here: ")
