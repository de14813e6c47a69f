"""Plans as JSON files, which people edit."""

import dataclasses
import json
from collections.abc import Collection, Mapping
from typing import Any

from tests.system.random.plan import ACTIONS, DURATIONS, FAULTS, FEATURES, LAYOUTS, Plan, Round


def to_json(plan: Plan) -> str:
    fields = dataclasses.asdict(plan)
    rounds = ",\n  ".join(map(json.dumps, fields.pop("rounds")))
    return f'{json.dumps(fields)[:-1]},\n "rounds": [\n  {rounds}\n]}}\n'


def from_json(text: bytes) -> Plan:
    """Raises a ValueError that names the mistake."""
    fields = _members(json.loads(text), dataclasses.asdict(Plan(0, "alone")))
    features = tuple(_choice("feature", name, FEATURES) for name in fields["features"])
    plan = Plan(fields["seed"], _choice("layout", fields["layout"], set(LAYOUTS)), features,
                tuple(map(_round, fields["rounds"])), fields["seeded_bug"])
    if unmet := plan.unmet_needs():
        raise ValueError(f"its layout and features do not allow {', '.join(unmet)}")
    return plan


def _round(given: Any) -> Round:
    fields = _members(given, dataclasses.asdict(Round()))
    if not all(isinstance(fault, list) and list(map(type, fault)) == [str, int] for fault in fields["faults"]):
        raise ValueError('a fault must have a name and the number of a process, as in ["kill", 0]')
    return Round(tuple((_choice("fault", name, FAULTS), target) for name, target in fields["faults"]),
                 _choice("duration", fields["duration"], DURATIONS),
                 fields["action"] and _choice("action", fields["action"], ACTIONS), fields["target"])


def _members(given: Any, defaults: Mapping[str, Any]) -> dict[str, Any]:
    if not isinstance(given, dict):
        raise ValueError(f"expected an object with the keys {', '.join(defaults)}")
    fields = dict(defaults)
    for key, value in given.items():
        default = defaults[name := _choice("key", key, defaults)]
        kind, description = {int: (int, "an integer"), str: (str, "a string"), tuple: (list, "an array")}[type(default)]
        if not isinstance(value, kind):
            raise ValueError(f'"{key}" must be {description}')
        fields[name] = value
    return fields


def _choice(kind: str, given: object, choices: Collection[str]) -> str:
    if (name := str(given).strip().lower()) not in choices:
        raise ValueError(f'there is no {kind} "{given}". Choose from {", ".join(sorted(choices))}')
    return name
