"""The format for unittest tests that rely on `unittest -b`, for example by calling sys.stdout.getvalue().

survey() recognises them at the upload. In each job, the plugin then makes sys.stdout and sys.stderr StringIO objects
while a TestCase runs.
"""
from __future__ import annotations

import io
import re
import sys
import unittest
from typing import Any, Iterator

from . import Found, Job, Tree

# Matches tests that read the buffer directly, through a variable or with the helpers of TestMyCode (tmc), and runners
# that set buffer=True.
NEEDS_BUFFER = re.compile(r"""\bsys\.std(?:out|err)\.getvalue\b
                            | \b(\w+)[ ]*=[ ]*sys\.std(?:out|err)$ (?s:.*) \b\1\.getvalue\b
                            | ^from[ ]tmc\.utils[ ]import\b
                            | \b(?:main|TextTestRunner)\([^()]*\bbuffer[ ]*=[ ]*True""", re.VERBOSE | re.MULTILINE)


def survey(tree: Tree) -> Found | None:
    texts = [tree.text(path) for path in tree.paths if path.endswith(".py")]
    if any(map(NEEDS_BUFFER.search, texts)) and any("TestCase" in text for text in texts):
        return Found("unittest with buffering")
    return None


def plugin(job: Job) -> object:
    import pytest

    class Buffers:
        """Gives all tests the same two buffers. After each phase of a test, their text is moved to pytest's capture."""

        def __init__(self) -> None:
            self.buffers = [io.StringIO(), io.StringIO()]

        @pytest.hookimpl(hookwrapper=True, trylast=True)
        def pytest_runtest_call(self, item: Any) -> Iterator[None]:
            if not issubclass(getattr(item, "cls", None) or object, unittest.TestCase):
                yield
                return
            streams = sys.stdout, sys.stderr
            sys.stdout, sys.stderr = self.buffers = [io.StringIO() if each.closed else each for each in self.buffers]
            yield
            sys.stdout, sys.stderr = streams
            for stream, buffer in zip(streams, self.buffers):
                if not buffer.closed:
                    stream.write(buffer.getvalue())
                    buffer.seek(0)
                    buffer.truncate()

        pytest_runtest_setup = pytest_runtest_teardown = pytest_runtest_call

    return Buffers()
