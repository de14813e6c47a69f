"""The topics that the examples create on a broker, with their partitions and settings: recorded/topics.txt.

Beneficiary's public topics are in recorded/contracts.txt, which needs no broker.

usage: topics.py PROGRAM…   compares the topics of these programs with the recorded ones
"""

import pathlib
import subprocess
import sys

from stack import python, records
from stack.base import wait_until
from tests.repo.promise import programs, skipping, surface

HERE = pathlib.Path(__file__).resolve().parent
RECORDED = HERE / "recorded" / "topics.txt"
SIDECAR_TOPIC = "quotes.events"
# The configurations that create topics, with the prefix of their names.
PREFIXES = {"accounts+cluster": "accounts.", "daybook-archive+kafka": "orders.", "daybook-mongo": SIDECAR_TOPIC}


def described(kafka: str) -> str:
    interpreter = python.environment("records", records.REQUIREMENTS) / "bin" / "python"
    return subprocess.check_output([interpreter, HERE / "describe_topics.py", kafka], text=True, timeout=120)


def wait_for_topics(program: programs.Program, kafka: str) -> None:
    def has_created() -> bool:
        if program.name == "daybook-mongo":  # it is never ready without MongoDB, and creates this topic last
            return f"{SIDECAR_TOPIC}.mongo.dlq = " in described(kafka)
        return bool(program.admin("/readyz")[0] == 200)

    if not wait_until(has_created, 90):
        raise RuntimeError(f"{program.name} is {program.trouble()}\n{described(kafka)}{program.last_words()}")
    # A topic may follow readiness. One that never comes is reported by the comparison.
    names = [line.split()[0] for line in RECORDED.read_text("utf-8").splitlines()
             if line.startswith(PREFIXES[program.name])]
    wait_until(lambda: set(names) <= set(described(kafka).split()), 30)


def today(binaries: list[str]) -> str:
    with programs.broker() as kafka:
        given = described(kafka).splitlines()
        for name, binary in programs.configurations(binaries):
            if name in PREFIXES:
                with programs.running(name, binary, kafka) as program:
                    wait_for_topics(program, kafka)
        return str(surface.lines(line for line in described(kafka).splitlines() if line not in given))


def findings(text: str, has_sidecar: bool = True) -> list[str]:
    return [f"{topic}: {what}" for topic, what in surface.contracts(RECORDED.read_text("utf-8"), text)
            if has_sidecar or not topic.startswith(SIDECAR_TOPIC)]


def main(arguments: list[str]) -> int:
    if not arguments or arguments[0].startswith("-"):
        print(__doc__)
        return 0 if "--help" in arguments or "-h" in arguments else 2
    has_sidecar = "daybook-mongo" not in programs.unbuilt(arguments)
    found = findings(today(arguments), has_sidecar)
    skipping.skip_if("" if found or has_sidecar else programs.not_compared(["daybook-mongo"]))
    return int(surface.report(found, "the recorded topics are unchanged"))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
