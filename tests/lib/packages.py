"""A package index on loopback, with source packages that are made here.

    with Index() as index:
        index.add("probe", code="import os\\n")        # runs while it is built
        node = Node(…, env={"PIP_EXTRA_INDEX_URL": index.url})

A package needs nothing to be built: its backend is in itself, and its module is what `code` leaves in
RESULTS.
"""

import hashlib
import http.server
import io
import tarfile
import threading
import zipfile

BACKEND = '''
import base64, hashlib, os, pprint, zipfile

NAME = {name!r}
RESULTS = {{}}


def code():
{code}


def prepare_metadata_for_build_wheel(metadata_directory, config_settings=None):
    folder = NAME + "-1.0.dist-info"
    os.makedirs(os.path.join(metadata_directory, folder))
    for name, text in metadata().items():
        with open(os.path.join(metadata_directory, name), "w") as file:
            file.write(text)
    return folder


def metadata():
    return {{NAME + "-1.0.dist-info/METADATA": "Metadata-Version: 2.1\\nName: " + NAME + "\\nVersion: 1.0\\n",
            NAME + "-1.0.dist-info/WHEEL": "Wheel-Version: 1.0\\nGenerator: x\\nRoot-Is-Purelib: true\\n"
                                           "Tag: py3-none-any\\n"}}


def build_wheel(wheel_directory, config_settings=None, metadata_directory=None):
    code()
    files = {{NAME + ".py": "RESULTS = " + pprint.pformat(RESULTS) + "\\n", **metadata()}}
    record = NAME + "-1.0.dist-info/RECORD"
    rows = []
    path = os.path.join(wheel_directory, NAME + "-1.0-py3-none-any.whl")
    with zipfile.ZipFile(path, "w") as wheel:
        for name, text in files.items():
            digest = base64.urlsafe_b64encode(hashlib.sha256(text.encode()).digest()).rstrip(b"=")
            rows.append(f"{{name}},sha256={{digest.decode()}},{{len(text)}}")
            wheel.writestr(name, text)
        wheel.writestr(record, "\\n".join([*rows, record + ",,"]) + "\\n")
    return os.path.basename(path)
'''

PROJECT = """[build-system]
requires = {requires}
build-backend = "backend"
backend-path = ["."]

[project]
name = "{name}"
version = "1.0"
"""


def source_package(name, code, requires=()):
    """The bytes of a .tar.gz whose build runs `code`."""
    indented = "".join(f"    {line}\n" for line in (code or "pass").splitlines())
    files = {"pyproject.toml": PROJECT.format(name=name, requires=list(requires)),
             "PKG-INFO": f"Metadata-Version: 2.1\nName: {name}\nVersion: 1.0\n",
             "backend.py": BACKEND.format(name=name, code=indented)}
    return tar_of(f"{name}-1.0", {path: text.encode() for path, text in files.items()})


def tar_of(folder, files):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w:gz") as archive:
        for path, data in files.items():
            info = tarfile.TarInfo(f"{folder}/{path}")
            info.size = len(data)
            archive.addfile(info, io.BytesIO(data))
    return out.getvalue()


def metadata(name, version, requires):
    return (f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n"
            + "".join(f"Requires-Dist: {line}\n" for line in requires))


def wheel_package(name, version, requires=(), more=(), tag="py3-none-any"):
    """The bytes of a wheel with a module and a command of that name. `more` adds or replaces files."""
    info = f"{name}-{version}.dist-info/"
    files = {f"{name}.py": "def main():\n    print(__name__)\n",
             info + "METADATA": metadata(name, version, requires),
             info + "WHEEL": f"Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: {tag}\n",
             info + "entry_points.txt": f"[console_scripts]\n{name} = {name}:main\n", **dict(more)}
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w") as wheel:
        for path, text in files.items():
            wheel.writestr(path, text)
        wheel.writestr(info + "RECORD", "".join(path + ",,\n" for path in [*files, info + "RECORD"]))
    return out.getvalue()


class Index:
    def __init__(self, address="127.0.0.1", tls=None):
        self.files = {}  # path: bytes
        self.links = {}  # name: where its file is, when that is not here
        self.asked = []  # request lines
        self.faults = {}  # path: an iterator of statuses that come before the real response; 0: no response
        self.absent = 404  # the status for an unknown path
        self.is_cacheable = False  # responses have the caching headers of the public index
        self.closed = threading.Event()
        outer = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_GET(self):
                outer.asked.append(self.requestline)
                fault = outer.fault(self.path)
                if fault == 0:
                    outer.closed.wait()
                    return
                body = None if fault else outer.page(self.path)
                tag = outer.is_cacheable and body is not None and f'"{hashlib.sha256(body).hexdigest()}"'
                is_unchanged = tag and self.headers["If-None-Match"] == tag
                self.send_response(fault or (outer.absent if body is None else 304 if is_unchanged else 200))
                if tag:
                    self.send_header("ETag", tag)
                    self.send_header("Cache-Control", "max-age=600, public" if self.path.endswith("/")
                                     else "max-age=365000000, immutable, public")
                body = body or b"no\n"
                self.send_header("Content-Type", "text/html" if self.path.endswith("/")
                                 else "application/octet-stream")
                self.send_header("Content-Length", str(len(body)))
                if self.close_connection:  # The node's proxy asks for that, and uv would use the connection again.
                    self.send_header("Connection", "close")
                self.end_headers()
                if self.command != "HEAD" and not is_unchanged:
                    self.wfile.write(body)

            do_HEAD = do_GET

            def log_message(self, *unused):
                pass

        self.server = http.server.ThreadingHTTPServer((address, 0), Handler)
        self.server.daemon_threads = True
        self.port = self.server.server_address[1]
        self.host = f"{address}:{self.port}"
        self.url = f"http://{self.host}/simple/"
        if tls:  # an ssl.SSLContext with a certificate for localhost
            self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
            self.url = f"https://localhost:{self.port}/simple/"
        self.thread = threading.Thread(target=self.server.serve_forever, daemon=True)
        self.thread.start()

    def __enter__(self):
        return self

    def __exit__(self, *unused):
        self.closed.set()
        self.server.shutdown()
        self.server.server_close()
        self.thread.join()

    def add(self, name, code="", link=None, build_requires=()):
        self.files[f"/files/{name}-1.0.tar.gz"] = source_package(name, code, build_requires)
        self.links[name] = link

    def add_wheel(self, name, version="1.0", requires=(), more=(), day=None, tag="py3-none-any"):
        """With a command of that name. Its metadata is served by itself, as on PyPI: a resolver needs no more.
        `day` is that of its upload; without it, the index does not tell."""
        file = f"{name}-{version}-{tag}.whl"
        self.files[f"/files/{file}"] = wheel_package(name, version, requires, more, tag)
        self.files[f"/files/{file}.metadata"] = metadata(name, version, requires).encode()
        uploaded = f' data-upload-time="{day}T12:00:00Z"' if day else ""
        link = f'<a href="/files/{file}" data-core-metadata="true"{uploaded}>{file}</a>\n'.encode()
        self.files[f"/simple/{name}/"] = self.files.get(f"/simple/{name}/", b"") + link

    def variables(self, installer):
        """Offers the source packages beside the usual index. With pip, a node refuses an extra index."""
        return {"PIP_EXTRA_INDEX_URL": self.url if installer == "uv" else None,
                "PIP_FIND_LINKS": None if installer == "uv" else f"http://{self.host}/links/"}

    def fault(self, path):
        return next(self.faults.get(path, iter(())), None)

    def page(self, path):
        if path in self.files:
            return self.files[path]
        if path == "/links/":  # for PIP_FIND_LINKS
            return b"".join(self.page(f"/simple/{name}/") for name in list(self.links))
        name = path[len("/simple/"):-1] if path.startswith("/simple/") else None
        if name not in self.links:
            return None
        file = f"/files/{name}-1.0.tar.gz"
        digest = hashlib.sha256(self.files[file]).hexdigest()
        base = self.links[name] or ""
        return f'<a href="{base}{file}#sha256={digest}">{name}-1.0.tar.gz</a>\n'.encode()
