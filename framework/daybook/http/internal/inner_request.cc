#include "daybook/http/internal/inner_request.h"

#include <boost/json/serialize.hpp>
#include <memory>
#include <optional>
#include <string_view>

#include "daybook/http/internal/exchange.h"
#include "daybook/http/internal/request_rules.h"
#include "daybook/http/problem.h"

namespace daybook::http {
namespace {

using internal::Exchange;

std::shared_ptr<Exchange> MakeInnerExchange(const std::shared_ptr<const Exchange>& outer, InnerRequest&& inner) {
  auto exchange = std::make_shared<Exchange>();
  auto& message = exchange->parser.get();
  message.target(inner.target);
  for (const auto& [name, value] : inner.headers) message.insert(name, value);
  message.body() = std::move(inner.body);
  const std::string_view target = exchange->target();
  const std::size_t question = target.find('?');
  exchange->path = target.substr(0, question);
  if (question != std::string_view::npos) exchange->raw_query = target.substr(question + 1);
  exchange->method = inner.method;
  exchange->peer = outer->peer;
  exchange->client_certificate = outer->client_certificate;
  exchange->router = outer->router;
  exchange->match = outer->router->Find(exchange->method, exchange->path);
  exchange->around = outer;
  if (inner.parsed_body == nullptr || exchange->match.route == nullptr) return exchange;
  const RouteOptions& options = exchange->match.route->options;
  if (options.takes_parsed_body && !options.body_bytes_max) {  // a limit applies to the text
    exchange->parsed_body = inner.parsed_body;
  } else {
    message.body() = boost::json::serialize(*inner.parsed_body);
  }
  return exchange;
}

// Why the route that was found does not get the request.
std::optional<Problem> RefusalOf(const Exchange& outer, const Exchange& inner) {
  const Router::Route& route = *inner.match.route;
  if (&route == outer.match.route) {
    return Problem(StatusCode::kBadRequest, "A request cannot contain requests to its own resource.");
  }
  const std::size_t limit = route.options.body_bytes_max.value_or(inner.parser.get().body().size());
  if (inner.parser.get().body().size() <= limit) return std::nullopt;
  return Problem(StatusCode::kContentTooLarge, "The request's body is larger than the limit.");
}

}  // namespace

void ServeInside(const Request& outer, InnerRequest inner, absl::AnyInvocable<void(DeferredResponse)> done) {
  const std::shared_ptr<const Exchange>& around = internal::InnerExchange::Of(outer);
  const std::shared_ptr<Exchange> exchange = MakeInnerExchange(around, std::move(inner));
  exchange->answer_to = std::move(done);
  if (exchange->match.route == nullptr) return exchange->Answer(internal::AnswerWithoutRoute(*exchange));
  if (std::optional<Problem> refusal = RefusalOf(*around, *exchange)) {
    refusal->instance = std::string(exchange->path);
    return exchange->Answer(ToResponse(*refusal));
  }
  exchange->Handle();
}

}  // namespace daybook::http
