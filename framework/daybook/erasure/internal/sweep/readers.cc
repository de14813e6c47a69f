#include "daybook/erasure/internal/sweep/readers.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"
#include "daybook/process/internal/pending_work.h"
#include "daybook/process/todo_list.h"
#include "daybook/projection/internal/model_marks.h"
#include "daybook/projection/internal/rebuilds.h"
#include "daybook/store/movable_log.h"

namespace daybook::erasure::internal {

absl::Status Readers::Refresh() {
  settled_ = absl::OkStatus();
  for (std::size_t i = 0; i < engine_.partitions().size(); ++i) {
    const store::MovableLog* const log = store::MovableLog::Of(engine_.partitions()[i]->store());
    if (log == nullptr || log->has_settled_readers()) continue;
    settled_ = absl::UnavailableError(absl::StrCat("the process managers have not finished moving partition ", i));
  }
  const auto& rebuilds = projection::internal::Rebuilds::Of(models_);
  settled_.Update(rebuilds.CheckNoSpareTable());
  statuses_ = models_.Status();  // first, so that the to-do lists have the inputs up to these positions
  settled_.Update(rebuilds.CheckNoSpareTable());  // one may have begun before these positions
  inputs_.clear();
  for (const projection::ProjectionStatus& status : statuses_) {
    if (status.name.starts_with(process::kTodoListPrefix)) DAYBOOK_RETURN_IF_ERROR(ReadInputs(status.name));
  }
  return engine_.read_models().Write({}, store::Durability::kSynced);
}

absl::Status Readers::CheckModels(LogPlace place) const {
  for (const projection::ProjectionStatus& status : statuses_) {
    if (status.IsPast({place})) continue;
    return absl::UnavailableError(absl::StrCat(
        "the read model ", status.name, status.error.ok() ? " is behind" : " has stopped", "; see `daybook models`"));
  }
  return absl::OkStatus();
}

absl::Status Readers::CheckAll(const ErasureNote& erasure) const {
  const StreamId stream = StreamId::Parse(erasure.stream()).value_or(StreamId());
  DAYBOOK_RETURN_IF_ERROR(settled_);
  DAYBOOK_RETURN_IF_ERROR(CheckModels(PlaceOf(erasure)));
  for (const projection::ProjectionStatus& status : statuses_) {
    if (status.parked.events == 0 || !models_.IsParked(status.name, stream.key())) continue;
    return absl::UnavailableError(absl::StrCat("the read model ", status.name, " has parked events of this stream; ",
                                               "see `daybook models parked ", status.name, "`"));
  }
  if (const auto input = inputs_.find(stream.text()); input != inputs_.end()) {
    if (input->second <= erasure.revision()) {
      return absl::UnavailableError(absl::StrCat("a process manager has not handled revision ", input->second));
    }
  }
  if (resumed_ != nullptr) DAYBOOK_RETURN_IF_ERROR(resumed_->Check(erasure));
  if (store::IsRemote(engine_.partitions()[erasure.partition()]->store())) return absl::OkStatus();  // others publish
  for (const app::internal::DataCopy& copy : host_.copies()) {
    if (!copy.has_passed || copy.has_passed(PlaceOf(erasure))) continue;
    return absl::UnavailableError(absl::StrCat("the event has not been published to the ", copy.place));
  }
  return absl::OkStatus();
}

absl::Status Readers::ReadInputs(const std::string& todo_list) {
  DAYBOOK_ASSIGN_OR_RETURN(const projection::ReadModel model, models_.Model(todo_list));
  if (engine_.has_whole_log() && projection::internal::LacksLocalRows(model)) {
    settled_ = absl::UnavailableError(todo_list + " was written with --copies, and is being completed");
  }
  return process::internal::FindFirstInputs(model, inputs_);
}

}  // namespace daybook::erasure::internal
