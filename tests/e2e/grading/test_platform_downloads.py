"""A class as it really arrives, and the downloads of the platforms: every mark is right."""

from collections.abc import Iterator

import downloads
import everyday
import pytest
import zips
from mesh import Mesh
from node import FULL

pytestmark = pytest.mark.ci

COUNT, EVERY = (120, 3) if FULL else (len(everyday.TROUBLES), 1)  # students, and which of them has a trouble
SEEDS = range(8) if FULL else (1,)


@pytest.fixture(scope="module")
def mesh(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Mesh]:
    with Mesh(tmp_path_factory.mktemp("mesh"), 2, ("--slots", "2")) as running:
        yield running
        assert len(running.alive()) == 2, running.tails()


def graded(mesh: Mesh, pupils: list[everyday.Pupil], platform: str) -> dict:
    """The document of a class under the instructor's tests."""
    handed_in = downloads.PLATFORMS[platform]({pupil.name: pupil.files for pupil in pupils})
    given = ("tests", "tests.zip", "application/zip", zips.of_files(everyday.tests()))
    return mesh[0].wait_done(mesh[0].submit(zips.of_files(handed_in), fields=[given]))


def compare(document: dict, pupils: list[everyday.Pupil]) -> str:
    """A line for each student whose mark is another one, and for each project that is nobody's."""
    left = dict(document["projects"])
    wrong = []
    for pupil in pupils:
        family = pupil.name.split()[1].casefold()
        found = [name for name in left if family in name.casefold()]
        row = left.pop(found[0]) if found else {"nota": None, "outcome": "is not there"}
        if len(found) != 1 or row["nota"] is None or abs(row["nota"] - pupil.mark) > 0.01:
            wrong.append(f"{pupil.name:16} {pupil.trouble or '-':30} {pupil.mark:5.2f} "
                         f"{row['nota']} {row['outcome']}")
        left = {name: other for name, other in left.items() if name not in found}
    return "\n".join([*wrong, *(f"nobody's: {name}" for name in left)])


@pytest.mark.soak
@pytest.mark.parametrize("seed", SEEDS)
def test_a_class_as_it_arrives(mesh: Mesh, seed: int) -> None:
    pupils = everyday.make(COUNT, seed, EVERY)
    wrong = compare(graded(mesh, pupils, "moodle"), pupils)
    assert not wrong, f"\n{'student':16} {'trouble':30} mark, and what it was\n{wrong}"


@pytest.mark.parametrize("platform", downloads.PLATFORMS)
def test_a_download_of(mesh: Mesh, platform: str) -> None:
    """Four of the students have an archive or folders of their own."""
    pupils = everyday.make(12, seed=2) if FULL else everyday.make(7, seed=2, every=2)
    wrong = compare(graded(mesh, pupils, platform), pupils)
    assert not wrong, f"\n{wrong}"
