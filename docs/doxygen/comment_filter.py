"""Doxygen's input filter: prints a header with its plain // comments as documentation, or headers.md as the main page.

usage: comment_filter.py FILE

A header keeps its line numbers, so that Doxygen's links to the source stay right.
"""

import re
import sys

# Code, with its string and character literals, followed by a comment.
TRAILING = re.compile(r"""((?:[^"'/]|/(?!/)|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*')+?)\s*//(.*)""")
# Lines that start a paragraph of their own, even without an empty line before them.
LABEL = re.compile(r" (Thread safety|Errors|Invariants?|Preconditions?)( \(\w+\))?:")
LIST_ITEM = re.compile(r" +(?:\d+\.|-) ")
SNIPPET_MARKER = re.compile(r"\s*// \[[\w-]+\]$")


def prose(text: str) -> str:
    """Escapes what Doxygen would read as markup, except between backticks."""
    parts = re.split(r"(`[^`]*`)", text)
    parts[::2] = (re.sub(r'[\\@<>&#%"]|--+|(?<!\w)::', lambda m: "\\" + m[0], part) for part in parts[::2])
    return "".join(parts)


def block(lines: list[str]) -> list[str]:
    """The text of consecutive comment lines, as documentation. Indented lines keep their layout, unless in a list."""
    out: list[str] = []
    in_code = in_list = False
    for i, line in enumerate(lines):
        indented = line.startswith("   ")
        in_list = bool(line) and not in_code and (in_list or bool(LIST_ITEM.match(line)))
        if indented and i and not in_code and not in_list:
            # An example follows an empty line. What follows text directly is a table, such as a list of errors.
            out[-1] += " @code{.unparsed}" if lines[i - 1] else " @code{.cpp}"
            in_code = True
        elif in_code and line and not indented:
            out[-1] += " @endcode"
            in_code = False
        if in_code:
            out.append(line[2:])
        elif label := LABEL.match(line):
            out.append(f" @label{{{label[0].strip(' :')}}}{prose(line[label.end():])}")
        else:
            out.append(prose(line))
    if in_code:
        out[-1] += " @endcode"
    return out


def header(text: str) -> str:
    lines = ["" if SNIPPET_MARKER.match(line) else line for line in text.split("\n")] + [""]
    i = 0
    while i < len(lines):
        end = i
        while lines[end].lstrip().startswith("//"):
            end += 1
        comment = [f"///{line}" for line in block([line.lstrip()[2:] for line in lines[i:end]])]
        if comment and lines[end].strip():
            lines[i:end] = comment
        elif comment and re.match(r"// \w", lines[i]):
            # It stands alone, so it describes the file. Within a class, or with dashes, it is only a heading.
            lines[i:end] = [f"/// @overview{comment[0][3:]}", *comment[1:]]
        elif (m := TRAILING.fullmatch(lines[i])) and re.search(r"[;,]\s*\}?$", m[1]):
            lines[i] = f"{m[1]}  ///<{prose(m[2])}"
        i = max(end, i + 1)
    return "\n".join(lines) + "/// @file\n"


def main_page(text: str) -> str:
    """Turns the links to headers, and the names in the column after them, into references."""
    def row(m: re.Match[str]) -> str:
        names = (f'@ref {name if name.isupper() else "daybook::" + name} "{name}"'
                 for name in re.findall(r"`([\w:]+)(?:\(\))?`", m[2]))
        return f'| @ref daybook/{m[1]} "{m[1]}" | {", ".join(names)} |'

    return re.sub(r"^\| \[([\w/]+\.h)\]\([^)]*\) \| (.*?) \|", row, text, flags=re.MULTILINE)


if __name__ == "__main__":
    with open(sys.argv[1], encoding="utf-8") as file:
        sys.stdout.buffer.write((main_page if file.name.endswith(".md") else header)(file.read()).encode())
