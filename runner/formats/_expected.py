"""Predicts facts about an autograder's results.json from the source of its gradescope-utils tests.

That file omits tests that cannot be imported, and may list a test twice. autograder.py stores the predictions at the
upload, and corrects the results with them.

Without a stated maximum or a solution, the maximum is the sum of the weights, provided that all are constants and
nothing else can give points. Tests that the file omits then earn 0. A test that is listed twice counts once, unless
another test may have the same name.
"""
from __future__ import annotations

import collections
import math
import posixpath
import re

from . import Tree, _gradescope, _shell
from ._decorators import POINTS_MAX, FactReader
from ._loader import Loader, is_library

# Commands of run_autograder that neither choose tests nor give points.
NEUTRAL_COMMAND = re.compile(
    r"(set|export|echo|ls|pwd|cd|mkdir|chmod|exit|true|test|\[+|fi|make|cmake|gcc|g\+\+|cc|clang\+*|"
    r"javac|dos2unix|pip3?)( |$)|(cp|mv|ln)( -\S+)*( \S*submission\S*)+ \S+$")
CLEANS_UP = re.compile(r"[tT]earDown\b|Cleanup\(|enterContext\(")
TEST_ID = r"\w+ \([\w.]+\)"  # unittest's name for a test without a docstring


class Expected:
    def __init__(self, tree: Tree) -> None:
        self.tree, self.runner, loader = tree, _gradescope.read_runner(tree), Loader(tree)
        self.texts = {path: tree.text(path) for path in loader.own}
        paths = [*self.runner.modules, *self.runner.packages] if self.runner.modules else list(loader.own)
        facts = FactReader(loader, paths)
        self.generates = facts.generates
        self.facts = [fact for each in facts.by_path.values() for fact in each.values()]

    def find_maximum(self, script: str) -> float | None:
        """Returns the sum of the weights. Returns None unless they are all constants, and are the only source of points
        of `script`, the path of run_autograder."""
        runner = self.runner
        weights = [fact.weight for fact in self.facts if fact.weight is not None]
        if (not runner.modules or runner.deviation or self.generates or len(weights) < len(self.facts)
                or any(map(is_library, self.tree.paths))  # a copy of gradescope-utils may score differently
                or self.tree.text(runner.path).count(".run(") != 1
                or any(re.search(r"results\.json|JSONTest", text) for path, text in self.texts.items()
                       if path != runner.path)
                or not only_starts(self.tree.text(script), posixpath.basename(runner.path))):
            return None
        total = math.fsum(max(weight, 0) for weight in weights)
        return total if 0 < round(total, 3) <= POINTS_MAX else None

    def list_repeatable(self) -> list[str]:
        """Returns patterns for the result names that belong to exactly one test, so that repeated entries can be
        merged. Returns [] if the tests have no cleanup code, in which they could fail a second time."""
        text = "\n".join(self.texts.values())
        if not CLEANS_UP.search(text):
            return []
        if self.generates:  # a suite that is built by hand may have a method several times, with other parameters
            return [] if re.search(r"TestSuite|addTest", text) else [TEST_ID]
        titles = collections.Counter(fact.labels.get("title") for fact in self.facts)
        return [TEST_ID] + [re.escape(title) for title, count in titles.items()
                            if title and count == 1 and None not in titles]


def only_starts(script: str, runner: str) -> bool:
    """Whether a shell script ends by starting the Python file `runner`, and otherwise only prepares the submission."""
    lines = [" ".join(words) for words in _shell.split_commands(script)]
    starts = re.compile(r"(timeout \S+ )?(\S*/)?python[\d.]*( -[uB])* (\S*/)?" + re.escape(runner))
    others = [at for at, line in enumerate(lines) if not NEUTRAL_COMMAND.match(line)]
    return (len(others) == 1 and bool(starts.fullmatch(lines[others[0]]))
            and all(re.match(r"(echo|exit|fi|true)\b", line) for line in lines[others[0] + 1:])
            and not any(re.match(r"[^#]*results\.json", line) and runner not in line for line in script.split("\n")))
