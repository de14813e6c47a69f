"""Reads the rows of labels through views, lists and a query, and checks each response."""

import json
import random
import time
from typing import Any
from urllib.parse import quote

from tests.system.random import labels
from tests.system.random.client import RETRIABLE, Client
from tests.system.random.history import Write
from tests.system.random.node import Node


class Unavailable(Exception):
    """A read was refused, and may be retried."""


class LabelReader:
    """Reads one folder at one process."""

    def __init__(self, client: Client, node: Node, folder: str) -> None:
        self.client, self.node, self.folder = client, node, folder
        self._start = time.monotonic()

    def check_after(self, write: Write) -> None:
        """A read with the token of a write has its entry."""
        label = write.effect("label")
        try:
            rows = self._query({"Consistency-Token": write.token})
        except Unavailable:
            return
        weights = self.client.history.weights_during(self._start, time.monotonic())
        if label["weight"] in (weights or ()) and write.entry not in rows.get(label["name"], ()):
            self.client.report.violate(2, "token_ignored", f"{self} lacks {write}, whose token was sent: {rows}")

    def difference(self, wanted: labels.Rows) -> str:
        """The workload must be stopped."""
        try:
            if (found := self._query({})) != wanted:
                return f"the query of {self} has {found} instead of {wanted}"
            for kind in labels.KINDS if self.folder else ():  # a path has no empty parts
                own = {name: entries for name, entries in wanted.items() if labels.KINDS[len(entries) % 2] == kind}
                pairs, totals = self._list(kind)
                if pairs != sorted(own.items()) or totals != {len(own)}:
                    return f"the {kind} list of {self} has {pairs} and the totals {totals}, instead of {own}"
                name = random.choice([name for name in labels.NAMES if name])
                if (entries := self._view(kind, name)) != own.get(name):
                    return f"the {kind} view of {name!r} in {self} has {entries} instead of {own.get(name)}"
        except Unavailable as refusal:
            return str(refusal)
        return ""

    def __str__(self) -> str:
        return f"the folder {self.folder!r} at {self.node}"

    def _query(self, headers: dict[str, str]) -> labels.Rows:
        body = self._get(f"/folders?folder={quote(self.folder, safe='')}", headers)
        return dict(pair for kind in labels.KINDS for pair in self._checked(kind, body[kind]))

    def _list(self, kind: str) -> tuple[list[tuple[str, list[str]]], set[int]]:
        path = f"/{kind}/{quote(self.folder, safe='')}?limit=2&sort={random.choice(('', 'name', '-name'))}"
        pages = [self._get(path, {})]
        while cursor := pages[-1]["next_cursor"]:
            pages.append(self._get(f"{path}&cursor={quote(cursor)}", {}))
        rows = [row for page in pages for row in page["items"]]
        return sorted(self._checked(kind, rows)), {page["total"] for page in pages}

    def _view(self, kind: str, name: str) -> list[str] | None:
        row = self._get(f"/{kind}/{quote(self.folder, safe='')}/{quote(name, safe='')}", {}, may_be_missing=True)
        return self._checked(kind, [row])[0][1] if row else None

    def _get(self, path: str, headers: dict[str, str], may_be_missing: bool = False) -> Any:
        response = self.client.request(self.node, "staff", f"GET {path}", None, headers)
        if response.status == 200:
            return json.loads(response.body)
        if response.status == 404 and may_be_missing:
            return None
        refusal = f"GET {path} at {self.node} gets {response}"
        if response.status not in RETRIABLE:
            self.client.report.violate(2, "read_fails", refusal)
        raise Unavailable(refusal)

    def _checked(self, kind: str, rows: list[Any]) -> list[tuple[str, list[str]]]:
        weights = self.client.history.weights_during(self._start, time.monotonic())
        for rule, symptom, detail in labels.check_rows(self.client.history, self.folder, kind, rows, weights):
            self.client.report.violate(rule, symptom, f"at {self.node}, {detail}")
        return [(row["name"], row["entries"]) for row in rows]
