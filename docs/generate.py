#!/usr/bin/env python3
"""Writes the generated pages of docs/reference. tests/check_reference.py fails if they are stale.

    python3 docs/generate.py build/release/testmesh
"""
from __future__ import annotations

import importlib
import json
import re
import runpy
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace
from typing import Any, Dict, Iterable, Iterator
from unittest import mock

ROOT = Path(__file__).resolve().parent.parent
runpy.run_path(str(ROOT / "tests" / "lib" / "required_python.py"))
REFERENCE = ROOT / "docs" / "reference"
STRING = r'"(?:[^"\\]|\\.)*"'  # a literal of C
LIMITS = {"minimum": "at least {}", "maximum": "at most {}", "maxLength": "length up to {}",
          "maxItems": "up to {} items", "maxProperties": "up to {} keys"}
TOKENS = {"operator": "the operator token", "account": "the token of an account", "link": "a student's link"}
METRICS = {"metrics": "Node", "metrics_work": "Evaluations, environments and the store", "metrics_mesh": "Mesh",
           "metrics_http": "HTTP", "metrics_process": "Process and disk", "metrics_calls": "Scripts"}
INI_TYPES = {None: "", "bool": " (true or false)", "args": " (list)"}
SETTING_COLUMNS = ("key", "default", "in_project", "in_class", "in_mirror", "example", "sentence")
SOURCES = {"R": "request", "I": "instructor", "P": "project", "E": "earlier", "F": "format"}

Json = Dict[str, Any]
Blocks = Iterator[str]  # the headings, paragraphs, lists and tables of a page


def escape(text: str) -> str:
    """Escapes the characters that Markdown would interpret, except in code spans."""
    return re.sub(r"(`[^`]*`)|[*<$]", lambda found: found[1] or "\\" + found[0], text)


def table(titles: str, rows: Iterable[Iterable[str]]) -> str:
    lines = [titles.split(), ["---"] * len(titles.split()), *rows]
    return "\n".join("| " + " | ".join(escape(cell).replace("|", r"\|") for cell in line) + " |" for line in lines)


def link(heading: str) -> str:
    return "[{}](#{})".format(heading, re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-"))


def unquote(literals: str) -> str:
    """The text of adjacent string literals of C; empty for NULL."""
    return "".join(json.loads(literal) for literal in re.findall(STRING, literals))


def run(*command: str) -> str:
    """The empty environment keeps the caller's settings and terminal out of the output."""
    return subprocess.check_output(command, env={}, stdin=subprocess.DEVNULL, encoding="utf-8").strip()


def commands(program: str) -> Blocks:
    yield "# Commands"
    yield "`testmesh help COMMAND` prints these texts. [Command line](../use/cli.md) introduces the client."
    names = []
    for group, lines in re.findall(r"^(\w[^(\n]*).*\n((?:  .*\n)+)", run(program, "help"), re.M):
        rows = [line.split(None, 1) for line in lines.splitlines()]
        names += [name for name, _ in rows]
        yield f"**{group.strip()}**"
        yield "\n".join(f"* {link(name)}: {summary}" for name, summary in rows)
    for name in names:
        yield f"## {name}"
        text = run(program, "help", name)
        yield "See [Options of a node](options.md)." if name == "node" else f"```text\n{text}\n```"
        for subcommand in re.findall(r"^  (\S+)", text.partition("Subcommands:")[2].split("\n\n")[0], re.M):
            yield f"### {name} {subcommand}"
            yield f"```text\n{run(program, 'help', name, subcommand)}\n```"


def options(program: str) -> Blocks:
    yield "# Options of a node"
    yield "You can set an option of `testmesh node` in three ways, in this order of precedence:"
    yield ("1. a flag: `testmesh node --slots 4`\n2. an environment variable: `TESTMESH_SLOTS=4`\n"
           "3. a line in the file that `--config` names: `slots = 4`")
    yield ("Write sizes as 64K, 512M or 2G, and times as 250ms, 90s, 5m, 2h or 30d. "
           "[Operations](../operators/operations.md) shows how to run a node.")
    head, *groups = re.split(r"\n\| \*\*(.+)\*\*.*", run(program, "options-markdown"))
    for title, rows in zip(groups[::2], groups[1::2]):
        yield f"## {title}"
        yield head + rows


class PluginParser:
    """Stands in for pytest's parser and its group of options, and records the plugin's declarations."""

    def __init__(self) -> None:
        self.options: list[SimpleNamespace] = []
        self.settings: dict[str, str | None] = {}  # the type of each key

    def getgroup(self, *_: str) -> PluginParser:
        return self

    def addoption(self, name: str, **attributes: Any) -> None:
        self.options.append(SimpleNamespace(dest=name.lstrip("-").replace("-", "_"), names=lambda: [name],
                                            attrs=lambda: attributes))

    def addini(self, key: str, _: str, **attributes: Any) -> None:
        self.settings[key] = attributes["type"]


def plugin_rows() -> Iterator[list[str]]:
    """pytest is replaced by a mock, so that the page depends neither on its presence nor on its version."""
    parser = PluginParser()
    with mock.patch.dict(sys.modules, pytest=mock.Mock()), mock.patch("sys.path", [str(ROOT / "python"), *sys.path]):
        importlib.import_module("testmesh.plugin").pytest_addoption(parser, mock.Mock())
    for option in parser.options:
        attributes = option.attrs()
        value = "|".join(attributes.get("choices", ())) or attributes.get("metavar", "")
        usage = f"{option.names()[0]} {f'[{value}]' if attributes.get('nargs') == '?' else value}".strip()
        setting = f"`{option.dest}`{INI_TYPES[parser.settings[option.dest]]}" if option.dest in parser.settings else ""
        yield [f"`{usage}`", setting, attributes["help"]]


def plugin() -> Blocks:
    yield "# Options of the pytest plugin"
    yield ('`pytest --help` prints these texts, in which "here" is your machine. [pytest](../teams/pytest.md) shows '
           "the options in use.")
    yield table("Option Setting Meaning", plugin_rows())
    yield ("A setting belongs in pytest's own settings, such as `pytest.ini` or `pyproject.toml`. The command line "
           "replaces a single value and extends a list. The option of a list may be repeated.")
    yield "```ini\n[pytest]\nmesh_dist = load\nmesh_env = API_KEY SENTRY_DSN\n```"


def type_of(schema: Json) -> str:
    if "$ref" in schema:
        return link(schema["$ref"].split("/")[-1])
    if "enum" in schema or "const" in schema:
        return ", ".join(f"`{json.dumps(value)}`" for value in schema.get("enum") or [schema["const"]])
    if "items" in schema:
        return "list of " + type_of(schema["items"])
    if isinstance(schema.get("additionalProperties"), dict):
        return "map of " + type_of(schema["additionalProperties"])
    if "type" not in schema:
        return (" and ".join(map(type_of, schema.get("allOf", []))) or
                " or ".join(map(type_of, schema.get("oneOf", []))) or "any")
    kind = schema["type"] if isinstance(schema["type"], str) else " or ".join(schema["type"])
    return kind.replace("string", {"binary": "file", "date-time": "time"}.get(schema.get("format", ""), "string"))


def field(name: str, schema: Json, is_required: bool) -> list[str]:
    notes = ["required"] if is_required else []
    notes += [text.format(schema[key]) for key, text in LIMITS.items() if schema.get(key)]
    if "default" in schema:
        notes.append(f"default `{json.dumps(schema['default'])}`")
    meaning, limits = schema.get("description", "").rstrip("."), ", ".join(notes)
    return [f"`{name}`", type_of(schema), f"{meaning} ({limits})" if meaning and limits else meaning or limits]


def fields(schema: Json, is_request: bool, path: str = "") -> Iterator[list[str]]:
    """A row for each field, and for nested fields with paths such as `nodes[].address`."""
    # `%passed` is a pattern, because generators of clients would give it the same name as `passed`.
    patterns = {key.strip("^$"): inner for key, inner in schema.get("patternProperties", {}).items()}
    for name, inner in {**patterns, **schema.get("properties", {})}.items():
        yield field(f"{path}.{name}".lstrip("."), inner, is_request and name in schema.get("required", []))
        yield from fields(inner, is_request, f"{path}.{name}")
    for key, suffix in ("items", "[]"), ("additionalProperties", ".*"):
        if isinstance(schema.get(key), dict):
            yield from fields(schema[key], is_request, path + suffix)
    for part in schema.get("allOf", []):
        yield from fields(part, is_request, path)


def body(title: str, message: Json, is_request: bool) -> Blocks:
    schemas = {media: value["schema"] for media, value in message.get("content", {}).items()}
    forms = ", ".join(type_of(schema) if schema.keys() & {"$ref", "allOf"} else f"`{media}`"
                      for media, schema in schemas.items())
    meaning = escape(message.get("description", "").rstrip("."))
    yield f"**{title}:** " + (f"{meaning} ({forms})." if meaning and forms else f"{meaning or forms}.")
    rows = {row[0]: row for schema in schemas.values() for row in fields(schema, is_request)}
    if rows:
        yield table("Field Type Meaning", rows.values())


def route(operation: Json, request_bodies: Json) -> Blocks:
    yield escape(f"{operation['summary']}. {operation.get('description', '')}".strip())
    yield from (f"Needs {TOKENS[name]}." for scheme in operation.get("security", []) for name in scheme)
    rows = [field(f"?{each['name']}=" if each["in"] == "query" else f"{each['name']}:", {**each["schema"], **each},
                  each.get("required", False)) for each in operation.get("parameters", []) if each["in"] != "path"]
    if rows:
        yield table("Parameter Type Meaning", rows)
    if request := operation.get("requestBody"):
        if "$ref" in request:
            request = request_bodies[request["$ref"].split("/")[-1]]
        yield from body("Request", request, True)
    for status, response in operation["responses"].items():
        if "application/problem+json" not in response.get("content", {}):
            yield from body(status.replace("default", "Otherwise"), response, False)


def api() -> Blocks:
    document = json.loads((ROOT / "docs/openapi.json").read_bytes())
    routes = {f"{method.upper()} {path}": operation for path, item in document["paths"].items()
              for method, operation in item.items() if method != "parameters"}
    yield "# Routes and fields"
    yield ("This page shows [openapi.json](../openapi.json). [HTTP API](../use/api.md) has examples, and "
           "[Errors](errors.md) lists the codes of refusals.")
    yield escape(document["info"]["description"])
    yield "## Routes"
    yield table("Route Purpose", ([link(name), operation["summary"]] for name, operation in routes.items()))
    for name, operation in routes.items():
        yield f"### {name}"
        yield from route(operation, document["components"]["requestBodies"])
    yield "## Objects"
    requests = json.dumps([operation.get("requestBody") for operation in routes.values()])
    for name, schema in sorted(document["components"]["schemas"].items()):
        yield f"### {name}"
        if text := schema.get("description"):
            yield escape(text[0].upper() + text[1:].rstrip(".") + ".")
        rows = list(fields(schema, f'/schemas/{name}"' in requests))
        yield table("Field Type Meaning", rows) if rows else f"Type: {type_of(schema)}."


def errors() -> Blocks:
    yield "# Errors"
    yield ("The API reports an error as a [problem document](api.md#problem). Its `code` never changes, so programs "
           "can depend on it. `GET /problems/CODE` explains one code.")
    _, *groups = re.split(r"/\* ---- (.+) ---- \*/", (ROOT / "node/http/problems.tbl").read_text("utf-8"))
    for index, (title, text) in enumerate(zip(groups[::2], groups[1::2])):
        rows = re.findall(rf'^PROBLEM\("(.+?)",\s*(\d+),\s*({STRING}),((?:\s*{STRING})*)', text, re.M)
        assert len(rows) == text.count("PROBLEM("), f"cannot read a row of problems.tbl under {title!r}"
        yield "## " + (title[0].upper() + title[1:].split(",")[0] if index else "General")
        yield table("Code Status Meaning", ([f"`{code}`", status, f"{unquote(meaning)}. {unquote(hint)}".strip()]
                                            for code, status, meaning, hint in rows))


def codes() -> Blocks:
    yield "# Codes of messages"
    yield ("The texts of messages may change in any release. Where a program may need to act on one, the "
           "[API](api.md#project) gives its code, which never changes. [Errors](errors.md) have their own codes.")
    _, *groups = re.split(r"/\* ---- (.+) ---- \*/", (ROOT / "proto/base/messages.tbl").read_text("utf-8"))
    for title, text in zip(groups[::2], groups[1::2]):
        yield "## " + title[0].upper() + title[1:]
        rows = re.findall(rf'^(?:MESSAGE|CAVEAT)\(\w+, "(.+?)", ({STRING})', text, re.M)
        yield table("Code Meaning", ([f"`{code}`", unquote(meaning)] for code, meaning in rows))


def fallbacks() -> Blocks:
    source = (ROOT / "node/prepare/fallbacks.tbl").read_text("utf-8")
    keeps = dict(re.findall(r"KEEP_(\w+), +/\* (.+) \*/", (ROOT / "node/prepare/fallbacks.h").read_text("utf-8")))
    rows = re.findall(rf"^FALLBACK\(\w+, +\w+, +(\w+), +({STRING}), ({STRING})", source, re.M)
    assert len(rows) == source.count("\nFALLBACK("), "cannot read a row of fallbacks.tbl"
    yield "# Fallbacks"
    yield ("If the [detected](detection.md) set-up of a project does not work, the first node tries the first row that "
           "applies, and a note says what has changed. All other nodes follow its choice. Failed tests never cause a "
           "fallback. Failed imports cause none in strict mode, in a rerun or with an instructor's tests.")
    yield table("Trigger Change Kept",
                ([unquote(trigger), unquote(change), keeps[keep]] for keep, trigger, change in rows))


def families(source: str) -> Iterator[list[str]]:
    """The metrics of a C file. A running node would omit the labels of metrics that have no samples yet."""
    start = rf'(?i)_(counter|gauge|histogram|reasons)(?:\(\s*out)?,\s*"(\w+)",((?:\s*{STRING})+)'
    parts = re.split(start, source)
    for kind, name, text, rest in zip(parts[1::4], parts[2::4], parts[3::4], parts[4::4]):
        samples = rest.split("\n}")[0]
        labels = re.findall(r'\{"(\w+)",' if "exposition_labels" in samples else r'(?:^,\s*|_LABEL\()"(\w+)"', samples)
        if kind == "reasons":  # put_reasons() of metrics_http.c
            kind, labels = "counter", ["reason"]
        yield [f"`{name}`", kind.lower(), ", ".join(f"`{label}`" for label in dict.fromkeys(labels)), unquote(text)]


def metrics() -> Blocks:
    yield "# Metrics"
    yield ("`GET /metrics` returns these metrics of one node, in the Prometheus text format. "
           "[Monitoring](../operators/monitoring.md) shows how to collect them.")
    for path in sorted(ROOT.glob("node/**/metrics*.c"), key=lambda path: list(METRICS).index(path.stem)):
        yield f"## {METRICS[path.stem]}"
        yield table("Metric Type Labels Meaning", families(path.read_text("utf-8")))


def setting_rows() -> dict[str, list[SimpleNamespace]]:
    """The rows of settings.tbl, by group."""
    _, *groups = re.split(r"/\* ---- (.+) ---- \*/", (ROOT / "proto/base/settings.tbl").read_text("utf-8"))
    cell = rf", +({STRING}|NULL)"
    found = {}
    for title, text in zip(groups[::2], groups[1::2]):
        rows = re.findall(rf"^SETTING\(\w+{cell}, +\w+(?:\(.*?\))?{cell * 6}\)", text, re.M)
        assert len(rows) == text.count("SETTING("), f"cannot read a row of settings.tbl under {title!r}"
        found[title] = [SimpleNamespace(**dict(zip(SETTING_COLUMNS, map(unquote, row)))) for row in rows]
    return found


def settings_page() -> str:
    """The page is written by hand, except for the table after each marker."""
    groups = setting_rows()
    tables = {title: table("Key Example Default Meaning",
                           ([f"`{row.key}`", f"`{row.example}`", row.default and f"`{row.default}`", row.sentence]
                            for row in rows)) for title, rows in groups.items()}
    by_sources: dict[tuple[str, ...], list[str]] = {}
    for row in (row for rows in groups.values() for row in rows):
        by_sources.setdefault((row.in_project, row.in_class, row.in_mirror), []).append(f"`{row.key}`")
    tables["sources"] = table("Settings Project Class Mirror", (
        [", ".join(keys), *(", ".join(map(SOURCES.__getitem__, letters)) or "–" for letters in modes)]
        for modes, keys in by_sources.items()))
    return re.sub(r"(<!-- docs/generate.py writes the table (\w+)\. -->\n\n)(?:\|.*\n)*",
                  lambda found: found[1] + tables[found[2]] + "\n", (REFERENCE / "settings.md").read_text("utf-8"))


def pages(program: str) -> dict[Path, str]:
    blocks = {"commands": commands(program), "options": options(program), "plugin": plugin(), "api": api(),
              "errors": errors(), "codes": codes(), "metrics": metrics(), "fallbacks": fallbacks()}
    notice = "<!-- Written by docs/generate.py. Do not edit. -->"
    whole = {REFERENCE / f"{name}.md": "\n\n".join([notice, *page]) + "\n" for name, page in blocks.items()}
    return {**whole, REFERENCE / "settings.md": settings_page()}


if __name__ == "__main__":
    if len(sys.argv) != 2 or not Path(sys.argv[1]).is_file():
        sys.exit(__doc__)
    for target, content in pages(str(Path(sys.argv[1]).resolve())).items():
        target.write_text(content, "utf-8")
