"""Keys in copies of rows, and in markup."""

import json
import re

from tests.system.consolidation.apply.case import ApplyCase

MODELS = """
CREATE TABLE auth_user (id serial PRIMARY KEY);
CREATE TABLE desk_team (id serial PRIMARY KEY, owner_id int REFERENCES auth_user, size int, data text);
CREATE TABLE desk_team_members (id serial PRIMARY KEY, team_id int REFERENCES desk_team,
                                user_id int REFERENCES auth_user);
CREATE TABLE desk_task (id serial PRIMARY KEY, owner_id int REFERENCES desk_team, parent_id int REFERENCES desk_task);
CREATE TABLE desk_bug (task_ptr_id int PRIMARY KEY REFERENCES desk_task);
"""
TYPES = "CREATE TABLE django_content_type (id serial PRIMARY KEY, app_label text, model text UNIQUE);"


def with_keys(text, user, team, task):
    return text.replace("<user>", str(user)).replace("<team>", str(team)).replace("<task>", str(task))


class CopiesTest(ApplyCase):
    def fill(self, sql):
        """Each model has the key 1 in the source, and another key in the destination."""
        self.merged("SELECT setval('auth_user_id_seq', 10), setval('desk_team_id_seq', 20), "
                    "setval('desk_task_id_seq', 30)")
        return self.change(with_keys("""
            INSERT INTO auth_user VALUES (1); INSERT INTO desk_team VALUES (1, 1, 1, '{"user_id": 1}');
            INSERT INTO desk_task VALUES (1, 1, 1); INSERT INTO desk_bug VALUES (1);""" + sql, 1, 1, 1))

    def questions(self, *flags):
        self.plan(*flags)
        asked = json.loads(self.service.plan.read_text())["open_questions"]
        return [text.split()[0].split("=", 1)[1].replace("public.", "") for text in asked
                if not text.startswith("--references=public.desk_team.data")]

    def test_history_tables_follow_their_originals(self):
        self.create(MODELS + """
            CREATE TABLE desk_historicalbug (history_id serial PRIMARY KEY, id int, task_ptr_id int, owner_id int,
                                             parent_id int);
            CREATE TABLE desk_historicalteam (history_id serial PRIMARY KEY, id int, owner_id int, size int, data text);
            CREATE TABLE desk_task_aud (id int, rev int, parent_id int, PRIMARY KEY (id, rev));
            CREATE TABLE former (n serial PRIMARY KEY, pgh_obj_id int, id int, owner_id int, parent_id int)""")
        rows = self.fill("""INSERT INTO desk_historicalbug VALUES (1, 1, 1, 1, 1);
                            INSERT INTO former VALUES (1, 1, 1, 1, 1);
                            INSERT INTO desk_historicalteam VALUES (1, 1, 1, 1, '{"user_id": 1}')""")
        self.assertCountEqual(self.questions(), [
            "desk_historicalbug.task_ptr_id=history:desk_bug", "desk_historicalteam.id=history:desk_team",
            "former.pgh_obj_id=history:desk_task", "desk_task_aud.id=history:desk_task"])
        self.accept_proposals()
        self.deliver(rows)
        self.check("TABLE desk_historicalbug; TABLE desk_historicalteam; TABLE former",
                   ["1|31|31|21|31", '1|21|11|1|{"user_id": 11}', "1|31|31|21|31"])

    def test_each_serialized_row_follows_its_own_table(self):
        self.create(MODELS + TYPES + """
            CREATE TABLE snapshot (id serial PRIMARY KEY, body text);
            CREATE TABLE audit (id serial PRIMARY KEY, content_type_id int, object_id text, changes text);
            CREATE TABLE note (id serial PRIMARY KEY, content_type_id int REFERENCES django_content_type,
                               object_id int)""")
        team = '{"model": "desk.team", "pk": <team>, "fields": {"owner": <user>, "size": 1, "members": [<user>]}}'
        task = '[{"model": "desk.task", "pk": <task>, "fields": {"owner": <team>, "parent": <task>}}]'
        changes = ['{"id": ["None", "<team>"], "owner": ["None", "<user>"], "size": ["1", "2"]}',
                   '{"owner": ["<team>", "None"], "parent": ["Task object (<task>)", "None"]}']
        rows = self.fill(f"""
            INSERT INTO django_content_type VALUES (1, 'desk', 'team'), (2, 'desk', 'bug');
            INSERT INTO snapshot VALUES (1, '{team}');
            INSERT INTO audit VALUES (1, 1, '1', '{changes[0]}'), (2, 2, '1', '{changes[1]}')""")
        self.assertCountEqual(self.questions(), [
            "snapshot.body=row", "audit.changes=row@content_type_id", "audit.object_id=@content_type_id",
            "audit.content_type_id=django_content_type", "note.object_id=@content_type_id",
            "audit.changes/parent/text:task=?"])
        self.accept_proposals("--references=audit.changes/parent/text:task=desk_task")
        self.deliver(rows + self.change(f"INSERT INTO snapshot VALUES (2, '{with_keys(task, 1, 1, 1)}')"))
        self.check("SELECT body FROM snapshot ORDER BY id; SELECT changes FROM audit ORDER BY id",
                   [with_keys(text, 11, 21, 31) for text in (team, task, *changes)])
        self.apply("""INSERT INTO snapshot VALUES (3, '{"model": "desk.gone", "pk": 1}'),
                        (4, '{"model": "public.note", "fields": {"content_type": 1, "object_id": 1}}')""", rejected=2)
        for said in (self.service.run("collisions"), self.verify().stdout):
            self.assertIn("--types=desk.gone=", said)
            self.assertIn("copies public.note.object_id, which cannot be translated", said)

    def test_a_field_without_a_column_raises_its_own_question(self):
        self.create(MODELS + TYPES + """CREATE TABLE audit (
            id serial PRIMARY KEY, content_type_id int REFERENCES django_content_type, object_id int, changes text)""")
        rows = self.fill("""INSERT INTO django_content_type VALUES (1, 'desk', 'team'), (2, 'auth', 'user');
                            INSERT INTO audit VALUES (1, 1, 1, '{"owner": 1}'), (2, 2, 1, '{"owner": 1}')""")
        decided = "--references=audit.object_id=@content_type_id,audit.changes=row@content_type_id"
        self.assertEqual(self.questions(decided), ["audit.changes/owner=?"])
        self.accept_proposals(decided + ",audit.changes/owner=desk_task")
        self.deliver(rows)
        self.check("SELECT changes FROM audit ORDER BY id", ['{"owner": 11}', '{"owner": 31}'])

    def test_keys_in_markup_and_links_raise_questions(self):
        self.create(MODELS + "CREATE TABLE page (id serial PRIMARY KEY, body text)")
        values = ["<p id='1' data-team-id='<team>'>1 < 2 <desk-task title=\"a=1\" id=\"<task>\"></desk-task></p>",
                  '<a data-link="auth.user:<user>" href="/tasks/<task>/?team=<team>">/blog/2020/</a>',
                  "See [task:<task> align:left] at 10:1.", "{'user_id': <user>, 'size': 1}", "files/team/1/a.png",
                  """"{'team_id': <team>}\""""]
        rows = self.fill("INSERT INTO page (body) VALUES " +
                         ", ".join(f"($${value}$$)" for value in values))
        self.assertCountEqual(self.questions(), [
            "page.body/data-team-id=desk_team", "page.body/id:desk-task=desk_task", "page.body/type:task=desk_task",
            "page.body/data-link/type:auth.user=auth_user", "page.body/url:tasks=?", "page.body/url:team=?",
            "page.body/user_id=auth_user", "page.body/team_id=desk_team", "page.body/file:team=none"])
        self.accept_proposals("--references=page.body/url:tasks=desk_task,page.body/url:team=desk_team")
        self.deliver(rows)
        self.check("SELECT body FROM page ORDER BY id", [with_keys(value, 11, 21, 31) for value in values])

    def test_doubtful_cases_get_no_proposal(self):
        self.create(MODELS + """
            CREATE TABLE wiki (id serial PRIMARY KEY, tree_id int, lft int, rght int);
            CREATE TABLE menu (id serial PRIMARY KEY, path text, numchild int);
            CREATE TABLE result (id serial PRIMARY KEY, team_id text, data json);
            CREATE TABLE pin (id serial PRIMARY KEY, app_label text, model text, object_id int)""")
        self.fill("""INSERT INTO wiki VALUES (1, 1, 1, 4), (2, 1, 2, 3);
                     INSERT INTO result VALUES (1, NULL, '{"parent": 1}');
                     INSERT INTO menu VALUES (1, '0001', 1), (2, '00010001', 0)""")
        self.assertCountEqual(self.questions(), ["wiki.tree_id=?", "menu.path=?", "result.team_id=?",
                                                 "result.data/parent=?", "pin.object_id=@model"])
        self.accept_proposals()
        self.assertNotIn("merge_equal", self.service.plan.read_text())

    def test_a_placeholder_does_not_hide_keys(self):
        self.create(MODELS + "CREATE TABLE log (id serial PRIMARY KEY, data json)")
        self.fill("""INSERT INTO log (data) VALUES ('{"team": ["None", "1"]}'), ('{"team": ["1", "None"]}')""")
        self.assertEqual(self.questions(), ["log.data/team=desk_team"])

    def test_encoded_values_raise_questions(self):
        self.create(MODELS + """CREATE TABLE django_session (session_key text PRIMARY KEY, session_data text);
                                CREATE TABLE job (id serial PRIMARY KEY, a bytea, b text, c text, photo bytea,
                                                  d bytea, e xml, f varchar, g int4range, during daterange)""")
        self.fill(r"""INSERT INTO job VALUES (1, '\x80044b012e', 'gASVBQAAAAAAAABdlEsBYS4=',
                                              '<?xml version="1.0"?><django-objects/>', '\x89504e47', '\x0801',
                                              '<a/>', 'eyJ1c2VyX2lkIjogMX0=', '[1,3)')""")
        self.assertCountEqual(self.questions(), ["django_session.session_data=?", *(f"job.{n}=?" for n in "abcdefg")])

    def test_keys_in_prose_file_names_and_plain_numbers_raise_questions(self):
        self.create(MODELS + "CREATE TABLE memo (id serial PRIMARY KEY, body text, file text, x int, level int, n int)")
        rows = self.fill("""INSERT INTO desk_team (id) VALUES (5001), (5002), (5003); INSERT INTO memo VALUES
            (1, 'Task 1, task #1 and user no. 1, in 1 day', 'team_1.pdf', 1, 5001, 1),
            (2, '', 'uploads/task/1/a.pdf', 1, 5002, 1), (3, '', '', 1, 5003, 1)""")
        self.assertCountEqual(self.questions(), [
            "memo.body/text:task=?", "memo.body/text:user=?", "memo.file/file:team=none", "memo.file/file:task=none",
            "memo.x=?", "memo.level=?"])
        self.accept_proposals("--references=memo.body/text:task=desk_task,memo.body/text:user=auth_user,"
                              "memo.x=none,memo.level=desk_team")
        self.deliver(rows)
        self.check("SELECT body, file FROM memo WHERE n = 1 ORDER BY id LIMIT 1",
                   ["Task 31, task #31 and user no. 11, in 1 day|team_1.pdf"])
        self.assertIn("Not checked:", self.verify().stdout)

    def test_a_number_after_a_hash_mark_needs_no_name(self):
        self.create(MODELS + "CREATE TABLE memo (id serial PRIMARY KEY, body text)")
        rows = self.fill("""INSERT INTO memo VALUES (1, '#1 is the same as #1 (#1), says user #1'),
                                                    (2, '&#1; <a href="#1"> #001')""")
        self.assertCountEqual(self.questions(), ["memo.body/text:#=?", "memo.body/text:#0=?", "memo.body/text:user=?"])
        self.accept_proposals("--references=memo.body/text:#=desk_task,memo.body/text:user=auth_user,"
                              "memo.body/text:#0=none")
        self.deliver(rows)
        self.check("SELECT body FROM memo ORDER BY id",
                   ["#31 is the same as #31 (#31), says user #11", '&#1; <a href="#1"> #001'])

    def test_marked_up_mentions_change_and_other_numbers_stay(self):
        self.create(MODELS + "CREATE TABLE memo (id serial PRIMARY KEY, body text)")
        rows = self.fill("""INSERT INTO memo VALUES (1, 'see **#1**, _#1_, #1/#1 and [support-1]'), (2, 'task 1')""")
        self.assertCountEqual(self.questions(), ["memo.body/text:#=?", "memo.body/text:-=?", "memo.body/text:task=?"])
        self.accept_proposals("--references=" + ",".join(f"memo.body/text:{s}=desk_task" for s in ("#", "-", "task")))
        self.deliver(rows)
        self.apply("INSERT INTO memo VALUES (3, 'PO #4500012, task 2026-01-04, /page/#1'), (4, 'see #9')")
        self.check("SELECT body FROM memo ORDER BY id LIMIT 3",
                   ["see **#31**, _#31_, #31/#31 and [support-31]", "task 31",
                    "PO #4500012, task 2026-01-04, /page/#1"])
        self.assertRegex(self.verify().stdout, r"mentioned: the text of eu public.memo 4 .*desk_task 9,")

    def test_a_column_with_keys_in_few_rows_raises_a_question(self):
        self.create(MODELS + "CREATE TABLE edit (id serial PRIMARY KEY, field text, before text, after text)")
        rows = self.fill("""INSERT INTO edit (field, before, after) VALUES
                              ('Team', 'none', '1'), ('Size', '1', 'large'),
                              ('Status', 'open', 'closed'), ('Status', 'closed', 'open')""")
        self.assertEqual(self.questions(), ["edit.after=?"])
        self.accept_proposals("--references=edit.after=@field", "--types=Team=desk_team,S*=none")
        self.deliver(rows)
        self.check("SELECT before, after FROM edit ORDER BY id LIMIT 2", ["none|21", "1|large"])

    def test_each_number_that_an_underscore_joins_has_its_own_rule(self):
        self.create(MODELS + "CREATE TABLE line (id serial PRIMARY KEY, code text)")
        rows = self.fill("INSERT INTO line VALUES (1, '1_1'), (2, '1_1_2868114417'), (3, '1__1')")
        self.assertCountEqual(self.questions(), ["line.code/part:1=?", "line.code/part:2=?"])
        self.accept_proposals("--references=line.code/part:1=desk_team,line.code/part:2=desk_task")
        self.deliver(rows)
        self.check("SELECT code FROM line ORDER BY id", ["21_31", "21_31_2868114417", "1__1"])

    def test_verify_examines_the_rows_outside_the_sample(self):
        self.create(MODELS + "CREATE TABLE log (id int PRIMARY KEY, data json, raw bytea, x int, wide json)")
        self.deliver(self.fill(""))
        self.source("""ALTER TABLE log DISABLE TRIGGER "A"; INSERT INTO log (id) SELECT generate_series(1, 3000);
            ALTER TABLE log ALTER data SET STORAGE PLAIN; UPDATE log SET data = '{"team_id": 1}', raw = '1', x = 1,
              wide = (repeat('[', 300) || repeat(']', 300))::json WHERE id = 1500;
            INSERT INTO log (id, data) SELECT n, to_json(repeat('a', 4000)) FROM generate_series(3001, 6000) n""")
        found = re.findall(r"^undecided: public.log.(\S+)", self.verify().stdout, re.MULTILINE)
        self.assertCountEqual(found, ["data/team_id", "raw", "x", "wide/:rest"])
