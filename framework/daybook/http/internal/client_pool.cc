#include "daybook/http/internal/client_pool.h"

#include <algorithm>
#include <chrono>
#include <exception>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/http/internal/client_connection.h"

namespace daybook::http::internal {
namespace {

constexpr std::chrono::milliseconds kIdleCheckInterval(500);

bool IsIdempotent(Method method) { return method != Method::kPost && method != Method::kPatch; }

daybook::internal::Allowance& OutgoingFiles() { return daybook::internal::Budget::OfProcess().outgoing_files(); }

// Idle connections then give way, so that other servers can get their first one.
bool AreFilesShort() { return !OutgoingFiles().HasRoom(OutgoingFiles().limit() / 8); }

}  // namespace

ClientPool::ClientPool(ClientLoop& loop, ClientOptions options, std::string host, std::uint16_t port)
    : options_(std::move(options)), host_(std::move(host)), port_(port), loop_(loop) {}

ClientPool::~ClientPool() = default;

absl::Status ClientPool::PrepareTls() {
  if (!options_.tls) return absl::OkStatus();
  const ClientTls& tls = *options_.tls;
  const TlsFiles files = {tls.certificate_file, tls.certificate_file.empty() ? "" : tls.key_file, tls.ca_file};
  DAYBOOK_ASSIGN_OR_RETURN(tls_, TlsContext::Open(files, TlsContext::Role::kClient));
  return absl::OkStatus();
}

absl::Status ClientPool::PrepareProxy() {
  if (options_.proxy == ProxyUse::kNever) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(proxy_, FindProxy(options_.tls ? "https" : "http", host_, port_));
  return absl::OkStatus();
}

void ClientPool::Start() { Tick(); }

void ClientPool::Tick() {
  const absl::Duration now = MonotonicNow();
  while (!idle_.empty() && (now - idle_.front()->idle_since() >= options_.idle_timeout || AreFilesShort())) {
    idle_.front()->Close();
  }
  ServeWaiting();  // another pool may have given a file back
  tick_.expires_after(kIdleCheckInterval);
  tick_.async_wait([this](const boost::system::error_code& error) {
    if (!error && !cancelled_) Tick();  // what is due already is not cancelled any more
  });
}

void ClientPool::Submit(std::shared_ptr<ClientCall> call) {
  if (cancelled_) return Finish(call, absl::CancelledError("the HTTP client was stopped"));
  call->timer.expires_after(absl::ToChronoNanoseconds(call->timeout));
  call->timer.async_wait([this, weak = std::weak_ptr(call)](const boost::system::error_code& error) {
    const auto late = weak.lock();
    if (!error && late != nullptr) OnTimeout(late);
  });
  if (!idle_.empty()) {
    ClientConnection* connection = idle_.back();
    idle_.pop_back();
    return connection->Serve(std::move(call));
  }
  if (waiting_.empty() && TakeFile()) return OpenFor(std::move(call));
  waiting_.push_back(std::move(call));
}

// Half of the files are kept for first connections. No pool takes more of the other half than it leaves, so a server
// that hangs cannot starve the others.
bool ClientPool::TakeFile() {
  using Ceiling = daybook::internal::Allowance::Ceiling;
  if (connections_.size() >= options_.connections_max) return false;
  if (loop_.connections == 0) {
    OutgoingFiles().TakeAnyway(1);
    return true;
  }
  if (connections_.empty()) return OutgoingFiles().Take(1);
  return OutgoingFiles().HasRoom(connections_.size(), Ceiling::kHalf) && OutgoingFiles().Take(1);
}

void ClientPool::OpenFor(std::shared_ptr<ClientCall> call) {
  ++loop_.connections;
  connections_.push_back(std::make_shared<ClientConnection>(*this));
  counters_.open = connections_.size();
  ++counters_.opened;
  connections_.back()->Connect(std::move(call));
}

void ClientPool::Finish(const std::shared_ptr<ClientCall>& call, absl::StatusOr<ClientResponse> result) {
  if (call->done == nullptr) return;
  call->timer.cancel();
  call->connection = nullptr;
  --counters_.in_flight;
  Client::Callback done = std::exchange(call->done, nullptr);
  std::string failure;
  try {
    done(std::move(result));
  } catch (const std::exception& thrown) {
    failure = thrown.what();
  } catch (...) {
    failure = "an object that is not a std::exception";
  }
  if (!failure.empty()) Log(LogLevel::kError, "a callback of an HTTP client threw an exception", {{"what", failure}});
}

void ClientPool::RetryOrFinish(const std::shared_ptr<ClientCall>& call, const absl::Status& error) {
  if (call->done == nullptr) return;
  if (call->retried || cancelled_ || !IsIdempotent(call->method)) return Finish(call, error);
  call->retried = true;
  ++counters_.retried;
  Reconnect(call);
}

void ClientPool::Reconnect(const std::shared_ptr<ClientCall>& call) {
  call->connection = nullptr;
  // A new connection for certain: other kept ones may have been closed by the same restart.
  while (connections_.size() >= options_.connections_max && !idle_.empty()) idle_.front()->Close();
  if (TakeFile()) return OpenFor(call);
  waiting_.push_front(call);
}

void ClientPool::OnTimeout(const std::shared_ptr<ClientCall>& call) {
  ClientConnection* connection = call->connection;
  const absl::Duration timeout = call->timeout;
  if (connection == nullptr) waiting_.remove(call);
  // First the call: closing its connection must not retry it.
  Finish(call, absl::DeadlineExceededError(absl::StrCat("no complete response from ", options_.address, " within ",
                                                        absl::FormatDuration(timeout))));
  if (connection != nullptr) connection->Close();
}

void ClientPool::ServeWaiting() {
  while (!waiting_.empty() && !cancelled_ && TakeFile()) {
    const std::shared_ptr<ClientCall> call = waiting_.front();
    waiting_.pop_front();
    OpenFor(call);
  }
}

void ClientPool::Release(ClientConnection& connection) {
  if (waiting_.empty() && AreFilesShort()) return connection.Close();
  if (waiting_.empty()) {
    idle_.push_back(&connection);
    return connection.WatchIdle();
  }
  const std::shared_ptr<ClientCall> call = waiting_.front();
  waiting_.pop_front();
  connection.Serve(call);
}

void ClientPool::Forget(ClientConnection& connection) {
  idle_.erase(std::remove(idle_.begin(), idle_.end(), &connection), idle_.end());
  connections_.remove_if([&](const std::shared_ptr<ClientConnection>& held) { return held.get() == &connection; });
  counters_.open = connections_.size();
  --loop_.connections;
  OutgoingFiles().GiveBack(1);
  // While files are short, its own calls wait for the next tick, so that other pools get a turn.
  if (!AreFilesShort()) ServeWaiting();
}

void ClientPool::CancelAll() {
  cancelled_ = true;
  tick_.cancel();
  const absl::Status error = absl::CancelledError("the HTTP client was stopped");
  for (const auto& call : std::exchange(waiting_, {})) Finish(call, error);
  while (!connections_.empty()) connections_.front()->Close();
  work_.reset();
}

}  // namespace daybook::http::internal
