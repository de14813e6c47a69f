#include <cstdint>
#include <utility>

#include "daybook/base/internal/seal.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/log_backend.h"
#include "daybook/store/internal/data_layout.h"

namespace daybook::app::internal {
namespace {

class RemoteLog final : public LogBackend {
 public:
  explicit RemoteLog(std::shared_ptr<SharedLog> writes) : writes_(std::move(writes)) {}

  Kind kind() const override { return Kind::kRemote; }
  std::vector<projection::EventSource*> sources() const override { return sources_; }
  bool IsLocal(PartitionId /*partition*/) const override { return false; }
  bool RequestUpTo(const LogPlace& place) const override {
    const Position end = sources_[place.partition.value()]->end();
    return end == Position() || end >= place.position;  // without a feed, it relies on reading from the leader
  }
  LogPlaces Ends() const override {
    LogPlaces ends;
    for (std::uint32_t i = 0; i < sources_.size(); ++i) ends.push_back({PartitionId(i), sources_[i]->end()});
    return ends;
  }

  absl::Status Open(ServiceParts& parts, const EngineOptions& options, History& /*history*/) override {
    // The aggregates of the process managers stay, so that read models recognise their events.
    parts.processes.clear();
    std::erase_if(parts.models, [](const ModelPart& model) { return !model.process.empty(); });
    const ExternalEvents& external = options.external_events;
    sources_ = external.sources;
    opened_.cursor_secret =
        external.cursor_secret.empty() ? daybook::internal::RandomBytes(32) : external.cursor_secret;
    if (!options.data_dir.empty()) {
      DAYBOOK_ASSIGN_OR_RETURN(
          opened_.directory, OpenDataDirectory(options.data_dir, {store::internal::kReadModelsFolder}, IfNew(options)));
      if (external.prepare_directory) DAYBOOK_RETURN_IF_ERROR(external.prepare_directory(opened_.directory));
    }
    DAYBOOK_RETURN_IF_ERROR(OpenReadModels(options));
    DAYBOOK_ASSIGN_OR_RETURN(opened_.partition, writes_->Open(PartitionOptionsOf(options), {}));
    return absl::OkStatus();
  }

  std::unique_ptr<projection::ProjectionRunner> NewRunner(projection::ProjectorOptions options) override {
    return std::make_unique<projection::ProjectionRunner>(sources_, *opened_.read_models, std::move(options));
  }
  absl::Status Start(const bus::CommandRouter& router) override { return writes_->Start(router); }
  void Leave() override { writes_->Leave(); }
  void StopSharing(absl::Duration grace) override { writes_->Stop(grace); }

 private:
  const std::shared_ptr<SharedLog> writes_;
  std::vector<projection::EventSource*> sources_;  // by partition
};

}  // namespace

std::unique_ptr<LogBackend> NewRemoteLog(std::shared_ptr<SharedLog> writes) {
  return std::make_unique<RemoteLog>(std::move(writes));
}

}  // namespace daybook::app::internal
