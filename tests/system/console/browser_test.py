"""An operator's tasks in headless Chromium, by keyboard."""

import importlib
import json
import subprocess

from examples.accounts.demo.partner import Faults
from tests.system.console.case import MARKUP, TOOL, ConsoleCase

chromium = importlib.import_module("tests.system.beneficiary-switch.browser")
MAIN = "document.querySelector('main')"


class BrowserTest(ConsoleCase):
    @classmethod
    def setUpClass(cls):
        cls.browser = chromium.Browser()
        cls.addClassCleanup(cls.browser.close)

    def open(self, fragment=""):
        self.browser.new_page()
        self.browser.open(self.url + fragment)

    def see(self, *texts):
        self.browser.wait_for(f"{MAIN}.ariaBusy === 'false' && "
                              f"{json.dumps(texts)}.every(text => document.body.innerText.includes(text))")

    def enter(self):
        """Presses Enter, and waits until the page has noticed a new URL."""
        self.browser.evaluate("window.seen = location.hash; onhashchange = () => seen = location.hash")
        for kind in ("keyDown", "keyUp"):
            self.browser.call("Input.dispatchKeyEvent", type=kind, key="Enter", text="\r", windowsVirtualKeyCode=13)
        self.browser.wait_for("seen === location.hash")
        self.see()

    def press(self, text, within="main"):
        self.browser.wait_for(f"""[...document.querySelectorAll("{within} :is(a, button, summary)")].some(one =>
            one.textContent.startsWith({json.dumps(text)}) && (one.focus(), document.activeElement === one))""")
        self.enter()

    def act(self, label):
        self.press(label)
        self.press(label, "dialog")
        self.browser.wait_for("document.querySelector('#result').matches('.good, .warn, .bad')")  # it takes the focus

    def visit_every_view(self):
        self.see()
        titles = self.browser.evaluate("[...document.querySelectorAll('nav a')].map(one => one.textContent)")
        for title in titles:
            self.press(title, "nav")
            self.assertIsNone(self.browser.evaluate(f"{MAIN}.querySelector('[role=alert], img, i')?.outerHTML"), title)
            self.assertNotRegex(self.browser.evaluate(f"{MAIN}.innerText"), r"undefined|NaN|\[object")
        self.assertEqual(self.browser.errors, [])
        return titles

    def test_a_transfer_is_followed_from_its_request_to_both_accounts(self):
        self.start_transfers()
        self.open("#/streams?type=prepared&tail=1")
        self.see("No match so far")
        key = self.fulfil(self.prepare())
        self.see(key)
        self.fulfil(self.prepare())
        self.press("Streams", "nav")
        self.browser.evaluate("document.querySelector('[name=key]').focus()")
        self.browser.call("Input.insertText", text=f" {key.upper()} ")
        self.enter()
        self.see("Streams with this key")
        self.press("Prepared")
        self.see("A command from alpha", "Another input of the same process", "A command from beta")
        shared = self.browser.evaluate("location.hash")
        for account, change in (("alpha", "position\t0\t250000"), ("beta", "position\t0\t-250000")):
            self.open(shared)
            self.press(f"account/{account}.USD #2")
            self.see(key, "Changes in revision 2", change)
        self.visit_every_view()

    def test_siblings_are_in_time_order_across_partitions(self):
        self.start_transfers("--partitions=8")
        for _ in range(3):
            [event] = self.get("/console/events", key=self.fulfil(self.prepare()), type="Prepared")["events"]
            self.open(f"#/causes?event={event['partition']}:{event['position']}")
            self.see("Causes and effects")
            for times in self.browser.evaluate("""[...document.querySelectorAll('.tree')].map(list =>
                    [...list.children].map(item => item.querySelector('time').dateTime))"""):
                self.assertEqual(times, sorted(times))
        self.open("#/streams?to=2999-1-2+3:04+UTC&cursor=" + ",".join(f"{one}:0" for one in range(8)))
        self.see("No older events match")

    def test_a_stuck_saga_is_found_and_retried(self):
        self.start_accounts("--erasure_sweep=24h")
        stream = self.stick_saga()
        self.open()
        self.assertIn("Erasures", self.visit_every_view())
        self.press("Overview", "nav")
        self.see("1 saga is stuck")
        self.press("Fix the cause")
        self.press("State")
        self.see(stream, "the undo of 'card' was refused", '"card_id": "card-1"')
        self.partner.faults = Faults()
        self.act("Retry now")
        self.see("Nothing is waiting for a retry", "No instance is running")
        self.assertEqual([record.cards for record in self.partner.records().values()], [[]])
        self.service.wait_line(f'"origin":"{self.url[:-1]}"')
        self.open(f"#/stream?name={stream.replace('provisioning', 'account')}&at=1")
        self.see(MARKUP)
        self.assertEqual(self.browser.evaluate("document.images.length"), 0)

    def test_a_failing_step_is_named_and_marked_as_done(self):
        self.start_accounts()
        self.fail_calls("/cards/issue", 404, MARKUP)
        stream = self.enable_account()
        self.open()
        self.see('1 call to "issue card" is failing')
        self.press("provisioning")
        self.see("step card", "attempt", MARKUP)
        self.press("Mark done")
        for name, text in (("note", MARKUP), ("response_type", "accounts.v1.Card"), ("response", '{"id": "c-9"}')):
            self.browser.evaluate(f"document.querySelector('dialog [name={name}]').focus()")
            self.browser.call("Input.insertText", text=text)
        self.press("Mark done", "dialog")
        self.see("No instance is running")
        self.open(f"#/stream?name={stream}&at=2999-01-01")
        self.see("ledger: done", "card: marked as done by an operator", MARKUP, "completed", '"card_id": "c-9"')
        self.assertEqual(self.browser.evaluate("document.images.length"), 0)

    def test_overview_names_a_call_that_a_process_retries_itself(self):
        self.start_transfers("--payee_down")
        key = self.prepare()
        self.open()
        self.see('1 call to "payee" is failing')
        self.press("See the cause")
        self.see(key, "retrying")
        self.press(f"clearing/{key}")
        self.see('the call "payee" failed')

    def test_overview_shows_the_age_of_the_oldest_unprotected_write(self):
        self.start_transfers("--continuous_backup")
        self.open()
        self.see("Oldest unprotected write", "s old")
        self.browser.evaluate("""const text = Response.prototype.text; Response.prototype.text = async function() {
            return (await text.call(this)).replace(/^backup_lag_seconds .*/m, "backup_lag_seconds 90"); }""")
        self.browser.wait_for("[...document.querySelectorAll('.bad')].some(one => one.textContent === '1.5 min old')")

    def test_a_key_with_a_leading_space_is_opened(self):
        self.start_transfers()
        self.send("PUT /accounts/%20gamma.USD", {"net_debit_cap": "1", "endpoint": "127.0.0.1:1"})
        self.open("#/streams")
        self.press("account/ gamma.USD")
        self.see("Changes in revision 1")

    def test_a_read_model_is_rebuilt_online(self):
        self.start_transfers()
        self.park_event()
        self.service.request("PUT", "/models/audit.v1/rebuild", edge="admin")
        self.open("#/models")
        self.see("rebuild failed", "would lack changes")
        self.fault.unlink()
        self.press("Rebuild", "tr:has([data-target^='models/audit.v1/rebuild'])")
        self.press("Rebuild", "dialog")
        self.until(lambda: self.model("audit.v1")["parked_events"] == 0)

    def test_a_parked_event_is_repaired(self):
        self.start_transfers()
        self.park_event()
        self.open()
        self.see("1 event is parked")
        self.press("Repair the read model")
        self.see("the <i>audit</i> is broken")
        self.press("Drop")
        self.enter()  # Cancel has the focus
        self.act("Retry")
        self.see("0 events applied, 0 dropped, 1 still parked")
        self.fault.unlink()
        self.act("Retry")
        self.see("1 event applied")
        self.press("Overview", "nav")
        self.see("The service is healthy")
        self.assertNotIn("Continuous backup", self.browser.evaluate(f"{MAIN}.innerText"))
        self.service.stop()
        self.see("The service does not respond")

    def test_discarding_a_parked_key_names_its_consequence(self):
        self.start_transfers()
        self.park_event()
        loss = "1 parked event of account/gamma.USD is dropped. audit.v1 lacks it until a rebuild."
        self.open("#/dead-letters")
        self.press("Discard")
        self.see(loss)
        letter = self.get("/dead-letters")["letters"][0]["id"]
        command = [TOOL, "dead-letters", self.url.split("/")[2], "discard", letter]
        self.assertIn(loss, subprocess.run(command, capture_output=True, text=True, check=True).stdout)

    def test_a_version_is_switched_and_a_program_keeps_its_own_page(self):
        self.start_transfers()
        self.until(lambda: self.model("audit.v1")["lag_events"] == 0)
        self.service.stop()
        self.start_transfers("--upgraded")
        self.until(lambda: self.model("audit.v2")["lag_events"] == 0)
        self.open("console#/models")
        self.act("Switch to it")
        self.until(lambda: self.model("audit.v2")["served"])
        self.press("Closing", "nav")
        self.browser.wait_for("frames[0].document.styleSheets.length")
        self.browser.evaluate("frames[0].document.querySelector('button').click()")
        self.press("Confirm", "dialog")
        self.browser.wait_for("frames[0].document.body?.innerText === 'The day is closed.'")

    def test_a_backup_is_shown_without_actions(self):
        self.start_accounts()
        self.stick_saga()
        self.until(lambda: self.model("todo.provisioning")["lag_events"] == 0)
        subprocess.run([TOOL, "backup", self.url[7:-1], self.folder / "backups"], check=True, capture_output=True)
        self.start_stored(self.folder / "backups")
        self.open("#/processes?name=provisioning")
        self.see("read-only", "the undo of 'card' was refused")
        self.assertFalse(self.browser.evaluate("!!document.querySelector('[data-question]')"))
        self.assertEqual(self.visit_every_view(), ["Overview", "Map", "Streams", "Causes", "Processes", "Read models"])
