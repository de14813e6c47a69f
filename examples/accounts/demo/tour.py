"""The steps of the demo. Each one prints what it did, and fails if the result is not the expected one."""

import collections
from collections.abc import Callable

from examples.accounts.demo.client import Client, Json
from examples.accounts.demo.deployment import TIMEOUT_S, Deployment
from examples.accounts.demo.partner import Faults
from stack.base import Problem, wait_until

PROVISIONED = ["/validations", "/ledgers/open", "/cards/issue"]


def expect(condition: Callable[[], object], what: str) -> None:
    if not wait_until(condition, TIMEOUT_S):
        raise Problem(f"This is not true after {TIMEOUT_S} s: {what}.", "See the service's log.")


def show(label: str, account: Json, status: str) -> Json:
    details = [account.get(field) for field in ("status", "email", "card_id", "reason")]
    print(f"  {label:34}{'  '.join(filter(None, details))}")
    if account["status"] != status:
        raise Problem(f"The account should have {status}.", "See the service's log.")
    return account


def show_refusal(label: str, response: tuple[int, Json], status: int) -> None:
    print(f"  {label:34}{response[0]}  {response[1].get('detail')}")
    if response[0] != status:
        raise Problem(f"The status should be {status}, but the response is {response}.", "See the service's log.")


class Tour:
    def __init__(self, deployment: Deployment) -> None:
        self.deployment = deployment
        self.partner = deployment.partner
        addresses = [instance.http for instance in deployment.instances]
        self.acme = Client(addresses, "acme-portal", "acme")
        self.other = Client(addresses, "other-portal", "other")
        self.support = Client(addresses, "support-desk", "*", roles="support")

    def run(self) -> None:
        account = self.validate()
        self.enable_despite_a_crash(account)
        self.disable(account)
        self.compensate()
        self.compare()
        if self.deployment.postgres:
            self.report()

    def create(self, holder: str, email: str) -> Json:
        account = self.acme.call("POST", "/accounts", {"client_id": "acme", "holder": holder, "email": email})
        return self.acme.wait_while(account, status="STATUS_CREATED")

    def show_partner(self, account: Json, effects: list[str]) -> None:
        expect(lambda: self.partner.records()[account["id"]].effects == effects, f"the partner executed {effects}")
        print(f"  {'the partner executed':34}{'  '.join(effects)}")

    def validate(self) -> Json:
        print("\nA client creates accounts, and the partner validates them.")
        account = show("POST /accounts", self.create("Acme Ltd", "pay@acme.example"), "STATUS_VALIDATED")
        show("with a blocked holder", self.create("Blocked Ltd", "blocked@acme.example"), "STATUS_REJECTED")
        duplicate = {"client_id": "acme", "holder": "Acme Ltd", "email": " Pay@ACME.example "}
        show_refusal("with the same address", self.acme.send("POST", "/accounts", duplicate), 409)
        show_refusal("another client reads it", self.other.send("GET", f"/accounts/{account['id']}"), 403)
        changed = self.acme.call_grpc(self.deployment.instances[0].grpc, self.deployment.schemas, "UpdateEmail",
                                      id=account["id"], email="billing@acme.example")
        show("gRPC Accounts/UpdateEmail", changed, "STATUS_VALIDATED")
        return account

    def enable_despite_a_crash(self, account: Json) -> None:
        print("\nEnabling starts a saga. The bank issues a card but responds too late, and the service is killed.")
        self.partner.faults = Faults(slow=1, only="/cards/issue")
        account = self.support.call("POST", f"/accounts/{account['id']}:enable")
        show("POST /accounts/{id}:enable", account, "STATUS_ENABLED")
        expect(lambda: self.partner.counts["slow"], "the bank is asked for a card")
        instance = self.deployment.instances[0]
        instance.kill()
        self.partner.faults = Faults()
        instance.start()
        instance.wait_ready()
        show("after kill -9 and a restart", self.acme.wait_while(account, card_id=""), "STATUS_ENABLED")
        self.show_partner(account, PROVISIONED)

    def disable(self, account: Json) -> None:
        print("\nDisabling undoes the steps in reverse order.")
        disabled = self.acme.call("POST", f"/accounts/{account['id']}:disable", {"reason": "The card is lost."})
        show("POST /accounts/{id}:disable", disabled, "STATUS_DISABLED")
        self.show_partner(account, [*PROVISIONED, "/cards/cancel", "/ledgers/close"])
        show_refusal("the client enables it again", self.acme.send("POST", f"/accounts/{account['id']}:enable"), 403)
        print("\nSupport reads the account's history.")
        for item in self.support.call("GET", f"/accounts/{account['id']}/history")["items"]:
            print(f"  {item['type']:34}by {item['caller']}")

    def compensate(self) -> None:
        print("\nThe bank refuses another account's card, so the saga compensates and disables the account.")
        account = self.create("Acme Trading Ltd", "trading@acme.example")
        self.partner.faults = Faults(refusing=1, only="/cards/issue")
        account = self.support.call("POST", f"/accounts/{account['id']}:enable")
        show("after :enable", self.acme.wait_while(account, status="STATUS_ENABLED"), "STATUS_DISABLED")
        self.show_partner(account, ["/validations", "/ledgers/open", "/ledgers/close"])
        self.partner.faults = Faults()
        deactivated = self.acme.call("POST", f"/accounts/{account['id']}:deactivate")
        show("POST /accounts/{id}:deactivate", deactivated, "STATUS_DEACTIVATED")

    def report(self) -> None:
        print("\nThe service also keeps tables in PostgreSQL, and GET /reports/acme queries them.")
        counts = collections.Counter(account["status"] for account in self.acme.accounts().values())
        statuses = [{"status": status, "accounts": count} for status, count in sorted(counts.items())]
        expect(lambda: self.acme.call("GET", "/reports/acme")["statuses"] == statuses, "the report has every account")
        for status, count in sorted(counts.items()):
            print(f"  {status:34}{count}")
        days = self.acme.call("GET", "/reports/acme")["days"]
        if [day["cards"] for day in days] != [1]:
            raise Problem(f"The report should have one card, but has {days}.", "See the service's log.")
        print(f"  cards issued on {days[0]['day']:18}{days[0]['cards']}")
        show_refusal("another client reads it", self.other.send("GET", "/reports/acme"), 403)

    def compare(self) -> None:
        legacies = self.deployment.legacies
        expect(lambda: all(one.rows() == self.support.accounts() for one in legacies), "the copies equal the service")
        for legacy in legacies:
            print(f"\nThe legacy application that follows by {legacy.source} has the same rows in SQLite.")
            for row in legacy.rows().values():
                show(row["holder"], row, row["status"])
