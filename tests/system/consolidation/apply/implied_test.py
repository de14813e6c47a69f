"""Rules of the application that no constraint states."""

import json
import re

from tests.system.consolidation.apply.case import ApplyCase

SITES = "CREATE TABLE site (id serial PRIMARY KEY, domain text UNIQUE);"
WIKI = """CREATE TABLE wiki (id serial PRIMARY KEY, site_id int REFERENCES site, parent_id int REFERENCES wiki,
                             tree_id int, lft int, rght int, level int);"""


class ImpliedTest(ApplyCase):
    def fill(self, sql):
        """Gives the destination the same rows as the source."""
        self.merged(sql)
        self.apply(sql)

    def broken(self):
        verified = self.verify()
        found = re.findall(r"^duplicated: public\.(\S+?)(?: per (\S+))?:", verified.stdout, re.MULTILINE)
        self.assertEqual(verified.returncode, 1 if found else 0, verified.stdout + verified.stderr)
        return [" ".join(names).strip() for names in found]

    def test_a_second_root_fails_until_the_trees_are_joined(self):
        self.create(SITES + WIKI, "--trees=wiki.tree_id=numbers", "--merge_equal=site")
        self.fill("""INSERT INTO site (domain) VALUES ('a'), ('b');
                     INSERT INTO wiki (site_id, parent_id, tree_id, lft, rght, level)
                     VALUES (1, NULL, 1, 1, 4, 0), (1, 1, 1, 2, 3, 1), (2, NULL, 2, 1, 2, 0)""")
        self.assertEqual(self.broken(), ["wiki.tree_id site_id"])
        self.assertIn("--force", self.refusal("resolve", "eu", "wiki", "1", "--set=parent_id=1"))
        self.assertIn("nothing was changed", self.refusal("resolve", "eu", "wiki", "1", "--set=parent_id=9", "--force"))
        for root in ("1", "3"):
            self.service.run("resolve", "eu", "wiki", root, f"--set=parent_id={root}", "--force")
        self.assertIn("must rebuild", self.verify().stdout)
        self.merged("""UPDATE wiki SET (tree_id, lft, rght, level) = (t, l, r, d) FROM (
                         VALUES (1, 1, 1, 8, 0), (4, 1, 4, 7, 1), (5, 1, 5, 6, 2), (3, 2, 1, 4, 0), (6, 2, 2, 3, 1)
                       ) rebuilt (n, t, l, r, d) WHERE id = n""")
        self.assertEqual(self.broken(), [])

    def test_flags_roots_and_names_that_each_source_has_once(self):
        flags = ["--trees=menu.path=roots:4,page.path=branches:4", "--merge_equal=page"]
        self.create(SITES + """
            CREATE TABLE menu (id serial PRIMARY KEY, path text, site_id int REFERENCES site, is_home bool, shown bool);
            CREATE TABLE page (id serial PRIMARY KEY, path text UNIQUE, slug text, photo text);
            CREATE TABLE options (id serial PRIMARY KEY)""", *flags)
        self.fill("""INSERT INTO site VALUES (DEFAULT), (DEFAULT); INSERT INTO options DEFAULT VALUES;
                     INSERT INTO menu VALUES (DEFAULT, '0001', 1, true, true), (DEFAULT, '00010001', 1, false, true),
                                             (DEFAULT, '00010002', 1, false, true);
                     INSERT INTO page (path, slug, photo) VALUES ('0001', 'root', ''), ('00010001', 'home', 'a/b.png'),
                                                                 ('000100010001', 'home', 'a/b.png')""")
        self.assertCountEqual(self.broken(),
                              ["menu.path", "menu.is_home", "page.slug path", "page.photo", "options.id"])
        self.plan(*flags, "--unique=menu.path=per:site_id,menu.is_home=per:site_id,options.id=none")
        self.apply("UPDATE page SET photo = 'eu/b.png' WHERE id > 1")
        self.service.run("resolve", "eu", "page", "2", "--set=slug=eu", "--force")
        self.apply("UPDATE page SET photo = 'eu/c.png' WHERE id = 2")
        self.assertEqual(self.broken(), [])
        self.apply("UPDATE menu SET is_home = true")
        self.assertEqual(self.broken(), ["menu.is_home site_id"])

    def test_identifiers_in_another_case_or_with_any_name(self):
        self.create("""CREATE TABLE person (id serial PRIMARY KEY, email text UNIQUE, alias text, folio int,
                                            motto text, rare text, age int)""", "--references=person.folio=none")
        people = """INSERT INTO person (email, alias, folio, motto, rare, age)
                    SELECT {email}, {alias}, 500 + n, 'a b' || n, CASE WHEN n < 3 THEN 'r' || n END, n
                    FROM generate_series(1, 10) n"""
        self.merged(people.format(email="' Ann' || n || '@a.example'", alias="'X' || n"))
        self.apply(people.format(email="'ann' || n || '@a.example'", alias="'x' || n"))
        self.assertCountEqual(self.broken(), ["person.email", "person.alias", "person.folio"])

    def test_a_declared_scope_allows_other_cases_that_a_source_has(self):
        self.create("CREATE TABLE tag (id serial PRIMARY KEY, name text, lang text)", "--unique=tag.name=per:lang")
        self.merged("INSERT INTO tag (name, lang) VALUES ('US', 'en')")
        self.apply("INSERT INTO tag (name, lang) VALUES ('us', 'en'), ('a', 'en')")
        self.assertEqual(self.broken(), ["tag.name lang"])
        self.apply("INSERT INTO tag (name, lang) VALUES ('A', 'en')")
        self.assertEqual(self.broken(), [])

    def test_a_default_that_is_stored_as_text(self):
        self.create("CREATE TABLE theme (id serial PRIMARY KEY, status text, tone text)")
        self.fill("""INSERT INTO theme (status, tone)
                     VALUES ('Default', 'main'), ('other', 'main'), ('other', 'dark')""")
        self.assertEqual(self.broken(), ["theme.status"])
        self.apply("UPDATE theme SET status = 'other'")
        self.assertEqual(self.broken(), [])

    def test_a_scope_of_three_columns(self):
        self.create("""CREATE TABLE price (id serial PRIMARY KEY, kind text, country text, currency text, lang text,
                                           is_default bool)""")
        self.fill("""INSERT INTO price (kind, country, currency, lang, is_default) SELECT 'a', c, u, l, true
                     FROM unnest('{x,y}'::text[]) c, unnest('{x,y}'::text[]) u, unnest('{x,y}'::text[]) l""")
        self.assertEqual(self.broken(), ["price.is_default country+currency+lang"])

    def test_files_with_any_path_or_extension(self):
        files = {"a": "/var/media/a.png", "b": "plans/a.dwg", "c": r"C:\scans\a.pdf", "attachment": "README"}
        others = {"d": "https://cdn.example/a.png", "e": "cms/base.html", "f": "shop.models.Order", "g": "a.example"}
        cells = files | others
        self.create(f"CREATE TABLE item (id serial PRIMARY KEY, {' text, '.join(cells)} text)")
        row = "(DEFAULT, '" + "', '".join(cells.values()) + "')"
        self.fill(f"INSERT INTO item VALUES {row}, {row}")
        self.assertCountEqual(self.broken(), [f"item.{column}" for column in files])

    def test_files_in_other_columns_and_within_documents(self):
        self.create("""CREATE TABLE photo (id serial PRIMARY KEY, image text);
                       CREATE TABLE page (id serial PRIMARY KEY, data text, body text, remote text)""")
        self.merged("INSERT INTO photo (image) VALUES ('up/a.png'), ('up/a.png')")
        page = """(DEFAULT, '{"image": "up/%s.png"}', '<img src="/media/b.png">', '<img src="//cdn.example/c.png">')"""
        self.merged(f"INSERT INTO page VALUES {page % 'own'}, {page % 'own'}")
        self.apply(f"INSERT INTO page VALUES {page % 'a'}, {page % 'a'}")
        self.assertCountEqual(self.broken(), ["photo.image", "page.data", "page.body"])

    def test_a_decision_does_not_hide_a_later_change(self):
        self.create("CREATE TABLE person (id serial PRIMARY KEY, email text UNIQUE, note text)")
        self.merged("INSERT INTO person (email) VALUES ('a')")
        self.apply("INSERT INTO person (email) VALUES ('a'), ('b')", collision=1)
        self.service.run("resolve", "eu", "person", "1", "--set=email=a2")
        self.service.run("resolve", "eu", "person", "2", "--set=email=b2", "--force")
        self.apply("UPDATE person SET note = 'new' WHERE id = 1")
        self.check("SELECT email FROM person ORDER BY 1", ["a", "a2", "b2"])
        unapplied = self.change("UPDATE person SET email = email || '3'")
        self.assertIn('changed "email"', self.refusal("verify", self.sources()))
        self.deliver(unapplied)
        refusal = self.refusal("verify", self.sources())
        self.assertCountEqual(re.findall(r'overridden: eu public.person (\d).* changed "email"', refusal), "12")
        self.service.run("resolve", "eu", "person", "1", "--set=email=a3", "--force")
        self.apply("UPDATE person SET email = 'b2' WHERE id = 2; UPDATE person SET note = 'newer'")
        self.check("SELECT email FROM person ORDER BY 1", ["a", "a3", "b2"])

    def test_a_decided_reference_does_not_hide_the_first_change(self):
        self.create(SITES + "CREATE TABLE page (id serial PRIMARY KEY, site_id int REFERENCES site, note text)",
                    "--unique=page.site_id=none,page.id=none")
        self.merged("INSERT INTO site (domain) VALUES ('a'), ('b')")
        self.apply("INSERT INTO site (domain) VALUES ('c'), ('d'); INSERT INTO page (site_id) VALUES (1)")
        self.service.run("resolve", "eu", "page", "1", "--set=site_id=2", "--force")
        self.apply("UPDATE page SET site_id = 2")
        self.assertIn('changed "site_id"', self.refusal("verify", self.sources()))
        self.service.run("resolve", "eu", "page", "1", "--set=site_id=4", "--force")
        self.apply("UPDATE page SET note = 'new'")
        self.check("SELECT site_id FROM page", ["4"])

    def test_a_renamed_row_must_not_share_its_permission(self):
        flags = ["--merge_equal=django_content_type,auth_permission"]
        self.create("""CREATE TABLE django_content_type (id serial PRIMARY KEY, app_label text, model text UNIQUE);
                       CREATE TABLE auth_permission (id serial PRIMARY KEY, codename text UNIQUE,
                                                     content_type_id int REFERENCES django_content_type);
                       CREATE TABLE queue (id serial PRIMARY KEY, slug text UNIQUE)""", *flags)
        rows = """INSERT INTO django_content_type VALUES (DEFAULT, 'desk', 'queue');
                  INSERT INTO auth_permission VALUES (DEFAULT, 'add_queue', 1), (DEFAULT, 'access_support', 1);
                  INSERT INTO queue (slug) VALUES ('support'), ('queue')"""
        self.merged(rows)
        self.apply(rows, collision=2)
        for key in "12":
            self.service.run("resolve", "eu", "queue", key, f"--set=slug=eu-{key}")
        refusal = self.refusal("verify", self.sources())
        self.assertEqual(re.findall(r"overridden: eu public.queue (\d).* its permission (\w+) ", refusal),
                         [("1", "access_support")])
        self.plan(*flags, "--unique=auth_permission.codename=none")
        self.deliver([])
        self.assertEqual(self.broken(), [])

    def test_an_earlier_plan_fails_only_for_recognised_rules(self):
        self.create("CREATE TABLE tax (id serial PRIMARY KEY, code text, is_default bool)")
        self.service.plan.write_text(json.dumps(json.loads(self.service.plan.read_text()) | {"version": 2}))
        self.fill("INSERT INTO tax (code, is_default) VALUES ('a', true), ('b', false)")
        self.assertEqual(self.broken(), ["tax.is_default"])
        self.assertIn("not verified: public.tax.code", self.verify().stdout)
