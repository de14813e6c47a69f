"""Crashes the event store over and over, with other seeds each time: power cuts, full disks, failed syncs, damage.

Run by ./dev test --long store; by hand: long_crashes.py BUILD [--seed N] [--minutes M]
"""

import argparse
import itertools
import pathlib
import random
import subprocess
import sys
import time

# Of the tests of the suite, those that draw steps and places by their seed.
CRASHES = "*Crash*:*Repair*:*Damaged*:*FullDisk*:*FailedSync*:*TornWrite*:*NothingAcknowledged*:*ALogCut*:*FlippedBit*"
# It is built with DAYBOOK_EVERY_CRASH, so it tries every point where the first tier takes a sample.
PROGRAM = "rocks_store_every_crash_test"


def run(folder: pathlib.Path, seed: int) -> bool:
    command = [str(folder / PROGRAM), f"--gtest_filter={CRASHES}", f"--gtest_random_seed={seed}", "--gtest_brief=1"]
    done = subprocess.run(command, check=False, capture_output=True, text=True)
    if done.returncode != 0:
        print(done.stdout, done.stderr, "again: " + " ".join(command), sep="\n", flush=True)
    return done.returncode == 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path, help="the folder of a build, as build/release")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--minutes", type=float, default=20)
    arguments = parser.parse_args()
    folder = arguments.build / "framework" / "daybook" / "store"
    seeds = random.Random(arguments.seed)
    until = time.monotonic() + 60 * arguments.minutes
    for round_ in itertools.count(1):
        if not run(folder, seeds.randrange(1, 99_999)):
            break
        if time.monotonic() > until:
            print(f"{round_} runs passed")
            return 0
    return 1


if __name__ == "__main__":
    sys.exit(main())
