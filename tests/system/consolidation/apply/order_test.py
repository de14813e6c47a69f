"""Changes arrive in any order, and the destination ends with the source's rows."""

import collections
import pathlib
import re

from tests.system.consolidation.apply.case import ACCOUNTS, CLIENTS, ApplyCase

SHAPES = pathlib.Path(__file__).with_name("shapes.sql").read_text("utf-8")
# Statements and their weights. # is a new number, @ a new tag, and <table> a random row.
STEPS = {
    "INSERT INTO country VALUES ('c#', @)": 2,
    "INSERT INTO team (tag, code) VALUES (@, (SELECT code FROM <country>))": 4,
    "INSERT INTO person (tag, badge, team_id, boss_id) SELECT @, #, id, (SELECT id FROM <person>) FROM <team>": 10,
    "INSERT INTO profile SELECT id, @ FROM <person> ON CONFLICT DO NOTHING": 6,
    'INSERT INTO "Order" SELECT person_id, # % 3, @ FROM <profile> ON CONFLICT DO NOTHING': 6,
    'INSERT INTO note SELECT md5(@)::uuid, @, (SELECT tag FROM <team>), "line no", person_id FROM <"Order">': 6,
    "UPDATE country SET code = 'c#' WHERE code = (SELECT code FROM <country>)": 1,
    "UPDATE team SET lead_id = (SELECT id FROM <person>) WHERE id = (SELECT id FROM <team>)": 4,
    "UPDATE person SET boss_id = (SELECT id FROM <person>), tag = @ WHERE id = (SELECT id FROM <person>)": 4,
    "UPDATE person SET team_id = (SELECT id FROM <team>) WHERE id = (SELECT id FROM <person>)": 4,
    """UPDATE person SET badge = (SELECT min(b) FROM generate_series(1, abs(#)) b WHERE b NOT IN
       (SELECT badge FROM person)) WHERE # > 0 AND id = (SELECT id FROM <person>)""": 6,
    "DELETE FROM team WHERE id = (SELECT id FROM <team>)": 1,
    "DELETE FROM person WHERE id = (SELECT id FROM <person>)": 2,
    "DELETE FROM profile WHERE person_id = (SELECT person_id FROM <profile>)": 1,
}


class OrderTest(ApplyCase):
    def workload(self, numbers):
        steps = [f"SET seed = {self.random.random()}"]
        for number in numbers:
            step = self.random.choices(list(STEPS), list(STEPS.values()))[0]
            step = re.sub(r"<(\S+)>", r"(SELECT * FROM \1 ORDER BY random() LIMIT 1) r", step)
            steps.append(step.replace("@", """'# "é\\,{''}'""").replace("#", str(number)))
        return ";".join(steps)

    def shuffled(self, changes):
        """Only the changes of one row keep their order."""
        rows = collections.defaultdict(collections.deque)
        for change in changes:
            rows[str(change[:2])].append(change)
        return [rows[str(change[:2])].popleft() for change in self.random.sample(changes, len(changes))]

    def test_random_orders_with_kills_give_the_same_joins(self):
        self.create(SHAPES)
        facts = "SELECT * FROM facts WHERE tag {} '-%' ORDER BY 1, 2"
        self.merged(self.workload(range(-200, 0)))
        own = self.merged(facts.format("LIKE"))
        for first in range(1, 12_000 if self.given.long else 1200, 600):
            changes = self.shuffled(self.change(self.workload(range(first, first + 600))))
            cuts = sorted(self.random.sample(range(1, len(changes)), 4))
            for start, end in zip([0, *cuts], [*cuts, None], strict=True):
                self.launch(changes[start:end])
                self.service.wait()
                if self.random.random() < 0.6:
                    self.until(lambda: self.status()["lag_events"] == 0)
            self.settle()
            self.check(facts.format("NOT LIKE"))
        self.check(facts.format("LIKE"), own)

    def test_a_cascade_never_deletes_a_child_that_moves_later(self):
        self.create(CLIENTS)
        self.apply("INSERT INTO client (ref) VALUES ('a'), ('b'); INSERT INTO account VALUES (1, 'x', 1)")
        move = self.change("UPDATE account SET client_id = 2")
        self.apply("DELETE FROM client WHERE id = 1", referenced=1)
        self.assertEqual(self.merged(ACCOUNTS), ["x|a"])
        self.deliver(move)
        self.check(ACCOUNTS, ["x|b"])

    def test_a_cycle_of_not_null_references_is_inserted_and_deleted_whole(self):
        self.create("""CREATE TABLE shop (id serial PRIMARY KEY, name text, owner_id int NOT NULL);
                       CREATE TABLE owner (id serial PRIMARY KEY, name text UNIQUE,
                                           shop_id int NOT NULL REFERENCES shop);
                       ALTER TABLE shop ADD FOREIGN KEY (owner_id) REFERENCES owner""", "--unique=*=none")
        pair = "WITH s AS (INSERT INTO shop VALUES (DEFAULT, '{}', 1)) INSERT INTO owner VALUES (DEFAULT, 'o', 1)"
        joined = "SELECT s.name, o.name FROM shop s JOIN owner o ON o.id = owner_id AND s.id = shop_id ORDER BY 1"
        self.merged(pair.format("own"))
        first, second = self.shuffled(self.change(pair.format("eu")))
        self.deliver([first], parent=1)
        self.deliver([second], parent=1, collision=1)
        self.service.run("resolve", "eu", "owner", "1", "--set=name=p")
        self.check(joined, ["eu|p", "own|o"])
        first, second = self.change("WITH s AS (DELETE FROM shop) DELETE FROM owner")
        self.deliver([first], referenced=1)
        self.deliver([second])
        self.check(joined, ["own|o"])

    def test_a_chain_and_a_ring_can_exceed_a_batch(self):
        self.create("""CREATE TABLE chain (id serial PRIMARY KEY, n int, next int NOT NULL REFERENCES chain);
                       CREATE TABLE ring (id serial PRIMARY KEY, n int, next int REFERENCES ring);
                       CREATE INDEX ON chain (next); CREATE INDEX ON ring (next)""")
        size = 30_000 if self.given.long else 4500
        self.apply(f"""INSERT INTO chain SELECT n + 7, n, least(n + 1, {size}) + 7 FROM generate_series(1, {size}) n;
                       INSERT INTO ring SELECT n + 7, n, n % {size} + 8 FROM generate_series(1, {size}) n""")
        links = ";".join(f"SELECT count(*) FROM {table} a JOIN {table} b ON b.id = a.next AND b.n = a.n + 1"
                         for table in ("chain", "ring"))
        self.check(links, [str(size - 1)] * 2)
        self.deliver(self.change("DELETE FROM chain; DELETE FROM ring")[::-1])
        self.check("TABLE chain; TABLE ring", [])

    def test_rows_exchange_and_inherit_unique_values(self):
        self.create(CLIENTS)
        self.apply("""INSERT INTO client (ref) VALUES ('a'), ('b'), ('c');
                      INSERT INTO account SELECT id, ref, id FROM client""")
        changes = self.change("""UPDATE client SET ref = '' WHERE id = 1; UPDATE client SET ref = 'a' WHERE id = 2;
                                 UPDATE client SET ref = 'b' WHERE id = 1; UPDATE client SET id = 9 WHERE id = 3;
                                 UPDATE account SET client_id = 9 WHERE id = 3""")
        self.deliver(changes[1:])
        self.check(ACCOUNTS, ["a|b", "b|a", "c|c"])

    def test_a_tenant_is_translated_in_every_key_that_contains_it(self):
        self.create("""
            CREATE TABLE tenant (id serial PRIMARY KEY);
            CREATE TABLE folder (tenant int REFERENCES tenant, id serial, name text, up int, PRIMARY KEY (tenant, id),
                                 FOREIGN KEY (tenant, up) REFERENCES folder);
            CREATE TABLE file (id serial, version int, tenant int, folder int, payer int, PRIMARY KEY (id, version),
                               FOREIGN KEY (tenant, folder) REFERENCES folder)""", "--references=file.payer=tenant")
        self.merged("SELECT setval('tenant_id_seq', 10), setval('folder_id_seq', 20), setval('file_id_seq', 30)")
        changes = self.change("""INSERT INTO tenant VALUES (5);
                                 INSERT INTO folder VALUES (5, 7, 'a', 8), (5, 8, 'b', 7);
                                 INSERT INTO file VALUES (4, 1, 5, NULL, 5), (4, 2, 5, 8, NULL)""")
        self.deliver(changes[1:], parent=4)
        self.deliver(changes[:1])
        self.check("""SELECT f.id, version, f.tenant, payer, up.name FROM file f LEFT JOIN folder d ON d.id = f.folder
                      LEFT JOIN folder up ON up.id = d.up ORDER BY 2""", ["34|1|15|15|", "34|2|15||a"])
