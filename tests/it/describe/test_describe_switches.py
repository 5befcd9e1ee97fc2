"""Variables that only choose a branch, or name a server that is turned off, are not guessed."""
from __future__ import annotations

from pathlib import Path

import describing
import pytest

JOB = "jobs:\n  test:\n    env: {URL: ci}\n    steps: [{run: pytest}]\n"
HELD = "URL = os.getenv('URL')\n"


def guess(root: Path, files: dict[str, str], *args: str) -> tuple[dict[str, str], str]:
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    found = describing.describe(str(root), args)
    return (found["run"] or {}).get("env", {}), "\n".join(found["notes"])


def with_job(code: str) -> dict[str, str]:
    return {".github/workflows/ci.yml": JOB, **{f"m{i}.py": text for i, text in enumerate(code.split("\f"))}}


@pytest.mark.parametrize("code", [
    "if os.getenv('URL'): connect(os.getenv('URL'))",
    "if 'URL' in os.environ: connect(os.environ['URL'])",
    "if os.getenv('URL', ''): connect(os.environ['URL'])",
    "if os.getenv('URL') is not None:\n  if not driver: raise ImportError",
    "db = connect(os.environ['URL']) if os.getenv('URL') else memory()",
    "try: url = os.environ['URL']\nexcept KeyError: url = 'sqlite://'",
    "IS_ON = os.getenv('URL') == 'on'", "IS_ON = bool(os.getenv('URL'))",
    HELD + "if URL: connect(URL)", HELD + "connect(URL or 'sqlite://')",
    HELD + "if not URL: URL = 'sqlite://'\nconnect(URL)",
    HELD + "\fif settings.URL: connect(settings.URL)",
    "def f():\n  url = os.getenv('URL')\n  if url is None: return memory()\n  return connect(url)\ndef g(url): url"])
def test_a_switch_is_not_guessed(tmp_path: Path, code: str) -> None:
    values, notes = guess(tmp_path, with_job(code))
    assert values == {} and "URL is read only to choose a branch" in notes


@pytest.mark.parametrize("code", [
    HELD, HELD + "connect(URL)", "assert os.getenv('URL') == 'ci'", "if os.environ['URL'] == 'a': pass",
    "if 'URL' not in os.environ: sys.exit(1)", "if 'ssl' in os.getenv('URL'): pass",
    "if os.getenv('URL'): log()\nconnect(os.getenv('URL'))",
    "try: os.environ['URL']\nexcept KeyError: raise SystemExit",
    HELD + "if URL is None: raise ValueError", HELD + "if not URL: print('no URL')",
    HELD + "if URL == 'a': a()\nelif URL == 'b': b()\nelse: raise ValueError",
    HELD + "if URL.startswith('sqlite'): pass",
    HELD + "if URL and URL.startswith('postgres:'): URL = URL.replace('postgres', 'postgresql')",
    HELD + "if URL: log(URL)\fconnect(settings.URL)",
    "class Settings(BaseSettings):\n  url: str\nif os.getenv('URL'): pass"])
def test_a_needed_variable_is_guessed(tmp_path: Path, code: str) -> None:
    assert guess(tmp_path, with_job(code))[0] == {"URL": "ci"}


def test_no_services_means_no_variables_for_them(tmp_path: Path) -> None:
    kept = {"SECRET_KEY": "x", "LOCAL_URL": "sqlite://", "DB_NAME": "shop.db"}
    every = {**kept, "URL": "postgresql+asyncpg://db/x", "DB_HOST": "db", "PGUSER": "u", "BROKER": "redis://cache"}
    files = {"app.py": "".join(f"os.getenv('{name}')\n" for name in every), "testmesh.ini": "services = None",
             ".env.example": "".join(f"{name}={value}\n" for name, value in every.items())}
    values, notes = guess(tmp_path, files)
    assert values == kept and "BROKER, DB_HOST, PGUSER and URL are for a service" in notes
    assert set(guess(tmp_path, {}, "--service=redis")[0]) == {*kept, "BROKER", "REDIS_URL"}
    assert guess(tmp_path, {"testmesh.ini": ""})[0] == every
