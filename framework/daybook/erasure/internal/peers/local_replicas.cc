#include "daybook/erasure/internal/peers/local_replicas.h"

#include <algorithm>
#include <filesystem>
#include <string>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/internal/movable_log.h"

namespace daybook::erasure::internal {
namespace {

std::string CleanNote(const ErasureNote& erasure, std::uint64_t rules) {
  return absl::StrCat(Pack(PlaceOf(erasure)), " ", rules);
}

absl::Status CheckNoLeftovers(const std::filesystem::path& folder,
                              absl::FunctionRef<bool(const std::filesystem::path&)> is_leftover) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    if (!is_leftover(entry->path()) || store::internal::IsLostAndFound(entry->path())) continue;
    return absl::UnavailableError(absl::StrCat(entry->path().string(),
                                               " is not an open replica, and may hold the values. If it stays after "
                                               "the replicas have moved, stop the instance and delete it"));
  }
  if (!error || error == std::errc::no_such_file_or_directory) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("cannot list ", folder.string(), ": ", error.message()));
}

}  // namespace

std::set<std::size_t> LocalReplicas::PartitionsOnDisk() const {
  std::set<std::size_t> partitions;
  for (std::size_t i = 0; i < list_.logs().size(); ++i) {
    if (list_.movable(i).is_on_disk()) partitions.insert(i);
  }
  return partitions;
}

// Only a search of a partition shows whether one of its process instances has taken the stream's events.
bool LocalReplicas::Affects(const ErasureNote& erasure, std::size_t partition) const {
  return erasure.partition() == partition || rules_.has_processes();
}

absl::Status LocalReplicas::FindReturned(std::size_t partition, store::EventStore* replica,
                                         const std::vector<ErasureNote>& erasures) {
  if (daybook::internal::SeededBug("new_replica_counts_as_swept")) return absl::OkStatus();
  StringSet clean;
  const auto add = [&](std::string_view note) {
    clean.emplace(note);
    return true;
  };
  if (replica != nullptr) DAYBOOK_RETURN_IF_ERROR(store::internal::ReadNotes(*replica, kCleanPrefix, add));
  for (const ErasureNote& erasure : erasures) {
    if (clean.contains(CleanNote(erasure, rules_.hash()))) continue;
    if (Affects(erasure, partition)) returned_.insert(Pack(PlaceOf(erasure)));
  }
  return absl::OkStatus();
}

absl::StatusOr<LocalReplicas::Held> LocalReplicas::HoldAndCompare() {
  Held held;
  std::set<std::size_t> arrived;
  for (std::size_t i = 0; i < compared_.size(); ++i) {
    held.push_back(list_.movable(i).replica());
    // Locking the weak pointer could revive a replica that is being closed.
    const bool is_other = compared_[i].owner_before(held[i]) || held[i].owner_before(compared_[i]);
    const bool has_left_unseen = unseen_.contains(i) && !list_.movable(i).is_on_disk();
    if (held[i] != nullptr ? is_other : has_left_unseen) arrived.insert(i);
  }
  const std::uint64_t marks = list_.sweep_marks();
  if (arrived.empty() && marks == compared_marks_) return held;
  std::vector<ErasureNote> pending;
  list_.VisitPending([&](const ErasureNote& note, const absl::Status& /*obstacle*/) {
    pending.push_back(note);
    return true;
  });
  for (const std::size_t i : arrived) {
    if (held[i] != nullptr) DAYBOOK_RETURN_IF_ERROR(on_arrival_(*held[i]));
    DAYBOOK_RETURN_IF_ERROR(FindReturned(i, held[i].get(), pending));
  }
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<ErasureNote> swept, list_.AllSwept());
  for (std::size_t i = 0; i < held.size(); ++i) {
    if (held[i] != nullptr || arrived.contains(i)) DAYBOOK_RETURN_IF_ERROR(FindReturned(i, held[i].get(), swept));
  }
  std::erase_if(swept, [this](const ErasureNote& note) {
    mu_.AssertHeld();
    return !returned_.contains(Pack(PlaceOf(note)));
  });
  DAYBOOK_RETURN_IF_ERROR(Reopen(swept));
  compared_.assign(held.begin(), held.end());
  compared_marks_ = marks;
  for (const std::size_t i : arrived) unseen_.erase(i);
  return held;
}

absl::Status LocalReplicas::Reopen(const std::vector<ErasureNote>& erasures) {
  if (erasures.empty()) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(list_.Reopen(erasures));
  Log(LogLevel::kInfo, "erasures are pending again, because a new replica or read model may hold their values",
      {{"erasures", static_cast<std::int64_t>(erasures.size())}});
  has_reopened_ = true;
  return absl::OkStatus();
}

absl::Status LocalReplicas::ReopenBehind(const std::vector<store::internal::ModelMark>& marks) {
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<ErasureNote> swept, list_.AllSwept());
  std::vector<projection::ProjectionStatus> models = engine_.models().Status();
  for (projection::ProjectionStatus& model : models) {
    model.partitions.clear();
    for (const store::internal::ModelMark& mark : marks) {
      if (mark.model == model.name)
        model.partitions.push_back(
            {PartitionId(static_cast<std::uint32_t>(mark.partition)), mark.mark.position, Position()});
    }
  }
  std::erase_if(swept, [&](const ErasureNote& note) {
    return std::ranges::all_of(models,
                               [&](const auto& model) { return model.is_external || model.IsPast({PlaceOf(note)}); });
  });
  return Reopen(swept);
}

absl::Status LocalReplicas::Update() {
  const absl::MutexLock lock(&mu_);
  return HoldAndCompare().status();
}

absl::Status LocalReplicas::Check() {
  const absl::MutexLock lock(&mu_);
  DAYBOOK_ASSIGN_OR_RETURN(const Held held, HoldAndCompare());
  const std::filesystem::path directory = engine_.directory().path;
  const std::vector<std::string> folders = store::internal::DataLayout::ForNew(held.size()).logs;
  std::set<std::filesystem::path> open;
  for (std::size_t i = 0; i < held.size(); ++i) {
    if (held[i] != nullptr) open.insert(directory / folders[i]);
  }
  DAYBOOK_RETURN_IF_ERROR(CheckNoLeftovers(directory / store::internal::kEventsFolder,
                                           [&](const std::filesystem::path& entry) { return !open.contains(entry); }));
  return CheckNoLeftovers(directory, [](const std::filesystem::path& entry) {
    const std::string name = entry.filename();
    return name == "copy.unfinished" || name == store::internal::kSupersededFolder ||
           name.starts_with("expired-replica-");
  });
}

absl::StatusOr<LocalReplicas::Held> LocalReplicas::BeginSweep(const std::set<std::uint64_t>& skipped) {
  const absl::MutexLock lock(&mu_);
  DAYBOOK_ASSIGN_OR_RETURN(Held held, HoldAndCompare());
  std::erase_if(returned_, [&](std::uint64_t place) { return !skipped.contains(place); });
  return held;
}

absl::Status LocalReplicas::NoteSwept(const Held& replicas, const std::vector<ErasureNote>& erasures) const {
  for (std::size_t i = 0; i < replicas.size(); ++i) {
    if (replicas[i] == nullptr) continue;
    store::internal::NoteChanges notes;
    for (const ErasureNote& erasure : erasures) {
      if (!Affects(erasure, i)) continue;
      notes[absl::StrCat(kCleanPrefix, Pack(PlaceOf(erasure)))] = CleanNote(erasure, rules_.hash());
    }
    if (!notes.empty()) DAYBOOK_RETURN_IF_ERROR(store::internal::WriteNotes(*replicas[i], notes));
  }
  return absl::OkStatus();
}

}  // namespace daybook::erasure::internal
