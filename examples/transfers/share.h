#ifndef DAYBOOK_TRANSFERS_SHARE_H_
#define DAYBOOK_TRANSFERS_SHARE_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "daybook/core/aggregate.h"
#include "transfers/v1/transfers.pb.h"

namespace transfers {

// The part of an account that the atomic transfers of one partition book. Its key is "alpha.USD~3" in partition 3.
//
// Invariants:
//   1. Its position rises only while it has a slice of the account's cap, and never above that slice.
//   2. It obeys only the account's latest round, so late and repeated commands change nothing.
struct Share {
  static constexpr std::string_view kCategory = "share";
  using State = v1::ShareState;
  using Command = std::variant<v1::TakeSlice, v1::Surrender, v1::Reserve, v1::Release, v1::Credit>;
  using Event = std::variant<v1::SliceTaken, v1::Surrendered, v1::ShareReserved, v1::ShareReleased, v1::ShareCredited>;
  using Decision = daybook::Decision<Event>;

  static std::string PlacementOf(std::string_view key);

  static Decision Decide(const State& state, const v1::TakeSlice& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::Surrender& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::Reserve& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::Release& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::Credit& command, const daybook::Context& context);
  static void Evolve(State& state, const v1::SliceTaken& event);
  static void Evolve(State& state, const v1::Surrendered& event);
  static void Evolve(State& state, const v1::ShareReserved& event);
  static void Evolve(State& state, const v1::ShareReleased& event);
  static void Evolve(State& state, const v1::ShareCredited& event);
};
static_assert(daybook::Aggregate<Share>);

// Returns whether the share's slice has room for the amount.
bool CanReserve(const v1::ShareState& share, std::int64_t amount);

// Returns whether the keys of an account and of all its shares are valid.
bool CanHaveShares(std::string_view account);
std::string ShareOf(std::string_view account, daybook::PartitionId partition);
// The inverses of ShareOf.
std::string_view AccountOfShare(std::string_view share);
daybook::PartitionId PartitionOfShare(std::string_view share);

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_SHARE_H_
