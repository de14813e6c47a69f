"""Signs JSON Web Tokens with the openssl command, for tests and benchmarks."""

import base64
import json
import pathlib
import re
import subprocess
from collections.abc import Mapping

_CURVES = {"ES256": ("P-256", 32), "ES384": ("P-384", 48), "ES512": ("P-521", 66)}


def base64url(raw: bytes) -> str:
    return base64.urlsafe_b64encode(raw).decode().rstrip("=")


def signing_input(header: Mapping[str, object], claims: Mapping[str, object]) -> str:
    return ".".join(base64url(json.dumps(part, separators=(",", ":")).encode()) for part in (header, claims))


def _openssl(*arguments: object, data: bytes = b"") -> bytes:
    return subprocess.run(["openssl", *map(str, arguments)], input=data, capture_output=True, check=True).stdout


class SigningKey:
    """A new key in `file`, whose name is the key's id."""

    def __init__(self, file: pathlib.Path, algorithm: str = "RS256", bits: int = 2048) -> None:
        self._file = file
        self.jwk = {"kid": file.name, "alg": algorithm, "use": "sig"}
        if algorithm in _CURVES:
            curve, size = _CURVES[algorithm]
            _openssl("genpkey", "-algorithm", "EC", "-pkeyopt", f"ec_paramgen_curve:{curve}", "-out", file)
            point = _openssl("pkey", "-in", file, "-pubout", "-outform", "DER")[-2 * size:]
            self.jwk |= {"kty": "EC", "crv": curve, "x": base64url(point[:size]), "y": base64url(point[size:])}
        else:
            _openssl("genrsa", "-out", file, bits)
            modulus = _openssl("rsa", "-in", file, "-noout", "-modulus").decode().partition("=")[2]
            self.jwk |= {"kty": "RSA", "n": base64url(bytes.fromhex(modulus)), "e": "AQAB"}

    def public_pem(self) -> bytes:
        return _openssl("pkey", "-in", self._file, "-pubout")

    def sign(self, claims: Mapping[str, object], **header: object) -> str:
        header = {"alg": self.jwk["alg"], "typ": "JWT", "kid": self.jwk["kid"]} | header
        text = signing_input(header, claims)
        signature = _openssl("dgst", f"-sha{str(header['alg'])[2:]}", "-sign", self._file, data=text.encode())
        if self.jwk["alg"] in _CURVES:  # a token has the two numbers without their DER structure
            numbers = re.findall(rb"INTEGER +:(\w+)", _openssl("asn1parse", "-inform", "DER", data=signature))
            signature = b"".join(int(number, 16).to_bytes(_CURVES[self.jwk["alg"]][1]) for number in numbers)
        return f"{text}.{base64url(signature)}"
