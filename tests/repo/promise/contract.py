"""Whether a client written against one OpenAPI document works with another.

Allowed are new paths, methods, fields and answers, and requests that may be more than they could.
"""

import json
from collections.abc import Iterator
from typing import Any

Finding = tuple[str, str]

# They tell people something, and clients nothing.
PROSE = {"description", "summary", "title", "example", "tags", "operationId"}
# The keys in these objects are names, so one of them may be called `title`.
NAMED = {"properties", "parameters", "schemas"}


def without_prose(document: dict[str, Any]) -> str:
    """The part of a document that is compared, as JSON with a line for each path and each component."""

    def strip(value: Any, parent: str = "") -> Any:
        if isinstance(value, dict):
            return {key: strip(inner, key) for key, inner in value.items() if key not in PROSE or parent in NAMED}
        return [strip(inner) for inner in value] if isinstance(value, list) else value

    def text(value: Any, depth: int) -> str:
        if depth == 0:
            return json.dumps(value, separators=(",", ":"))
        return "{\n" + ",\n".join(f"{json.dumps(key)}:{text(inner, depth - 1)}" for key, inner in value.items()) + "\n}"

    paths, components = strip(document["paths"]), strip(document.get("components", {}))
    return f'{{"paths":{text(paths, 1)},\n"components":{text(components, 2)}}}\n'


class Comparison:
    def __init__(self, old: dict[str, Any], new: dict[str, Any]) -> None:
        self.old = old
        self.new = new

    def findings(self) -> Iterator[Finding]:
        for path, operations in self.old["paths"].items():
            for method, operation in operations.items():
                place = f"{method.upper()}:{path}"
                if method not in self.new["paths"].get(path, {}):
                    yield place, "is gone"
                    continue
                today = self.new["paths"][path][method]
                yield from self.parameters(place, operation, today)
                for part in ("requestBody", "responses"):
                    yield from self.values(f"{place}:{part}", operation.get(part), today.get(part))

    def parameters(self, place: str, old: dict[str, Any], new: dict[str, Any]) -> Iterator[Finding]:
        before = {p["name"]: p for p in (self.resolved(self.old, p) for p in old.get("parameters", []))}
        today = {p["name"]: p for p in (self.resolved(self.new, p) for p in new.get("parameters", []))}
        for name, parameter in today.items():
            if parameter.get("required") and not before.get(name, {}).get("required"):
                yield f"{place}:{name}", "is demanded now"
        for name, parameter in before.items():
            yield from self.values(f"{place}:{name}", {**parameter, "required": None},
                                   {**today[name], "required": None} if name in today else None)

    @staticmethod
    def resolved(document: dict[str, Any], value: Any) -> Any:
        while isinstance(value, dict) and "$ref" in value:
            target = document
            for key in value["$ref"].removeprefix("#/").split("/"):
                target = target[key]
            value = target
        return value

    def values(self, place: str, old: Any, new: Any) -> Iterator[Finding]:
        old, new = self.resolved(self.old, old), self.resolved(self.new, new)
        if isinstance(old, dict) and isinstance(new, dict):
            for key, value in old.items():
                # A field may be called `title`, too.
                if key == "required":
                    yield from self.required(place, value, new.get(key))
                elif key == "pattern" and key not in new and place.endswith(":schema") and ":responses" not in place:
                    continue  # more is taken than before
                elif key not in PROSE or place.endswith(":properties"):
                    yield from self.values(f"{place}:{key}", value, new.get(key))
            if "required" in new and "required" not in old:
                yield from self.required(place, [], new["required"])
        elif isinstance(old, list) and isinstance(new, list) and place.endswith(":enum"):
            if missing := [value for value in old if value not in new]:
                yield place, f"lacks {missing}"
        elif isinstance(old, list) and isinstance(new, list) and len(old) <= len(new):
            for index, value in enumerate(old):
                yield from self.values(f"{place}:{index}", value, new[index])
        elif old != new:
            yield place, "is gone" if new is None else f"was {old}, is {new}"

    @staticmethod
    def required(place: str, old: Any, new: Any) -> Iterator[Finding]:
        """Callers need not send more, and get no less."""
        before, today = ({str(v) for v in value} if isinstance(value, list) else {str(value)} - {"None", "False"}
                         for value in (old, new))
        if ":requestBody" in place and (demanded := today - before):
            yield f"{place}:required", f"demands {sorted(demanded)} now"
        if ":responses" in place and (missing := before - today):
            yield f"{place}:required", f"no longer promises {sorted(missing)}"
