#include "daybook/http/internal/response_stream.h"

#include <utility>

#include "daybook/base/internal/check.h"
#include "daybook/http/internal/exchange.h"

namespace daybook::http {

bool ResponseStream::IsPossible(const Request& request) {
  return request.method() != Method::kHead && internal::InnerExchange::Of(request)->around == nullptr;
}

ResponseStream::ResponseStream(const Request& request, Responder responder, Response head,
                               std::function<void()> on_change)
    : exchange_(std::const_pointer_cast<internal::Exchange>(internal::InnerExchange::Of(request))) {
  DAYBOOK_CHECK(IsPossible(request), "the response to this request cannot be streamed");
  exchange_->OpenStream(std::move(on_change));
  std::string first = std::exchange(head.mutable_body(), {});
  responder.Send(std::move(head));
  Write(std::move(first));
}

ResponseStream::~ResponseStream() { exchange_->EndStream(); }

ResponseStream::State ResponseStream::state() const { return exchange_->stream_state(); }

void ResponseStream::Write(std::string part) {
  if (!part.empty()) exchange_->SendPart(std::move(part));
}

}  // namespace daybook::http
