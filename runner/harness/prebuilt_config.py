"""Builds pytest's initial Config once in the server, the warm Python process from which the jobs are forked.

pytest.main() first registers its own plugins with their options. That is the same each time, and takes a third of the
run of a small project. The first run in a fork therefore takes the server's Config; later ones build their own.
"""
from __future__ import annotations

import inspect
import operator
import os
import pathlib
import sys
from typing import Any

import _pytest.config as config

from . import payload

# With these variables pytest has other plugins or defaults, so the prebuilt Config does not fit.
CONFIG_VARIABLES = ("PYTEST_DEBUG", "TOX_ENV_DIR")


class PrebuiltParser:
    """Before version 9, pytest builds an argparse parser from its `options` six times during its start. This class
    builds one in the server, and supplies it until a plugin adds or changes an option, or the start is over."""

    def __init__(self, options: Any) -> None:
        self.options = options
        self.parser = options._getparser()
        self.inputs = self._list_inputs()

    def _list_inputs(self) -> list[object]:
        """Returns all values from which pytest builds the parser."""
        options = self.options
        inputs = [type(options)._getparser, options.prog, options._usage]
        for group in (*options._groups, options._anonymous):
            inputs += group.name, group.description
            for option in group.options:
                inputs += (*option._short_opts, *option._long_opts, *vars(option).values(), *option._attrs.values())
        return inputs

    def _is_current(self) -> bool:
        inputs = self._list_inputs()
        return len(inputs) == len(self.inputs) and all(map(operator.is_, inputs, self.inputs))

    def supply(self) -> Any:
        """Takes the place of _getparser(). pytest keeps the last parser of its start as `optparser`."""
        if hasattr(self.options, "optparser") or not self._is_current():
            return type(self.options)._getparser(self.options)
        self.parser.extra_info = self.options.extra_info
        return self.parser


class PrebuiltConfig:
    def __init__(self) -> None:
        self.get_config = config.get_config
        names = inspect.signature(self.get_config).parameters
        self.kwargs = {"prog": "pytest.main()"} if "prog" in names else {}
        self.made = self.get_config([], None, **self.kwargs)
        options = self.made._parser
        if hasattr(options, "_getparser"):
            options._getparser = PrebuiltParser(options).supply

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


def prepare() -> PrebuiltConfig | None:
    """Builds the Config. Returns None if this version of pytest has other internals."""
    main, arguments = sys.modules["__main__"], sys.argv[:]
    payload.pose_as_main([])  # look like `python -m pytest`, since the option parser keeps the program's name
    try:
        return PrebuiltConfig()
    except Exception:
        return None
    finally:
        sys.modules["__main__"], sys.argv[:] = main, arguments
