"""The declarations that the installed headers promise, as the compiler sees them.

read() gives an entry for each: its header, its kind, its full name, and what a user's source depends on.
The entries are the same with every version of clang.
"""

from __future__ import annotations

import json
import pathlib
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from typing import Any

Node = dict[str, Any]
Entry = dict[str, Any]

CLASSES = {"CXXRecordDecl", "ClassTemplateDecl"}
FUNCTIONS = {"FunctionDecl", "CXXMethodDecl", "CXXConstructorDecl", "CXXConversionDecl", "FunctionTemplateDecl"}
PARAMETERS = {"TemplateTypeParmDecl", "NonTypeTemplateParmDecl", "TemplateTemplateParmDecl"}
# Attributes that the compiler warns by.
WARNING = {"DeprecatedAttr": "deprecated", "WarnUnusedResultAttr": "nodiscard"}
MACRO = re.compile(r"^#define (DAYBOOK_\w+)(\([^)]*\))?", re.MULTILINE)
QUALIFIED = re.compile(r"(?:(?<![\w>])::)?\b((?:\w+::)+)(\w+)")
LIBRARIES = ("std::", "absl::", "boost::", "google::")
BLANKS = re.compile(r"\s*")
NO_COMPILER = "Reading the headers needs clang++ 14 or later."


def compiler() -> str:
    """The installed clang: that without a version in its name, or else the newest. Empty if there is none."""
    names = ("clang++", *(f"clang++-{version}" for version in range(40, 13, -1)))
    return next((name for name in names if shutil.which(name)), "")


def spelling(text: str) -> str:
    """A type without the scopes of our own names. Clang 14 adds them; from version 16 on, clang prints the source."""
    return QUALIFIED.sub(lambda name: name[1] + name[2] if name[1].startswith(LIBRARIES) else name[2], text)


def type_of(node: Node) -> str:
    return spelling(node["type"]["qualType"])


def words(text: str) -> str:
    return " ".join(text.split())


class Header:
    """Reads the declarations of one block of the compiler's dump, which is all from one header."""

    def __init__(self, name: str, text: bytes) -> None:
        self.name = name
        self.text = text

    def after_name(self, node: Node) -> str:
        """What follows the name in the source: a default, or the size of an array."""
        if "offset" not in node["loc"] or "offset" not in node["range"]["end"]:
            return ""  # from a macro
        begin = node["loc"]["offset"] + (node["loc"]["tokLen"] if "name" in node else 0)
        end = node["range"]["end"]["offset"] + node["range"]["end"]["tokLen"]
        return words(self.text[begin:end].decode("utf-8")) if begin < end else ""

    def entry(self, kind: str, name: str, **more: object) -> Entry:
        said = {key: value for key, value in more.items() if value not in ("", [], None)}
        return {"in": self.name, "kind": kind, "name": name, **said}

    def inside(self, nodes: list[Node], scope: str, access: str = "public") -> Iterator[Entry]:
        for node in nodes:
            kind = node.get("kind", "")
            if kind == "AccessSpecDecl":
                access = node["access"]
            elif access != "private" and not node.get("isImplicit") and node.get("name") != "internal":
                yield from self.one(kind, node, scope)

    def one(self, kind: str, node: Node, scope: str) -> Iterator[Entry]:
        name = f"{scope}{node.get('name', '')}"
        if kind in FUNCTIONS and "parentDeclContextId" in node and "previousDecl" in node:
            return  # the definition of a member, outside its class
        if kind == "NamespaceDecl":
            yield from self.inside(node.get("inner", []), f"{name}::")
        elif kind in CLASSES:
            yield from self.type(node, name)
        elif kind in FUNCTIONS:
            yield self.function(node, name)
        elif kind == "EnumDecl":
            yield from self.enumeration(node, name)
        elif kind == "FieldDecl":
            yield self.entry("field", name, type=type_of(node), default=self.after_name(node))
        elif kind == "VarDecl":
            yield self.entry("constant", name, type=type_of(node), default=self.after_name(node))
        elif kind == "VarTemplateDecl":
            yield self.entry("constant", name, template=self.parameters(node))  # its value depends on the arguments
        elif kind == "FriendDecl":
            yield from self.inside([n for n in node.get("inner", []) if n.get("kind") in FUNCTIONS], f"{scope}friend-")
        elif kind in ("TypeAliasDecl", "TypeAliasTemplateDecl", "UsingDecl"):
            yield self.entry("alias", name, means=self.after_name(node))
        elif kind == "ConceptDecl":
            yield self.entry("concept", name)  # what satisfies it is for the consumer to show

    def parameters(self, node: Node) -> list[str]:
        return [words(self.whole(p)) for p in node["inner"] if p["kind"] in PARAMETERS]

    def template(self, node: Node) -> tuple[list[str], Node]:
        """The parameters of a template, and what it is a template of."""
        return self.parameters(node), next(n for n in node["inner"] if n["kind"] in CLASSES | FUNCTIONS)

    def whole(self, node: Node) -> str:
        # Where a macro such as ABSL_LOCKS_EXCLUDED stands, if one is at an end.
        begin, end = (node["range"][at].get("expansionLoc", node["range"][at]) for at in ("begin", "end"))
        return self.text[begin["offset"] : end["offset"] + end["tokLen"]].decode("utf-8")

    def type(self, node: Node, name: str) -> Iterator[Entry]:
        parameters: list[str] = []
        if node["kind"] == "ClassTemplateDecl":
            parameters, node = self.template(node)
        if not node.get("completeDefinition"):
            return
        data = node["definitionData"]
        marks = [mark for mark, key in (("aggregate", "isAggregate"), ("abstract", "isAbstract")) if data.get(key)]
        marks += ["final" for inner in node["inner"] if inner.get("kind") == "FinalAttr"] + warnings(node)
        bases = [type_of(base) for base in node.get("bases", []) if base["access"] == "public"]
        yield self.entry("type", name, template=parameters, bases=bases, marks=marks)
        yield from self.inside(node["inner"], f"{name}::", "private" if node["tagUsed"] == "class" else "public")

    def enumeration(self, node: Node, name: str) -> Iterator[Entry]:
        yield self.entry("enum", name, type=node.get("fixedUnderlyingType", {}).get("qualType"))
        value = -1
        for constant in node.get("inner", []):
            given = constant.get("inner", [{}])[0].get("value")
            value = value + 1 if given is None else int(given)
            scope = name if "scopedEnumTag" in node else name.rpartition("::")[0]
            yield self.entry("enumerator", f"{scope}::{constant['name']}", value=value)

    def function(self, node: Node, name: str) -> Entry:
        template: list[str] = []
        if node["kind"] == "FunctionTemplateDecl":
            template, node = self.template(node)
        returns, qualifiers = parts(type_of(node))
        takes = [words(f"{type_of(p)} {self.after_name(p)}") for p in node.get("inner", [])
                 if p["kind"] == "ParmVarDecl"]
        marks = [mark for mark, key in (("static", "storageClass"), ("virtual", "virtual"), ("pure", "pure"),
                                        ("deleted", "explicitlyDeleted")) if node.get(key)]
        if "explicit" in self.whole(node).split("(")[0].split():
            marks.append("explicit")
        return self.entry("function", name, template=template, takes=takes, returns=returns,
                          marks=marks + qualifiers.split() + warnings(node))


def warnings(node: Node) -> list[str]:
    return [WARNING[inner["kind"]] for inner in node.get("inner", []) if inner.get("kind") in WARNING]


def parts(signature: str) -> tuple[str, str]:
    """Of "int (long) const": what is before the parameters, and what is after them."""
    depth, end = 0, signature.rindex(")")
    for at in range(end, -1, -1):
        depth += {")": 1, "(": -1}.get(signature[at], 0)
        if depth == 0:
            return signature[:at].strip(), signature[end + 1 :].strip()
    raise ValueError(signature)


def documents(text: str) -> Iterator[Node]:
    decoder, at = json.JSONDecoder(), 0
    while (blanks := BLANKS.match(text, at)) and (at := blanks.end()) < len(text):
        node, at = decoder.raw_decode(text, at)
        yield node


def read(include: pathlib.Path, headers: list[str], protos: pathlib.Path | None = None) -> list[Entry]:
    """Every promised declaration of `headers`, which are relative to `include` and may use the messages of `protos`."""
    source = "".join(f'#include "{header}"\n' for header in headers)
    with tempfile.TemporaryDirectory() as generated:
        if protos:
            files = [str(path) for path in sorted(protos.rglob("*.proto"))]
            subprocess.run(["protoc", f"-I{protos}", f"--cpp_out={generated}", *files], check=True)
        command = [compiler(), "-std=c++20", f"-I{include}", f"-I{generated}", "-fsyntax-only", "-Wno-everything",
                   "-Xclang", "-ast-dump=json", "-Xclang", "-ast-dump-filter=daybook", "-x", "c++", "-"]
        dumped = subprocess.run(command, input=source, capture_output=True, text=True, check=False)
    if dumped.returncode != 0:
        raise RuntimeError(dumped.stderr)
    entries: list[Entry] = []
    for node in documents(dumped.stdout):
        name = str(pathlib.Path(node["loc"].get("file", "")))
        if not name.startswith(f"{include}/") or (name := name.removeprefix(f"{include}/")) not in headers:
            continue
        if node["kind"] == "NamespaceDecl":
            header = Header(name, (include / name).read_bytes())
            entries.extend(header.inside([node], ""))
    for name in headers:
        entries.append({"in": name, "kind": "header", "name": name})
        for macro in MACRO.finditer((include / name).read_text("utf-8")):
            if not macro[1].endswith("_"):  # include guards, and what other macros are made of
                entries.append({"in": name, "kind": "macro", "name": macro[1] + words(macro[2] or "")})
    return sorted(entries, key=lambda entry: entry["in"])
