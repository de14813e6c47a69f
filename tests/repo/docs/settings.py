"""The tables of settings.md, from the --help of the example programs.

A setting belongs to the framework or to the example, depending on where its DAYBOOK_FLAG is.
"""

import collections
import pathlib
import re
import subprocess
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from tests.repo.docs.pages import EXAMPLE, FRAMEWORK, STRING, Mismatch, escaped, section, sources

# Each program, and the part of the framework that it shows. Each App has all parts of the one before it.
PROGRAMS = {"payee": "App", "transfers": "Cluster", "beneficiary": "Capture", "beneficiary-switch": ""}
# The settings that `transfers` gets from topics::Kafka() instead of the cluster.
KAFKA_GROUPS = ("Topics", "Events", "Writes")
KAFKA_SETTINGS = ("cursor_secret_file", "forget_positions", "recover_from_topics")
# The framework's names of the settings that the example renames.
RENAMED = {"bos": "sources", "bos_records": "records", "bos_instance": "instance"}


class Setting(NamedTuple):
    group: str
    name: str
    default: str
    text: str


def settings_of(help_text: str) -> Iterator[Setting]:
    for group, body in re.findall(r"^([A-Z][\w -]*):\n((?:  .*\n)+)", help_text, flags=re.MULTILINE):
        for name, default, text in re.findall(r"^  --(\w+)  \(default (.*)\)\n      (.*)$", body, re.MULTILINE):
            yield Setting(group, name, default.strip('"'), text)


def defined_in(root: pathlib.Path, folder: str) -> set[str]:
    flag = r"DAYBOOK_(?:FLAG\([^,]+,|HIDING_LIST\()\s*(\w+),"
    return {name for _, text in sources(root, folder) for name in re.findall(flag, text)}


def of_other_extensions(root: pathlib.Path) -> Iterator[Setting]:
    """Reads the settings that none of the PROGRAMS has from the sources."""
    flag = rf'DAYBOOK_FLAG\([^,]+,\s*(\w+),\s*"(Listeners|PostgreSQL)",\s*([^,]+),\s*({STRING})\)'
    for _, text in sources(root, FRAMEWORK):
        for name, group, value, meaning in re.findall(flag, text):
            default = re.sub(r"absl::Seconds\((\d+)\)", r"\1s", value)
            yield Setting(group, name, default.strip('"{}'), re.sub(r'"\s*"', "", meaning)[1:-1])


def extension_of(setting: Setting, part: str) -> str:
    """Which extension of the program that shows this part brings the setting."""
    if part == "Cluster" and (setting.group in KAFKA_GROUPS or setting.name in KAFKA_SETTINGS):
        return "Kafka"
    return {"Erasure": "Sweep", "Tokens": "Oidc"}.get(setting.group, part) if part == "Capture" else part


def generic(setting: Setting, program: str) -> Setting:
    """The setting without what this program has changed."""
    default = re.sub(f"^{program}(?=-data$|$)", "NAME", setting.default)
    return setting._replace(name=RENAMED.get(setting.name, setting.name), default=default)


def render(users: dict[Setting, list[str]]) -> str:
    groups = collections.defaultdict(list)
    for one, names in sorted(users.items()):
        groups[one.group].append([f"`--{one.name}`", one.default and f"`{one.default}`", ", ".join(names),
                                  escaped(one.text)])
    return "".join(section(group, ["Setting", "Default", "In", "Meaning"], rows) for group, rows in groups.items())


def split(helps: dict[str, str], of_framework: set[str], of_switch: set[str],
          others: Iterable[Setting] = ()) -> dict[str, str]:
    framework, example = collections.defaultdict(list), collections.defaultdict(list)
    of_app: dict[str, Setting] = {}
    for program, text in helps.items():
        part, settings = PROGRAMS[program], list(settings_of(text))
        if not settings:
            raise Mismatch(f"{program} --help lists no settings in the expected form:\n{text}")
        for setting in settings:
            common = generic(setting, program)
            is_own = common.name not in of_framework or (not part and setting.name in of_switch)
            if (part or setting.group == "Tokens") and common.name in of_app:
                common = of_app[common.name]
            elif part and not is_own:
                framework[common].append(extension_of(common, part))
                of_app[common.name] = common
            if program.startswith("beneficiary") and (is_own or setting != common):
                example[setting].append(program.removeprefix("beneficiary-"))
    framework.update({setting: ["Listen" if setting.group == "Listeners" else "Postgres"] for setting in others})
    return {FRAMEWORK: render(framework), EXAMPLE: render(example)}


def tables(root: pathlib.Path, binaries: dict[str, pathlib.Path]) -> dict[str, str]:
    helps = {name: subprocess.check_output([binaries[name], "--help"], text=True, timeout=60) for name in PROGRAMS}
    of_switch = defined_in(root, f"{EXAMPLE}/migration/switch")
    return split(helps, defined_in(root, FRAMEWORK), of_switch, of_other_extensions(root))
