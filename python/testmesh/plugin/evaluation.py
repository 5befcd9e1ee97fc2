"""One evaluation, that is, one run on the mesh. remote.py calls submit(), follow() and fetch(), in that order.

submit() sends as little as it can: the changes since this checkout's last run, or else the changes against an
evaluation with the same name, or else all files. The node responds with a digest of the tree that it has assembled. If
that differs from the local digest, the evaluation is cancelled and all files are sent again.

The document is the JSON of GET /evaluation/ID.
"""

from __future__ import annotations

import contextlib
import fnmatch
import functools
import http.client
import json
import shutil
import time
import urllib.parse
from typing import IO, Any, Callable, Iterable, Iterator, NamedTuple

import pytest

from testmesh.plugin import base, listing, mode, tree
from testmesh.plugin.client import BUSY_RETRY_S, OUTAGE_RETRY_S, Busy, Form, Node, NoNode, Refused
from testmesh.plugin.early_failures import EarlyFailures
from testmesh.plugin.early_upload import EarlyUpload
from testmesh.plugin.sent_files import JSON_MAX, Change, SentFiles

SERVER_ERROR = 500
PYTHON_MISSING = "python-missing"  # the code with which a node refuses to mirror a Python that no node has
PAGE_SIZE = 1000
PROGRESS_INTERVAL_S = 10  # between two progress lines, if the output is not a terminal
# The wait before a run is cancelled for a failure, so that a nearly finished run delivers all its results.
GRACE_S = 0.2
SUGGESTION_MIN_S = 10  # a shorter evaluation gets no suggestion
NAME_MAX = 100  # bytes of the name of an evaluation
FIRST_VARIABLE = "TESTMESH_FIRST"  # lists the files that the mesh starts first, separated by colons
FIRST_MAX = 2000  # bytes of its value


class Results(NamedTuple):
    document: dict[str, Any]
    tests: list[dict[str, Any]]
    warnings: list[dict[str, Any]]


class MeshFault(Exception):
    """A failure of the mesh itself, not of the tests."""


class Progress:
    """Shows the progress: in one rewritten line on a terminal, and otherwise in an occasional new line."""

    def __init__(self, config: pytest.Config) -> None:
        self.reporter: Any = config.pluginmanager.getplugin("terminalreporter")
        self.is_live = bool(self.reporter and getattr(self.reporter, "isatty", False))
        self.is_quiet = getattr(config.option, "verbose", 0) < 0
        self.printed_at = time.monotonic()
        self.has_shown_wait = False

    def show_wait(self, text: str) -> None:
        """A log gets the first wait at once, because no further event may come for minutes. So does a slow step."""
        if self.is_live or self.has_shown_wait:
            self.show(text)
        else:
            self.alert(text, False)
            self.printed_at = time.monotonic()
        self.has_shown_wait = True

    def show(self, text: str) -> None:
        now = time.monotonic()
        if self.is_live:
            self.reporter.rewrite(("mesh: " + text)[:shutil.get_terminal_size().columns - 1], erase=True)
        elif self.reporter and not self.is_quiet and now - self.printed_at >= PROGRESS_INTERVAL_S:
            self.printed_at = now
            self.reporter.write_line("mesh: " + text)

    def _erase(self) -> None:
        if self.is_live:
            self.reporter.rewrite("", erase=True)
            self.reporter.rewrite("")

    def alert(self, text: str, is_failure: bool = True) -> None:
        """Prints a permanent line, at every verbosity."""
        self._erase()
        if self.reporter:
            self.reporter.write_line("mesh: " + text, red=is_failure)
            self.reporter.flush()

    def end(self, text: str) -> None:
        self._erase()
        if self.reporter and not self.is_quiet:
            self.reporter.write_line("mesh: " + text)


def describe_progress(document: dict[str, Any]) -> str:
    passed = sum(project.get("passed") or 0 for project in document["projects"].values())
    done, left = document.get("executed", 0), document.get("executing", 0) + document.get("pending", 0)
    if not done + left or any(project.get("outcome") == "setup_failed" for project in document["projects"].values()):
        return f"preparing: {document['step']}" if "step" in document else "preparing"
    bad = count_failures(document["projects"].values())
    return f"{done} of {done + left} modules, {passed} tests passed" + (f", {bad} failed" if bad else "")


def count_failures(parts: Iterable[dict[str, Any]]) -> int:
    return sum((part.get("failed") or 0) + (part.get("errors") or 0) for part in parts)


class Evaluation:
    """`files` maps each name in the upload to its local path. `secrets` are variables for the tests."""

    def __init__(self, config: pytest.Config, node: Node, files: dict[str, str], secrets: dict[str, str]) -> None:
        self.node, self.files = node, files
        self.secrets = {"env": json.dumps(secrets)} if secrets else {}  # a field of the form
        name = config.rootpath.name
        self.name_field = {"name": name} if name.isprintable() and 0 < len(name.encode()) <= NAME_MAX else {}
        self.progress = Progress(config)
        # follow() calls it at each event, and so only after the upload. False cancels the evaluation.
        self.meanwhile: Callable[[], bool] = lambda: True
        self.sent_files = SentFiles(config)
        self.patterns = [pattern.rpartition("/")[2] for pattern in config.getini("python_files")]
        self.id = ""
        self.tree: str | None = None  # the node's digest of the files; the response to a repeated request has none
        self.has_sent_all = False
        self.cancelled = ""  # the last id that cancel() was called for
        self.zips: dict[str, bytes] = {}  # the downloaded ones, by their hash
        self.early_upload = EarlyUpload(node)
        config.add_cleanup(self.early_upload.close)

    @functools.cached_property
    def named_base(self) -> base.Base | None:
        return base.find(self.node, self.name_field["name"], self.files) if self.name_field else None

    def start_early_upload(self) -> None:
        """Begins to upload the files that are known before submit(), unless only changes will be sent."""
        if self.node.is_checked and not self.sent_files.before and not self.named_base:
            self.early_upload.begin(self.files)

    def submit(self, options: dict[str, Any], failed: list[str] | None) -> None:
        """Uploads the files and starts the evaluation. The mesh begins with the files in `failed` and the changed test
        files. If `failed` is None, no file is preferred."""
        if not self.node.is_checked:  # it was busy when pytest started
            self.node.check_version(self.node.request_retrying("GET", "/ping", on_busy=self.progress.show))
        self.sent_files.scan(self.files)
        first = "" if failed is None else self._choose_first(failed)
        if first:
            options = {**options, "variables": {**options.get("variables", {}), FIRST_VARIABLE: first}}
        self._send_exact({**options, "exact": True})

    def _send_exact(self, options: dict[str, Any]) -> None:
        """Submits, and verifies the node's digest. Raises MeshFault if it differs even after a full upload."""
        self._send_changes_or_all(options)
        if self._has_same_tree():
            return
        self.cancel()
        self.sent_files.save(None)
        with tree.pack(self.files) as archive:
            # Compare with the bytes that are sent: a file that keeps changing is no fault of the mesh.
            self.sent_files.files = listing.read_zip(archive)
            self._send("/evaluation", json.dumps(options), archive, **self.name_field)
        if not self._has_same_tree():
            self.cancel()
            stored = base.fetch_listing(self.node, self.id)
            change = stored.change(self.sent_files.files) if stored else None
            paths = mode.join_names(change.changed + change.removed) if change else ""
            raise MeshFault(f"its files differ from the ones that were sent: {paths or 'no listing shows where'}")

    def _has_same_tree(self) -> bool:
        return not self.tree or self.tree == listing.digest(self.sent_files.files)

    def remember(self, document: dict[str, Any]) -> None:
        """Makes this evaluation the base of the next."""
        self.sent_files.save(self.id if document.get("projects") else None)

    def _send_changes_or_all(self, options: dict[str, Any]) -> None:
        if not (self._send_changes(options, self.sent_files.change())
                or self._send_changes(options, self._diff_named_base())):
            self._send_all(options)

    def _diff_named_base(self) -> Change | None:
        """Returns the changes against an evaluation of the same name. None if there is none, or if more than half of
        the bytes differ."""
        if not self.named_base:
            return None
        rows = self.sent_files.files
        change = self.named_base.change(rows)
        is_small = 2 * sum(rows[name][1] for name in change.changed) <= sum(row[1] for row in rows.values())
        return change if is_small else None

    def _choose_first(self, failed: list[str]) -> str:
        """Returns the value of FIRST_VARIABLE: the files that are most likely to fail, as many as fit."""
        change = self.sent_files.change()
        changed = [path for path in (change.changed if change else ())
                   if any(fnmatch.fnmatch(path.rpartition("/")[2], pattern) for pattern in self.patterns)]
        text = ""
        for path in dict.fromkeys(failed + changed):
            if path in self.files and path.isprintable() and len((text + path).encode()) < FIRST_MAX:
                text += path + ":"
        return text[:-1]

    def _send_all(self, options: dict[str, Any]) -> None:
        self.has_sent_all = True
        self.progress.show(f"sending {len(self.files)} files")
        if made := self.early_upload.finish(self.files,
                                            {"options": json.dumps(options), **self.secrets, **self.name_field}):
            self._take_response(made)
            return
        with tree.pack(self.files) as archive:
            self._send("/evaluation", json.dumps(options), archive, **self.name_field)

    def _send_changes(self, options: dict[str, Any], change: Change | None) -> bool:
        """Submits only the changes against an earlier evaluation. Returns False if there is no such base, the list of
        changes is too long, or the node refuses them."""
        if not change:
            return False
        request: dict[str, Any] = {"options": options}
        files = change.changed
        if (change.removed or not change.is_rerun) and not files:  # an archive must have a file, so send the smallest
            files = [min(self.sent_files.files, key=lambda path: self.sent_files.files[path][1])]
        if not change.is_rerun:
            request = {**options, "changes": {"of": change.evaluation, "removed": change.removed}}
        elif files:
            request["changes"] = {"removed": change.removed}
        text = json.dumps(request)
        if len(text.encode()) > JSON_MAX:
            return False
        self.progress.show(f"sending {len(change.changed)} of {len(self.files)} files")
        archive = tree.pack({name: self.files[name] for name in files}) if files else None
        try:
            if change.is_rerun:
                self._send(f"/evaluation/{change.evaluation}/rerun", text, archive)
            else:
                self._send("/evaluation", text, archive, **self.name_field)
            return True
        except Refused as error:
            if error.status >= SERVER_ERROR or (change.is_rerun and error.code == PYTHON_MISSING):
                raise
            return False  # if the request itself is wrong, the full upload will report that
        finally:
            if archive:
                archive.close()

    def _send(self, path: str, options: str, archive: IO[bytes] | None, **fields: str) -> None:
        form = Form({"options": options, **self.secrets, **fields}, archive, tree.ZIP_NAME)
        self._take_response(self.node.request_retrying("POST", path, form, self.progress.show))

    def _take_response(self, response: dict[str, Any]) -> None:
        self.id, self.tree = str(response["id"]), response.get("tree")
        for note in response.get("notes", ()):
            self.progress.alert(note, is_failure=False)

    def follow(self, maxfail: int, early: EarlyFailures, waits: bool, is_last: Callable[[bytes], bool]) -> bool:
        """Shows the progress until the evaluation ends. Cancels it after `maxfail` failures (0: no limit), or once a
        process has returned a zip for which `is_last` holds.

        With `waits`, only the results of finished modules count, and not the provisional failures in `early`. Returns
        whether provisional failures have stopped the run."""
        projects: dict[str, Any] = {}
        done: dict[str, Any] = {}  # the results of finished modules
        last_event_at = time.monotonic()
        while True:
            try:
                for name, data in self.node.stream_events(f"/evaluation/{self.id}/events?early=1&turns=1"):
                    last_event_at = time.monotonic()
                    if name == "end":
                        return False
                    if name == "test":
                        early.add_event(data)
                    elif name == "turn":
                        early.add_turn(data["turn"])
                    elif name:
                        projects.update(data.get("projects", {}))  # an event lists only the changed projects
                        for modules in data.get("module_results", {}).values():
                            done.update((path, each) for path, each in modules.items() if each.get("status") == "done")
                        early.show_repeats(data)
                        if self._ends_early(data, is_last):
                            return False
                        if "wait" in data:
                            self.progress.show_wait(data["wait"]["message"])
                        elif "node" in data.get("preparation", {}):
                            self.progress.show_wait(data["preparation"]["message"])
                        else:
                            self.progress.show(describe_progress({**data, "projects": projects}))
                    excused = count_failures(done.get(path, {}) for path in early.excused)
                    if not self.meanwhile() or (maxfail and count_failures(projects.values()) - excused >= maxfail):
                        self.cancel()
                        return False
                    if maxfail and not waits and len(early.failed) >= maxfail:
                        time.sleep(GRACE_S)
                        self.cancel()
                        return True
                raise NoNode(f"the stream of {self.node.name} broke")
            except (OSError, http.client.HTTPException, NoNode) as error:
                pause, limit = (max(1, error.seconds), BUSY_RETRY_S) if isinstance(error, Busy) else (1, OUTAGE_RETRY_S)
                if time.monotonic() - last_event_at + pause > limit:
                    raise MeshFault(str(error) or type(error).__name__) from None
                time.sleep(pause)

    def _ends_early(self, event: dict[str, Any], is_last: Callable[[bytes], bool]) -> bool:
        with contextlib.suppress(MeshFault):  # a later result may have replaced the zip
            if (event.get("executing") or event.get("pending")) and any(map(is_last, self.fetch_zips(event))):
                time.sleep(GRACE_S)
                self.cancel()
                return True
        return False

    def cancel(self) -> bool:
        """Returns whether a node has responded. If none has, the evaluation may run to its end."""
        self.cancelled = self.id
        try:
            with contextlib.suppress(Refused):  # it has ended already
                self.node.request("DELETE", f"/evaluation/{self.id}")
        except NoNode:
            return False
        return True

    def tell_handed_back(self, document: dict[str, Any], tests: int) -> None:
        """Tells the mesh how many tests have run here, if that is more than it has handed back itself."""
        if document and tests > sum(project.get("elsewhere", 0) for project in document["projects"].values()):
            with contextlib.suppress(Busy, NoNode, Refused):
                self.node.request("PUT", f"/evaluation/{self.id}/handed-back?tests={tests}")

    def lacks_python(self, version: str) -> bool:
        """Whether it is known that no node has this minor version."""
        try:
            nodes = self.node.request("GET", "/nodes").get("nodes", ())
        except (Busy, NoNode, Refused):
            return False
        offered = {each for node in nodes for each in node.get("tools", {}).get("pythons", ())}
        return bool(offered) and version not in offered

    def delete(self, id: str) -> bool:
        try:
            self.node.request("DELETE", f"/evaluation/{id}?purge=1")
        except (Busy, NoNode, Refused):
            return False
        return True

    def fetch(self) -> Results:
        document = self.node.request_retrying("GET", f"/evaluation/{self.id}")
        for modules in document.get("module_results", {}).values():
            for module in modules.values():
                if self.cancelled == self.id and not module.get("outcome"):  # the document lags behind a cancellation
                    module["outcome"] = "cancelled"
        tests: list[dict[str, Any]] = []
        warned: list[dict[str, Any]] = []
        cursor = ""
        while cursor is not None:
            page = self.node.request_retrying("GET", f"/evaluation/{self.id}/tests?reports=1&limit={PAGE_SIZE}" +
                                              (f"&cursor={cursor}" if cursor else ""))
            if page.get("missing"):
                raise MeshFault(f"no node has the results of {page['missing'][0]['module']} any more")
            tests += page["items"]
            warned += page.get("warnings", [])
            cursor = page["next"]
        return Results(document, tests, warned)

    def suggestions(self, document: dict[str, Any], name: Callable[[str], str]) -> list[str]:
        """Returns the node's advice if dividing a long module would shorten the run. `name` makes a path local."""
        if document.get("_run_info", {}).get("eval_time", 0) < SUGGESTION_MIN_S:
            return []
        try:
            found = self.node.request("GET", f"/evaluation/{self.id}/bottleneck")
        except (Busy, NoNode, Refused):
            return []
        if found["help"] != "divide":
            return []
        return [name(found["module"]) + found["message"].removeprefix(found["module"])]

    def fetch_zips(self, document: dict[str, Any]) -> Iterator[bytes]:
        """The archives of files that the processes returned."""
        places = {name: f"{project}/{path}" for project, found in document.get("module_results", {}).items()
                  for path, module in found.items() for name in (module.get("files"), *module.get("more_files", ()))
                  if name}
        for name, place in places.items():
            try:
                if name not in self.zips:
                    self.zips[name] = self.node.request_retrying(
                        "GET", f"/evaluation/{self.id}/files/{urllib.parse.quote(place)}?hash={name}")
            except Refused as error:
                raise MeshFault(f"{place}: {error}") from None
            yield self.zips[name]
