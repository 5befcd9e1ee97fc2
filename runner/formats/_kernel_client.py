"""The client side of a notebook's Jupyter kernel, used by _kernel.py in the test process.

It adapts nbclient to run one cell at a time, starts _kernel_main.py as the kernel, and reads the outputs of a cell as
nbgrader does.
"""
from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import shutil
import signal
import sys
import tempfile
from typing import Any, Callable

import zmq
from jupyter_client.kernelspec import KernelSpec, KernelSpecManager
from jupyter_client.manager import AsyncKernelManager
from nbclient import NotebookClient
from nbclient.exceptions import DeadKernelError
from nbformat import NotebookNode
from nbformat.v4 import nbbase

from . import PACKAGE
from ._cells import MESSAGE_KEY, Outcome

START_S = 120
NEVER_S = 10**6   # Turns off nbclient's timeout. The node's limit applies, which allows for a busy machine.
TEXT_KEPT = 8192  # characters of each stream of a cell
LINES_MAX = 1000  # nbgrader's LimitOutput drops later lines before the cell is graded
SOCKET_PATH_MAX = 100
# The program of the kernel process. The archive of this package has other libraries too, so it is on sys.path only
# while the package is imported.
LAUNCH = """import sys
place, name, *arguments = %a
sys.path[:] = [place, *filter(None, sys.path)]
__import__(name)
del sys.path[0]
__import__(name + "._kernel_main")._kernel_main.main(*arguments)
"""


class Specs(KernelSpecManager):
    """Always supplies our own kernel, and ignores those that are installed on the machine."""
    program = ""

    def get_kernel_spec(self, kernel_name: str) -> KernelSpec:
        return KernelSpec(argv=[sys.executable, "-c", self.program, "-f", "{connection_file}"], language="python")


class Client(NotebookClient):
    """The connection to one kernel. `on_message` gets the content of each message of our own type, MESSAGE_KEY, and the
    text that was printed before it. `km` and `kc` are nbclient's kernel manager and kernel client."""
    km: Any
    kc: Any

    def __init__(self, on_message: Callable[[Any, str], None]) -> None:
        quiet = logging.Logger(MESSAGE_KEY, logging.CRITICAL)
        super().__init__(NotebookNode(cells=[]), allow_errors=True, iopub_timeout=NEVER_S, record_timing=False,
                         log=quiet)
        nbbase.validate = lambda *_, **__: None  # no output is saved, and the schema takes 60 ms to compile
        self.on_message = on_message
        self.printed = ""
        self.process: Any = None
        self.loop = asyncio.new_event_loop()
        self.folder = tempfile.mkdtemp()

    def start(self, root: str, directory: str, seed: int) -> None:
        """Starts the kernel in `directory`, and waits until it is ready. If it exits, raises RuntimeError with its
        output."""
        specs, address = Specs(), os.path.join(self.folder, "socket")
        specs.program = LAUNCH % [*os.path.split(sys.modules[PACKAGE].__path__[0]), root, seed]
        self.km = AsyncKernelManager(
            kernel_spec_manager=specs, connection_file=os.path.join(self.folder, "kernel.json"), log=self.log,
            transport="ipc", ip=address if len(os.fsencode(address)) <= SOCKET_PATH_MAX else "@" + os.urandom(16).hex())
        with tempfile.TemporaryFile() as errors:
            try:
                self.loop.run_until_complete(self._connect(directory, errors))
            except RuntimeError as error:
                errors.seek(0)
                text = errors.read(TEXT_KEPT).decode("utf-8", "replace").strip()
                raise RuntimeError("%s\n\n%s" % (text.rpartition("\n")[2] or error, text)) from None

    async def _connect(self, directory: str, errors: Any) -> None:
        # With this variable, ipykernel would not capture the output of child processes.
        variables = {name: value for name, value in os.environ.items() if name != "PYTEST_CURRENT_TEST"}
        await self.async_start_new_kernel(cwd=directory, env=variables, stdout=errors, stderr=errors)
        # jupyter_client has no provisioner before version 7.
        self.process = self.km.provisioner.process if hasattr(self.km, "provisioner") else self.km.kernel
        self.kc = self.km.client()
        self.kc.context.setsockopt(zmq.RCVHWM, 0)  # a full queue would drop outputs
        self.kc.context.setsockopt(zmq.RECONNECT_IVL, 20)  # ms
        self.kc.start_channels(stdin=False, hb=False, control=False)
        await self.kc.wait_for_ready(timeout=START_S)
        self.kc.allow_stdin = False

    def run(self, source: str, place: str, scope: str, is_internal: bool) -> Outcome | None:
        """Runs a cell, and returns its outcome, or None if the kernel has died. `place` names the cell in tracebacks,
        and `scope` selects its random seed. An internal cell stays out of IPython's history."""
        if not source.strip():
            return Outcome()
        cell = NotebookNode(cell_type="code", source=source, metadata={})
        self.nb.cells.append(cell)
        self.printed = ""
        self.kc.session.metadata[MESSAGE_KEY] = [place, scope]
        try:
            self.loop.run_until_complete(
                self.async_execute_cell(cell, len(self.nb.cells) - 1, store_history=not is_internal))
        except DeadKernelError:
            return None
        assert self.task_poll_for_reply
        return read_outputs(cell.outputs, self.task_poll_for_reply.result()["content"], place, self.printed)

    def process_message(self, msg: dict[str, Any], cell: NotebookNode, cell_index: int) -> Any:
        """Handles a message, and prevents a lost wakeup. An output widget sends on the shell socket without the event
        loop, which consumes ZeroMQ's signal that the cell's reply has arrived. Reading EVENTS makes pyzmq check
        again."""
        out = super().process_message(msg, cell, cell_index)
        self.kc.shell_channel.socket.get(zmq.EVENTS)
        return out

    def output(self, outs: list[Any], msg: dict[str, Any], display_id: str | None, cell_index: int) -> Any:
        """Receives each message that nbclient does not handle itself. Dispatches our own messages, and limits the
        output that is kept."""
        kind, content = msg["msg_type"], msg["content"]
        if kind == MESSAGE_KEY:
            printed, self.printed = self.printed, ""
            return self.on_message(content, printed)
        if kind == "display_data":
            content["data"] = {}
        if kind != "stream":
            return super().output(outs, msg, display_id, cell_index)
        if content["name"] == "stdout":
            self.printed += content["text"][:TEXT_KEPT - len(self.printed)]
        earlier = () if self.clear_before_next_output else reversed(outs)
        lines = next((out.lines for out in earlier if "lines" in out), 0)  # the line count of all streams so far
        if lines >= LINES_MAX:
            return None
        out = super().output(outs, msg, display_id, cell_index)
        if out:
            out.update(lines=lines + out.text.count("\n") + 1, text=out.text[:TEXT_KEPT])
        return out

    def send_signal(self, number: int) -> None:
        """Sends a signal to the kernel and its child processes."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, number)

    def describe_end(self) -> str:
        status = self.process.wait()
        return "died (%s)" % signal.strsignal(-status) if status < 0 else "exited with status %d" % status

    def close(self) -> None:
        """Kills the kernel, since an orderly shutdown would only take time, and frees the sockets and files."""
        if self.process:
            self.send_signal(signal.SIGKILL)
            self.process.wait()
        for owner in filter(None, (self.kc, self.km)):
            owner.context.destroy(linger=0)
        self.loop.close()
        shutil.rmtree(self.folder, ignore_errors=True)


def read_outputs(outputs: list[Any], reply: dict[str, Any], place: str, printed: str) -> Outcome:
    """Reduces a cell's outputs to an Outcome: the first error, the first value, and the standard error before that
    value. Some errors appear only in the kernel's `reply`."""
    errors = ["\n".join(out.traceback) or out.ename for out in outputs if out.output_type == "error"]
    if reply["status"] != "ok":
        errors.append("%s: %s: %s" % (place, reply.get("ename"), reply.get("evalue")))
    value, stderr = None, ""
    for out in outputs:
        if out.output_type == "execute_result":
            value = out.data.get("text/plain")
            break
        if out.get("name") == "stderr":
            stderr += out.text[:TEXT_KEPT - len(stderr)]
    return Outcome(errors[0] if errors else "", value, stderr, printed)
