#include "daybook/bus/internal/new_topic.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/strings.h"

namespace daybook::bus {

absl::StatusOr<TopicSpec> DescribeNewTopic(Admin& admin, std::string_view topic, absl::Duration timeout) {
  constexpr absl::Duration kPause = absl::Milliseconds(10);
  const absl::Duration deadline = MonotonicNow() + timeout;
  for (absl::Duration left = timeout; left > absl::ZeroDuration(); left = deadline - MonotonicNow()) {
    absl::StatusOr<TopicSpec> described = admin.DescribeTopic(topic, left);
    if (!absl::IsNotFound(described.status())) return described;
    daybook::internal::Sleep(kPause);
  }
  return absl::UnavailableError(absl::StrCat("topic ", ToAbsl(topic), " was created, but a broker does not know it. ",
                                             "Check that all brokers reach their controller, and try again"));
}

}  // namespace daybook::bus
