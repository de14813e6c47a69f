#ifndef DAYBOOK_APP_JSON_CALLS_H_
#define DAYBOOK_APP_JSON_CALLS_H_

#include <google/protobuf/message.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "daybook/app/extension.h"
#include "daybook/base/config.h"
#include "daybook/http/client.h"
#include "daybook/process/call.h"

// Defines the settings --NAME_url, --NAME_token_file and --NAME_timeout, and a function that returns them as a Partner.
// Use it at namespace scope of a .cc file.
//
//   DAYBOOK_PARTNER(Bank, bank);
#define DAYBOOK_PARTNER(function, name)                                                                         \
  DAYBOOK_FLAG(std::string, name##_url, "Partners", "", "the partner's base URL; required");                    \
  DAYBOOK_FLAG(std::string, name##_token_file, "Partners", "", "a file with the bearer token for the partner"); \
  DAYBOOK_FLAG(absl::Duration, name##_timeout, "Partners", absl::Seconds(10), "the timeout of each request");   \
  ::daybook::app::Partner function() {                                                                          \
    return {#name, ::daybook::FlagValue(FLAGS_##name##_url), ::daybook::FlagValue(FLAGS_##name##_token_file),   \
            ::daybook::FlagValue(FLAGS_##name##_timeout)};                                                      \
  }                                                                                                             \
  static_assert(true, "takes the semicolon")

namespace daybook::app {

// An external HTTP service. Thread safety: a value type.
struct Partner {
  std::string name;                            // the prefix of its settings, for error messages
  std::string url;                             // http or https; may have a path and a query
  std::string token_file = {};                 // read for each attempt; "" = no Authorization header
  absl::Duration timeout = absl::Seconds(10);  // for each attempt
  std::optional<http::ProxyUse> proxy = {};    // nullopt = only with --outbound_proxy
};

struct JsonCallOptions {
  process::RetryPolicy retry = {};
  std::size_t in_flight_max = 16;
  // The statuses with which the partner states that the request has had no effect, and that a retry is pointless.
  std::vector<int> refusals = {400, 402, 422};
  // The singular fields that a 2xx response must set. Without presence, a field's default value counts as unset.
  std::vector<std::string> required = {};
};

namespace internal {

struct JsonEndpoint {
  std::string to;
  std::function<Partner()> partner;
  std::string path;
  JsonCallOptions options;
  const google::protobuf::Message* request;  // this and the next are default instances
  const google::protobuf::Message* response;
};

std::unique_ptr<Extension> NewJsonCalls(JsonEndpoint endpoint);

// Passes on --outbound_proxy, so that JsonCalls itself links no flag.
void SetDefaultPartnerProxy(http::ProxyUse use);

}  // namespace internal

// Executes the calls that sagas and process managers make to the name `to`. Each is posted as JSON (message_json.h) to
// `path` below the partner's URL, with OutsideCall::key as its Idempotency-Key.
//
//   app.With(app::JsonCalls<v1::Order, v1::Card>("issue card", Bank, "/cards"));
//
// A 2xx response is parsed as a Response, ignoring unknown fields. Its body is ignored if Response has no fields. A
// status in `options.refusals` fails the call with CALL_REFUSED. Anything else is retried, respecting Retry-After.
// The start of the body is attached to the error (process::WithResponse).
//
// `partner` is called at startup, which fails if the URL, the token file or an option is invalid.
template <class Request, class Response>
std::unique_ptr<Extension> JsonCalls(std::string_view to, std::function<Partner()> partner, std::string_view path,
                                     JsonCallOptions options = {}) {
  return internal::NewJsonCalls({std::string(to), std::move(partner), std::string(path), std::move(options),
                                 &Request::default_instance(), &Response::default_instance()});
}

}  // namespace daybook::app

#endif  // DAYBOOK_APP_JSON_CALLS_H_
