#include "daybook/http/internal/exchange.h"

#include <algorithm>
#include <array>
#include <exception>
#include <stdexcept>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/internal/client_certificate.h"
#include "daybook/base/internal/trace_context.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/http/internal/connection.h"
#include "daybook/http/internal/content_coding.h"
#include "daybook/http/internal/field_values.h"
#include "daybook/http/problem.h"
#include "daybook/http/request.h"
#include "daybook/http/responder.h"

namespace daybook::http {
namespace internal {
namespace {

// RFC 8259 §8.1: a reader of JSON may ignore one. Some platforms write it before every text.
constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

constexpr std::size_t kUsualHeaders = 16;

// JSON by its media type, or of no type at all.
template <class Fields>
bool MayBeJson(const Fields& fields) {
  const auto type = fields.find(boost::beast::http::field::content_type);
  if (type == fields.end()) return true;
  const std::string_view value = ToStdView(type->value());
  const absl::string_view media = absl::StripAsciiWhitespace(ToAbsl(value.substr(0, value.find(';'))));
  return absl::EqualsIgnoreCase(media, "application/json") || absl::EndsWithIgnoreCase(media, "+json");
}

bool DescribesTheBody(std::string_view header) {
  constexpr std::array<std::string_view, 4> kNames = {"Content-Length", "Content-Encoding", "Transfer-Encoding",
                                                      "Expect"};
  return std::any_of(kNames.begin(), kNames.end(),
                     [&](std::string_view name) { return absl::EqualsIgnoreCase(ToAbsl(name), ToAbsl(header)); });
}

// Names that differ only in case have the same bit.
std::uint64_t BitOfHeader(std::string_view name) {
  const std::size_t letter = name.empty() ? 0 : static_cast<unsigned char>(name.front()) % 32;
  return std::uint64_t{1} << ((name.size() * 5 + letter) % 64);
}

// Precondition: an exception is being handled.
std::string DescribeThrown() {
  try {
    throw;
  } catch (const std::exception& thrown) {
    return thrown.what();
  } catch (...) {
    return "an object that is not a std::exception";
  }
}

}  // namespace

Exchange::~Exchange() {
  if (budget_ != nullptr) budget_->GiveBack(charged_);
  if (!span_) return;
  span_->error = "the connection ended before the response was sent";
  daybook::EndSpan(*std::move(span_));
}

bool Exchange::ChargeBody(const std::shared_ptr<BodyBudget>& budget) {
  const std::size_t grown = parser.get().body().size() - charged_;
  if (!budget->Take(grown)) return false;
  budget_ = budget;
  charged_ += grown;
  return true;
}

absl::Status Exchange::UnpackBody(std::size_t bytes_max, const std::shared_ptr<BodyBudget>& budget) {
  auto& request = parser.get();
  std::string& body = request.body();
  if (body.empty()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const ContentCoding coding, ReadContentCoding(FieldValues(request, "Content-Encoding")));
  const std::size_t sent = body.size();
  if (coding == ContentCoding::kGzip) {
    std::size_t taken = 0;
    absl::StatusOr<std::string> unpacked = Gunzip(body, bytes_max, [&](std::size_t bytes) {
      if (!budget->Take(bytes)) return false;
      taken += bytes;
      return true;
    });
    budget->GiveBack(unpacked.ok() ? std::exchange(charged_, taken) : taken);
    if (!unpacked.ok()) return unpacked.status();
    body = *std::move(unpacked);
    request.erase(boost::beast::http::field::content_encoding);
  }
  if (body.starts_with(kByteOrderMark) && MayBeJson(request)) body.erase(0, kByteOrderMark.size());
  if (body.size() != sent && request.count(boost::beast::http::field::content_length) > 0) {
    request.set(boost::beast::http::field::content_length, std::to_string(body.size()));
  }
  return absl::OkStatus();
}

std::vector<std::string_view> Exchange::HeaderValues(std::string_view name) const {
  if (daybook::internal::IsClientCertificateHeader(name)) {
    if (client_certificate == nullptr) return {};
    return {*client_certificate};
  }
  if ((header_bits_ & BitOfHeader(name)) == 0) return {};
  std::vector<std::string_view> values = FieldValues(parser.get(), name);
  if (!values.empty() || around == nullptr || DescribesTheBody(name)) return values;
  return around->HeaderValues(name);
}

std::optional<std::string_view> Exchange::FirstHeaderValue(std::string_view name) const {
  if ((header_bits_ & BitOfHeader(name)) == 0) return std::nullopt;
  const auto found = parser.get().find(boost::beast::string_view(name.data(), name.size()));
  if (found != parser.get().end()) return ToStdView(found->value());
  if (around == nullptr || DescribesTheBody(name)) return std::nullopt;
  return around->FirstHeaderValue(name);
}

std::vector<std::pair<std::string_view, std::string_view>> Exchange::Headers() const {
  std::vector<std::pair<std::string_view, std::string_view>> all;
  all.reserve(kUsualHeaders);
  for (const auto& field : parser.get()) all.emplace_back(ToStdView(field.name_string()), ToStdView(field.value()));
  if (around == nullptr) return all;
  for (const auto& [name, value] : around->Headers()) {
    if (FieldValues(parser.get(), name).empty() && !DescribesTheBody(name)) all.emplace_back(name, value);
  }
  return all;
}

void Exchange::Handle() {
  header_bits_ = around == nullptr ? 0 : around->header_bits_;
  for (const auto& field : parser.get()) header_bits_ |= BitOfHeader(ToStdView(field.name_string()));
  try {
    match.route->handler(Request(shared_from_this()), Responder(shared_from_this()));
  } catch (...) {
    Log(LogLevel::kError, "a handler threw an exception",
        {{"route", match.route->path_template}, {"what", DescribeThrown()}});
  }
}

void Exchange::BeginSpan() {
  auto& request = parser.get();
  const auto callers = request.find("traceparent");
  span_ = RequestSpan(callers == request.end() ? std::string_view() : ToStdView(callers->value()),
                      absl::StrCat(ToAbsl(MethodName(method)), " ", match.route->path_template), Clock::System().Now());
  if (!span_) return;
  request.set("traceparent", span_->context);
  if (span_->parent.empty()) request.erase("tracestate");  // it belongs to another trace
  std::vector<std::string_view> states;
  for (auto [at, end] = request.equal_range("tracestate"); at != end; ++at) states.push_back(ToStdView(at->value()));
  daybook::internal::NoteTraceState(span_->context, states);
}

void Exchange::EndSpan(StatusCode status) {
  if (!span_) return;
  span_->attributes = {{"http.response.status_code", std::int64_t{ToInt(status)}}};
  if (ToInt(status) >= 500) span_->error = ReasonPhrase(status);
  daybook::EndSpan(*std::exchange(span_, std::nullopt));
}

void Exchange::Attach(Connection* connection) {
  absl::MutexLock lock(&mu_);
  connection_ = connection;
}

void Exchange::Detach() {
  absl::MutexLock lock(&mu_);
  connection_ = nullptr;
  if (on_stream_change_) on_stream_change_();
}

void Exchange::OpenStream(std::function<void()> on_change) {
  const absl::MutexLock lock(&mu_);
  is_streamed = true;
  unwritten_parts_ = 1;
  on_stream_change_ = std::move(on_change);
}

void Exchange::WatchClient() {
  const absl::MutexLock lock(&mu_);
  if (connection_ != nullptr) connection_->PostWatch();
}

void Exchange::SendPart(std::string part) {
  const absl::MutexLock lock(&mu_);
  ++unwritten_parts_;
  if (connection_ != nullptr) connection_->PostPart(std::move(part));
}

void Exchange::EndStream() {
  const absl::MutexLock lock(&mu_);
  on_stream_change_ = nullptr;
  if (connection_ != nullptr) connection_->PostPart("");
}

ResponseStream::State Exchange::stream_state() {
  const absl::MutexLock lock(&mu_);
  if (connection_ == nullptr) return ResponseStream::State::kClosed;
  return unwritten_parts_ == 0 ? ResponseStream::State::kReady : ResponseStream::State::kWriting;
}

void Exchange::OnPartWritten() {
  const absl::MutexLock lock(&mu_);
  if (--unwritten_parts_ == 0 && on_stream_change_) on_stream_change_();
}

void Exchange::Answer(Response response) {
  if (answer_to) {
    if (IsOuterResponseFull() && response.body().size() > kShortBodyBytesMax) {
      std::string().swap(response.AddHeader("Body-Omitted", "true").mutable_body());
    }
    around->inner_response_bytes += response.body().size();
    return AnswerDeferred([built = std::move(response)]() mutable { return std::move(built); });
  }
  Connection* own = nullptr;
  {
    absl::MutexLock lock(&mu_);
    if (connection_ == nullptr) return;
    if (connection_->OnOwnThread()) {
      own = connection_;
    } else {
      // Under the lock: while the connection is attached, its thread's queue exists.
      connection_->PostAnswer(this, std::move(response));
    }
  }
  if (own != nullptr) own->OnAnswer(this, std::move(response));
}

void Exchange::AnswerDeferred(DeferredResponse response) {
  // The receiver is released, because the response that it keeps may hold this exchange.
  if (answer_to) return std::exchange(answer_to, nullptr)(std::move(response));
  const absl::MutexLock lock(&mu_);
  if (connection_ != nullptr) connection_->PostAnswer(this, std::move(response));
}

}  // namespace internal

Method Request::method() const { return exchange_->method; }
std::string_view Request::target() const { return exchange_->target(); }
std::string_view Request::path() const { return exchange_->path; }
std::string_view Request::raw_query() const { return exchange_->raw_query; }
std::string_view Request::route() const { return exchange_->match.route->path_template; }
std::string_view Request::body() const { return exchange_->parser.get().body(); }
const boost::json::value* Request::parsed_body() const { return exchange_->parsed_body; }
std::string_view Request::peer() const { return exchange_->peer; }

std::string_view Request::PathParam(std::string_view name) const {
  for (const auto& [param_name, value] : exchange_->match.params) {
    if (param_name == name) return value;
  }
  // Thrown, so that one mistyped name costs one request a 500, and not the process.
  throw std::out_of_range(absl::StrCat("the route ", ToAbsl(route()), " has no parameter {", ToAbsl(name), "}"));
}

std::optional<std::string_view> Request::Header(std::string_view name) const {
  return exchange_->FirstHeaderValue(name);
}

std::vector<std::string_view> Request::HeaderAll(std::string_view name) const { return exchange_->HeaderValues(name); }

std::vector<std::pair<std::string_view, std::string_view>> Request::headers() const { return exchange_->Headers(); }

Response BuildResponse(DeferredResponse& response) {
  try {
    return response();
  } catch (...) {
    Log(LogLevel::kError, "building a response threw an exception", {{"what", internal::DescribeThrown()}});
    return ToResponse(Problem(StatusCode::kInternalServerError));
  }
}

Responder& Responder::operator=(Responder&& other) {
  if (this != &other) {
    Responder old(std::move(*this));
    exchange_ = std::move(other.exchange_);
  }
  return *this;
}

Responder::~Responder() {
  if (exchange_ == nullptr) return;
  Log(LogLevel::kError, "a handler dropped a request without a response",
      {{"route", exchange_->match.route->path_template}});
  Send(Problem(StatusCode::kInternalServerError));
}

void Responder::Send(Response response) {
  DAYBOOK_CHECK(exchange_ != nullptr, "a request gets one response");
  const std::shared_ptr<internal::Exchange> exchange = std::move(exchange_);
  exchange->Answer(std::move(response));
}

void Responder::SendDeferred(DeferredResponse response) {
  DAYBOOK_CHECK(exchange_ != nullptr, "a request gets one response");
  std::exchange(exchange_, nullptr)->AnswerDeferred(std::move(response));
}

bool Responder::NeedsShortBody() const { return exchange_->IsOuterResponseFull(); }

void Responder::WatchClient() { exchange_->WatchClient(); }

bool Responder::IsClientGone() const { return exchange_->stream_state() == ResponseStream::State::kClosed; }

void Responder::Send(Problem problem) {
  DAYBOOK_CHECK(exchange_ != nullptr, "a request gets one response");
  if (problem.instance.empty()) problem.instance = std::string(exchange_->path);
  Send(ToResponse(problem));
}

void Responder::Send(const absl::Status& status) {
  DAYBOOK_CHECK(exchange_ != nullptr, "a request gets one response");
  Problem problem = ProblemOf(status);
  if (problem.status == StatusCode::kInternalServerError) {
    Log(LogLevel::kError, "a request failed",
        {{"route", exchange_->match.route->path_template}, {"status", status.ToString()}});
  }
  Send(std::move(problem));
}

}  // namespace daybook::http
