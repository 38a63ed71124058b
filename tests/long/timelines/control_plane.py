"""The CA and the keys of a Kubernetes cluster, and the records in etcd that depend on them."""

import json
import secrets
import subprocess
from base64 import b64encode
from dataclasses import dataclass, replace
from pathlib import Path

import yaml

from lab.sandbox import run
from long.sabotage.node_files import ENCRYPTION, PKI

AES_KEY_BYTES, AES_BLOCK_BYTES = 32, 16


@dataclass(frozen=True)
class ClusterKeys:
    ca_certificate: str
    ca_key: str
    service_account_key: str
    # Every cluster numbers its encryption keys from 1, so the same name can mean different secrets.
    encryption_number: int
    encryption_secret: bytes

    @classmethod
    def generate(cls) -> ClusterKeys:
        request = ["openssl", "req", "-x509", "-noenc", "-days", "365", "-subj", "/CN=kubernetes"]
        request += ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-keyout", "-"]
        key, marker, rest = run(*request).partition("-----BEGIN CERTIFICATE")
        secret = secrets.token_bytes(AES_KEY_BYTES)
        return cls(marker + rest, key, secrets.token_hex(16), 1, secret)

    def rotate_encryption_key(self) -> ClusterKeys:
        number, secret = self.encryption_number + 1, secrets.token_bytes(AES_KEY_BYTES)
        return replace(self, encryption_number=number, encryption_secret=secret)

    def render_files(self, *also_readable: ClusterKeys) -> dict[Path, str]:
        entries = [each._encryption_entry() for each in (self, *also_readable)]
        config = {
            "apiVersion": "apiserver.config.k8s.io/v1",
            "kind": "EncryptionConfiguration",
            "resources": [{"resources": ["secrets"], "providers": [{"aescbc": {"keys": entries}}]}],
        }
        return self._pki_files() | {ENCRYPTION: yaml.safe_dump(config)}

    def render_records(self) -> dict[str, bytes]:
        """The ConfigMap in which Kubernetes publishes its CA, and an encrypted Secret."""
        published = _render_object("ConfigMap", "kube-root-ca.crt", {"ca.crt": self.ca_certificate})
        vector = secrets.token_bytes(AES_BLOCK_BYTES)
        encrypt = ["openssl", "enc", "-aes-256-cbc", "-K", self.encryption_secret.hex()]
        ciphertext = subprocess.check_output(
            [*encrypt, "-iv", vector.hex()], input=_render_object("Secret", "token", {"a": "Yg=="})
        )
        mark = f"k8s:enc:aescbc:v1:key{self.encryption_number}:".encode()
        return {
            "/registry/configmaps/kube-system/kube-root-ca.crt": published,
            "/registry/secrets/kube-system/token": mark + vector + ciphertext,
        }

    def list_unfit_files(self, root: Path) -> list[str]:
        """The files below `root` with which an API server could not serve this cluster's data."""

        def read(path: Path) -> str:
            file = root / path.relative_to("/")
            return file.read_text() if file.exists() else ""

        unfit = [path.name for path, text in self._pki_files().items() if read(path) != text]
        if self._encryption_entry()["secret"] not in read(ENCRYPTION):
            unfit.append(ENCRYPTION.name)
        return unfit

    def _pki_files(self) -> dict[Path, str]:
        return {
            PKI / "ca.crt": self.ca_certificate,
            PKI / "ca.key": self.ca_key,
            PKI / "sa.key": self.service_account_key,
        }

    def _encryption_entry(self) -> dict[str, str]:
        secret = b64encode(self.encryption_secret).decode()
        return {"name": f"key{self.encryption_number}", "secret": secret}


def _render_object(kind: str, name: str, data: dict[str, str]) -> bytes:
    metadata = {"name": name, "namespace": "kube-system", "uid": secrets.token_hex(8)}
    return json.dumps(
        {"apiVersion": "v1", "kind": kind, "metadata": metadata, "data": data}
    ).encode()
