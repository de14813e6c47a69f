"""What a restore from a continuous backup must give, as pure functions of the history. All times are monotonic."""

import dataclasses
from collections.abc import Sequence

from tests.system.random.history import History, Log
from tests.system.random.safety import Findings, is_erased

CLOCK_ERROR_S = 0.001  # of a conversion between the wall clock and the monotonic one


@dataclasses.dataclass
class Protection:
    """What one process of the service has reported through its backup's lag."""

    since: float  # its first base was stored before this time
    until: float  # every write acknowledged before this time can be restored


def check_log(history: History, log: Log, restored_until: float, backed_up_until: float) -> Findings:
    """The restored log is the service's at that moment. An optional write may be present, if it is old enough."""
    for write in history.writes:
        present = [entry in log.get(wallet, ()) for wallet, entry in write.parts()]
        if any(present) and write.start > restored_until + CLOCK_ERROR_S:
            yield 1, "restored_too_much", f"{write} began {write.start - restored_until:.3f} s after the restored time"
        if any(present) and not all(present):
            yield 1, "partial_write", f"the restored log has only a part of {write}"
        if any(present) or write.result != "acknowledged":
            continue
        if write.end < restored_until - CLOCK_ERROR_S:
            yield 1, "restored_too_little", f"{write} ended {restored_until - write.end:.3f} s before the restored time"
        if write.end < backed_up_until:
            yield 1, "backed_up_write_lost", f"the service has reported {write} as backed up, but the restore lacks it"


def was_protected(history: History, protections: Sequence[Protection], moment: float) -> bool:
    """Whether one process had a base before this moment, and has reported a later commit as backed up."""
    return any(one.since < moment - CLOCK_ERROR_S and moment + CLOCK_ERROR_S < write.start and write.end < one.until
               for one in protections for write in history.writes if write.outcome)


def unprotected_erasures(history: History, log: Log, backed_up_until: float) -> set[str]:
    """The wallets whose erasure may be lost together with the service's register."""
    erasures = [write for write in history.writes if write.verb == "forget" and write.outcome]
    protected = {write.wallet for write in erasures if write.end < backed_up_until}
    return {write.wallet for write in erasures if not is_erased(log.get(write.wallet, []))} - protected
