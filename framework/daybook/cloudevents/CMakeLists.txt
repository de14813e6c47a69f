daybook_module(cloudevents
  HEADERS internal/headers.h
  SOURCES internal/binary_mode.cc internal/headers.cc
  PUBLIC daybook::codec)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(cloudevents_test SOURCES tests/binary_mode_test.cc DEPS daybook::cloudevents)
endif()
