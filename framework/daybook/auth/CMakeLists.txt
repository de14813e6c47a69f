# Authenticates callers and operators with an OpenID Connect provider's tokens.
daybook_module(auth
  HEADERS oidc.h
  SOURCES oidc.cc settings.cc internal/claims.cc internal/console_client.cc internal/console_login.cc
          internal/console_sessions.cc internal/issuer.cc internal/key_set.cc internal/provider_client.cc
          internal/sealed_cookie.cc internal/token_kind.cc internal/trust.cc internal/trust_report.cc
          internal/verifier.cc
  PUBLIC daybook::app
  PRIVATE OpenSSL::Crypto Boost::json absl::cleanup absl::flat_hash_map absl::synchronization)
set_source_files_properties(settings.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(auth_test SOURCES tests/auth_test.cc
    DEPS daybook::auth daybook::http_testing daybook::testing Boost::json absl::flat_hash_map)
endif()
