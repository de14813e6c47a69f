#ifndef DAYBOOK_TRANSFERS_VIEWS_H_
#define DAYBOOK_TRANSFERS_VIEWS_H_

#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "daybook/core/projection.h"
#include "daybook/projection/states.h"
#include "transfers/account.h"
#include "transfers/share.h"
#include "transfers/transfer.h"

namespace transfers {

// Most transfers begin and end within this time, so their rows are written once. A caller that waits is not delayed.
inline constexpr absl::Duration kViewInterval = absl::Milliseconds(100);

// Each row is an account's state, with the bookings of its shares added in.
struct Accounts {
  static constexpr std::string_view kName = "positions.v2";
  static constexpr absl::Duration kWriteInterval = kViewInterval;
  using RowMessage = v1::AccountState;

  template <class E>
  static void On(const daybook::Recorded<E>& recorded, daybook::ViewWriter& out) {
    v1::AccountState row = RowAfter(recorded.stream, recorded.revision, out);
    Apply(row, recorded.event);
    out.Put(row.id(), row);
  }
  static std::string ParkingKey(const daybook::StreamId& stream) { return stream.text(); }  // the sums commute

 private:
  // Returns the stream's row with its next version.
  static v1::AccountState RowAfter(const daybook::StreamId& stream, daybook::Revision revision,
                                   daybook::ViewWriter& out);
  static void Apply(v1::AccountState& row, const auto& event) { Account::Evolve(row, event); }
  static void Apply(v1::AccountState& row, const v1::ShareReserved& event) { Apply(row, EntryOf<v1::Reserved>(event)); }
  static void Apply(v1::AccountState& row, const v1::ShareReleased& event) { Apply(row, EntryOf<v1::Released>(event)); }
  static void Apply(v1::AccountState& row, const v1::ShareCredited& event) { Apply(row, EntryOf<v1::Credited>(event)); }
  static void Apply(v1::AccountState& /*row*/, const v1::SliceTaken& /*event*/) {}
  static void Apply(v1::AccountState& /*row*/, const v1::Surrendered& /*event*/) {}
};

struct Transfers : daybook::projection::States<Transfer> {
  static constexpr std::string_view kName = "ledger.v2";
  static constexpr absl::Duration kWriteInterval = kViewInterval;
};

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_VIEWS_H_
