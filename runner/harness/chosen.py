"""Keeps pytest within the paths that the request has chosen (`--path`).

The node plans only the modules in those paths. A process that has all of them would otherwise collect the whole
project. plugin.py registers the plugin for the project's own tests.
"""
from __future__ import annotations

import os
from typing import Any, Iterator

import pytest

from describe_places import is_within

from .installed import read_run

MAJOR = int(pytest.__version__.split(".")[0])


class Chosen:
    """A pytest plugin, if it has `paths`. All paths are absolute."""

    def __init__(self, root: str) -> None:
        chosen = read_run(root).get("chosen", {})
        self.paths = [os.path.join(root, path) for path in chosen.get("paths", ())]
        self.keeps_folders = chosen.get("keeps_folders", False)

    def includes(self, path: str) -> bool:
        """Whether a file or folder is chosen, or is a folder above a chosen one. Without paths, everything is."""
        return not self.paths or any(is_within(path, each) or is_within(each, path) for each in self.paths)

    def _ignores(self, path: str) -> bool | None:
        """Before version 8, the __init__.py of a package stands for the whole package."""
        place = os.path.dirname(path) if MAJOR < 8 and os.path.basename(path) == "__init__.py" else path
        return None if self.includes(place) or (self.keeps_folders and os.path.isdir(place)) else True

    if MAJOR < 7:
        def pytest_ignore_collect(self, path: Any) -> bool | None:
            return self._ignores(str(path))
    else:
        def pytest_ignore_collect(self, collection_path: Any) -> bool | None:  # type: ignore[misc]
            return self._ignores(str(collection_path))

    @pytest.hookimpl(hookwrapper=True)
    def pytest_cmdline_main(self, config: Any) -> Iterator[None]:
        """pytest never ignores a file that an argument or `testpaths` names. Plugins that judge the whole suite, such
        as syrupy, look at `file_or_dir`."""
        config.args = [word for word in config.args if not os.path.isfile(word.partition("::")[0]) or
                       self.includes(os.path.abspath(word.partition("::")[0]))]
        if all(map(os.path.isdir, config.option.file_or_dir)):
            config.option.file_or_dir = [os.path.relpath(path) for path in self.paths]
        yield
