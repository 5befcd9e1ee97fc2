"""Projects that need a compiler and Python's headers, as files for zips.of_files()."""
from __future__ import annotations

ANSWER = """#include <Python.h>
static struct PyModuleDef module = {PyModuleDef_HEAD_INIT, "answer", "42"};
PyMODINIT_FUNC PyInit_answer(void) { return PyModule_Create(&module); }
"""
SETUP = """from setuptools import Extension, setup
setup(name="answer", version="1", py_modules=[], ext_modules=[Extension("answer", ["answer.c"])])
"""
TEST_ANSWER = "import answer\ndef test_compiled(): assert answer.__doc__ == '42'\n"


def own_extension(name: str, source: str = ANSWER, test: str = TEST_ANSWER) -> dict[str, str]:
    return {f"{name}/answer.c": source, f"{name}/setup.py": SETUP, f"{name}/test_answer.py": test}


def without_wheel(name: str) -> dict[str, str]:
    """netifaces has no wheel for Python 3.10 and later."""
    return {f"{name}/requirements.txt": "netifaces==0.11.0\n",
            f"{name}/test_interfaces.py": "import netifaces\ndef test_lo(): assert 'lo' in netifaces.interfaces()\n"}


BOTH = {**own_extension("extension"), **without_wheel("source")}
