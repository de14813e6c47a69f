"""A source and a destination with the same schema. Triggers record the source's changes, and tests choose the order."""

import argparse
import itertools
import json
import pathlib
import random
import re
import tempfile
import unittest

from stack import web
from stack.base import wait_until
from stack.postgres import Postgres
from stack.recording import record
from stack.tables import Tables, uri
from tests.data_fault import data_fault

CLIENTS = """
CREATE TABLE client (id serial PRIMARY KEY, ref text NOT NULL UNIQUE, name text);
CREATE TABLE account (id serial PRIMARY KEY, label text,
                      client_id int NOT NULL REFERENCES client ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED);
"""
ACCOUNTS = "SELECT label, ref FROM account JOIN client ON client.id = client_id ORDER BY 1"
RECORDER = """
CREATE TABLE recorded (n serial, change json);
CREATE FUNCTION record() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN INSERT INTO recorded (change) VALUES (json_build_array(TG_ARGV[0], OLD, NEW)); RETURN NULL; END $$;
"""
NUMBERS = itertools.count(1)


class ApplyCase(unittest.TestCase):
    given: argparse.Namespace
    postgres: Postgres

    def create(self, schema, *plan_flags):
        self.random = random.Random(self.given.seed)
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("eu", "merged"):
            self.postgres.ensure_database(name)
            self.postgres.sql("DROP SCHEMA IF EXISTS public, daybook_tables CASCADE; CREATE SCHEMA public;" + schema,
                              name)
        self.service = self.instance("service")
        self.source(RECORDER)
        self.plan(*plan_flags)
        self.keys = {table["name"].removeprefix("public."): table["primary_key"]
                     for table in json.loads(self.service.plan.read_text())["tables"]}
        self.source("".join(f"""CREATE TRIGGER "A" AFTER INSERT OR UPDATE OR DELETE ON "{table}"
                                FOR EACH ROW EXECUTE FUNCTION record('{table}');""" for table in self.keys))

    def plan(self, *flags):
        self.service.write_plan(uri(self.postgres, "eu"), "--skip_tables=recorded", *flags)

    def accept_proposals(self, *flags):
        said = self.service.attempt("plan", f"--from={uri(self.postgres, 'eu')}", "--skip_tables=recorded", *flags)
        self.plan(*flags, *map("".join, re.findall(r"^  (--\w+=)'(.*)'$", said.stderr, re.MULTILINE)))

    def instance(self, name, **settings):
        service = Tables(self.folder / name, self.given.program, into=uri(self.postgres, "merged"), instance="eu",
                         **settings)
        self.addCleanup(service.remove)
        return service

    def source(self, sql):
        return self.postgres.sql(sql, "eu").splitlines()

    def merged(self, sql):
        return self.postgres.sql(sql, "merged").splitlines()

    def change(self, sql):
        """Executes one transaction in the source, and returns its changes as (table, key, row)."""
        changes = []
        for line in self.source(f"BEGIN; {sql}; COMMIT; SELECT change FROM recorded ORDER BY n; DELETE FROM recorded"):
            table, old, new = json.loads(line)
            old_key, new_key = (row and {name: row[name] for name in self.keys[table]} for row in (old, new))
            if old and old_key != new_key:
                changes.append((table, old_key, None))
            if new:
                changes.append((table, new_key, new))
        return changes

    def launch(self, changes):
        """Kills the service, and starts it with further records."""
        self.service.stop(clean=False)
        self.service.settings["records"] = file = self.folder / "records"
        file.write_text("".join(record(next(NUMBERS), *change) for change in changes))
        self.service.launch()

    def deliver(self, changes, **waiting):
        self.launch(changes)
        self.settle(**waiting)

    def apply(self, sql, **waiting):
        self.deliver(self.change(sql), **waiting)

    def page(self, path):
        return web.ask(f"http://{self.service.admin}{path}").body.decode()

    def status(self):
        return json.loads(self.page("/status"))["destination"]

    def until(self, condition):
        if not wait_until(condition, 60, 0.02):
            self.fail(f"{self.service.last_words()}\n{self.service.attempt('collisions', '--limit=10').stdout}")

    def settle(self, **waiting):
        """Waits until everything is applied, except for this many rows by reason."""
        self.service.wait()
        self.until(lambda: (status := self.status())["state"] == "caught_up" and
                   {reason: rows for reason, rows in status["waiting"].items() if rows} == waiting)

    def refusal(self, *arguments):
        done = self.service.attempt(*arguments)
        self.assertIn(done.returncode, (1, 2), done.stdout + done.stderr)
        return done.stdout + done.stderr

    def refused_start(self):
        self.service.stop()
        self.service.settings.pop("records", None)
        self.service.launch()
        self.assertTrue(wait_until(lambda: not self.service.is_running(), 60))
        return self.service.said()

    def sources(self):
        return f"--from=eu={uri(self.postgres, 'eu')}"

    def verify(self):
        return self.service.attempt("verify", self.sources())

    def check(self, query, expected=None):
        """The query must give the expected rows, by default the source's, and `verify` must pass."""
        self.assertEqual(self.merged(query), self.source(query) if expected is None else expected, data_fault(query))
        verified = self.verify()
        self.assertEqual(verified.returncode, 0, data_fault(verified.stdout + verified.stderr))
