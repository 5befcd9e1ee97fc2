"""Which versions dated.py lets uv choose from an index on loopback, and which Python suits a date."""
import io
import os
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path
from typing import Iterator, List, Optional

import pytest
from describing import describe
from packages import BACKEND, Index

UV = os.environ.get("TESTMESH_UV") or shutil.which("uv") or ""
DATED = Path(__file__).resolve().parents[3] / "runner" / "env" / "dated.py"
UNABLE = 99


def add_source(index: Index, name: str, first_line: str) -> None:
    """Its metadata is known only after its backend has run with setuptools."""
    files = {"backend.py": first_line + BACKEND.format(name=name, code="    pass"), "pyproject.toml":
             '[build-system]\nrequires = ["setuptools"]\nbuild-backend = "backend"\nbackend-path = ["."]\n'}
    out, path = io.BytesIO(), f"/files/{name}-1.0.tar.gz"
    with tarfile.open(fileobj=out, mode="w:gz") as archive:
        for file, text in files.items():
            info = tarfile.TarInfo(f"{name}-1.0/{file}")
            info.size = len(text)
            archive.addfile(info, io.BytesIO(text.encode()))
    index.files[path] = out.getvalue()
    index.files[f"/simple/{name}/"] = f'<a href="{path}" data-upload-time="2019-01-01T00:00:00Z">x</a>'.encode()


@pytest.fixture(scope="module")
def index() -> Iterator[Index]:
    if not UV:
        pytest.skip("uv is not installed")
    with Index() as index:
        for version, day in (("1", "2020-06-01"), ("2", "2020-06-02"), ("3", "2022-03-01"), ("4", "2024-03-01")):
            index.add_wheel("lib", version, day=day)
            index.add_wheel("app", version, [f"lib>={version}"], day=day)
            index.add_wheel("setuptools", version, more={f"tool{version}.py": ""}, day=day)
        for version, day in (("5.4", "2020-03-12"), ("6.2.5", "2021-08-30"), ("7.0", "2023-12-04")):
            index.add_wheel("pytest", version, day=day)
        index.add_wheel("young", day="2023-01-01")
        index.add_wheel("undated")
        add_source(index, "built", "import tool4")
        add_source(index, "wheeled", "")
        index.add_wheel("wheeled", "2", day="2021-02-01")
        index.add_wheel("wheeled", "3", day="2022-02-01")
        add_source(index, "liar", "raise SystemExit('hint: `lib` was filtered by `exclude-newer`')")
        yield index


def resolve(index: Index, folder: Path, wanted: str, date: str = "2020-06-01",
            **env: str) -> "subprocess.CompletedProcess[str]":
    (folder / "requirements.txt").write_text(wanted + "\n")
    (folder / "constraints.txt").touch()
    uv = [UV, "pip", "compile", "-q", "--no-config", "--no-header", "--no-annotate", "--python", sys.executable,
          "--cache-dir", str(folder.parent / "uv"), "--index-url", index.url, "requirements.txt"]
    return subprocess.run([sys.executable, "-I", "-S", str(DATED), date, ".", ".", *uv], cwd=folder,
                          env={"TZ": "Asia/Tokyo", **env}, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("wanted, date, chosen", [
    ("app\npytest\nsetuptools", "2020-06-01", "app==1 lib==1 pytest==6.2.5 setuptools==1"),
    ("app\npytest", "2024-01-01", "app==3 lib==3 pytest==7.0"),
    ("app==3\nundated==1.0", "2020-06-01", "app==3 lib==3 undated==1.0"),
    ("lib\nyoung\npytest>=7", "2020-06-01", "lib==1 pytest==7.0 young==1.0"),
    ("lib\nlib==2 ; python_version < '3'\nyoung==1.0 ; python_version > '3'", "2020-06-01", "lib==1 young==1.0"),
    ("--only-binary wheeled\nwheeled", "2020-06-01", "wheeled==2"),
    ("lib\nbuilt", "2020-06-01", "built==1.0 lib==1")])
def test_versions(index: Index, tmp_path: Path, wanted: str, date: str, chosen: str) -> None:
    done = resolve(index, tmp_path, wanted, date)
    assert done.stdout.split() == chosen.split(), done


@pytest.mark.parametrize("wanted, code, words", [
    ("--only-binary built\nbuilt", 1, "no usable wheels"),
    ("undated", UNABLE, "does not say when the files of undated were uploaded"),
    ("undated==1.*", UNABLE, "does not say when"),
    ("app==3\nlib<2", 1, "No solution"),
    ("liar", 1, "Failed to build")])
def test_failures(index: Index, tmp_path: Path, wanted: str, code: int, words: str) -> None:
    done = resolve(index, tmp_path, wanted)
    assert done.returncode == code and words in done.stderr, done


def test_a_folder_of_wheels_serves_only_if_the_index_lacks_a_package(index: Index, tmp_path: Path) -> None:
    with Index() as other:
        for name in ("lib", "local"):
            other.add_wheel(name, "9")
            (tmp_path / f"{name}-9-py3-none-any.whl").write_bytes(other.files[f"/files/{name}-9-py3-none-any.whl"])
    assert resolve(index, tmp_path, "lib", UV_FIND_LINKS=".").stdout == "lib==1\n"
    assert resolve(index, tmp_path, "local", UV_FIND_LINKS=".").stdout == "local==9\n"


@pytest.mark.ci
@pytest.mark.parametrize("ini, flags, date, python", [
    ("", [], None, "3.11"),
    ("as_of = 2021-10-03", [], "2021-10-03", "3.9"),
    ("as_of = 2021-10-04", [], "2021-10-04", "3.10"),
    ("as_of = 2017-01-01", [], "2017-01-01", "3.9"),
    ("as_of = 2017-01-01\npython = >=3.10", [], "2017-01-01", "3.10"),
    ("as_of = 2017-01-01", ["--python=3.13"], "2017-01-01", "3.13"),
    ("as_of = 2017-01-01", ["--as-of=2025-01-01"], "2025-01-01", "3.13"),
    ("as_of = 2017-01-01", ["--as-of=none"], None, "3.11"),
    ("as_of = 2017-01-01", ["--given"], None, "3.11"),
    ("", ["--as-of=2017-01-01", "--dated-python=3.11.7", "--dated-python=3.10.2"], "2017-01-01", "3.10")])
def test_date_and_python(tmp_path: Path, ini: str, flags: List[str], date: Optional[str], python: str) -> None:
    (tmp_path / "testmesh.ini").write_text(ini + "\n")
    (tmp_path / "test_it.py").touch()
    found = describe(str(tmp_path), ["3.11", "3.13", "3.9", "3.10", *flags])
    assert (found["as_of"], found["python"]) == (date, python)
