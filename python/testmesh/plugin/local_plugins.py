"""Finds the pytest plugins that stay on this machine, such as the one by which an editor follows the run.

Such a plugin is named by -p or PYTEST_PLUGINS, belongs neither to the project nor to an installed package, and supplies
no fixtures or further plugins. command.py forwards neither its name nor its options to the mesh.
"""

from __future__ import annotations

import sys
from pathlib import Path
from typing import Any, Iterable

import pytest

from testmesh.plugin.mirror import roles
from testmesh.plugin.mirror.installed import Origin, find_packages


def is_distributed(path: Path) -> bool:
    """Whether the file belongs to an installed distribution."""
    for package in find_packages(Path(entry).resolve() for entry in sys.path if isinstance(entry, str)).values():
        if package.origin is Origin.EDITABLE and package.source and path.is_relative_to(package.source.resolve()):
            return True
        if any(path.is_relative_to((package.site / top).resolve()) for top in package.tops & set(path.parts)):
            return True
    return False


def is_part(plugin: Any, module: str) -> bool:
    """Whether the plugin is that module, a module below it, or an object of one of their classes."""
    return (roles.module_of(plugin) + ".").startswith(module + ".")


class LocalPlugins:
    """Create it after pytest_configure(). `names` are the values of -p and PYTEST_PLUGINS; `top` is the project's
    folder."""

    def __init__(self, config: pytest.Config, names: Iterable[str], top: Path) -> None:
        self.config = config
        self.names = [name for name in dict.fromkeys(names) if self._stays_local(name, top)]
        parser = pytest.Parser(_ispytest=True)
        for hook in config.hook.pytest_addoption.get_hookimpls():
            if any(is_part(hook.plugin, name) for name in self.names):
                hook.function(*(parser if name == "parser" else config.pluginmanager for name in hook.argnames))
        self.options = {name for group in (*parser._groups, parser._anonymous)
                        for option in group.options for name in option.names()}

    def _stays_local(self, name: str, top: Path) -> bool:
        plugins = self.config.pluginmanager
        plugin = plugins.get_plugin(name)
        if plugin is None or not roles.file_of(plugin) or roles.is_project_plugin(plugin, str(top)):
            return False
        parts = [part for part in plugins.get_plugins() if is_part(part, name)]
        if any(any(roles.list_fixtures(part)) for part in parts) or getattr(plugin, "pytest_plugins", None):
            return False
        return not is_distributed(Path(roles.file_of(plugin)))

    def has(self, plugin: Any) -> bool:
        """Whether the plugin exists only here. That includes the objects that were passed to pytest.main()."""
        return any(is_part(plugin, name) for name in self.names) or any(
            plugin is given for given in self.config.invocation_params.plugins or ())
