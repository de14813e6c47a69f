#ifndef DAYBOOK_TRANSFERS_VIEWS_H_
#define DAYBOOK_TRANSFERS_VIEWS_H_

#include <string_view>

#include "daybook/projection/states.h"
#include "transfers/account.h"
#include "transfers/transfer.h"

namespace transfers {

struct Accounts : daybook::projection::States<Account> {
  static constexpr std::string_view kName = "positions.v1";
};

struct Transfers : daybook::projection::States<Transfer> {
  static constexpr std::string_view kName = "ledger.v2";
};

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_VIEWS_H_
