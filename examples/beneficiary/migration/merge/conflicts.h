#ifndef BENEFICIARY_MIGRATION_MERGE_CONFLICTS_H_
#define BENEFICIARY_MIGRATION_MERGE_CONFLICTS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "beneficiary/commands/v1/commands.pb.h"
#include "beneficiary/events/v1/events.pb.h"
#include "beneficiary/state/v1/state.pb.h"

namespace beneficiary::internal {

// Says which side's value stays where both have changed the same since they last agreed, and keeps the other one.
// Fields are JSON pointers into the beneficiary.
//
//   Conflicts conflicts(command, state);
//   if (conflicts.TakesTheirs("/name", theirs.name(), ours.name())) ours.set_name(theirs.name());
//   for (events::v1::ConflictResolved& e : conflicts.Take()) out.emplace_back(std::move(e));
//
// Thread safety: one thread.
class Conflicts {
 public:
  // Both outlive it.
  Conflicts(const commands::v1::SyncFromBos& sync, const state::v1::BeneficiaryState& ours)
      : sync_(sync), ours_(ours) {}

  // The later commit stays. If the times are too close to tell, or one is unknown, the owner's does.
  bool TakesTheirs(std::string_view field, std::string theirs, std::string here);

  // One side has removed what the other one has changed: the owner's decision stays.
  bool TakesTheirsOfRemoval(std::string_view field, std::string theirs, std::string here);

  // Each side has made another account the default, given by its id. As TakesTheirs.
  bool TakesTheirDefault(std::string_view theirs, std::string_view here);

  // Each side has changed the screening status, and `blocker` has set a block, which stays.
  void KeepBlock(types::v1::Side blocker, std::string theirs, std::string here);

  // Those so far, in order.
  std::vector<events::v1::ConflictResolved> Take() { return std::move(resolved_); }

 private:
  struct Verdict {
    types::v1::Side winner;
    types::v1::ConflictRule rule;
  };

  types::v1::Side Owner() const;
  std::int64_t ChangedAtBos(std::string_view field) const;
  static Verdict ByTime(std::int64_t at_bos, std::int64_t at_here, types::v1::Side owner);
  void Keep(std::string_view field, std::string theirs, std::string here, const Verdict& verdict);

  const commands::v1::SyncFromBos& sync_;
  const state::v1::BeneficiaryState& ours_;
  std::vector<events::v1::ConflictResolved> resolved_;
};

// What is lost with a beneficiary that BOS has deleted for good: all that was changed here and never came to BOS.
std::vector<events::v1::ConflictResolved> LostWith(const state::v1::BeneficiaryState& s);

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_MIGRATION_MERGE_CONFLICTS_H_
