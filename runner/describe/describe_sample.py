"""Describes a sample project in the server, the warm Python process from which the jobs are forked.

The first description in a process spends a third of its time on compiling regular expressions. After the sample, each
job inherits them. The server never reads a file of an upload.
"""
import contextlib
import pathlib
import tempfile

from describe import describe

FILES = {"requirements.txt": "pytest==8.4.2\nnumpy>=1.26  # arrays\n", "calc.py": "import os\n",
         "tests/test_calc.py": "import calc\n\n\ndef test_calc():\n    assert calc\n"}
ARGUMENTS = ("3.11", "--here=3.11.2", "--as-author")


def describe_sample(parent: str) -> None:
    """Uses a temporary folder in `parent`. This only saves time, so a full disk is no error."""
    with contextlib.suppress(OSError), tempfile.TemporaryDirectory(dir=parent) as root:
        for name, text in FILES.items():
            path = pathlib.Path(root, name)
            path.parent.mkdir(exist_ok=True)
            path.write_text(text, encoding="utf-8")
        describe(root, ARGUMENTS)
