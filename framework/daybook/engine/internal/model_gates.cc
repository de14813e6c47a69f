#include "daybook/engine/internal/model_gates.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/model_check.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/projection/internal/model_marks.h"
#include "daybook/projection/internal/partial_progress.h"
#include "daybook/projection/internal/rebuilds.h"
#include "daybook/projection/internal/runner_access.h"

namespace daybook::app::internal {
namespace {

absl::Status CatchingUp(std::string_view model) {
  return WithRetryAfter(WithReason(absl::UnavailableError(absl::StrCat("The read model ", ToAbsl(model),
                                                                       " is being built. Try again later.")),
                                   "CATCHING_UP"),
                        absl::Seconds(1));
}

absl::Status Stopped(std::string_view model) {
  return WithReason(
      absl::UnavailableError(absl::StrCat("The read model ", ToAbsl(model),
                                          " has stopped, and lacks changes. An operator has to repair it.")),
      "READ_MODEL_STOPPED");
}

}  // namespace

absl::Status ResultLacksChanges(std::string_view model) {
  const std::string text =
      absl::StrCat("The read model ", ToAbsl(model),
                   " failed to apply an event, so the result may be incomplete. An operator has to "
                   "repair it. To accept a partial result, send Prefer: handling=lenient.");
  return WithReason(absl::UnavailableError(text), "CHANGES_PARKED");
}

absl::Status CheckServedModel(const projection::ProjectionRunner& models, std::string_view served,
                              std::atomic<bool>& caught_up) {
  const bool open = caught_up.load(std::memory_order_relaxed);
  if (open && !models.AnyStopped()) return absl::OkStatus();
  for (const projection::ProjectionStatus& status : models.Status()) {
    if (status.name != served) continue;
    if (!status.error.ok()) return Stopped(served);
    if (!open && !status.caught_up) return CatchingUp(served);
    caught_up.store(true, std::memory_order_relaxed);
  }
  return absl::OkStatus();
}

void ModelGates::Open(const ServiceParts& parts, const projection::ProjectionRunner& models) {
  models_ = &models;
  for (const std::string& name : models.Names())
    gates_[name].is_open_in = std::vector<std::atomic<bool>>(models.partitions());
  for (const ModelPart& part : parts.models) {
    const auto gate = gates_.find(part.name);
    if (gate == gates_.end()) continue;
    gate->second.categories = part.categories;
    if (part.folded.empty() && !part.is_external) continue;  // the views of an external model show states
    gate->second.has_versioned_fold = std::ranges::any_of(parts.aggregates, [&](const AggregatePart& aggregate) {
      return aggregate.fold_version != 0 && std::ranges::count(part.categories, aggregate.category) > 0;
    });
  }
}

ModelGates::Gate& ModelGates::GateOf(const std::string& served) {
  const auto gate = gates_.find(served);
  DAYBOOK_CHECK(gate != gates_.end(), "the service has such a read model");
  return gate->second;
}

absl::Status ModelGates::CheckPartitions() const {
  if (backend_.kind() != LogBackend::Kind::kPartial) return absl::OkStatus();
  for (PartitionId one; one.value() < backend_.opened().events.size(); one = one.Next())
    DAYBOOK_RETURN_IF_ERROR(backend_.CheckReachable(one));
  return absl::OkStatus();
}

absl::Status ModelGates::CheckNotWrong(std::string_view model) const {
  const auto& rebuilds = projection::internal::Rebuilds::Of(*models_);
  if (!rebuilds.has_had_wrong_rows()) return absl::OkStatus();
  const std::string served = models_->ServedVersion(model);
  if (!rebuilds.HasWrongRows(served)) return absl::OkStatus();
  const auto rebuild = rebuilds.StatusOf(served);
  return rebuild && !rebuild->error.ok() ? Stopped(served) : CatchingUp(served);
}

absl::Status ModelGates::CheckAvailable(std::string_view model) const {
  DAYBOOK_RETURN_IF_ERROR(CheckPartitions());
  return CheckNotWrong(model);
}

absl::Status ModelGates::CheckWhole(std::string_view model) {
  DAYBOOK_RETURN_IF_ERROR(CheckAvailable(model));
  const std::string served = models_->ServedVersion(model);
  return CheckServedModel(*models_, served, GateOf(served).is_open);
}

// A model that has started without a partition catches up when it returns.
bool ModelGates::MayServeRows(const absl::Status& refusal) const {
  if (refusal.ok() || backend_.kind() != LogBackend::Kind::kPartial) return false;
  const std::string reason = ReasonOf(refusal);
  return reason == "PARTITION_UNAVAILABLE" || reason == "CATCHING_UP";
}

// The status covers a partition only if that was reachable both before and after it was taken.
void ModelGates::OpenReachable(const std::string& served, Gate& gate) const {
  std::vector<PartitionId> reachable;
  for (PartitionId one; one.value() < gate.is_open_in.size(); one = one.Next()) {
    if (backend_.CheckReachable(one).ok()) reachable.push_back(one);
  }
  for (const projection::ProjectionStatus& status : models_->Status()) {
    if (status.name != served || !projection::internal::HasAllReachable(status)) continue;
    for (const PartitionId one : reachable) {
      if (backend_.CheckReachable(one).ok()) gate.is_open_in[one.value()] = true;
    }
  }
}

absl::Status ModelGates::CheckRow(std::string_view model, const StreamId& stream) {
  if (!stream.IsValid()) return CheckWhole(model);
  DAYBOOK_ASSIGN_OR_RETURN(const PartitionId partition, backend_.opened().partition->PartitionOf(stream));
  return CheckIn(model, partition);
}

std::vector<absl::Status> ModelGates::CheckEach(std::string_view model) {
  std::vector<absl::Status> each;
  for (PartitionId one; one.value() < models_->partitions(); one = one.Next()) each.push_back(CheckIn(model, one));
  return each;
}

std::optional<PartitionId> ModelGates::PartitionOf(std::string_view model, std::string_view key) const {
  const std::optional<StreamId> stream = StreamOf(model, key);
  if (!stream || !stream->IsValid()) return std::nullopt;
  const absl::StatusOr<PartitionId> partition = backend_.opened().partition->PartitionOf(*stream);
  return partition.ok() ? std::optional(*partition) : std::nullopt;
}

absl::Status ModelGates::CheckIn(std::string_view model, PartitionId partition) {
  DAYBOOK_RETURN_IF_ERROR(backend_.CheckReachable(partition));
  DAYBOOK_RETURN_IF_ERROR(CheckNotWrong(model));
  const std::string served = models_->ServedVersion(model);
  Gate& gate = GateOf(served);
  std::atomic<bool>& is_open = gate.is_open_in[partition.value()];
  if (!is_open) OpenReachable(served, gate);
  return CheckServedModel(*models_, served, is_open);
}

std::optional<StreamId> ModelGates::StreamOf(std::string_view model, std::string_view key) const {
  const auto gate = gates_.find(models_->ServedVersion(model));
  if (gate == gates_.end() || gate->second.categories.size() != 1) return std::nullopt;
  return StreamId(gate->second.categories.front(), key);
}

bool ModelGates::HasVersionedFold(std::string_view version) const {
  const auto gate = gates_.find(version);
  return gate != gates_.end() && gate->second.has_versioned_fold;
}

bool ModelGates::HasStates(std::string_view model) const {
  return projection::internal::RunnerAccess::External(*models_, model) == nullptr &&
         projection::internal::HasStatesAsRows(*backend_.opened().read_models, models_->ServedVersion(model));
}

}  // namespace daybook::app::internal
