"""Lets uv export a uv.lock: a tool of ask.py. The answer is {"text": requirement lines}. No project code runs."""
import os
from typing import Any, Dict

from ask import run_tool

EXPORT = ("export", "--frozen", "--offline", "--no-cache", "--no-config", "--no-hashes", "--no-header",
          "--no-emit-workspace", "--no-default-groups")


def answer(arguments: Dict[str, Any]) -> Dict[str, Any]:
    return {"text": run_tool([os.environ["UV"], *EXPORT, *arguments["options"]])}
