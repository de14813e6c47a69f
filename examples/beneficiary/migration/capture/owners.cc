#include "beneficiary/migration/capture/owners.h"

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <optional>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/http/client.h"
#include "daybook/http/internal/admin_access.h"

namespace beneficiary {

namespace http = daybook::http;
namespace json = boost::json;

namespace {

constexpr absl::Duration kPause = absl::Seconds(1);

struct OwnerTable {
  std::string for_all;
  daybook::StringMap<std::string> for_clients;
};

std::optional<std::string> SideOf(const json::value* value) {
  if (value == nullptr || !value->is_string()) return std::nullopt;
  const std::string side(value->get_string().data(), value->get_string().size());
  return side == "bos" || side == "daybook" ? std::optional(side) : std::nullopt;
}

absl::StatusOr<OwnerTable> Read(const std::string& text) {
  const auto wrong = absl::DataLossError("the response is not a write routing table");
  boost::system::error_code error;
  const json::value document = json::parse(text, error);
  const json::object* const object = error ? nullptr : document.if_object();
  const json::value* const clients = object == nullptr ? nullptr : object->if_contains("clients");
  if (clients == nullptr || !clients->is_object()) return wrong;
  OwnerTable table;
  const std::optional<std::string> for_all = SideOf(object->if_contains("for_all"));
  if (!for_all) return wrong;
  table.for_all = *for_all;
  for (const auto& member : clients->get_object()) {
    const std::optional<std::string> side = SideOf(&member.value());
    if (!side) return wrong;
    table.for_clients.emplace(std::string(member.key().data(), member.key().size()), *side);
  }
  return table;
}

}  // namespace

struct Owners::Impl {
  void Run();
  void Ask();
  // Takes the answer; the log says when the switch stops giving any, and when it answers again.
  void Take(const absl::StatusOr<http::ClientResponse>& answer);

  std::string address;
  std::unique_ptr<http::Client> client;

  mutable absl::Mutex mu;
  OwnerTable table ABSL_GUARDED_BY(mu);
  std::string tag ABSL_GUARDED_BY(mu);
  bool answered ABSL_GUARDED_BY(mu) = false;  // the last question
  bool fails ABSL_GUARDED_BY(mu) = false;
  bool stopping ABSL_GUARDED_BY(mu) = false;
  std::jthread thread;
};

void Owners::Impl::Ask() {
  http::ClientRequest request;
  request.target = "/api/writes";
  request.headers = http::AdminHeaders().value_or(http::HeaderList());
  {
    absl::MutexLock lock(&mu);
    answered = false;
    if (!tag.empty()) request.headers.emplace_back("If-None-Match", tag);
  }
  client->Send(std::move(request), [this](const absl::StatusOr<http::ClientResponse>& answer) { Take(answer); });
}

void Owners::Impl::Take(const absl::StatusOr<http::ClientResponse>& answer) {
  absl::Status failed = http::ExplainAdminFailure(address, answer.status());
  std::optional<OwnerTable> next;
  if (answer.ok() && answer->status == http::StatusCode::kOk) {
    absl::StatusOr<OwnerTable> read = Read(answer->body);
    failed = read.status();
    if (read.ok()) next = *std::move(read);
  } else if (answer.ok() &&
             (answer->status == http::StatusCode::kUnauthorized || absl::StrContains(answer->body, "role-required") ||
              absl::StrContains(answer->body, "peer-secret-required"))) {
    failed = absl::UnavailableError(absl::StrCat("it ", http::ExplainAdminRefusal(*answer)));
  } else if (answer.ok() && answer->status != http::StatusCode::kNotModified) {
    const bool is_refused = answer->status == http::StatusCode::kForbidden;
    failed = absl::UnavailableError(
        absl::StrCat("it responded with status ", http::ToInt(answer->status),
                     is_refused ? ": add the name in --switch_admin to --admin_host_names of the switch" : ""));
  }
  absl::MutexLock lock(&mu);
  answered = true;
  if (next) {
    table = *std::move(next);
    tag = std::string(answer->Header("ETag").value_or(""));
  }
  if (fails == !failed.ok() || stopping) return;
  fails = !failed.ok();
  if (fails) {
    daybook::Log(daybook::LogLevel::kWarning, "cannot read the write routing from the switch: using its last response",
                 {{"switch", address}, {"error", std::string(failed.message())}});
  } else {
    daybook::Log(daybook::LogLevel::kInfo, "the write routing can be read from the switch again",
                 {{"switch", address}});
  }
}

void Owners::Impl::Run() {
  while (true) {
    Ask();
    absl::MutexLock lock(&mu);
    const auto settled = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu) { return answered || stopping; };
    mu.Await(absl::Condition(&settled));
    if (mu.AwaitWithTimeout(absl::Condition(&stopping), kPause)) return;
  }
}

Owners::Owners(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

absl::StatusOr<std::unique_ptr<Owners>> Owners::Start(const std::string& address, absl::Duration first_wait) {
  auto impl = std::make_unique<Impl>();
  impl->address = address;
  DAYBOOK_ASSIGN_OR_RETURN(http::ClientOptions options, http::AdminClientOptions(address));
  options.connections_max = 1;
  options.request_timeout = absl::Seconds(5);
  DAYBOOK_ASSIGN_OR_RETURN(impl->client, http::Client::Start(options));
  impl->thread = std::jthread([raw = impl.get()] { raw->Run(); });
  {
    absl::MutexLock lock(&impl->mu);
    impl->mu.AwaitWithTimeout(absl::Condition(&impl->answered), first_wait);
  }
  return std::unique_ptr<Owners>(new Owners(std::move(impl)));
}

Owners::~Owners() {
  {
    absl::MutexLock lock(&impl_->mu);
    impl_->stopping = true;
  }
  impl_->client->Stop();
  impl_->thread.join();
}

std::string Owners::Of(std::string_view client_id) const {
  absl::MutexLock lock(&impl_->mu);
  const auto found = impl_->table.for_clients.find(client_id);
  return found == impl_->table.for_clients.end() ? impl_->table.for_all : found->second;
}

}  // namespace beneficiary
