#include "daybook/erasure/internal/sweep/exposure_search.h"

#include <memory>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"
#include "daybook/erasure/internal/sweep/rewrite.h"
#include "daybook/store/internal/movable_log.h"
#include "daybook/v1/process.pb.h"

namespace daybook::erasure::internal {
namespace {

constexpr std::uint64_t kEventsBetweenProgress = 10'000;

}  // namespace

bool ExposureSearch::NeedsSearch(const ErasureNote& erasure) const {
  const auto found = found_.find(erasure.stream());
  return swept_.rules.has_processes() && (found == found_.end() || !found->second.ok());
}

absl::Status ExposureSearch::Search(const std::vector<ErasureNote>& erasures) {
  Inputs inputs;
  for (const ErasureNote& erasure : erasures) {
    Inputs own;
    const auto add = [&](const store::EventView& event) {
      own[Pack({PlaceOf(erasure).partition, event.position})] = {&erasure, swept_.rules.Erases(event),
                                                                 swept_.rules.IsPersonal(event.type)};
      return absl::OkStatus();
    };
    const StreamId stream = StreamId::Parse(erasure.stream()).value_or(StreamId());
    const absl::Status read = VisitStream(*logs_[erasure.partition()], stream, Revision(erasure.revision()), add);
    found_[erasure.stream()] = read.ok() ? absl::StatusOr<Exposures>(Exposures()) : read;
    if (read.ok()) inputs.merge(own);
  }
  for (std::size_t i = 0; i < logs_.size() && !inputs.empty(); ++i) {
    if (store::MovableLog::Of(*logs_[i]) == nullptr) DAYBOOK_RETURN_IF_ERROR(SearchLog(i, inputs));
  }
  return absl::OkStatus();
}

absl::Status ExposureSearch::SearchLog(std::size_t partition, const Inputs& inputs) {
  const std::uint64_t end = logs_[partition]->DurableWatermark().value();
  const std::unique_ptr<store::EventCursor> events = logs_[partition]->ReadAll(Position(1));
  v1::ProcessAdvanced step;
  for (std::uint64_t read = 0; read < end; ++read) {
    if (read % kEventsBetweenProgress == 0) {
      if (context_.stop.stop_requested()) return absl::CancelledError("the sweep was stopped");
      context_.set_activity(
          absl::StrCat("searching partition ", partition, " for process instances: ", end - read, " events left"));
    }
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, events->Next());
    if (!has_event) return absl::DataLossError(absl::StrCat("partition ", partition, " lacks position ", read + 1));
    const store::EventView& event = events->event();
    if (event.type != codec::TypeName<v1::ProcessAdvanced>()) continue;
    DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(event.data, step));
    const auto input = inputs.find(step.position());
    if (input == inputs.end()) continue;
    const AggregatePart* const process = swept_.rules.AggregateOf(event.stream);
    if (process == nullptr) continue;  // the report names a manager that was removed from the service
    Exposures& exposures = *found_[input->second.erasure->stream()];
    exposures[StreamId::Parse(event.stream).value_or(StreamId())].Add(
        {process, Unpack(step.position()), input->second.erases, input->second.is_personal});
  }
  return absl::OkStatus();
}

absl::StatusOr<Exposures> ExposureSearch::Find(const ErasureNote& erasure) {
  Exposures all;
  if (!swept_.rules.has_processes()) return all;
  const auto found = found_.find(erasure.stream());
  if (found == found_.end()) return absl::UnavailableError("its process instances have not been searched for yet");
  DAYBOOK_RETURN_IF_ERROR(found->second.status());
  const StreamId stream = StreamId::Parse(erasure.stream()).value_or(StreamId());
  DAYBOOK_RETURN_IF_ERROR(finder_.AddStream(stream, PlaceOf(erasure).partition, Revision(erasure.revision()), all));
  if (daybook::internal::SeededBug("sweep_routes_rewritten_events")) return all;
  DAYBOOK_RETURN_IF_ERROR(swept_.exposures.Complete(erasure, all));
  Exposures missed;
  for (const auto& [instance, exposure] : *found->second) {
    const bool is_carried = all.contains(instance) && IsAffected(all[instance]);
    all[instance].Add(exposure);
    if (is_carried || !IsAffected(exposure) || !carried_.emplace(erasure.stream(), instance).second) continue;
    missed[instance] = all[instance];
  }
  if (!missed.empty()) DAYBOOK_RETURN_IF_ERROR(swept_.processes.AddKnown(erasure, std::move(missed)));
  return all;
}

}  // namespace daybook::erasure::internal
