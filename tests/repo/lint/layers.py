"""Who may include what. CONTRIBUTING.md shows the same table to people; lint_test.py compares the two."""

import re

# A module of framework/daybook may include itself and these. lint_test.py checks that each of them is used.
LAYERS = {
    "core": set(),
    "base": {"core"},
    "codec": {"core", "base"},
    "store": {"core", "base"},
    "cloudevents": {"core", "base", "codec"},
    "runtime": {"core", "base", "codec", "store"},
    "projection": {"core", "base", "codec", "store"},
    "bus": {"core", "base", "codec", "store", "cloudevents", "runtime", "projection"},
    "process": {"core", "base", "codec", "store", "runtime", "projection", "bus"},
    "cdc": {"core", "base", "store"},
    "grpc": {"core", "base"},
    "forwarding": {"core", "base", "codec", "store", "runtime", "bus", "grpc"},
    "cluster": {"core", "base", "codec", "store", "runtime", "bus", "forwarding"},
    "http": {"core", "base"},
    "observe": {"base"},
    "console": {"core", "base", "codec", "store", "projection", "process", "http"},
    # Joins what the edges may not join themselves into a whole service.
    "app": {
        "core", "base", "codec", "store", "runtime", "projection", "bus", "process", "grpc", "http", "observe",
        "console",
    },
    "subscriptions": {
        "core", "base", "codec", "store", "cloudevents", "runtime", "bus", "grpc", "http", "observe", "app",
    },
    "erasure": {
        "core", "base", "codec", "store", "runtime", "projection", "bus", "process", "http", "app",
    },
    "auth": {"base", "http", "app"},
    "postgres": {"core", "base", "codec", "store", "runtime", "projection", "app"},
    "topics": {
        "core", "base", "store", "runtime", "bus", "forwarding", "cluster", "http", "observe", "app", "subscriptions",
        "projection", "erasure", "console", "codec", "process",
    },
    "capture": {"base", "store", "bus", "cdc", "http", "observe", "app", "erasure", "topics"},
    "testing": {"core", "base", "codec", "store", "projection", "bus"},
    "tool": {"core", "base", "codec", "store", "projection", "http", "console"},
}

ENGINE_CORE = "daybook/engine/internal/engine_core.h"

# An internal header may be included by its own module and by these. An entry that nothing needs is a finding.
SHARED_INTERNAL = {
    "daybook/app/internal/access/operator_gate.h": {"auth"},
    "daybook/app/internal/access/exposures.h": {"subscriptions"},
    "daybook/app/internal/status_registry.h": {"topics"},
    "daybook/engine/internal/command_gate.h": {"topics"},
    "daybook/engine/internal/engine_core.h": {"subscriptions", "erasure", "postgres", "topics", "capture"},
    "daybook/engine/internal/log_readers.h": {"erasure"},
    "daybook/engine/internal/peer_channel.h": {"subscriptions", "postgres", "erasure", "topics"},
    "daybook/app/internal/erased_data.h": {"erasure", "topics"},
    "daybook/app/internal/service_parts.h": {"subscriptions", "erasure", "postgres", "topics"},
    "daybook/app/internal/erasure_rule.h": {"erasure", "topics"},
    "daybook/engine/internal/startup/schema_check.h": {"topics"},
    "daybook/host/internal/store_repair.h": {"topics"},
    "daybook/engine/internal/upgrade/fold_sample.h": {"postgres"},
    "daybook/engine/internal/upgrade/upgrade_check.h": {"postgres"},
    "daybook/engine/internal/upgrade/fold_record.h": {"postgres", "topics"},
    "daybook/host/internal/plan_upgrade.h": {"topics"},
    "daybook/app/internal/upgrade_planner.h": {"postgres", "topics"},
    "daybook/base/internal/backoff.h": {"bus", "process", "subscriptions", "erasure", "postgres", "topics", "app"},
    "daybook/base/internal/budget.h": {"store", "runtime", "process", "http", "grpc", "app", "subscriptions"},
    "daybook/base/internal/client_certificate.h": {"grpc", "http", "auth"},
    "daybook/base/internal/environment.h": {"http", "tool", "app"},
    "daybook/base/internal/hex.h": {"codec", "store", "cdc", "postgres", "capture"},
    "daybook/base/internal/json_doubles.h": {"app", "tool"},
    "daybook/base/internal/parse_retention.h": {"app", "bus", "erasure", "topics", "tool"},
    "daybook/base/internal/periodic_task.h": {
        "store", "runtime", "bus", "cluster", "app", "subscriptions", "erasure", "auth", "topics", "capture",
        "console",
    },
    "daybook/base/internal/prefetch.h": {"store", "runtime"},
    "daybook/base/internal/seal.h": {"projection", "store", "console", "app", "auth", "postgres", "topics"},
    "daybook/base/internal/seeded_bugs.h": {
        "store", "runtime", "projection", "bus", "process", "cluster", "erasure", "postgres", "testing",
    },
    "daybook/base/internal/size_limit.h": {"capture", "runtime", "bus"},
    "daybook/base/internal/text_file.h": {"codec", "store", "cluster", "erasure", "auth", "topics", "tool", "app"},
    "daybook/base/internal/trace_context.h": {"process", "grpc", "http", "observe", "app", "subscriptions"},
    "daybook/base/internal/violations.h": {"runtime", "http", "app"},
    "daybook/base/internal/wait.h": {
        "store", "runtime", "projection", "bus", "process", "cdc", "grpc", "forwarding", "cluster", "http", "observe",
        "app", "subscriptions", "erasure", "postgres", "topics", "capture", "tool",
    },
    "daybook/bus/internal/answered_offsets.h": {"cluster"},
    "daybook/bus/internal/dead_letter_sender.h": {"topics"},
    "daybook/bus/internal/direct_capture.h": {"topics", "capture"},
    "daybook/bus/internal/erasing_types.h": {"cluster", "process", "subscriptions", "erasure", "app"},
    "daybook/bus/internal/fixed_input.h": {"process", "cluster", "erasure", "topics", "app"},
    "daybook/bus/internal/log_recovery.h": {"topics"},
    "daybook/bus/internal/interruptible.h": {"cluster"},
    "daybook/bus/internal/merged_log.h": {"topics"},
    "daybook/bus/internal/publisher_role.h": {"erasure", "topics"},
    "daybook/bus/internal/read_mark.h": {"topics", "capture"},
    "daybook/bus/internal/repeat_finder.h": {"topics"},
    "daybook/bus/internal/retention.h": {"cluster", "topics"},
    "daybook/bus/internal/topic_setup.h": {"cluster", "topics", "capture"},
    "daybook/bus/internal/topic_tail.h": {"forwarding", "topics"},
    "daybook/cluster/internal/copier.h": {"topics"},
    "daybook/cluster/internal/instance_access.h": {"topics"},
    "daybook/cluster/internal/journal_checks.h": {"topics"},
    "daybook/cluster/internal/journal_survey.h": {"topics"},
    "daybook/cluster/internal/relocation.h": {"topics"},
    "daybook/cluster/internal/replica_source.h": {"topics"},
    "daybook/codec/internal/personal_data.h": {
        "runtime", "projection", "bus", "process", "app", "subscriptions", "erasure", "postgres", "testing", "tool",
    },
    "daybook/codec/internal/row_writer.h": {"projection", "app", "testing"},
    "daybook/codec/internal/stored_schemas.h": {"app", "tool"},
    "daybook/console/internal/erased_in_files.h": {"app", "tool"},
    "daybook/console/internal/page.h": {"app", "topics", "tool"},
    "daybook/console/internal/source.h": {"app", "tool"},
    "daybook/grpc/internal/byte_service.h": {"subscriptions"},
    "daybook/grpc/internal/guarded_service.h": {"forwarding", "app"},
    "daybook/grpc/internal/metadata.h": {"subscriptions"},
    "daybook/http/internal/send_and_wait.h": {"app", "auth", "capture", "topics", "tool"},
    "daybook/erasure/internal/start.h": {"topics", "capture"},
    "daybook/forwarding/internal/page_writer.h": {"cluster"},
    "daybook/process/internal/advance.h": {"console", "app", "erasure", "topics"},
    "daybook/process/internal/outbox/outbox_process.h": {"app"},
    "daybook/process/internal/pending_work.h": {"console", "app", "erasure"},
    "daybook/process/internal/runner/overdue.h": {"app"},
    "daybook/process/internal/runner/process_progress.h": {"app"},
    "daybook/process/internal/runner/runner_access.h": {"app"},
    "daybook/process/internal/saga/saga_machine.h": {"app", "console"},
    "daybook/process/internal/todo.h": {"console", "topics"},
    "daybook/projection/internal/checkpoint.h": {"console"},
    "daybook/projection/internal/external_model.h": {"app", "erasure", "postgres", "topics"},
    "daybook/projection/internal/keys.h": {"console", "app"},
    "daybook/projection/internal/model_marks.h": {"app", "erasure", "postgres", "topics", "tool"},
    "daybook/projection/internal/model_tables.h": {"app", "tool"},
    "daybook/projection/internal/rebuilds.h": {"app", "erasure"},
    "daybook/projection/internal/parked_erasures.h": {"app"},
    "daybook/projection/internal/parking_rule.h": {"postgres"},
    "daybook/projection/internal/partial_progress.h": {"app"},
    "daybook/projection/internal/refold.h": {"app", "postgres"},
    "daybook/projection/internal/row_index.h": {"app"},
    "daybook/runtime/internal/aggregate_ops.h": {"process", "cluster", "app", "subscriptions", "erasure", "postgres"},
    "daybook/runtime/internal/follow_ups.h": {"process"},
    "daybook/runtime/internal/leader_input.h": {"bus"},
    "daybook/runtime/internal/leader_work.h": {"process", "cluster", "app", "subscriptions", "postgres", "topics"},
    "daybook/runtime/internal/load_state.h": {"app"},
    "daybook/runtime/internal/outbox_cursors.h": {"process", "cluster", "app", "topics"},
    "daybook/runtime/internal/request_without_tags.h": {"process"},
    "daybook/runtime/internal/state_copies.h": {"process"},
    "daybook/runtime/internal/tag_notes.h": {"app"},
    "daybook/runtime/internal/trace_request.h": {"process"},
    "daybook/runtime/internal/trial_partition.h": {"bus", "topics"},
    "daybook/store/internal/batch_checks.h": {"cluster"},
    "daybook/store/internal/batch_encoding.h": {"cluster", "tool"},
    "daybook/store/internal/commit_buffer.h": {"app", "tool"},
    "daybook/store/internal/data_layout.h": {
        "projection", "cdc", "cluster", "app", "erasure", "topics", "capture", "tool",
    },
    "daybook/store/internal/fields.h": {"cluster"},
    "daybook/store/internal/history.h": {
        "projection", "bus", "forwarding", "cluster", "app", "subscriptions", "erasure", "postgres", "topics",
        "capture", "tool",
    },
    "daybook/store/internal/history_file.h": {"app", "topics", "tool"},
    "daybook/store/internal/outcome_marker.h": {"runtime", "cluster"},
    "daybook/store/internal/register_file.h": {"app", "console", "erasure", "tool"},
    "daybook/store/internal/split_streams.h": {"cluster", "app", "topics", "tool"},
    "daybook/store/rocks/internal/commit_tap.h": {"app", "tool"},
    "daybook/store/rocks/internal/log_folder.h": {"app"},
    "daybook/store/rocks/internal/directory_check.h": {"app", "erasure", "topics", "tool"},
    "daybook/store/rocks/internal/log_rewrite.h": {"app", "erasure", "tool"},
    "daybook/store/rocks/internal/scrub.h": {"topics"},
    "daybook/store/rocks/internal/tag_table.h": {"app"},
    "daybook/store/rocks/internal/rocksdb_versions.h": {"testing"},
    "daybook/subscriptions/internal/catalog.h": {"topics"},
    "daybook/subscriptions/internal/conversion.h": {"topics"},
    "daybook/subscriptions/internal/listener_source.h": {"topics"},
    "daybook/topics/internal/publish/forget_positions.h": {"capture"},
    "daybook/topics/internal/topic_copies.h": {"capture"},
}

# The members of public headers that have an "Internal to" note. Do not add any: declare a new member in a
# header under internal/, such as engine/internal/engine_core.h.
RELEASED_INTERNAL_MEMBERS = {
    "daybook/app/app.h": ["aggregates", "info", "parts"],
    "daybook/app/engine.h": [
        "parts", "is_gated", "log_only", "check_log", "prepare_shared_log", "prepare_erasure", "add_external_models",
        "read_model_cache_bytes_max", "Open", "commander", "categories", "cursor_secret", "access", "aggregates",
        "disabled_processes", "has_external_events", "HideErased", "HidesValuesOf", "WithholdReads", "ResumeReads",
        "withheld", "rewrites", "gate",
    ],
    "daybook/app/host.h": ["status", "stores", "dead_letters", "copies", "ShowLogAs", "BeforeServingPages", "probes"],
    "daybook/app/pipeline.h": ["Submit", "ExecuteWith", "CheckCaughtUp", "GuardOf"],
    "daybook/app/settings.h": ["roles"],
    "daybook/bus/internal/event_publisher.h": ["StartAs"],
    "daybook/cluster/internal/instance.h": ["respond", "RequestPause", "WatchTodoLists", "NameLog", "Ask"],
    "daybook/cluster/internal/moving_store.h": [
        "Peers", "Connect", "RequestPeerBarrier", "HasReachedPeerBarrier", "FindIndex", "is_being_replayed",
    ],
    "daybook/core/context.h": ["parts"],
    "daybook/forwarding/internal/command_links.h": ["name_log", "Describe", "ExchangeReports", "Fetch", "Ask", "Reconnect"],
    "daybook/forwarding/internal/command_server.h": [
        "describe", "schemas", "check_log", "exchange_reports", "read_logs", "respond",
    ],
    "daybook/forwarding/internal/folder_copy.h": ["terms"],
    "daybook/postgres/database.h": ["Declare"],
    "daybook/process/internal/process_runner.h": ["AddOutbox"],
    "daybook/process/saga.h": ["SagaDefinition"],
    "daybook/projection/internal/follower.h": ["RowScopes", "scopes"],
    "daybook/projection/projector.h": ["Index", "AddExternal", "External"],
    "daybook/runtime/partition.h": ["StreamCheck", "check_load", "check_create", "check_values", "check_rights"],
    "daybook/store/internal/movable_log.h": ["MovableLog"],
}

# A folder of examples/beneficiary may include itself and these; "daybook:x" is a module of the framework.
EXAMPLE_LAYERS = {
    "domain": {"daybook:core"},
    "read_models": {"domain", "daybook:core", "daybook:base", "daybook:projection"},
    "api": {
        "domain", "read_models",
        *(f"daybook:{m}" for m in ("core", "base", "runtime", "projection", "grpc", "http", "app")),
    },
    "capture": {"domain", *(f"daybook:{m}" for m in ("core", "base", "cdc", "capture", "http"))},
    "screening": {"domain", *(f"daybook:{m}" for m in ("core", "base", "observe", "process", "http", "app"))},
    "write_back": {
        "domain", *(f"daybook:{m}" for m in ("core", "base", "store", "codec", "observe", "process", "http", "app")),
    },
    "processes": {
        "domain", "read_models", "api", "capture", "screening", "write_back",
        *(f"daybook:{m}" for m in ("base", "app", "auth", "subscriptions", "erasure", "topics", "capture")),
    },
    # Stands in front of two services and knows the inside of neither.
    "switch": {f"daybook:{m}" for m in ("core", "base", "http", "observe", "app", "auth")},
}

STANDARD = set(
    """
    algorithm any array atomic barrier bit bitset cassert cctype cerrno charconv chrono cinttypes clocale cmath
    compare concepts condition_variable coroutine csignal cstdarg cstddef cstdint cstdio cstdlib cstring ctime cwctype
    deque exception filesystem forward_list fstream functional future initializer_list iomanip ios iosfwd iostream
    istream iterator latch limits list locale map memory memory_resource mutex new numbers numeric optional
    ostream queue random ranges ratio regex semaphore set shared_mutex source_location span sstream stack
    stdexcept stop_token streambuf string string_view syncstream system_error thread tuple type_traits typeindex
    typeinfo unordered_map unordered_set utility valarray variant vector version
    """.split()
)

POSIX = re.compile(
    r"^(?:sys/\w+|netinet/\w+|arpa/\w+|linux/\w+|unistd|fcntl|dirent|dlfcn|errno|pthread|sched|signal|stdint|stdlib|"
    r"link|malloc|netdb|poll|pwd|time)\.h$"
)

EXAMPLE = "examples/beneficiary/"
TESTS = "tests"  # any test source

# (headers, library, where a .cc or internal header may include them). A public header includes none of them, except
# those marked PUBLIC.
THIRD_PARTY = [
    (r"^rocksdb/", "RocksDB",
     ["framework/daybook/store/rocks/", "framework/daybook/testing/fault_file_system.cc",
      "framework/daybook/testing/internal/fault_disk.h", "bench/", "tests/system/deployments/sst_dump_main.cc"]),
    (r"^(?:grpcpp|grpc)/|\.grpc\.pb\.h$|^google/rpc/", "gRPC",
     ["framework/daybook/grpc/", "framework/daybook/forwarding/", "framework/daybook/subscriptions/", EXAMPLE + "api/",
      "examples/embedding/", "bench/", TESTS]),
    (r"^boost/(?:beast|asio)(?:/|\.hpp)", "Boost.Beast and Asio", ["framework/daybook/http/", "bench/"]),
    (r"^boost/locale/encoding_utf\.hpp", "Boost.Locale's header-only UTF conversion",
     ["framework/daybook/base/", "framework/daybook/console/"]),
    (r"^librdkafka/", "librdkafka", ["framework/daybook/kafka/"]),
    (r"^(?:mongoc|bson)/", "libmongoc", ["examples/mongo_outbox/"]),
    (r"^libpq-fe\.h$", "libpq",
     ["framework/daybook/postgres/internal/connection.cc", "examples/consolidation/postgres.cc", "bench/floors/"]),
    (r"^boost/(?:json|url)(?:/|\.hpp)|^boost/system/", "Boost.JSON and URL",
     ["framework/daybook/base/log.cc", "framework/daybook/base/internal/json_doubles.cc",
      "framework/daybook/http/", "framework/daybook/observe/",
      "framework/daybook/app/", "framework/daybook/capture/", "framework/daybook/cdc/", "framework/daybook/kafka/",
      "framework/daybook/auth/", "framework/daybook/console/", "framework/daybook/subscriptions/",
      "framework/daybook/tool/", "framework/daybook/topics/", "examples/archive/", "examples/consolidation/",
      EXAMPLE + "capture/", EXAMPLE + "read_models/", EXAMPLE + "api/", EXAMPLE + "screening/",
      EXAMPLE + "switch/", EXAMPLE + "write_back/", "examples/transfers/", "bench/", TESTS]),
    (r"^boost/", "Boost", []),
    (r"^avro\.h$", "Apache Avro", ["framework/daybook/capture/"]),
    (r"^simdjson", "simdjson", ["framework/daybook/cdc/", "bench/"]),
    (r"^prometheus/", "prometheus-cpp", ["framework/daybook/observe/"]),
    (r"^unicode/", "ICU",
     ["framework/daybook/base/", "framework/daybook/http/", EXAMPLE + "read_models/", EXAMPLE + "api/",
      "examples/transfers/"]),
    (
        r"^openssl/",
        "OpenSSL",
        ["framework/daybook/base/", "framework/daybook/http/", "framework/daybook/store/rocks/",
         "framework/daybook/kafka/internal/tls_renewal.cc", "framework/daybook/auth/internal/key_set.cc", TESTS],
    ),
    (r"^utf8proc\.h$", "utf8proc", ["framework/daybook/api/internal/lists/text_folding.cc"]),
    (r"^xxhash\.h$", "xxHash", ["framework/daybook/base/"]),
    (r"^z(?:lib|conf)\.h$", "zlib", ["framework/daybook/cdc/", "framework/daybook/grpc/", EXAMPLE + "capture/", TESTS]),
    (r"^(?:spdlog|fmt)/", "spdlog", ["framework/daybook/base/log.cc"]),
    (r"^jemalloc/", "jemalloc", ["bench/", EXAMPLE + "api/"]),
    (r"^sanitizer/", "the sanitizers' interface", ["framework/daybook/base/"]),
    (r"^benchmark/", "Google Benchmark", ["bench/"]),
]
# Libraries that public headers may name, and the modules from which on.
PROTOBUF_FROM = {m for m in LAYERS if m not in ("core", "base")}
GTEST_IN = ["framework/daybook/testing/", TESTS]


def module_of(path):
    m = re.match(r"framework/daybook/(\w+)/", path)
    return m.group(1) if m else None


def example_folder_of(path):
    m = re.match(r"examples/beneficiary/(\w+)/", path)
    return m.group(1) if m else None


def _may(source, places):
    return any(source.is_test if place == TESTS else source.path.startswith(place) for place in places)


def _check_daybook(source, target, module, folder):
    """Why `source` may not include "daybook/TARGET/…", or None."""
    if source.is_test or source.path.startswith(("bench/", "tests/", "docs/")):
        return None
    if module and target != module and target not in LAYERS.get(module, set()):
        allowed = ", ".join(sorted(LAYERS.get(module, set()))) or "nothing of the framework"
        return f"{module}/ may not include daybook/{target}: it may include {allowed}"
    if folder and f"daybook:{target}" not in EXAMPLE_LAYERS.get(folder, {f"daybook:{target}"}):
        allowed = ", ".join(sorted(EXAMPLE_LAYERS[folder]))
        return f"{folder}/ may not include daybook/{target}: it may include {allowed}"
    return None


def _check_private(source, include, target, module):
    """Another module's internal/ is promised to nobody, and its testing/ only to tests."""
    if source.path.startswith("bench/floors/"):
        return None  # a floor is the bare thing with our layout
    if source.path.startswith("tests/fuzz/"):
        return None  # one program calls the parsers of all modules
    if include == ENGINE_CORE and source.is_header:
        return f"only .cc files include {include}, so that no public header depends on it: declare the class instead"
    if include in SHARED_INTERNAL and module:
        if module == target or module in SHARED_INTERNAL[include]:
            return None
        return f"{include} is not shared with {module}/: use a public header, or add the module to SHARED_INTERNAL"
    if re.match(r"daybook/\w+/(?:\w+/)*internal/", include) and module != target:
        return f"{include} is internal to {target}/: use its public headers"
    if re.match(r"daybook/\w+/testing/", include) and not source.is_test and not source.path.startswith("bench/"):
        return f"{include} is for tests only"
    return None


def check_shared_internal(used, shared=SHARED_INTERNAL):
    """Yields the stale entries. `used` maps each header to the other modules that include it."""
    for header, modules in sorted(shared.items()):
        if header not in used:
            yield f"no other module includes {header}: remove it"
            continue
        for module in sorted(modules - used[header]):
            yield f"{module}/ does not need its entry for {header}: remove the module"


def _check_example(source, include, folder):
    target = include.split("/")[1] if include.count("/") > 1 else ""
    if target in ("types", "events", "commands", "state", "query", "v1", "command") or include.endswith(".pb.h"):
        return None
    if source.path.startswith("framework/"):
        return f"the framework may not include {include}, its own example"
    if folder and not source.is_test and target != folder and target not in EXAMPLE_LAYERS.get(folder, {target}):
        return f"{folder}/ may not include beneficiary/{target}: {', '.join(sorted(EXAMPLE_LAYERS[folder]))}"
    return None


def _check_common_library(source, include, module, folder):
    """Abseil, protobuf and googletest, which public headers may name. (handled?, why not)."""
    if include.startswith("absl/"):
        low = module == "core" or (folder == "domain" and not source.is_test)
        return True, "core/ and domain/ know the standard library only, no Abseil" if low else None
    if include.startswith("google/protobuf/"):
        if module and module not in PROTOBUF_FROM and not source.is_test:
            return True, f"{module}/ knows no protobuf: that begins with codec/"
        return True, None
    if re.match(r"g(?:test|mock)/", include):
        return True, None if _may(source, GTEST_IN) else "GoogleTest is for tests and daybook/testing only"
    return False, None


def _check_third_party(source, include):
    for pattern, library, places in THIRD_PARTY:
        if re.search(pattern, include):
            if not _may(source, places):
                return f"{library} is not used here; it belongs to: {', '.join(places) or 'nowhere'}"
            if source.is_public_header:
                return f"{library} may not show in a public header: hide it behind struct Impl"
            return None
    if "/" not in include:
        return f'"{include}": name it from its root, as in "daybook/store/event_store.h"'
    return f"unknown header <{include}>: add its library to tests/repo/lint/layers.py with the folders that may use it"


def check_include(source, include, is_angled):
    """Why `source` may not include `include`, or None."""
    module, folder = module_of(source.path), example_folder_of(source.path)
    if is_angled and include in STANDARD:
        return None
    if is_angled and POSIX.match(include):
        if source.is_public_header or module == "core" or folder == "domain":
            return f"<{include}> belongs in a .cc file, not here"
        return None
    if include.endswith(".pb.h") and not include.startswith("google/"):
        if include.endswith(".grpc.pb.h"):
            return _check_third_party(source, include)
        if module in ("core", "base") and not source.is_test:
            return f"{module}/ knows no messages: that begins with codec/"
    m = re.match(r"daybook/(\w+)/", include)
    if m and not include.endswith(".pb.h"):
        return _check_daybook(source, m.group(1), module, folder) or _check_private(source, include, m.group(1), module)
    if include.startswith("beneficiary/"):
        return _check_example(source, include, folder)
    if include.endswith(".pb.h") and not include.startswith("google/"):
        return None
    handled, why = _check_common_library(source, include, module, folder)
    if handled:
        return why
    if not is_angled and "/" in include and source.path.startswith(("bench/", "tests/", "examples/")):
        if not any(re.search(pattern, include) for pattern, _, _ in THIRD_PARTY):
            return None  # a header of its own folder, found from its own root
    return _check_third_party(source, include)
