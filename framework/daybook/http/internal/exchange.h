#ifndef DAYBOOK_HTTP_INTERNAL_EXCHANGE_H_
#define DAYBOOK_HTTP_INTERNAL_EXCHANGE_H_

#include <algorithm>
#include <atomic>
#include <boost/asio/buffer.hpp>
#include <boost/beast/http/message.hpp>
#include <boost/beast/http/parser.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/internal/budget.h"
#include "daybook/base/internal/trace.h"
#include "daybook/http/internal/response_stream.h"
#include "daybook/http/responder.h"
#include "daybook/http/response.h"
#include "daybook/http/router.h"
#include "daybook/http/types.h"

namespace daybook::http::internal {

class Connection;

// Once the responses inside a request have this size, further ones may have only short bodies.
inline constexpr std::size_t kInnerResponsesBytesMax = 4 << 20;
inline constexpr std::size_t kShortBodyBytesMax = 4 << 10;

inline std::string_view ToStdView(boost::beast::string_view s) { return std::string_view(s.data(), s.size()); }

// A Beast body in a std::string that grows with what has really arrived: a client that only announces a megabyte does
// not get one.
struct GrowingBody {
  using value_type = std::string;
  static std::uint64_t size(const value_type& body) { return body.size(); }

  class reader {
   public:
    template <bool isRequest, class Fields>
    reader(boost::beast::http::header<isRequest, Fields>&, value_type& body) : body_(body) {}

    void init(const boost::optional<std::uint64_t>& length, boost::beast::error_code& error) {
      constexpr std::uint64_t kTrustedBytes = 64 << 10;
      if (length) body_.reserve(std::min(*length, kTrustedBytes));
      error = {};
    }
    template <class Buffers>
    std::size_t put(const Buffers& buffers, boost::beast::error_code& error) {
      std::size_t taken = 0;
      for (auto it = boost::asio::buffer_sequence_begin(buffers); it != boost::asio::buffer_sequence_end(buffers);
           ++it) {
        const boost::asio::const_buffer piece(*it);
        body_.append(static_cast<const char*>(piece.data()), piece.size());
        taken += piece.size();
      }
      error = {};
      return taken;
    }
    void finish(boost::beast::error_code& error) { error = {}; }

   private:
    value_type& body_;
  };
};

// How many bytes of bodies a server holds at the moment, shared by its connections and by requests that outlive it.
using BodyBudget = daybook::internal::Allowance;

// One request and its one answer, shared by the connection, the Request and the Responder.
//
// The request's half is written by the connection before a handler sees it and constant after that. The answer's half
// has a lock, because the answer may come from any thread while the connection goes away on its own.
class Exchange : public std::enable_shared_from_this<Exchange> {
 public:
  Exchange() = default;
  ~Exchange();

  boost::beast::http::request_parser<GrowingBody> parser;
  Router::Match match;
  Method method = Method::kOther;
  std::string_view path;       // into the parser's target
  std::string_view raw_query;  // likewise
  std::string peer;
  std::shared_ptr<const std::string> client_certificate;  // PEM; null without mutual TLS
  std::shared_ptr<const Router> router;                   // what `match` points into
  absl::Duration complete_at;                             // monotonic; when the request was complete
  // If this request came inside another one: that one, and what gets the answer instead of a connection.
  std::shared_ptr<const Exchange> around;
  absl::AnyInvocable<void(DeferredResponse)> answer_to;
  mutable std::atomic<std::size_t> inner_response_bytes = 0;  // of the requests inside this one
  const boost::json::value* parsed_body = nullptr;            // see Request
  bool is_streamed = false;                                   // set before the response is handed to the connection

  // Whether it is inside another request, whose response has reached its limit.
  bool IsOuterResponseFull() const {
    return around != nullptr && around->inner_response_bytes >= kInnerResponsesBytesMax;
  }

  std::string_view target() const { return ToStdView(parser.get().target()); }
  // Every value of a header, in order. A request inside another one has the headers of that one too, but for those that
  // it has itself, and those that describe the body.
  std::vector<std::string_view> HeaderValues(std::string_view name) const;
  std::optional<std::string_view> FirstHeaderValue(std::string_view name) const;
  std::vector<std::pair<std::string_view, std::string_view>> Headers() const;
  // Precondition: there is a route. What the handler throws is logged, and the request answered with a 500.
  void Handle();

  // Makes the request a step of its caller's trace, or of one that begins here, if that is recorded. The handler then
  // finds this step in the header traceparent. Without EndSpan it ends with this object, as an error.
  void BeginSpan();
  void EndSpan(StatusCode status);

  // Counts what the body has grown to since the last call; false if there is no room for it.
  bool ChargeBody(const std::shared_ptr<BodyBudget>& budget);
  // Makes a complete body what BodyForm::kContent promises. Errors: as ReadContentCoding and Gunzip.
  absl::Status UnpackBody(std::size_t bytes_max, const std::shared_ptr<BodyBudget>& budget);

  void Attach(Connection* connection) ABSL_LOCKS_EXCLUDED(mu_);
  // From now on an answer is dropped.
  void Detach() ABSL_LOCKS_EXCLUDED(mu_);
  // Hands the answer to the connection, on its own thread.
  void Answer(Response response) ABSL_LOCKS_EXCLUDED(mu_);
  void AnswerDeferred(DeferredResponse response) ABSL_LOCKS_EXCLUDED(mu_);

  void WatchClient() ABSL_LOCKS_EXCLUDED(mu_);

  // The two sides of a ResponseStream. The head counts as the first part.
  void OpenStream(std::function<void()> on_change) ABSL_LOCKS_EXCLUDED(mu_);
  void SendPart(std::string part) ABSL_LOCKS_EXCLUDED(mu_);
  void EndStream() ABSL_LOCKS_EXCLUDED(mu_);
  ResponseStream::State stream_state() ABSL_LOCKS_EXCLUDED(mu_);
  void OnPartWritten() ABSL_LOCKS_EXCLUDED(mu_);

 private:
  // A filter over the header names, including inherited ones, because most lookups are for absent headers.
  std::uint64_t header_bits_ = ~std::uint64_t{0};
  std::shared_ptr<BodyBudget> budget_;
  std::size_t charged_ = 0;
  std::optional<Span> span_;

  absl::Mutex mu_;
  Connection* connection_ ABSL_GUARDED_BY(mu_) = nullptr;
  std::size_t unwritten_parts_ ABSL_GUARDED_BY(mu_) = 0;
  std::function<void()> on_stream_change_ ABSL_GUARDED_BY(mu_);
};

// Exposes the exchange inside a Request to this module.
struct InnerExchange {
  static const std::shared_ptr<const Exchange>& Of(const Request& request) { return request.exchange_; }
};

}  // namespace daybook::http::internal

#endif  // DAYBOOK_HTTP_INTERNAL_EXCHANGE_H_
