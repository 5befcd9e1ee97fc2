"""Builds pytest's initial Config once in the server, the warm Python process from which the jobs are forked.

pytest.main() first registers its own plugins with their options. That is the same each time, and takes a third of the
run of a small project. The first run in a fork therefore takes the server's Config; later ones build their own.
"""
from __future__ import annotations

import inspect
import os
import pathlib
import sys
import types
from typing import Any

import _pytest.config as config

# With these variables pytest has other plugins or defaults, so the prebuilt Config does not fit.
CONFIG_VARIABLES = ("PYTEST_DEBUG", "TOX_ENV_DIR")


class PrebuiltConfig:
    def __init__(self) -> None:
        self.get_config = config.get_config
        names = inspect.signature(self.get_config).parameters
        self.kwargs = {"prog": "pytest.main()"} if "prog" in names else {}
        self.made = self.get_config([], None, **self.kwargs)

    def offer(self) -> None:
        """Makes the next pytest.main() in this process take the prebuilt Config, if its arguments allow that."""
        config.get_config = self._take

    def _take(self, args: Any = None, plugins: Any = None, **kwargs: Any) -> Any:
        config.get_config = self.get_config
        if kwargs != self.kwargs or any(arg.startswith("-p") for arg in args) or \
                any(map(os.environ.get, CONFIG_VARIABLES)):
            return self.get_config(args, plugins, **kwargs)
        self.made.invocation_params = config.Config.InvocationParams(args=args, plugins=plugins, dir=pathlib.Path.cwd())
        return self.made


def prepare(payload: types.ModuleType) -> PrebuiltConfig | None:
    """Builds the Config. Returns None if this version of pytest has other internals. `payload` is payload.py."""
    main, arguments = sys.modules["__main__"], sys.argv[:]
    payload.pose_as_main([])  # look like `python -m pytest`, since the option parser keeps the program's name
    try:
        return PrebuiltConfig()
    except Exception:
        return None
    finally:
        sys.modules["__main__"], sys.argv[:] = main, arguments
