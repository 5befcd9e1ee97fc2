"""Lets a project set each option `--mesh-NAME` as `mesh_NAME` in pytest.ini or pyproject.toml.

__init__.py declares these settings in every run, and turns them into arguments when a mesh is used.
"""

from __future__ import annotations

import os
from typing import Any, Iterator

import pytest


def list_options(parser: pytest.Parser) -> Iterator[tuple[str, str, dict[str, Any]]]:
    """Yields the name, the key and the attributes of each option."""
    for option in parser.getgroup("mesh").options:
        if option.dest not in ("mesh", "mesh_replay"):
            yield option.names()[0], option.dest, dict(option.attrs())


def ini_type(attributes: dict[str, Any]) -> Any:
    """The type of an option's setting. pytest 9 does not keep the name of the action."""
    if attributes.get("action") == "store_true" or attributes.get("nargs") == 0:
        return "bool"
    return "args" if attributes.get("default") == [] else None


def declare(parser: pytest.Parser) -> None:
    for name, key, attributes in list_options(parser):
        parser.addini(key, f"default for {name}", type=ini_type(attributes))


def to_arguments(config: pytest.Config, parser: pytest.Parser) -> Iterator[str]:
    """Yields the settings as arguments. Patterns of mesh_fetch become absolute, so that any working folder will do."""
    for name, key, _ in list_options(parser):
        value = config.getini(key)
        if isinstance(value, list):
            items = [item for text in value for item in ([text] if "=" in text else text.split(",")) if item]
            folder = config.rootpath if key == "mesh_fetch" else ""
            yield from (f"{name}={os.path.join(folder, item)}" for item in items)
        elif value:
            yield name if value is True else f"{name}={value}"


def apply(config: pytest.Config, parser: pytest.Parser, args: list[str]) -> None:
    """Inserts the settings before the user's arguments, which therefore replace a value and extend a list."""
    try:
        arguments = list(to_arguments(config, parser))
    except (TypeError, ValueError) as error:
        raise pytest.UsageError(f"--mesh: a setting is not valid: {error}") from None
    if arguments:
        index = len(config.getini("addopts"))
        args[index:index] = arguments
        parsed = parser.parse_known_args(args)
        for _, key, _ in list_options(parser):
            setattr(config.known_args_namespace, key, getattr(parsed, key))
