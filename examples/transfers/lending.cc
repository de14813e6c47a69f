#include "transfers/lending.h"

#include <cstdint>
#include <string>

#include "transfers/account.h"
#include "transfers/share.h"

namespace transfers {

using daybook::Outgoing;
using daybook::Recorded;
using daybook::StreamId;

namespace {

template <class Round, class Command>
void SendToShare(const Recorded<Round>& recorded, std::uint32_t partition, const Command& command, Outgoing& out) {
  const StreamId share(Share::kCategory, ShareOf(recorded.stream.key(), daybook::PartitionId(partition)));
  out.Schedule(std::to_string(partition), recorded.metadata.recorded_at, share, command);
}

}  // namespace

void Lending::On(const v1::AccountState& /*account*/, const Recorded<v1::Lent>& recorded, Outgoing& out) {
  v1::TakeSlice take;
  take.set_round(recorded.event.round());
  std::uint32_t partition = 0;
  for (const std::int64_t slice : recorded.event.slices()) {
    take.set_slice(slice);
    SendToShare(recorded, partition++, take, out);
  }
}

void Lending::On(const v1::AccountState& account, const Recorded<v1::Recalled>& recorded, Outgoing& out) {
  v1::Surrender surrender;
  surrender.set_round(recorded.event.round());
  surrender.set_is_payable(!account.opened().suspended());
  for (std::uint32_t partition = 0; partition < recorded.event.shares(); ++partition) {
    SendToShare(recorded, partition, surrender, out);
  }
}

void Reporting::On(const v1::ShareState& share, const Recorded<v1::Surrendered>& recorded, Outgoing& out) {
  v1::Report report;
  report.set_round(recorded.event.round());
  report.set_share(PartitionOfShare(recorded.stream.key()).value());
  report.set_position(share.position());
  const StreamId account(Account::kCategory, AccountOfShare(recorded.stream.key()));
  out.Schedule("report", recorded.metadata.recorded_at, account, report);
}

}  // namespace transfers
