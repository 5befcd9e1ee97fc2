"""Adds the license texts of all bundled code to a wheel that auditwheel has repaired: WHEEL [PACKAGE | NAME=FILE]...

The texts of the shared libraries in testmesh.libs come from the Debian packages that own them. The further arguments
name the code inside the program: by its Debian package, or with the file of its license. Fails, and leaves the wheel as
it is, if a text is not found.
"""

from __future__ import annotations

import base64
import hashlib
import os
import re
import subprocess
import sys
import zipfile
from pathlib import Path

LIBRARY = re.compile(r"testmesh\.libs/(.+)-[0-9a-f]{8}(\..*)")  # auditwheel puts a hash before the first dot
COMMON = re.compile(rb"/usr/share/common-licenses/([\w.+-]*\w)")
INDEX = """\
The program contains the following code. Each file beside this one has the license of a package; the texts that they
expect in /usr/share/common-licenses are in common-licenses. `apt-get source NAME=VERSION` gets the source code of a
Debian package, and the shared libraries in testmesh.libs can be replaced.

"""


def query(*words: str) -> str:
    return subprocess.run(["dpkg-query", *words], stdout=subprocess.PIPE, text=True, check=False).stdout


def find_package(library: str) -> str:
    """The one package that has a library of this file name, with its architecture."""
    owners = {line.partition(": ")[0] for line in query("--search", "*/lib/*" + library).splitlines()
              if line.endswith("/" + library) and not line.startswith("diversion ")}
    if len(owners) != 1:
        sys.exit(f"the license of {library} is unknown: it belongs to {len(owners)} Debian packages")
    return owners.pop()


def collect(libraries: list[str], inside: tuple[str, ...]) -> dict[str, bytes]:
    """The texts, by their file names."""
    rows, texts = [], {}
    for place, word in [*((library, find_package(library)) for library in libraries),
                        *(("bin/testmesh", word) for word in inside)]:
        package, _, file = word.partition("=")
        name = package.partition(":")[0]
        texts[name + ".txt"] = Path(file or f"/usr/share/doc/{name}/copyright").read_bytes()
        source = "" if file else query("--show", "--showformat=, source ${source:Package}=${source:Version}", package)
        rows.append(f"{place}: {name}.txt{source}")
    for name in {found.decode() for text in texts.values() for found in COMMON.findall(text)}:
        texts["common-licenses/" + name] = Path("/usr/share/common-licenses", name).read_bytes()
    return {**texts, "README": (INDEX + "".join(row + "\n" for row in sorted(rows))).encode()}


def record_row(name: str, data: bytes) -> bytes:
    digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
    return f"{name},sha256={digest},{len(data)}\n".encode()


def main(wheel: str, *inside: str) -> None:
    with zipfile.ZipFile(wheel) as old:
        entries = {entry: old.read(entry) for entry in old.infolist()}
    shared = [entry.filename for entry in entries if entry.filename.startswith("testmesh.libs/") and not entry.is_dir()]
    try:
        texts = collect([LIBRARY.sub(r"\1\2", name) for name in shared], inside)
    except OSError as error:
        sys.exit(f"a license text cannot be read: {error}")
    record = next(entry for entry in entries if entry.filename.endswith(".dist-info/RECORD"))
    rows = entries.pop(record)
    for name, text in sorted(texts.items()):
        entry = zipfile.ZipInfo(f"{os.path.dirname(record.filename)}/licenses/bundled/{name}", record.date_time)
        entry.external_attr = 0o100644 << 16
        entries[entry] = text
        rows += record_row(entry.filename, text)
    with zipfile.ZipFile(wheel, "w") as new:
        for entry, data in {**entries, record: rows}.items():
            new.writestr(entry, data, zipfile.ZIP_DEFLATED)


if __name__ == "__main__":
    main(*sys.argv[1:])
