"""The plugin's HTTP client for a node, with authentication, proxies, failover and retries.

It behaves like the client of the compiled program (cli/http.c), which the plugin cannot rely on being installed. A
failed request raises NoNode, Busy or Refused.
"""

from __future__ import annotations

import base64
import contextlib
import email.utils
import functools
import gzip
import http.client
import ipaddress
import json
import os
import re
import socket
import ssl
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid
from typing import IO, Any, Callable, Iterator

from testmesh.plugin.signals import interruptible, once

VERSION = "0.10.0"  # as in CMakeLists.txt; the plugin also runs without the metadata of a package
DEFAULT_URL = "http://127.0.0.1:5001"
CONNECT_S = 5
READ_TIMEOUT_S = 30  # an idle event stream sends a comment every 15 s
PING_TIMEOUT_S = 20  # a reverse proxy waits 15 s for a frozen node
RESEND_FIRST_S = 12  # a node refuses a submission after 10 s if its replicas are silent
RESEND_TRIES = 8
UPLOAD_TIMEOUT_S = 600
UNPACKED_PER_S = 2_000_000  # bytes of an upload that a slow node surely handles
BUSY_RETRY_S = 600  # how long a request is retried while the mesh is full
OUTAGE_RETRY_S = 60  # how long the nodes may be unreachable while tests run
TOKEN_SPACE = " \t\r\n"
CHUNK_BYTES = 1 << 16
GATEWAY_ERRORS = (502, 503, 504)  # a reverse proxy sends these if its node is down
REDIRECTS = range(300, 400)
UNAUTHORIZED = 401
NOT_A_NODE = (400, 404)  # no node responds so to /ping
UNKNOWN_ISSUER = range(18, 22)  # codes of OpenSSL's verification
ACCEPT_GZIP_JSON = {"Accept": "application/json", "Accept-Encoding": "gzip"}


class NoNode(Exception):
    """No node could be reached, or the connection broke."""


class Unanswered(NoNode):
    """The request may have reached a node, but no response came."""

    def __init__(self, text: str, is_timeout: bool = False) -> None:
        super().__init__(text)
        self.is_timeout = is_timeout


class Refused(Exception):
    """The request was rejected. `code` is the node's error code, if any. `status` is 0 for an error on this side."""

    def __init__(self, status: int, code: str, detail: str, advice: str = "") -> None:
        super().__init__(f"{detail}; {advice}" if advice else detail)
        self.status, self.code = status, code


class OlderNode(Refused):
    """The node runs an older release than this plugin."""


class Form:
    """A multipart request body with text fields and at most one zip file. It can be sent repeatedly."""

    def __init__(self, fields: dict[str, str], file: IO[bytes] | None, name: str = "") -> None:
        self.key = uuid.uuid4().hex  # its Idempotency-Key
        self.boundary = boundary = uuid.uuid4().hex
        self.type = f"multipart/form-data; boundary={boundary}"
        self.file = file
        text = self._encode(fields)
        if file:
            text += (f'--{boundary}\r\nContent-Disposition: form-data; name="file"; filename="{name}"\r\n'
                     "Content-Type: application/zip\r\n\r\n")
        self.head, self.tail = text.encode(), f"\r\n--{boundary}--\r\n".encode()

    def _encode(self, fields: dict[str, str]) -> str:
        return "".join(f'--{self.boundary}\r\nContent-Disposition: form-data; name="{key}"\r\n\r\n{value}\r\n'
                       for key, value in fields.items())

    @property
    def size(self) -> int | None:
        return len(self.head) + len(self.tail) + (self.file.seek(0, os.SEEK_END) if self.file else 0)

    def __iter__(self) -> Iterator[bytes]:
        yield self.head
        if self.file:
            self.file.seek(0)
            yield from iter(lambda: self.file.read(CHUNK_BYTES) if self.file else b"", b"")
        yield self.tail


class StreamedForm(Form):
    """A form that is sent in chunks. Its `fields` follow the file, and may be set until the pipe is closed. It keeps
    the bytes from the pipe in `copy`, so that it can be sent again."""

    file: IO[bytes]
    size = None

    def __init__(self, pipe: IO[bytes], copy: IO[bytes], name: str) -> None:
        super().__init__({}, pipe, name)
        self.copy = copy
        self.fields: dict[str, str] = {}
        self.sent = 0  # bytes of the file

    def __iter__(self) -> Iterator[bytes]:
        yield self.head
        self.copy.seek(0)
        yield from iter(lambda: self.copy.read(CHUNK_BYTES), b"")
        while chunk := self.file.read(CHUNK_BYTES):
            self.copy.write(chunk)
            self.sent += len(chunk)
            yield chunk
        yield f"\r\n{self._encode(self.fields)}--{self.boundary}--\r\n".encode()


class _NoRedirects(urllib.request.HTTPRedirectHandler):
    """Refuses redirects, so that the token reaches only the node that the user named."""

    def redirect_request(self, *unused: Any) -> None:
        return None


def is_loopback(host: str) -> bool:
    try:
        return host == "localhost" or ipaddress.ip_address(host).is_loopback
    except ValueError:
        return False


def proxies() -> dict[str, str]:
    """Returns the proxy for each scheme. It reads the environment as curl does, which ignores HTTP_PROXY in
    capitals."""
    common = os.environ.get("all_proxy") or os.environ.get("ALL_PROXY") or ""
    found = {"http": os.environ.get("http_proxy") or common,
             "https": os.environ.get("https_proxy") or os.environ.get("HTTPS_PROXY") or common}
    return {scheme: address for scheme, address in found.items() if address}


@functools.lru_cache(maxsize=None)
def tls_context() -> ssl.SSLContext:
    """Trusts the same authorities as the compiled client. Not every build of Python reads these variables by itself."""
    variable = next((name for name in ("SSL_CERT_FILE", "CURL_CA_BUNDLE") if os.environ.get(name)), "")
    try:
        context = ssl.create_default_context(cafile=os.environ.get(variable) if variable else None)
    except OSError:
        raise Refused(0, "", f"{variable}={os.environ[variable]}: not a readable file of PEM certificates") from None
    if os.environ.get("SSL_CERT_DIR"):
        context.load_verify_locations(capath=os.environ["SSL_CERT_DIR"])
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT  # Python 3.13 rejects private authorities that curl accepts
    return context


def parse_retry_after(retry_after: str) -> int | None:
    """Returns the seconds to wait for a Retry-After header, which has seconds or a date. None if it has neither."""
    if retry_after.isascii() and retry_after.isdigit():
        return int(retry_after)
    date = email.utils.parsedate_tz(retry_after)
    return max(0, round(email.utils.mktime_tz(date) - time.time())) if date else None


def is_older(version: str) -> bool:
    """Compares major and minor versions with the plugin's. Every release of testmesh gives its version, so a server
    that gives none is not older: the next request shows what is wrong with it."""
    given, own = ([int(number) for number in re.findall("[0-9]{1,9}", text)[:2]] for text in (version, VERSION))
    return len(given) == len(own) and given < own


def _read_refusal(error: urllib.error.HTTPError) -> Refused:
    host = urllib.parse.urlsplit(error.url).netloc
    if error.code in REDIRECTS:
        wants_tls = error.url.startswith("http:") and error.headers.get("Location", "").startswith("https:")
        return Refused(error.code, "", f"{host} redirects to another URL" + ("; write https://" if wants_tls else ""))
    try:
        problem = json.loads(error.read())
        if error.code == UNAUTHORIZED:
            is_set = os.environ.get("TESTMESH_TOKEN", "").strip(TOKEN_SPACE)
            problem = {"title": f"{host} does not accept the token in TESTMESH_TOKEN" if is_set else
                       f"{host} requires a token: set TESTMESH_TOKEN", "code": problem.get("code", "")}
        return Refused(error.code, str(problem.get("code", "")), str(problem.get("detail") or problem["title"]),
                       problem.get("advice", problem.get("hint")))
    except (OSError, http.client.HTTPException, ValueError, KeyError, TypeError, AttributeError):
        return Refused(error.code, "", f"{host} responded with status {error.code}")


class Node:
    """A client for a comma-separated list of nodes. It uses the first, and moves on to the next when that one fails."""

    def __init__(self, addresses: str) -> None:
        self.urls = [self._parse_url(address.strip())
                     for address in addresses.split(",") if address.strip()] or [DEFAULT_URL]
        self.sent = 0  # bytes of request bodies
        self.bytes_received = 0
        self.is_checked = False  # the node's version is known, and not older than the plugin's
        # These are read now, because the [env] of testmesh.ini and the project's modules may change the variables.
        self.token = os.environ.get("TESTMESH_TOKEN", "").strip(TOKEN_SPACE)
        self.proxies = proxies()
        self.environ = dict(os.environ)

    @staticmethod
    def _parse_url(address: str) -> str:
        url = (address if "://" in address else "http://" + address).rstrip("/")
        parts = urllib.parse.urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname or parts.netloc.isdigit():
            raise Refused(0, "", f"{address[:200]!r} is not the URL of a node, such as {DEFAULT_URL}")
        return url

    @property
    def url(self) -> str:
        return self.urls[0]

    @property
    def name(self) -> str:
        """The current URL for messages, without credentials and query."""
        parts = urllib.parse.urlsplit(self.url)
        return urllib.parse.urlunsplit((parts.scheme, parts.netloc.rpartition("@")[2], parts.path, "", ""))

    def _open(self, method: str, path: str, body: Form | None, timeout: float, accept: dict[str, str]) -> Any:
        headers = {"User-Agent": "testmesh-pytest", **accept}
        parts = urllib.parse.urlsplit(self.url)
        user, _, address = parts.netloc.rpartition("@")
        if self.token and "\n" not in self.token and "\r" not in self.token:
            headers["Authorization"] = f"Bearer {self.token}"
        elif user:  # for a proxy in front of the node
            headers["Authorization"] = "Basic " + base64.b64encode(urllib.parse.unquote_to_bytes(user)).decode()
        if body:
            headers["Content-Type"] = body.type
            headers["Idempotency-Key"] = body.key
        if body and body.size:
            headers["Content-Length"] = str(body.size)
            self.sent += body.size
        proxy = urllib.request.ProxyHandler({} if is_loopback(parts.hostname or "") else self.proxies)
        url = urllib.parse.urlunsplit((parts.scheme, address, parts.path + path, "", ""))
        request = urllib.request.Request(url, data=body, headers=headers, method=method)
        tls = [urllib.request.HTTPSHandler(context=tls_context())] if parts.scheme == "https" else []
        try:
            return urllib.request.build_opener(proxy, _NoRedirects, *tls).open(request, timeout=timeout)
        except urllib.error.HTTPError as error:
            wait = error.headers.get("Retry-After", "")
            with error:  # left open, it would cause a ResourceWarning in a local test
                refused = _read_refusal(error)
            seconds = parse_retry_after(wait)
            if seconds is not None and error.code in (429, *GATEWAY_ERRORS):
                raise Busy(refused, seconds) from None
            if error.code in GATEWAY_ERRORS and not refused.code:
                raise NoNode(str(refused)) from None
            raise refused from None
        except urllib.error.URLError as error:
            if isinstance(error.reason, ssl.SSLCertVerificationError):
                hint = "; for a private certificate authority, set SSL_CERT_FILE to its PEM file"
                raise Refused(0, "", f"the certificate of {self.name} is not trusted ({error.reason.verify_message})"
                              + (hint if error.reason.verify_code in UNKNOWN_ISSUER else "")) from None
            raise NoNode(f"no node answers at {self.name} ({error.reason})") from None  # it was not sent in full
        except (OSError, http.client.HTTPException) as error:
            raise Unanswered(f"no node answers at {self.name} ({error or type(error).__name__})",
                             isinstance(error, socket.timeout)) from None

    def open(self, method: str, path: str, body: Form | None, timeout: float, accept: dict[str, str]) -> Any:
        """Returns the open response of the first node that is available. A node that fails moves to the list's end.
        A body that a node may have received is not sent again."""
        for left in range(len(self.urls) - 1, -1, -1):
            try:
                return self._open(method, path, body, timeout, accept)
            except NoNode as error:
                self.urls.append(self.urls.pop(0))
                if not left or (body and isinstance(error, Unanswered)):
                    raise
        raise AssertionError

    def request(self, method: str, path: str, body: Form | None = None, timeout: float = READ_TIMEOUT_S) -> Any:
        """Returns the parsed JSON of the response, or its bytes if it is a zip."""
        return next(interruptible(once(lambda: self._request(method, path, body, timeout))))

    def _request(self, method: str, path: str, body: Form | None, timeout: float) -> Any:
        try:
            with self.open(method, path, body, timeout, ACCEPT_GZIP_JSON) as response:
                text = response.read()
                self.bytes_received += len(text)
                if response.headers.get("Content-Encoding") == "gzip":
                    text = gzip.decompress(text)
                if response.headers.get_content_type() == "application/zip":
                    return text
        except (OSError, http.client.HTTPException) as error:
            raise Unanswered(f"{self.name} does not answer any more ({error or type(error).__name__})") from None
        try:
            return json.loads(text)
        except ValueError:
            raise NoNode(f"the server at {self.name} is not a testmesh node") from None

    def ping(self) -> None:
        """Finds a node that responds, and checks its version unless it is busy."""
        with contextlib.suppress(Busy):  # a busy node is reachable
            try:
                pong = self.request("GET", "/ping", timeout=CONNECT_S if self.urls[1:] else PING_TIMEOUT_S)
            except Unanswered:
                if not self.urls[1:]:
                    raise
                pong = self.request("GET", "/ping", timeout=PING_TIMEOUT_S)
            except Refused as error:
                if error.status in NOT_A_NODE:
                    raise Refused(error.status, error.code, f"{self.name} is not a testmesh node ({error})") from None
                raise
            self.check_version(pong)

    def check_version(self, pong: Any) -> None:
        """`pong` is the response to /ping. Raises OlderNode."""
        version = str(pong.get("version")) if isinstance(pong, dict) else ""
        if is_older(version):
            raise OlderNode(0, "", f"{self.name} runs testmesh {version}, which is older than this plugin ({VERSION})",
                            f"upgrade the nodes, or use the plugin of testmesh {version}")
        self.is_checked = True

    def request_until_answered(self, method: str, path: str, body: Form | None) -> Any:
        """Sends a form again if no response comes. A frozen node looks like a slow one, which starts anew with each
        try, so the timeout doubles from the third try on."""
        if not body:
            return self.request(method, path, body)
        timeout = RESEND_FIRST_S + body.size / UNPACKED_PER_S if body.size else READ_TIMEOUT_S
        for tries in range(1, RESEND_TRIES):
            try:
                return self.request(method, path, body, min(timeout, UPLOAD_TIMEOUT_S))
            except Busy:
                raise
            except NoNode as error:
                if not (isinstance(error, Unanswered) and error.is_timeout):
                    time.sleep(1)
                elif tries > 1:
                    timeout *= 2
        return self.request(method, path, body, min(timeout, UPLOAD_TIMEOUT_S))

    @property
    def is_private(self) -> bool:
        """Whether all URLs use TLS or loopback, so that secrets cannot be read in transit."""
        return all(url.startswith("https:") or is_loopback(urllib.parse.urlsplit(url).hostname or "")
                   for url in self.urls)

    def request_retrying(self, method: str, path: str, body: Form | None = None,
                         on_busy: Callable[[str], None] | None = None) -> Any:
        """Like request(), but retries while the mesh is busy, and passes the node's message to `on_busy`. A request
        without a body is also retried while no node is reachable."""
        begin = time.monotonic()
        while True:
            waited = time.monotonic() - begin
            try:
                return self.request_until_answered(method, path, body)
            except Busy as busy:
                if waited + busy.seconds > BUSY_RETRY_S:
                    raise busy.refused from None
                if on_busy:
                    on_busy(str(busy.refused))
                time.sleep(max(1, busy.seconds))
            except NoNode:
                if waited > OUTAGE_RETRY_S or body:
                    raise
                time.sleep(1)

    def stream_events(self, path: str) -> Iterator[tuple[str, Any]]:
        """Yields (name, data) for each server-sent event until the stream ends or breaks. A comment yields ("",
        None)."""
        return interruptible(self._read_events(path))

    def _read_events(self, path: str) -> Iterator[tuple[str, Any]]:
        name, data = "", ""
        with self.open("GET", path, None, READ_TIMEOUT_S, {"Accept": "text/event-stream"}) as response:
            for raw in response:
                self.bytes_received += len(raw)
                if not raw.endswith(b"\n"):
                    return
                line = raw.decode("utf-8").rstrip("\r\n")
                if line.startswith("event: "):
                    name = line[7:]
                elif line.startswith("data: "):
                    data += line[6:]
                elif line.startswith(":"):
                    yield "", None
                elif not line and data:
                    yield name, json.loads(data)
                    data = ""


class Busy(NoNode):
    """The node has refused for now, and asks for a retry after `seconds`."""

    def __init__(self, refused: Refused, seconds: int) -> None:
        super().__init__(str(refused))
        self.refused, self.seconds = refused, seconds
