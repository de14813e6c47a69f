#include "transfers/share.h"

#include <charconv>
#include <cstddef>

#include "transfers/account.h"

namespace transfers {

using daybook::Context;
using daybook::Emit;
using daybook::PartitionId;
using daybook::Unchanged;

namespace {

constexpr char kSeparator = '~';
constexpr std::size_t kAccountBytesMax = 240;  // a stream's key has at most 255

}  // namespace

bool CanReserve(const v1::ShareState& share, std::int64_t amount) {
  return share.has_slice() && amount <= share.slice() - share.position();
}

bool CanHaveShares(std::string_view account) {
  return account.size() <= kAccountBytesMax && daybook::StreamId(Account::kCategory, account).IsValid();
}

std::string ShareOf(std::string_view account, PartitionId partition) {
  return std::string(account) + kSeparator + std::to_string(partition.value());
}

std::string_view AccountOfShare(std::string_view share) { return share.substr(0, share.rfind(kSeparator)); }

PartitionId PartitionOfShare(std::string_view share) {
  share.remove_prefix(share.rfind(kSeparator) + 1);
  std::uint32_t number = 0;
  std::from_chars(share.data(), share.data() + share.size(), number);
  return PartitionId(number);
}

// [placement]
std::string Share::PlacementOf(std::string_view key) { return daybook::InPartition(PartitionOfShare(key)); }
// [placement]

Share::Decision Share::Decide(const State& state, const v1::TakeSlice& command, const Context& /*context*/) {
  if (command.round() <= state.round()) return Unchanged{};
  v1::SliceTaken taken;
  taken.set_round(command.round());
  taken.set_slice(command.slice());
  return Emit(taken);
}

Share::Decision Share::Decide(const State& state, const v1::Surrender& command, const Context& /*context*/) {
  if (command.round() <= state.round()) return Unchanged{};
  v1::Surrendered surrendered;
  surrendered.set_round(command.round());
  surrendered.set_is_payable(command.is_payable());
  return Emit(surrendered);
}

Share::Decision Share::Decide(const State& state, const v1::Reserve& command, const Context& /*context*/) {
  if (CanReserve(state, command.amount())) return Emit(EntryOf<v1::ShareReserved>(command));
  return daybook::Reject{daybook::Code::kFailedPrecondition, "SHARE_SHORT", "The share lacks the headroom.", {}};
}

Share::Decision Share::Decide(const State& /*state*/, const v1::Release& command, const Context& /*context*/) {
  return Emit(EntryOf<v1::ShareReleased>(command));
}

Share::Decision Share::Decide(const State& /*state*/, const v1::Credit& command, const Context& /*context*/) {
  return Emit(EntryOf<v1::ShareCredited>(command));
}

void Share::Evolve(State& state, const v1::SliceTaken& event) {
  state.set_round(event.round());
  state.set_slice(event.slice());
  state.set_is_payable(true);
}

void Share::Evolve(State& state, const v1::Surrendered& event) {
  state.set_round(event.round());
  state.clear_slice();
  state.set_is_payable(event.is_payable());
}

void Share::Evolve(State& state, const v1::ShareReserved& event) {
  state.set_position(state.position() + event.amount());
}
void Share::Evolve(State& state, const v1::ShareReleased& event) {
  state.set_position(state.position() - event.amount());
}
void Share::Evolve(State& state, const v1::ShareCredited& event) {
  state.set_position(state.position() - event.amount());
}

}  // namespace transfers
