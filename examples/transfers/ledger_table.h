#ifndef DAYBOOK_TRANSFERS_LEDGER_TABLE_H_
#define DAYBOOK_TRANSFERS_LEDGER_TABLE_H_

#include <string_view>

#include "daybook/postgres/sql.h"
#include "transfers/transfer.h"
#include "transfers/views.h"

namespace transfers {

// The ledger in PostgreSQL. It has the name of the embedded one, so it takes over that one's routes.
// [table]
struct LedgerTable : daybook::postgres::States<Transfer> {
  static constexpr std::string_view kName = Transfers::kName;
  static constexpr std::string_view kSchema = R"(ALTER TABLE transfer ALTER id TYPE text COLLATE "C")";
};
// [table]

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_LEDGER_TABLE_H_
