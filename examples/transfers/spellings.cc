#include "transfers/spellings.h"

#include <algorithm>

#include "daybook/base/status.h"
#include "transfers/account.h"
#include "transfers/transfer.h"

namespace transfers {

void OtherSpellings::On(const daybook::Recorded<v1::Reserved>& recorded, daybook::ViewWriter& out) {
  const std::string canonical = CanonicalId(recorded.event.transfer_id());
  if (canonical != recorded.event.transfer_id()) out.Put(canonical, recorded.event);
}

void OtherSpellings::On(const daybook::Recorded<v1::ShareReserved>& recorded, daybook::ViewWriter& out) {
  const std::string canonical = CanonicalId(recorded.event.transfer_id());
  if (canonical != recorded.event.transfer_id()) out.Put(canonical, EntryOf<v1::Reserved>(recorded.event));
}

absl::StatusOr<std::optional<v1::Fault>> SpellingCheck::FaultIfNew(std::string_view id) {
  const auto is_ready = [](const auto& model) { return model.name == OtherSpellings::kName && model.caught_up; };
  if (!has_caught_up_ && std::ranges::none_of(engine_.models().Status(), is_ready))
    return absl::UnavailableError("The switch is still reading the ids of its transfers. Send the request again.");
  has_caught_up_ = true;
  DAYBOOK_ASSIGN_OR_RETURN(const auto model, engine_.models().Model(OtherSpellings::kName));
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> row, model.Get(CanonicalId(id)));
  if (!row) return std::nullopt;
  v1::Fault fault;
  fault.set_code(v1::Error::MALFORMED);
  fault.set_description(
      "This transfer exists under another spelling of its id. Use the spelling of its first request.");
  return fault;
}

}  // namespace transfers
