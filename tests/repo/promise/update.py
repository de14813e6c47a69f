"""Rewrites the snapshots in recorded/ from a build, and names what users lose. The changelog must list those.

usage: update.py BUILD-FOLDER   the folder of a complete build
"""

import pathlib
import sys

from tests.repo.promise import routes, surface, topics

PROGRAMS = (
    "examples/beneficiary/beneficiary", "examples/beneficiary/beneficiary-switch", "examples/payee/payee",
    "examples/transfers/transfers", "examples/accounts/accounts", "examples/archive/daybook-archive",
    "examples/consolidation/daybook-tables", "examples/mongo_outbox/daybook-mongo", "framework/daybook/tool/daybook",
)


def main(arguments: list[str]) -> int:
    if len(arguments) != 1 or any(argument.startswith("-") for argument in arguments):
        print(__doc__)
        return 0 if "--help" in arguments or "-h" in arguments else 2
    build = pathlib.Path(arguments[0]).resolve()
    package, contracts = f"{build}/package/DaybookConfig.cmake", f"{build}/tests/repo/promise/promise_contracts"
    programs = [f"{build}/{program}" for program in PROGRAMS]
    if missing := [file for file in (package, contracts, *programs) if not pathlib.Path(file).is_file()]:
        print(f"Not built: {', '.join(missing)}. Run ./dev build first.", file=sys.stderr)
        return 2
    texts = surface.today(package, contracts, programs)
    served, created = routes.today(programs, routes.paths_in_sources()), topics.today(programs)
    found = [*surface.findings(texts), *routes.findings(served), *topics.findings(created)]
    for name in surface.recorded().keys() - texts.keys():
        (surface.RECORDED / name).unlink()
    texts |= {routes.RECORDED.name: surface.lines(served), topics.RECORDED.name: created}
    for name, text in texts.items():
        (surface.RECORDED / name).write_text(text, "utf-8")
    print(*found, f"Wrote {len(texts)} snapshots.", sep="\n")
    if found:
        print("Give each change above an entry in CHANGELOG.md, with its upgrade step.")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
