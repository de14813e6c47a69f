#include "daybook/runtime/internal/moving_partition.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::runtime {

MovingPartition::MovingPartition(const PartitionOptions& options, store::EventStore& store) : away_(options, store) {
  away_.Refuse(
      WithReason(absl::UnavailableError(absl::StrCat("this instance has no replica of partition ",
                                                     options.partition.value(), ": send the command to its leader")),
                 "NOT_OWNER"));
}

absl::Status MovingPartition::Use(std::shared_ptr<Partition> here) {
  absl::MutexLock lock(&mu_);
  if (here != nullptr) {
    for (const Prepare& prepare : prepare_) DAYBOOK_RETURN_IF_ERROR(here->AtEachTerm(prepare));
  }
  here_.swap(here);
  return absl::OkStatus();
}

absl::Status MovingPartition::AtEachTerm(Prepare prepare) {
  absl::MutexLock lock(&mu_);
  prepare_.push_back(std::move(prepare));
  return here_ == nullptr ? absl::OkStatus() : here_->AtEachTerm(prepare_.back());
}

std::shared_ptr<Partition> MovingPartition::Current() const {
  absl::MutexLock lock(&mu_);
  // Without a copy: `away_`, which nobody has to keep.
  return here_ != nullptr ? here_ : std::shared_ptr<Partition>(std::shared_ptr<void>(), &away_);
}

}  // namespace daybook::runtime
