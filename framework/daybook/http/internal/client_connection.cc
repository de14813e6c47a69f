#include "daybook/http/internal/client_connection.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/ssl/host_name_verification.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/http/error.hpp>
#include <string_view>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::http::internal {
namespace {

namespace asio = boost::asio;
namespace beast_http = boost::beast::http;

constexpr std::size_t kReadBytes = 32 << 10;
constexpr std::size_t kIdleBufferBytesMax = 64 << 10;
constexpr absl::Duration kAttemptDelay = absl::Milliseconds(250);  // RFC 8305 §5

}  // namespace

ClientConnection::ClientConnection(ClientPool& pool)
    : pool_(pool),
      proxy_(pool.proxy()),
      socket_(pool.context()),
      resolver_(pool.context()),
      connect_timer_(pool.context()),
      attempt_timer_(pool.context()) {}

void ClientConnection::Connect(std::shared_ptr<ClientCall> first) {
  call_ = std::move(first);
  call_->connection = this;
  const std::string& host = proxy_ == nullptr ? pool_.host() : proxy_->host;
  const std::uint16_t port = proxy_ == nullptr ? pool_.port() : proxy_->port;
  connect_timer_.expires_after(absl::ToChronoNanoseconds(pool_.options().connect_timeout));
  connect_timer_.async_wait([self = shared_from_this()](const boost::system::error_code& error) {
    if (error || self->connected_ || self->closed_) return;
    self->Fail(absl::UnavailableError(
        absl::StrCat("connect: no response within ", absl::FormatDuration(self->pool_.options().connect_timeout))));
  });
  boost::system::error_code not_numeric;
  const asio::ip::address address = asio::ip::make_address(host, not_numeric);
  if (not_numeric) {
    return resolver_.async_resolve(
        host, std::to_string(port),
        [self = shared_from_this()](const boost::system::error_code& error, const Resolver::results_type& found) {
          self->OnResolved(error, found);
        });
  }
  OnResolved({}, Resolver::results_type::create({address, port}, host, ""));
}

void ClientConnection::OnResolved(const boost::system::error_code& error, const Resolver::results_type& found) {
  if (closed_) return;
  if (error) return Fail(absl::UnavailableError(absl::StrCat("look-up: ", error.message())));
  for (const auto& entry : found) untried_.push_back(entry.endpoint());
  // Every address gets its turn within the time limit.
  attempt_delay_ = std::min(kAttemptDelay, pool_.options().connect_timeout / (untried_.size() + 1));
  TryNextAddress();
}

void ClientConnection::TryNextAddress() {
  if (closed_ || untried_.empty()) return;
  const auto attempt = attempts_.emplace(attempts_.end(), pool_.context());
  attempt->async_connect(untried_.front(),
                         [self = shared_from_this(), attempt](const boost::system::error_code& error) {
                           self->OnConnected(attempt, error);
                         });
  untried_.pop_front();
  if (untried_.empty()) return;
  attempt_timer_.expires_after(absl::ToChronoNanoseconds(attempt_delay_));
  attempt_timer_.async_wait([self = shared_from_this()](const boost::system::error_code& error) {
    if (!error) self->TryNextAddress();
  });
}

void ClientConnection::OnConnected(std::list<Socket>::iterator attempt, const boost::system::error_code& error) {
  if (closed_ || socket_.is_open()) return;
  if (error) {
    attempts_.erase(attempt);
    if (!attempts_.empty() || !untried_.empty()) return TryNextAddress();
    return Fail(absl::UnavailableError(absl::StrCat("connect: ", error.message())));
  }
  socket_ = std::move(*attempt);
  untried_.clear();
  attempts_.clear();
  boost::system::error_code ignored;
  socket_.set_option(asio::ip::tcp::no_delay(true), ignored);
  socket_.non_blocking(true, ignored);
  if (pool_.tls() == nullptr) return OnReady();
  if (proxy_ != nullptr) return OpenTunnel();
  ShakeHands();
}

void ClientConnection::OpenTunnel() {
  const std::string& to = pool_.options().address;
  proxy_bytes_ = absl::StrCat("CONNECT ", to, " HTTP/1.1\r\nHost: ", to, "\r\n", proxy_->authorization, "\r\n");
  auto written = [self = shared_from_this()](const boost::system::error_code& error, std::size_t) {
    if (error || self->closed_) return self->OnTunnelResponse(error);
    self->proxy_bytes_.clear();
    asio::async_read_until(
        self->socket_, asio::dynamic_buffer(self->proxy_bytes_, self->pool_.options().head_bytes_max), "\r\n\r\n",
        [self](const boost::system::error_code& failed, std::size_t) { self->OnTunnelResponse(failed); });
  };
  asio::async_write(socket_, asio::buffer(proxy_bytes_), std::move(written));
}

void ClientConnection::OnTunnelResponse(const boost::system::error_code& error) {
  if (closed_) return;
  if (error) return Fail(absl::UnavailableError(absl::StrCat("CONNECT: ", error.message())));
  int status = 0;
  if (!absl::StartsWith(proxy_bytes_, "HTTP/1.") || !absl::SimpleAtoi(proxy_bytes_.substr(9, 3), &status)) {
    return Fail(absl::UnavailableError("CONNECT: the response is not HTTP"));
  }
  if (status / 100 != 2) return Fail(absl::UnavailableError(absl::StrCat("CONNECT: refused with status ", status)));
  ShakeHands();
}

void ClientConnection::ShakeHands() {
  tls_.emplace(socket_, *pool_.tls()->Current());
  const std::string& named = pool_.options().tls->server_name;
  const std::string& name = named.empty() ? pool_.host() : named;
  boost::system::error_code not_numeric;
  asio::ip::make_address(name, not_numeric);
  // Server name indication has no place for numbers.
  if (not_numeric && SSL_set_tlsext_host_name(tls_->native_handle(), name.c_str()) != 1) {
    return Fail(absl::UnavailableError(absl::StrCat("TLS: ", name, " is not the name of a server")));
  }
  tls_->set_verify_callback(asio::ssl::host_name_verification(name), not_numeric);
  tls_->async_handshake(asio::ssl::stream_base::client,
                        [self = shared_from_this(), name](const boost::system::error_code& failed) {
                          if (self->closed_) return;
                          if (!failed) return self->OnReady();
                          self->FailHandshake(failed, name);
                        });
}

void ClientConnection::FailHandshake(const boost::system::error_code& error, const std::string& name) {
  std::string why = absl::StrCat("TLS: ", error.message());
  const long verified = tls_ ? SSL_get_verify_result(tls_->native_handle()) : X509_V_OK;
  if (verified == X509_V_ERR_UNSPECIFIED) {  // only the check of the name gives no code
    absl::StrAppend(&why, ": the certificate is not valid for ", name);
  } else if (verified != X509_V_OK) {
    absl::StrAppend(&why, ": ", X509_verify_cert_error_string(verified));
  }
  absl::Status status = absl::UnavailableError(why);
  if (error.category() == asio::error::get_ssl_category()) status.SetPayload(kTlsRefusedPayload, absl::Cord("1"));
  Fail(status);
}

void ClientConnection::OnReady() {
  connected_ = true;
  connect_timer_.cancel();
  Write();
}

void ClientConnection::Serve(std::shared_ptr<ClientCall> call) {
  reused_ = true;
  call_ = std::move(call);
  call_->connection = this;
  Write();
}

void ClientConnection::Write() {
  received_ = false;
  ++pool_.counters().sent;
  const bool is_forwarded = proxy_ != nullptr && !tls_;
  if (is_forwarded) {  // the proxy needs the whole URL
    proxy_bytes_ = call_->head;
    proxy_bytes_.insert(proxy_bytes_.find('\n') + 1, proxy_->authorization);
    proxy_bytes_.insert(proxy_bytes_.find(' ') + 1, "http://" + pool_.options().address);
  }
  // The answer may come, and end the call, before all is written: the bytes stay with the handler.
  const std::array<asio::const_buffer, 2> bytes{asio::buffer(is_forwarded ? proxy_bytes_ : call_->head),
                                                asio::buffer(call_->body)};
  auto written = [self = shared_from_this(), kept = call_](const boost::system::error_code& error, std::size_t size) {
    if (self->call_ == kept) self->OnWritten(error, size);
  };
  if (tls_) return asio::async_write(*tls_, bytes, std::move(written));
  asio::async_write(socket_, bytes, std::move(written));
}

void ClientConnection::OnWritten(const boost::system::error_code& error, std::size_t size) {
  if (closed_) return;
  // The connection was reset while it was idle. Nothing was sent, so any request can use another one.
  if (error && size == 0 && reused_ && !tls_) {
    const std::shared_ptr<ClientCall> call = std::exchange(call_, nullptr);
    Close();
    return pool_.Reconnect(call);
  }
  // A server that refuses a request early answers and closes: the answer counts, if there is one to read.
  if (error && error != asio::error::broken_pipe && error != asio::error::connection_reset) {
    return Fail(absl::UnavailableError(absl::StrCat("write: ", error.message())));
  }
  ExpectAnswer();
  ReadSome();
}

void ClientConnection::ExpectAnswer() {
  parser_.emplace();
  parser_->header_limit(static_cast<std::uint32_t>(pool_.options().head_bytes_max));
  parser_->body_limit(pool_.options().body_bytes_max);
  parser_->eager(true);
  parser_->skip(call_->method == Method::kHead);
}

void ClientConnection::ReadSome() {
  auto read = [self = shared_from_this()](const boost::system::error_code& error, std::size_t size) {
    self->OnRead(error, size);
  };
  if (tls_) return tls_->async_read_some(buffer_.prepare(kReadBytes), std::move(read));
  reader_.Read(buffer_.prepare(kReadBytes), received_ ? ReadFor::kRest : ReadFor::kNewMessage, std::move(read));
}

void ClientConnection::OnRead(const boost::system::error_code& error, std::size_t size) {
  if (closed_) return;
  if (size > 0) received_ = true;
  buffer_.commit(size);
  if (call_ != nullptr && !call_->memory.Take(size)) {
    return Fail(absl::ResourceExhaustedError("the responses to outgoing calls have used up their memory"));
  }
  if (!error) {
    if (!Parse()) return ReadSome();
    return;
  }
  if (error == asio::error::eof && received_ && parser_->is_header_done()) {
    // An answer without a length ends with its connection.
    boost::system::error_code incomplete;
    parser_->put_eof(incomplete);
    if (!incomplete && parser_->is_done()) return OnAnswer();
  }
  Fail(daybook::internal::WithCause(absl::UnavailableError(absl::StrCat("read: ", error.message())),
                                    daybook::internal::cause::kReadFailed));
}

bool ClientConnection::Parse() {
  while (buffer_.size() > 0 && !parser_->is_done()) {
    boost::system::error_code error;
    const std::size_t taken = parser_->put(buffer_.data(), error);
    buffer_.consume(taken);
    if (error == beast_http::error::need_more) break;
    if (error) {
      FailParse(error);
      return true;
    }
    // An interim answer (100, 103) precedes the real one.
    const unsigned status = parser_->is_done() ? parser_->get().result_int() : 0;
    if (status >= 100 && status < 200 && status != 101) ExpectAnswer();
    if (taken == 0) break;
  }
  if (parser_->is_done()) {
    OnAnswer();
    return true;
  }
  // Chunk heads and trailers are parsed whole, so they wait in the buffer: not without end.
  if (buffer_.size() <= pool_.options().head_bytes_max) return false;
  FailParse(beast_http::make_error_code(beast_http::error::header_limit));
  return true;
}

void ClientConnection::FailParse(const boost::system::error_code& error) {
  if (error == beast_http::error::header_limit || error == beast_http::error::body_limit) {
    const ClientOptions& options = pool_.options();
    const std::size_t limit = error == beast_http::error::body_limit ? options.body_bytes_max : options.head_bytes_max;
    return Fail(absl::OutOfRangeError(
        absl::StrCat("the response is over the limit: ", error.message(), " (", limit, " bytes)")));
  }
  Fail(absl::DataLossError(absl::StrCat("the response is not HTTP: ", error.message())));
}

void ClientConnection::OnAnswer() {
  const auto self = shared_from_this();
  const bool keep = parser_->keep_alive() && buffer_.size() == 0 && parser_->get().result_int() != 101;
  ClientResponse response;
  auto message = parser_->release();
  response.status = StatusCode(static_cast<std::uint16_t>(message.result_int()));
  for (const auto& field : message) {
    response.headers.emplace_back(std::string(ToStdView(field.name_string())), std::string(ToStdView(field.value())));
  }
  response.body = std::move(message.body());
  parser_.reset();
  const std::shared_ptr<ClientCall> call = std::exchange(call_, nullptr);
  call->connection = nullptr;
  if (keep) {
    if (buffer_.capacity() > kIdleBufferBytesMax) buffer_.shrink_to_fit();
    pool_.Release(*this);
  } else {
    Close();
  }
  pool_.Finish(call, std::move(response));
}

void ClientConnection::Fail(const absl::Status& error) {
  const auto self = shared_from_this();
  const std::shared_ptr<ClientCall> call = std::exchange(call_, nullptr);
  const bool stale = reused_ && !received_ && absl::IsUnavailable(error);
  Close();
  if (call == nullptr) return;
  const std::string way = proxy_ == nullptr ? "" : absl::StrCat(": through the proxy ", proxy_->address);
  const absl::Status named = Annotate(error, pool_.options().address + way);
  if (stale) return pool_.RetryOrFinish(call, named);
  pool_.Finish(call, named);
}

void ClientConnection::WatchIdle() {
  idle_since_ = MonotonicNow();
  if (watching_) return;
  watching_ = true;
  reader_.AwaitReadable([self = shared_from_this()](const boost::system::error_code& error, std::size_t) {
    self->watching_ = false;
    if (error || self->closed_ || self->call_ != nullptr) return;
    // Idle and readable: closed by the other end, or it talks out of turn. The readiness may be an old answer's.
    char byte = 0;
    boost::system::error_code failed;
    self->socket_.receive(asio::buffer(&byte, 1), asio::socket_base::message_peek, failed);
    if (failed == asio::error::would_block) return self->WatchIdle();
    self->Close();
  });
}

void ClientConnection::Close() {
  if (closed_) return;
  const auto self = shared_from_this();
  closed_ = true;
  connect_timer_.cancel();
  resolver_.cancel();
  boost::system::error_code ignored;
  socket_.close(ignored);
  attempt_timer_.cancel();
  for (Socket& attempt : attempts_) attempt.close(ignored);
  const std::shared_ptr<ClientCall> call = std::exchange(call_, nullptr);
  if (call != nullptr) pool_.Finish(call, absl::CancelledError("the HTTP client was stopped"));
  pool_.Forget(*this);
}

}  // namespace daybook::http::internal
