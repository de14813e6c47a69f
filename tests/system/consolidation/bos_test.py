"""Merges two live BOS databases through kills."""

import concurrent.futures
import contextlib
import random
import threading

from examples.consolidation.demo.merger import Merger
from tests.data_fault import data_fault
from tests.system.consolidation.case import TablesCase

# Random data sometimes has these, and `verify` takes them for rules unless the plan decides otherwise.
COINCIDENCES = """
UPDATE beneficiaries_beneficiary SET is_deleted = (id = (SELECT min(id) FROM beneficiaries_beneficiary));
UPDATE clients_client SET name = translate(id::text, '0123456789', 'abcdefghij')
"""


class BosTest(TablesCase):
    def kill_repeatedly(self, merger):
        def position():
            if merger.postgres.sql("SELECT to_regclass('daybook_tables.checkpoint')", "bos_merged").isspace():
                return 0
            return int(merger.postgres.sql("SELECT position FROM daybook_tables.checkpoint", "bos_merged") or 0)

        rng = random.Random(self.given.seed)
        for kill in range(20 if self.given.long else 3):
            goal = position() + rng.randrange(1, 400 if self.given.long else 50)
            self.tables.launch()
            self.eventually(lambda goal=goal: position() >= goal)
            if kill % 8 == 7:
                merger.connect.stop(clean=False)
                merger.connect.start()
            self.tables.stop(clean=False)

    def test_merge_through_kills(self):
        merger = Merger(self.folder, self.enterContext(contextlib.ExitStack()), self.tables, self.given.seed)
        finished = threading.Event()

        def write():
            while not finished.is_set():
                merger.change(150, rate=30)

        with concurrent.futures.ThreadPoolExecutor() as pool:
            writing = pool.submit(write)
            try:
                self.kill_repeatedly(merger)
            finally:
                finished.set()
            self.tables.start()
            writing.result()
        for source in merger.sources:
            merger.postgres.sql(COINCIDENCES, source.database)
        merger.resolve_and_verify()
        merged = merger.beneficiaries(merger.merged)
        self.assertGreater(len(merged), 300)
        self.assertEqual(merged, merger.beneficiaries(*merger.sources), data_fault("the beneficiaries differ"))

        key = merger.postgres.sql("UPDATE core_bank SET name = 'altered' WHERE id = (SELECT max(id) FROM core_bank) "
                                  "RETURNING id", "bos_merged").strip()
        self.assert_refused(merger.verify, f'public.core_bank {key}, in "name"')
