#include "beneficiary/api/internal/erase_guard.h"

#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace beneficiary::api::internal {

absl::StatusOr<daybook::runtime::Executor<Beneficiary>::Guard> EraseGuardOf(daybook::app::Engine& engine,
                                                                            std::string_view id) {
  using daybook::WithReason;
  using State = Beneficiary::State;
  // Once write-back has begun, BOS may have a row that has not been captured yet.
  DAYBOOK_ASSIGN_OR_RETURN(const auto write_back, engine.store().Head(daybook::StreamId("write_back", id)));
  return [is_sent = write_back.revision != daybook::Revision()](const State& state) {
    if (state.lifecycle() == State::LIFECYCLE_PURGED) return absl::OkStatus();
    if (state.lifecycle() != State::LIFECYCLE_REGISTERED) {
      return WithReason(absl::NotFoundError("There is no such beneficiary."), "NOT_REGISTERED");
    }
    if (is_sent || state.has_bos_image()) {
      return WithReason(
          absl::FailedPreconditionError("BOS has this beneficiary, or is about to get it. Erase it there."),
          "KEPT_BY_BOS");
    }
    if (state.removed()) return absl::OkStatus();
    return WithReason(absl::FailedPreconditionError("Delete the beneficiary before you erase it."), "NOT_REMOVED");
  };
}

}  // namespace beneficiary::api::internal
