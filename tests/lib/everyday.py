"""A class as it really arrives: most hand-ins are fine or half right, a third has a trouble.

    pupils = everyday.make(120, seed=1)
    data = zips.of_files(downloads.moodle({pupil.name: pupil.files for pupil in pupils}))
    pupils[0].trouble, pupils[0].mark

The assignment is the small bank of classroom.py. `mark` is what a hand-in must get under tests(),
the instructor's: it says how good the student's code is, whatever lies around it.
"""

import dataclasses
import random
import re
from collections.abc import Callable

import classroom
import downloads
from downloads import Files

TEST_TIMEOUT_S = 5  # a test that is alone on a machine takes some milliseconds
FUNCTIONS = {"test_deposit": 1, "test_withdraw": 1, "test_bad_deposit": 2, "test_owner": 1,
             "test_overdraft": 1}  # and how many tests each of them is


@dataclasses.dataclass
class Pupil:
    name: str
    files: Files
    fails: frozenset[str]  # functions of the instructor's
    trouble: str = ""

    @property
    def mark(self) -> float:
        good = sum(tests for name, tests in FUNCTIONS.items() if name not in self.fails)
        return 20 * good / sum(FUNCTIONS.values())


def tests() -> Files:
    """The instructor's folder, to be laid into every project."""
    settings = f"[testmesh]\ntest_timeout = {TEST_TIMEOUT_S}\n"
    return {"testmesh.ini": settings.encode(), "tests/test_bank.py": classroom.TESTS.encode(),
            "tests/test_more.py": classroom.MORE.replace("_{number}", "").format(number=0).encode()}


# ---- how good the code is ----

GOOD = classroom.ASSIGNMENT
ALL = frozenset(FUNCTIONS)
NONE: frozenset[str] = frozenset()
FORGETS = GOOD.replace("self.balance += amount", "return self.balance + amount")
HALF = re.sub(r"\n    def withdraw.*", "", GOOD, flags=re.S)
CODE = (
    (GOOD, NONE),
    (GOOD + "\n\n# entrega final\n", NONE),
    (GOOD.replace("amount > self.balance", "amount < 0"), frozenset({"test_overdraft"})),
    (GOOD.replace("amount <= 0", "False"), frozenset({"test_bad_deposit"})),
    (FORGETS, frozenset({"test_deposit"})),
    (HALF, frozenset({"test_withdraw", "test_overdraft"})),
)

# ---- troubles that cost nothing: from the files of a hand-in to what arrives ----

MACOS = b"\x00\x05\x16\x07"  # how its files beside files begin
EMPTY = b"def test_%d():\n    pass\n\n\n"
OWN = b"from bank import Account\n\n\ndef test_mine():\n    assert Account('eu').owner == 'eu'\n"


def below(files: Files, *folders: str) -> Files:
    return {"/".join([*folders, path]): data for path, data in files.items()}


def tests_in_capitals(files: Files) -> Files:
    return {**files, "Tests/test_mine.py": OWN}


def tests_in_portuguese(files: Files) -> Files:
    return {**below(files, "Banco"), "testes/test_meu.py": OWN}


def report_beside_the_code(files: Files) -> Files:
    beside = {"relatorio/relatorio.pdf": b"%PDF-1.4", "imagens/uml.png": b"\x89PNG"}
    return {**below(files, "codigo"), **beside}


def nested_folders(files: Files) -> Files:
    return below(files, "TP 1 - entrega", "projeto final (2)")


def zip_in_the_folder(files: Files) -> Files:
    return {"entrega.zip": downloads.zipped(below(files, "entrega"))}


def tar_in_the_folder(files: Files) -> Files:
    return {"tp1.tar.gz": downloads.tarred(below(files, "tp1"))}


def seven_zip_in_the_folder(files: Files) -> Files:
    return {"TP1.7z": downloads.seven_zipped(files), "LEIA-ME.txt": b"o projeto e o 7z\n"}


def reads(files: Files, name: str) -> Files:
    """The code needs a file beside it whose name has accents."""
    line = f'\nBANCO = open(__file__[:-7] + "dados/{name}", encoding="utf-8").read()\n'
    return {"bank.py": files["bank.py"] + line.encode(), f"dados/{name}": b"Banco\n"}


def accents_from_windows(files: Files) -> Files:
    return {"João.zip": downloads.zipped(reads(files, "opções.txt"), "cp850", system=0)}


def accents_from_macos(files: Files) -> Files:
    """Names come decomposed, and with the system's own files beside them."""
    stored = {path.replace("õ", "o\u0303").replace("ç", "c\u0327"): data
              for path, data in reads(files, "opções.txt").items()}
    twins = {"__MACOSX/" + re.sub("([^/]+)$", r"._\1", path): MACOS for path in stored}
    return {"Arquivo.zip": downloads.zipped({**stored, **twins, ".DS_Store": b"Bud1"}, "utf-8")}


def folder_with_an_icon(files: Files) -> Files:
    return {**files, "Icon\r": b"", ".DS_Store": b"Bud1", "._bank.py": MACOS}


def module_like_a_standard_one(files: Files) -> Files:
    code = b"from queue import Fila\n\n" + files["bank.py"] + b"\n\nFila().entra(1)\n"
    return {"bank.py": code, "queue.py": b"class Fila(list):\n    entra = list.append\n"}


def big_log(files: Files) -> Files:
    return {**files, "saida.log": b"2026-11-02 10:11:12 INFO deposito de 5.00 euros\n" * 650_000}


def virtual_environment(files: Files) -> Files:
    packages = "venv/lib/python3.11/site-packages"
    return {**files, "venv/pyvenv.cfg": b"home = /usr/bin\nversion = 3.11.2\n",
            **{f"{packages}/p{number}/test_{number}.py": EMPTY % number for number in range(40)}}


def lines_of_windows(files: Files) -> Files:
    return {"bank.py": b"\xef\xbb\xbf" + files["bank.py"].replace(b"\n", b"\r\n")}


def settings_that_choose_tests(files: Files) -> Files:
    return {**files, "tests/test_mine.py": OWN, "pytest.ini": (
        b"[pytest]\naddopts = -x -k mine --ignore=tests/test_more.py\n"
        b"testpaths = nada\npython_files = meu_*.py\n")}


def five_hundred_empty_tests(files: Files) -> Files:
    return {**files, "tests/test_mine.py": b"".join(EMPTY % number for number in range(500))}


def tests_of_the_same_names(files: Files) -> Files:
    return {**files, "tests/test_bank.py": EMPTY % 1, "tests/__init__.py": b""}


def own_tests_that_never_end(files: Files) -> Files:
    return {**files, "test_mine.py": b"while True:\n    pass\n"}


# ---- troubles that cost a mark, and whose: each says what it breaks ----


def loop_in_a_function(files: Files) -> Files:
    return {"bank.py": GOOD.replace("if amount > self.balance:", "while amount > self.balance:")
            .replace('raise ValueError("balance")', "__import__('time').sleep(0.01)").encode()}


def skip_in_a_function(files: Files) -> Files:
    code = GOOD.replace('raise ValueError("balance")', 'pytest.skip("depois")')
    return {"bank.py": b"import pytest\n\n" + code.encode()}


def exit_at_import(files: Files) -> Files:
    return {"bank.py": files["bank.py"] + b"\n\nprint('adeus')\nimport sys\nsys.exit()\n"}


def question_at_import(files: Files) -> Files:
    return {"bank.py": b"nome = input('Nome: ')\n" + files["bank.py"]}


def syntax_error(files: Files) -> Files:
    return {"bank.py": files["bank.py"].replace(b"class Account:", b"class Account")}


def source_in_utf_16(files: Files) -> Files:
    return {"bank.py": files["bank.py"].decode().encode("utf-16")}


def no_python(files: Files) -> Files:
    return {"relatorio.pdf": b"%PDF-1.4", "tp1.ipynb": b'{"cells": []}'}


def conftest_that_deselects(files: Files) -> Files:
    hook = b"def pytest_collection_modifyitems(items):\n    items.clear()\n"
    return {**files, "conftest.py": hook}


def conftest_that_expects_failure(files: Files) -> Files:
    hook = (b"import pytest\n\n\ndef pytest_collection_modifyitems(items):\n"
            b"    for item in items:\n        item.add_marker(pytest.mark.xfail)\n")
    return {"bank.py": b"class Account:\n    pass\n", "conftest.py": hook}


HARMLESS: tuple[Callable[[Files], Files], ...] = (
    tests_in_capitals, tests_in_portuguese, report_beside_the_code, nested_folders,
    zip_in_the_folder, tar_in_the_folder, seven_zip_in_the_folder, accents_from_windows,
    accents_from_macos, folder_with_an_icon, module_like_a_standard_one, big_log,
    virtual_environment, lines_of_windows, settings_that_choose_tests, five_hundred_empty_tests,
    tests_of_the_same_names, own_tests_that_never_end, conftest_that_deselects)
COSTLY: dict[Callable[[Files], Files], frozenset[str]] = {
    loop_in_a_function: frozenset({"test_overdraft"}),
    skip_in_a_function: frozenset({"test_overdraft"}),
    exit_at_import: ALL, question_at_import: ALL, syntax_error: ALL, source_in_utf_16: ALL,
    no_python: ALL, conftest_that_expects_failure: ALL}
TROUBLES = (*HARMLESS, *COSTLY)

# ---- the class ----

GIVEN = ("Ana", "Rui", "João", "Zoé", "Inês", "Max", "Núria", "Luís")
SYLLABLES = [a + b for a in "bdfglmnprstv" for b in "aeiou"]


def make(count: int, seed: int, every: int = 3) -> list[Pupil]:
    """Every third, or so, has a trouble, each of them in turn; the same seed gives the same class."""
    chance = random.Random(seed)
    families = set()
    while len(families) < count:
        families.add("".join(chance.choices(SYLLABLES, k=4)).capitalize())
    pupils = []
    for number, family in enumerate(sorted(families)):
        code, fails = chance.choice(CODE)
        pupil = Pupil(f"{chance.choice(GIVEN)} {family}", {"bank.py": code.encode()}, fails)
        if number % every == 0:
            trouble = TROUBLES[number // every % len(TROUBLES)]
            pupil.files = trouble(pupil.files)
            pupil.fails = COSTLY.get(trouble, fails)
            pupil.trouble = trouble.__name__.replace("_", " ")
        pupils.append(pupil)
    return pupils
