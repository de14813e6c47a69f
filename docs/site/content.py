"""Turns the repository's documents, which are written to be read in a clone, into the pages of the site."""

import os
import pathlib
import re
from collections.abc import Iterator
from xml.etree import ElementTree

FENCED = r"^ *```.*?^ *```$"
CODE_OR_TARGET = re.compile(rf"{FENCED}|`[^`\n]*`|(?<=\]\()(?P<path>[^)\s#:]+)(?=[#)])", re.DOTALL | re.MULTILINE)
LANGUAGES = {".cc": "cpp", ".h": "cpp", ".json": "json", ".proto": "proto", ".py": "python", ".yml": "yaml"}
IMAGES = (".png", ".svg")
UNSEARCHED = "---\nsearch: {exclude: true}\n---\n"


class Api:
    """The pages that Doxygen has written to api/, according to its tag file."""

    def __init__(self, tags: str) -> None:
        self._compounds = list(ElementTree.fromstring(tags))

    def page_of(self, header: pathlib.Path) -> pathlib.Path | None:
        for compound in self._compounds:
            # Doxygen's versions differ in how much of the path they keep.
            path = compound.findtext("path", "") + compound.findtext("name", "")
            if compound.get("kind") == "file" and header.suffix == ".h" and header.match(path):
                return pathlib.Path("api", compound.findtext("filename", "")).with_suffix(".html")
        return None

    def index(self) -> str:
        """A page with every public name, so that the site's search finds them."""
        parts = ["# API index", "Each name links to the [API reference](api/index.html)."]
        for compound in sorted(self._compounds, key=lambda one: one.findtext("name", "")):
            if compound.get("kind") in ("class", "concept", "namespace", "struct"):
                members = {one.findtext("name"): f"{one.findtext('anchorfile')}#{one.findtext('anchor')}"
                           for one in compound.iter("member")}
                parts.append(f"## [`{compound.findtext('name')}`](api/{compound.findtext('filename')})")
                parts.append(", ".join(f"[`{name}`](api/{target})" for name, target in members.items()))
        return "\n\n".join(parts) + "\n"


def with_wide_lists(text: str) -> str:
    """Indents the content of list items by four spaces, and separates the items, as Python-Markdown requires."""
    lines, width, is_code, has_blocks = [], 0, False, False
    for line in text.splitlines():
        if width and line.startswith(" " * width):
            line = "    " + line[width:]
        elif not line:
            has_blocks = bool(width)
        elif not is_code:
            marker = re.match(r"(-|\d+\.) ", line)
            if marker and has_blocks:
                lines.append("")
            width, has_blocks = marker.end() if marker else 0, False
        is_code ^= line.lstrip().startswith("```")
        lines.append(line)
    return "\n".join(lines) + "\n"


class Content:
    """The documents, and a page for each file or folder to which they link."""

    def __init__(self, root: pathlib.Path, api: Api) -> None:
        self._root, self._api = root, api

    def pages(self, documents: list[pathlib.Path]) -> Iterator[tuple[pathlib.Path, bytes]]:
        files = list(documents)
        for file in files:  # the list grows as links are found
            if file.suffix in IMAGES:
                yield self._page_of(file), file.read_bytes()
            elif file.is_dir() or file.suffix == ".md":
                yield self._page_of(file), with_wide_lists(self._relinked(file, files)).encode()
            else:
                code = f"````{LANGUAGES.get(file.suffix, 'text')}\n{file.read_text('utf-8').rstrip()}\n````\n"
                yield self._page_of(file), (self._heading(file) + code).encode()

    def _page_of(self, file: pathlib.Path) -> pathlib.Path:
        path = file.relative_to(self._root)
        # MkDocs would skip a name that starts with a dot.
        return path if file.suffix in (".md", *IMAGES) else path.with_name(f"{path.name.lstrip('.')}.source.md")

    def _heading(self, file: pathlib.Path) -> str:
        return f"{UNSEARCHED}# `{file.relative_to(self._root)}`\n\n"

    def _listing(self, folder: pathlib.Path) -> str:
        names = sorted(file.relative_to(folder) for file in folder.rglob("*") if file.suffix in (".md", *LANGUAGES))
        items = [f"- [`{name}`]({folder.name}/{name})" if name.suffix in (".md", ".proto") or
                 self._api.page_of(folder / name) else f"- `{name}`" for name in names]
        return self._heading(folder) + "\n".join(items)

    def _relinked(self, file: pathlib.Path, files: list[pathlib.Path]) -> str:
        def replace(match: re.Match[str]) -> str:
            if not match["path"]:
                return match[0]
            linked = (file.parent / match["path"]).resolve()
            if not linked.exists():
                return match[0]  # MkDocs reports it
            page = self._api.page_of(linked)
            if not page and linked not in files:
                files.append(linked)
            return os.path.relpath(self._root / (page or self._page_of(linked)), file.parent)

        return CODE_OR_TARGET.sub(replace, self._listing(file) if file.is_dir() else file.read_text("utf-8"))


def navigation(index: str) -> dict[str, list[str]]:
    """The pages under each heading of docs/README.md."""
    sections = {}
    for title, body in re.findall(r"^## (.*)\n((?:(?!## ).*\n)*)", index, re.MULTILINE):
        sections[title] = [os.path.normpath(f"docs/{path}") for path in re.findall(r"\]\(([^)#:]+\.md)\)", body)]
    return sections
