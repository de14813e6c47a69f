"""Four callers with different rights who keep writing and reading, and one subscriber."""

import concurrent.futures
import contextlib
import json
import random
import threading
import time
from collections.abc import Iterator
from typing import Any

from tests.system.random import labels
from tests.system.random.client import Client
from tests.system.random.history import CLIENTS, OWNERS, Write
from tests.system.random.label_reader import LabelReader
from tests.system.random.node import Node

GROUPS = ("a", "d", "c", "f")  # one in each of four partitions
LASTING = [f"{group}.{owner}" for group in GROUPS for owner in OWNERS]  # opened first, and never erased
ERASABLE = [f"{wallet}.0" for wallet in LASTING[::2]]
VICTIM = LASTING[0]  # gets the events that a handler cannot take
BURST_S = 0.4


class Workload:
    def __init__(self, client: Client) -> None:
        self.client = client
        self.deployment = client.deployment
        self.history = client.history
        self.received: list[Any] = []  # by the subscriber
        self.may_lose_events = False  # after a restore
        self._cursor = ""
        self._busy_until = 0.0
        self._rng = random.Random(self.deployment.plan.seed)
        self._stopping = threading.Event()
        self._threads: list[concurrent.futures.Future[None]] = []

    def start(self) -> None:
        self._stopping.clear()
        pool = concurrent.futures.ThreadPoolExecutor(len(CLIENTS) + 1)
        self._threads = [pool.submit(self._call, caller, random.Random(self._rng.random())) for caller in CLIENTS]
        self._threads.append(pool.submit(self._subscribe))
        pool.shutdown(wait=False)

    def stop(self) -> None:
        self._stopping.set()
        for thread in self._threads:
            thread.result()

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        self.stop()
        yield
        self.start()

    def await_burst(self, count: int) -> None:
        """Returns while requests are in flight. Between such calls the load is low, which keeps the history short."""
        self._busy_until = time.monotonic() + (count + 2) * BURST_S
        time.sleep(count * BURST_S - time.monotonic() % BURST_S + random.uniform(0.003, 0.02))

    def receive_page(self) -> None:
        node = random.choice(self.deployment.instances)
        response = self.client.request(node, "staff", f"GET /events?wait=0{self._cursor}")
        if response.status == 200:
            page = json.loads(response.body)
            self.received += page["events"]
            self._cursor = f"&after={page['cursor']}"
        elif b"log-replaced" in response.body:
            if not self.may_lose_events:
                self.client.report.violate(2, "cursor_refused", f"{node}: {response}")
            self.received, self._cursor = [], ""

    def _subscribe(self) -> None:
        while not self._stopping.wait(0.7):
            self.receive_page()

    def _call(self, caller: str, rng: random.Random) -> None:
        """Requests come in bursts, which overlap other callers' requests at a low average rate."""
        operations = {self._post: 8, self._read: 8, self._retry: 2, self._open: 1, self._post_batch: 1,
                      self._post_conditionally: 1, self._forget: int(self.deployment.plan.has("erasure"))}
        burst = 10 if self.deployment.plan.has("heavy_load") else 2
        while not self._stopping.wait(BURST_S - time.monotonic() % BURST_S):
            count = burst if time.monotonic() < self._busy_until else int(rng.random() < 0.3)
            for operation in rng.choices(list(operations), list(operations.values()), k=count):
                # A connection can outlive its process's place in the load balancer.
                node = rng.choice(self.deployment.nodes) if rng.random() < 0.2 else self.deployment.balance()
                if node and not self._stopping.is_set():
                    operation(caller, node, rng)

    def _wallet(self, caller: str, rng: random.Random, is_lasting: bool | None = None) -> str:
        """Usually one of the caller's own, and often in the first group."""
        wallets = LASTING + 3 * LASTING[:len(OWNERS)]
        if not (rng.random() < 0.75 if is_lasting is None else is_lasting):
            wallets = [one.wallet for one in self.history.acknowledged()
                       if one.verb == "open" and one.wallet not in LASTING]
        own = [wallet for wallet in wallets if self.history.may_use(caller, wallet)]
        return rng.choice(own if own and rng.random() < 0.85 else wallets)

    def _new_post(self, caller: str, rng: random.Random) -> Write:
        has, wallet = self.deployment.plan.has, self._wallet(caller, rng)
        effects: dict[str, Any] = {name: value for name, feature, value in (
            ("call", "outbox", True), ("timer_ms", "outbox", rng.randint(1, 2000)), ("echo", "listener", True))
            if has(feature) and rng.random() < 0.25}
        if has("labels") and wallet in LASTING and rng.random() < 0.6:
            effects["label"] = labels.draw(rng, has("postgres"))
        body: dict[str, Any] = {"effects": effects} | ({"reject": True} if rng.random() < 0.1 else {})
        other = f"{wallet.split('.')[0]}.{rng.choice(OWNERS)}"
        if has("atomic") and other != wallet and rng.random() < 0.5:
            body |= {"also": other, "repeats": rng.choices((0, 1, 20), (40, 9, 1))[0]}
        return self.client.new_write(caller, "post", wallet, **body)

    def _post(self, caller: str, node: Node, rng: random.Random) -> None:
        response = self.client.send(write := self._new_post(caller, rng), node)
        label = write.effect("label")
        if response.status == 202 and rng.random() < 0.2:
            self.client.look_up(write, response.headers["Operation-Location"], node, rng.choice(OWNERS))
        if write.result == "acknowledged" and rng.random() < 0.4:
            wallet, _ = rng.choice(write.parts())
            self.client.read(rng.choice(self.deployment.nodes), rng.choice(self.client.models), wallet, write)
        elif write.result == "acknowledged" and label and label["folder"] in labels.READABLE:
            LabelReader(self.client, rng.choice(self.deployment.nodes), label["folder"]).check_after(write)

    def _post_batch(self, caller: str, node: Node, rng: random.Random) -> None:
        writes = [self._new_post(caller, rng) for _ in range(3)]
        self.client.send_batch([*writes, writes[0]], node)

    def _post_conditionally(self, caller: str, node: Node, rng: random.Random) -> None:
        wallet = self._wallet(caller, rng)
        response, rows = self.client.read(node, "view", wallet, caller=caller)
        if rows:
            write = self.client.new_write(caller, "post", wallet)
            write.etag, write.after_version = response.headers["ETag"], int(rows[0]["version"])
            self.client.send(write, self.deployment.balance())

    def _retry(self, caller: str, node: Node, rng: random.Random) -> None:
        if own := [write for write in self.history.writes[:-1] if write.caller == caller and write.response
                   and write.result in ("acknowledged", "unknown")]:
            self.client.send(rng.choice(own[-rng.choice((5, len(own))):]), node)

    def _open(self, caller: str, node: Node, rng: random.Random) -> None:
        wallet = f"{self._wallet(caller, rng, is_lasting=True)}.{rng.getrandbits(32):x}"
        self.client.send(self.client.new_write(caller, "open", wallet), node)

    def _forget(self, caller: str, node: Node, rng: random.Random) -> None:
        self.client.send(self.client.new_write(caller, "forget", self._wallet(caller, rng, is_lasting=False)), node)

    def _read(self, caller: str, node: Node, rng: random.Random) -> None:
        route = rng.choice([*self.client.models, "statement", "history", "state", "list", "search"])
        write = rng.choice(self.history.acknowledged()[-10:])
        if (erasures := self.history.erasures()) and rng.random() < 0.3:
            write = rng.choice(erasures)
        self.client.read(node, route, write.wallet, write if rng.random() < 0.5 else None, caller)
