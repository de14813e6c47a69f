daybook_module(http
  HEADERS client.h clients.h problem.h query.h request.h responder.h response.h router.h server.h types.h
  SOURCES client.cc clients.cc problem.cc query.cc response.cc router.cc server.cc types.cc internal/admin_access.cc
          internal/arrivals.cc internal/client_connection.cc internal/client_pool.cc internal/connection.cc
          internal/connection_stream.cc internal/content_coding.cc internal/cors.cc internal/exchange.cc
          internal/inner_request.cc internal/proxy.cc internal/proxy_setting.cc internal/request_rules.cc
          internal/response_stream.cc internal/shard.cc internal/socket_reader.cc internal/tls_context.cc
  PUBLIC daybook::base absl::any_invocable absl::inlined_vector absl::synchronization
  PRIVATE absl::flat_hash_map Boost::headers Boost::json Boost::url OpenSSL::Crypto OpenSSL::SSL Threads::Threads)
# A program has the settings of the objects that it links.
set_source_files_properties(internal/proxy_setting.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# A blocking client for tests of HTTP servers.
daybook_module(http_testing
  HEADERS testing/client.h
  SOURCES testing/client.cc
  PUBLIC daybook::base
  PRIVATE Boost::headers OpenSSL::SSL)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(http_test
    SOURCES tests/arrivals_test.cc tests/client_test.cc tests/clients_test.cc tests/content_coding_test.cc
            tests/inner_request_test.cc
            tests/limits_test.cc tests/response_stream_test.cc
            tests/problem_test.cc tests/protocol_test.cc tests/query_test.cc tests/router_test.cc tests/server_test.cc
    DEPS daybook::http daybook::http_testing absl::flat_hash_map Boost::headers Boost::json ZLIB::ZLIB
    SLOW LimitsTest.AThousand*)
  # Whatever holds in the clear holds through TLS.
  daybook_test(http_tls_test
    SOURCES tests/limits_test.cc tests/response_stream_test.cc tests/server_test.cc tests/tls_test.cc
    DEPS daybook::http daybook::http_testing Boost::json
    PREFIX Tls.
    SLOW LimitsTest.AThousand*)
  target_compile_definitions(http_tls_test PRIVATE DAYBOOK_HTTP_TESTS_USE_TLS)
endif()
