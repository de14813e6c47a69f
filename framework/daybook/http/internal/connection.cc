#include "daybook/http/internal/connection.h"

#include <array>
#include <boost/asio/post.hpp>
#include <boost/beast/http/error.hpp>
#include <charconv>
#include <exception>
#include <utility>

#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/http/internal/content_coding.h"
#include "daybook/http/internal/cors.h"
#include "daybook/http/internal/field_values.h"
#include "daybook/http/internal/request_rules.h"
#include "daybook/http/request.h"
#include "daybook/http/responder.h"

namespace daybook::http::internal {
namespace {

namespace asio = boost::asio;
namespace beast_http = boost::beast::http;

constexpr std::size_t kHeadReadBytes = 4 << 10;
constexpr std::size_t kBodyReadBytes = 32 << 10;
constexpr std::size_t kKeptBufferBytesMax = 16 << 10;
constexpr std::size_t kSmallAnswerBytesMax = 64 << 10;  // not counted; most fit into the socket's buffer
// Old clients send one after a body (RFC 9112 §2.2).
constexpr int kEmptyLinesMax = 16;
// How long a client may go on sending what is thrown away, so that it finds the answer instead of a reset connection.
constexpr absl::Duration kLingerLimit = absl::Seconds(5);
constexpr absl::Duration kStallLimit = absl::Seconds(5);

Method ToMethod(beast_http::verb verb) {
  switch (verb) {
    case beast_http::verb::get:
      return Method::kGet;
    case beast_http::verb::head:
      return Method::kHead;
    case beast_http::verb::post:
      return Method::kPost;
    case beast_http::verb::put:
      return Method::kPut;
    case beast_http::verb::patch:
      return Method::kPatch;
    case beast_http::verb::delete_:
      return Method::kDelete;
    case beast_http::verb::options:
      return Method::kOptions;
    default:
      return Method::kOther;
  }
}

bool HasBody(StatusCode status) {
  return status != StatusCode::kNoContent && status != StatusCode::kNotModified && ToInt(status) >= 200;
}

void AppendNumber(std::string& out, std::uint64_t number) {
  std::array<char, 20> digits;
  out.append(digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr);
}

}  // namespace

Connection::Connection(Shard& shard, Socket socket) : shard_(shard), channel_(std::move(socket), shard.tls()) {
  boost::system::error_code ignored;
  channel_.socket().set_option(asio::ip::tcp::no_delay(true), ignored);
  channel_.socket().non_blocking(true, ignored);
  const auto endpoint = channel_.socket().remote_endpoint(ignored);
  if (ignored) return;
  address_ = endpoint.address();
  peer_ =
      endpoint.address().is_v6() ? "[" + endpoint.address().to_string() + "]:" : endpoint.address().to_string() + ":";
  AppendNumber(peer_, endpoint.port());
}

Connection::~Connection() { DropExchange(); }

void Connection::Start() { Handshake(&Connection::BeginServing); }

void Connection::StartRefusing() { Handshake(&Connection::Refuse); }

void Connection::Handshake(void (Connection::*then)()) {
  if (!channel_.is_secured()) return (this->*then)();
  Enter(State::kHandshake, shard_.options().head_timeout);
  channel_.Handshake([self = shared_from_this(), then](const boost::system::error_code& error) {
    if (self->state_ != State::kHandshake) return;
    if (error) return self->Close();
    self->client_certificate_ = self->channel_.ClientCertificate();
    ((*self).*then)();
  });
}

void Connection::BeginServing() {
  if (shard_.draining()) return Close();
  Enter(State::kIdle, shard_.options().head_timeout);
  Read();
}

void Connection::Refuse() {
  Problem problem(StatusCode::kServiceUnavailable, "The server has no capacity for another connection.");
  problem.retry_after = absl::Seconds(1);
  Reject(std::move(problem));
}

void Connection::Close() {
  if (state_ == State::kClosed) return;
  const auto self = shared_from_this();
  NoteArrival(State::kClosed);
  state_ = State::kClosed;
  DropExchange();
  GiveRoomBack();
  boost::system::error_code ignored;
  channel_.socket().close(ignored);
  shard_.Forget(*this);
}

void Connection::GiveWay() {
  const auto self = shared_from_this();
  ++shard_.counters().evicted;
  keep_alive_ = false;
  response_ = ToResponse(
      Problem(StatusCode::kRequestTimeout, "The request took too long to arrive while others were waiting."));
  send_body_ = true;
  written_ = 0;
  BuildHead(response_);
  boost::system::error_code ignored;
  channel_.TryWrite(Unwritten(), ignored);
  Close();
}

bool Connection::HasStalled(absl::Duration now) const {
  return state_ == State::kWriting && now - (deadline_ - shard_.options().write_timeout) >= kStallLimit;
}

void Connection::CheckDeadline(absl::Duration now) {
  if (taken_bytes_ > 0 && HasStalled(now) && shard_.budgets().answers->IsUnderPressure()) return Close();
  if (stream_ != nullptr && now >= stream_->cut_off_at) return Close();
  if (stream_ != nullptr && shard_.draining() && !stream_->is_ending()) return PostPart("");
  if (now < deadline_) return;
  if (state_ == State::kHead || state_ == State::kBody) {
    Reject(Problem(StatusCode::kRequestTimeout, state_ == State::kHead
                                                    ? "The headers of the request took too long to arrive."
                                                    : "The body of the request took too long to arrive."));
  } else {
    Close();
  }
}

void Connection::NoteArrival(State state) {
  Arrivals& arrivals = shard_.arrivals();
  if (state != State::kHead && state != State::kBody) {
    if (arrival_) arrivals.End(*std::exchange(arrival_, std::nullopt));
    return;
  }
  if (!arrival_) arrival_ = arrivals.Begin(*this, address_);
  if (state == State::kBody) return arrivals.HeadIsHere(*arrival_);
  if (Connection* const late = arrivals.Surplus(*arrival_); late != nullptr) late->GiveWay();
}

void Connection::Enter(State state, absl::Duration limit) {
  NoteArrival(state);
  state_ = state;
  deadline_ = shard_.now() + limit;
  if (state == State::kIdle || state == State::kHandshake) {
    shard_.MarkIdle(*this);
  } else {
    shard_.MarkBusy(*this);
  }
}

void Connection::DropExchange() {
  if (exchange_ == nullptr) return;
  exchange_->Detach();
  exchange_.reset();
}

void Connection::Read() {
  if (reading_) return;
  reading_ = true;
  if (state_ == State::kLingering) {  // after TLS's goodbye too, when there is nothing left to decrypt for
    return channel_.socket().async_read_some(
        buffer_.prepare(kBodyReadBytes),
        [self = shared_from_this()](const boost::system::error_code& error, std::size_t) {
          self->reading_ = false;
          if (self->state_ != State::kClosed) error ? self->Close() : self->Read();
        });
  }
  channel_.Read(buffer_.prepare(state_ == State::kBody ? kBodyReadBytes : kHeadReadBytes),
                state_ == State::kIdle ? ReadFor::kNewMessage : ReadFor::kRest,
                [self = shared_from_this()](const boost::system::error_code& error, std::size_t size) {
                  self->OnRead(error, size);
                });
}

void Connection::OnRead(const boost::system::error_code& error, std::size_t size) {
  reading_ = false;
  if (state_ == State::kClosed) return;
  if (state_ == State::kGoodbye) return;
  if (state_ == State::kLingering && (!error || channel_.is_secured())) return Read();
  if (error) return Close();
  if (stream_ != nullptr) return Read();                 // no further request is served
  if (state_ == State::kWriting && input_left_) return;  // a rejection; the rest is read when it is written
  buffer_.commit(size);
  if (state_ != State::kHandling && state_ != State::kWriting) Process();  // a pipelined request waits for its turn
}

void Connection::Process() {
  processing_ = true;
  Next next = Next::kContinue;
  while (next == Next::kContinue) next = state_ == State::kBody ? ParseBody() : ParseHead();
  processing_ = false;
  if (state_ == State::kIdle && buffer_.size() == 0 && buffer_.capacity() > kKeptBufferBytesMax) {
    buffer_.shrink_to_fit();
  }
  if (state_ == State::kIdle || state_ == State::kHead || state_ == State::kBody) Read();
}

Connection::Next Connection::ParseHead() {
  if (exchange_ == nullptr && !SkipEmptyLines()) return Next::kWait;
  if (buffer_.size() == 0) return Next::kWait;
  if (exchange_ == nullptr) {
    empty_lines_ = 0;
    exchange_ = std::make_shared<Exchange>();
    exchange_->parser.header_limit(static_cast<std::uint32_t>(shard_.options().head_bytes_max));
    // The route decides, once it is known; until then Beast's own limit is out of the way.
    exchange_->parser.body_limit(boost::none);
    repeated_token_.BeforeParsing(buffer_, shard_.options().head_bytes_max);
  }
  boost::system::error_code error;
  buffer_.consume(exchange_->parser.put(buffer_.data(), error));
  if (error == beast_http::error::need_more) {
    if (state_ == State::kIdle) Enter(State::kHead, shard_.options().head_timeout);
    return Next::kWait;
  }
  if (error) return RejectParse(error);
  repeated_token_.AfterParsing(exchange_->parser.get());
  return OnHead();
}

bool Connection::SkipEmptyLines() {
  while (empty_lines_ < kEmptyLinesMax) {
    const std::string_view text(static_cast<const char*>(buffer_.data().data()), buffer_.size());
    if (text == "\r") return false;
    const std::size_t size = text.starts_with("\r\n") ? 2 : text.starts_with('\n') ? 1 : 0;
    if (size == 0) break;
    buffer_.consume(size);
    ++empty_lines_;
  }
  return true;
}

void Connection::ResolveTarget() {
  std::string_view target = exchange_->target();
  // The absolute form, which proxies send (RFC 9112 §3.2.2).
  if (const std::size_t scheme = target.find("://"); !target.starts_with('/') && scheme != std::string_view::npos) {
    const std::size_t slash = target.find('/', scheme + 3);
    target = slash == std::string_view::npos ? std::string_view("/") : target.substr(slash);
  }
  const std::size_t question = target.find('?');
  exchange_->path = target.substr(0, question);
  if (question != std::string_view::npos) exchange_->raw_query = target.substr(question + 1);
  exchange_->method = ToMethod(exchange_->parser.get().method());
}

Connection::Next Connection::OnHead() {
  Exchange& exchange = *exchange_;
  ResolveTarget();
  if (std::optional<Problem> problem = CheckHead(exchange)) return Reject(*std::move(problem));
  keep_alive_ = exchange.parser.get().keep_alive();
  exchange.router = shard_.router();
  exchange.match = exchange.router->Find(exchange.method, exchange.path);
  const Router::Route* route = exchange.match.route;
  if (exchange.parser.is_done()) return Dispatch();
  // A request that fails is not worth its body: answer now, and close behind it.
  if (route == nullptr) return Reject(MatchProblem(exchange.match), "Allow", exchange.match.allow);
  return ExpectBody();
}

std::size_t Connection::BodyLimit() const {
  return exchange_->match.route->options.body_bytes_max.value_or(shard_.options().body_bytes_max);
}

Connection::Next Connection::ExpectBody() {
  auto& parser = exchange_->parser;
  const std::uint64_t limit = BodyLimit();
  parser.body_limit(limit);
  if (parser.content_length() && *parser.content_length() > limit) {
    return RejectParse(beast_http::make_error_code(beast_http::error::body_limit));
  }
  if (exchange_->match.route->options.body_form == BodyForm::kContent) {
    const auto coding = ReadContentCoding(FieldValues(parser.get(), "Content-Encoding"));
    if (!coding.ok()) return Reject(UnpackingProblem(coding.status()), "Accept-Encoding", "gzip");
  }
  const Expectation expectation = ExpectationOf(*exchange_);
  if (expectation == Expectation::kUnknown) {
    return Reject(Problem(StatusCode::kExpectationFailed, "The only expectation supported is 100-continue."));
  }
  if (expectation == Expectation::kContinue && buffer_.size() == 0) TellToGoOn();
  if (state_ == State::kClosed) return Next::kWait;
  parser.eager(true);
  // Most bodies arrive with their head. They need neither a timeout nor an entry among the arrivals.
  if (const auto length = parser.content_length(); length && *length <= buffer_.size()) return ParseBody();
  Enter(State::kBody, shard_.options().body_timeout);
  return Next::kContinue;
}

void Connection::TellToGoOn() {
  static constexpr std::string_view kGoOn = "HTTP/1.1 100 Continue\r\n\r\n";
  boost::system::error_code error;
  // Nothing else of ours is in the socket's buffer, so it takes these few bytes or is broken.
  if (channel_.TryWrite(asio::buffer(kGoOn), error) == kGoOn.size()) return;
  if (!channel_.is_secured()) return Close();
  telling_ = true;
  channel_.Write(asio::buffer(kGoOn),
                 [self = shared_from_this()](const boost::system::error_code& failed, std::size_t) {
                   self->telling_ = false;
                   if (failed) return self->Close();
                   if (self->state_ == State::kWriting) self->Write();
                 });
}

Connection::Next Connection::ParseBody() {
  auto& parser = exchange_->parser;
  while (!parser.is_done()) {
    if (buffer_.size() == 0) return Next::kWait;
    boost::system::error_code error;
    const std::size_t taken = parser.put(buffer_.data(), error);
    buffer_.consume(taken);
    if (error && error != beast_http::error::need_more) return RejectParse(error);
    if (!exchange_->ChargeBody(shard_.budgets().requests)) return Reject(NoRoomForBody());
    if (error || (taken == 0 && !parser.is_done())) {
      // Chunk heads and trailers are parsed whole, so they wait in the buffer: not without end.
      if (buffer_.size() > shard_.options().head_bytes_max) {
        return RejectParse(beast_http::make_error_code(beast_http::error::header_limit));
      }
      return Next::kWait;
    }
  }
  return Dispatch();
}

Connection::Next Connection::Dispatch() {
  const std::shared_ptr<Exchange> exchange = exchange_;
  std::optional<Response> preflight = PreflightResponse(shard_.options().cors_origins, *exchange);
  if (preflight || exchange->match.route == nullptr) {
    WriteResponse(preflight ? *std::move(preflight) : AnswerWithoutRoute(*exchange));
    return state_ == State::kIdle ? Next::kContinue : Next::kWait;
  }
  if (exchange->match.route->options.body_form == BodyForm::kContent) {
    const absl::Status unpacked = exchange->UnpackBody(BodyLimit(), shard_.budgets().requests);
    if (!unpacked.ok()) return Reject(UnpackingProblem(unpacked));
  }
  exchange->peer = peer_;
  exchange->client_certificate = client_certificate_;
  if (shard_.options().on_answered) {
    exchange->complete_at = MonotonicNow();
    if (IsTracing()) exchange->BeginSpan();
  }
  exchange->Attach(this);
  Enter(State::kHandling, absl::InfiniteDuration());
  exchange->Handle();
  return state_ == State::kIdle ? Next::kContinue : Next::kWait;
}

Connection::Next Connection::RejectParse(const boost::system::error_code& error) {
  if (error == beast_http::error::header_limit) {
    return Reject(
        Problem(StatusCode::kRequestHeaderFieldsTooLarge, "The headers of the request are larger than the limit."));
  }
  if (error == beast_http::error::body_limit) {
    return Reject(Problem(StatusCode::kContentTooLarge, "The request's body is larger than the limit."));
  }
  if (error == beast_http::error::bad_version) {
    return Reject(Problem(StatusCode::kHttpVersionNotSupported, "This server speaks HTTP/1.1 and HTTP/1.0."));
  }
  return Reject(Problem(StatusCode::kBadRequest, "The request is malformed: " + error.message() + "."));
}

Connection::Next Connection::Reject(Problem problem, std::string_view header, std::string_view value) {
  keep_alive_ = false;
  input_left_ = true;
  if (exchange_ != nullptr) problem.instance = std::string(exchange_->path);
  Response response = ToResponse(problem);
  if (!value.empty()) response.AddHeader(header, value);
  WriteResponse(std::move(response));
  return Next::kWait;
}

void Connection::OnAnswer(const Exchange* exchange, Response response) {
  if (exchange_.get() != exchange || state_ != State::kHandling) return;
  if (exchange->is_streamed) BeginStream();
  WriteResponse(std::move(response));
}

void Connection::PostAnswer(Exchange* exchange, Response response) {
  const auto self = weak_from_this().lock();
  if (self == nullptr) return;
  asio::post(shard_.context(), [self, kept = exchange->shared_from_this(), response = std::move(response)]() mutable {
    self->OnAnswer(kept.get(), std::move(response));
  });
}

void Connection::PostAnswer(Exchange* exchange, DeferredResponse response) {
  const auto self = weak_from_this().lock();
  if (self == nullptr) return;
  asio::post(shard_.context(), [self, kept = exchange->shared_from_this(), response = std::move(response)]() mutable {
    if (self->exchange_ == kept) self->OnAnswer(kept.get(), BuildResponse(response));
  });
}

void Connection::PostWatch() {
  const auto self = weak_from_this().lock();
  if (self == nullptr) return;
  asio::post(shard_.context(), [self] {
    if (self->state_ == State::kHandling && self->buffer_.size() == 0) self->Read();
  });
}

void Connection::BuildHead(const Response& response) {
  head_.clear();
  head_.append("HTTP/1.1 ");
  AppendNumber(head_, static_cast<std::uint64_t>(ToInt(response.status())));
  head_.push_back(' ');
  head_.append(ReasonPhrase(response.status())).append("\r\nDate: ").append(shard_.date()).append("\r\n");
  head_.append(response.head());
  if (response.status() == StatusCode::kForbidden && exchange_ != nullptr && exchange_->match.route != nullptr) {
    const std::string& challenge = exchange_->match.route->options.forbidden_challenge;
    if (!challenge.empty()) head_.append(Response(response.status()).AddHeader("WWW-Authenticate", challenge).head());
  }
  if (exchange_ != nullptr) AppendCorsHeaders(shard_.options().cors_origins, *exchange_, head_);
  if (stream_ != nullptr) {
    if (stream_->is_chunked) head_.append("Transfer-Encoding: chunked\r\n");
  } else if (HasBody(response.status())) {
    head_.append("Content-Length: ");
    AppendNumber(head_, response.body().size());
    head_.append("\r\n");
  }
  if (!keep_alive_) {
    head_.append("Connection: close\r\n");
  } else if (exchange_ != nullptr && exchange_->parser.get().version() == 10) {
    head_.append("Connection: keep-alive\r\n");
  }
  head_.append("\r\n");
}

bool Connection::TakeRoom(std::size_t bytes) {
  if (bytes <= kSmallAnswerBytesMax) return true;
  using Ceiling = BodyBudget::Ceiling;
  BodyBudget& answers = *shard_.budgets().answers;
  if (!answers.Take(bytes, stream_ != nullptr && answers.used() > 0 ? Ceiling::kHalf : Ceiling::kWhole)) return false;
  taken_bytes_ = bytes;
  return true;
}

void Connection::GiveRoomBack() {
  if (taken_bytes_ > 0) shard_.budgets().answers->GiveBack(std::exchange(taken_bytes_, 0));
}

void Connection::WriteResponse(Response response) {
  if (!shard_.keeps_alive()) keep_alive_ = false;
  if (!TakeRoom(response.body().size())) {
    Problem problem(StatusCode::kServiceUnavailable, "Too many large responses are waiting to be read.");
    problem.retry_after = absl::Seconds(1);
    if (exchange_ != nullptr) problem.instance = std::string(exchange_->path);
    response = ToResponse(problem);
  }
  response_ = std::move(response);
  send_body_ = HasBody(response_.status()) && (exchange_ == nullptr || exchange_->method != Method::kHead);
  written_ = 0;
  BuildHead(response_);
  Write();
}

std::array<asio::const_buffer, 2> Connection::Unwritten() const {
  const std::size_t from_head = std::min(written_, head_.size());
  std::string_view body = send_body_ ? std::string_view(response_.body()) : std::string_view();
  body.remove_prefix(written_ - from_head);
  return {asio::buffer(head_) + from_head, asio::buffer(body)};
}

void Connection::Write() {
  if (telling_) return Enter(State::kWriting, shard_.options().write_timeout);  // goes out behind it
  // Most answers fit into the socket's buffer at once: no trip through the reactor.
  boost::system::error_code error;
  written_ += channel_.TryWrite(Unwritten(), error);
  if (error && error != asio::error::would_block) return Close();
  if (asio::buffer_size(Unwritten()) == 0) return Finish();
  WriteLater();
}

void Connection::WriteLater() {
  Enter(State::kWriting, shard_.options().write_timeout);
  channel_.Write(Unwritten(), [self = shared_from_this()](const boost::system::error_code& failed, std::size_t size) {
    self->OnWritten(failed, size);
  });
}

void Connection::OnWritten(const boost::system::error_code& error, std::size_t size) {
  if (state_ == State::kClosed) return;
  if (error) return Close();
  written_ += size;
  if (asio::buffer_size(Unwritten()) == 0) return Finish();
  Write();
}

void Connection::Finish() {
  if (stream_ != nullptr) return FinishPart();
  Report();
  FinishExchange();
}

void Connection::Report() {
  ++shard_.counters().answered;
  if (const auto& observer = shard_.options().on_answered) {
    Answered answered{Method::kOther, {}, response_.status(), absl::ZeroDuration(), response_.body().size()};
    if (exchange_ != nullptr) {
      answered.method = exchange_->method;
      if (exchange_->match.route != nullptr) answered.route = exchange_->match.route->path_template;
      if (exchange_->complete_at > absl::ZeroDuration()) {
        answered.latency = MonotonicNow() - exchange_->complete_at;
      }
      exchange_->EndSpan(response_.status());
    }
    observer(answered);
  }
}

void Connection::FinishExchange() {
  DropExchange();
  response_ = Response(StatusCode::kOk);
  GiveRoomBack();
  if (!keep_alive_) {
    if (channel_.is_secured()) return SayGoodbye();
    if (input_left_ || buffer_.size() > 0) return Linger();
    return Close();
  }
  Enter(State::kIdle, shard_.options().idle_timeout);
  if (processing_) return;
  if (buffer_.size() == 0) return Read();
  // What is pipelined is taken up from the loop, not from the depth of whoever answered.
  asio::post(shard_.context(), [self = shared_from_this()] {
    if (self->state_ == State::kIdle && !self->processing_) self->Process();
  });
}

// A client must be able to tell this end from a cut. One that is still sending has not answered it.
void Connection::SayGoodbye() {
  Enter(State::kGoodbye, kLingerLimit);
  channel_.ShutDown([self = shared_from_this()](const boost::system::error_code& error) {
    if (self->state_ == State::kGoodbye) error ? self->Linger() : self->Close();
  });
}

void Connection::Linger() {
  boost::system::error_code ignored;
  channel_.socket().shutdown(Socket::shutdown_send, ignored);
  buffer_.consume(buffer_.size());
  Enter(State::kLingering, kLingerLimit);
  Read();
}

}  // namespace daybook::http::internal
