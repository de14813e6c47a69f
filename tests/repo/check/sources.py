"""The files of the working tree: their modules, their includes and their content hashes."""

import functools
import hashlib
import posixpath
import re
from collections.abc import Iterable

from tests import ROOT
from tests.repo.lint import new_files

INCLUDE = re.compile(r'^#\s*include ["<]([^">]+)[">]', re.MULTILINE)


@functools.cache
def all_files() -> frozenset[str]:
    return frozenset(new_files.lint.files_of_git())


@functools.cache
def new_cpp_files() -> frozenset[str]:
    """The files to which clang-tidy applies."""
    return frozenset(path for path in new_files.files_named([]) if not path.endswith(".py")) - new_files.read_exempt()


def files_in(module: str) -> list[str]:
    return [path for path in all_files() if path.startswith(new_files.folders_of(module))]


@functools.cache
def by_basename() -> dict[str, list[str]]:
    found: dict[str, list[str]] = {}
    for path in all_files():
        found.setdefault(posixpath.basename(path), []).append(path)
    return found


@functools.cache
def includes_in(path: str) -> list[str]:
    return INCLUDE.findall((ROOT / path).read_text("utf-8", "replace"))


@functools.cache
def files_behind(include: str) -> list[str]:
    """The project's files that an include may mean. A generated header stands for its .proto file."""
    name = re.sub(r"(\.grpc)?\.pb\.h$", ".proto", include)
    return [path for path in by_basename().get(posixpath.basename(name), []) if f"/{path}".endswith(f"/{name}")]


def with_includes(paths: Iterable[str]) -> set[str]:
    """These files, and the project's files that they include directly or indirectly."""
    found, pending = set(), list(paths)
    while pending:
        if (path := pending.pop()) not in found:
            found.add(path)
            pending += [file for include in includes_in(path) for file in files_behind(include)]
    return found


@functools.cache
def hash_of(path: str) -> bytes:
    return hashlib.sha256(path.encode() + b"\0" + (ROOT / path).read_bytes()).digest()


def digest(paths: Iterable[str]) -> str:
    """Each file is read once per process, so an edit during a check is not recorded as passed."""
    return hashlib.sha256(b"".join(hash_of(path) for path in sorted(all_files().intersection(paths)))).hexdigest()
