#include "daybook/erasure/internal/sweep/report.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <optional>
#include <set>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/host_access.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/dead_letter_box.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/erasure/internal/peers/cluster_progress.h"
#include "daybook/process/internal/todo_list.h"
#include "daybook/projection/internal/model_marks.h"

namespace daybook::erasure::internal {
namespace {

using app::internal::DataCopy;
using Lifetime = std::optional<absl::Duration>;

constexpr double kOutcomeLifetimeFactor = 1.25;  // an expired outcome stays until its file is compacted
constexpr absl::Duration kSpillLifetime = absl::Hours(24);

DataCopy FixedCopy(std::string place, Lifetime lifetime, std::string remedy = "") {
  return {std::move(place), [lifetime] { return lifetime; }, std::move(remedy)};
}

// Returns the category if the read model is the to-do list of a process manager that the service lacks.
std::string RemovedProcessOf(std::string_view model, const app::Engine& engine) {
  if (!model.starts_with(process::kTodoListPrefix)) return "";
  model.remove_prefix(process::kTodoListPrefix.size());
  const std::string category(model.substr(0, model.find('.')));
  return std::ranges::count(app::internal::EngineCore::Of(engine).aggregates(), category, &AggregatePart::category) == 0
             ? category
             : "";
}

std::string TimeText(std::int64_t micros) { return FormatTimestamp(Timestamp::FromMicros(micros)); }

std::string LifetimeText(const Lifetime& lifetime) {
  if (!lifetime) return "unknown";
  return *lifetime == absl::InfiniteDuration() ? "infinite" : absl::FormatDuration(*lifetime);
}

// Lifetimes count from the sweep, because until then the original events can be copied again, as to a recreated topic.
void AddErasure(const ErasureNote& note, const absl::Status& obstacle, const std::vector<Lifetime>& lifetimes,
                v1::ErasureReport& report) {
  v1::ErasureReport::Erasure& erasure = *report.add_erasures();
  const auto add_copy = [&](const std::string& place, const std::string& until) {
    v1::ErasureReport::Copy& copy = *erasure.add_copies();
    copy.set_place(place);
    copy.set_until(until);
  };
  erasure.set_stream(note.stream());
  erasure.set_revision(note.revision());
  erasure.set_requested_at(TimeText(note.recorded_at_us()));
  const absl::Time now = ToAbslTime(Clock::System().Now());
  const bool is_swept = note.swept_at_us() != 0;
  if (is_swept) {
    erasure.set_state("swept");
    erasure.set_swept_at(TimeText(note.swept_at_us()));
  } else {
    erasure.set_state(obstacle.ok() ? "pending" : (IsBlocked(obstacle) ? "blocked" : "waiting"));
    if (!obstacle.ok()) erasure.set_reason(std::string(obstacle.message()));
    add_copy("data directory", report.has_sweep_interval() && obstacle.ok() ? "next sweep" : "indefinitely");
  }
  for (int i = 0; i < report.places_size(); ++i) {
    const Lifetime& lifetime = lifetimes[static_cast<std::size_t>(i)];
    const std::string& place = report.places(i).place();
    const absl::Time until =
        (is_swept ? absl::FromUnixMicros(note.swept_at_us()) : now) + lifetime.value_or(absl::ZeroDuration());
    if (!lifetime || until == absl::InfiniteFuture()) {
      add_copy(place, lifetime ? "indefinitely" : "unknown");
    } else if (until > now) {
      add_copy(place, TimeText(absl::ToUnixMicros(until)));
    }
  }
}

// An instance knows only the topics and databases of its own modes.
std::vector<DataCopy> WithCopiesOfPeers(std::vector<DataCopy> copies, const ClusterProgress& cluster) {
  for (const auto& [place, instance] : cluster.places()) {
    if (std::ranges::count(copies, place, &DataCopy::place) > 0) continue;
    copies.push_back(FixedCopy(place, std::nullopt, absl::StrCat("Run `daybook erasures` on ", instance, ".")));
  }
  return copies;
}

// Counts the erasures that are swept here but not everywhere, and visits them, oldest first.
absl::Status VisitUnfinished(const ErasureList& list, const ClusterProgress& cluster, ErasureList::Visitor visit,
                             v1::ErasureReport& report) {
  for (const RosterEntry& absent : cluster.absent()) report.add_absent_instances(NameOf(absent));
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<ErasureNote> swept, list.AllSwept());
  std::ranges::sort(swept, {}, &ErasureNote::recorded_at_us);
  bool wants_more = true;
  for (ErasureNote& note : swept) {
    const absl::Status obstacle = cluster.Check(note);
    if (obstacle.ok()) continue;
    report.set_pending(report.pending() + 1);
    if (IsBlocked(obstacle)) report.set_blocked(report.blocked() + 1);
    note.clear_swept_at_us();
    wants_more = wants_more && visit(note, obstacle);
  }
  return absl::OkStatus();
}

}  // namespace

DataCopy CopyInBackups(std::function<void()> update_register) {
  DataCopy copy = FixedCopy("backups", std::nullopt,
                            "Delete the backups that were taken before the sweep. A repository's segments also hold "
                            "erased values, until --keep_for removes them.");
  copy.update_register = std::move(update_register);
  return copy;
}

absl::StatusOr<std::vector<DataCopy>> CopiesOfEngine(app::Engine& engine, absl::Duration outcome_retention) {
  std::vector<DataCopy> copies = {
      FixedCopy("rejections in stored outcomes", outcome_retention * kOutcomeLifetimeFactor),
      FixedCopy("spill file of the state cache", kSpillLifetime),
      FixedCopy(engine.has_whole_log() ? "other instances, gateways and query services" : "gateways and query services",
                std::nullopt, "Each sweeps its own data directory. Run `daybook erasures` on each."),
      FixedCopy("subscribers, partners and source databases", std::nullopt,
                "Their owners must erase their copies. The erasing event has the attribute `erases`.")};
  const std::string superseded = engine.directory().path + "/superseded";  // from `daybook promote`
  if (std::error_code ignored; std::filesystem::exists(superseded, ignored)) {
    copies.push_back(FixedCopy(superseded, absl::InfiniteDuration(), "Delete it once you need none of its changes."));
  }
  std::error_code error;
  for (std::filesystem::directory_iterator entry(engine.directory().path, error), end; !error && entry != end;
       entry.increment(error)) {
    if (!entry->path().filename().string().starts_with("expired-replica-")) continue;
    copies.push_back(FixedCopy(entry->path(), absl::InfiniteDuration(), "Delete it once the cluster is healthy."));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const auto marks, projection::internal::ReadModelMarks(engine.read_models()));
  std::set<std::string> unused;
  for (const store::internal::ModelMark& mark : marks) unused.insert(mark.model);
  for (const std::string& name : engine.models().Names()) unused.erase(name);
  for (const std::string& name : unused) {
    if (const std::string process = RemovedProcessOf(name, engine); !process.empty()) {
      copies.push_back(FixedCopy(absl::StrCat("events of the process manager ", process, ", which was removed"),
                                 absl::InfiniteDuration(), "Add it again with ProcessIf, turned off, and sweep."));
    }
    copies.push_back(
        FixedCopy(absl::StrCat("read model ", name, ", which is not updated"), absl::InfiniteDuration(),
                  absl::StrCat("Stop the service, and run `daybook models DIRECTORY rebuild ", name, "`.")));
  }
  return copies;
}

std::vector<DataCopy> CopiesOfHost(app::Host& host) {
  std::vector<DataCopy> copies = app::internal::HostAccess(host).copies();
  for (const bus::DeadLetterBox* const box : app::internal::HostAccess(host).dead_letters()) {
    for (const auto& [place, count] : box->Counts()) {
      if (count == 0) continue;
      copies.push_back(FixedCopy(absl::StrCat(count, " dead letters in ", place), std::nullopt,
                                 "Resend or discard them with `daybook dead-letters`."));
    }
  }
  return copies;
}

absl::Status DescribeErasures(const ErasureList* list, const ClusterProgress* cluster,
                              const std::vector<DataCopy>& copies, const ReportFilter& filter,
                              v1::ErasureReport& report) {
  std::vector<Lifetime> lifetimes;
  for (const DataCopy& copy : cluster == nullptr ? copies : WithCopiesOfPeers(copies, *cluster)) {
    const Lifetime& lifetime = lifetimes.emplace_back(copy.lifetime());
    v1::ErasureReport::Place& place = *report.add_places();
    place.set_place(copy.place);
    place.set_lifetime(LifetimeText(lifetime));
    if (!lifetime || *lifetime == absl::InfiniteDuration()) place.set_remedy(copy.remedy);
  }
  if (list == nullptr) return absl::OkStatus();
  std::vector<std::pair<ErasureNote, absl::Status>> found;
  std::size_t first = 0;
  const auto collect = [&](const ErasureNote& note, const absl::Status& obstacle) {
    if (filter.stream.empty() || note.stream() == filter.stream) found.emplace_back(note, obstacle);
    return found.size() - first <= filter.limit;
  };
  list->VisitPending(collect);
  if (cluster != nullptr) {
    first = found.size();
    DAYBOOK_RETURN_IF_ERROR(VisitUnfinished(*list, *cluster, collect, report));
    std::ranges::stable_sort(found, {}, [](const auto& one) { return one.first.recorded_at_us(); });
  }
  const auto pending = static_cast<std::ptrdiff_t>(found.size());
  const auto collect_swept = [&](const ErasureNote& note, const absl::Status& obstacle) {
    return (cluster != nullptr && !cluster->Check(note).ok()) || collect(note, obstacle);
  };
  for (std::size_t partition = 0; partition < list->logs().size(); ++partition) {
    first = found.size();
    DAYBOOK_RETURN_IF_ERROR(list->VisitSwept(partition, collect_swept));
  }
  std::ranges::stable_sort(found.begin() + pending, found.end(), std::greater<>(),
                           [](const auto& swept) { return swept.first.recorded_at_us(); });
  if (found.size() > filter.limit) report.set_has_more(true);
  found.resize(std::min(found.size(), filter.limit));
  for (const auto& [note, obstacle] : found) AddErasure(note, obstacle, lifetimes, report);
  return absl::OkStatus();
}

}  // namespace daybook::erasure::internal
