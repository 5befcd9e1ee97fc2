"""Predicts which files pytest would collect as doctests under the instructor's configuration.

_doctest_choice.py uses it when the tests are uploaded, where pytest is not available.
"""
from __future__ import annotations

import ast
import fnmatch
import os
import posixpath

from . import Refusal, Tree
from ._python import Suite, name_parts


class Settings:
    """pytest's settings for doctests. pytest is assumed to start in the folder that has its configuration: the top, or
    a folder directly in it."""

    def __init__(self, tree: Tree, suite: Suite) -> None:
        # These imports are local, because test jobs load this file too and lack both modules on their path.
        import describe_tests
        from describe_project import Project

        self.tree, self.matches = tree, describe_tests.matches
        folders = sorted({path.partition("/")[0] for path in tree.modules or tree.paths if "/" in path})
        projects = [Project(tree.root, folder) for folder in ["", *folders]]
        project = next((each for each in projects if describe_tests.find_pytest_settings(each)[0]), projects[0])
        settings = describe_tests.pytest_settings(project)
        self.addopts = describe_tests.split_setting(settings["addopts"])
        self.encoding = str(describe_tests.find_pytest_settings(project)[2].get("doctest_encoding", ""))
        self.has_modules = "--doctest-modules" in self.addopts
        self.globs = self._list_values("--doctest-glob")
        self.skipped_folders = settings["norecursedirs"]
        self.starts = join_paths(project.folder, describe_tests.start_points(project, settings))
        self.ignored = join_paths(project.folder, self._list_values("--ignore")) + list_ignored(suite, "collect_ignore")
        self.ignored_globs = join_paths(project.folder, self._list_values("--ignore-glob")) + list_ignored(
            suite, "collect_ignore_glob")

    def _list_values(self, option: str) -> list[str]:
        return [word.partition("=")[2] or after for word, after in zip(self.addopts, self.addopts[1:] + [""])
                if word.partition("=")[0] == option]

    def reaches(self, path: str) -> bool:
        """Whether pytest's search reaches the file, and its doctest plugin is enabled."""
        step = path
        while step not in self.starts:
            if step == "." or step in self.ignored or any(fnmatch.fnmatch(step, each) for each in self.ignored_globs):
                return False
            if step != path and any(self.matches(pattern, step) for pattern in self.skipped_folders):
                return False
            step = posixpath.dirname(step) or "."
        return not {"no:doctest", "-pno:doctest"}.intersection(self.addopts)

    def collects(self, path: str) -> bool:
        """Whether pytest would collect doctests from the file."""
        name = posixpath.basename(path)
        if name.endswith(".py"):
            is_wanted = self.has_modules and name != "__main__.py" and not (
                name == "setup.py" and any(tool in self.tree.text(path) for tool in ("setuptools", "distutils")))
        else:
            is_wanted = (name.endswith((".txt", ".rst")) and path in self.starts) or any(
                self.matches(pattern, path) for pattern in self.globs or ["test*.txt"])
        return is_wanted and self.reaches(path)

    def read(self, path: str) -> str:
        """Returns the content of a text file, decoded with doctest_encoding if that is set."""
        if not self.encoding:
            return self.tree.exact_text(path)
        try:
            with open(os.path.join(self.tree.root, path), encoding=self.encoding) as file:
                return file.read().lstrip("\ufeff")
        except (LookupError, UnicodeError) as error:
            raise Refusal("%s cannot be read with doctest_encoding = %s: %s" % (path, self.encoding, error)) from None


def join_paths(folder: str, paths: list[str]) -> list[str]:
    return [posixpath.normpath(posixpath.join(folder, path)) for path in paths]


def list_ignored(suite: Suite, variable: str) -> list[str]:
    """Returns the literal paths that the conftest.py files assign to `variable`, such as collect_ignore."""
    return [ignored for path, module in suite.files.items() if posixpath.basename(path) == "conftest.py"
            for node in module.body if isinstance(node, ast.Assign) and name_parts(node.targets[0]) == [variable]
            for item in getattr(node.value, "elts", ()) if isinstance(item, ast.Constant)
            for ignored in join_paths(posixpath.dirname(path), [str(item.value)])]
