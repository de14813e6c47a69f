"""What a seed draws: a deployment, features, and rounds of faults and operator actions.

Each table maps a name to the tag that it needs. A plan's tags are its layout, its features, and what they imply.
"""

import dataclasses
import functools
import itertools
import random
from collections.abc import Mapping

LAYOUTS = ("copies", "alone", "queries", "alone", "queries", "cluster", "alone", "queries", "alone", "queries")
FEATURES = {
    "partitions": "", "projection": "", "postgres": "", "outbox": "", "saga": "", "listener": "", "erasure": "",
    "atomic": "", "rules": "", "tokens": "", "tight_limits": "", "topics": "", "heavy_load": "",
    "stored_timers": "outbox", "frequent_sweeps": "erasure",
    "retention": "replicated", "query_service": "replicated", "quick_moves": "copies", "four_instances": "copies",
    "zones": "copies", "protect": "rules", "pinned": "partitions", "continuous_backup": "single",
    "timed_erasure": "outbox", "topic_listener": "listener_and_topics", "short_fetch_queue": "kafka",
    "peer_secret": "peers", "second_register": "erasure", "small_batches": "topics", "labels": "", "few_files": "",
}
FEATURE_SHARES = {"topics": 0.25, "stored_timers": 0.15, "query_service": 0.25, "four_instances": 0.3,
                  "heavy_load": 0.2, "frequent_sweeps": 0.35, "zones": 0.3, "pinned": 0.4,
                  "continuous_backup": 0.4, "timed_erasure": 0.4, "short_fetch_queue": 0.3, "peer_secret": 0.7,
                  "second_register": 0.2}
FAULTS = {
    "kill": "", "crash_loop": "", "freeze": "", "full_disk": "", "hanging_disk": "", "failing_sync": "",
    "cut_peers": "peers", "cut_kafka": "kafka", "cut_postgres": "postgres", "cut_everything": "peers",
    "kafka_down": "kafka", "kafka_hangs": "kafka", "postgres_down": "postgres", "freeze_in_transaction": "postgres",
    "partner_down": "calls", "partner_hangs": "calls", "partner_refuses": "calls",
    "projection_throws": "projection", "outbox_throws": "outbox", "unstorable_row": "postgres",
    "kill_follower": "continuous_backup", "crash_loop_follower": "continuous_backup",
    "freeze_follower": "continuous_backup", "kafka_refuses": "topics", "hoarded_connections": "few_files",
}
# These change which labels On, TagsOf and a statement count, without a new name or version.
FILTERS = dict.fromkeys(("wider_filter", "narrower_filter", "rare_filter"), "labels")
# These do so too, but replace all processes at once. With the second, PostgreSQL is down until they are ready.
TABLE_RELEASES = dict.fromkeys(("new_statements", "late_database"), "labels_and_postgres")
RELEASES = FILTERS | TABLE_RELEASES | {
    "new_fold": "", "forgotten_fold": "", "new_placement": "partitions", "new_command_name": "outbox",
}
# A part of a data directory is rolled back, deleted, or taken from another installation. "folders" means the log and
# the read models, and "volume" includes the files beside them.
WRONG_FILES = {
    "old_models": "", "old_log": "", "old_folders": "", "old_volume": "",
    "lost_models": "", "lost_log": "", "lost_folders": "single", "lost_volume": "single",
    "foreign_models": "single", "foreign_log": "single", "foreign_folders": "single", "foreign_volume": "",
}
KAFKA_MISTAKES = {
    "share_topics": "single_publisher", "delete_topic": "single_publisher", "expire_topic": "single_publisher",
    "delete_journal": "replicated", "empty_journal": "replicated",
}
ACCESS_MISTAKES = {"expose_port": "", "wrong_secret": "peer_secret"}
MISTAKES = WRONG_FILES | KAFKA_MISTAKES | ACCESS_MISTAKES | {
    "omit_flag": "", "change_partitions": "single", "start_on_backup": "", "share_backups": "",
    "lose_history_file": "single",
}
REPOSITORY_RESTORES = {"lose_machine": "continuous_backup", "restore_to_time": "continuous_backup"}
REPOSITORY_MISHAPS = dict.fromkeys(("step_clock", "clone_machine", "cut_upload"), "continuous_backup")
ACTIONS = RELEASES | MISTAKES | REPOSITORY_RESTORES | REPOSITORY_MISHAPS | {
    "back_up": "", "restore": "", "sweep": "erasure", "rebuild_models": "", "rebuild_tables": "postgres",
    "restore_database": "postgres", "restart": "", "lose_directory": "peers",
    "grow": "replicated", "shrink": "repairs", "replace_volumes": "replicated", "small_volumes": "copies",
    "damage_replica": "replicated", "migrate_log": "single_log", "late_retry": "single",
}
# A plan has the tag on the left if it has one of those on the right.
IMPLIED = {
    "single": ("alone", "queries"), "replicated": ("cluster", "copies"), "peers": ("queries", "cluster", "copies"),
    "kafka": ("topics", "cluster", "copies"), "query_service": ("queries",), "calls": ("outbox", "saga"),
    "repairs": ("cluster", "quick_moves"),
}
# These come last. After a restore, reads could see the old fold again until the next sample.
LAST = ("forgotten_fold",)
# A brief fault heals before the service has reacted. A long one outlasts the framework's fixed timeouts.
DURATIONS = {"brief": 8, "checked": 11, "long": 1}


@dataclasses.dataclass(frozen=True)
class Round:
    faults: tuple[tuple[str, int], ...] = ()  # each with the number of its process, modulo their count
    duration: str = "checked"
    action: str = ""
    target: int = 0

    def names(self) -> list[str]:
        return [name for name, _ in self.faults] + [self.action] * bool(self.action)


@dataclasses.dataclass(frozen=True)
class Plan:
    seed: int
    layout: str
    features: tuple[str, ...] = ()
    rounds: tuple[Round, ...] = ()
    seeded_bug: str = ""

    @functools.cached_property
    def tags(self) -> frozenset[str]:
        tags = {self.layout, *self.features}
        tags |= {tag for tag, sources in IMPLIED.items() if tags.intersection(sources)}
        if {"single", "topics"} <= tags:
            tags.add("single_publisher")
        if "single" in tags and "partitions" not in tags:
            tags.add("single_log")
        if {"listener", "topics"} <= tags:
            tags.add("listener_and_topics")
        if {"labels", "postgres"} <= tags:
            tags.add("labels_and_postgres")
        return frozenset(tags)

    def has(self, tag: str) -> bool:
        return tag in self.tags

    def names(self) -> set[str]:
        return {name for one in self.rounds for name in one.names()}

    def possible(self, table: Mapping[str, str]) -> list[str]:
        return [name for name, needed in table.items() if not needed or self.has(needed)]

    def unmet_needs(self) -> list[str]:
        needs = FEATURES | FAULTS | ACTIONS
        impossible = {*self.features, *self.names()} - set(self.possible(needs))
        meanings = {tag: " or ".join(sources) for tag, sources in IMPLIED.items()}
        meanings["single_publisher"] = "topics, with alone or queries"
        meanings["single_log"] = "alone or queries, without partitions"
        meanings["listener_and_topics"] = "listener and topics"
        meanings["labels_and_postgres"] = "labels and postgres"
        return [f"{name} (needs {meanings.get(needs[name], needs[name])})" for name in sorted(impossible)]

    def __str__(self) -> str:
        rounds = ", ".join(" + ".join(one.names()) for one in self.rounds)
        return f"{self.layout} with {' '.join(self.features) or 'no features'}: {rounds or 'no faults'}"


def weight(name: str, needed: str) -> float:
    """Costly deployments prefer what only they can test. The many mistakes must not crowd out the other actions."""
    is_preferred = needed in ("replicated", "copies", "repairs", "single_publisher", "few_files") or name == "kill"
    is_preferred = is_preferred or name in REPOSITORY_RESTORES | REPOSITORY_MISHAPS | TABLE_RELEASES
    return (3 if is_preferred else 1) * (0.3 if name in MISTAKES else 1)


def draw_round(plan: Plan, rng: random.Random) -> Round:
    def pick(table: Mapping[str, str], excluded: set[str]) -> str:
        names = [name for name in plan.possible(table) if name not in excluded]
        return rng.choices(names, [weight(name, table[name]) for name in names])[0]

    faults: list[tuple[str, int]] = []
    for _ in range(rng.choice((0, 1, 1, 1, 2, 2, 2))):
        faults.append((pick(FAULTS, {name for name, _ in faults} - {"kill"}), rng.randrange(60)))
    done = plan.names() & {"grow", "shrink"} | (set(RELEASES) if plan.names() & set(RELEASES) else set())
    action = pick(ACTIONS, done) if not faults or rng.random() < 0.7 else ""
    durations = DURATIONS | ({"long": 4} if plan.has("replicated") else {})
    return Round(tuple(faults), rng.choices(list(durations), list(durations.values()))[0], action, rng.randrange(60))


def draw(seed: int, layout: str = "") -> Plan:
    """The seed's last digit chooses the layout, so a fifth of any consecutive seeds are clusters."""
    rng = random.Random(seed)
    plan = Plan(seed, layout or LAYOUTS[seed % len(LAYOUTS)])
    for feature in FEATURES:
        share = 0.9 if feature == "partitions" and plan.has("replicated") else FEATURE_SHARES.get(feature, 0.6)
        if rng.random() < share and feature in plan.possible(FEATURES):
            plan = dataclasses.replace(plan, features=(*plan.features, feature))
    for _ in range(3):
        plan = dataclasses.replace(plan, rounds=(*plan.rounds, draw_round(plan, rng)))
    return dataclasses.replace(plan, rounds=tuple(sorted(plan.rounds, key=lambda one: one.action in LAST)))


def pairs_of(plan: Plan) -> set[tuple[str, str]]:
    return {(feature, name) for feature in (plan.layout, *plan.features) for name in plan.names()}


def possible_pairs() -> set[tuple[str, str]]:
    pairs: set[tuple[str, str]] = set()
    # A single log rules out partitions.
    for layout, omitted in itertools.product(LAYOUTS, ("", "partitions")):
        offered = {name: needed for name, needed in FEATURES.items() if name != omitted}
        full = Plan(0, layout, tuple(Plan(0, layout, tuple(offered)).possible(offered)))
        pairs.update(itertools.product((layout, *full.features), full.possible(FAULTS | ACTIONS)))
    return pairs
