#include "daybook/store/rocks/internal/first_damage.h"

#include <cerrno>
#include <string>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/time/time.h"
#include "daybook/base/reason.h"

namespace daybook::store::internal {

// RocksDB keeps the system call and its errno only as text. A failed write says nothing about the stored data.
bool IsDamage(const absl::Status& error) {
  if (!absl::IsUnavailable(error)) return absl::IsDataLoss(error);
  const auto has = [&](const std::string& text) { return absl::StrContains(error.message(), text); };
  const auto text_of = [](int number) { return std::generic_category().message(number); };
  if (has("While open a file for random read")) return has(".sst: " + text_of(ENOENT));
  return (has("While pread") || has("While reading")) && (has(text_of(EIO)) || has(text_of(EBADMSG)));
}

void FirstDamage::Record(const absl::Status& error) {
  if (!IsDamage(error)) return;
  std::call_once(once_, [&] {
    first_ = absl::DataLossError(error.message());
    is_set_ = true;
  });
}

absl::Status FirstDamage::Report(const absl::Status& error) {
  Record(error);
  if (!is_replica_ || !IsDamage(error)) return error;
  const absl::Status refusal =
      absl::UnavailableError("a replica of this data is damaged. Try again: the cluster fails over to another replica");
  return WithRetryAfter(WithReason(refusal, "REPLICA_DAMAGED"), absl::Seconds(1));
}

}  // namespace daybook::store::internal
