"""Reduces a failing plan to the steps and features that its failure needs."""

from collections.abc import Callable, Iterator
from dataclasses import replace

from tests.system.random.plan import Plan, Round


def smaller_plans(plan: Plan) -> Iterator[tuple[object, Plan]]:
    """Each comes with what it has removed. The largest reductions come first."""
    def with_round(index: int, *new: Round) -> Plan:
        return replace(plan, rounds=(*plan.rounds[:index], *new, *plan.rounds[index + 1:]))

    if plan.rounds:
        yield "all rounds", replace(plan, rounds=())
    if plan.features:
        yield "all features", replace(plan, features=())
    for index, step in enumerate(plan.rounds):
        yield step, with_round(index)
    for index, step in enumerate(plan.rounds):
        if step.duration == "long":
            yield (step.target, "long"), with_round(index, replace(step, duration="checked"))
        if step.action and step.faults:
            yield (step.target, step.action), with_round(index, replace(step, action=""))
        for fault in step.faults if len(step.names()) > 1 else ():
            yield fault, with_round(index, replace(step, faults=tuple(one for one in step.faults if one != fault)))
    for feature in reversed(plan.features):
        yield feature, replace(plan, features=tuple(one for one in plan.features if one != feature))


def shrink(plan: Plan, still_fails: Callable[[Plan], bool]) -> Plan:
    """Tries each reduction once. A failure that depends on timing may therefore keep steps that it does not need."""
    tried: set[object] = set()
    while untried := [(part, one) for part, one in smaller_plans(plan) if part not in tried and not one.unmet_needs()]:
        removed, candidate = untried[0]
        tried.add(removed)
        if still_fails(candidate):
            plan = candidate
    return plan
