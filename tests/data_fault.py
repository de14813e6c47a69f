"""What a test prints so that CI does not take a bug for bad luck.

CI repeats a test that failed, in case it is only unstable. It never repeats one whose output tells of lost data or of a
crash: these are failures even if they happen once in a thousand runs.

    self.assertEqual(found, acknowledged, data_fault("acknowledged events are missing after a kill"))
"""

import signal
import subprocess
from collections.abc import Iterable

WANTED_ENDS = (0, -signal.SIGKILL, -signal.SIGTERM)


def data_fault(what: str) -> str:
    """The message of a check that finds data lost, duplicated or different."""
    return f"\nDATA FAULT: {what}\n"  # on a line of its own, whatever the check printed before it


def print_crash(process: subprocess.Popen[str], log: Iterable[str]) -> None:
    """Prints how a process under test ended, unless it ended well or was killed by the test. Its log comes too, as it
    may hold a sanitizer's report."""
    code = process.returncode
    if code in WANTED_ENDS:
        return
    how = f"died with {signal.Signals(-code)!r}" if code < 0 else f"ended with code {code}"
    print(f"{process.args!r} {how}:\n{''.join(log)}", flush=True)
