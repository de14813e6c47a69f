# The kit that users get: given-when-then for aggregates, fakes for what base/ reads from the machine.
daybook_module(testing
  HEADERS eventually.h fake_clock.h outbox_spec.h process_spec.h projection_spec.h spec.h internal/fake_ids.h
          internal/given_parts.h
  SOURCES projection_spec.cc spec.cc internal/given_parts.cc
  PUBLIC daybook::base daybook::codec protobuf::libprotobuf GTest::gtest)

# The contracts that every store passes, for authors of stores.
daybook_module(testing_store
  HEADERS event_store_contract.h key_value_contract.h temporary_directory.h
  SOURCES event_store_contract.cc key_value_contract.cc internal/event_store_read_cases.cc
          internal/event_store_row_cases.cc internal/event_store_tag_cases.cc
  PUBLIC daybook::store GTest::gtest)

# The contract that every bus passes, for authors of buses; and buses to put faults into.
daybook_module(testing_bus
  HEADERS forwarding_bus.h
  SOURCES internal/bus_contract.cc internal/bus_membership_cases.cc internal/bus_position_cases.cc
          internal/bus_record_cases.cc internal/bus_transaction_cases.cc
  PUBLIC daybook::bus GTest::gtest
  PRIVATE absl::synchronization)

# A disk that fails, for tests of what is durable on the engine on disk.
daybook_module(testing_faults
  HEADERS fault_file_system.h
  SOURCES fault_file_system.cc internal/fault_disk.cc
  PUBLIC daybook::rocks
  PRIVATE ${daybook_rocksdb} absl::synchronization)

if(DAYBOOK_BUILD_TESTS)
  daybook_test_code(daybook_testing_store daybook_testing_bus)
  daybook_add_protos(daybook_spec_test_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/tests/proto DEPS daybook_proto
    PROTOS spec_test/v1/guest.proto)
  daybook_test(testing_spec_test SOURCES tests/data_fault_test.cc tests/fakes_test.cc tests/process_spec_test.cc
            tests/projection_spec_test.cc tests/spec_test.cc
    DEPS daybook::testing daybook_spec_test_proto protobuf::libprotobuf)
endif()
