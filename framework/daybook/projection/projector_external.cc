// Read models in other databases: the runner's side of internal/external_model.h.
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/projection/internal/external_model.h"
#include "daybook/projection/internal/projector_impl.h"
#include "daybook/projection/projector.h"

namespace daybook::projection {

class ProjectionRunner::Impl::Mirror final : public internal::ExternalProgress {
 public:
  Mirror(Impl& runner, ExternalEntry& entry) : runner_(runner), entry_(entry) {}

  const ProjectorOptions& options() const override { return runner_.options; }

  void Started(std::size_t log, Position position, std::uint64_t events, Position log_end) override {
    runner_.board.Started(entry_.index + log, position, events, log_end);
  }
  void Reached(std::size_t log, Position position, std::uint64_t events) override {
    runner_.board.Reached(entry_.index + log, position, events);
  }
  void Failed(std::size_t log, absl::Status why) override { runner_.board.Failed(entry_.index + log, std::move(why)); }
  void SetParked(std::size_t log, std::span<const internal::ParkedReference> parked) override {
    entry_.parked.Assign(log, parked);
  }

  void SwitchTo(std::string_view version, absl::Duration timeout, ReachedHandler done) override {
    if (!runner_.versions.IsIdle(version)) return done(absl::OkStatus());
    runner_.SwitchTo(version, timeout, std::move(done));
  }
  bool NoteRemoved() override { return runner_.MarkRemoved(entry_.model->name()); }

  bool PauseUnlessAwaited(absl::Duration duration) override {
    return runner_.board.PauseUnlessAwaited(entry_.index, duration);
  }

 private:
  Impl& runner_;
  ExternalEntry& entry_;
};

void ProjectionRunner::Impl::StartExternals() {
  for (ExternalEntry& entry : externals) {
    const auto run = [this, &entry](const std::stop_token& stop) {
      Mirror mirror(*this, entry);
      entry.model->Run(mirror, stop);
    };
    threads.push_back(daybook::internal::StartThread(absl::StrCat("p:", ToAbsl(entry.model->name())), run));
  }
}

absl::Status ProjectionRunner::AddExternal(std::shared_ptr<internal::ExternalModel> model) {
  DAYBOOK_CHECK(!impl_->started, "projections are added before Start");
  DAYBOOK_ASSIGN_OR_RETURN(const std::size_t index, impl_->board.AddName(model->name()));
  Impl::ExternalEntry& entry = impl_->externals.emplace_back();
  entry.model = std::move(model);
  entry.index = index;
  impl_->board.SetParked(index, entry.parked);
  return absl::OkStatus();
}

internal::ExternalModel* ProjectionRunner::External(std::string_view name) const {
  for (const Impl::ExternalEntry& entry : impl_->externals) {
    if (entry.model->name() == name) return entry.model.get();
  }
  return nullptr;
}

}  // namespace daybook::projection
