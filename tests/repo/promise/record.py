"""Records what a release offers in recorded/. Refuses if it breaks what earlier releases recorded.

usage: record.py BUILD-FOLDER   the folder of a complete build
"""

from __future__ import annotations

import pathlib
import sys

from tests.repo.promise import corrections, headers, packages, routes, surface, topics

PROGRAMS = (
    "examples/beneficiary/beneficiary", "examples/beneficiary/beneficiary-command",
    "examples/beneficiary/beneficiary-gateway", "examples/beneficiary/beneficiary-query",
    "examples/beneficiary/beneficiary-switch", "examples/payee/payee", "examples/transfers/transfers",
    "examples/accounts/accounts", "examples/archive/daybook-archive", "examples/consolidation/daybook-tables",
    "examples/mongo_outbox/daybook-mongo", "framework/daybook/tool/daybook",
)


def main(arguments: list[str]) -> int:
    if len(arguments) != 1 or any(argument.startswith("-") for argument in arguments):
        print(__doc__)
        return 0 if "--help" in arguments or "-h" in arguments else 2
    build = pathlib.Path(arguments[0]).resolve()
    package, contracts = f"{build}/package/DaybookConfig.cmake", f"{build}/tests/repo/promise/promise_contracts"
    programs = [f"{build}/{program}" for program in PROGRAMS]
    if missing := [file for file in (package, contracts, *programs) if not pathlib.Path(file).is_file()]:
        print(f"Not built: {', '.join(missing)}", file=sys.stderr)
        return 2
    if obstacle := headers.obstacle():
        print(obstacle, file=sys.stderr)
        return 2
    declared = headers.today()
    texts = surface.today(package, contracts, programs)
    served = routes.today(programs, routes.paths_in_sources())
    exported, created = packages.today(), topics.today(programs)
    found = [*headers.findings(declared), *surface.findings(texts), *routes.findings(served),
             *packages.findings(exported), *topics.findings(created)]
    if not found:
        texts[headers.RECORDED.name] = headers.serialize(headers.merged(headers.recorded(), declared))
        texts[routes.RECORDED.name] = surface.lines(served)
        texts |= {packages.RECORDED.name: exported, topics.RECORDED.name: created}
        for name, text in texts.items():
            (surface.RECORDED / name).write_text(text, "utf-8")
    return corrections.report(found, f"Recorded {len(texts)} files. Now remove all corrections from corrections.txt.")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
