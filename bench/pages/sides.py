"""The same rows and pages in Daybook and in PostgreSQL."""

import contextlib
import dataclasses
import http.client
import itertools
import json
import pathlib
import random
import subprocess
import uuid
from collections.abc import Iterator
from typing import Any

from bench.harness.processor import await_idle
from bench.harness.worker import Worker
from stack import postgres, web
from stack.base import HOST, RELEASE, Problem, free_ports, wait_until

PAGE = 50
FIRST_SURNAME = 100_000  # surnames are numbers of equal length, which pgbench can generate
GIVEN_NAMES = ["Anna", "Bruno", "Clara", "David", "Emile", "Farah", "Greta", "Hugo", "Irene", "Jonas"]
COLUMNS = "id, client_id, holder, email, balance"


@dataclasses.dataclass(frozen=True)
class Work:
    """One kind of page. `:n` stands for a random surname."""

    name: str
    query: str
    sql: str


WORKS = [
    Work("sorted, first page", "sort=-holder", "{table} ORDER BY lower(holder) DESC, id"),
    Work("range from a random name", "holder.gte=n:n",
         "{table} WHERE lower(holder) >= 'n' || :n ORDER BY lower(holder), id"),
    Work("a word of every tenth row", "q=emil", "{table} WHERE words @@ 'emil:*' ORDER BY id"),
    # OFFSET 0 makes PostgreSQL use the GIN index instead of walking the primary key.
    Work("a random word of 50 rows", "q=n:n",
         "(SELECT * FROM {table} WHERE words @@ to_tsquery('simple', 'n' || :n || ':*') OFFSET 0) found ORDER BY id"),
]


def make_rows(count: int) -> Iterator[dict[str, Any]]:
    """Each surname has a page of rows, which are far apart both by key and by insertion."""
    chance = random.Random(1)
    for number in range(count):
        yield {"id": str(uuid.UUID(int=chance.getrandbits(128))), "client_id": f"client{chance.randrange(100)}",
               "holder": f"N{FIRST_SURNAME + number % (count // PAGE)} {chance.choice(GIVEN_NAMES)}",
               "email": f"holder{number}@example.com", "balance": chance.randrange(10**7)}


class Daybook:
    def __init__(self, stack: contextlib.ExitStack, folder: pathlib.Path, rows: int, *arguments: str) -> None:
        self.rows = rows
        self.port, admin = free_ports(2)
        argv = [RELEASE / "bench/listed_accounts", f"--data_dir={folder}", f"--http_address={HOST}:{self.port}",
                "--grpc_address=", f"--admin_address={HOST}:{admin}", *arguments]
        self.worker = stack.enter_context(Worker(argv, folder.with_suffix(".log")))
        self.pid = self.worker.pid
        if not wait_until(lambda: web.ask(f"http://{HOST}:{admin}/readyz").status == 200, 600):
            raise Problem("The service did not become ready.", self.worker.log.read_text("utf-8")[-2000:])

    def connect(self) -> contextlib.closing[http.client.HTTPConnection]:
        return contextlib.closing(http.client.HTTPConnection(HOST, self.port))

    def fill(self) -> None:
        rows = make_rows(self.rows)
        with self.connect() as connection:
            while batch := list(itertools.islice(rows, 1000)):
                requests = [{"method": "PUT", "path": f"/accounts/{row['id']}", "body": row} for row in batch]
                connection.request("POST", "/operations:batch", json.dumps({"requests": requests}),
                                   {"Prefer": "wait=60"})
                body = connection.getresponse().read()
                if body.count(b'"status":20') != len(batch):
                    raise Problem("A batch was refused.", body[:500].decode())

    def settle(self) -> float:
        """Waits for the compactions, and returns the CPU seconds since the start."""
        return await_idle(self.pid)

    def stop(self) -> None:
        self.worker.child.terminate()
        self.worker.child.wait()

    def ids(self, work: Work, surname: int) -> list[str]:
        page = web.ask(f"http://{HOST}:{self.port}/accounts?{work.query.replace(':n', str(surname))}")
        return [item["id"] for item in json.loads(page.body)["items"]]

    def read(self, work: Work, pages: int) -> None:
        with self.connect() as connection:
            for _ in range(pages):
                surname = FIRST_SURNAME + random.randrange(self.rows // PAGE)
                connection.request("GET", f"/accounts?{work.query.replace(':n', str(surname))}")
                if connection.getresponse().read().count(b'"holder"') != PAGE:
                    raise Problem(f"A page of {work.query} is not full.")


class Table:
    def __init__(self, server: postgres.Postgres, rows: int) -> None:
        assert server.pid is not None
        self.server, self.rows, self.pid = server, rows, server.pid
        self.name = f"accounts_{rows}"
        lines = "".join("\t".join(map(str, row.values())) + "\n" for row in make_rows(rows))
        server.sql(f"""
            CREATE UNLOGGED TABLE {self.name} (
                id text COLLATE "C", client_id text, holder text COLLATE "C", email text, balance bigint,
                words tsvector GENERATED ALWAYS AS (to_tsvector('simple', holder)) STORED);
            COPY {self.name} ({COLUMNS}) FROM STDIN;\n{lines}\\.
            ALTER TABLE {self.name} ADD PRIMARY KEY (id);
            CREATE INDEX ON {self.name} (lower(holder), id);
            CREATE INDEX ON {self.name} (lower(holder) DESC, id);
            CREATE INDEX ON {self.name} USING gin (words);
            VACUUM ANALYZE {self.name};""")

    def statement(self, work: Work) -> str:
        return f"SELECT {COLUMNS} FROM {work.sql.format(table=self.name)} LIMIT {PAGE};"

    def ids(self, work: Work, surname: int) -> list[str]:
        lines = self.server.sql(self.statement(work).replace(":n", str(surname))).splitlines()
        return [line.partition("|")[0] for line in lines]

    def read(self, work: Work, pages: int) -> None:
        script = f"\\set n {FIRST_SURNAME} + random(0, {self.rows // PAGE - 1})\n{self.statement(work)}\n"
        subprocess.run([postgres.BINARIES / "pgbench", "-n", "-M", "prepared", "-f", "-", "-t", str(pages), "-h", HOST,
                        "-p", str(self.server.port), "-U", postgres.USER, "postgres"],
                       input=script, text=True, check=True, stdout=subprocess.DEVNULL)


class CachingPostgres(postgres.Postgres):
    """Holds both tables in its buffers, and spends nothing on parallel plans or compilation."""

    def command(self) -> list[object]:
        return [*super().command(), "--shared_buffers=512MB", "--max_parallel_workers_per_gather=0", "--jit=off"]
