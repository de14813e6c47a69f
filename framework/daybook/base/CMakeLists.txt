daybook_module(base
  HEADERS clock.h config.h hash.h log.h quick_mutexes.h reason.h secret_file.h status.h strings.h url.h uuid_source.h
          internal/check.h internal/embedding.h internal/peer_secret.h internal/rate_limiter.h internal/tls.h
  SOURCES clock.cc config.cc hash.cc log.cc proxy_flag.cc quick_mutexes.cc reason.cc secret_file.cc status.cc strings.cc
          url.cc uuid_source.cc
          internal/budget.cc internal/cause.cc internal/certificates.cc internal/check.cc internal/config_file.cc
          internal/credential_status.cc internal/embedding.cc internal/inflater.cc internal/json_parser.cc
          internal/parse_retention.cc internal/peer_secret.cc internal/periodic_task.cc internal/process_limits.cc
          internal/rate_limiter.cc internal/renewed_tls.cc internal/seal.cc
          internal/seeded_bugs.cc internal/shape.cc internal/text_file.cc internal/tls.cc internal/trace.cc
          internal/trace_context.cc internal/violations.cc
  HOT hash.cc
  PUBLIC daybook::core absl::status absl::statusor absl::strings absl::time absl::synchronization
         absl::flat_hash_map absl::flat_hash_set absl::hash absl::flags
  PRIVATE absl::flags_reflection Boost::headers Boost::json spdlog::spdlog OpenSSL::Crypto OpenSSL::SSL xxhash::xxhash
          ZLIB::ZLIB)
# A program without settings does not need Abseil's flags.
set_source_files_properties(config.cc proxy_flag.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# A program without TLS does not need libssl.
set_source_files_properties(internal/tls.cc internal/certificates.cc internal/renewed_tls.cc PROPERTIES
  SKIP_UNITY_BUILD_INCLUSION ON)
# The direct SHA functions skip the provider lookup, which costs more than hashing a short text.
target_compile_definitions(daybook_base PRIVATE OPENSSL_SUPPRESS_DEPRECATED)

if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
  target_sources(daybook_base PRIVATE internal/hash_avx2.cc)
  target_compile_definitions(daybook_base PRIVATE DAYBOOK_HASH_AVX2)
  set_source_files_properties(internal/hash_avx2.cc PROPERTIES
    COMPILE_OPTIONS "-mavx2;$<$<NOT:$<CONFIG:Debug>>:-O3>" SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
endif()

if(TARGET absl::synchronization AND absl_VERSION VERSION_GREATER_EQUAL 20240116)
  include(CheckCXXSourceCompiles)
  set(CMAKE_REQUIRED_LIBRARIES absl::synchronization)
  check_cxx_source_compiles("#undef NDEBUG\n#include <absl/synchronization/mutex.h>\nint main() { absl::Mutex mu; }"
                            DAYBOOK_ABSEIL_HAS_MUTEX_DTOR)
  if(NOT DAYBOOK_ABSEIL_HAS_MUTEX_DTOR)
    target_sources(daybook_base PRIVATE internal/abseil_versions.cc)
    set_source_files_properties(internal/abseil_versions.cc PROPERTIES
      SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
  endif()
endif()

if(DAYBOOK_SANITIZE MATCHES "thread")
  target_sources(daybook_base PRIVATE internal/abseil_original.h internal/tsan_mutex.cc internal/tsan_signals.cc)
endif()

target_compile_definitions(daybook_base PRIVATE $<$<CONFIG:Debug>:DAYBOOK_DEBUG_BUILD>)  # as in its test

if(DAYBOOK_BUILD_TESTS)
  target_compile_definitions(daybook_base PUBLIC $<BUILD_INTERFACE:DAYBOOK_SEEDED_BUGS>)
  daybook_test(base_test
    SOURCES tests/backoff_test.cc tests/clock_test.cc tests/config_test.cc tests/hash_test.cc tests/log_test.cc
            tests/quick_mutexes_test.cc tests/rate_limiter_test.cc tests/reason_test.cc tests/shape_test.cc
            tests/strings_test.cc tests/text_files_test.cc tests/tls_test.cc tests/trace_test.cc
            tests/tsan_signals_test.cc tests/url_test.cc tests/uuid_source_test.cc tests/periodic_task_test.cc
            tests/budget_test.cc
    DEPS daybook::base daybook::testing absl::flags_reflection Boost::json)
  target_compile_definitions(base_test PRIVATE $<$<CONFIG:Debug>:DAYBOOK_DEBUG_BUILD>)
endif()
