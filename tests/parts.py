"""The named parts of `./boot.sh test --full`. Each job belongs to exactly one."""
from __future__ import annotations

import re

# By suite. The end-to-end suites are divided further.
WHOLE = {"layers": "c", "unit": "c", "it": "c", "fuzz": "fuzz", "sim": "sim", "pytest-it": "python",
         "e2e-tsan": "threads"}
# Files that build a program of their own or start a whole system, by the name between `test_` and `.py`.
SYSTEMS = {"docker": "docker", "kubernetes": "kubernetes", "slurm": "servers", "server": "servers",
           "other_debian": "debian", "built_packages": "packages", "new_libraries": "libraries", "wine": "windows"}
# The other end-to-end files. The first match counts.
TOPICS = {
    "attacks": r".*attacks",
    "corpus": r"corpus",
    "deaths": r"mesh|crash|result_durability|faults|histories",
    "mesh": r"mesh_.*|members|final_results|catching_up|replaced_nodes|workers|divided_modules|"
            r"env_transfer|poor_links|front|upgrade.*|events.*",
    "classes": r"class|platform_downloads|equivalent_forms|assignment.*|notebook.*|real_graders|small_disk",
    "differential": r"differential.*",
    "suites": r"plugin.*|editable|index_errors|environments|services|pythons",
    "stress": r"stress.*|pages.*|git.*",
    "installs": r"random_installs",
    "rest": r".*",
}
NAMES = list(dict.fromkeys([*WHOLE.values(), *(name + build for build in ("", "-asan") for name in (*TOPICS, "alone")),
                            *SYSTEMS.values()]))


def part_of(suite: str, path: str = "", is_alone: bool = False) -> str:
    if suite in WHOLE:
        return WHOLE[suite]
    name = path.rpartition("/test_")[2][:-len(".py")]
    topic = "alone" if is_alone else next(topic for topic, pattern in TOPICS.items() if re.fullmatch(pattern, name))
    return SYSTEMS.get(name, topic + suite[len("e2e"):])
