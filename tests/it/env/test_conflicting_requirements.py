"""Which lines of a list go together, when an installer that cannot take them all is asked."""
import json
import os
import pathlib
import runpy
import subprocess
import sys
from typing import Callable, Dict, List, Set

import pytest
from describing import describe
from plugin_runs import write

SIFT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../runner/env", "sift.py")

# Fails when the lists have a whole group of FORBIDDEN, and says what a resolver would.
INSTALLER = r'''
import json, re, sys
forbidden, named, folder = json.loads(sys.argv[1]), sys.argv[2] == "named", sys.argv[3]
open(folder + "/../asks", "a").write("x")
lines = [line for name in ("requirements", "constraints")
         for line in open("%s/%s.txt" % (folder, name)).read().splitlines()]
for group in forbidden:
    if all(any(re.fullmatch(part, line) for line in lines) for part in group):
        sys.exit("error: No solution found\n  cause: Because %s do not go together, we can conclude that." % (
            " and ".join(group) if named else "some of it"))
print(" ".join(sorted(lines)))
'''
Run = Callable[..., Dict[str, object]]

CURE = "; another Python may have a wheel (--python)"


@pytest.fixture
def sift(tmp_path: pathlib.Path) -> Run:
    def run(requirements: str, forbidden: List[List[str]], words: str = "named", constraints: str = "",
            failed: str = "", index_errors: str = "", fixed: str = "", declared: str = "") -> Dict[str, object]:
        for folder in ("in", "temp"):
            (tmp_path / folder).mkdir(exist_ok=True)
        for name, text in (("requirements", requirements), ("constraints", constraints), ("failed", failed),
                           ("index-errors", index_errors), ("fixed", fixed), ("declared", declared)):
            (tmp_path / "in" / (name + ".txt")).write_text(text)
        temp = str(tmp_path / "temp")
        done = subprocess.run([sys.executable, "-I", "-S", SIFT, str(tmp_path / "in"), temp, sys.executable, "-c",
                               INSTALLER, json.dumps(forbidden), words, temp], stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, check=False)
        return json.loads(done.stdout) if done.returncode == 0 else {"failed": done.stderr.decode()}
    return run


def kept(found: Dict[str, object]) -> Set[str]:
    return set(str(found["requirements"]).split())


@pytest.mark.parametrize("words", ["named", "unnamed"])
def test_what_is_not_there_is_left_out(sift: Run, tmp_path: pathlib.Path, words: str) -> None:
    names = ["p%d" % number for number in range(60)]
    found = sift("\n".join([*names, "gone==1", "older==1"]), [["gone.*"], ["older==1"]], words)
    assert kept(found) == {*names, "older"}
    assert found["left_out"] == [
        "gone==1 is left out: " +
        ("gone.* do not go together" if words == "named" else "some of it do not go together"),
        "older==1 is taken in another version: " +
        ("older==1 do not go together" if words == "named" else "some of it do not go together")]
    assert len((tmp_path / "asks").read_text()) < (10 if words == "named" else 40)


def test_an_unpinned_line_returns_when_the_line_that_it_conflicted_with_is_dropped(sift: Run) -> None:
    """The second error names only d, as that of a failed build does."""
    assert kept(sift("a\nd==3\n", [["d==3", "a"], ["d", "[^d]"], ["a"], ["d==3"]])) == {"d"}


def test_a_students_pins_stay_in_their_order_whichever_the_error_names(sift: Run) -> None:
    found = sift("x\n", [["b==1", ".==2"]], constraints="b==1\na==2\n", fixed="x\n")
    assert found["constraints"] == "b==1\n"


@pytest.mark.parametrize("words", ["named", "unnamed"])
def test_the_first_of_two_that_do_not_go_together_stays(sift: Run, words: str) -> None:
    found = sift("x\na==1\nb==1\nc\n", [["a==1", "b==1"]], words)
    assert kept(found) == {"x", "a==1", "b", "c"}
    assert [line.split(":")[0] for line in found["left_out"]] == ["b==1 is taken in another version"]  # type: ignore


def test_a_locked_version_goes_before_the_package(sift: Run) -> None:
    found = sift("a\nb\n", [["a==1"]], constraints="a==1\nb==2\n")
    assert kept(found) == {"a", "b"} and found["constraints"] == "b==2\n"
    assert len(found["left_out"]) == 1  # type: ignore[arg-type]


def test_what_fails_to_build_is_asked_for_as_a_wheel(sift: Run) -> None:
    found = sift("a-b==1\nc\n", [["--only-binary a-b", "a-b.*"]],
                 failed="error: Failed to build `a_b==1`\n cause: no compiler")
    assert found["no_build"] == ["a-b"] and kept(found) == {"c"}
    assert str(found["left_out"]).endswith(f"and cannot be built here{CURE}']")


def test_a_locked_version_that_fails_to_build_is_released(sift: Run) -> None:
    found = sift("a\n", [], constraints="b==1\nc==2\n", failed="error: Failed to build `b==1`")
    assert kept(found) == {"a"} and found["constraints"] == "c==2\n"
    assert str(found["left_out"]).startswith("['b==1 is taken in another version")


def quoted_by_pip(title: str, *lines: str) -> str:
    return "  × %s did not run successfully.\n  │ exit code: 1\n  ╰─> [2 lines of output]\n" % title + \
        "".join("      %s\n" % line for line in [*lines, "[end of output]"])


def test_each_failed_build_has_the_reason_of_its_script(sift: Run) -> None:
    words = quoted_by_pip("Building wheel for a (setup.py)", "a.c:1: error: no b.h", "error: command 'cc' failed") + \
        quoted_by_pip("Building wheel for b_c (setup.py)", "Failed to build d", "no model") + \
        "  ERROR: Failed building wheel for a\n  ERROR: Failed building wheel for b_c\n"
    found = sift("a\nb-c\nd\n", [["a"], ["b-c"]], failed=words)
    assert found["no_build"] == ["a", "b-c"]
    assert found["left_out"] == ["a is left out: a cannot be built here: a.c:1: error: no b.h" + CURE,
                                 "b-c is left out: b-c cannot be built here: no model" + CURE]


def test_a_script_that_gives_pip_no_metadata_has_its_reason_too(sift: Run) -> None:
    words = quoted_by_pip("python setup.py egg_info", "no model") + \
        "Collecting a (from -r /in/requirements.txt (line 1))\n" \
        "  Preparing metadata (setup.py): finished with status 'error'\n"
    assert sift("a\ngone\n", [["gone"]], failed=words)["left_out"] == [
        "a is left out: it or a package that it needs cannot be built here: no model" + CURE,
        "gone is left out: gone do not go together"]


@pytest.mark.parametrize("fetched", ["  Downloading http://x.test/a_b-1.0.tar.gz (1 kB)", "Processing /w/a_b-1.0.zip"])
def test_pip_takes_an_older_wheel_after_failed_metadata(sift: Run, fetched: str) -> None:
    words = quoted_by_pip("python setup.py egg_info", "no model") + "  Downloading c-1.tar.gz\n" + fetched + \
        "\n  Preparing metadata (setup.py): finished with status 'error'\n"
    found = sift("a-b==0.9\nc\n", [], failed=words)
    assert (found["no_build"], found["left_out"]) == (["a-b"], [])
    assert found["older"] == ["a-b 0.9 is used, because a newer release cannot be built here: no model" + CURE]


INSTALLABLE = "Failed to build installable wheels for some pyproject.toml based projects"
SUMMARIES = {
    "22.3": "ERROR: Could not build wheels for a_b, c, which is required to install pyproject.toml-based projects\n",
    "24.2": f"ERROR: ERROR: {INSTALLABLE} (a_b, c)\n",
    "26.3": f"error: failed-wheel-build-for-install\n\n× {INSTALLABLE}\n╰─> a_b, c\n"}


@pytest.mark.parametrize("pip", SUMMARIES)
def test_pips_summary_of_failed_builds_adds_no_package(sift: Run, pip: str) -> None:
    words = "".join(quoted_by_pip(f"Building wheel for {name} (pyproject.toml)", "no " + name) +
                    f"  ERROR: Failed building wheel for {name}\n" for name in ("a_b", "c"))
    found = sift("a-b==1\nc==2\n", [], failed=words + SUMMARIES[pip] + "Failed to build a_b c\n")
    assert (found["no_build"], found["left_out"]) == (["a-b", "c"], [])
    assert found["older"] == ["a-b 1 is used, because a newer release cannot be built here: no a_b" + CURE,
                              "c 2 is used, because a newer release cannot be built here: no c" + CURE]


NO_METADATA = "  Preparing metadata (pyproject.toml): finished with status 'error'\n"


@pytest.mark.parametrize("words, names", [
    *((summary, ["a-b", "c"]) for summary in SUMMARIES.values()),  # A long output loses its middle.
    ("Failed to build a_b c\n", ["a-b", "c"]),
    ("Failed to build installable\n", ["installable"]),
    ("ERROR: Failed to build one or more wheels\n", []),
    ("error: Failed to download and build\n       `a-b==1`\n", ["a-b"]),
    ("ERROR: Failed to build 'a_b' when calling build backend hook get_requires_for_build_wheel\n", ["a-b"]),
    ("ERROR: Failed to build 'file:///w/a' when getting requirements to build wheel\n", []),
    # The package `a` may still be built with an older wheel of its build requirement.
    ("      Failed to build c\nERROR: Failed to build 'a' when installing build dependencies for a\n", ["c"]),
    ("  Downloading python-3parclient-4.2.tar.gz (1 kB)\n" + NO_METADATA, ["python-3parclient"]),
    ("  Downloading a-1.0-1.tar.gz (1 kB)\n" + NO_METADATA, ["a"]),
    ("  Downloading a-2013b.zip (1 kB)\n" + NO_METADATA, ["a"]),
    ("  Downloading a-1.tar.gz (1 kB)\nCollecting c\n  Using cached c-1.tar.bz2 (1 kB)\n" + NO_METADATA, ["c"]),
    ("  Downloading a-1.tar.gz (1 kB)\nProcessing /w/folder\n" + NO_METADATA, [])])
def test_only_packages_are_read_as_failed_builds(sift: Run, words: str, names: List[str]) -> None:
    assert sift("a\n", [], failed=words)["no_build"] == names


def test_a_package_named_like_a_word_of_the_error_stays(sift: Run) -> None:
    words = "ERROR: No matching distribution found for gone\n"
    found = sift("gone\ndistribution==1\n", [["gone"]], failed=words)
    assert kept(found) == {"distribution==1"} and len(found["left_out"]) == 1  # type: ignore[arg-type]


def test_a_build_is_known_by_all_of_an_installers_words(sift: Run) -> None:
    words = "error: Failed to download and build `pandas==1.0.0`\n cause: Failed to build `numpy==1.14.5`"
    assert sift("pandas==1.0.0\n", [], failed=words)["no_build"] == ["numpy", "pandas"]


def test_many_are_found_in_one_run_each(sift: Run, tmp_path: pathlib.Path) -> None:
    gone = ["gone%d==1" % number for number in range(5)]
    found = sift("\n".join(["a", *gone, "z"]), [[line] for line in gone])
    assert kept(found) == {"a", "z", *(line.split("=")[0] for line in gone)}
    assert len((tmp_path / "asks").read_text()) == 6


def test_what_the_resolver_has_said_is_not_asked_again(sift: Run, tmp_path: pathlib.Path) -> None:
    words = "error: No solution found when resolving dependencies\n" \
            " cause: Because there is no b==2 and you require b==2, we can"
    found = sift("a\nb==2\n", [["b==2"]], failed=words)
    assert (found["requirements"], found["pins"]) == ("a\nb\n", "a b\n")
    assert len((tmp_path / "asks").read_text()) == 1


def test_a_build_that_pip_cannot_prepare_is_found_by_its_row(sift: Run, tmp_path: pathlib.Path) -> None:
    words = "Collecting a (from -r /in/requirements.txt (line 1))\n" \
            "Collecting broken>=1 (from towed->-r /in/requirements.txt (line 3))\n" \
            "  Getting requirements to build wheel: finished with status 'error'\n"
    found = sift("a\nbroken-not\ntowed==2\nz\n", [["towed==2"]], "unnamed", failed=words)
    assert kept(found) == {"a", "broken-not", "towed", "z"}
    assert len((tmp_path / "asks").read_text()) == 1


@pytest.mark.parametrize("picky", ["picky", "versions-picky"])
def test_pip_names_who_asks_for_what_is_not_there(sift: Run, tmp_path: pathlib.Path, picky: str) -> None:
    words = f"ERROR: Could not find a version that satisfies the requirement plain>=7 (from {picky}) " \
            "(from versions: 1.0)\nERROR: No matching distribution found for plain>=7\n"
    assert kept(sift(f"{picky}\nplain==1.0\n", [[picky]], "unnamed", failed=words)) == {"plain==1.0"}
    assert len((tmp_path / "asks").read_text()) == 1


def test_what_went_for_one_that_goes_itself_comes_back(sift: Run) -> None:
    assert kept(sift("a==1\nb==1\nc==1\n", [["b==1", "c==1"], ["a==1", "b==1"]])) == {"a==1", "b", "c==1"}


def test_another_version_comes_back_as_well(sift: Run) -> None:
    assert kept(sift("a\nb==9\n", [["b==9"], ["a", "b"], ["a"]])) == {"b"}


def test_one_with_hashes_has_no_other_version(sift: Run) -> None:
    assert kept(sift("c\na==1 --hash=sha256:00\n", [["a==1.*"]])) == {"c"}
    assert sift("c --hash=sha256:00\n", [])["pins"] == ""  # a resolver loses them


def test_an_index_error_ends_the_search(sift: Run, tmp_path: pathlib.Path) -> None:
    assert "Because b" in str(sift("a\nb\nc\n", [["a"], ["b"], ["c"]], index_errors="Because b\n")["failed"])
    assert len((tmp_path / "asks").read_text()) == 2


def test_an_installer_that_takes_nothing_is_no_answer(sift: Run) -> None:
    assert "Because" in str(sift("a", [[]])["failed"])


def test_a_constraint_that_pip_names_only_among_the_causes_is_blamed() -> None:
    sift = runpy.run_path(SIFT)
    lines = [sift["Line"]("app", False), sift["Line"]("six==1.0", True), sift["Line"]("other==1", True)]
    error = ("ERROR: Cannot install app because these package versions have conflicting dependencies.\n"
             "The conflict is caused by:\n    app 2 depends on six>=1.5\n"
             "    The user requested (constraint) six==1.0\n")
    assert sift["find_blamed"](error, lines) == lines[:2]


FAILED = 3  # REPAIR_FAILED of proto/base/repair.h
# tm-base has the versions 1.0 and 2.0. tm-needs-old has only 1.0, which needs tm-base<2.
UNSOLVABLE = [["tm-base==99"], ["tm-needs-old==99.*"], ["tm-base==1.0", "tm-base==2.0"],
              ["tm-base==2.0", "tm-needs-old"]]


@pytest.mark.parametrize("files, flags, repair, words", [
    ({"requirements.txt": "tm_base==2.0\ntm_needs_old\n"}, [], FAILED, "tm-base==2.0"),
    ({"requirements.txt": "-c pins.txt\ntm_needs_old\n", "pins.txt": "tm_base==2.0\n",
      "requirements-dev.txt": "pytest\n"}, [], FAILED, "tm-base==2.0"),
    ({"requirements.txt": "tm_base==1.0\n", "requirements-dev.txt": "-r requirements.txt\ntm_base==2.0\n"}, [], FAILED,
     "tm-base"),
    ({"requirements.txt": "tm_base==1.0\n", "environment.yml": "dependencies: [tm_needs_old=99]\n"}, [], 0, ""),
    ({"environment.yml": "dependencies: [tm_needs_old=99]\n"}, [], 0, ""),
    ({"requirements.txt": "tm_base==99\n"}, ["--with=tm_base==1.0"], 0, ""),
    ({"firmware/requirements.txt": "tm_base==99\n"}, [], 0, ""),
], ids=["conflict", "constraint", "included", "conda", "only-conda", "with", "below"])
def test_a_change_is_a_repair_if_a_declared_list_is_refused_by_itself(
        sift: Run, tmp_path: pathlib.Path, files: Dict[str, str], flags: List[str], repair: int, words: str) -> None:
    project = write(tmp_path / "shop", {"test_a.py": "def test_a(): pass\n", **files})
    described = describe(str(project), ["3.12", "--as-author", *flags])
    listed = described["full"] or described["requirements"]
    found = sift(listed["text"], UNSOLVABLE, constraints=listed["constraints"], declared=listed.get("declared", ""))
    assert found["left_out"] and "repair" not in described and not listed["rows"]
    assert found["repair"] == repair and words in str(found["repair_note"]), found
