#ifndef DAYBOOK_TRANSFERS_VIEWS_H_
#define DAYBOOK_TRANSFERS_VIEWS_H_

#include <string_view>

#include "absl/time/time.h"
#include "daybook/projection/states.h"
#include "transfers/account.h"
#include "transfers/transfer.h"

namespace transfers {

// Most transfers begin and end within this time, so their rows are written once. A caller that waits is not delayed.
inline constexpr absl::Duration kViewInterval = absl::Milliseconds(100);

struct Accounts : daybook::projection::States<Account> {
  static constexpr std::string_view kName = "positions.v1";
  static constexpr absl::Duration kWriteInterval = kViewInterval;
};

struct Transfers : daybook::projection::States<Transfer> {
  static constexpr std::string_view kName = "ledger.v2";
  static constexpr absl::Duration kWriteInterval = kViewInterval;
};

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_VIEWS_H_
