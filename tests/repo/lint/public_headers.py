"""A header is public if and only if the manual's page of headers lists it. Examples include no others."""

import re
from collections.abc import Iterator, Mapping

PAGE = "docs/reference/headers.md"
MODULE_LINES_MAX = 15_000
# The `daybook` command is a program, whose headers are not installed.
PUBLIC = re.compile(r"framework/(daybook/(?!tool/)(?!.*/(?:internal|tests)/).*\.h)")
INTERNAL_INCLUDE = re.compile(r'^#include "daybook/(.*/internal/.*)\.h"', re.MULTILINE)

# The internal headers that a folder of an example still includes outside its tests. Add none: document an API instead.
REMAINDER = {
    "beneficiary/migration": """
        admin/internal/process_watch app/internal/data_directory app/internal/edge_settings app/internal/html_text
        app/internal/json/canonical_json app/internal/json/json_fields app/internal/json/json_text
        app/internal/write_head base/internal/check base/internal/shape capture/internal/database
        codec/internal/envelope http/internal/admin_access observe/internal/run_program
        process/internal/process_aggregate
    """,
}


def check_page(files: Mapping[str, str], page: str) -> Iterator[str]:
    listed = set(re.findall(r"\]\(\.\./\.\./framework/(daybook/[\w/]+\.h)\)", page))
    public = {found[1] for path in files if (found := PUBLIC.fullmatch(path))}
    for header in sorted(public - listed):
        yield f"framework/{header}: {PAGE} does not list it: move it to internal/, or document it"
    for header in sorted(listed - public):
        yield f"{PAGE}: {header} is not a public header: remove it"


def check_examples(files: Mapping[str, str], remainder: Mapping[str, str]) -> Iterator[str]:
    unused = {(example, header) for example, headers in remainder.items() for header in headers.split()}
    allowed = frozenset(unused)
    for path, text in files.items():
        if not path.startswith("examples/") or "/tests/" in path:
            continue
        example = next((folder for folder in remainder if path.startswith(f"examples/{folder}/")), "")
        for header in INTERNAL_INCLUDE.findall(text):
            unused.discard((example, header))
            if (example, header) not in allowed:
                yield f"{path}: daybook/{header}.h is internal: an example uses only what the manual shows"
    for example, header in sorted(unused):
        yield f"examples/{example} does not include daybook/{header}.h: remove it from REMAINDER"


def check_module_sizes(files: Mapping[str, str]) -> Iterator[str]:
    lines: dict[str, int] = {}
    for path, text in files.items():
        if (module := re.match(r"framework/daybook/\w+/", path)) and "/tests/" not in path:
            lines[module[0]] = lines.get(module[0], 0) + text.count("\n")
    for folder, count in lines.items():
        if count > MODULE_LINES_MAX:
            yield f"{folder}: {count} lines, more than {MODULE_LINES_MAX}: split it by subject"


def check(files: Mapping[str, str], page: str) -> Iterator[str]:
    """`files` has the text of every C++ file, by its path."""
    yield from check_page(files, page)
    yield from check_examples(files, REMAINDER)
    yield from check_module_sizes(files)
