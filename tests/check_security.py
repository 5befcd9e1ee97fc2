"""tests/attacks/README.md names every attack."""

import os
import re

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
ATTACKS = os.path.join(ROOT, "tests", "attacks")


def words():
    with open(os.path.join(ATTACKS, "README.md"), encoding="utf-8") as page:
        return set(re.findall(r"`([a-z0-9/_.-]+)`", page.read()))


def test_every_attack_is_on_the_page():
    attacks = {name for name in os.listdir(ATTACKS) if os.path.isdir(os.path.join(ATTACKS, name))}
    assert not attacks - words()
