"""Checks totals, filters and live reads in a system at rest."""

import collections
import concurrent.futures
import functools
import itertools
import json
from collections.abc import Callable
from typing import Any

from stack import web
from tests.system.random import safety
from tests.system.random.client import Client
from tests.system.random.history import CLIENTS, Log, owner_of
from tests.system.random.node import Node
from tests.system.random.report import SESSION_S

LIVE_WALLET = "a.bob"
LIVE_READS = (("bob", f"/wallets/{LIVE_WALLET}"), ("bob", f"/wallets?id={LIVE_WALLET}"),
              ("staff", "/totals?owner=bob&limit=200"))
WAIT_S = 60


def all_items(client: Client, node: Node, caller: str, path: str) -> list[Any] | web.Answer:
    """Returns the items of all pages, or the response that has failed."""
    items: list[Any] = []
    cursor: str | None = ""
    while cursor is not None:
        response = client.request(node, caller, f"GET {path}&limit=7&cursor={cursor}")
        if response.status != 200:
            return response
        page = json.loads(response.body)
        items += page["items"]
        cursor = page["next_cursor"]
    return items


def address_of(client: Client, log: Log, wallet: str) -> str:
    return "" if safety.is_erased(log[wallet]) else client.history.markers[wallet]


def totals_difference(client: Client, log: Log, node: Node, caller: str) -> str:
    found = all_items(client, node, caller, "/totals?owner.empty=false")
    if client.history.has_rules and caller != "staff":
        is_refused = isinstance(found, web.Answer) and found.status == 403
        return "" if is_refused else f"{caller} gets {found} from the totals at {node}"
    groups = collections.defaultdict(list)
    for wallet in filter(functools.partial(client.history.may_use, caller), log):
        groups[owner_of(wallet), address_of(client, log, wallet)].append(client.deployment.fold * len(log[wallet]))
    wanted = [{"owner": owner, "email": email, "count": len(totals), "total": sum(totals)}
              for (owner, email), totals in sorted(groups.items())]
    return "" if found == wanted else f"{caller}'s totals at {node} are {found} instead of {wanted}"


def filter_difference(client: Client, log: Log, node: Node, caller: str) -> str:
    found = all_items(client, node, caller, "/wallets?owner.ne=ann&email.empty=false&email.prefix=MK")
    readable = [wallet for wallet in sorted(log) if client.history.may_use(caller, wallet)]
    wanted = [wallet for wallet in readable if owner_of(wallet) != "ann" and address_of(client, log, wallet)]
    ids = found if isinstance(found, web.Answer) else [row["id"] for row in found]
    return "" if ids == wanted else f"{caller}'s filtered list at {node} has {ids} instead of {wanted}"


def check_totals_and_filters(client: Client, log: Log) -> None:
    """Every process already has all rows, so these need no time for a recovery."""
    for node, caller in itertools.product(client.deployment.nodes, CLIENTS):
        for symptom, difference in (("totals_differ", totals_difference), ("filter_differs", filter_difference)):
            client.report.require(2, symptom, functools.partial(difference, client, log, node, caller), 8 * SESSION_S)


def live_read(client: Client, node: Node, caller: str, path: str) -> Callable[[int], web.Answer]:
    """Returns a function that waits up to some seconds for a response other than the current one."""
    current: list[web.Answer] = []

    def unread() -> object:
        current[:] = [client.request(node, caller, f"GET {path}")]
        return "" if current[0].status == 200 else current[0]

    def wait(seconds: int) -> web.Answer:
        headers = {"If-None-Match": current[0].headers["ETag"], "Prefer": f"wait={seconds}"}
        url = f"http://{node.address('http')}{path}"
        return web.ask(url, "GET", None, seconds + SESSION_S, client.rights_of(caller) | headers)

    client.report.require(6, "no_recovery", unread)
    return wait


def check_live_reads(client: Client) -> None:
    """A write must end the live reads that show it, in every process, long before their time is up."""
    reads = {f"{caller}'s live read of {path} at {node}": live_read(client, node, caller, path)
             for node, (caller, path) in itertools.product(client.deployment.nodes, LIVE_READS)}
    pool = concurrent.futures.ThreadPoolExecutor(len(reads))
    waiting = {name: pool.submit(wait, WAIT_S) for name, wait in reads.items()}
    pool.shutdown(wait=False)
    next(iter(reads.values()))(1)  # meanwhile, the others begin to wait
    client.execute("post", LIVE_WALLET)
    client.report.expect(6, "live_read_stalls", lambda: [name for name, one in waiting.items() if not one.done()],
                         8 * SESSION_S)
    for name, one in waiting.items():
        if one.done() and one.result().status not in (200, 503):
            client.report.violate(2, "live_read_fails", f"{name} gets {one.result()}")
