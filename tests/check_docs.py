"""Links, paths and quoted messages in the documentation exist, and it uses one word for one thing."""

import glob
import os
import re
import sys
from typing import Dict, List, Set

import pytest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "lib"))

from tree import ROOT, tracked  # noqa: E402

FILES = set(tracked())
NAMES = {os.path.basename(name) for name in FILES}
TOP = {name.split("/")[0] for name in FILES if "/" in name} - {".github"}  # users' projects have that one too
PAGES = sorted(name for name in FILES
               if name.endswith(".md") and not name.startswith(("tests/corpus/", "tests/attacks/", "examples/")))
INDEX = "docs/README.md"

SOURCES = (".c", ".h", ".py", ".sh", ".yml", ".service", ".tbl")
OTHERS = {"docs/teams/projects.md", "docs/instructors/classes.md"}  # pages that speak of files in users' projects
MADE = {"deploy/docker/local/wheels/"}  # by whoever needs it

# Phrases that the manual does not use outside of code, and what it says instead.
BANNED = {
    r"first release": "a version or a data format",
    r"verbs?": "command",
    r"processor time": "CPU time",
    r"blanks": "whitespace",
    r"cluster (key|name)": "mesh key, mesh name",
    r"once more": "again, retry",
    r"long files?": "module",
}


def read(name: str) -> str:
    with open(os.path.join(ROOT, name), encoding="utf-8", errors="replace") as file:
        return file.read()


def prose(name: str) -> str:
    """A page without its blocks of code."""
    return re.sub(r"^```.*?^```", "", read(name), flags=re.M | re.S)


def anchors(name: str) -> Set[str]:
    """The headings of a page as GitHub names them in links."""
    found: Dict[str, int] = {}
    slugs = set()
    for title in re.findall(r"^#+ (.+?)\s*$", prose(name), re.M):
        title = re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", title)
        slug = re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-")
        count = found.get(slug, 0)
        found[slug] = count + 1
        slugs.add(f"{slug}-{count}" if count else slug)
    return slugs


def broken_links(page: str) -> List[str]:
    broken = []
    for link in re.findall(r"\]\(([^)\s]+)\)", prose(page)):
        if re.match(r"[a-z]+:", link):
            continue
        path, _, anchor = link.partition("#")
        target = os.path.normpath(os.path.join(os.path.dirname(page), path)) if path else page
        if not os.path.exists(os.path.join(ROOT, target)):
            broken.append(link)
        elif anchor and anchor not in anchors(target):
            broken.append(link)
    return broken


def is_there(path: str) -> bool:
    return bool(glob.glob(os.path.join(ROOT, path)))


def lost_paths(page: str) -> List[str]:
    """Names in backticks that begin like a path of the tree, or are the bare name of a source file."""
    lost = []
    for word in re.findall(r"`([\w.*/-]+)`", prose(page)):
        if "/" in word and word.split("/")[0] in TOP:
            if "NAME" not in word and word not in MADE and not is_there(word):
                lost.append(word)
        elif re.fullmatch(r"\w+\.[ch]", word) and "NAME" not in word and word not in NAMES:
            lost.append(word)
    return lost


@pytest.mark.parametrize("page", PAGES)
def test_every_link_leads_somewhere(page: str) -> None:
    assert not broken_links(page)


@pytest.mark.parametrize("page", [page for page in PAGES if page not in OTHERS])
def test_every_named_path_is_there(page: str) -> None:
    assert not lost_paths(page)


def test_what_sources_say_of_the_pages_is_there() -> None:
    """A page in a comment or a message is there; a "Heading" after it is one of its headings."""
    wrong = []
    for name in sorted(FILES):
        if name.startswith("tests/corpus/") or not name.endswith(SOURCES):
            continue
        for page, heading in re.findall(r'\bdocs/([\w/-]+\.md)(?:[, (]+"([^"\n]+)")?', read(name)):
            page = "docs/" + page
            if page not in FILES:
                wrong.append(f"{name}: {page}")
            elif heading and not re.search(rf"^#+ {re.escape(heading)}$", read(page), re.M):
                wrong.append(f'{name}: {page}, "{heading}"')
    assert not wrong, "\n".join(wrong)


def test_the_common_problems_quote_real_messages() -> None:
    sources = "".join(read(name) for name in FILES
                      if name.endswith(SOURCES) and name.startswith(("cli/", "node/", "proto/", "python/", "runner/")))
    quoted = set(re.findall(r"^### `([^`]+)`", read("docs/use/problems.md"), re.M))
    parts = {part.strip() for message in quoted - {"unrecognized arguments: --mesh"} for part in message.split("…")}
    assert parts and not [part for part in parts if part not in sources]


def test_the_index_links_to_every_page() -> None:
    linked = {"docs/" + link for link in re.findall(r"\]\(([\w/-]+\.md)", read(INDEX))}
    assert linked == {page for page in PAGES if page.startswith("docs/")} - {INDEX}


@pytest.mark.parametrize("page", [page for page in PAGES if not page.startswith("tests/")])
def test_the_manual_uses_the_chosen_words(page: str) -> None:
    text = " ".join(re.sub(r"`[^`]*`|\]\([^)]*\)", "", prose(page)).split())
    assert not [f"{found[0]}: write {better}" for phrase, better in BANNED.items()
                for found in re.finditer(rf"\b({phrase})\b", text, re.I)]


def ratios(page: str, name_at: int, ratio_at: int) -> Dict[str, List[str]]:
    """The ratios in a page's tables by benchmark. A row without a name continues the one before it."""
    found: Dict[str, List[str]] = {}
    name = ""
    for line in re.findall(r"^\|(.*\|.*)\|$", read(page), re.M):
        cells = [cell.strip() for cell in line.split("|")]
        name = re.split("[` ]", cells[name_at].lstrip("`"))[0] or name
        if re.fullmatch(r"\d+\.\d+( to \d+\.\d+)?", cells[ratio_at]):
            found.setdefault(name, []).append(cells[ratio_at])
    return found


def test_each_figure_of_the_readme_is_that_of_its_benchmark() -> None:
    headlines, measured = ratios("README.md", -1, -2), ratios("docs/reference/benchmarks.md", 0, -1)
    assert sum(map(len, headlines.values())) == 5 and headlines == {name: measured.get(name) for name in headlines}
