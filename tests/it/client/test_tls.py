"""The client against a fake node behind TLS: whom it trusts, and what it says of the others."""
from __future__ import annotations

import os
import ssl
import subprocess
import sys
from typing import Callable, Iterator

import pytest
from authority import Authority
from node import PROGRAM, environment

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from fake_node import FakeNode

VARIABLES = ("SSL_CERT_FILE", "SSL_CERT_DIR", "CURL_CA_BUNDLE")
Ask = Callable[[str], str]  # sends one request to a URL; returns the error message, or ""


def ask_with_client(url: str) -> str:
    env = {**environment(), **{name: os.environ.get(name, "") for name in VARIABLES}}
    done = subprocess.run([PROGRAM, "ls", "--node", url], env=env, input="", capture_output=True, text=True,
                          timeout=120, check=False)
    return done.stderr if done.returncode else ""


@pytest.fixture(params=[ask_with_client])
def ask(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Ask:
    for name in VARIABLES:
        monkeypatch.delenv(name, raising=False)
    return request.param


@pytest.fixture(scope="module")
def authority(tmp_path_factory: pytest.TempPathFactory) -> Authority:
    return Authority(tmp_path_factory.mktemp("authority"))


@pytest.fixture(scope="module")
def url(authority: Authority) -> Iterator[str]:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.issue("localhost"))
    node = FakeNode()
    node.server.socket = context.wrap_socket(node.server.socket, server_side=True)
    with node:
        yield node.url.replace("http://127.0.0.1", "https://localhost")


@pytest.mark.parametrize("name", VARIABLES)
def test_a_variable_names_the_authority(ask: Ask, url: str, authority: Authority, name: str,
                                        monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(name, str(authority.hashed_folder() if name == "SSL_CERT_DIR" else authority.file))
    assert ask(url) == ""


def test_an_unknown_authority_is_named_as_the_cause(ask: Ask, url: str) -> None:
    said = ask(url)
    assert f"the certificate of {url} is not trusted" in said and "set SSL_CERT_FILE" in said
    assert "no node" not in said and "start one" not in said


def test_another_name_is_no_matter_of_authorities(ask: Ask, url: str, authority: Authority,
                                                  monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SSL_CERT_FILE", str(authority.file))
    monkeypatch.setenv("CURL_CA_BUNDLE", "/absent.pem")  # it comes second
    said = ask(url.replace("localhost", "127.0.0.1"))
    assert "is not trusted" in said and "'127.0.0.1'" in said and "SSL_CERT_FILE" not in said


@pytest.mark.parametrize("path", ["/absent.pem", __file__])
def test_a_file_without_certificates_is_named(ask: Ask, url: str, path: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CURL_CA_BUNDLE", path)
    assert f"CURL_CA_BUNDLE={path}: not a readable file of PEM certificates" in ask(url)


def test_a_node_without_tls(ask: Ask) -> None:
    with FakeNode() as node:
        node.server.RequestHandlerClass.handle = lambda self: (self.request.recv(65536),
                                                               self.request.sendall(b"HTTP/1.1 400 Bad\r\n\r\n"))
        said = ask(node.url.replace("http:", "https:"))
    assert "the TLS handshake with" in said and "http://" in said


def test_a_redirect_to_tls_is_named_and_not_followed(ask: Ask, url: str) -> None:
    with FakeNode() as node:
        node.server.RequestHandlerClass.do_GET = lambda self: self.reply(308, b"", Location=url + self.path)
        assert "redirects to another URL; write https://" in ask(node.url)
