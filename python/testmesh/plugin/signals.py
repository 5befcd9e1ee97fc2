"""Makes SIGTERM and SIGHUP act as Ctrl-C while an evaluation runs, and lets Ctrl-C interrupt a read on Windows.

A cancelled CI job or a closed terminal then also cancels the work on the mesh.
"""

from __future__ import annotations

import contextlib
import math
import os
import queue
import signal
import threading
import time
from typing import Callable, Iterator, TypeVar

Item = TypeVar("Item")

POLL_S = 0.1
NUMBERS = [getattr(signal, name) for name in ("SIGTERM", "SIGHUP") if hasattr(signal, name)]


@contextlib.contextmanager
def interrupting() -> Iterator[None]:
    """The first signal raises KeyboardInterrupt. Others are ignored, because a shell or `timeout` often sends two.

    A signal that is ignored already, as under nohup, or that has a handler, is left alone."""
    is_main = threading.current_thread() is threading.main_thread()
    numbers = [number for number in NUMBERS if is_main and signal.getsignal(number) == signal.SIG_DFL]
    is_first = True

    def interrupt(number: int, frame: object) -> None:
        nonlocal is_first
        if is_first:
            is_first = False
            raise KeyboardInterrupt(signal.Signals(number).name)

    for number in numbers:
        signal.signal(number, interrupt)
    try:
        yield
    finally:
        if is_first:
            for number in numbers:
                signal.signal(number, signal.SIG_DFL)


def once(function: Callable[[], Item]) -> Iterator[Item]:
    yield function()


def interruptible(items: Iterator[Item]) -> Iterator[Item]:
    """Returns the items of an iterator that blocks. Windows interrupts neither a socket nor a wait without a timeout,
    so there a thread takes them."""
    return take_in_thread(items) if os.name == "nt" else items


def take_in_thread(items: Iterator[Item], seconds: float = math.inf) -> Iterator[Item]:
    """Yields the items that come within `seconds`. If some are left, the thread ends after its next one."""
    taken: queue.SimpleQueue[tuple[Item] | BaseException | None] = queue.SimpleQueue()  # None: the end
    is_abandoned = threading.Event()

    def take() -> None:
        try:
            for item in items:
                taken.put((item,))
                if is_abandoned.is_set():
                    break
            taken.put(None)
        except BaseException as error:
            taken.put(error)

    threading.Thread(target=take, daemon=True).start()
    deadline = time.monotonic() + seconds
    try:
        while time.monotonic() < deadline:
            try:
                result = taken.get(timeout=POLL_S)
            except queue.Empty:
                continue
            if result is None:
                return
            if isinstance(result, BaseException):
                raise result
            yield result[0]
    finally:
        is_abandoned.set()
