"""The rules for keys: their order, their sequences, equal rows, and case."""

from tests.system.consolidation.apply.case import ACCOUNTS, CLIENTS, ApplyCase

ITEMS = "SELECT n FROM item WHERE n IS NOT NULL ORDER BY id"


class KeysTest(ApplyCase):
    def test_keys_keep_their_order_in_any_order_of_arrival(self):
        own = "INSERT INTO item VALUES (nextval('ids'))"
        for default, options, flags, write in (
                ("DEFAULT nextval('ids')", "CACHE 7", (), own),
                ("", "INCREMENT 50", ("--sequences=item=ids",), own),
                ("", "", ("--keys=item=renumber",), "INSERT INTO item VALUES (5) ON CONFLICT DO NOTHING")):
            self.create(f"CREATE SEQUENCE ids {options}; CREATE TABLE item (id int PRIMARY KEY {default}, n int)")
            lowest = self.change("INSERT INTO item VALUES (-3, -3)")
            self.plan(*flags)
            rows = self.change("INSERT INTO item SELECT n * n * n, n FROM generate_series(0, 99) n")
            for part in (rows[5:20], rows[90:] + rows[:5], rows[20:90] + lowest):
                self.merged(write)
                self.deliver(self.random.sample(part, len(part)))
            self.check(ITEMS)
            self.assertNotIn("reordered", self.verify().stdout)
            self.service.stop()

    def test_a_taken_key_is_replaced_and_verify_names_the_lost_order(self):
        self.create("CREATE TABLE item (id serial PRIMARY KEY, n int)")
        self.apply("INSERT INTO item VALUES (2, 2)")
        self.merged("INSERT INTO item VALUES (1)")
        self.apply("INSERT INTO item VALUES (1, 1)")
        self.check(ITEMS, ["2", "1"])
        self.assertIn("reordered: eu public.item", self.verify().stdout)

    def test_an_outlier_does_not_exhaust_the_sequence(self):
        self.create("CREATE TABLE item (id serial PRIMARY KEY, n int)")
        self.apply("INSERT INTO item VALUES (1, 1), (2147483647, 3), (2, 2)", rejected=1)
        self.assertIn("--keys=public.item=compact", self.service.run("collisions"))
        self.plan("--keys=item=compact")
        self.deliver([])
        self.check("TABLE item ORDER BY 1", ["1|1", "2|2", "3|3"])

    def test_format_1_numbers_rows_on_arrival_until_the_plan_renumbers(self):
        self.create("CREATE TABLE item (id serial PRIMARY KEY, n int)")
        self.deliver([])
        self.merged("DROP TABLE daybook_tables.ranges; UPDATE daybook_tables.checkpoint SET format = 1")
        self.apply("INSERT INTO item VALUES (10, 10)")
        self.plan("--keys=item=renumber")
        self.apply("INSERT INTO item VALUES (20, 20); UPDATE item SET n = n + 1")
        self.check("TABLE item ORDER BY 1", ["1|11", "21|21"])

    def test_one_rule_ends_all_collisions_of_a_table(self):
        self.create(CLIENTS.replace("serial", "int", 1) + "CREATE TABLE line (id int, n int, PRIMARY KEY (id, n))")
        self.merged("INSERT INTO client VALUES (1, 'x'), (2, 'y')")
        self.apply("INSERT INTO client VALUES (1, 'a'), (2, 'b'); INSERT INTO account VALUES (1, 'of b', 2)",
                   collision=2, parent=1)
        self.plan("--keys=line.id=renumber")
        self.assertIn("its numbering cannot change", self.refused_start())
        self.plan("--keys=*=renumber")
        self.deliver([])
        self.check(ACCOUNTS)

    def test_equal_rows_merge_and_must_stay_equal(self):
        self.create(CLIENTS, "--merge_equal=client")
        self.merged("INSERT INTO client (ref, name) VALUES ('a', 'same'), ('b', 'ours')")
        self.apply("""INSERT INTO client VALUES (7, 'a', 'same'), (8, 'b', 'theirs');
                      INSERT INTO account VALUES (1, 'x', 7)""", collision=1)
        self.apply("UPDATE client SET name = 'ours' WHERE id = 8")
        self.check(ACCOUNTS)
        self.apply("UPDATE client SET name = 'changed' WHERE id = 7", collision=1)
        self.assertIn('altered: eu public.client 7, which is public.client 1, in "name"', self.verify().stdout)
        self.service.run("resolve", "eu", "client", "7", "--same_as=1")
        self.settle()
        self.check("TABLE client ORDER BY 1", ["1|a|same", "2|b|ours"])

    def test_serials_outside_the_key_are_followed_or_renumbered(self):
        self.create("""CREATE TABLE bill (id serial PRIMARY KEY, kept serial UNIQUE, fresh serial UNIQUE);
                       CREATE TABLE copy (id serial PRIMARY KEY, fresh int REFERENCES bill (fresh))""",
                    "--keys=bill.fresh=renumber")
        self.merged("INSERT INTO bill DEFAULT VALUES")
        self.apply("INSERT INTO bill VALUES (1, 2, 1); INSERT INTO copy VALUES (1, 1)")
        self.merged("INSERT INTO bill DEFAULT VALUES")
        self.check("SELECT kept, fresh, copy.id FROM bill LEFT JOIN copy USING (fresh) ORDER BY 1",
                   ["1|1|", "2|2|1", "3|3|"])

    def test_a_citext_reference_finds_its_parent_in_another_case(self):
        self.create("""CREATE EXTENSION citext; CREATE TABLE login (name citext PRIMARY KEY);
                       CREATE TABLE visit (id serial PRIMARY KEY, name citext NOT NULL REFERENCES login)""")
        self.merged("INSERT INTO login VALUES ('bob')")
        changes = self.change("""INSERT INTO login VALUES ('Ann'), ('Bob');
                                 INSERT INTO visit (name) VALUES ('ANN'), ('BOB')""")
        self.deliver(changes[2:], parent=2)
        self.deliver(changes[:2], collision=1, parent=1)
        self.service.run("resolve", "eu", "login", "Bob", "--set=name=Robert")
        self.settle()
        self.check("SELECT name FROM visit ORDER BY id", ["ANN", "Robert"])

    def test_an_equal_row_takes_over_when_the_written_one_is_deleted(self):
        self.create(CLIENTS + "ALTER TABLE client ADD n int GENERATED ALWAYS AS IDENTITY", "--merge_equal=client",
                    "--keys=client.n=renumber")
        self.apply("INSERT INTO client VALUES (1, 'a', 'same')")
        deletion = self.change("DELETE FROM client")
        self.apply("INSERT INTO client VALUES (2, 'a', 'same')")
        self.deliver(deletion, referenced=1)
        self.apply("UPDATE client SET name = 'changed'")
        self.check("TABLE client", ["1|a|changed|1"])
        self.apply("DELETE FROM client")
        self.check("TABLE client", [])

    def test_written_serials_survive_a_change_of_their_rule(self):
        self.create("CREATE TABLE bill (id serial PRIMARY KEY, number serial UNIQUE, note text)")
        self.merged("INSERT INTO bill (number) VALUES (2)")
        self.apply("INSERT INTO bill VALUES (1, 1, 'a'), (2, 2, 'b')", collision=1)
        self.plan("--keys=bill.number=renumber")
        self.apply("UPDATE bill SET note = upper(note)")
        numbers = "SELECT number FROM bill WHERE note IS NOT NULL ORDER BY note"
        self.check(numbers, ["1", "4"])
        self.apply("UPDATE bill SET number = 4 WHERE id = 2")
        self.check(numbers, ["1", "6"])
        self.plan()
        self.assertIn("--keys=public.bill.number=renumber", self.refused_start())

    def test_a_changed_identity_waits_until_it_can_be_written(self):
        self.create("CREATE TABLE item (id serial PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY)")
        self.apply("INSERT INTO item VALUES (1)")
        self.apply("UPDATE item SET n = DEFAULT", rejected=1)
        self.assertIn("SET GENERATED BY DEFAULT", self.service.run("collisions"))
        self.merged("ALTER TABLE item ALTER n SET GENERATED BY DEFAULT")
        self.deliver([])
        self.check(ITEMS, ["2"])

    def test_negative_keys_keep_their_order_in_a_shared_sequence(self):
        self.create("""CREATE TABLE other (id serial PRIMARY KEY);
                       CREATE TABLE item (id int PRIMARY KEY DEFAULT nextval('other_id_seq'), n int)""")
        items = self.change("INSERT INTO item VALUES (-9, 1), (1, 2)")
        self.plan()
        self.apply("INSERT INTO other VALUES (2)")
        self.deliver(items)
        self.check(ITEMS)

    def test_a_key_that_refers_back_to_itself_is_renumbered(self):
        for key in ("id, n", "id"):
            self.create(f"""CREATE TABLE item (id serial PRIMARY KEY, n int NOT NULL);
                            CREATE TABLE detail (id int REFERENCES item, n int, PRIMARY KEY ({key}));
                            ALTER TABLE item ADD FOREIGN KEY ({key}) REFERENCES detail INITIALLY DEFERRED""")
            insert = "WITH added AS (INSERT INTO item (n) VALUES ({}) RETURNING *) INSERT INTO detail TABLE added"
            self.merged(insert.format(7))
            for n, step in ((8, 1), (9, -1)):
                first, second = self.change(insert.format(n))[::step]
                self.deliver([first], parent=1)
                self.deliver([second])
            self.check("SELECT * FROM item NATURAL JOIN detail ORDER BY 1", ["1|7", "2|8", "3|9"])
            self.service.stop()
