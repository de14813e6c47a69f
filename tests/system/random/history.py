"""What the clients and the partner have seen. All times are monotonic."""

import dataclasses
import math
import re
from typing import Any

CLIENTS = {"staff": "*", "ann": "north", "bob": "north", "cy": "south"}  # by caller
OWNERS = ("ann", "bob", "cy")
MARKER = re.compile(rb"mk[0-9a-f]{12}")  # each wallet's personal value
FOREIGN = "foreign"  # the entry of every write to another installation
OUTCOME = ("id", "status", "resource", "version", "error")  # the members of a response that a retry must repeat
FIRST_WEIGHTS = range(2, 5)  # of the labels that the first release counts

Log = dict[str, list[str]]  # each wallet's entries


def owner_of(wallet: str) -> str:
    """A wallet's key is GROUP.OWNER, or GROUP.OWNER.NUMBER. The group decides its partition."""
    return wallet.split(".")[1]


def outcome_in(body: Any) -> dict[str, Any]:
    return {name: body[name] for name in OUTCOME}


def log_of(events: list[Any]) -> Log:
    log: Log = {}
    for event in events:
        log.setdefault(event["subject"].removeprefix("wallet/"), []).append(event["data"]["entry"])
    return log


@dataclasses.dataclass
class Write:
    entry: str  # unique, and also the idempotency key
    caller: str
    verb: str  # open, post or forget
    wallet: str
    body: dict[str, Any]
    start: float
    end: float = math.inf  # of the first definite response
    # unknown, acknowledged or refused; queued on the command topic; or optional, if a restore may have lost it
    result: str = "unknown"
    response: str = ""
    token: str = ""
    versions: set[int] = dataclasses.field(default_factory=set)  # in the responses to it and to its retries
    outcome: dict[str, Any] = dataclasses.field(default_factory=dict)  # in the first successful response
    etag: str = ""  # for If-Match
    after_version: int = 0  # the version that this ETag came with

    def parts(self) -> list[tuple[str, str]]:
        """The wallets and entries that it commits together."""
        parts = [(self.wallet, self.entry)]
        if self.verb == "forget":
            parts.append((self.wallet, f"{self.entry}/erased"))
        if other := self.body.get("also"):
            parts += [(other, f"{self.entry}/part{n or ''}") for n in range(self.body.get("repeats", 0) + 1)]
        return parts

    def effect(self, name: str) -> Any:
        return self.body.get("effects", {}).get(name)

    def __str__(self) -> str:
        return f"write {self.entry} ({self.caller}: {self.verb} {self.wallet} {self.body}; {self.response})"


@dataclasses.dataclass(frozen=True)
class Read:
    caller: str
    route: str
    wallet: str
    node: str
    start: float
    status: int
    rows: list[Any]
    after: str  # the entry that its consistency token covers
    fold: int  # the fold version of all processes, or 0 during a rollout that changes it

    def __str__(self) -> str:
        return f"{self.caller}'s read of {self.route} for {self.wallet} at {self.node}"


@dataclasses.dataclass(frozen=True)
class Call:
    name: str
    entry: str
    key: str
    status: int
    start: float


@dataclasses.dataclass
class History:
    has_rules: bool = False
    writes: list[Write] = dataclasses.field(default_factory=list)
    reads: list[Read] = dataclasses.field(default_factory=list)
    calls: list[Call] = dataclasses.field(default_factory=list)
    lost_calls: set[Call] = dataclasses.field(default_factory=set)  # the restored log may not know of them
    markers: dict[str, str] = dataclasses.field(default_factory=dict)  # by wallet
    hidden_since: dict[str, float] = dataclasses.field(default_factory=dict)  # by marker: every process had its erasure
    # The weights that all processes count, each with the time since when. They are None while a release takes effect.
    weights: list[tuple[float, range | None]] = dataclasses.field(default_factory=lambda: [(-math.inf, FIRST_WEIGHTS)])

    def weights_during(self, start: float, end: float) -> range | None:
        since, weights = next(change for change in reversed(self.weights) if change[0] <= end)
        return weights if since <= start else None

    def may_use(self, caller: str, wallet: str) -> bool:
        owner = owner_of(wallet)
        return caller in ("staff", owner) or (not self.has_rules and CLIENTS[caller] == CLIENTS[owner])

    def acknowledged(self) -> list[Write]:
        return [write for write in self.writes if write.result == "acknowledged"]

    def erasures(self) -> list[Write]:
        return [write for write in self.writes if write.verb == "forget" and write.result == "acknowledged"]

    def lose_calls_after(self, moment: float) -> None:
        self.lost_calls.update(call for call in list(self.calls) if call.start > moment)

    def erased_in(self, text: bytes, at: float) -> list[str]:
        """The wallets whose markers the text has, although they were hidden before that time."""
        found = {marker for marker in map(bytes.decode, MARKER.findall(text)) if self.hidden_since.get(marker, at) < at}
        return [wallet for wallet, marker in list(self.markers.items()) if marker in found] if found else []
