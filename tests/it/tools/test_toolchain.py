"""Which compiler and which Python a build takes."""
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from node import ROOT

pytestmark = [pytest.mark.ci, pytest.mark.harmless]

SENTENCE = "testmesh needs GCC 16 or clang 22, and {} is neither."


def write_compiler(path: Path, *macros: str) -> None:
    """It has the preprocessor of a compiler with these version macros."""
    path.write_text(f'#!/bin/sh\nexec {shutil.which("cpp")} -U__GNUC__ -U__clang_major__ {" ".join(macros)} "$2"\n')
    path.chmod(0o755)


def choose(folder: Path, *words: str, **variables: str) -> subprocess.CompletedProcess[str]:
    (folder / "ask.cmake").write_text(f'include([[{ROOT}/cmake/compiler.cmake]])\nmessage("${{CMAKE_C_COMPILER}}")\n')
    return subprocess.run([shutil.which("cmake"), *words, "-P", folder / "ask.cmake"],
                          env={"PATH": str(folder), **variables}, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("macros, is_supported", [
    (["-D__GNUC__=15"], False), (["-D__GNUC__=16"], True), (["-D__GNUC__=17"], True),
    (["-D__GNUC__=4", "-D__clang_major__=21"], False), (["-D__GNUC__=4", "-D__clang_major__=22"], True)])
def test_another_compiler_gets_one_sentence(tmp_path: Path, macros: list[str], is_supported: bool) -> None:
    write_compiler(tmp_path / "cc", *macros)
    done = choose(tmp_path)
    assert (done.returncode == 0, SENTENCE.format("cc") not in done.stderr) == (is_supported, is_supported), done


def test_a_supported_compiler_is_found_unless_another_one_is_named(tmp_path: Path) -> None:
    write_compiler(tmp_path / "cc", "-D__GNUC__=12")
    write_compiler(tmp_path / "clang-22", "-D__clang_major__=22")
    assert choose(tmp_path).stderr == f"{tmp_path}/clang-22\n"
    assert SENTENCE.format("cc") in choose(tmp_path, CC="cc").stderr


def test_a_compiler_with_a_launcher_and_options_is_accepted_again(tmp_path: Path) -> None:
    """CMake stores all words of CC but the first as one text."""
    write_compiler(tmp_path / "gcc", "-D__GNUC__=16")
    env = shutil.which("env")
    assert choose(tmp_path, CC=f"{env} A=1 gcc").returncode == 0
    assert choose(tmp_path, f"-DCMAKE_C_COMPILER={env}", "-DCMAKE_C_COMPILER_ARG1= A=1 gcc").returncode == 0


def test_the_build_takes_the_python_of_the_nodes(tmp_path: Path) -> None:
    """This python3 fails where a .python-version applies, like pyenv's without that version."""
    (tmp_path / "python3").write_text(f'#!/bin/sh\n[ "$PWD" = / ] && exec "{sys.executable}" "$@"\n')
    (tmp_path / "python3").chmod(0o755)
    env = {**os.environ, "PATH": f"{tmp_path}:{os.environ['PATH']}"}
    for words in (["-G", "Ninja", "-B", tmp_path / "build", "-DTESTMESH_TESTS=OFF"],
                  ["--build", tmp_path / "build", "--target", "runner/job/codes"]):
        subprocess.run(["cmake", *words], cwd=ROOT, env=env, check=True)


@pytest.mark.parametrize("script", ["tests/run.py", "tests/lint.py", "bench/run", "docs/generate.py"])
def test_a_script_refuses_an_older_python(script: str) -> None:
    code = f"import runpy, sys; sys.version_info = (3, 14); sys.path.append('tests'); runpy.run_path('{script}')"
    done = subprocess.run([sys.executable, "-c", code], cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 1 and done.stderr.startswith("this script needs Python 3.15"), done
