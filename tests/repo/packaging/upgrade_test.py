"""The Debian packages migrate the files of release 0.5.0, whose scripts and settings are in release_0_5/."""

import pathlib
import shutil
import stat
import tempfile
import unittest

from tests import ROOT
from tests.needs import skip
from tests.repo.packaging.scratch_system import ScratchSystem

SCRIPTS, SETTINGS = ROOT / "packaging/debian", ROOT / "packaging/etc"
# Each continuation line looks like a variable that is migrated.
SECRETS = """PREFIX_KAFKA_SASL_PASSWORD="it's \\"GATEWAY_\\" # $HOME
GATEWAY_EDITION=2027"
  PREFIX_KAFKA_PROPERTIES = 'a\\
QUERY_B="c'
PREFIX_INSTANCE=it's\\
GATEWAY_D=é
PREFIX_LOG_LEVEL=debug
# GATEWAY_LOG_LEVEL="debug
https_proxy=http://GATEWAY_1:3128
"""


class UpgradeTest(unittest.TestCase):
    def setUp(self) -> None:
        self.system = ScratchSystem(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "root")
        self.etc = self.system.etc
        self.system.install_earlier()

    def upgrade(self, version: str = "0.6.0") -> str:
        return self.system.install(SCRIPTS, SETTINGS, version)

    def write(self, name: str, text: str) -> None:
        (self.etc / name).write_text(text, "utf-8")

    def read(self, name: str) -> str:
        return (self.etc / name).read_text("utf-8")

    def files(self) -> dict[str, str]:
        return {file.name: self.read(file.name) for file in self.etc.iterdir() if file.name != "peer-secret"}

    def test_an_unmodified_installation_becomes_like_a_new_one(self) -> None:
        self.assertIn("GATEWAY_EDITION=2027", self.read("beneficiary-gateway.edition"))
        self.assertIn("strict access rules", self.upgrade())
        shipped = {file.name: file.read_text("utf-8") for file in SETTINGS.glob("beneficiary*.conf")}
        self.assertEqual(self.files(), shipped)
        self.system.dpkg("--purge", "beneficiary")
        self.assertNotRegex(self.upgrade(), "strict|Updated")
        self.assertEqual(self.files(), shipped)

    def test_a_private_secret_is_generated_once_and_a_purge_removes_it(self) -> None:
        self.assertIn("No service was restarted", self.upgrade())
        secret = self.read("peer-secret")
        self.assertRegex(secret, r"\A[0-9a-f]{64}\Z")
        self.assertEqual(stat.S_IMODE((self.etc / "peer-secret").stat().st_mode), 0o640)
        self.assertNotRegex(self.upgrade("0.6.1"), f"restarted|{secret}")
        self.assertEqual(self.read("peer-secret"), secret)
        self.system.dpkg("--purge", "beneficiary")
        self.assertFalse((self.etc / "peer-secret").exists())
        self.upgrade()
        self.assertNotEqual(self.read("peer-secret"), secret)

    def test_modified_settings_lose_only_the_removed_ones(self) -> None:
        kept = {file.name: file.read_text("utf-8") + "log_level = debug\n" for file in self.etc.glob("*.conf")}
        for name, text in kept.items():
            self.write(name, f"edition = 2027\n{text}\tend_event_streams=false # old clients\n")
        self.upgrade()
        self.assertEqual({name: self.read(name) for name in kept}, kept)

    def test_a_role_keeps_the_defaults_of_its_former_program(self) -> None:
        self.write("beneficiary-gateway.conf", "#admin_address = 0.0.0.0:1\nbos = uk:bos-uk")
        self.upgrade()
        self.assertEqual(self.read("beneficiary-gateway.conf").splitlines()[1:],
                         ["bos = uk:bos-uk", "data_dir = beneficiary-gateway-data", "admin_address = 127.0.0.1:9092"])

    def test_variables_get_todays_prefix_and_keep_their_values_and_mode(self) -> None:
        prefixes = {"beneficiary": "BENEFICIARY", "beneficiary-command": "BENEFICIARY_COMMAND",
                    "beneficiary-gateway": "GATEWAY", "beneficiary-query": "QUERY", "beneficiary-switch": "SWITCH"}
        for unit, prefix in prefixes.items():
            self.write(f"{unit}.env", f"PREFIX_EDITION=0\n{SECRETS}".replace("PREFIX", prefix))
            (self.etc / f"{unit}.env").chmod(0o640)
        said = self.upgrade()
        for unit, prefix in prefixes.items():
            self.assertEqual(self.read(f"{unit}.env"),
                             SECRETS.replace("PREFIX", prefix if prefix == "SWITCH" else "BENEFICIARY"), unit)
            self.assertEqual(stat.S_IMODE((self.etc / f"{unit}.env").stat().st_mode), 0o640)
        self.assertNotIn("HOME", said)

    def test_the_variables_of_other_roles_stay_without_effect_also_if_the_migration_is_repeated(self) -> None:
        for unit in ("beneficiary", "beneficiary-gateway"):
            self.write(f"{unit}.env", "BENEFICIARY_A=1\nGATEWAY_COMMAND_PARTITIONS=2\nQUERY_A='3\n4'\n")
        for version in ("0.6.0~1", "0.6.0"):
            self.upgrade(version)
            self.assertEqual(self.read("beneficiary.env"),
                             "BENEFICIARY_A=1\n#GATEWAY_COMMAND_PARTITIONS=2\n#QUERY_A='3\n#4'\n")
            self.assertEqual(self.read("beneficiary-gateway.env"),
                             "#BENEFICIARY_A=1\nBENEFICIARY_COMMAND_PARTITIONS=2\n#QUERY_A='3\n#4'\n")

    def test_a_link_is_reported_and_left_alone(self) -> None:
        self.write("shared", "QUERY_A=1\n")
        (self.etc / "beneficiary-query.env").symlink_to("shared")
        self.assertIn("beneficiary-query.env is a symbolic link", self.upgrade())
        self.assertTrue((self.etc / "beneficiary-query.env").is_symlink())
        self.assertEqual(self.read("shared"), "QUERY_A=1\n")

    def test_a_removed_setting_that_clients_rely_on_stops_the_upgrade_before_it_changes_anything(self) -> None:
        for name, text in (("beneficiary.conf", "end_event_streams = true\n"),
                           ("beneficiary-query.env", 'QUERY_END_EVENT_STREAMS="1"\n')):
            self.write(name, text)
            before = self.files()
            with self.assertRaisesRegex(AssertionError, f"(?s){name} turns on end_event_streams.*wait=0"):
                self.upgrade()
            self.assertEqual(self.files(), before)
            self.write(name, "")
        self.assertIn("strict access rules", self.upgrade())


if __name__ == "__main__":
    if shutil.which("dpkg") is None:
        skip("dpkg is not installed")
    unittest.main(verbosity=2)
