// Several versions of a read model: which one is served.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/projection/internal/projector_impl.h"
#include "daybook/projection/projector.h"

namespace daybook::projection {

using internal::Versions;

absl::Status ProjectionRunner::Replace(std::string_view newer, std::string_view older) {
  DAYBOOK_CHECK(!impl_->started, "versions are declared before Start");
  const auto version = [&](std::string_view name) -> absl::StatusOr<std::unique_ptr<Versions::Version>> {
    const std::optional<std::size_t> index = impl_->board.Find(name);
    if (!index) {
      return absl::NotFoundError(absl::StrCat("there is no projection ", ToAbsl(name), ", so ", ToAbsl(newer),
                                              " cannot replace ", ToAbsl(older), ": add both"));
    }
    auto out = std::make_unique<Versions::Version>();
    out->name = name;
    out->is_external = External(name) != nullptr;
    if (!out->is_external) out->table = Find(name)->slot();
    out->index = *index;
    return out;
  };
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<Versions::Version> with, version(newer));
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<Versions::Version> what, version(older));
  if (newer == older) return absl::InvalidArgumentError(absl::StrCat(ToAbsl(newer), " cannot replace itself"));
  if (with->is_external != what->is_external) {
    return absl::InvalidArgumentError(
        absl::StrCat(ToAbsl(newer), " cannot replace ", ToAbsl(older), ": keep both in the same database"));
  }
  return impl_->versions.Declare(std::move(with), std::move(what));
}

const internal::ParkedEvents* ProjectionRunner::Impl::ParkedOfServed(std::string_view name) const {
  const Versions::Family* const family = versions.Find(name);
  return ParkedOf(family == nullptr ? name : family->Served().name);
}

std::string ProjectionRunner::ServedVersion(std::string_view name) const {
  const Versions::Family* const family = impl_->versions.Find(name);
  return family == nullptr ? std::string(name) : family->Served().name;
}

std::string ProjectionRunner::VersionForTags(std::string_view name) const {
  std::string served = ServedVersion(name);
  const std::uint64_t generation = impl_->rebuilds.GenerationOf(served);
  if (generation != 0) absl::StrAppend(&served, ".v", generation);
  return served;
}

std::vector<std::string> ProjectionRunner::ServedNames() const {
  std::vector<std::string> names = Names();
  std::erase_if(names, [this](const std::string& name) { return impl_->versions.IsIdle(name); });
  return names;
}

namespace {

// Switches as soon as the version `place` shows all that the served one does.
struct Switch {
  internal::ProgressBoard& board;
  Versions& versions;
  Versions::Family& family;
  const std::size_t place;
  const Clock& clock;
  const absl::Duration deadline;

  // Calls itself again each time the other version has moved on.
  static void Try(const std::shared_ptr<Switch>& self, ReachedHandler done) {
    Versions::Version& version = *self->family.versions[self->place];
    bool is_removed = false;
    const LogPlaces ahead = self->board.IfLevel([&self] { return self->family.Served().index; }, version.index,
                                                [&self, &version, &is_removed] {
                                                  is_removed = version.is_removed;
                                                  if (is_removed) return;
                                                  self->family.served.store(self->place, std::memory_order_release);
                                                });
    if (is_removed) return done(absl::NotFoundError(absl::StrCat("the data of ", version.name, " was removed")));
    if (ahead.empty()) {
      Log(LogLevel::kInfo, "another version of a read model is served", {{"projection", version.name}});
      return done(self->versions.Store(self->family));
    }
    self->board.WhenReached({version.name}, ahead, self->deadline - self->clock.Monotonic(),
                            [self, done = std::move(done)](absl::Status reached) mutable {
                              const bool is_there = reached.ok() || ReasonOf(reached) == "CHANGES_PARKED";
                              if (!is_there) return done(std::move(reached));
                              Try(self, std::move(done));
                            });
  }
};

}  // namespace

void ProjectionRunner::Serve(std::string_view name, absl::Duration timeout, ReachedHandler done) {
  if (!impl_->board.Find(name)) return done(absl::NotFoundError(absl::StrCat("there is no projection ", ToAbsl(name))));
  if (impl_->versions.Find(name) == nullptr) {
    return done(absl::FailedPreconditionError(absl::StrCat("there is only one version of ", ToAbsl(name))));
  }
  if (impl_->versions.IsRemoved(name)) {
    return done(absl::NotFoundError(absl::StrCat("the data of ", ToAbsl(name), " was removed")));
  }
  for (const ProjectionStatus& status : Status()) {
    if (status.name != name || status.caught_up) continue;
    if (!status.error.ok()) {
      return done(absl::FailedPreconditionError(
          absl::StrCat(status.name, " has stopped, so it cannot be served: ", status.error.message())));
    }
    return done(
        WithReason(absl::UnavailableError(absl::StrCat(status.name, " is at position ", status.position.value(), " of ",
                                                       status.log_end.value(), ": switch when it is built")),
                   "CATCHING_UP"));
  }
  if (auto* const external = External(name)) return external->Serve(timeout, std::move(done));
  impl_->SwitchTo(name, timeout, std::move(done));
}

void ProjectionRunner::Impl::SwitchTo(std::string_view version, absl::Duration timeout, ReachedHandler done) {
  Versions::Family& family = *versions.Find(version);
  const Clock& clock = *options.clock;
  Switch::Try(std::make_shared<Switch>(Switch{board, versions, family, Versions::PlaceOf(family, version), clock,
                                              clock.Monotonic() + timeout}),
              std::move(done));
}

bool ProjectionRunner::Impl::MarkRemoved(std::string_view name) {
  Versions::Family* const family = versions.Find(name);
  if (family == nullptr) return false;
  Versions::Version& version = *family->versions[Versions::PlaceOf(*family, name)];
  // Under the lock under which versions are switched: each is level with itself.
  board.IfLevel([&] { return version.index; }, version.index,
                [&] {
                  if (&family->Served() != &version) version.is_removed = true;
                });
  return version.is_removed;
}

absl::Status ProjectionRunner::RemoveVersion(std::string_view name) {
  const std::optional<std::size_t> index = impl_->board.Find(name);
  if (!index) return absl::NotFoundError(absl::StrCat("there is no projection ", ToAbsl(name)));
  internal::Worker* const worker = Find(name);
  if (worker == nullptr && impl_->versions.IsIdle(name)) {
    if (impl_->versions.IsRemoved(name)) return absl::OkStatus();
    return Await([&](ReachedHandler done) { External(name)->RemoveVersion(std::move(done)); });
  }
  if (worker == nullptr || !impl_->MarkRemoved(name)) {
    return absl::FailedPreconditionError(
        absl::StrCat(ToAbsl(name), " is served: only a version that another one has replaced can be removed"));
  }
  DAYBOOK_RETURN_IF_ERROR(impl_->versions.Store(*impl_->versions.Find(name)));
  impl_->rebuilds.Stop(name);
  impl_->StopWorker(*index / impl_->sources.size());
  return internal::DropModel(impl_->models, name);
}

absl::Status ProjectionRunner::CatchUp(Position position, absl::Duration timeout) {
  DAYBOOK_ASSIGN_OR_RETURN(const LogPlaces places, PlacesOf(position));
  return CatchUp(places, timeout);
}

absl::Status ProjectionRunner::CatchUp(const LogPlaces& places, absl::Duration timeout) {
  for (const std::string& name : Names()) {
    if (impl_->versions.IsRemoved(name) || impl_->rebuilds.StaysWrong(name)) continue;
    const absl::Status status =
        Await([&](ReachedHandler done) { impl_->board.WhenReached({name}, places, timeout, std::move(done)); });
    if (!status.ok() && ReasonOf(status) != "CHANGES_PARKED") return status;
  }
  return absl::OkStatus();
}

}  // namespace daybook::projection
