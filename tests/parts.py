"""The named parts of `./boot.sh test --full`. Each job belongs to exactly one."""
from __future__ import annotations

import re
from pathlib import Path

# By suite. The end-to-end suites are divided further.
WHOLE = {"layers": "c", "unit": "c", "it": "c", "fuzz": "fuzz", "sim": "sim", "pytest-it": "python",
         "e2e-tsan": "threads"}
# Files that build a program of their own or start a whole system, by the name between `test_` and `.py`.
SYSTEMS = {"docker": "docker", "kubernetes": "kubernetes", "slurm": "servers", "server": "servers",
           "other_debian": "debian", "plain_container": "debian", "built_packages": "packages",
           "new_libraries": "libraries", "wine": "windows"}
# Each folder of the end-to-end tests is a part.
E2E = Path(__file__).parent / "e2e"
FOLDERS = sorted({path.parent.name for path in E2E.glob("*/test_*.py")})
# The files outside of those folders. The first match counts.
LOOSE = {
    "attacks": r".*attacks",
    "corpus": r"corpus",
    "deaths": r"mesh|crash|faults",
    "mesh": r"mesh_.*|members|front",
    "grading": r"class",
    "projects": r"editable|environments|pythons|git.*",
    "rest": r".*",
}
NAMES = list(dict.fromkeys([*WHOLE.values(),
                            *(name + build for build in ("", "-asan") for name in (*FOLDERS, *LOOSE, "alone")),
                            *SYSTEMS.values()]))


def part_of(suite: str, path: str = "", is_alone: bool = False) -> str:
    if suite in WHOLE:
        return WHOLE[suite]
    folder, name = Path(path).parent.name, Path(path).stem[len("test_"):]
    topic = folder if folder in FOLDERS else next(part for part, names in LOOSE.items() if re.fullmatch(names, name))
    return SYSTEMS.get(name, ("alone" if is_alone else topic) + suite[len("e2e"):])
