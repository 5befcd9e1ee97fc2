"""The seeds that CI runs of the generated tests catch the faults in tests/lib/mutants.py."""
from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest
from mutants import MUTANTS, Mutant
from node import ROOT, environment
from released import compile_tree

SEED_S = 1800
each_mutant = pytest.mark.parametrize("mutant", MUTANTS, ids=lambda mutant: mutant.name)


@pytest.fixture(scope="module")
def tree(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A copy of the source. The faults share it, so that only the first needs a whole build."""
    return shutil.copytree(ROOT, tmp_path_factory.mktemp("mutants") / "tree", symlinks=True,
                           ignore=shutil.ignore_patterns("build", ".testmesh", ".git"))


def run_seed(mutant: Mutant, program: Path, folder: Path) -> tuple[ElementTree.Element, str]:
    """Returns pytest's JUnit report and output. Without TESTMESH_FULL, the test has only the seeds of CI."""
    report = folder / "report.xml"
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", "--import-mode=importlib", "--tb=short",
         f"--basetemp={folder}/t", f"--junitxml={report}", f"{mutant.test}[{mutant.seed}]"],
        env={**environment(), "TESTMESH_PROGRAM": str(program), "TESTMESH_TEST_FOLDER": str(folder),
             "TESTMESH_TEST_LANE": os.environ.get("TESTMESH_TEST_LANE", "0")},
        cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=SEED_S, check=False)
    assert done.returncode in (0, 1), done.stdout
    return ElementTree.parse(report).getroot(), done.stdout


@pytest.mark.quick
@pytest.mark.harmless
@each_mutant
def test_the_old_text_occurs_once(mutant: Mutant) -> None:
    assert Path(ROOT, mutant.file).read_text("utf-8").count(mutant.old) == 1


@pytest.mark.soak
@each_mutant
def test_the_seed_catches_the_fault(mutant: Mutant, tree: Path, tmp_path: Path) -> None:
    file = tree / mutant.file
    text = file.read_text("utf-8")
    try:
        file.write_text(text.replace(mutant.old, mutant.new), "utf-8")
        compile_tree(str(tree))
    finally:
        file.write_text(text, "utf-8")
    report, output = run_seed(mutant, tree / "build" / "testmesh", tmp_path)
    assert report.find(".//error") is None, f"a fixture failed or a node crashed:\n{output}"
    failure = report.find(".//failure")
    assert failure is not None, f"the seed did not fail:\n{output}"
    assert mutant.symptom in (failure.text or ""), f"the seed failed for another reason:\n{output}"
