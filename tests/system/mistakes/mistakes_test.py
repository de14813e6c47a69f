#!/usr/bin/env python3
"""Seeded sequences of operators' mistakes, with writes in between, on the real programs.

If a copy that the service can see has an acknowledged write, the service serves it, or is not ready and says why.
Otherwise it starts a new history, and refuses the ETags and tokens of the lost changes. The test follows the advice of
each refusal, and expects it to work.
"""

import argparse
import contextlib
import math
import pathlib
import random
import shutil
import sys
import tempfile
import time
import traceback

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
from clustered import Clustered
from embedded import Embedded
from programs import Programs
from with_topics import WithTopics

DEPLOYMENTS = {"embedded": Embedded, "topics": WithTopics, "cluster": Clustered}


def run_seed(name, programs, directory, seed, steps):
    deployment = DEPLOYMENTS[name](programs, directory, seed)
    directory.mkdir()
    begin = time.monotonic()
    passed = False
    try:
        deployment.run(steps)
        passed = True
    except (AssertionError, RuntimeError, OSError):
        traceback.print_exc(file=sys.stdout)
        print(f"To repeat it: --deployment={name} --seed={seed} --seeds=1 --steps={steps}")
    print(f"seed {seed}, {name}: {'passed' if passed else 'FAILED'} after {time.monotonic() - begin:.0f} s: "
          f"{', '.join(deployment.steps)}", flush=True)
    shutil.rmtree(directory)
    return passed


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("beneficiary", type=pathlib.Path, help="the program; the other services are beside it")
    parser.add_argument("daybook", type=pathlib.Path, help="the daybook command")
    parser.add_argument("--deployment", action="append", choices=DEPLOYMENTS, help="only this one; can be repeated")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30), help="the first seed (default: random)")
    parser.add_argument("--seeds", type=int, default=200,
                        help="consecutive seeds; without --deployment, those with Kafka get a tenth (default: 200)")
    parser.add_argument("--steps", type=int, default=3, help="mistakes for each seed (default: 3)")
    arguments = parser.parse_args()
    failed = 0
    with (tempfile.TemporaryDirectory(prefix="daybook-mistakes-") as scratch,
          contextlib.closing(Programs(arguments.beneficiary, arguments.daybook, pathlib.Path(scratch))) as programs):
        for name in arguments.deployment or DEPLOYMENTS:
            seeds = math.ceil(arguments.seeds * (1 if arguments.deployment else DEPLOYMENTS[name].SHARE))
            for seed in range(arguments.seed, arguments.seed + seeds):
                failed += not run_seed(name, programs, pathlib.Path(scratch, f"{name}-{seed}"), seed, arguments.steps)
    print(f"{failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
