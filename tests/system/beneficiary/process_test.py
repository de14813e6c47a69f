"""The process itself: settings, readiness, the operator's pages, one owner of a directory, its end.

    process_test.py BINARY
"""

import gzip
import http.client
import json
import os
import pathlib
import ssl
import socket
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request

from stack.tls import Authority
from tests import FIXTURES
from tests.system.service import Service, verify

BINARY = ""
SAMPLE = FIXTURES / "sample" / "records.ndjson.gz"


def run(*flags, env=None):
    return subprocess.run([BINARY, *flags], capture_output=True, text=True, timeout=60,
                          env={**os.environ, **(env or {})})


class ProcessTest(unittest.TestCase):
    def setUp(self):
        self.directory = tempfile.TemporaryDirectory(prefix="daybook-process-")
        self.data_dir = os.path.join(self.directory.name, "data")

    def tearDown(self):
        self.directory.cleanup()

    def test_help_names_every_setting(self):
        done = run("--help")
        self.assertEqual(done.returncode, 0)
        for name in ("data_dir", "http_address", "grpc_address", "admin_address", "bos_records", "bos_instance",
                     "compat_instance", "dry_run", "verify", "outcome_retention", "identity_header", "drain_timeout"):
            self.assertIn(name, done.stdout)

    def test_bad_settings_exit_with_2_and_are_named(self):
        config = os.path.join(self.directory.name, "bad.conf")
        with open(config, "w") as file:
            file.write("data_dir = x\nnope = 1\n")
        unused = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        brokers = f"--kafka_brokers=127.0.0.1:{unused.getsockname()[1]}"
        for flags, env, told in ((["--nope"], {}, "nope"), (["--outcome_retention=soon"], {}, "outcome_retention"),
                                 (["--bos_records=x"], {}, "--bos_instance"),
                                 (["--bos_records=x", "--bos_instance=uk", "--continuous_backup"], {}, "Import the"),
                                 (["--tls_key_file=x"], {}, "--tls_certificate_file"),
                                 (["--read_clients_header=X-Read"], {}, "write_clients_header"),
                                 (["--caller_rate=-1"], {}, "limit"), (["--callers_max=0"], {}, "--callers_max"),
                                 (["--gateway_only", "--consume_commands"], {}, "a gateway has no log"),
                                 (["--gateway_only"], {"GATEWAY_BOS": "uk:bos"}, "BENEFICIARY_BOS"),
                                 (["--queries_only"], {"QUERY_DATA_DIR": "x"}, "BENEFICIARY_DATA_DIR"),
                                 ([], {"BENEFICIARY_COMMAND_MUST_EXIST": "true"}, "BENEFICIARY_MUST_EXIST"),
                                 (["--dry_run"], {}, "--bos_records"),
                                 ([brokers, "--cluster=j", "--bos_instance=uk"], {}, "--gateway_only"),
                                 ([brokers, "--consume_commands", "--bos_instance=uk"], {}, "--gateway_only"),
                                 ([brokers, "--consume_commands", "--switch_admin=x"], {}, "--gateway_only"),
                                 ([brokers, "--cluster=j", "--cluster_partitions=-1"], {}, "--cluster_partitions"),
                                 (["left over"], {}, "left over"), (["--outcome_retention=-1s"], {}, "retention"),
                                 (["--state_cache_mib=0"], {}, "--state_cache_mib"),
                                 (["--spill_file_mib=-1"], {}, "--spill_file_mib"),
                                 ([f"--config={config}"], {}, "bad.conf:2")):
            done = run(f"--data_dir={self.data_dir}", *flags, env=env)
            self.assertEqual(done.returncode, 2, (flags, done.stderr))
            self.assertIn(told, done.stderr)
            self.assertFalse(os.path.exists(self.data_dir))

    def test_a_dry_run_says_why_records_cause_nothing(self):
        records = os.path.join(self.directory.name, "records.ndjson")
        with open(records, "w") as file:
            json.dump({"topic": "bos.public.core_bank", "partition": 0, "offset": 0, "key": {"id": 1},
                       "value": {"id": 1, "name": "Bank"}}, file)
        done = run(f"--data_dir={self.data_dir}", "--dry_run", f"--bos_records={records}", "--bos_instance=uk")
        self.assertEqual((done.returncode, done.stdout), (0, ""))
        self.assertIn("ExtractNewRecordState", done.stderr)
        self.assertFalse(os.path.exists("/dead-letters"))

    def test_what_cannot_be_opened_exits_with_1_and_is_named(self):
        for flags, told in ((["--bos_records=/nonexistent/file", "--bos_instance=uk"], "/nonexistent/file"),
                            (["--http_address=256.1.1.1:1", "--behind_proxy"], "256.1.1.1"),
                            ([f"--bos_records={SAMPLE}", "--bos_instance=U K"], "instance")):
            done = run(f"--data_dir={self.data_dir}", "--http_address=127.0.0.1:0", "--grpc_address=127.0.0.1:0",
                       "--admin_address=127.0.0.1:0", *flags)
            self.assertEqual(done.returncode, 1, (flags, done.stderr))
            self.assertIn(told, done.stderr)

    def test_no_refusal_advises_opening_its_personal_data_to_everyone(self):
        done = run(f"--data_dir={self.data_dir}", "--http_address=0.0.0.0:0")
        self.assertRegex(done.stderr, "beyond loopback.*--behind_proxy")
        self.assertNotIn("--open_access", done.stderr)

    def test_a_second_process_on_the_directory_exits_at_once_and_says_why(self):
        with Service(BINARY, self.data_dir) as first:
            done = run(f"--data_dir={self.data_dir}", "--http_address=127.0.0.1:0")
            self.assertEqual(done.returncode, 1)
            self.assertIn("another process", done.stderr)
            self.assertIn(self.data_dir, done.stderr)
            self.assertEqual(verify(BINARY, self.data_dir)[0], 1)
            self.assertEqual(first.request("GET", "/livez", edge="admin")[0], 200)
            self.assertEqual(first.stop(), 0)
        with Service(BINARY, self.data_dir) as again:
            self.assertEqual(again.stop(), 0)

    def test_settings_come_from_the_environment_and_a_file_too(self):
        config = os.path.join(self.directory.name, "ok.conf")
        with open(config, "w") as file:
            file.write(f"# of this test\ndata_dir = {self.data_dir}\nbos_instance = uk\n")
        done = run("--dry_run", f"--config={config}", env={"BENEFICIARY_BOS_RECORDS": SAMPLE})
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn('"command_id"', done.stdout)

    def test_with_a_certificate_rest_is_spoken_through_tls_only_and_to_known_clients(self):
        certificates = tempfile.TemporaryDirectory(prefix="daybook-tls-")
        self.addCleanup(certificates.cleanup)
        authority = Authority(certificates.name)
        key, certificate = authority.issue_server()
        flags = [f"--tls_certificate_file={certificate}", f"--tls_key_file={key}"]
        with Service(BINARY, self.data_dir, *flags, f"--tls_client_ca_file={authority.certificate}") as service:
            context = ssl.create_default_context(cafile=authority.certificate)
            target = f"https://127.0.0.1:{service.ports['rest']}/v1/beneficiaries/x"
            with self.assertRaises((OSError, http.client.HTTPException)):
                urllib.request.urlopen(target, context=context, timeout=30)
            client_key, client_certificate = authority.issue_client()
            context.load_cert_chain(client_certificate, client_key)
            with self.assertRaises(urllib.error.HTTPError) as answered:
                urllib.request.urlopen(target, context=context, timeout=30)
            self.assertEqual(answered.exception.code, 404)
            self.assertIn("application/problem+json", answered.exception.headers["Content-Type"])
            answered.exception.close()
            with self.assertRaises((OSError, http.client.HTTPException)):
                service.request("GET", "/v1/beneficiaries/x")
            self.assertEqual(service.stop(), 0)

    def test_callers_are_restricted_and_limited_as_configured_and_refusals_counted(self):
        flags = ("--identity_header=X-Who", "--read_clients_header=X-Reads", "--write_clients_header=X-Writes",
                 "--caller_rate=0.001", "--caller_burst=3", f"--bos_records={SAMPLE}", "--bos_instance=uk")
        with Service(BINARY, self.data_dir, *flags) as service:
            def get(target, **headers):
                status, answered, body = service.request(
                    "GET", target, {name.replace("_", "-"): value for name, value in headers.items()})
                return status, answered, body.decode()

            mine, compat = "/v1/clients/EBPCLI000001/beneficiaries", "/client/beneficiaries?client_id=EBPCLI000001"
            self.assertEqual(get(mine)[0], 401)
            self.assertEqual(get(mine, X_Who="ebo", X_Reads="EBPCLI000001")[0], 200)
            self.assertEqual(get(mine, X_Who="ebo", X_Reads="EBPCLI000002")[0], 403)
            self.assertEqual(get(compat, X_Who="ebo", X_Reads="")[::2],
                             (403, '{"detail":"You do not have permission to perform this action."}'))
            status, answered, _ = get(mine, X_Who="ebo", X_Reads="EBPCLI000001")
            self.assertEqual(status, 429)
            self.assertGreater(int(answered["Retry-After"]), 900)
            self.assertEqual(get(compat, X_Who="other", X_Reads="*")[0], 200)
            metrics = service.request("GET", "/metrics", edge="admin")[2].decode()
            self.assertIn('requests_refused_total{edge="rest",reason="IDENTITY_REQUIRED"} 1', metrics)
            self.assertIn('requests_refused_total{edge="rest",reason="RATE_LIMITED"} 1', metrics)
            self.assertEqual(service.stop(), 0)

    def test_a_dry_run_prints_commands_and_keeps_nothing(self):
        done = run(f"--data_dir={self.data_dir}", "--dry_run", f"--bos_records={SAMPLE}", "--bos_instance=uk")
        self.assertEqual(done.returncode, 0, done.stderr)
        lines = [json.loads(line) for line in done.stdout.splitlines()]
        self.assertGreater(len(lines), 80)
        self.assertEqual({line["stream"].split("/")[0] for line in lines}, {"beneficiary", "client"})
        self.assertFalse(os.path.exists(self.data_dir))

    def test_it_is_ready_when_all_is_visible_and_ingesting_again_changes_nothing(self):
        flags = (f"--bos_records={SAMPLE}", "--bos_instance=uk")
        with Service(BINARY, self.data_dir, *flags) as service:
            report = service.wait_line("recorded changes were read")
            self.assertEqual(report["records"], 746)
            self.assertGreater(report["commands"], 80)
            for page, told in (("/readyz?verbose", "[+]gateway ok"), ("/livez", "ok"), ("/version", '"beneficiary"'),
                               ("/metrics", "projection_lag_events"), ("/metrics", "gateway_records 746"),
                               ("/metrics", 'commands{result="committed"}')):
                status, _, body = service.request("GET", page, edge="admin")
                self.assertEqual(status, 200)
                self.assertIn(told, body.decode())
            first = service.request("GET", "/client/beneficiaries?client_id=EBPCLI000001")
            self.assertEqual(first[0], 200)
            self.assertEqual(service.stop(), 0)
        with Service(BINARY, self.data_dir, *flags) as service:
            report = service.wait_line("recorded changes were read")
            self.assertEqual(report["commands"], 0)
            self.assertEqual(report["skipped"], 746)
            self.assertEqual(service.request("GET", "/client/beneficiaries?client_id=EBPCLI000001")[2], first[2])
            self.assertEqual(service.stop(), 0)
        code, text = verify(BINARY, self.data_dir)
        self.assertEqual(code, 0, text)
        self.assertIn("sound", text)

    def test_a_transaction_that_a_file_holds_in_part_is_reported_until_its_rest_is_read(self):
        with gzip.open(SAMPLE, "rt", encoding="utf-8") as sample:
            lines = sample.readlines()
        lost = [line for line in lines if "core_bankaccount" in json.loads(line)["topic"]
                and (json.loads(json.loads(line)["value"] or "{}").get("transaction"))][-1]
        record = json.loads(lost)
        number = json.loads(record["value"])["transaction"]["id"].partition(":")[0]
        part, rest = (pathlib.Path(self.directory.name, name) for name in ("part.ndjson", "rest.ndjson"))
        part.write_text("".join(line for line in lines if line is not lost), "utf-8")
        rest.write_text(json.dumps(record | {"offset": 10 ** 6}), "utf-8")

        def listed(service):
            service.wait_line("recorded changes were read")
            status, _, body = service.request("GET", "/incomplete-transactions", edge="admin")
            self.assertEqual(status, 200)
            found = json.loads(body)["transactions"]
            metrics = service.request("GET", "/metrics", edge="admin")[2].decode()
            self.assertIn(f"gateway_incomplete_transactions {len(found)}\n", metrics)
            readiness = service.request("GET", "/readyz?verbose", edge="admin")[2].decode()
            self.assertEqual("wait for an incomplete transaction" in readiness, bool(found), readiness)
            return found

        with Service(BINARY, self.data_dir, f"--bos_records={part}", "--bos_instance=uk",
                     until=Service.SERVING) as service:
            (one,) = listed(service)
            line = service.wait_line("a source transaction is incomplete")
            self.assertEqual((line["level"], line["transaction"], line["lacks"]), ("warning", number, "changes"))
            self.assertIn("public.core_bankaccount", line["arrived"])
            self.assertEqual((one["source"], one["transaction"]), ("uk", int(number)))
            self.assertEqual([table["table"] for table in one["tables"] if table["arrived"] < table["expected"]],
                             ["public.core_bankaccount"])
            self.assertEqual(service.stop(), 0)
        for file, wanted in ((part, [one]), (rest, [])):
            with Service(BINARY, self.data_dir, f"--bos_records={file}", "--bos_instance=uk",
                         until=Service.SERVING) as service:
                self.assertEqual(listed(service), wanted)
                self.assertEqual(service.stop(), 0)

    def test_a_row_that_a_snapshot_lacks_is_named_and_counted(self):
        records = os.path.join(self.directory.name, "records.ndjson")
        with open(records, "w") as file:
            for offset, (row, lsn, phase) in enumerate(((7, 10, "first"), (8, 10, "true"), (9, 10, "last"),
                                                        (7, 20, "first"), (9, 20, "last"))):
                at = "2026-01-02T03:04:05Z"
                value = {"op": "r", "before": None,
                         "after": {"id": row, "client_ref": f"EBPCLI00000{row}", "name": "Ann", "status": "active",
                                   "created": at, "modified": at},
                         "source": {"ts_ms": 1700000000000, "snapshot": phase, "schema": "public",
                                    "table": "clients_client", "txId": 1, "lsn": lsn}}
                record = {"topic": "bos.public.clients_client", "partition": 0, "offset": offset,
                          "key": json.dumps({"id": row}), "value": json.dumps(value)}
                file.write(json.dumps(record) + "\n")
        with Service(BINARY, self.data_dir, f"--bos_records={records}", "--bos_instance=uk") as service:
            line = service.wait_line("the snapshot lacks rows")
            self.assertEqual((line["level"], line["missing"], line["first"]),
                             ("warning", 1, "public.clients_client 8"))
            metrics = service.request("GET", "/metrics", edge="admin")[2].decode()
            self.assertIn("gateway_rows_missing_from_snapshot 1\n", metrics)
            self.assertIn("gateway_commands 3\n", metrics)
            refused = self.missing_rows("list")
            self.assertEqual(refused.returncode, 1)
            self.assertIn("another process", refused.stderr)
            self.assertEqual(service.stop(), 0)
        # With the service stopped they are listed, and forgotten.
        for action, told in (("list", "newest snapshot: 1"), ("forget", "uk: rows forgotten: 1"),
                             ("list", "newest snapshot: 0")):
            done = self.missing_rows(action)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn(told, done.stdout)
            self.assertEqual("uk public.clients_client 8\n" in done.stdout, "snapshot: 0" not in told)
        with Service(BINARY, self.data_dir, f"--bos_records={records}", "--bos_instance=uk") as service:
            self.assertEqual(service.wait_line("recorded changes were read")["commands"], 0)
            self.assertEqual(service.stop(), 0)

    def missing_rows(self, action):
        return run(f"--data_dir={self.data_dir}", "--bos_instance=uk", f"--missing_rows={action}")

    def test_records_of_another_bos_are_other_beneficiaries(self):
        told = []
        for instance in ("uk", "eu"):  # the same topics, offsets and keys
            with Service(BINARY, self.data_dir, f"--bos_records={SAMPLE}", f"--bos_instance={instance}") as service:
                report = service.wait_line("recorded changes were read")
                _, _, body = service.request("GET", "/v1/clients/EBPCLI000001/beneficiaries?limit=200")
                told.append((report["commands"], report["skipped"], json.loads(body)["items"]))
                self.assertEqual(service.stop(), 0)
        self.assertEqual(told[0][:2], told[1][:2])
        self.assertGreater(told[0][0], 80)
        self.assertGreater(len(told[0][2]), 0)
        self.assertEqual(len({item["id"] for item in told[1][2]}), 2 * len(told[0][2]))

    def test_a_directory_without_a_log_needs_init_once(self):
        def serves_from(service):
            directory = json.loads(service.request("GET", "/status", edge="admin")[2])["data_dir"]
            metrics = service.request("GET", "/metrics", edge="admin")[2].decode()
            self.assertIn(f"\ndata_dir_new {int(directory['new'])}\n", metrics)
            self.assertRegex(metrics, r"\ndata_dir_bytes [1-9]")
            return directory

        flags = (f"--data_dir={self.data_dir}", "--http_address=127.0.0.1:0", "--grpc_address=", "--admin_address=")
        self.assertIn(f"there is no data in {self.data_dir}", run(*flags, "--must_exist").stderr)
        self.assertFalse(os.path.exists(self.data_dir))
        os.mkdir(self.data_dir, 0o700)
        done = run(*flags)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertRegex(done.stderr, f"there is no data in {self.data_dir}.*--init")
        self.assertEqual(os.listdir(self.data_dir), [])
        for other, told in (("--verify", "one task"), ("--queries_only", "has no log")):
            self.assertIn(told, run(*flags, "--init", other).stderr)
        self.assertEqual(run(*flags, "--init", "--must_exist").returncode, 0)
        again = run(*flags, "--init")
        self.assertEqual(again.returncode, 1)
        self.assertIn("already has a log", again.stderr)
        for _ in range(2):
            with Service(BINARY, self.data_dir, "--must_exist") as service:
                self.assertEqual(serves_from(service), {"path": self.data_dir, "new": True})
                self.assertEqual(service.stop(), 0)
        with Service(BINARY, self.data_dir, f"--bos_records={SAMPLE}", "--bos_instance=uk") as service:
            self.assertEqual(service.stop(), 0)
        with Service(BINARY, self.data_dir, "--must_exist") as service:
            self.assertEqual(serves_from(service), {"path": self.data_dir, "new": False})
            self.assertEqual(service.stop(), 0)

    def test_verify_of_nothing_says_so(self):
        code, text = verify(BINARY, self.data_dir)
        self.assertEqual(code, 1)
        self.assertIn("holds no events", text)


if __name__ == "__main__":
    BINARY = os.path.abspath(sys.argv.pop(1))
    unittest.main(verbosity=2)
