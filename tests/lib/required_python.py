"""Ends the script that imports or runs this module, if its Python is older than that of .python-version."""
import pathlib
import sys

REQUIRED = (pathlib.Path(__file__).resolve().parents[2] / ".python-version").read_text().strip()

if sys.version_info < tuple(map(int, REQUIRED.split("."))):
    sys.exit(f"this script needs Python {REQUIRED}, not {sys.version.split()[0]}; run it with python{REQUIRED}")
