"""Exports a project's uv.lock with `uv export`, which runs no project code.

ask.py calls answer() in a sandbox, with the options that describe_uv.py has chosen. The answer is {"text": requirement
lines}.
"""
import os
from typing import Any, Dict

from ask import run_tool

EXPORT = ("export", "--frozen", "--offline", "--no-cache", "--no-config", "--no-hashes", "--no-header",
          "--no-emit-workspace", "--no-default-groups")


def answer(arguments: Dict[str, Any]) -> Dict[str, Any]:
    return {"text": run_tool([os.environ["UV"], *EXPORT, *arguments["options"]])}
