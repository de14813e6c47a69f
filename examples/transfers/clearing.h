#ifndef DAYBOOK_TRANSFERS_CLEARING_H_
#define DAYBOOK_TRANSFERS_CLEARING_H_

#include <string_view>
#include <variant>

#include "daybook/core/reaction.h"
#include "transfers/v1/transfers.pb.h"

namespace transfers {

// What a transfer sets in motion: the payer's money is reserved, the payee is checked and asked, the payee is credited
// or the reservation released, and both hear what became of it. One process for each transfer that is not atomic.
struct Clearing {
  static constexpr std::string_view kCategory = "clearing";
  static constexpr std::string_view kPayer = "payer";  // whom it calls
  static constexpr std::string_view kPayee = "payee";
  static constexpr bool kLocalInputs = true;  // it has the transfer's key, and so its partition
  using State = v1::ClearingState;
  using Input = std::variant<v1::Prepared, v1::Committed, v1::Aborted>;

  static daybook::Route RouteOf(const daybook::Recorded<v1::Prepared>& recorded);
  static daybook::Route RouteOf(const daybook::Recorded<v1::Committed>& recorded);
  static daybook::Route RouteOf(const daybook::Recorded<v1::Aborted>& recorded);

  static void React(State& state, const daybook::Recorded<v1::Prepared>& recorded, daybook::Reaction& out);
  static void React(State& state, const daybook::Recorded<v1::Committed>& recorded, daybook::Reaction& out);
  static void React(State& state, const daybook::Recorded<v1::Aborted>& recorded, daybook::Reaction& out);
  static void React(State& state, const daybook::DeadlineReached& deadline, daybook::Reaction& out);
  static void React(State& state, const daybook::CommandDone& done, daybook::Reaction& out);
  static void React(State& state, const daybook::CommandRefused& refused, daybook::Reaction& out);
  static void React(State& state, const daybook::CallAnswered& answered, daybook::Reaction& out);
};
static_assert(daybook::CallingProcess<Clearing>);

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_CLEARING_H_
