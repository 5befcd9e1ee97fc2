"""Grading worksheets as Moodle (gradingtable.php) and Canvas (gradebook_exporter.rb) write them.

    table = worksheets.moodle(calculators.PUPILS, "pt")
"""
from __future__ import annotations

import calendar
import csv
import io
import re
import time
from collections.abc import Iterable

FIRST_ID = 41234  # as in downloads.py

HEADS = {
    "en": ("Identifier", "Full name", "Email address", "Status", "Grade", "Maximum Grade", "Grade can be changed",
           "Last modified (submission)", "Last modified (grade)", "Feedback comments"),
    "pt": ("Identificador", "Nome completo", "Endereço de e-mail", "Estado", "Nota", "Nota máxima",
           "A nota pode ser alterada", "Última modificação (submissão)", "Última modificação (nota)",
           "Comentários de feedback"),
    "de": ("ID", "Vollständiger Name", "E-Mail-Adresse", "Status", "Bewertung", "Bestwertung",
           "Bewertung kann geändert werden", "Zuletzt geändert (Abgabe)", "Zuletzt geändert (Bewertung)",
           "Feedback als Kommentar"),
}
# Who somebody is, a status, yes, a date, and the best mark.
WORDS = {"en": ("Participant ", "Submitted for grading - ", "Yes", "Monday, 2 November 2026, 10:11 AM", "20.00"),
         "pt": ("Participante ", "Submetido para avaliação - ", "Sim", "segunda-feira, 2 de novembro de 2026 às 10:11",
                "20,00"),
         "de": ("Teilnehmer/in", "Zur Bewertung abgegeben - ", "Ja", "Montag, 2. November 2026, 10:11", "20,00")}


def written(rows: Iterable[Iterable[str]], separator: str = ",", end: str = "\n") -> str:
    out = io.StringIO(newline="")
    csv.writer(out, delimiter=separator, lineterminator=end).writerows(rows)
    return out.getvalue()


def login(name: str) -> str:
    return name.lower().replace(" ", ".").translate(str.maketrans("êéüã", "eeua"))


def moodle(names: Iterable[str], language: str = "en", separator: str = ",") -> str:
    who, status, yes, date, best = WORDS[language]
    rows = [HEADS[language]]
    rows += [(f"{who}{number}", name, f"{login(name)}@uni.example", status, "", best, yes, date, "-", "")
             for number, name in enumerate(names, FIRST_ID)]
    return written(rows, separator)


def canvas(names: Iterable[str], assignments: dict[str, str], separator: str = ",") -> str:
    """`assignments`: titles, and the mark that everybody has, "" for none."""
    point = "," if separator == ";" else "."
    rows = [["Student", "ID", "SIS Login ID", "Section", *assignments, "Current Score", "Final Score"],
            ["    Points Possible", "", "", "", *[f"20{point}00" for _ in assignments], "(read only)", "(read only)"]]
    for number, name in enumerate(names, FIRST_ID):
        given, _, family = name.rpartition(" ")
        rows.append([f"{family}, {given}", str(number), login(name), "TP1", *assignments.values(), "", ""])
    rows.append(["Student, Test", "99", "", "TP1", *assignments.values(), "", ""])
    return written(rows, separator)


def import_moodle(rows: list[list[str]], grades: dict[str, tuple[str, int]]) -> dict[str, tuple[str, int]]:
    """Returns Moodle's grades and their times after an upload. A row has an identifier, a grade and its date. It is
    skipped if the stored grade is over 60 s newer, and "-" counts as 1970."""
    after = dict(grades)
    for identifier, grade, date in rows:
        student = re.sub(r"\D", "", identifier)
        modified = 0 if date == "-" else calendar.timegm(time.strptime(date, "%Y-%m-%dT%H:%M:%SZ"))
        if grade and grades.get(student, ("", 0))[1] <= modified + 60:
            after[student] = grade, modified
    return after


def import_canvas(rows: list[list[str]], grades: dict[tuple[str, str], str]) -> dict[tuple[str, str], str]:
    """Returns Canvas's grades, by student and assignment, after an import. Each cell replaces a grade, and an empty one
    erases it."""
    titles = rows[0]
    cells = {(row[1], title): cell for row in rows[1:] if row[1] for title, cell in zip(titles, row, strict=True)
             if titles.index(title) > titles.index("Section")}
    return {key: grade for key, grade in (grades | cells).items() if grade}
