# Every rule of the API, as its callers see it. The tests of BOS's routes share this executable to save build time.
daybook_test(beneficiary_api_test
  SOURCES
    access_test.cc
    api_fixture.cc
    bodies_test.cc
    expired_keys_test.cc
    limits_test.cc
    overload_test.cc
    reads_test.cc
    writes_test.cc
    grpc_access_test.cc
    grpc_test.cc
    masked_values_test.cc
    stopped_model_test.cc
    ../../migration/compat/tests/compat_writes_test.cc
    ../../migration/conflicts/tests/conflicts_test.cc
    ../../migration/write_back/tests/refusal_test.cc
  DEPS beneficiary::api_proto beneficiary::migration beneficiary::write_back daybook::erasure daybook::http_testing
       daybook::testing Boost::json)
