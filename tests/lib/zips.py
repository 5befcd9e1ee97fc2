"""Archives for tests: of folders, of texts, and of nothing that anybody would send on purpose."""

import io
import os
import struct
import tarfile
import zipfile
import zlib

EXAMPLES = os.path.join(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))),
                        "examples")
SKIPPED = {"__pycache__", ".pytest_cache", ".git"}
# A project that passes only if the program finds glibc's module for UTF-16 on its system.
UTF16_PROJECT = {"utf-16/testmesh.ini": "[env]\r\nWORD = błąd\r\n".encode("utf-16"),
                 "utf-16/test_word.py": "import os\ndef test_word(): assert os.environ['WORD'] == 'błąd'\n".encode()}


def of_files(files, method=zipfile.ZIP_DEFLATED):
    """The bytes of a zip with {name: text or bytes}."""
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", method) as archive:
        for name, text in files.items():
            archive.writestr(name, text)
    return out.getvalue()


def files_of(folder, prefix=""):
    """{name: bytes} of a folder's files, without caches."""
    files = {}
    for parent, folders, names in os.walk(folder):
        folders[:] = sorted(set(folders) - SKIPPED)
        for name in sorted(names):
            path = os.path.join(parent, name)
            with open(path, "rb") as file:
                files[prefix + os.path.relpath(path, folder)] = file.read()
    return files


def of_examples(*names):
    """A zip of example projects, one folder each; of all of them without names."""
    names = names or sorted(name for name in os.listdir(EXAMPLES)
                            if os.path.isdir(os.path.join(EXAMPLES, name)) and name != "class")
    files = {}
    for name in names:
        files.update(files_of(os.path.join(EXAMPLES, name), name + "/"))
    return of_files(files)


def project(name, **modules):
    """{file: text} of a project of one-file test modules: project("a", test_x="def test(): …")."""
    return {f"{name}/tests/{module}.py": text for module, text in modules.items()}


def passing(count):
    """A module with `count` passing tests."""
    return "".join(f"def test_{number}():\n    pass\n\n\n" for number in range(count))


def sleeping(seconds, count=1):
    """A module whose tests sleep."""
    text = "import time\n\n\n"
    for number in range(count):
        text += f"def test_{number}():\n    time.sleep({seconds})\n\n\n"
    return text


# ---- other archives: {name: text or bytes} to bytes, without compression but where the kind has it ----

Files = dict[str, str | bytes]


def _items(files: Files) -> list[tuple[str, bytes]]:
    return [(name, text.encode() if isinstance(text, str) else text) for name, text in files.items()]


def tar(files: Files, compression: str = "") -> bytes:
    """A tar; `compression` is "gz", "bz2" or "xz"."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w:" + compression) as archive:
        for name, data in _items(files):
            info = tarfile.TarInfo(name)
            info.size = len(data)
            archive.addfile(info, io.BytesIO(data))
    return out.getvalue()


def _number7(value: int) -> bytes:
    """A number of a 7z header: as many high bits in the first byte as bytes follow."""
    for extra in range(8):
        if value < 1 << (7 * (extra + 1)):
            first = (0xFF00 >> extra & 0xFF) | value >> (8 * extra)
            return bytes([first]) + (value & ((1 << (8 * extra)) - 1)).to_bytes(extra, "little")
    return b"\xff" + value.to_bytes(8, "little")


def seven(files: Files, password: bool = False) -> bytes:
    """A 7z of files that are not empty; with `password` it says that it has one."""
    items = _items(files)
    packed = b"".join(data for _, data in items)
    coder = b"\x24\x06\xf1\x07\x01\x01\x13" if password else b"\x01\x00"  # AES, or a copy
    sizes = b"".join(_number7(len(data)) for _, data in items[:-1])
    sums = b"".join(struct.pack("<I", zlib.crc32(data)) for _, data in items)
    names = b"\0" + b"".join(name.encode("utf-16-le") + b"\0\0" for name, _ in items)
    header = (b"\x01\x04\x06\x00\x01\x09" + _number7(len(packed)) + b"\x00"
              + b"\x07\x0b\x01\x00\x01" + coder + b"\x0c" + _number7(len(packed)) + b"\x00"
              + b"\x08\x0d" + _number7(len(items)) + (b"\x09" + sizes if sizes else b"")
              + b"\x0a\x01" + sums + b"\x00\x00"
              + b"\x05" + _number7(len(items)) + b"\x11" + _number7(len(names)) + names + b"\x00\x00")
    return _archive7(packed, header)


def seven_blocks(files: Files, coders: dict[str, bytes]) -> bytes:
    """A 7z with a block for each file; `coders` has the coder of those that are no plain copy."""
    items = _items(files)
    count = _number7(len(items))
    sizes = b"".join(_number7(len(data)) for _, data in items)
    names = b"\0" + b"".join(name.encode("utf-16-le") + b"\0\0" for name, _ in items)
    header = (b"\x01\x04\x06\x00" + count + b"\x09" + sizes + b"\x00\x07\x0b" + count + b"\x00"
              + b"".join(b"\x01" + coders.get(name, b"\x01\x00") for name, _ in items) + b"\x0c" + sizes + b"\x00"
              + b"\x08\x0a\x01" + b"".join(struct.pack("<I", zlib.crc32(data)) for _, data in items) + b"\x00\x00"
              + b"\x05" + count + b"\x11" + _number7(len(names)) + names + b"\x00\x00")
    return _archive7(b"".join(data for _, data in items), header)


def _archive7(packed: bytes, header: bytes) -> bytes:
    start = struct.pack("<QQI", len(packed), len(header), zlib.crc32(header))
    return b"7z\xbc\xaf\x27\x1c\0\x04" + struct.pack("<I", zlib.crc32(start)) + start + packed + header


def _number5(value: int) -> bytes:
    """A number of a rar: seven bits a byte, the last byte without the high one."""
    out = b""
    while value > 0x7F:
        out += bytes([value & 0x7F | 0x80])
        value >>= 7
    return out + bytes([value])


def rar(files: Files, password: bool = False) -> bytes:
    """A rar (version 5) of stored files; with `password` it says that it has one."""
    def block(*fields: int | bytes) -> bytes:
        body = b"".join(field if isinstance(field, bytes) else _number5(field) for field in fields)
        body = _number5(len(body)) + body
        return struct.pack("<I", zlib.crc32(body)) + body

    out = b"Rar!\x1a\x07\x01\x00"
    if password:
        out += block(4, 0, 0, 0, b"\x0f" + bytes(16))
    out += block(1, 0, 0)
    for name, data in _items(files):
        path = name.encode()
        crc = struct.pack("<I", zlib.crc32(data))
        out += block(2, 2, len(data), 4, len(data), 0o100644, crc, 0, 1, len(path), path) + data
    return out + block(5, 0, 0)


def rar4(files: Files) -> bytes:
    """A rar as programs before 2013 write it."""
    def block(kind: int, flags: int, fields: bytes, data: bytes = b"") -> bytes:
        body = struct.pack("<BHH", kind, flags, 7 + len(fields)) + fields
        return struct.pack("<H", zlib.crc32(body) & 0xFFFF) + body + data

    out = b"Rar!\x1a\x07\x00" + block(0x73, 0, bytes(6))
    for name, data in _items(files):
        path = name.encode("cp850")
        out += block(0x74, 0x8000, struct.pack("<IIBIIBBHI", len(data), len(data), 3, zlib.crc32(data), 0x21 << 16,
                                               20, 0x30, len(path), 0o100644) + path, data)
    return out + block(0x7B, 0x4000, b"")
