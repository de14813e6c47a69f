"""What people type and programs call: settings, subcommands, OpenAPI, gRPC, topics, error reasons, CMake components.

usage: surface.py CMAKE-PACKAGE CONTRACTS PROGRAM…   compares today's with recorded/, except for the integrations
       surface.py INTEGRATION                        compares daybook-archive, daybook-mongo or daybook-tables

CMAKE-PACKAGE is the DaybookConfig.cmake of a build, CONTRACTS the program promise_contracts. The integrations are
separate so that the first tier need not compile them. Additions pass; update.py rewrites the snapshots.
"""

import json
import pathlib
import re
import subprocess
import sys
from collections.abc import Container, Iterable, Iterator

from stack import web
from tests import ROOT
from tests.repo.promise import programs
from tests.repo.promise.contract import Comparison, Finding, without_prose

RECORDED = pathlib.Path(__file__).parent / "recorded"
ERRORS = ("docs/reference/errors.md", "docs/reference/reasons.md", "examples/beneficiary/docs/reasons.md")
EXAMPLES = ("payee", "transfers", "accounts", "archive", "consolidation", "mongo_outbox")  # their folders
INTEGRATIONS = ("daybook-archive", "daybook-mongo", "daybook-tables")
SERVE_OPENAPI = ("beneficiary", "payee", "transfers", "accounts", "daybook-archive")
# With those in proto/daybook and in the examples. Stored messages are left to schema_compat_test.
API_PROTOS = ROOT / "proto" / "beneficiary" / "api"
REASON = re.compile(r"`([A-Z]{2}[A-Z0-9_]*)`")
# In an example's code. Its other capitalized literals are SQL, a stage of Kafka Connect, and names of variables.
EXAMPLE_REASON = re.compile(r'"(?!BEGIN"|COMMIT"|VALUE_CONVERTER"|DAYBOOK_)([A-Z][A-Z_]{4,})"')
COMMAND = re.compile(r"^  daybook-[a-z]+ ([a-z][a-z-]*)\b", re.MULTILINE)
SETTING = re.compile(r"^  --(\w+)(?:=\w+)?(?:  \(default (.*)\))?$", re.MULTILINE)
ENVIRONMENT = re.compile(r"Environment: (\w+)_NAME\b")
NAME_LISTS = ("components.txt", "reasons.txt", "subcommands.txt", "defaults.txt")  # with one name a line
ADVICE = ("If users gain from these changes, give their upgrade steps in CHANGELOG.md, and update the snapshots:\n"
          "  ./dev build && python3 -m tests.repo.promise.update build/dev")


def settings(program: str, old: str, new: str) -> Iterator[Finding]:
    """Each command and setting that --help named is there, with its default and its environment variable."""
    yield from ((f"{program}:{name}", "is gone") for name in COMMAND.findall(old) if name not in COMMAND.findall(new))
    today = dict(SETTING.findall(new))
    for name, default in SETTING.findall(old):
        if name not in today:
            yield f"{program}:--{name}", "is gone"
        elif today[name] != default:
            yield f"{program}:--{name}", f"had the default {default}, has {today[name]}"
    if ENVIRONMENT.findall(old) != ENVIRONMENT.findall(new):
        yield f"{program}:environment", f"was {ENVIRONMENT.findall(old)}_NAME, is {ENVIRONMENT.findall(new)}_NAME"


def components_of(package: str) -> list[str]:
    found = re.search(r"^set\(_daybook_all (.+)\)$", package, re.MULTILINE)
    if found is None:
        raise ValueError("the CMake package names no components")
    return found[1].split(";")


def contracts(old: str, new: str) -> Iterator[Finding]:
    """Lines NAME = VALUE: each is there, with its value."""
    values = dict(line.split(" = ") for line in new.splitlines())
    for name, value in (line.split(" = ") for line in old.splitlines()):
        if values.get(name) != value:
            yield name.replace(" ", ":"), f"was {value}, is {values.get(name, 'gone')}"


def reasons() -> list[str]:
    """The error reasons in the tables of ERRORS, which a test compares with the code, and those of the examples."""
    rows = [line for page in ERRORS for line in (ROOT / page).read_text("utf-8").splitlines() if line.startswith("|")]
    # A word without an underscore is a reason only in the first column.
    found = {name for row in rows for name in REASON.findall(row) if "_" in name or f"`{name}`" in row.split("|")[1]}
    for example in EXAMPLES:
        for file in (ROOT / "examples" / example).glob("*.[ch]*"):
            found |= {f"{example}:{name}" for name in EXAMPLE_REASON.findall(file.read_text("utf-8"))}
    return sorted(found)


def defaults() -> list[str]:
    """The framework's settings as --NAME=DEFAULT, from their generated page. No recorded program has them all."""
    page = (ROOT / "docs/reference/settings.md").read_text("utf-8")
    rows = re.findall(r"^\| `(--\w+)` \| `?(.*?)`? \|", page, re.MULTILINE)
    return sorted({f"{name}={default}" for name, default in rows})


def gone(old: str, new: str) -> list[Finding]:
    return [(name, "is gone") for name in old.split() if name not in new.split()]


def output_of(*command: str, given: bytes = b"") -> bytes:
    return subprocess.run(command, input=given, stdout=subprocess.PIPE, timeout=60, check=True).stdout


def settings_of(program: str) -> str:
    """The parts of --help that are promised."""
    text = output_of(program, "--help").decode()
    return lines(found[0] for pattern in (COMMAND, ENVIRONMENT, SETTING) for found in pattern.finditer(text))


def takes_option(tool: str, command: str, option: str) -> bool:
    """The tool names the first option that it does not know, and executes nothing."""
    given = f"{option}1" if option.endswith("=") else option
    done = subprocess.run([tool, command, given, "--unknown"], capture_output=True, text=True, timeout=60, check=False)
    return "--unknown" in done.stderr


def subcommands_of(tool: str) -> Iterator[str]:
    """Each subcommand of `daybook`, the actions in its examples, and the options that it documents and accepts."""
    overview = output_of(tool, "--help").decode()
    for command in re.findall(r"^  ([a-z-]+)  ", overview, re.MULTILINE):
        usage = output_of(tool, command, "--help").decode()
        actions = set(re.findall(rf"^  daybook {command} \S+ ([a-z][a-z-]*) ", usage, re.MULTILINE))
        options = {option for option in re.findall(r"--[a-z][a-z_-]*=?", usage) if takes_option(tool, command, option)}
        yield f"daybook:{command}"
        yield from (f"daybook:{command}:{word}" for word in sorted(actions) + sorted(options))
    if output_of(tool, "--version").startswith(b"daybook "):
        yield "daybook:--version"


def contracts_of(program: str) -> str:
    roots = [ROOT / "proto", *(root for example in EXAMPLES for root in (ROOT / "examples" / example).glob("proto"))]
    folders = [API_PROTOS, ROOT / "proto" / "daybook", *roots[1:]]
    files = [str(file) for folder in folders for file in sorted(folder.rglob("*.proto"))]
    described = output_of("protoc", *(f"-I{root}" for root in roots), "--include_imports",
                          "--descriptor_set_out=/dev/stdout", *files)
    # The imported messages of protobuf itself change with its version.
    return lines(line for line in output_of(program, given=described).decode().splitlines()
                 if not line.split()[1].startswith("google.protobuf."))


def openapi_of(name: str, program: str) -> bytes:
    with programs.running("beneficiary+defaults" if name == "beneficiary" else name, program) as example:
        return web.ask(f"http://{example.address('http')}/openapi.json").body


def lines(names: Iterable[str]) -> str:
    return "".join(f"{name}\n" for name in names)


def texts_of(program: str) -> dict[str, str]:
    """The text of the program's files in recorded/ as it would be now."""
    name = pathlib.Path(program).name
    if name == "daybook":
        return {"subcommands.txt": lines(subcommands_of(program))}
    texts = {f"help/{name}.txt": settings_of(program)}
    if name in SERVE_OPENAPI:
        texts[f"openapi/{name}.json"] = without_prose(json.loads(openapi_of(name, program)))
    return texts


def today(package: str, contracts_program: str, binaries: list[str]) -> dict[str, str]:
    """The text of each file in recorded/ as it would be now."""
    texts = {"components.txt": lines(components_of(pathlib.Path(package).read_text("utf-8"))),
             "contracts.txt": contracts_of(contracts_program), "reasons.txt": lines(reasons()),
             "defaults.txt": lines(defaults())}
    for program in binaries:
        texts |= texts_of(program)
    return texts


def part_of(file: str) -> str:
    """The integration that a file belongs to. Empty for all others."""
    return next((one for one in INTEGRATIONS if pathlib.Path(file).stem == one), "")


def recorded() -> dict[str, str]:
    files = [*RECORDED.glob("*/*"), *(RECORDED / name for name in (*NAME_LISTS, "contracts.txt"))]
    return {str(file.relative_to(RECORDED)): file.read_text("utf-8") for file in sorted(files)}


def findings(texts: dict[str, str], parts: Container[str] = ("", *INTEGRATIONS)) -> list[str]:
    found: list[Finding] = []
    for file, old in recorded().items():
        program = pathlib.Path(file).stem
        if part_of(file) not in parts:
            continue
        if file not in texts:
            found.append((file, "the program is gone"))
        elif file.startswith("help/"):
            found += settings(program, old, texts[file])
        elif file.startswith("openapi/"):
            changes = Comparison(json.loads(old), json.loads(texts[file])).findings()
            found += [(f"{program}:{place}", what) for place, what in changes]
        elif file in NAME_LISTS:
            found += gone(old, texts[file])
        else:
            found += contracts(old, texts[file])
    return [f"{name}: {what}" for name, what in found]


def report(found: list[str], success: str) -> int:
    """Prints the result of a comparison, and returns the exit code."""
    print("\n".join([*found, ADVICE] if found else [success]))
    return 1 if found else 0


def main(arguments: list[str]) -> int:
    if len(arguments) == 1 and (part := part_of(arguments[0])):
        return report(findings(texts_of(arguments[0]), [part]), f"{part} has all that its snapshots have")
    if len(arguments) < 3 or arguments[0].startswith("-"):
        print(__doc__)
        return 0 if "--help" in arguments or "-h" in arguments else 2
    package, contracts_program, *binaries = arguments
    return report(findings(today(package, contracts_program, binaries), [""]),
                  f"{len(binaries)} programs, the contracts and the components have all that the snapshots have")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
