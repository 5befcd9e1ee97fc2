"""Imports modules of describe.zip, for jobs in which nothing of the project runs afterwards.

The zip brings libraries that may be loaded already in another version. Those are removed from sys.modules.
"""
import gc
import importlib
import os
import sys
from types import ModuleType
from typing import Any, Callable, Dict

from .loader import RUNTIME

FORMATS = "testmesh_formats"
SURVEY = FORMATS + "._survey"

prepared: Dict[str, ModuleType] = {}  # by name: the modules that prepare() has read


def load(name: str) -> Any:
    for other in [other for other in sys.modules if other.split(".")[0] in ("packaging", "poetry", "tomli", "yaml")]:
        del sys.modules[other]
    sys.path.insert(0, os.path.join(RUNTIME, "describe.zip"))
    sys.modules.update(prepared)
    return importlib.import_module(name)


def prepare(name: str, warm: Callable[[Any], object] = lambda module: None) -> None:
    """Reads a module and its imports for load() in later forks, and leaves none of them in sys.modules here. `warm` is
    called with the module while it can still import others."""
    warm(load(name))
    place = sys.path.pop(0)
    for other, module in list(sys.modules.items()):
        if (getattr(module, "__file__", None) or "").startswith(place):
            prepared[other] = sys.modules.pop(other)
    gc.freeze()
