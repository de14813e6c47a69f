"""Who may include what. CONTRIBUTING.md shows the same table to people; lint_test.py compares the two."""

import re

# A module of framework/daybook may include itself and these, also their internal/.
# lint_test.py checks that each of them is used.
LAYERS = {
    "core": set(),
    "base": {"core"},
    "codec": {"core", "base"},
    "store": {"core", "base"},
    "cloudevents": {"core", "base", "codec"},
    "runtime": {"core", "base", "codec", "store"},
    "projection": {"core", "base", "codec", "store"},
    "bus": {"core", "base", "codec", "store", "cloudevents", "runtime", "projection"},
    "kafka": {"core", "base", "bus"},
    "process": {"core", "base", "codec", "store", "runtime", "projection", "bus"},
    "cdc": {"core", "base", "store"},
    "grpc": {"core", "base"},
    "forwarding": {"core", "base", "codec", "store", "runtime", "bus", "grpc"},
    "cluster": {"core", "base", "codec", "store", "runtime", "bus", "forwarding"},
    "http": {"core", "base"},
    "observe": {"base"},
    "console": {"core", "base", "codec", "store", "projection", "process", "http"},
    "app": {
        "core", "base", "codec", "store", "runtime", "projection", "bus", "process", "grpc", "http", "observe",
        "console",
    },
    "engine": {"core", "base", "codec", "store", "runtime", "projection", "bus", "process", "http", "console", "app"},
    "api": {"core", "base", "codec", "store", "runtime", "projection", "grpc", "http", "app", "engine"},
    "admin": {
        "base", "codec", "store", "runtime", "projection", "bus", "process", "http", "observe", "console", "app",
        "engine",
    },
    "host": {
        "core", "base", "store", "runtime", "projection", "process", "grpc", "http", "observe", "console", "app",
        "engine", "api", "admin",
    },
    "subscriptions": {
        "core", "base", "codec", "store", "cloudevents", "runtime", "bus", "grpc", "http", "observe", "app", "engine",
    },
    "erasure": {"core", "base", "codec", "store", "runtime", "projection", "bus", "process", "http", "app", "engine"},
    "auth": {"base", "http", "app"},
    "postgres": {"core", "base", "codec", "store", "runtime", "projection", "app", "engine"},
    "topics": {
        "core", "base", "codec", "store", "runtime", "projection", "bus", "kafka", "process", "forwarding", "cluster",
        "http", "observe", "console", "app", "engine", "admin", "host", "subscriptions", "erasure",
    },
    "capture": {"base", "store", "bus", "kafka", "cdc", "http", "observe", "app", "engine", "erasure", "topics"},
    "testing": {"core", "base", "codec", "store", "projection", "bus"},
    "tool": {"core", "base", "codec", "store", "projection", "http", "console"},
}

# The members of public headers that have an "Internal to" note. Do not add any: declare a new member in a header under
# internal/, such as engine_core.h.
RELEASED_INTERNAL_MEMBERS = {
    "daybook/app/engine.h": ["hooks"],
    "daybook/app/settings.h": ["roles"],
    "daybook/core/context.h": ["parts"],
    "daybook/process/saga.h": ["SagaDefinition"],
    "daybook/runtime/partition.h": ["checks"],
}


def _modules(*names):
    return {f"daybook:{name}" for name in names}


# A folder of examples/beneficiary may include itself and these; "daybook:x" is a module of the framework, and "" is the
# example's own folder. Nothing outside migration/ includes anything from it.
EXAMPLE_LAYERS = {
    "domain": _modules("core", "codec"),
    "read_models": {"domain", *_modules("core", "base", "codec", "projection", "app")},
    "api": {"domain", "read_models", *_modules("base", "codec", "app")},
    "screening": {"domain", *_modules("core", "base", "observe", "process", "http", "app")},
    "": {
        "domain", "read_models", "api", "screening",
        *_modules("base", "app", "auth", "subscriptions", "erasure", "topics"),
    },
    "migration/merge": {"domain", "daybook:core"},
    "migration/capture": {
        "", "domain", "migration", "migration/merge", *_modules("core", "base", "cdc", "capture", "http"),
    },
    "migration/compat": {"domain", "migration/merge", *_modules("core", "base", "projection", "http", "app")},
    "migration/conflicts": {"domain", *_modules("core", "base", "http", "app")},
    "migration/write_back": {
        "domain", "read_models", "migration/merge",
        *_modules("core", "base", "codec", "observe", "process", "http", "app"),
    },
    # The switch is a proxy in front of two services, and knows the internals of neither.
    "migration/switch": {"migration/compat", *_modules("core", "base", "http", "observe", "app", "admin", "auth")},
    "migration": {
        "", *(f"migration/{folder}" for folder in ("merge", "capture", "compat", "conflicts", "write_back")),
        *_modules("app", "topics", "capture"),
    },
}

STANDARD = set(
    """
    algorithm any array atomic barrier bit bitset cassert cctype cerrno charconv chrono cinttypes clocale cmath
    compare concepts condition_variable coroutine csignal cstdarg cstddef cstdint cstdio cstdlib cstring ctime cwctype
    deque exception expected filesystem format forward_list fstream functional future initializer_list iomanip ios
    iosfwd iostream istream iterator latch limits list locale map memory memory_resource mutex new numbers numeric
    optional ostream queue random ranges ratio regex semaphore set shared_mutex source_location span sstream stack
    stdexcept stop_token streambuf string string_view syncstream system_error thread tuple type_traits typeindex
    typeinfo unordered_map unordered_set utility valarray variant vector version
    """.split()
)

POSIX = re.compile(
    r"^(?:sys/\w+|netinet/\w+|arpa/\w+|linux/\w+|unistd|fcntl|dirent|dlfcn|errno|pthread|sched|signal|spawn|stdint|"
    r"stdlib|link|malloc|netdb|poll|pwd|time)\.h$"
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
     ["framework/daybook/grpc/", "framework/daybook/forwarding/", "framework/daybook/subscriptions/",
      "examples/embedding/", "bench/", TESTS]),
    (r"^boost/(?:beast|asio)(?:/|\.hpp)", "Boost.Beast and Asio", ["framework/daybook/http/", "bench/"]),
    (r"^boost/locale/(?:encoding_)?utf\.hpp", "Boost.Locale's header-only UTF conversion",
     ["framework/daybook/base/", "framework/daybook/console/"]),
    (r"^librdkafka/", "librdkafka", ["framework/daybook/kafka/"]),
    (r"^(?:mongoc|bson)/", "libmongoc", ["examples/mongo_outbox/"]),
    (r"^libpq-fe\.h$", "libpq",
     ["framework/daybook/postgres/internal/connection.cc", "examples/consolidation/postgres.cc", "bench/floors/"]),
    (r"^boost/multiprecision/", "Boost.Multiprecision", ["framework/daybook/projection/internal/exact_sums.cc"]),
    (r"^boost/url(?:/|\.hpp)", "Boost.URL", ["framework/daybook/http/query.cc"]),
    (r"^boost/json(?:/|\.hpp)|^boost/system/", "Boost.JSON",
     ["framework/daybook/base/log.cc", "framework/daybook/base/internal/json_parser.",
      "framework/daybook/http/", "framework/daybook/observe/",
      "framework/daybook/app/", "framework/daybook/engine/", "framework/daybook/api/", "framework/daybook/admin/",
      "framework/daybook/host/", "framework/daybook/capture/", "framework/daybook/cdc/", "framework/daybook/kafka/",
      "framework/daybook/auth/", "framework/daybook/console/", "framework/daybook/subscriptions/",
      "framework/daybook/tool/", "framework/daybook/topics/", "examples/archive/", "examples/consolidation/",
      EXAMPLE + "screening/", EXAMPLE + "migration/", "examples/transfers/", "bench/", TESTS]),
    (r"^boost/", "Boost", []),
    (r"^avro\.h$", "Apache Avro", ["framework/daybook/capture/"]),
    (r"^isa-l/", "ISA-L", ["framework/daybook/store/rocks/internal/crc32c.cc"]),
    (r"^simdjson", "simdjson", ["framework/daybook/cdc/", "bench/"]),
    (r"^prometheus/", "prometheus-cpp", ["framework/daybook/observe/"]),
    (r"^unicode/", "ICU",
     ["framework/daybook/base/", "framework/daybook/http/", EXAMPLE + "domain/typed_text.cc",
      EXAMPLE + "read_models/swift_text.cc", EXAMPLE + "migration/compat/", "examples/transfers/"]),
    (
        r"^openssl/",
        "OpenSSL",
        ["framework/daybook/base/", "framework/daybook/http/", "framework/daybook/store/rocks/",
         "framework/daybook/kafka/internal/tls_renewal.cc", "framework/daybook/auth/internal/key_set.cc", TESTS],
    ),
    (r"^utf8proc\.h$", "utf8proc", ["framework/daybook/api/internal/lists/text_folding.cc"]),
    (r"^re2/", "RE2", ["framework/daybook/codec/internal/field_rules.cc"]),
    (r"^xxhash\.h$", "xxHash", ["framework/daybook/base/"]),
    (r"^z(?:lib|conf)\.h$", "zlib", ["framework/daybook/base/", EXAMPLE + "migration/capture/", TESTS]),
    (r"^(?:spdlog|fmt)/", "spdlog", ["framework/daybook/base/log.cc"]),
    (r"^jemalloc/", "jemalloc", ["bench/"]),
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
    m = re.match(r"examples/beneficiary/(?:(migration/\w+|\w+)/)?", path)
    return (m.group(1) or "") if m else None


def _may(source, places):
    return any(source.is_test if place == TESTS else source.path.startswith(place) for place in places)


def _check_daybook(source, target, module, folder):
    """Why `source` may not include "daybook/TARGET/…", or None."""
    if source.is_test or source.path.startswith(("bench/", "tests/", "docs/")):
        return None
    if module and target != module and target not in LAYERS.get(module, set()):
        allowed = ", ".join(sorted(LAYERS.get(module, set()))) or "nothing of the framework"
        return f"{module}/ may not include daybook/{target}: it may include {allowed}"
    if folder is not None and f"daybook:{target}" not in EXAMPLE_LAYERS.get(folder, {f"daybook:{target}"}):
        allowed = ", ".join(sorted(EXAMPLE_LAYERS[folder]))
        return f"{folder}/ may not include daybook/{target}: it may include {allowed}"
    return None


def _check_test_kit(source, include):
    if re.match(r"daybook/\w+/testing/", include) and not source.is_test and not source.path.startswith("bench/"):
        return f"{include} is for tests only"
    return None


def _check_example(source, include, folder):
    if include.endswith(".pb.h"):
        return None
    if source.path.startswith("framework/"):
        return f"the framework may not include {include}, its own example"
    target = example_folder_of("examples/" + include)
    if folder is None or source.is_test or target in (folder, *EXAMPLE_LAYERS.get(folder, {target})):
        return None
    return f"{source.path} may not include {include}: it may include {', '.join(sorted(EXAMPLE_LAYERS[folder]))}"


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
        return _check_daybook(source, m.group(1), module, folder) or _check_test_kit(source, include)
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
