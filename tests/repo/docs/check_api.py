"""The example's api.md lists every operation of the Beneficiary API: the recorded REST routes, and the gRPC methods.

usage: check_api.py      also as ./dev docs
"""

import json
import pathlib
import re
import sys

from tests import ROOT

OPENAPI = "tests/repo/promise/recorded/openapi/beneficiary.json"
ROW = re.compile(r"^\| `([A-Z]+ /[^`]*)` \|(?: `(\w+)`)? \|", re.MULTILINE)


def listed(page: str) -> set[str]:
    return {name for row in ROW.findall(page) for name in row if name}


def offered(root: pathlib.Path) -> set[str]:
    paths = json.loads((root / OPENAPI).read_text("utf-8"))["paths"]
    protos = (root / "proto/beneficiary/api/v1").glob("*.proto")
    methods = {name for file in protos for name in re.findall(r"^  rpc (\w+)\(", file.read_text("utf-8"), re.MULTILINE)}
    return methods | {f"{method.upper()} {path}" for path, operations in paths.items() for method in operations}


def main(root: pathlib.Path = ROOT) -> int:
    page, api = listed((root / "examples/beneficiary/docs/api.md").read_text("utf-8")), offered(root)
    problems = [f"api.md does not list {name}" for name in sorted(api - page)]
    problems += [f"api.md lists {name}, which the API does not have" for name in sorted(page - api)]
    print("\n".join([*problems, f"api: {len(api)} operations, {len(problems)} problems"]))
    return 1 if problems or not api else 0


if __name__ == "__main__":
    sys.exit(main())
