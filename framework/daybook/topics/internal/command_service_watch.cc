#include "daybook/topics/internal/command_service_watch.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"

namespace daybook::topics::internal {
namespace {

constexpr absl::Duration kAskEvery = absl::Milliseconds(200);
constexpr absl::Duration kSilenceMax = absl::Seconds(2);

}  // namespace

CommandServiceWatch::CommandServiceWatch(forwarding::CommandLinks& links, std::string address)
    : links_(links), address_(std::move(address)) {
  Update();
  task_.emplace(kAskEvery, [this] { Update(); });
}

absl::Status CommandServiceWatch::health() const {
  absl::MutexLock lock(&mu_);
  return health_;
}

absl::Status CommandServiceWatch::Ask() const {
  const auto logs = links_.DescribeCopies(address_, kSilenceMax);
  if (absl::IsUnimplemented(logs.status()) || (logs.ok() && logs->size() != 1)) {
    return absl::FailedPreconditionError(
        absl::StrCat("the server at ", address_,
                     " is not a command service: set --writes_address to the command service's address"));
  }
  if (!logs.ok()) {
    return absl::UnavailableError(
        absl::StrCat("the command service does not respond at ", address_, " (", logs.status().message(),
                     "): check that it runs with this --writes_address, and that both sides agree on TLS"));
  }
  if (logs->front().health.ok()) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("the command service at ", address_, " accepts no commands (",
                                             logs->front().health.message(), "): see its /readyz?verbose"));
}

void CommandServiceWatch::Update() {
  const absl::Status now = Ask();
  {
    absl::MutexLock lock(&mu_);
    if (std::exchange(health_, now).code() == now.code()) return;
  }
  if (now.ok()) return Log(LogLevel::kInfo, "the command service accepts writes", {{"writes_address", address_}});
  Log(LogLevel::kWarning, "writes are refused", {{"reason", std::string(now.message())}});
}

}  // namespace daybook::topics::internal
