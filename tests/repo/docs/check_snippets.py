"""The documents are true: snippets equal the compiled code, links lead somewhere, and the tests that they name exist.

usage: check_snippets.py [--update] [FILE…]       also as ./dev docs [--update]; without FILE: the whole manual

In a document, before a fenced block:   <!-- snippet PATH NAME -->   (without NAME: the whole file)
In the code, around the region:         // [NAME]   …   // [NAME]    (or # in CMake and scripts, -- in SQL)
A NAME such as @Opened,Closed needs no marks: it selects the unindented definitions whose first lines have these words.
--update copies the regions into the documents.
"""

import functools
import pathlib
import re
import sys

from tests import ROOT

SNIPPET = re.compile(r"<!-- snippet (\S+)(?: (\S+))? -->\n```(\w*)\n(.*?)^```$", re.DOTALL | re.MULTILINE)
ANNOUNCED = re.compile(r"<!-- snippet ")
TEST = re.compile(r"`(\w+(?:Test|Spec))\.(\w*)(\*?)`")  # also `Suite.Beginning*`, `Suite.*`
LINK = re.compile(r"(?<!!)\[[^\]]+\]\(([^)\s]+)\)|!\[[^\]]*\]\(([^)\s]+)\)")
HISTORY = re.compile(r"\breleases?\s+\d\.\d|\b(?:Daybook|before|since|from|until|up to|than)\s+0\.\d+\.\d+(?!\.\d)"
                     r"|\b(?:earlier|older)\s+releases\s+(?:did|had|were|cannot|\w+ed)\b", re.IGNORECASE)
MAY_HAVE_HISTORY = ("CHANGELOG.md", "CONTRIBUTING.md", "docs/operate/upgrade.md", "docs/reference/compatibility.md",
                    "docs/internals/formats/")


class DocError(Exception):
    pass


def dedent(lines):
    indents = [len(line) - len(line.lstrip()) for line in lines if line.strip()]
    return [line[min(indents, default=0) :].rstrip() for line in lines]


def definition(lines, word, path):
    """The one definition at the left margin whose first line has `word`, up to its closing brace."""
    first_line = re.compile(rf"(?=\w).*\b{re.escape(word)}\b.*\{{$")
    at = [i for i, line in enumerate(lines) if first_line.match(line)]
    if len(at) != 1:
        raise DocError(f"{path} has {len(at)} definitions with {word} in their first line; a snippet needs one")
    for end in range(at[0], len(lines)):
        if lines[end].startswith("}"):
            return "\n".join(lines[at[0] : end + 1]) + "\n"
    raise DocError(f"the definition with {word} in {path} has no closing brace at the left margin")


def region(path, name, root):
    file = root / path
    if not file.is_file():
        raise DocError(f"there is no file {path}")
    lines = file.read_text("utf-8").splitlines()
    marker = re.compile(r"^\s*(?://|#|--) \[([\w-]+)\]\s*$")
    code = [line for line in lines if not marker.match(line)]
    if name is None:
        return "\n".join(code) + "\n"
    if name.startswith("@"):
        return "\n".join(definition(code, word, path) for word in name[1:].split(","))
    at = [i for i, line in enumerate(lines) if (m := marker.match(line)) and m.group(1) == name]
    if len(at) != 2:
        raise DocError(f"{path} has {len(at)} lines [{name}]; a region has one before and one after")
    inside = [line for line in lines[at[0] + 1 : at[1]] if not marker.match(line)]
    return "\n".join(dedent(inside)) + "\n"


def renew(text, root):
    """The document with every snippet as the code has it."""
    if len(ANNOUNCED.findall(text)) != len(SNIPPET.findall(text)):
        raise DocError("a <!-- snippet … --> is not followed by a fenced block")

    def replace(m):
        name = f" {m.group(2)}" if m.group(2) else ""
        return f"<!-- snippet {m.group(1)}{name} -->\n```{m.group(3)}\n{region(m.group(1), m.group(2), root)}```"

    return SNIPPET.sub(replace, text)


def headings(text):
    """The anchors of a document's headings, as they are made from them on the usual hosts."""
    text = re.sub(r"^```.*?^```$", "", text, flags=re.DOTALL | re.MULTILINE)
    for title in re.findall(r"^#+ (.*)$", text, flags=re.MULTILINE):
        yield re.sub(r"[^\w\- ]", "", title.replace("`", "").lower()).strip().replace(" ", "-")


def broken_links(file, text):
    text = re.sub(r"^```.*?^```$", "", text, flags=re.DOTALL | re.MULTILINE)
    text = re.sub(r"`[^`\n]*`", "", text)
    for m in LINK.finditer(text):
        target = m.group(1) or m.group(2)
        if re.match(r"[a-z]+:", target):
            continue
        path, _, anchor = target.partition("#")
        linked = (file.parent / path).resolve() if path else file
        if not linked.exists():
            yield f"the link {target} leads nowhere"
        elif anchor and linked.suffix == ".md" and anchor not in headings(linked.read_text("utf-8")):
            yield f"the link {target} names a heading that is not there"


@functools.cache
def tests(root):
    """Every test of the repository as "Suite.Name": GoogleTest's, and those that CTest runs by that name."""
    found = set()
    for folder in ("bench", "examples", "framework", "tests"):
        for file in (root / folder).rglob("*.cc"):
            found |= {f"{suite}.{name}" for suite, name in re.findall(r"^TEST(?:_F|_P)?\((\w+),\s*(\w+)\)",
                                                                      file.read_text("utf-8"), re.MULTILINE)}
        for file in (root / folder).rglob("CMakeLists.txt"):
            found.update(re.findall(r"add_test\(NAME (\w+\.\w+)", file.read_text("utf-8")))
    return found


def missing_tests(text, root):
    for suite, name, star in TEST.findall(text):
        wanted = f"{suite}.{name}"
        if wanted not in tests(root) and not ((star or not name) and any(t.startswith(wanted) for t in tests(root))):
            yield f"there is no test {wanted}{star}"


def history(path, text):
    """Remarks about older releases, which would make every reader learn the product's past."""
    if not path.startswith(MAY_HAVE_HISTORY):
        for remark in HISTORY.findall(text):
            yield f'"{" ".join(remark.split())}" belongs in docs/operate/upgrade.md'


def check(file, root, update):
    text = file.read_text("utf-8")
    problems = []
    try:
        renewed = renew(text, root)
    except DocError as error:
        return [str(error)]
    if renewed != text:
        if update:
            file.write_text(renewed, "utf-8")
            print(f"updated {file}")
        else:
            problems.append("a snippet differs from the code: ./dev docs --update")
    path = file.relative_to(root).as_posix()
    return [*problems, *broken_links(file, renewed), *missing_tests(renewed, root), *history(path, renewed)]


def missing_in_index(root):
    """docs/README.md names every guide and every page of the reference; folders are named as a whole."""
    index = root / "docs/README.md"
    if not index.exists():
        return
    linked = {m.group(1) for m in LINK.finditer(index.read_text("utf-8"))}
    for folder in ("guides", "operate", "reference"):
        for file in sorted((root / "docs" / folder).glob("*.md")):
            if f"{folder}/{file.name}" not in linked:
                yield f"docs/README.md does not list {folder}/{file.name}"


def documents(root):
    patterns = ("*.md", "*/README.md", "framework/python/README.md", "docs/**/*.md", "examples/*/README.md",
                "examples/*/docs/*.md")
    return list(dict.fromkeys(file for pattern in patterns for file in sorted(root.glob(pattern))))


def main(arguments, root=ROOT):
    update = "--update" in arguments
    files = [pathlib.Path(a).resolve() for a in arguments if not a.startswith("--")] or documents(root)
    bad = 0
    for file in files:
        for problem in check(file, root, update):
            bad += 1
            print(f"{file.relative_to(root)}: {problem}")
    for problem in missing_in_index(root):
        bad += 1
        print(problem)
    print(f"docs: {len(files)} documents, {bad} problems")
    return 1 if bad or not files else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
