"""A class that imports pandas and scikit-learn, with an instructor's tests, against plain pytest, two at a time.

The warm-up also starts the five servers, which takes about as long as plain pytest needs for five students.
"""
from __future__ import annotations

import argparse

import made

ABOUT = "100 students with pandas and scikit-learn, five sets of imports, half fail / plain pytest, two at a time"
GOAL = 0.35

PACKAGES = ["pandas==3.1.2", "scikit-learn==1.10.0"]
IMPORTS = (
    "import pandas as pd\nfrom sklearn.linear_model import LinearRegression as Model",
    "import numpy as np\nimport pandas as pd\nfrom sklearn.linear_model import Ridge as Model",
    "import pandas as pd\nfrom sklearn.tree import DecisionTreeRegressor as Model\nfrom sklearn import metrics",
    "import math\nfrom sklearn.neighbors import KNeighborsRegressor as Model\nimport pandas as pd",
    "import pandas as pd\nfrom scipy import stats\nfrom sklearn.linear_model import Lasso as Model",
)
CODE = """\
{imports}

STUDENT = {student}


def load():
    return pd.DataFrame({{"size": range(100), "price": range(0, 200, 2), "town": ["a", "b"] * 50}})


def mean_prices(table):
    return table.groupby("town")["price"].{mean}().to_dict()


def fit(table):
    return Model().fit(table[["size"]], table["price"])
"""
TESTS = {
    "tests/test_model.py": """\
from houses import fit, load


def test_score():
    table = load()
    assert fit(table).score(table[["size"]], table["price"]) > 0.9
""",
    "tests/test_table.py": """\
from houses import load, mean_prices


def test_shape():
    assert load().shape == (100, 3)


def test_means():
    assert mean_prices(load()) == {"a": 98, "b": 100}
""",
}


def project_of(student: int) -> made.Files:
    mean = "sum" if student % 2 else "mean"
    return {"houses.py": CODE.format(imports=IMPORTS[student % len(IMPORTS)], student=student, mean=mean)}


def run(arguments: list[str]) -> float:
    parser = argparse.ArgumentParser(prog="bench/run heavy-imports", description=__doc__)
    parser.add_argument("--students", type=int, default=100)
    parser.add_argument("--rounds", type=int, default=1)
    options = parser.parse_args(arguments)
    projects = {f"s{student:03}": project_of(student) for student in range(options.students)}
    return made.compare([projects] * (options.rounds + 1), 2, ["--slots", "2"], TESTS, PACKAGES)
