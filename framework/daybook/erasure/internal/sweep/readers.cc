#include "daybook/erasure/internal/sweep/readers.h"

#include <cstddef>

#include "daybook/app/internal/host_access.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/store/internal/movable_log.h"

namespace daybook::erasure::internal {

Readers::Readers(app::Engine& engine, app::Host& host, const ResumedModels* resumed)
    : engine_(engine), resumed_(resumed), readers_(app::internal::EngineCore::Of(engine).readers()) {
  for (const app::internal::DataCopy& copy : app::internal::HostAccess(host).copies()) {
    if (!copy.has_passed) continue;
    const auto published = [&engine, &copy](const app::internal::ErasingEvent& event) {
      const bool others_publish = store::IsRemote(app::internal::EngineCore::Of(engine).raw_log(event.place.partition));
      if (others_publish || copy.has_passed(event.place)) return absl::OkStatus();
      return absl::UnavailableError("the event has not been published to the " + copy.place);
    };
    readers_.push_back({copy.place, [published] { return app::internal::LogReader::Progress(published); }});
  }
  progress_.resize(readers_.size());
}

absl::Status Readers::Refresh() {
  models_ = engine_.models().Status();
  for (std::size_t i = 0; i < readers_.size(); ++i) {
    if (!readers_[i].progress) continue;
    DAYBOOK_ASSIGN_OR_RETURN(progress_[i], readers_[i].progress());
  }
  return engine_.read_models().Write({}, store::Durability::kSynced);
}

absl::Status Readers::CheckModels(LogPlace place) const {
  for (const projection::ProjectionStatus& model : models_)
    DAYBOOK_RETURN_IF_ERROR(app::internal::CheckIsPast(model, place));
  return absl::OkStatus();
}

absl::Status Readers::CheckAll(const ErasureNote& erasure) const {
  const app::internal::ErasingEvent event = {PlaceOf(erasure), StreamId::Parse(erasure.stream()).value_or(StreamId()),
                                             Revision(erasure.revision())};
  for (std::size_t i = 0; i < readers_.size(); ++i) {
    if (!progress_[i]) return absl::UnavailableError("the progress of the " + readers_[i].name + " is unknown");
    DAYBOOK_RETURN_IF_ERROR(progress_[i](event));
  }
  return resumed_ == nullptr ? absl::OkStatus() : resumed_->Check(erasure);
}

}  // namespace daybook::erasure::internal
