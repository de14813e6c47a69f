daybook_module(observe
  HEADERS admin_endpoints.h health.h lag_watch.h long_start.h metrics.h otlp_json.h private_files.h program.h
          program_settings.h shutdown_signal.h trace_exporter.h
  SOURCES admin_endpoints.cc health.cc lag_watch.cc long_start.cc metrics.cc otlp_json.cc private_files.cc
          program_settings.cc shutdown_signal.cc trace_exporter.cc
  PUBLIC daybook::base
  PRIVATE Boost::json prometheus-cpp::core)
# A program has the settings of the objects that it links.
set_source_files_properties(program_settings.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
if(daybook_is_dev_build)
  target_compile_definitions(daybook_observe PRIVATE DAYBOOK_DEV_BUILD)  # programs say so when they start
endif()

if(DAYBOOK_BUILD_TESTS)
  daybook_test(observe_test
    SOURCES tests/admin_endpoints_test.cc tests/health_test.cc tests/lag_watch_test.cc tests/long_start_test.cc
            tests/metrics_test.cc tests/private_files_test.cc tests/shutdown_signal_test.cc tests/trace_exporter_test.cc
    DEPS Boost::json Threads::Threads daybook::observe daybook::testing)
endif()
