#ifndef DAYBOOK_TRANSFERS_LENDING_H_
#define DAYBOOK_TRANSFERS_LENDING_H_

#include <string_view>
#include <variant>

#include "daybook/core/outbox.h"
#include "transfers/v1/transfers.pb.h"

// The outboxes between an account and its shares. Their timers are due at once. A later round replaces the commands of
// an earlier one, which the recipient would ignore anyway.
namespace transfers {

// Sends each round of an account to all its shares.
struct Lending {
  static constexpr std::string_view kCategory = "lending";
  using Input = std::variant<v1::Lent, v1::Recalled>;

  static void On(const v1::AccountState& account, const daybook::Recorded<v1::Lent>& recorded, daybook::Outgoing& out);
  static void On(const v1::AccountState& account, const daybook::Recorded<v1::Recalled>& recorded,
                 daybook::Outgoing& out);
};

// Reports a share's position to its account, once the share has durably given up its slice.
struct Reporting {
  static constexpr std::string_view kCategory = "reporting";
  using Input = std::variant<v1::Surrendered>;

  static void On(const v1::ShareState& share, const daybook::Recorded<v1::Surrendered>& recorded,
                 daybook::Outgoing& out);
};

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_LENDING_H_
