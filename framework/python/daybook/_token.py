"""Reads a bearer token from a file that another program renews."""

import codecs
import os
import pathlib
import re


def read_token(file: str | os.PathLike[str]) -> str:
    """Accepts what the service's own token files may have. Raises ValueError, which never quotes the content."""
    try:
        data = pathlib.Path(file).expanduser().read_bytes()
    except OSError as error:
        raise ValueError(f"Cannot read the token file {file}: {error.strerror}.") from error
    text = data.decode("utf-16" if data[:2] in (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE) else "utf-8-sig", "replace")
    lines = (line.partition("#")[0].strip().strip("\"'").removeprefix("Bearer ") for line in text.splitlines())
    if not re.fullmatch(r"[!-~]+", token := next(filter(None, lines), "")):
        raise ValueError(f"{file} must contain one bearer token, and nothing else.")
    return token
