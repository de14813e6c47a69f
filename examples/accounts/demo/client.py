"""Calls the service as one caller. In production, a proxy authenticates the caller and sets these headers."""

import contextlib
import http.client
import itertools
import json
import pathlib
import time
import uuid
from collections.abc import Sequence
from typing import Any

from stack.base import Problem

Json = dict[str, Any]
TIMEOUT_S = 120


class Client:
    """Retries each request with the same idempotency key, at one instance after the other, until it has an outcome."""

    def __init__(self, addresses: Sequence[str], name: str, clients: str, roles: str = "") -> None:
        self._addresses = itertools.cycle(addresses)
        self._caller = {"x-caller-identity": name, "x-read-clients": clients, "x-write-clients": clients}
        if roles:
            self._caller["x-roles"] = roles

    def send(self, method: str, path: str, body: Json | None = None) -> tuple[int, Json]:
        """A successful write returns the account."""
        headers = dict(self._caller)
        if method != "GET":
            headers |= {"Idempotency-Key": str(uuid.uuid4()), "Prefer": "wait=5", "Content-Type": "application/json"}
        data = None if method == "GET" else json.dumps(body or {})
        deadline = time.monotonic() + TIMEOUT_S
        while True:
            try:
                with contextlib.closing(http.client.HTTPConnection(next(self._addresses), timeout=40)) as connection:
                    connection.request(method, path, data, headers)
                    response = connection.getresponse()
                    status, text = response.status, response.read().decode()
                if status not in (202, 429, 503, 504):  # after 202, the read model does not show the write yet
                    return status, json.loads(text)
                failure = f"{status} {text}"
            except (OSError, http.client.HTTPException) as error:
                failure = repr(error)
            if time.monotonic() > deadline:
                raise Problem(f"{method} {path} still fails after {TIMEOUT_S} s: {failure}", "See the service's log.")
            time.sleep(0.1)

    def call(self, method: str, path: str, body: Json | None = None) -> Json:
        status, response = self.send(method, path, body)
        if status >= 300:
            raise Problem(f"{method} {path} returned {status}:", json.dumps(response))
        return response

    def wait_while(self, account: Json, **fields: str) -> Json:
        """Returns a newer version of the account, in which one of these fields has another value."""
        deadline = time.monotonic() + TIMEOUT_S
        while fields.items() <= account.items():
            if time.monotonic() > deadline:
                raise Problem(f"This account has not changed in {TIMEOUT_S} s: {account}", "See the service's log.")
            time.sleep(0.1)
            status, latest = self.send("GET", f"/accounts/{account['id']}")
            if status == 200 and latest["version"] > account["version"]:  # another instance can be behind
                account = latest
        return account

    def accounts(self, query: str = "") -> dict[str, Json]:
        found: dict[str, Json] = {}
        cursor = ""
        while True:
            page = self.call("GET", "/accounts?" + "&".join(filter(None, ["limit=200", query, cursor])))
            found |= {account["id"]: account for account in page["items"]}
            if not page["next_cursor"]:
                return found
            cursor = f"cursor={page['next_cursor']}"

    def call_grpc(self, address: str, schemas: pathlib.Path, method: str, **fields: object) -> Json:
        import grpc  # these are installed only in the virtual environment
        from google.protobuf import descriptor_pb2, json_format, message_factory

        classes = message_factory.GetMessages(descriptor_pb2.FileDescriptorSet.FromString(schemas.read_bytes()).file)
        service = classes["accounts.v1.AccountDetails"].DESCRIPTOR.file.services_by_name["Accounts"]
        types = service.methods_by_name[method]
        request = classes[types.input_type.full_name](**fields).SerializeToString()
        metadata = [*self._caller.items(), ("idempotency-key", str(uuid.uuid4()))]
        with grpc.insecure_channel(address) as channel:
            response = channel.unary_unary(f"/{service.full_name}/{method}")(request, metadata=metadata, timeout=60)
        message = classes[types.output_type.full_name].FromString(response)
        return dict(json_format.MessageToDict(message, preserving_proto_field_name=True))
