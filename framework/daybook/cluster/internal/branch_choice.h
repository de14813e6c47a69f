#ifndef DAYBOOK_CLUSTER_INTERNAL_BRANCH_CHOICE_H_
#define DAYBOOK_CLUSTER_INTERNAL_BRANCH_CHOICE_H_

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/core/strong.h"
#include "daybook/store/rocks/rocks_event_reader.h"

namespace daybook::cluster::internal {

// The branches of split streams that an import leaves in its source. Thread safety: const.
class BranchChoice {
 public:
  // `kept` names the log of the chosen branch, for each split stream. An outbox's stream follows its aggregate.
  // kFailedPrecondition: a choice is missing or wrong.
  static absl::StatusOr<BranchChoice> Make(const std::vector<const store::RocksEventReader*>& logs,
                                           const std::map<std::string, std::size_t>& kept);

  bool empty() const { return left_out_.empty(); }
  bool LeavesOut(std::string_view stream, std::size_t log) const {
    return !empty() && left_out_.contains({std::string(stream), log});
  }

 private:
  absl::Status LeaveOutOutboxes(const store::RocksEventReader& log, std::size_t number);

  std::set<std::pair<std::string, std::size_t>> left_out_;
};

absl::StatusOr<bool> HasStream(const store::RocksEventReader& log, const StreamId& stream);

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_BRANCH_CHOICE_H_
