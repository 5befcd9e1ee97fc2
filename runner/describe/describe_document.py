"""Extracts the text of a Word, OpenDocument or RTF file.

A requirements.txt is sometimes saved from a word processor, so Project.read() passes each file through document_text().
"""
import html
import io
import re
import zipfile
from typing import Optional

TEXT_MAX = 1 << 20
# The zip member that holds the text, and the name of the format, for Word and LibreOffice.
TEXT_MEMBERS = (("word/document.xml", "a Word document"), ("content.xml", "an OpenDocument text"))
RTF_TOKEN = re.compile(r"\\'([0-9a-fA-F]{2})|\\u(-?\d+) ?\??|\\([a-z]+)(-?\d+)? ?|\\(.)|([{}])|[\r\n]+"
                       r"|([^\\{}\r\n]+)", re.S)
# RTF groups whose content is not part of the document's text.
RTF_HIDDEN = ("fonttbl", "colortbl", "stylesheet", "info", "pict", "header", "footer", "generator", "listtable")


def extract_xml_text(text: str) -> str:
    text = re.sub(r"</(?:w|text):(?:p|h)>|<w:br/>|<text:line-break/>", "\n", text)
    return html.unescape(re.sub(r"<[^>]*>", "", text))


def extract_rtf_text(text: str) -> str:
    out, hidden, groups = [], False, []
    for code, number, word, _, mark, brace, plain in RTF_TOKEN.findall(text):
        if brace == "{":
            groups.append(hidden)
        elif brace:
            hidden = groups.pop() if groups else False
            if not groups:  # The outermost group has closed, which ends the document.
                break
        elif mark == "*" or word in RTF_HIDDEN:
            hidden = True
        elif not hidden:
            out.append(bytes([int(code, 16)]).decode("cp1252", "replace") if code else
                       chr(int(number) % 0x10000) if number else "\n" if word in ("par", "line") else
                       mark if mark in ("\\", "{", "}") else " " if mark == "~" else plain)
    return "".join(out)


def document_text(data: bytes) -> Optional[str]:
    """Returns the name of the format, a newline and the document's text; None if `data` is not such a document."""
    if data.startswith(b"{\\rtf"):
        return "an RTF document\n" + extract_rtf_text(data.decode("latin-1"))
    if not data.startswith(b"PK\x03\x04"):
        return None
    try:
        with zipfile.ZipFile(io.BytesIO(data)) as archive:
            for name, kind in TEXT_MEMBERS:
                if name in archive.namelist():
                    with archive.open(name) as file:
                        return kind + "\n" + extract_xml_text(file.read(TEXT_MAX).decode("utf-8", "replace"))
    except (zipfile.BadZipFile, zipfile.LargeZipFile, NotImplementedError, RuntimeError, EOFError, OSError, ValueError):
        pass
    return None
