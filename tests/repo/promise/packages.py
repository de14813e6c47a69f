"""The Python packages' public names, signatures and command lines: recorded/packages.txt, with lines NAME = VALUE.

A name is public if the package itself exports it. Third-party modules are replaced by placeholders, so nothing has to
be installed. Annotations are not recorded, because no call depends on them.

usage: packages.py   compares today's packages with the recorded ones
"""

from __future__ import annotations

import argparse
import dataclasses
import importlib
import importlib.machinery
import inspect
import pathlib
import re
import sys
import tomllib
import types
from collections.abc import Iterator
from typing import Any
from unittest import mock

from tests import ROOT
from tests.repo.promise import corrections, surface

RECORDED = pathlib.Path(__file__).parent / "recorded" / "packages.txt"
PACKAGES = {"daybook": ROOT / "framework/python", "daybook_lake": ROOT / "examples/lake"}
THIRD_PARTY = ("deltalake", "google", "grpc", "pyarrow")
PROTOCOLS = ("__enter__", "__exit__", "__iter__", "__next__")
Line = tuple[str, object]


class Placeholder(mock.MagicMock):
    """Stands for anything in a third-party module, and prints as its dotted name."""

    def __repr__(self) -> str:
        return str(self._extract_mock_name())

    def __mro_entries__(self, _: object) -> tuple[type, ...]:
        return ()


class PlaceholderImporter:
    def find_spec(self, name: str, *_: object) -> importlib.machinery.ModuleSpec | None:
        loader: Any = self
        is_third_party = name.partition(".")[0] in THIRD_PARTY
        return importlib.machinery.ModuleSpec(name, loader, is_package=True) if is_third_party else None

    def create_module(self, spec: importlib.machinery.ModuleSpec) -> Placeholder:
        return Placeholder(name=spec.name)

    def exec_module(self, _: object) -> None:
        pass


def function_lines(name: str, function: Any) -> Iterator[Line]:
    """A new parameter adds a line. If it has no default, it also changes the function's line."""
    parameters = [one for one in inspect.signature(function).parameters.values() if one.name != "self"]
    required = [one.name for one in parameters
                if one.default is one.empty and one.kind not in (one.VAR_POSITIONAL, one.VAR_KEYWORD)]
    yield f"{name}()", f"requires {', '.join(required) or 'nothing'}"
    for index, one in enumerate(parameters):
        kind = one.kind.description + ("" if one.kind in (one.KEYWORD_ONLY, one.VAR_KEYWORD) else f" {index}")
        yield f"{name}({one.name})", kind if one.default is one.empty else f"{kind}, default {one.default!r}"


def class_lines(name: str, cls: type) -> Iterator[Line]:
    yield name, "class"
    yield from ((f"{name}<{base.__name__}>", "base") for base in cls.__mro__[1:] if base not in (BaseException, object))
    members: dict[str, Any] = {}
    for base in reversed(cls.__mro__):
        members |= vars(base) if base.__module__.partition(".")[0] in PACKAGES else {}
    if inspect.isfunction(init := members.get("__init__")):
        if dataclasses.is_dataclass(cls):
            members |= {field.name: None for field in dataclasses.fields(cls)}
        else:
            members |= dict.fromkeys(re.findall(r"self\.(\w+)(?::.*)? = ", inspect.getsource(init)))
        if not re.search(r"\._[A-Z]", str(inspect.signature(init))):  # users cannot call one that takes a private type
            yield from function_lines(name, init)
    for member, value in sorted(members.items()):
        if member in PROTOCOLS:
            yield f"{name}.{member}", "method"
        elif inspect.isfunction(value) and not member.startswith("_"):
            yield from function_lines(f"{name}.{member}", value)
        elif not member.startswith("_"):
            yield f"{name}.{member}", "attribute"


def name_lines(package: types.ModuleType) -> Iterator[Line]:
    public = [name for name, value in vars(package).items() if name[0] != "_" and not inspect.ismodule(value)]
    for name in sorted(getattr(package, "__all__", public)):
        value, full_name = getattr(package, name), f"{package.__name__}.{name}"
        if inspect.isclass(value):
            yield from class_lines(full_name, value)
        elif inspect.isfunction(value):
            yield from function_lines(full_name, value)
        else:
            yield full_name, type(value).__name__


def parser_of(package: str) -> argparse.ArgumentParser:
    """Runs the package's program until it parses its arguments."""
    with mock.patch.object(argparse.ArgumentParser, "parse_args", autospec=True, side_effect=SystemExit) as parse:
        try:
            importlib.import_module(f"{package}.__main__").main()
        except SystemExit:
            if not parse.called:
                raise
    return parse.call_args.args[0]


def option_lines(package: str) -> Iterator[Line]:
    actions = [action for action in parser_of(package)._actions if action.dest != "help"]
    names = [action.option_strings or [action.dest.upper()] for action in actions]
    required = [name[0] for name, action in zip(names, actions, strict=True) if action.required]
    yield f"{package}:arguments", f"requires {', '.join(required) or 'nothing'}"
    for aliases, action in zip(names, actions, strict=True):
        values = f"values {1 if action.nargs is None else action.nargs}"
        repeatable = ", repeatable" if isinstance(action, argparse._AppendAction) else ""
        yield from ((f"{package}:{name}", f"{values}{repeatable}, default {action.default!r}") for name in aliases)


def project_lines(package: str) -> Iterator[Line]:
    project = tomllib.loads((PACKAGES[package] / "pyproject.toml").read_text("utf-8"))["project"]
    yield f"{package}:distribution", project["name"]
    yield from ((f"{package}:script:{name}", "installed") for name in project.get("scripts", {}))


def today() -> str:
    found: list[Line] = []
    with (mock.patch.object(sys, "path", [*map(str, PACKAGES.values()), *sys.path]), mock.patch.dict(sys.modules),
          mock.patch.object(sys, "meta_path", [PlaceholderImporter(), *sys.meta_path])):
        for package in PACKAGES:
            found += [*project_lines(package), *name_lines(importlib.import_module(package)), *option_lines(package)]
    return str(surface.lines(f"{name} = {value}" for name, value in found))


def findings(text: str) -> list[str]:
    return list(corrections.broken("PACKAGES", surface.contracts(RECORDED.read_text("utf-8"), text)))


def main(arguments: list[str]) -> int:
    if arguments:
        print(__doc__)
        return 0 if "--help" in arguments or "-h" in arguments else 2
    return int(corrections.report(findings(today()), f"{' and '.join(PACKAGES)} are compatible"))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
