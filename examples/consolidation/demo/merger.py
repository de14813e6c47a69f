"""The steps of the demo. The system test adds kills to them."""

import concurrent.futures
import contextlib
import pathlib
import re

from stack.base import Problem, say, wait_until
from stack.bos import Bos
from stack.tables import Connectors, Tables, servers, uri

# Follows every foreign key, and shows no key.
BENEFICIARIES = """
SELECT jsonb_build_array(
  c.name, c.created, to_jsonb(b) - '{id,client_id,address_id}'::text[], to_jsonb(home) - 'id',
  to_jsonb(r) - 'beneficiary_id',
  ARRAY(SELECT alias FROM beneficiaries_alias WHERE beneficiary_id = b.id ORDER BY 1),
  ARRAY(SELECT email FROM beneficiaries_email WHERE beneficiary_id = b.id ORDER BY 1),
  ARRAY(SELECT jsonb_build_array(to_jsonb(a) - '{id,beneficiary_id,bank_id}'::text[], bank.name, seat.city)
        FROM core_bankaccount a JOIN core_bank bank ON bank.id = bank_id
        LEFT JOIN core_address seat ON seat.id = bank.address_id WHERE beneficiary_id = b.id ORDER BY 1))
FROM beneficiaries_beneficiary b JOIN clients_client c ON c.id = client_id
LEFT JOIN core_address home ON home.id = address_id LEFT JOIN beneficiaries_regulatory r ON r.beneficiary_id = b.id
"""

# These hold digits in some rows, so `plan` and `verify` ask whether they are keys.
NOT_REFERENCES = ("core_address.floor", "core_bankaccount.account_number", "core_bankaccount.bank_identifier",
                  "core_bankaccount.correspondent_account", "core_bank.name")
# BOS declares all its unique values as constraints. Without a decision, `verify` also reports a value or flag that
# happens to be unique in each source, such as a rarely used apartment number, or a single deleted beneficiary.
MAY_REPEAT = """
SELECT table_name || '.' || column_name FROM information_schema.columns
WHERE table_name ~ '^(clients|core|beneficiaries)_' AND column_name !~ '(^|_)id$|^client_ref$'
"""


class Merger:
    """Starts everything except `tables`."""

    def __init__(self, folder: pathlib.Path, running: contextlib.ExitStack, tables: Tables, seed: int = 1) -> None:
        say("Starting PostgreSQL and Kafka. The BOS databases uk and eu get different data under the same keys.")
        self.tables, self.seed = tables, seed
        broker, self.postgres = running.enter_context(servers(folder))
        *self.sources, self.merged = all_bos = [Bos(folder / n, self.postgres, n) for n in ("uk", "eu", "merged")]
        self.uris = {bos.instance: uri(self.postgres, bos.database) for bos in all_bos}
        self.merged.prepare()
        for number, bos in enumerate(self.sources):
            self.postgres.sql(f"CREATE DATABASE {bos.database} TEMPLATE {self.merged.database}")
            bos.seed(clients=4, beneficiaries=200, seed=seed + number)
        say("Reading the plan from uk, and starting a Debezium connector for each source.")
        may_repeat = self.postgres.sql(MAY_REPEAT, self.sources[0].database).split()
        tables.write_plan(self.uris["uk"], "--tables=clients_*,core_*,beneficiaries_*",
                          "--references=" + ",".join(f"{column}=none" for column in NOT_REFERENCES),
                          "--unique=" + ",".join(f"{column}=none" for column in may_repeat))
        self.connect = Connectors(broker, self.postgres, tables, {bos.instance: bos.database for bos in self.sources})
        running.callback(self.connect.remove)
        running.callback(tables.remove)
        self.connect.start()
        tables.settings |= {"into": self.uris["merged"], "kafka_connect": self.connect.url}
        self.verify = ["verify", f"--from=uk={self.uris['uk']},eu={self.uris['eu']}"]

    def change(self, count: int, rate: int = 0) -> None:
        say(f"Each source executes {count} transactions while it is being merged.")
        self.seed += 2
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda n: self.sources[n].change(count, rate, self.seed + n), range(2)))

    def _resolve(self) -> bool:
        listed = self.tables.run("collisions")
        for line, source, key in re.findall(r"^((\w+) public.clients_client (\d+) collides.*)", listed, re.MULTILINE):
            decision = ["resolve", source, "clients_client", key, f"--set=client_ref={source.upper()}-{key}"]
            done = self.tables.attempt(*decision)  # a change in flight may end the collision first
            print(f"{line}\n$ daybook-tables {' '.join(decision)}\n{done.stdout}{done.stderr}", flush=True)
        return self.tables.attempt(*self.verify).returncode == 0

    def resolve_and_verify(self) -> None:
        say("Both sources have issued the same client references. Each client that collides gets a new one.")
        wait_until(self._resolve, 120, step=0.5)
        print(f"$ daybook-tables verify\n{self.tables.run(*self.verify)}", flush=True)

    def beneficiaries(self, *instances: Bos) -> list[str]:
        return sorted(row for bos in instances
                      for row in self.postgres.sql(BENEFICIARIES, bos.database).split("\n")[:-1])

    def compare(self) -> None:
        merged = self.beneficiaries(self.merged)
        if not merged or merged != self.beneficiaries(*self.sources):
            raise Problem("The destination's beneficiaries differ from those of the sources.")
        say(f"A join over all eight tables gives the same {len(merged)} beneficiaries as in the two sources.")
