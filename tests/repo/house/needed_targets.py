"""Prints what some of the tests need: their labels in one line, then what must be built, one target a line.

usage: needed_targets.py BUILD-FOLDER [--name REGEX] [--label REGEX] [--label-exclude REGEX] [--folder MODULE]

CTest knows the tests of what was built before, and the scripts. Tests in sources that have changed, or were never
built, are found by their names in the sources; CMake lists those in BUILD-FOLDER/test_sources.txt. If no test has such
a name, it may be made when the program runs, as those of the contracts are: then all test executables are needed.
"""

import argparse
import dataclasses
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator, Sequence

from tests import ROOT
from tests.repo.house.listed_tests import listed_tests

TEST = re.compile(r"^(?:TYPED_)?TEST(?:_F|_P)?\(\s*(\w+),\s*(\w+)\)", re.MULTILINE)
PARAMETERS = re.compile(r"^INSTANTIATE_TEST_SUITE_P\(\s*(\w+),\s*(\w+)", re.MULTILINE)
CONTRACT = re.compile(r'\bRegister\w*Contract\(\s*"(\w+)"')


def names_in(text: str) -> Iterator[tuple[str, bool]]:
    """The names of the tests, and whether more follows that only the program knows."""
    prefixes = {suite: f"{prefix}/" for prefix, suite in PARAMETERS.findall(text)}
    for suite, name in TEST.findall(text):
        yield (f"{prefixes[suite]}{suite}.{name}/", True) if suite in prefixes else (f"{suite}.{name}", False)
    yield from ((f"{suite}.", True) for suite in CONTRACT.findall(text))


def may_match(regex: str, beginning: str) -> bool:
    """Whether the regex matches, or a part of it that ends where what is known of the name ends."""
    if re.search(regex, beginning):
        return True
    for end in range(len(regex) - 1, 0, -1):
        try:
            if (found := re.search(f"(?:{regex[:end]})$", beginning)) and found[0]:
                return True
        except re.error:
            continue  # cut within a group, perhaps
    return False


@dataclasses.dataclass
class Executable:
    target: str
    labels: list[str]
    names: list[tuple[str, bool]]  # as names_in gives them
    sources: list[str]

    def may_have(self, regex: str) -> bool:
        return any(may_match(regex, name) if goes_on else re.search(regex, name) for name, goes_on in self.names)


def executables(build: pathlib.Path) -> Iterator[Executable]:
    for line in (build / "test_sources.txt").read_text("utf-8").splitlines():
        target, labels, prefix, sources = line.split("|")
        texts = [pathlib.Path(source).read_text("utf-8") for source in sources.split(";")]
        names = [(prefix + name, more) for text in texts for name, more in names_in(text)]
        yield Executable(target, labels.split(";"), names, sources.split(";"))


def outputs_of(build: pathlib.Path) -> dict[str, str]:
    """Every file that the build makes, relative to its folder, with the rule that makes it."""
    command = ["ninja", "-C", str(build), "-t", "targets", "all"]
    listed = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    return dict(line.rsplit(": ", 1) for line in listed.splitlines() if ": " in line)


def behind_argument(argument: str, build: pathlib.Path, outputs: dict[str, str]) -> Iterator[str]:
    """What the build makes and a test's command names: a file, the programs in a folder, or all that installs."""
    path = pathlib.Path(argument.partition("=")[2] if argument.startswith("--") else argument)
    if not path.is_absolute() or not path.is_relative_to(build):
        return
    name = str(path.relative_to(build))
    if name == ".":
        yield "daybook_installable"
    elif name in outputs:
        yield name
    else:
        yield from (file for file, rule in outputs.items()
                    if file.startswith(f"{name}/") and "EXECUTABLE_LINKER" in rule and not file.endswith("_test"))


@dataclasses.dataclass(frozen=True)
class Selection:
    """Regular expressions, as CTest takes them. An empty one selects every test."""

    name: str = ""
    label: str = ""
    label_exclude: str = ""
    folder: str = ""  # not an expression, but a module's path from the root of the repository

    def options(self) -> list[str]:
        given = {"--tests-regex": self.name, "--label-regex": self.label, "--label-exclude": self.label_exclude}
        return [word for option, regex in given.items() if regex for word in (option, regex)]

    def admits(self, labels: list[str]) -> bool:
        excluded = self.label_exclude and any(re.search(self.label_exclude, label) for label in labels)
        return not excluded and any(re.search(self.label, label) for label in labels)


def needed(build: pathlib.Path, selection: Selection) -> tuple[set[str], set[str]]:
    """Labels and targets."""
    candidates = [one for one in executables(build) if selection.admits(one.labels)]
    if selection.folder:
        folder = ROOT / selection.folder
        candidates = [one for one in candidates if pathlib.Path(one.sources[0]).is_relative_to(folder)]
    known = listed_tests(build / selection.folder, "--exclude-regex", "_NOT_BUILT$", *selection.options())
    chosen = [one for one in candidates if one.may_have(selection.name)]
    if not known and not chosen:
        chosen = candidates
    labels, targets = {label for one in chosen for label in one.labels}, {one.target for one in chosen}
    outputs = outputs_of(build)
    for test in known:
        properties = {each["name"]: each["value"] for each in test["properties"]}
        labels.update(properties.get("LABELS", []))
        paths = [path for variable in properties.get("ENVIRONMENT", []) for path in re.split("[=:]", variable)]
        # CTest leaves the command out if its program is not there. Then the test has the name of its target.
        for argument in test.get("command", [str(build / test["name"])]) + paths:
            targets.update(behind_argument(argument, build, outputs))
    return labels, targets


def main(arguments: Sequence[str]) -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    for option in ("--name", "--label", "--label-exclude"):
        parser.add_argument(option, default="", metavar="REGEX")
    parser.add_argument("--folder", default="", metavar="MODULE")
    given = parser.parse_args(arguments)
    if not (given.build / given.folder / "CTestTestfile.cmake").is_file():
        print(f"{given.build} has no tests in {given.folder or '.'}. Name a folder with a CMakeLists.txt that this "
              "build includes, such as framework/daybook/store.", file=sys.stderr)
        return 2
    selection = Selection(given.name, given.label, given.label_exclude, given.folder)
    labels, targets = needed(given.build.resolve(), selection)
    print(*sorted(labels))
    for target in sorted(targets):
        print(target)
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
