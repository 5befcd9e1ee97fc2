"""Keeps the secrets in pytest's options out of the request, which the mesh stores. remote.py calls split().

An option that contains a secret is sent in a secret variable instead: in PYTEST_ADDOPTS if it comes from there, and
otherwise in TYPED_VARIABLE. The secret itself becomes a further secret variable, so that the mesh also masks it where
it appears alone.
"""

from __future__ import annotations

import os
import re
import shlex
from typing import Iterator, Mapping

from testmesh.plugin.command import Argument

VARIABLE = "PYTEST_ADDOPTS"
# runner/harness/payload.py moves this to the command line, so that no child process inherits it. has_arguments() in
# node/prepare/stage_describe.c finds it by the end of its name.
TYPED_VARIABLE = "TESTMESH_PYTEST_ADDOPTS"
MASK_MIN = 8  # A node does not mask shorter secrets (VARIABLES_MASK_MIN in node/prepare/variables.h).
SECRET_NAME = re.compile(r"(token|secret|passw(or)?d|passphrase|credentials?|apikey|[-_](key|pass|auth|dsn))\Z", re.I)
PLAIN_WORD = re.compile(r"[a-z_-]+")  # With PGPASSWORD=postgres, a typed `-k postgres` is still no secret.
URL_PASSWORD = re.compile(r"://[^/:@\s]*:([^/\s]+)@")


def find_secrets(name: str, value: str, known: list[str]) -> Iterator[str]:
    """Yields the parts of an option's value that look like secrets, or that are among the `known` secrets."""
    key, _, assigned = value.partition("=")  # as in `-o api_key=...`
    if SECRET_NAME.search(name):
        yield value
    elif assigned and SECRET_NAME.search(key):
        yield assigned
    yield from URL_PASSWORD.findall(value)
    yield from (secret for secret in known if len(secret) >= MASK_MIN and secret in value)


def names_file(value: Argument) -> bool:
    """Whether the text after an option is a test to run or the path of a key file, which the mesh must translate."""
    path = "".join(value.values).partition("::")[0]
    return (not value.name or os.path.isabs(path)) and os.path.exists(path)


def split(arguments: list[Argument], added: list[Argument], secrets: Mapping[str, str],
          environ: Mapping[str, str]) -> tuple[list[Argument], dict[str, str]]:
    """Returns the arguments that must not be stored, and the secret variables that carry them instead.

    `added` are those of the `arguments` that come from PYTEST_ADDOPTS, and `secrets` are the variables of --mesh-env.
    If PYTEST_ADDOPTS is one of them, all its options are secret."""
    in_shell = [value for name, value in environ.items() if SECRET_NAME.search(name)]
    unusual = [value for value in in_shell if not PLAIN_WORD.fullmatch(value)]
    is_all_secret = secrets.get(VARIABLE) == environ.get(VARIABLE, "")
    hidden: list[Argument] = []
    words: dict[str, list[str]] = {VARIABLE: [], TYPED_VARIABLE: []}
    found: list[str] = []
    # Backwards: pytest reads the variables first, so the earlier uses of a hidden option must move with it.
    for argument, following in reversed(list(zip(arguments, [*arguments[1:], Argument("-", "", [])]))):
        # The value of an unknown option looks like a path.
        option = [argument] if argument.is_known or argument.values or following.name else [argument, following]
        is_added = any(argument is each for each in added)
        known = [*secrets.values(), *(in_shell if is_added else unusual)]
        values = [] if names_file(option[-1]) else [
            secret for value in option[-1].values for secret in find_secrets(argument.name, value, known)]
        if argument.name and (values or any(argument.name == later.name for later in hidden)
                              or (is_all_secret and is_added)):
            words[VARIABLE if is_added else TYPED_VARIABLE][:0] = [text for each in option for text in each.to_argv()]
            hidden[:0] = option
            found[:0] = values
    carriers = {name: shlex.join(texts) for name, texts in words.items() if texts}
    if is_all_secret:
        carriers.setdefault(VARIABLE, "")
    elif VARIABLE in carriers and VARIABLE in secrets:
        carriers[VARIABLE] = f"{secrets[VARIABLE]} {carriers[VARIABLE]}"
    return hidden, carriers | {f"TESTMESH_MASKED_{number}": value for number, value in enumerate(dict.fromkeys(found))}
