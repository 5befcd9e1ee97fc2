"""Mirror mode's description of the installed packages, without a node."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace
from typing import Any, Iterable

import pytest

ROOT = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "python"), str(ROOT / "tests/lib")]

from callers import with_metadata  # noqa: E402
from plugin_runs import write  # noqa: E402
from testmesh.plugin import namesakes, returned  # noqa: E402
from testmesh.plugin.layout import Layout  # noqa: E402
from testmesh.plugin.mirror import markers, record, relocate  # noqa: E402
from testmesh.plugin.mirror.files import add_egg_infos  # noqa: E402
from testmesh.plugin.mirror.import_path import InitialPath  # noqa: E402
from testmesh.plugin.mirror.packages import NewPlan, Packages  # noqa: E402
from testmesh.plugin.mirror.rejected import Rejected  # noqa: E402
from testmesh.plugin.mirror.upload import FOLDER, Upload  # noqa: E402
from testmesh.plugin.mode import Fallback  # noqa: E402

pytestmark = pytest.mark.harmless

LIBRARY = Path(os.__file__).parent.resolve()
WINDOWS = {"os_name": "nt", "sys_platform": "win32", "platform_system": "Windows", "platform_machine": "AMD64"}
FROM_GIT = {"INFO/direct_url.json": '{"url": "https://me:hunter2@git.example/x", "vcs_info": {}}'}


class Machine:
    def __init__(self, folder: Path, request: pytest.FixtureRequest) -> None:
        self.top, self.site = write(folder / "shop", {"setup.py": ""}), folder / "lib" / "site-packages"
        self.config: Any = SimpleNamespace(
            rootpath=self.top, inipath=None, invocation_params=SimpleNamespace(dir=self.top), stash=pytest.Stash(),
            option=SimpleNamespace(mesh_include=[]), add_cleanup=request.addfinalizer)

    def add(self, name: str, files: dict[str, str], **more: str) -> None:
        write(self.site, with_metadata(name, files, **more))

    def describe(self, first: Iterable[Path] = (), inherited: Iterable[Path] = (), loaded: Iterable[str] = ()) -> None:
        self.layout = Layout(self.config)
        start = InitialPath([*first, *inherited, LIBRARY, self.site], list(inherited), [])
        self.packages = Packages(start, self.layout, Rejected(self.config), set(loaded))
        self.packages.describe(Upload(self.config, self.layout.files))
        self.sent = {name.removeprefix(FOLDER + "/"): Path(path).read_text()
                     for name, path in self.layout.files.items()}
        self.environment = json.loads(self.sent["environment.json"])
        self.wheels = {wheel["name"]: wheel["digest"] for wheel in self.environment["wheels"]}
        self.notes = "\n".join(self.packages.notes({}))

    def reject(self, **comparison: Any) -> None:
        with pytest.raises(NewPlan):
            self.packages.check({"projects": {"project": {"mirror": comparison}}})
        self.describe()


@pytest.fixture
def here(tmp_path: Path, request: pytest.FixtureRequest) -> Machine:
    return Machine(tmp_path, request)


def from_folder(folder: Path, is_editable: bool = False) -> dict[str, str]:
    return {"INFO/direct_url.json": json.dumps({"url": folder.as_uri(), "dir_info": {"editable": is_editable}})}


def test_the_digest_depends_on_the_files_and_not_on_the_installer() -> None:
    plain = 'a/b.py,sha256=B,1\n"a/c,d",sha256=C,1\na-1.dist-info/RECORD,,\n'
    other = ('"a\\c,d",sha256=C=,1\r\na/b.py,sha256=B,1\r\n../../bin/a,sha256=X,9\r\nC:/Scripts/a.exe,sha256=X,9\r\n'
             "a/__pycache__/b.pyc,,\r\na-1.dist-info/INSTALLER,sha256=I,3\r\na-1.virtualenv,,\r\n\r\n")
    digests = [record.digest(record.read_rows(text)) for text in (plain, other, plain.replace("=B", "=E"))]
    assert digests[0] == digests[1] != digests[2]


def test_each_origin_has_its_way_to_the_mesh(here: Machine) -> None:
    here.add("Of_Index", {"of_index.py": ""})
    here.add("of-conda", {"of_conda.py": "", "INFO/INSTALLER": "conda\n", **from_folder(Path("/feedstock"))})
    here.add("of-git", {"of_git.py": "", "../../bin/tool": "#!/home/me/bin/python3\npass\n", **FROM_GIT,
                        "INFO/METADATA": "Name: of-git\nRequires-Dist: x @ https://me:hunter2@git.example/x\n"})
    here.add("testmesh", {"testmesh/__init__.py": "", **FROM_GIT})
    here.add("unhashed", {"unhashed.py": ""})
    write(here.site, {"old-1.egg-info/PKG-INFO": "Name: old\nVersion: 1\n", "old/__init__.py": "", "loose.py": "",
                      "unhashed-1.0.dist-info/RECORD": "unhashed.py,,\n"})
    here.describe()
    assert {name: bool(digest) for name, digest in here.wheels.items()} == {"of-conda": False, "of-index": True}
    assert {name for name in here.sent if name.endswith(".py")} == {
        "setup.py", "site/of_git.py", "site/old/__init__.py", "site/unhashed.py"}
    assert here.sent["bin/tool"] == "#!python\npass\n"
    assert not any(word in str(here.sent) for word in ("hunter2", "direct_url", "testmesh"))
    assert "from the index: of-conda" in here.notes
    assert here.packages.withheld_modules() == {"loose"}


def test_an_edited_module_is_sent_but_not_one_that_another_wheel_overwrote(here: Machine) -> None:
    here.add("patched", {"patched.py": "X = 1\n"})
    here.add("full", {"vision.py": "full"})
    here.add("headless", {"vision.py": "headless"})
    write(here.site, {"patched.py": "X = 2\n"})
    os.utime(here.site / "patched-1.0.dist-info/RECORD", (0, 0))
    here.describe()
    assert (list(here.wheels), here.sent["site/patched.py"]) == (["full", "headless"], "X = 2\n")


def test_a_regular_package_stays_in_one_folder_but_a_namespace_need_not(here: Machine) -> None:
    here.add("host", {"host/__init__.py": ""})
    here.add("acme-public", {"acme/public/__init__.py": ""})
    here.add("guest", {"host/plugins/guest.py": "", "acme/guest/__init__.py": "", **FROM_GIT})
    here.describe()
    assert list(here.wheels) == ["acme-public"] and "site/host/__init__.py" in here.sent


def test_installed_copies_of_ignored_files_stay_here(here: Machine) -> None:
    files = {"shop/config.py": "", "shop/_version.py": "", "shop/secrets.py": "hunter2", "shop/live.json": "hunter2"}
    write(here.top / "src", {**files, ".gitignore": "_version.py\nsecrets.py\n*.json\n"})
    subprocess.run(["git", "init", "-q", here.top], check=True)
    here.add("shop", {**files, **from_folder(here.top / ".tox/shop.tar.gz")})
    here.describe()
    assert "hunter2" not in str(here.sent) and {"site/shop/config.py", "site/shop/_version.py"} <= set(here.sent)
    assert "src/shop/live.json, src/shop/secrets.py" in here.notes and here.packages.count_equal({}) == 0
    here.config.option.mesh_include = ["src/shop/live.json"]
    here.describe()
    assert list(here.packages.withheld_files()) == [FOLDER + "/site/shop/secrets.py"]


@pytest.mark.parametrize("is_loaded", [False, True])
def test_the_copy_of_an_ignored_module_is_sent_only_with_a_loaded_package(
        here: Machine, monkeypatch: pytest.MonkeyPatch, is_loaded: bool) -> None:
    files = {"shop/__init__.py": "", "shop/_version.py": "", "shop/helpers.py": "", "scratch.py": ""}
    write(here.top / "src", {**files, ".gitignore": "_version.py\nhelpers.py\nscratch.py\n"})
    here.add("shop", {**files, **from_folder(here.top)})
    if is_loaded:
        monkeypatch.setitem(sys.modules, "shop", sys)
    here.describe()
    unsent = {name for name in files if "site/" + name not in here.sent}
    assert unsent == ({"scratch.py"} if is_loaded else {"scratch.py", "shop/helpers.py"})


def test_unsuitable_code_is_left_out_unless_it_was_imported(here: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    here.add("fast", {"acme/fast.abi3.so": "\0GLIBC_2.4\0GLIBC_2.38\0"}, tag="cp39-abi3-linux_x86_64")
    here.describe()
    assert here.environment["native"]["glibc"] == "2.38" and "site/acme/fast.abi3.so" in here.sent
    here.reject(reason="native-code")
    assert here.environment["native"] is None and "fast is left out" in here.notes
    assert here.packages.withheld_modules() == {"acme", "acme.fast"}
    monkeypatch.setitem(sys.modules, "acme.fast", sys)
    with pytest.raises(Fallback, match="the tests need fast"):
        here.describe()


def test_compiled_code_of_macos_is_not_sent(here: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    here.add("fast", {"fast.so": ""}, tag="cp39-abi3-macosx_11_0_arm64")
    here.describe()
    monkeypatch.setattr(sys, "platform", "darwin")
    here.reject(missing=["fast"])
    assert not here.wheels and "fast is left out: it is compiled for another operating system" in here.notes
    with pytest.raises(Fallback, match="own.so, which is not compiled for Linux"):
        here.describe(loaded=[str(here.top / "own.so")])


def test_neither_testmesh_nor_a_current_folder_outside_is_sent(here: Machine, tmp_path: Path) -> None:
    write(tmp_path, {"beside.py": "", "more/x.egg-info/PKG-INFO": ""})
    here.describe([tmp_path], [ROOT / "python", tmp_path / "more"])
    assert here.layout.folders == [here.top, tmp_path / "more"]
    add_egg_infos(here.layout, Upload(here.config, here.layout.files))
    assert ".testmesh-outside/_/more/x.egg-info/PKG-INFO" in here.layout.files
    assert here.packages.withheld_modules() == {"beside"}


def test_a_finder_from_windows_finds_its_files_on_the_mesh() -> None:
    places = {r"C:\My Work\lib": "../../lib"}
    module: dict[str, Any] = {"__file__": "/top/mirror/site/finder.py"}
    exec(relocate.relocate_finder(rb"MAPPING = {'lib': 'C:\\My Work\\lib', 'other': '/a/b'}", places.get), module)
    assert module["MAPPING"] == {"lib": "/top/lib", "other": "/a/b"}
    assert relocate.relocate_pth(b"C:\\lib\r\nimport finder\r\n/lib\ninner\n") == b"import finder\r\ninner\n"


def test_markers_are_evaluated_again_for_linux() -> None:
    requires = {
        "shop": ["Server[fast] (>=1)", "ring", "shared", "absent"],
        "server": ['loop (>=2, <3) ; sys_platform != "win32" and extra == "fast"', "junk ; ???",
                   'unasked ; os_name == "posix" and extra == "other"'],
        "ring": ['Win_Api; os_name == "nt"', 'Vault[bus]>=3; sys_platform == "linux"'],
        "win-api": ["win-base", "shared", 'unneeded; os_name == "posix"'], "win-base": ["win-api"], "shared": []}
    requires.update(runner=['colours; os_name == "nt"'], colours=[])
    assert markers.compare_with_linux(requires, WINDOWS, lambda name: name != "win-api") == (
        ["loop>=2,<3", "vault[bus]>=3"], ["win-api", "win-base"])


@pytest.mark.parametrize(("sources", "measured"), [(None, [False, True]), (["."], [False, False]),
                                                   ([".", "kiosk"], [True, False]), (["words"], [False, True])])
def test_sent_packages_count_for_coverage_only_if_they_do_here(sources: list[str], measured: list[bool]) -> None:
    paths = Path.cwd() / ".venv/site-packages/kiosk/a.py", Path("/sibling/words.py")
    assert [returned.is_measured(path, SimpleNamespace(source=sources, run_include=[])) for path in paths] == measured


@pytest.mark.parametrize(("file", "text", "is_taken"), [
    ("requirements.txt", "My_Words>=1  # ours\r\n", True), ("requirements.txt", "middle\n", True),
    ("tox.ini", "[testenv]\ndeps = my-words\n", True), ("setup.py", "setup(install_requires=['my.words'])", True),
    ("pyproject.toml", '[tool.poetry.dependencies]\nmy-words = {version = "1"}', True),
    ("requirements.txt", "my-words-too\n# my-words\n", False), ("requirements.txt", "my-words\n-e ../words\n", False),
    ("requirements.txt", "middle\nmy-words[a] @ git+https://git.example/words\n", False),
    ("pyproject.toml", 'dependencies = ["my-words"]\n[tool.uv.sources]\nmy-words = {path = "../words"}', False),
    ("pyproject.toml", '[project]\nname = "my-words"\ndependencies = ["my-words[a]"]', False)])
def test_detect_mode_knows_of_namesake(here: Machine, monkeypatch: pytest.MonkeyPatch, file: str, text: str,
                                       is_taken: bool) -> None:
    here.add("my-words", from_folder(write(here.top.parent / "words", {"setup.py": ""}), is_editable=True))
    here.add("middle", {"INFO/METADATA": "Name: middle\nVersion: 1.0\nRequires-Dist: my-words\n"})
    write(here.top, {file: text})
    monkeypatch.setattr(sys, "path", [str(here.site), str(LIBRARY)])
    warnings = namesakes.check(here.config, Layout(here.config), is_chosen=True)
    assert ["takes my-words from" in warning for warning in warnings] == [True] * is_taken


def test_a_fallback_is_refused_for_a_package_that_differs(here: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    here.add("words", {"words.py": ""})
    write(here.top, {"requirements.txt": "words\n"})
    here.describe()
    here.reject(different=["words"])
    monkeypatch.setattr(sys, "path", [str(here.site), str(LIBRARY)])
    with pytest.raises(pytest.UsageError, match="takes words from"):
        namesakes.check(here.config, here.layout, is_chosen=False)
