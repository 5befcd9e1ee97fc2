"""What every run of pytest begins with, done once before the first fork.

pytest.main() first registers its own plugins with their options: a third of what the run of a small project costs, and
the same each time. The first run in a fork takes what the server has made of that, later ones begin by themselves.
"""
from __future__ import annotations

import inspect
import os
import pathlib
import sys
import types
from typing import Any

import _pytest.config as config

# Who has one of these gets other plugins, or other defaults.
CONFIG_VARIABLES = ("PYTEST_DEBUG", "TOX_ENV_DIR")


class PrebuiltConfig:
    def __init__(self) -> None:
        self.get_config = config.get_config
        names = inspect.signature(self.get_config).parameters
        self.kwargs = {"prog": "pytest.main()"} if "prog" in names else {}
        self.made = self.get_config([], None, **self.kwargs)

    def offer(self) -> None:
        """To the next run in this process."""
        config.get_config = self._take

    def _take(self, args: Any = None, plugins: Any = None, **kwargs: Any) -> Any:
        config.get_config = self.get_config
        if kwargs != self.kwargs or any(arg.startswith("-p") for arg in args) or \
                any(map(os.environ.get, CONFIG_VARIABLES)):
            return self.get_config(args, plugins, **kwargs)
        self.made.invocation_params = config.Config.InvocationParams(args=args, plugins=plugins, dir=pathlib.Path.cwd())
        return self.made


def prepare(payload: types.ModuleType) -> PrebuiltConfig | None:
    """None where pytest has other insides."""
    main, arguments = sys.modules["__main__"], sys.argv[:]
    payload.pose_as_main([])  # whose name the parser of options keeps
    try:
        return PrebuiltConfig()
    except Exception:
        return None
    finally:
        sys.modules["__main__"], sys.argv[:] = main, arguments
