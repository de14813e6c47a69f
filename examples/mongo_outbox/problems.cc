#include "mongo_outbox/problems.h"

#include <algorithm>

#include "daybook/base/log.h"

namespace mongo_outbox {

void Problems::Note(const std::string& name, const absl::Status& status) {
  const absl::MutexLock lock(&mu_);
  std::string& message = messages_[name];
  if (message == status.message()) return;
  if (status.ok()) {
    daybook::Log(daybook::LogLevel::kInfo, "a problem is resolved", {{"problem", name}});
  } else if (message.empty() || !absl::IsUnavailable(status)) {
    daybook::Log(daybook::LogLevel::kWarning, std::string(status.message()), {{"problem", name}});
  }
  message = std::string(status.message());
  health_.AddNote(name, [message] { return message; });
}

void Problems::Check(const std::string& name, const absl::Status& status) {
  Note(name, status);
  const bool is_outage = absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) || absl::IsAborted(status);
  health_.Set(name, is_outage ? absl::OkStatus() : status);
}

Problems::operator double() const {
  const absl::MutexLock lock(&mu_);
  return static_cast<double>(std::ranges::count_if(messages_, [](const auto& one) { return !one.second.empty(); }));
}

}  // namespace mongo_outbox
