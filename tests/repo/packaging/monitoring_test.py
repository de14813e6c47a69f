"""The alert rules and the dashboard: promtool takes them, their metrics exist, and the pages for operators explain each
alert, and name the same next steps as the switch."""

import json
import pathlib
import re
import subprocess
import sys
import unittest

from tests import ROOT
from tests.needs import need_programs

FOLDER = ROOT / "packaging" / "monitoring"
PAGE = ROOT / "examples" / "beneficiary" / "docs" / "alerts.md"
MANUAL = ROOT / "docs" / "operate" / "monitor.md"
REMEDIES = ROOT / "examples" / "beneficiary" / "migration" / "switch" / "diagnosis.cc"
METRIC = re.compile(r"\b[a-z]+(?:_[a-z0-9]+)+\b")
# Words of PromQL, labels, and what Prometheus adds.
NO_METRIC = {"histogram_quantile", "count_over_time", "max_over_time", "answered_by"}
SUFFIX = re.compile(r"_(bucket|sum|count)$")


def promtool(*arguments: str | pathlib.Path) -> str:
    done = subprocess.run(
        ["promtool", *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False
    )
    if done.returncode != 0:
        raise AssertionError(f"promtool {' '.join(map(str, arguments))}:\n{done.stdout}")
    return done.stdout


def alerts() -> dict[str, str]:
    """The text of each rule, by its name."""
    _, *rules = (FOLDER / "alerts.yml").read_text("utf-8").split("- alert: ")
    return {rule.partition("\n")[0]: rule for rule in rules}


def expressions() -> list[str]:
    """Of the rules and of the dashboard."""
    found = [rule.partition("expr: ")[2].partition(" labels:")[0].partition(" for:")[0] for rule in alerts().values()]
    panels = json.loads((FOLDER / "dashboard.json").read_text("utf-8"))["panels"]
    return found + [target["expr"] for panel in panels for target in panel["targets"]]


class PromtoolTest(unittest.TestCase):
    def test_promtool_takes_the_files(self) -> None:
        self.assertIn(f"{len(alerts())} rules found", promtool("check", "config", FOLDER / "prometheus.yml"))

    def test_the_alerts_fire_when_they_should(self) -> None:
        promtool("test", "rules", pathlib.Path(__file__).with_name("alerts_test.yml"))


class MonitoringTest(unittest.TestCase):
    def test_each_alert_says_what_to_do_and_has_a_section_for_it(self) -> None:
        sections = re.findall(r"^### (\w+)$", PAGE.read_text("utf-8"), re.MULTILINE)
        general = re.findall(r"^\| `([A-Z]\w+)` \|", MANUAL.read_text("utf-8"), re.MULTILINE)
        self.assertEqual({*sections, *general}, set(alerts()))
        for name, rule in alerts().items():
            for annotation in ("summary", "do"):
                self.assertRegex(rule, rf'\n +{annotation}: ".+"\n', name)
            page, section = (MANUAL, "alerts") if name in general else (PAGE, name.lower())
            self.assertIn(f"runbook_url: {page.relative_to(ROOT)}#{section}\n", rule + "\n")

    def test_the_page_of_the_switch_and_the_manual_name_the_same_step(self) -> None:
        manual = re.sub(r"\]\([^)]*\)|[\[`]", "", PAGE.read_text("utf-8")).lower().splitlines()
        remedies = re.findall(r'\{"([A-Z_]+)",((?:\s*"[^"]*")+)\}', REMEDIES.read_text("utf-8"))
        self.assertTrue(remedies)
        for reason, text in remedies:
            step = re.split("[.,:]", "".join(re.findall('"([^"]*)"', text)).lower())[0]
            rows = [line for line in manual if line.startswith(f"| {reason.lower()}")]
            self.assertTrue(any(step in row for row in rows), f"{reason}: {step!r} is not in {rows}")

    def test_every_metric_is_one_of_the_programs(self) -> None:
        folders = (ROOT / "framework" / "daybook", ROOT / "examples")
        sources = "".join(file.read_text("utf-8") for folder in folders for file in folder.rglob("*.cc"))
        for expression in expressions():
            without_texts = re.sub(r'"[^"]*"|\{\{[^}]*\}\}', "", expression)
            for name in set(METRIC.findall(without_texts)) - NO_METRIC:
                metric = SUFFIX.sub("", name)
                # Some are put together: "gateway_" + a field's name, the captured database + "_to_query_seconds".
                rest = metric.partition("_")[2]
                parts = (f'"{metric}"', f" {metric} ", f'{{"{rest}", "', f'"_{rest}"')
                self.assertTrue(any(part in sources for part in parts), f"{name} in {expression}")


if __name__ == "__main__":
    if "PromtoolTest" in sys.argv:
        need_programs("promtool")
    unittest.main(verbosity=2)
