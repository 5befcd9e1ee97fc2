"""A private certificate authority in a folder. No trust store of the machine learns of it."""
from __future__ import annotations

import pathlib
import subprocess

NEW_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2")


class Authority:
    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.file = folder / "authority.pem"
        folder.mkdir(parents=True, exist_ok=True)
        self._openssl("req", "-x509", *NEW_KEY, "-keyout", "authority.key", "-out", self.file.name,
                      "-subj", "/CN=testmesh test authority", "-addext", "keyUsage=critical,keyCertSign")

    def _openssl(self, *words: str) -> None:
        subprocess.run(["openssl", *words], cwd=self.folder, input=b"", capture_output=True, check=True)

    def issue(self, name: str) -> tuple[pathlib.Path, pathlib.Path]:
        """Returns the certificate and the key for a host name."""
        self._openssl("req", "-x509", *NEW_KEY, "-keyout", f"{name}.key", "-out", f"{name}.crt", "-subj", f"/CN={name}",
                      "-CA", self.file.name, "-CAkey", "authority.key", "-addext", f"subjectAltName=DNS:{name}",
                      "-addext", "basicConstraints=critical,CA:FALSE")
        return self.folder / f"{name}.crt", self.folder / f"{name}.key"

    def hashed_folder(self) -> pathlib.Path:
        """A value for SSL_CERT_DIR."""
        folder = self.folder / "hashed"
        folder.mkdir(exist_ok=True)
        (folder / self.file.name).write_bytes(self.file.read_bytes())
        self._openssl("rehash", folder.name)
        return folder
