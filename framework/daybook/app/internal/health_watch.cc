#include "daybook/app/internal/health_watch.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/base/log.h"

namespace daybook::app {

namespace {

constexpr absl::Duration kInterval = absl::Seconds(1);
constexpr char kNotYetAsked[] = "?";

}  // namespace

class HealthWatch::Impl {
 public:
  explicit Impl(const observe::Health& health) : health_(health) {}

 private:
  void Look();

  const observe::Health& health_;
  std::string failing_ = kNotYetAsked;  // the names of the checks, as last logged
  bool was_ready_ = false;
  daybook::internal::PeriodicTask task_{kInterval, [this] { Look(); }};
};

HealthWatch::HealthWatch(const observe::Health& health) : impl_(std::make_unique<Impl>(health)) {}

HealthWatch::~HealthWatch() = default;

void HealthWatch::Impl::Look() {
  std::string failing;
  std::string why;
  for (const auto& [name, status] : health_.Report()) {
    if (status.ok()) continue;
    absl::StrAppend(&failing, name, " ");
    absl::StrAppend(&why, why.empty() ? "" : "; ", name, ": ", status.message());
  }
  if (failing == failing_) return;
  failing_ = failing;
  if (failing.empty()) {
    Log(LogLevel::kInfo, "ready");
  } else {
    Log(was_ready_ ? LogLevel::kWarning : LogLevel::kInfo, was_ready_ ? "not ready" : "not ready yet", {{"why", why}});
  }
  was_ready_ = was_ready_ || failing.empty();
}

}  // namespace daybook::app
