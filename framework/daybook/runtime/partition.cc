#include "daybook/runtime/partition.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/embedding.h"
#include "daybook/base/quick_mutexes.h"
#include "daybook/base/status.h"
#include "daybook/runtime/internal/committer.h"

namespace daybook::runtime {
namespace {

// The embedded engine's commit point: the store's synced write.
class StoreCommitPoint final : public CommitPoint {
 public:
  explicit StoreCommitPoint(store::EventStore& store) : store_(store) {}
  absl::StatusOr<store::Appended> Commit(const store::Batch& batch) override { return store_.Append(batch); }

 private:
  store::EventStore& store_;
};

absl::Status CheckOptions(const PartitionOptions& options) {
  if (options.clock == nullptr || options.ids == nullptr) {
    return absl::InvalidArgumentError("PartitionOptions: clock and ids must be given");
  }
  if (options.queue_commands_max == 0 || options.batch_commands_max == 0 || options.batch_bytes_max == 0) {
    return absl::InvalidArgumentError("PartitionOptions: queue_commands_max and batch_*_max must be positive");
  }
  if (options.outcome_retention <= absl::ZeroDuration()) {
    return absl::InvalidArgumentError("PartitionOptions: outcome_retention must be positive");
  }
  return absl::OkStatus();
}

// Before the decider reads where the log ends: a term may begin with batches of the one before.
absl::StatusOr<WriterEpoch> TakeOver(const PartitionOptions& options, store::EventStore& store,
                                     CommitPoint* commit_point) {
  DAYBOOK_RETURN_IF_ERROR(CheckOptions(options));
  if (!daybook::internal::IsEmbedded()) UseQuickMutexes();
  if (options.epoch != WriterEpoch()) return options.epoch;
  absl::StatusOr<WriterEpoch> epoch = WriterEpoch();
  if (commit_point != nullptr) epoch = commit_point->Begin();
  if (epoch.ok() && *epoch == WriterEpoch()) epoch = store.ClaimEpoch();
  if (!epoch.ok()) return Annotate(epoch.status(), absl::StrCat("partition ", options.partition.value()).c_str());
  return epoch;
}

}  // namespace

void Partition::SubmitTogether(std::vector<std::unique_ptr<internal::Request>> requests) {
  for (std::unique_ptr<internal::Request>& request : requests) Submit(std::move(request));
}

absl::StatusOr<std::unique_ptr<Partition>> Partition::Start(const PartitionOptions& options, store::EventStore& store) {
  DAYBOOK_ASSIGN_OR_RETURN(const WriterEpoch epoch, TakeOver(options, store, nullptr));
  return std::make_unique<internal::Committer>(options, store, std::make_unique<StoreCommitPoint>(store), epoch);
}

absl::StatusOr<std::unique_ptr<Partition>> Partition::Start(const PartitionOptions& options, store::EventStore& store,
                                                            CommitPoint& commit_point) {
  DAYBOOK_ASSIGN_OR_RETURN(const WriterEpoch epoch, TakeOver(options, store, &commit_point));
  if (options.prepare_term) DAYBOOK_RETURN_IF_ERROR(options.prepare_term(store, commit_point, epoch));
  return std::make_unique<internal::Committer>(options, store, commit_point, epoch);
}

}  // namespace daybook::runtime
