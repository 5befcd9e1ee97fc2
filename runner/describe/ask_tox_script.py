"""Prints the values of `tox config` as JSON, from which describe_tox.py chooses an environment.

ask_tox.py runs this script in a process of its own, because tox imports the project's toxfile.py.

    python ask_tox_script.py FILE NAME      NAME is an environment, or "" for those that `tox` alone would run

    {"environments": [{"name": str,
                       "fits": bool,            it is meant for this Python and this platform
                       "error": str,            in place of the following keys
                       "deps", "constraints", "extras", "groups", "pass_env": [str],
                       "keys": [str],           all keys that the settings state, also those of plugins
                       "installs_project", "installs_wheel": bool,
                       "is_synced": bool,       `uv sync` installs it
                       "set_env": {str: str}, "change_dir": str, "python": str,
                       "commands_pre", "commands", "commands_post": [[str]]}]}      with tox's "-" or "!" in front

In all values, {tox:root} stands for the project's folder, {tox:bin} and {tox:site} for the programs and the packages of
the environment, and {tox:work} for tox's other folders.

The text that `tox config` prints would not do: it masks values such as SECRET_KEY, and omits the "-" of a command. The
command also refuses a project that requires a plugin, and searches for the interpreters of all environments."""
import itertools
import json
import os
import platform
import re
import sys
from typing import Any, Dict, Iterator, List

from tox.plugin.manager import MANAGER
from tox.run import setup_state
from tox.tox_env.python.virtual_env.runner import VirtualEnvRunner
from tox.tox_env.register import REGISTER

ENVIRONMENTS_MAX = 40
PYTHON = re.compile(r"(?:py|c?python)?(?:(\d)(?:\.?(\d+))?(?:\.\d+)?)?(?:-64)?")
UV_SYNC_RUNNER = "uv-venv-lock-runner"


def load_state(file: str, name: str) -> Any:
    """Returns tox's state as it is before a command, but without provisioning."""
    selection = ["-e", name] if name else []
    state = setup_state(["config", "-c", file, "--hashseed", "notset", "--colored", "no"] + selection)
    for runner in ("uv-venv-runner", UV_SYNC_RUNNER):  # The runners of tox-uv differ only in their installer.
        REGISTER.add_run_env(type("Runner", (VirtualEnvRunner,), {"id": staticmethod(runner.__str__)}))
    MANAGER.tox_add_core_config(state.conf.core, state)
    return state


def fits_this_python(conf: Any) -> bool:
    """Whether the environment with the configuration `conf` is meant for this interpreter and platform."""
    if re.search(r"\bpy[\d.]+t\b", conf.name):  # tox 4.25 takes a free-threaded Python for an ordinary factor.
        return False
    specs = (PYTHON.fullmatch(os.path.basename(spec).lower()) for spec in conf["base_python"])
    return bool(re.fullmatch(conf["platform"] or ".*", sys.platform)) and any(
        spec and all(part in (None, str(own)) for part, own in zip(spec.groups(), sys.version_info)) for spec in specs)


def read_commands(commands: Any) -> List[List[str]]:
    """Returns each command as a list of words, after "-" if tox ignores its exit code and "!" if tox inverts it."""
    return [(["-"] if one.ignore_exit_code else []) + (["!"] if one.invert_exit_code else []) + list(one.args)
            for one in commands]


def read_values(conf: Any) -> Dict[str, Any]:
    keys = sorted({key for loader in conf.loaders for key in loader.found_keys()})
    # Settings for tox 3 combine `usedevelop` with `skipsdist`, for which tox 4 omits the keys of the package.
    is_developed = "usedevelop" in keys and "skip_install" not in keys and "use_develop" not in conf
    return {"deps": conf["deps"].lines() + (["--pre"] if conf["pip_pre"] else []),
            "constraints": conf["constraints"].lines() if "constraints" in conf else [],
            "extras": sorted(conf["extras"]) if "extras" in conf else [],
            "groups": sorted(conf["dependency_groups"]),
            "python": platform.python_version(),
            "pass_env": conf["pass_env"],
            "keys": keys,
            "installs_project": conf["package"] != "skip" or is_developed,
            "installs_wheel": conf["package"] in ("sdist", "wheel", "sdist-wheel", "external") and not is_developed and
            conf["runner"] != UV_SYNC_RUNNER,
            "is_synced": conf["runner"] == UV_SYNC_RUNNER,
            "set_env": {name: conf["set_env"].load(name) for name in list(conf["set_env"])},
            "change_dir": str(conf["change_dir"]),
            **{key: read_commands(conf[key]) for key in ("commands_pre", "commands", "commands_post")}}


def replace_paths(value: Any, env: Any) -> Any:
    """Replaces the absolute paths in a nested value by placeholders such as {tox:root}."""
    if isinstance(value, dict):
        return {key: replace_paths(item, env) for key, item in value.items()}
    if isinstance(value, list):
        return [replace_paths(item, env) for item in value]
    if not isinstance(value, str):
        return value
    own = re.escape(str(env.conf["env_dir"]))
    for pattern, mark in ((own + "/bin", "bin"), (own + r"/lib\w*/[^/]+/site-packages", "site"), (own, "work"),
                          (re.escape(str(env.core["work_dir"])), "work"), (re.escape(os.getcwd()), "root")):
        value = re.sub(pattern + r"(?![\w.-])", "{tox:%s}" % mark, value)
    return value


def read_environment(env: Any, is_wanted: bool) -> Dict[str, Any]:
    """Returns the entry for one environment. If it does not fit this Python, its settings are read only with
    `is_wanted`."""
    found = {"name": env.name, "fits": False}
    try:
        found["fits"] = fits_this_python(env.conf)
        if found["fits"] or is_wanted:
            # Substitutions such as {env_python} need an interpreter, and the sandbox has only this one.
            env.conf["base_python"][:] = [sys.executable]
            found.update(replace_paths(read_values(env.conf), env))
    except Exception as error:  # tox reads each value when it is used, and raises many types.
        found["error"] = str(error).replace(os.getcwd() + "/", "")
    return found


def read_environments(file: str, name: str) -> Iterator[Dict[str, Any]]:
    """Yields the environments that fit this Python. Also yields the first that does not, so that a note to the user can
    name its commands."""
    state = load_state(file, name)
    names = list(state.envs.iter())
    if not name and not list(state.conf.core["env_list"]):
        names += [other for other in state.envs.iter(only_active=False) if other not in names]
    is_wanted = True
    for each in names:
        found = read_environment(state.envs[each], is_wanted)
        if found["fits"] or is_wanted:
            yield found
        is_wanted = is_wanted and found["fits"]


def main(file: str, name: str) -> None:
    with os.fdopen(os.dup(1), "w") as out:
        os.dup2(2, 1)  # tox and its plugins print to the standard output.
        json.dump({"environments": list(itertools.islice(read_environments(file, name), ENVIRONMENTS_MAX))}, out)


if __name__ == "__main__":
    main(*sys.argv[1:])
