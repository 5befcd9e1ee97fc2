"""The links that people copy for a repository, fetched from a git server with Debian's default settings."""

import json
import os

import gitserver
import pytest
import zips
from node import Node

pytestmark = pytest.mark.ci

if gitserver.missing():
    pytest.skip(gitserver.missing(), allow_module_level=True)

POINTER = ("version https://git-lfs.github.com/spec/v1\n"
           "oid sha256:4d7a214614ab2935c943f9e0ff69d22eadbb8f32b1258daaa5e2ca24d17e2393\nsize 12345\n")


def modules(count: int, *folders: str) -> dict[str, str]:
    """`count` tests at the top, and one more in each next folder."""
    files = {"test_top.py": zips.passing(count)}
    for more, folder in enumerate(folders, start=1):
        name = "test_in" if more == 1 else f"test_in_{more}"  # pytest refuses two files of one name
        files[f"{folder}/{name}.py"] = zips.passing(count + more)
    return files


class Class:
    """A repository whose versions have different numbers of tests."""

    def __init__(self, server: gitserver.GitServer, name: str) -> None:
        self.name = name
        server.bare(name, any_commit=False)
        path = server.path(name)
        self.old = server.repository(name, modules(9))
        tree = server.tree_of(path, modules(1, "hw1", "tarea 2"))
        self.main = server.commit_tree(name, tree, parent=self.old)
        self.branch = server.repository(name, modules(4, "hw1"), branch="feature/x")
        release = server.repository(name, modules(7, "hw1"), branch="release")
        gitserver.run("git", "tag", "-a", "-m", "x", "v1", release, cwd=path)
        gitserver.run("git", "update-ref", "refs/pull/3/head", self.branch, cwd=path)
        gitserver.run("git", "branch", "-D", "release", cwd=path)
        self.release = release


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with gitserver.GitServer(tmp_path_factory.mktemp("git")) as running:
        yield running


@pytest.fixture(scope="module")
def banco(server) -> Class:
    return Class(server, "ana/banco")


@pytest.fixture(scope="module")
def private(server) -> Class:
    return Class(server, "private/banco")


@pytest.fixture(scope="module")
def node(server, tmp_path_factory):
    with Node(tmp_path_factory.mktemp("node"), *server.node_options(), env=server.node_env(), is_warm=True) as running:
        yield running
        assert running.is_alive(), running.tail()
        assert running.stop() == 0, running.tail()


def run(node: Node, links: list[str], **more) -> dict:
    """The finished document."""
    answer = node.request("POST", "/evaluation", json.dumps({"projects": links, **more}),
                          {"Content-Type": "application/json"}, timeout=130)
    assert answer.status == 202, answer
    return node.wait_done(answer.json()["id"])


def in_order(document: dict) -> list[dict]:
    """The projects of links to one repository, as they were sent: banco, banco-2, …"""
    return [project for _, project in sorted(document["projects"].items(),
                                             key=lambda item: int(item[0].partition("-")[2] or 1))]


@pytest.mark.soak
@pytest.mark.parametrize("which", ["banco", "private"])
def test_what_each_link_means(node, server, request, which):
    """Told by the number of tests; and the source says the commit and the folder."""
    banco: Class = request.getfixturevalue(which)
    address = f"localhost:{server.port}/{banco.name}"
    wanted = [
        ("https://" + address, 6, banco.main),
        ("https://" + address + ".git", 6, banco.main),
        ("https://" + address + "/", 6, banco.main),
        ("HTTPS://LocalHost:" + address.partition(":")[2] + ".git/", 6, banco.main),
        (address + "/#readme", 6, banco.main),
        (f"git@localhost:{banco.name}.git", 6, banco.main),
        (f"ssh://git@localhost:22/{banco.name}.git", 6, banco.main),
        (address + "/tree/main", 6, banco.main),
        (address + "/tree/main?ref_type=heads", 6, banco.main),
        (address + "/tree/main/hw1", 2, banco.main + "/hw1"),
        (address + "/blob/main/hw1/test_in.py#L1", 6, banco.main),
        (address + "/tree/feature/x", 9, banco.branch),
        (address + "/tree/feature/x/hw1", 5, banco.branch + "/hw1"),
        (address + "/pull/3", 9, banco.branch),
        (address + "/tree/v1", 15, banco.release),
        (address + "/tree/v1/hw1/", 8, banco.release + "/hw1"),
        (address + "/releases/tag/v1", 15, banco.release),
        (address + "/commit/" + banco.main, 6, banco.main),
        (address + "/commit/" + banco.branch[:7], 9, banco.branch),
        (address + "/commit/" + banco.release, 15, banco.release),
        (address + "/tree/" + banco.main + "/hw1", 2, banco.main + "/hw1"),
        (address + "/-/tree/main/tarea%202?ref_type=heads", 3, banco.main + "/tarea%202"),
        (address + "/-/blob/feature/x/hw1/test_in.py?ref_type=heads", 9, banco.branch),
        (address + "/-/commit/" + banco.branch, 9, banco.branch),
        (address + "/-/tags/v1", 15, banco.release),
        (address + "/src/branch/feature/x", 9, banco.branch),
        (address + "/src/branch/main/hw1", 2, banco.main + "/hw1"),
        (address + "/src/tag/v1", 15, banco.release),
        (address + "/src/commit/" + banco.main, 6, banco.main),
    ]
    projects = in_order(run(node, [link for link, *_ in wanted], auth_token=server.token))
    got = [(link, project["passed"], project["source"].partition("/tree/")[2])
           for (link, *_), project in zip(wanted, projects, strict=True)]
    assert got == wanted


def test_what_is_not_there_is_named(node, server, banco):
    wanted = [("/tree/main/hw9", 'no folder "hw9" in this version (repo-folder)'),
              ("/tree/absent/hw1", 'no branch or tag "absent/hw1" (repo-branch)'),
              ("/commit/" + banco.old[:8], "all 40 digits of its id (repo-branch)"),
              ("/commit/" + banco.old, "use one of these (repo-commit)"),
              ("/-/pipelines", f"use {server.url('ana/banco')}, followed by /tree/BRANCH")]
    links = [server.url("ana/banco", more) for more, _ in wanted]
    document = run(node, [*links, server.url("ana/banco")])
    told = {project["source"]: project for project in document["projects"].values()}
    messages = [project["message"] for project in document["projects"].values() if project["message"]]
    assert len(told) == len(messages) + 1 == len(wanted) + 1
    for _, words in wanted:
        assert [message for message in messages if words in message], (words, messages)


def test_a_server_without_the_ending(node, server):
    """It has "o/plain", and nothing at "o/plain.git"."""
    server.repository("o/plain", modules(2))
    os.rename(server.path("o/plain"), server.path("o/plain").removesuffix(".git"))
    assert run(node, [server.url("o/plain")])["projects"]["plain"]["passed"] == 2


def test_a_repository_without_its_history(node, server, banco):
    gitserver.run("git", "clone", "-q", "--bare", "--depth", "1", "file://" + server.path("ana/banco"),
                  server.path("o/shallow"))
    assert run(node, [server.url("o/shallow")])["projects"]["shallow"]["passed"] == 6


def test_the_only_branch_is_the_default(node, server):
    """HEAD names a branch that nobody ever pushed."""
    server.repository("o/headless", modules(2), branch="trunk")
    assert run(node, [server.url("o/headless")])["projects"]["headless"]["passed"] == 2


def test_files_of_lfs_have_a_remark(node, server):
    server.repository("o/lfs", {**modules(1), "data/model.bin": POINTER, "data/about.txt": "version x\n"})
    document = run(node, [server.url("o/lfs")])
    assert document["projects"]["lfs"]["passed"] == 1
    told = [row for row in document["remarks"] if "Git LFS" in json.dumps(row)]
    assert len(told) == 1 and "lfs/data/model.bin" in json.dumps(told)


def test_a_token_with_the_name_that_it_was_made_for(node, server):
    """GitLab's deploy tokens, and app passwords."""
    server.repository("deploy/x", modules(1))
    by_name = run(node, [server.url("deploy/x")], auth_token=f"{gitserver.DEPLOY_USER}:{server.token}")
    assert by_name["projects"]["x"]["passed"] == 1
    alone = run(node, [server.url("deploy/x")], auth_token=server.token)
    assert "(repo-token)" in alone["projects"]["x"]["message"]
