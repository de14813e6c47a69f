"""Shows which changes of settings and routes break their users, and which do not.

Run by ctest; by hand: surface_test.py
"""

import copy
import json
import re
import unittest

from tests.repo.promise import routes, surface
from tests.repo.promise.contract import Comparison, without_prose
from tests.repo.promise.surface import contracts, settings

HELP = """tool: Does things.

Settings: --name=value. Environment: TOOL_NAME in capitals.

Edges:
  --address  (default "127.0.0.1:1")
      where it listens
  --limit  (default )
      how many
"""

NAMED = {"type": "object", "required": ["name"], "properties": {"name": {"type": "string", "enum": ["a", "b"]},
                                                                "title": {"type": "string"}}}
DOCUMENT = {
    "paths": {"/things/{id}": {"put": {
        "summary": "Changes a thing",
        "parameters": [{"$ref": "#/components/parameters/id"},
                       {"name": "limit", "in": "query", "schema": {"type": "integer", "maximum": 9}}],
        "requestBody": {"content": {"application/json": {"schema": {"$ref": "#/components/schemas/Thing"}}}},
        "responses": {"200": {"content": {"application/json": {"schema": {"$ref": "#/components/schemas/Thing"}}}}},
    }}},
    "components": {"parameters": {"id": {"name": "id", "in": "path", "required": True, "schema": {"type": "string"}}},
                   "schemas": {"Thing": NAMED}},
}


class SettingsTest(unittest.TestCase):
    def broken(self, before, after):
        self.assertIn(before, HELP)
        return [name for name, _ in settings("tool", HELP, HELP.replace(before, after))]

    def test_names_defaults_and_variables_stay(self):
        self.assertEqual(self.broken("--limit", "--max"), ["tool:--limit"])
        self.assertEqual(self.broken("127.0.0.1:1", "0.0.0.0:1"), ["tool:--address"])
        self.assertEqual(self.broken("TOOL_NAME", "THING_NAME"), ["tool:environment"])

    def test_texts_and_new_settings_are_free(self):
        self.assertEqual(self.broken("where it listens", "where it answers"), [])
        self.assertEqual(self.broken("Edges:\n", "Edges:\n  --more  (default 1)\n      more\n"), [])


class RecordingTest(unittest.TestCase):
    """Takes the recording for today's state, with one line removed."""

    def without(self, file, line):
        texts = surface.recorded()
        texts[file], removed = re.subn(rf"^{line}\n", "", texts[file], flags=re.MULTILINE)
        self.assertEqual(removed, 1, line)
        return surface.findings(texts)

    def test_a_removed_flag_is_reported(self):
        self.assertEqual(self.without("help/beneficiary.txt", "  --cluster .*"), ["beneficiary:--cluster: is gone"])
        self.assertEqual(self.without("help/payee.txt", "  --data_dir .*"), ["payee:--data_dir: is gone"])

    def test_a_removed_subcommand_action_or_option_is_reported(self):
        for name in ("daybook:backup", "daybook:backup:--keep=", "daybook:models:rebuild"):
            self.assertEqual(self.without("subcommands.txt", name), [f"{name}: is gone"])

    def test_a_removed_program_is_reported(self):
        texts = surface.recorded()
        del texts["help/transfers.txt"]
        self.assertEqual(surface.findings(texts), ["help/transfers.txt: the program is gone"])

    def test_an_integration_is_compared_by_itself(self):
        self.assertEqual(self.without("help/daybook-tables.txt", "  daybook-tables resolve"),
                         ["daybook-tables:resolve: is gone"])
        texts = surface.recorded()
        del texts["help/daybook-mongo.txt"]
        self.assertEqual(surface.findings(texts, ["", "daybook-tables"]), [])
        self.assertEqual(surface.findings(texts, ["daybook-mongo"]), ["help/daybook-mongo.txt: the program is gone"])

    def test_a_removed_admin_route_is_reported(self):
        route = "beneficiary+cluster:admin:GET:/cluster"
        self.assertEqual(routes.findings([other for other in routes.recorded() if other != route]),
                         [f"{route}: is gone"])


class ContractsTest(unittest.TestCase):
    def test_each_line_stays_and_more_may_come(self):
        old = "field a.B.c = 1 int32\ntopic t = partitions 1\n"
        self.assertEqual(list(contracts(old, old + "topic u = partitions 1\n")), [])
        self.assertEqual(list(contracts(old, "field a.B.c = 2 int32\n")),
                         [("field:a.B.c", "was 1 int32, is 2 int32"), ("topic:t", "was partitions 1, is gone")])


class RoutesTest(unittest.TestCase):
    def setUp(self):
        self.new = copy.deepcopy(DOCUMENT)
        self.put = self.new["paths"]["/things/{id}"]["put"]
        self.thing = self.new["components"]["schemas"]["Thing"]

    def broken(self):
        return [name.removeprefix("PUT:/things/{id}") for name, _ in Comparison(DOCUMENT, self.new).findings()]

    def test_more_is_allowed(self):
        self.new["paths"]["/more"] = {"get": {}}
        self.put["parameters"].append({"name": "q", "in": "query", "schema": {"type": "string"}})
        self.put["responses"]["404"] = {}
        self.put["summary"] = "Another text"
        self.thing["properties"]["more"] = {"type": "string"}
        self.thing["properties"]["name"]["enum"].append("c")
        self.assertEqual(self.broken(), [])

    def test_the_recording_leaves_out_prose_but_not_a_field_called_title(self):
        del self.put["summary"]
        self.assertEqual(json.loads(without_prose(DOCUMENT)), self.new)

    def test_a_parameter_may_lose_its_pattern_and_get_no_other(self):
        patterned = copy.deepcopy(DOCUMENT)
        patterned["paths"]["/things/{id}"]["put"]["parameters"][1]["schema"]["pattern"] = "^x$"
        self.assertEqual(list(Comparison(patterned, DOCUMENT).findings()), [])
        changed = copy.deepcopy(patterned)
        changed["paths"]["/things/{id}"]["put"]["parameters"][1]["schema"]["pattern"] = "^y$"
        self.assertEqual(len(list(Comparison(patterned, changed).findings())), 1)

    def test_a_path_a_method_or_a_parameter_that_is_gone_is_missed(self):
        self.put["parameters"].pop()
        self.assertEqual(self.broken(), [":limit"])
        del self.new["paths"]["/things/{id}"]["put"]
        self.assertEqual(self.broken(), [""])

    def test_a_field_that_is_gone_or_another_is_missed_where_it_is_sent_and_where_it_is_answered(self):
        del self.thing["properties"]["title"]
        self.thing["properties"]["name"]["type"] = "integer"
        places = self.broken()
        self.assertEqual(len(places), 4)
        self.assertTrue(places[1].startswith(":requestBody") and places[1].endswith("properties:title"), places)

    def test_callers_need_not_send_more_and_get_no_less(self):
        self.thing["required"] = ["name", "title"]
        self.assertEqual(self.broken(), [":requestBody:content:application/json:schema:required"])
        self.thing["required"] = []
        self.assertEqual(self.broken(), [":responses:200:content:application/json:schema:required"])
        self.thing["required"] = ["name"]
        self.put["parameters"][1]["required"] = True
        self.assertEqual(self.broken(), [":limit"])


if __name__ == "__main__":
    unittest.main()
