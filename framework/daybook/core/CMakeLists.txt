daybook_module(core
  HEADERS aggregate.h context.h decision.h key.h outbox.h process_manager.h projection.h reaction.h recorded.h
          stream_id.h strong.h timestamp.h uuid.h internal/log_place.h internal/parts.h)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(core_test SOURCES tests/aggregate_test.cc tests/types_test.cc DEPS daybook::core)
endif()
