"""Fills the transfers example's log, and measures how long each view of the console takes to load in Chromium."""

import argparse
import contextlib
import importlib
import json
import statistics
import sys
import time
from typing import Any

from bench.harness import command_line, page
from bench.harness.services import metric
from bench.transfers.steps import Bench, Trial
from stack import web
from stack.base import HOST, RELEASE, Problem, say

RATE = 3_000
EVENTS_PER_TRANSFER = 8.6  # a lower bound of the average
ROUNDS = 5
chromium = importlib.import_module("tests.system.beneficiary-switch.browser")


def fill(trial: Trial, seconds: float) -> int:
    def stored() -> int:
        return int(metric(trial.services.admin[0], "store_durable_position") or 0)

    trial.load.begin("rate", RATE, seconds)
    for _ in range(int(seconds / 20)):
        time.sleep(20)
        say(f"stored {stored():,} events")
    trial.load.result(seconds + 120)
    trial.services.await_read_models()
    return stored()


def views(url: str, events: int) -> dict[str, str]:
    def old_event(kind: str) -> Any:
        return json.loads(web.ask(f"{url}console/events?type={kind}&cursor=0:{events // 10}").body)["events"][0]

    transfer, account = old_event("Prepared"), old_event("Credited")["stream"]
    return {"baseline: no view": "none",
            **{name: name for name in ("overview", "map", "streams", "processes", "models", "dead-letters",
                                       "subscribers", "status")},
            "search without a match": "streams?type=Nothing",
            "search by an old key": f"streams?key={transfer['stream']}",
            "search by time": f"streams?to={transfer['recorded_at']}",
            "an old transfer": f"stream?name={transfer['stream']}",
            "its causes": f"causes?event=0:{transfer['position']}", "a hot account": f"stream?name={account}",
            "its revision 10,000": f"stream?name={account}&at=10000"}


def load_ms(browser: Any, url: str) -> float:
    browser.new_page()
    browser.open(url)
    took: float = browser.wait_for("document.querySelector('main').ariaBusy === 'false' && performance.now()")
    if error := browser.evaluate("document.querySelector('[role=alert]')?.textContent"):
        raise Problem(f"{url} shows an error:", error)
    return took


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench console", description=__doc__)
    parser.add_argument("--events", type=command_line.positive(int), default=10_000_000, help="default: ten million")
    bench = Bench(RELEASE, parser.parse_args().events // (RATE * EVENTS_PER_TRANSFER) + 2)
    if not chromium.find():
        raise Problem("Chromium is not installed.", "Install the package chromium.")
    with bench.trial(bench.service, RATE, ()) as trial, contextlib.closing(chromium.Browser()) as browser:
        events = fill(trial, bench.seconds)
        url = f"http://{HOST}:{trial.services.admin[0]}/"
        times = {name: [load_ms(browser, f"{url}#/{view}") for _ in range(ROUNDS)]
                 for name, view in views(url, events).items()}
    head = ["view", "median ms", "max ms"]
    rows = [[name, page.number(statistics.median(took)), page.number(max(took))] for name, took in times.items()]
    about = f"The log has {events:,} events. Each view is loaded {ROUNDS} times in a new tab, and polled every 50 ms."
    command_line.write(RELEASE, "bench-console", {"events": events, "ms": times}, page.text_table(head, rows, [about]),
                       page.document("The console", page.machine(), about, [page.table(head, rows)]))


if __name__ == "__main__":
    sys.exit(command_line.call(main))
