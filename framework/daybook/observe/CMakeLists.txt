daybook_module(observe
  HEADERS lag_watch.h metrics.h program.h internal/admin_endpoints.h internal/health.h
  SOURCES lag_watch.cc metrics.cc program.cc internal/admin_endpoints.cc internal/health.cc internal/long_start.cc
          internal/otlp_json.cc internal/private_files.cc internal/program_settings.cc internal/trace_exporter.cc
  PUBLIC daybook::base
  PRIVATE Boost::json prometheus-cpp::core)
# A program has the settings of the objects that it links.
set_source_files_properties(internal/program_settings.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
if(daybook_is_dev_build)
  target_compile_definitions(daybook_observe PRIVATE DAYBOOK_DEV_BUILD)  # programs say so when they start
endif()

if(DAYBOOK_BUILD_TESTS)
  daybook_test(observe_test
    SOURCES tests/admin_endpoints_test.cc tests/health_test.cc tests/lag_watch_test.cc tests/long_start_test.cc
            tests/metrics_test.cc tests/private_files_test.cc tests/shutdown_signal_test.cc tests/trace_exporter_test.cc
    DEPS Boost::json Threads::Threads daybook::observe daybook::testing)
endif()
