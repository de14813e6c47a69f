"""`daybook models` on a running service: an event that cannot be applied, and a new version of a read model.

    models_test.py PARCELS DAYBOOK
"""

import json
import time
import urllib.request

from tests.system.parcels import case


class ModelsTest(case.ParcelsCase):
    def models(self, *arguments: str, fails: bool = False) -> str:
        return self.daybook("models", f"--admin={self.admin}", *arguments, code=1 if fails else 0)

    def wait_until_level(self, parked: int) -> None:
        """Until the read models have met every event, and so many are parked. ctest ends what never comes."""
        while True:
            models = json.loads(self.models("--json"))["models"]
            if sum(model["parked_events"] for model in models) == parked and not any(m["lag_events"] for m in models):
                return
            time.sleep(0.01)

    def etag(self, path: str) -> str:
        with urllib.request.urlopen(f"http://{self.rest}{path}", timeout=60) as response:
            return str(response.headers["ETag"])

    def test_models_are_repaired_and_replaced(self) -> None:
        self.start(1)
        status, body = self.send("POST", "/clients/ACME/parcels", '{"to":"Riga"}', Idempotency_Key="k",
                                 Prefer="wait=20", Content_Type="application/json")
        self.assertEqual(status, 201, body)
        path = "/parcels/" + json.loads(body)["id"]
        status, body = self.send("PATCH", path, '{"grams":13}', If_Match="*", Prefer="wait=20",
                                 Content_Type="application/json")
        self.assertEqual(status, 202, body)
        key = "parcel/" + path.rpartition("/")[2]

        self.start(1)  # what is parked survives, and is tried again
        self.wait_until_level(parked=2)
        self.assertIn("changes-parked", self.send("GET", path)[1])
        self.assertIn("parcels.v1 could not apply 1 events: daybook models", self.models())
        letters = json.loads(self.daybook("dead-letters", self.admin, "--json"))["letters"]
        letter = next(one["id"] for one in letters if one["kept_in"] == "read-models/parcels.v1")
        self.assertIn("13 grams", self.daybook("dead-letters", self.admin))
        shown = json.loads(self.daybook("dead-letters", self.admin, "show", letter, "--json"))
        self.assertEqual(shown["value"], [{"daybook_test.v1.Weighed": {"grams": "99"}}])
        self.assertIn("1 of 1 were not resent", self.daybook("dead-letters", self.admin, "resend", letter, code=1))
        self.assertIn("13 grams", self.models("parked", "parcels.v1"))
        self.assertIn("0 events applied, 0 dropped, 1 still parked", self.models("retry", "parcels.v1", key))
        other = next(one["id"] for one in letters if one["kept_in"] == "read-models/parcels_by_client.v1")
        self.assertIn("1 discarded", self.daybook("dead-letters", self.admin, "discard", other))
        self.assertIn("no events of parcels.v1", self.models("skip", "parcels.v1", "parcel/nobody", fails=True))

        self.start(2)  # the release with the correction
        self.wait_until_level(parked=0)
        self.assertIn('"to":"Riga"', self.send("GET", path)[1])
        self.assertIn('"grams":13', self.send("GET", path)[1])
        self.assertNotIn("could not apply", self.models())
        self.assertRegex(self.models(), r"parcels\.v2 +2 +0 +0  not served")
        self.models("serve", "parcels.v2")
        self.assertIn('"to":"RIGA"', self.send("GET", path)[1])
        self.models("serve", "parcels.v1")
        self.assertIn('"to":"Riga"', self.send("GET", path)[1])
        self.assertIn("is served", self.models("remove", "parcels.v1", fails=True))
        self.models("serve", "parcels.v2")
        self.models("remove", "parcels.v1")

        self.start(2)
        self.wait_until_level(parked=0)
        self.assertIn('"to":"RIGA"', self.send("GET", path)[1])
        self.assertNotIn("parcels.v1", self.models())

        self.assertIn("there is no projection", self.models("rebuild", "parcels.v1", fails=True))
        self.assertIn("is not being rebuilt", self.models("cancel", "parcels.v2", fails=True))
        old_tag = self.etag(path)
        self.assertIn("rebuilt", self.models("rebuild", "parcels.v2", "--wrong"))
        self.assertIn('"to":"RIGA"', self.send("GET", path, If_None_Match=old_tag)[1])
        new_tag = self.etag(path)
        self.kill()
        self.assertIn("there is no read model parcels.v9",
                      self.daybook("models", self.data_dir, "rebuild", "parcels.v9", code=1))
        self.daybook("models", self.data_dir, "rebuild", "parcels.v2")
        self.assertNotIn("parcels.v2", self.daybook("models", self.data_dir))
        self.start(2)
        self.wait_until_level(parked=0)
        self.assertIn('"to":"RIGA"', self.send("GET", path, If_None_Match=old_tag)[1])
        self.assertEqual(self.send("GET", path, If_None_Match=new_tag)[0], 304)
        status, body = self.send("PATCH", path, '{"grams":14}', If_Match=new_tag, Content_Type="application/json")
        self.assertLess(status, 300, body)


if __name__ == "__main__":
    case.main()
