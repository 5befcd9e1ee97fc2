"""Makes a project fork from a server that has imported NumPy, and tells whether it did."""
from __future__ import annotations

IMPORT = "import numpy\n"
SETTINGS = {"requirements.txt": "numpy\n", "testmesh.ini": "[testmesh]\npreload = yes\n"}
# A server freezes its objects, so the garbage collector does not list them.
WITNESS = """
def test_preloaded():
    import gc, sys, pytest
    if "numpy" not in sys.modules or any(each is sys.modules["numpy"] for each in gc.get_objects()):
        pytest.skip("the ordinary server")
"""


def with_numpy(files: dict[str, bytes], project: str) -> dict[str, bytes]:
    """The files of the folder `project`, whose modules now all begin with the import."""
    return {**{path: IMPORT.encode() * path.endswith(".py") + data for path, data in files.items()},
            **{f"{project}/{path}": text.encode() for path, text in SETTINGS.items()}}
