"""References without constraints, and trees."""

import json
import re

from tests.system.consolidation.apply.case import CLIENTS, ApplyCase

OWN_CLIENTS = "INSERT INTO client (ref) VALUES ('x'), ('y'), ('z')"
TREES = """
CREATE TABLE category (id serial PRIMARY KEY, path text UNIQUE, numchild int, name text);
CREATE TABLE wagtailcore_page (id serial PRIMARY KEY, path text UNIQUE, numchild int);
CREATE TABLE forum (id serial PRIMARY KEY, tree_id int, lft int, rght int);
"""


class ReferencesTest(ApplyCase):
    def test_a_reference_outlives_its_parent_and_follows_a_decision(self):
        self.create(CLIENTS + "CREATE TABLE audit (note text, client_id int, PRIMARY KEY (note, client_id))",
                    "--references=audit.client_id=client")
        self.merged(OWN_CLIENTS)
        clients = self.change("INSERT INTO client VALUES (2, 'x'), (3, 'leaves')")
        self.apply("INSERT INTO audit VALUES ('nobody', 0), ('left', 1), ('same', 2), ('leaves', 3), ('far', 1e9)")
        notes = "SELECT note, ref, client_id = 0 FROM audit LEFT JOIN client ON id = client_id ORDER BY 1"
        self.assertEqual(self.merged("SELECT ref FROM audit JOIN client ON id = client_id"), [])
        self.deliver(clients, collision=1)
        self.service.run("resolve", "eu", "client", "2", "--same_as=1")
        self.until(lambda: self.merged(notes) == self.source(notes))
        self.apply("DELETE FROM client WHERE id = 3")
        self.check(notes)
        self.apply("DELETE FROM audit")
        self.check("SELECT count(*), nextval('client_id_seq') < 20 FROM daybook_tables.provisional", ["0|t"])

    def test_rows_merge_after_their_parents_have_merged(self):
        self.create(CLIENTS + """CREATE TABLE tag (client_id int, name text, PRIMARY KEY (client_id, name));
                                 CREATE TABLE badge (id serial PRIMARY KEY, client_id int UNIQUE)""",
                    "--references=tag.client_id=client,badge.client_id=client", "--merge_equal=client,tag,badge")
        children = "INSERT INTO tag VALUES (1, 'a'); INSERT INTO badge (client_id) VALUES (1)"
        self.merged(f"{OWN_CLIENTS}; {children}")
        self.apply(children)
        self.apply("INSERT INTO client (ref) VALUES ('x')")
        self.check("TABLE tag; TABLE badge")

    def test_loose_references_are_right_in_any_order(self):
        self.create("CREATE TABLE node (id serial PRIMARY KEY, name text UNIQUE, node_ids text)",
                    "--references=node.node_ids=node")
        self.merged("INSERT INTO node (name) SELECT NULL FROM generate_series(1, 30)")
        for _ in range(30 if self.given.long else 3):
            steps = []
            for key in self.random.sample(range(1, 30), 12):
                others = ",".join(map(str, self.random.sample(range(1, 30), 3)))
                steps.append(f"DELETE FROM node WHERE id = {key}")
                if self.random.random() < 0.7:
                    steps.append(f"INSERT INTO node VALUES ({key}, 'n{key}', '{others}')")
            self.apply(";".join(steps))
            self.check("""SELECT a.name, b.name FROM node a
                          JOIN node b ON b.id::text = ANY (string_to_array(a.node_ids, ',')) ORDER BY 1, 2""")

    def test_types_name_the_table_whatever_their_ids(self):
        self.create("""
            CREATE TABLE django_content_type (id serial PRIMARY KEY, app_label text, model text UNIQUE);
            CREATE TABLE shop_order (id serial PRIMARY KEY); CREATE TABLE line_items (id serial PRIMARY KEY);
            CREATE TABLE shop_gift (order_ptr_id int PRIMARY KEY REFERENCES shop_order);
            CREATE TABLE star (id serial PRIMARY KEY, what int REFERENCES django_content_type, which text);
            CREATE TABLE note (id serial PRIMARY KEY, about_type text, about_id bigint)""")
        self.merged("""INSERT INTO django_content_type (app_label, model) VALUES ('shop', 'gift'), ('shop', 'order');
                       SELECT setval('shop_order_id_seq', 10), setval('line_items_id_seq', 20)""")
        rows = self.change("""
            INSERT INTO django_content_type VALUES (1, 'shop', 'order'), (2, 'shop', 'gift'), (3, 'shop', 'proxy');
            INSERT INTO shop_order VALUES (1), (2); INSERT INTO shop_gift VALUES (2); INSERT INTO line_items VALUES (1);
            INSERT INTO star VALUES (1, 1, '1'), (2, 2, '2'); INSERT INTO note VALUES (1, 'LineItem', 1)""")
        self.plan()
        self.assertRegex(self.refused_start(), "open questions.*note.about_id=@about_type.*star.which=@what")
        self.accept_proposals()
        self.random.shuffle(rows)
        self.deliver([row for row in rows if row[0] in ("star", "note")], parent=2)
        self.deliver(rows + self.change("INSERT INTO star VALUES (3, 3, '1')"), rejected=1)
        self.assertIn("--types=shop.proxy=TABLE", self.service.run("collisions"))
        self.accept_proposals("--types=shop.proxy=shop_order")
        self.deliver([])
        self.check("""SELECT model, dense_rank() OVER (ORDER BY o.id),
                        (SELECT count(*) FROM note, line_items i WHERE i.id = about_id)
                      FROM star JOIN django_content_type t ON t.id = what
                      JOIN shop_order o ON o.id::text = which ORDER BY 1""")
        self.merged("UPDATE note SET about_id = 1")
        self.assertIn('in "about_id"', self.verify().stdout)
        self.accept_proposals("--types=shop.proxy=line_items")
        self.assertIn("references have changed", self.refused_start())

    def test_keys_within_values_are_translated_and_nothing_else_changes(self):
        self.create(CLIENTS + """CREATE TABLE memo (id serial PRIMARY KEY, client_ids int[], ancestry text, data json,
                                                    clients jsonb, body text, yaml text)""")
        self.merged("SELECT setval('client_id_seq', 8), setval('memo_id_seq', 8)")
        values = {"client_ids": "[0:2]={<1>,NULL,<2>}", "ancestry": "/00<1>/", "clients": '{"<1>": "a", "<2>": "b"}',
                  "data": r'{ "count":1, "x":1.10e2, "a\"]": [{"client": {"id":"<2>"}}], "job":"gid://a/Client/<1>", '
                          r'"text": "[{\"type\":\"client\",\"value\":<1>}, {\"type\":\"size\",\"value\":1}]"}',
                  "body": '<p id="1">1</p><a id="<2>" linktype="client">2</a>',
                  "yaml": "---\nsize: 1\nold:\n  :client_id: <1>\nclient_ids:\n- <2>\n- -1"}
        old, new = ({name: value.replace("<1>", one).replace("<2>", two) for name, value in values.items()}
                    for one, two in (("1", "2"), ("9", "10")))
        texts = ", ".join(f"'{value}'" for value in old.values())
        rows = self.change("INSERT INTO client (ref) VALUES ('a'), ('b');"
                           f"INSERT INTO memo ({', '.join(old)}) VALUES ({texts})")
        rows[-1][2].update(old)
        self.accept_proposals()
        self.deliver(rows)
        self.check(f"SELECT {', '.join(new)} FROM memo", "|".join(new.values()).splitlines())
        self.apply("""INSERT INTO memo (ancestry) VALUES ('memo 1')""", rejected=1)
        self.source("""INSERT INTO memo (data) VALUES ('{"account_id": 1}')""")
        self.assertIn("undecided: public.memo.data/account_id", self.verify().stdout)

    def test_trees_move_whole(self):
        self.create(TREES + "CREATE UNIQUE INDEX ON category (name)")
        self.accept_proposals("--unique=forum.tree_id=none")
        trees = """INSERT INTO wagtailcore_page (path, numchild) VALUES ('0001', 1), ('00010001', 0);
                   INSERT INTO forum (tree_id, lft, rght) VALUES (1, 1, 4), (1, 2, 3);"""
        self.merged(trees + "INSERT INTO category (path, name) VALUES ('000Z', 'own')")
        self.apply("INSERT INTO category (path) VALUES ('00020001'), ('0002')")
        self.apply(trees + "INSERT INTO category (path, name) VALUES ('0001', 'own')", collision=2)
        self.assertIn("out of its tree", self.refusal("resolve", "eu", "category", "3", "--same_as=1"))
        self.assertIn("descendants", self.refusal("resolve", "eu", "wagtailcore_page", "1", "--set=path=0002"))
        self.service.run("resolve", "eu", "category", "3", "--set=name=other")
        self.service.run("resolve", "eu", "wagtailcore_page", "1", "--same_as=1")
        self.check("""SELECT path FROM category ORDER BY 1; SELECT path, numchild FROM wagtailcore_page ORDER BY 1;
                      SELECT array_agg(tree_id ORDER BY id) FROM forum""",
                   ["000Z", "0010", "0011", "00110001", "0001|2", "00010001|0", "00010002|0", "{1,1,2,2}"])
        self.merged("INSERT INTO forum (tree_id, lft, rght) VALUES (2, 1, 2)")
        self.assertIn("must rebuild: 1", self.verify().stdout)

    def test_an_earlier_plan_starts_and_fails_verify_until_it_is_replaced(self):
        self.create(TREES + "CREATE TABLE post (id serial PRIMARY KEY, forum_id int, tax_id int)")
        plan = json.loads(self.service.plan.read_text()) | {"version": 2, "open_questions": []}
        self.service.plan.write_text(json.dumps(plan))
        self.merged("INSERT INTO forum VALUES (DEFAULT, 1, 1, 2)")
        self.apply("INSERT INTO forum VALUES (1, 1, 1, 2); INSERT INTO post VALUES (1, 1, 1)")
        self.assertRegex(self.service.said(), "not checked for undeclared.*post.forum_id")
        verified = self.verify()
        self.assertEqual(verified.returncode, 1)
        self.assertRegex(verified.stdout, "undecided: public.post.forum_id.*\nnot verified: public.post.tax_id")
        self.accept_proposals("--references=post.tax_id=none", "--unique=forum.*=none")
        self.service.settings["reapply"] = re.findall(r"--reapply=(\w+)", self.refused_start())[-1]
        self.deliver([])
        self.check("SELECT tree_id, tax_id FROM post JOIN forum f ON f.id = forum_id", ["2|1"])
