"""Makes SIGTERM and SIGHUP act as Ctrl-C while an evaluation runs.

A cancelled CI job or a closed terminal then also cancels the work on the mesh.
"""

from __future__ import annotations

import contextlib
import signal
import threading
from typing import Iterator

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
