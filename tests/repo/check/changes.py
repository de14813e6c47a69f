"""Decides what counts as changed, and how much of it one run checks."""

import dataclasses
import math
import subprocess
from collections.abc import Iterable, Sequence

from stack.base import Problem
from tests import ROOT
from tests.repo.check import ledger, sources

RECENT_COMMITS = 50


@dataclasses.dataclass(frozen=True)
class Candidate:
    """Something that a stage can check, such as a target or a module."""

    name: str
    entry: str  # its name in the ledger
    files: frozenset[str]  # a commit changes it by touching one of these
    digest: str
    is_test: bool = False
    settings: str = ""  # the check's own file, whose change affects every candidate

    def has_passed(self) -> bool:
        return ledger.read(self.entry).digest == self.digest


@dataclasses.dataclass(frozen=True)
class Changes:
    description: str
    ages: dict[str, int]  # of the changed files; 0 is the newest
    is_exact: bool  # otherwise the start of the change is unknown, and the ledger helps to find it

    def urgency(self, candidate: Candidate) -> tuple[float, bool, int]:
        """The newest change comes first. Within a commit, libraries precede tests, and large changes small ones."""
        ages = [self.ages[path] for path in candidate.files if path in self.ages]
        newest = min(ages, default=math.inf)
        return newest, candidate.is_test, -sum(age == newest for age in ages)

    def select(self, candidates: Sequence[Candidate], limit: int) -> tuple[list[str], list[str]]:
        """The names of at most `limit` changed candidates that have not passed, and those of the other changed ones."""
        ordered = sorted(candidates, key=self.urgency)
        recent = [one for one in ordered if not self.ages.keys().isdisjoint({*one.files, one.settings})]
        # Taken before the ledger is asked, so that a second run on the same commit does not reach further back.
        eligible = recent if self.is_exact else recent[:limit] + [x for x in ordered if ledger.read(x.entry).digest]
        chosen = [one.name for one in ordered if one in eligible and not one.has_passed()][:limit]
        changed = [one.name for one in ordered if (one in eligible or one in recent) and not one.has_passed()]
        return chosen, [name for name in changed if name not in chosen]


def git(*arguments: str) -> str:
    """What git prints; empty if it fails."""
    done = subprocess.run(["git", "-c", "core.quotePath=false", *arguments], cwd=ROOT, capture_output=True, text=True,
                          check=False)
    return done.stdout.strip() if done.returncode == 0 else ""


def uncommitted() -> list[str]:
    return [*git("diff", "--name-only", "HEAD").splitlines(),
            *git("ls-files", "--others", "--exclude-standard").splitlines()]


def commits(*selection: str) -> list[list[str]]:
    """The files of each commit, newest first. The oldest commit of a shallow clone seems to add every file."""
    log = git("log", "--min-parents=1", "--format=%x00", "--name-only", *selection)
    return [commit.strip().splitlines() for commit in log.split("\0")[1:]]


def ages_in(groups: Iterable[Iterable[str]]) -> dict[str, int]:
    ages: dict[str, int] = {}
    for age, paths in enumerate(groups):
        for path in paths:
            ages.setdefault(path, age)
    return ages


def recent_changes() -> Changes:
    """For CI, whose clone does not tell where the submitted change begins."""
    history = commits(f"--max-count={RECENT_COMMITS}")
    known = "whatever differs from the content that passed last"
    if not history:
        return Changes(f"{known}; this clone has no history", ages_in([uncommitted(), sources.all_files()]), False)
    return Changes(f"{known}, and the last {len(history)} commits", ages_in([uncommitted(), *history]), False)


def own_changes(since: str | None) -> Changes:
    """Uncommitted changes, and the commits that are not on `since` or on the upstream branch."""
    if not git("rev-parse", "HEAD"):
        raise Problem("Your change cannot be determined, because this folder is not a git clone.",
                      "Run ./dev check --ci, which needs no history.")
    if since and not git("rev-parse", "--verify", "--end-of-options", f"{since}^{{commit}}"):
        raise Problem(f"--since {since}: this clone has no such commit.", "Fetch it, or choose one from git log.")
    base = since or git("rev-parse", "--abbrev-ref", "@{upstream}") or git("rev-parse", "--abbrev-ref", "origin/HEAD")
    if not base:
        return Changes("uncommitted files only, because the branch has no upstream; --since REV adds commits",
                       ages_in([uncommitted()]), True)
    return Changes(f"uncommitted files, and the commits that are not on {base}",
                   ages_in([uncommitted(), *commits(f"{base}..HEAD")]), True)
