"""Merges two live copies of public Django applications, and compares them through their ORM."""

import concurrent.futures
import pathlib
import re
import subprocess

from stack import python
from stack.base import ROOT
from stack.tables import Connectors, servers, uri
from tests.data_fault import data_fault
from tests.system.consolidation.case import TablesCase

REQUIREMENTS = pathlib.Path(__file__).parent / "applications/requirements.txt"
SOURCES = ("uk", "eu")
QUESTIONS_MAX = 50
EMPTY = """DO $$ BEGIN EXECUTE (SELECT 'TRUNCATE ' || string_agg(quote_ident(tablename), ',') || ' RESTART IDENTITY'
                                FROM pg_tables WHERE schemaname = 'public'); END $$"""


class ApplicationsTest(TablesCase):
    def execute(self, database, *steps):
        environment = python.environment("applications", REQUIREMENTS)
        command = [environment / "bin/python", "-m", f"{__package__}.applications", self.project,
                   uri(self.postgres, database), str(self.given.seed), *steps]
        return subprocess.check_output(command, cwd=ROOT, text=True).splitlines()

    def plan(self, settings, answers):
        """Accepts every proposal, and gives the answers to the other questions."""
        source = uri(self.postgres, "uk")
        said = self.tables.attempt("plan", f"--from={source}", *(f"--{n}={v}" for n, v in settings.items())).stderr
        print(said[said.find("The plan carries"):], flush=True)
        self.assertLessEqual(int(re.findall(r"Open questions: (\d+)", said)[0]), QUESTIONS_MAX)
        settings |= re.findall(r"^  --(\w+)='(.*)'$", said, re.MULTILINE)
        settings["references"] = ",".join([settings["references"], *answers])
        self.flags = [f"--{name}={value}" for name, value in settings.items()]
        self.tables.write_plan(source, *self.flags)

    def decide_duplicates(self, advice):
        """Wagtail needs a single default site. The other rules hold in the sources by chance."""
        waivers = re.findall(r"--unique=([\w.,=]+)", advice)
        if not waivers:
            return
        print(self.findings, flush=True)
        if "is_default_site" in waivers[0]:
            site = self.postgres.sql("SELECT id FROM wagtailcore_site", "eu").strip()
            self.tables.run("resolve", "eu", "wagtailcore_site", site, "--set=is_default_site=false", "--force")
            return
        self.tables.write_plan(uri(self.postgres, "uk"), *self.flags, f"--unique={waivers[0]}")
        self.tables.stop()
        self.tables.start()

    def resolve_and_verify(self):
        """Only the rows that both installations have created for themselves collide."""
        listed = self.tables.run("collisions")
        for *row, other in re.findall(r"^(\w+) (\S+) (\S+) collides with \S+ (\S+) on", listed, re.MULTILINE):
            print(self.tables.attempt("resolve", *row, f"--same_as={other}").stdout, end="", flush=True)
        verified = self.tables.attempt("verify", "--from=" + ",".join(f"{s}={uri(self.postgres, s)}" for s in SOURCES))
        self.findings = listed + re.sub(r".*from elsewhere\n", "", verified.stdout) + verified.stderr
        self.decide_duplicates(verified.stderr)
        return verified.returncode == 0

    def merge(self, project, answers, **settings):
        self.project = project
        broker, self.postgres = self.enterContext(servers(self.folder))
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        for source in SOURCES:
            self.postgres.ensure_database(source)
        list(pool.map(lambda source: self.execute(source, "migrate", "fill"), SOURCES))
        self.postgres.sql("CREATE DATABASE merged TEMPLATE uk")
        self.postgres.sql(EMPTY, "merged")
        self.plan(settings, answers)
        connect = Connectors(broker, self.postgres, self.tables, {source: source for source in SOURCES})
        self.addCleanup(connect.remove)
        connect.start()
        self.tables.settings |= {"into": uri(self.postgres, "merged"), "kafka_connect": connect.url}
        self.tables.start()
        described = pool.map(lambda source: self.execute(source, "change", "describe"), SOURCES)
        self.eventually(lambda: self.postgres.sql("SELECT 1 FROM auth_user WHERE username ~ 'live'", "merged").strip())
        self.tables.stop(clean=False)
        self.tables.start()
        expected = [fact for facts in described for fact in facts]
        self.eventually(self.resolve_and_verify, lambda: self.findings, seconds=600)
        self.tables.stop()
        for steps in (["describe"], ["use", "describe"]):
            self.assertCountEqual(self.execute("merged", *steps), expected, data_fault(f"the ORM differs: {steps}"))
        print(f"{self.findings}The ORM agrees on {len(expected)} facts.", flush=True)

    def test_shop(self):
        answers = ["wagtailcore_revision.content/body/value:stars=none", "articles_article.body/value:stars=none",
                   "catalogue_option.order=none", "reviews_productreview.delta_votes=none",
                   "wagtailcore_site.port=none"]
        self.merge("shop", answers, skip_tables="django_session,django_migrations,wagtailsearch_*",
                   merge_equal="auth_group*,django_site,taggit_tag,wagtailcore_locale,wagtailcore_group*")

    def test_forum(self):
        self.merge("forum", ["forum_conversation_topic.type=none"], skip_tables="django_session,django_migrations",
                   merge_equal="forum_permission_forumpermission")
