"""What every command of `daybook` does on each kind of data: it works, or says why not and what helps.

A test names the places in the arguments: {data} is the data, {out} an empty folder for it, and {stream} an aggregate.
{new} is another new folder for each call.
"""

import dataclasses
import json
import re
import subprocess
from collections.abc import Callable


@dataclasses.dataclass(frozen=True)
class Answer:
    """The exit code, and a part of what the command prints."""

    code: int
    text: str


@dataclasses.dataclass(frozen=True)
class Row:
    call: str
    stopped: Answer  # the data directory of an earlier release
    running: Answer
    damaged: Answer  # a data directory with a damaged log
    clustered: Answer  # an instance of a cluster


def works(text: str) -> Answer:
    return Answer(0, text)


def refuses(text: str) -> Answer:
    return Answer(1, text)


LOST = refuses("Restore a backup")
WITHOUT_JSON = {"new", "console", "promote"}

ROWS = [
    Row("new {new}/my-service", *[works("my-service")] * 4),
    Row("inspect {data}", works("format 1"), works("format 2"), LOST, works("event log of partition")),
    # It would serve until it is interrupted. The invalid port ends it after it has opened the data.
    Row("console {data} --port=70000", Answer(2, "70000"), Answer(2, "has its own console"), LOST,
        Answer(2, "has its own console")),
    Row("events {data} --first=1", works(" #1  "), works(" #1  "), LOST, works(" #1  ")),
    Row("events {data} --follow --first=1", refuses("give the service's --admin_address"), works(" #1  "),
        refuses("give the service's --admin_address"), works(" #1  ")),
    Row("state {data} {stream}", refuses("--show_state="), works("after revision 1"), refuses("--show_state="),
        works("after revision 1")),
    Row("models {data}", works("MODEL"), works("served"), LOST, works("served")),
    Row("models {data} serve nothing.v1", refuses("start the service"), refuses("no projection nothing.v1"),
        refuses("start the service"), refuses("no projection nothing.v1")),
    Row("dead-letters {data}", refuses("Start the service"), works("No dead letters are pending"),
        refuses("Start the service"), works("No dead letters are pending")),
    Row("prune-missing {data}", refuses("--missing_rows=list"), refuses("--admin_address of the gateway"),
        refuses("--missing_rows=list"), refuses("--admin_address of the gateway")),
    Row("resync {data}", refuses("Start the gateway"), refuses("--admin_address of the gateway"),
        refuses("Start the gateway"), refuses("--admin_address of the gateway")),
    Row("erasures {data}", refuses("start the service"), refuses("erasure::Sweep()"), refuses("start the service"),
        works("The sweep runs every")),
    Row("sagas {data} retry --all", *[refuses("--admin_address"), works("0 retried")] * 2),
    Row("backup {data} {out}/backups", works("everything acknowledged before"),
        works("everything acknowledged before"), LOST, works("everything acknowledged before")),
    Row("restore {data} {new}", *[refuses("daybook backup")] * 4),
    Row("restore {out}/backups {new}", works("is restored"), works("is restored"),
        refuses("daybook backup has written to"), works("is restored")),
    Row("verify {data}", works("sound"), works("sound"), LOST, works("sound")),
    Row("promote {data}", works("were moved to"), refuses("Stop the service"), LOST, refuses("Stop the service")),
]


def names_in(help_text: str) -> set[str]:
    return set(re.findall(r"^  ([a-z-]+)  ", help_text, re.MULTILINE))


def is_json(lines: str) -> bool:
    try:
        return [json.loads(line) for line in lines.splitlines()] != []
    except ValueError:
        return False


def run_all(kind: str, places: dict[str, str],
            run: Callable[[list[str]], subprocess.CompletedProcess[str]]) -> list[str]:
    """Calls each command on one kind of data, also with --json. Gives what was wrong."""
    wrong = []
    for number, row in enumerate(ROWS):
        wanted: Answer = getattr(row, kind)
        for option in [""] if row.call.split()[0] in WITHOUT_JSON else ["", " --json"]:
            call = row.call + option
            new = f"{places['out']}/{number}{option.strip()}"
            done = run([word.format(**places, new=new) for word in call.split()])
            text = done.stdout + done.stderr
            if option and wanted.code == 0:
                is_right = is_json(done.stdout)
            else:
                is_right = wanted.text in text
            if done.returncode != wanted.code or not is_right:
                wrong.append(f'{call}, {kind}: {done.returncode}, not {wanted.code} with "{wanted.text}":\n{text}')
    return wrong
