#ifndef DAYBOOK_TRANSFERS_NOTICES_H_
#define DAYBOOK_TRANSFERS_NOTICES_H_

#include <string_view>
#include <variant>

#include "daybook/core/outbox.h"
#include "transfers/v1/transfers.pb.h"

namespace transfers {

// The outbox of atomic transfers. It asks the payee, aborts a transfer that expires, and reports the result.
struct Notices {
  static constexpr std::string_view kCategory = "notices";
  using Input = std::variant<v1::FundsReserved, v1::Committed, v1::Aborted>;

  static void On(const v1::TransferState& transfer, const daybook::Recorded<v1::FundsReserved>& recorded,
                 daybook::Outgoing& out);
  static void On(const v1::TransferState& transfer, const daybook::Recorded<v1::Committed>& recorded,
                 daybook::Outgoing& out);
  static void On(const v1::TransferState& transfer, const daybook::Recorded<v1::Aborted>& recorded,
                 daybook::Outgoing& out);
};

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_NOTICES_H_
