#include "daybook/erasure/internal/restore/restore_guard.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <memory>
#include <string_view>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/store/rocks/internal/log_rewrite.h"

namespace daybook::erasure::internal {
namespace {

using store::internal::AppendToRegister;
using store::internal::CreateRegister;
using store::internal::kRegisterNote;
using store::internal::ReadRegister;

constexpr std::size_t kWatchedPerUpdate = 200;

absl::StatusOr<std::string> RegisterIn(const NoteStore& notes) {
  std::string path;
  DAYBOOK_RETURN_IF_ERROR(notes.Read(0, kRegisterNote, [&](std::string_view note) {
    path = note;
    return false;
  }));
  return path;
}

absl::Status RegisterIsRequired(const std::string& last) {
  return absl::FailedPreconditionError(absl::StrCat(
      "the data has an erasure register, last at ", last, ". Without it, data that a restore has brought back ",
      "could be served. Set --erasure_register. To give that copy up, start once with --drop_erasure_register"));
}

RegisterEntry EntryOf(const ErasureNote& note) { return {note.stream(), note.recorded_at_us()}; }

bool IsInside(const std::string& file, const std::string& directory) {
  std::error_code ignored;
  const std::filesystem::path relative =
      std::filesystem::relative(std::filesystem::absolute(file, ignored), directory, ignored);
  return !relative.empty() && *relative.begin() != "..";
}

absl::StatusOr<std::set<RegisterEntry>> NotedEntries(const ErasureList& list) {
  std::set<RegisterEntry> entries;
  const auto add = [&](const ErasureNote& note, const absl::Status& /*obstacle*/) {
    entries.insert(EntryOf(note));
    return true;
  };
  list.VisitPending(add);
  for (std::size_t partition = 0; partition < list.logs().size(); ++partition) {
    DAYBOOK_RETURN_IF_ERROR(list.VisitSwept(partition, add));
  }
  return entries;
}

// A register can move, but a new path may also be a mistake.
absl::Status CheckMovedRegister(const std::string& last, const std::string& path,
                                const std::vector<RegisterEntry>& lines, const Rules& rules) {
  if (last.empty() || last == path) return absl::OkStatus();
  const auto is_own = [&](const RegisterEntry& line) { return rules.AggregateOf(line.stream) != nullptr; };
  if (!lines.empty() && std::ranges::none_of(lines, is_own)) {
    return absl::FailedPreconditionError(absl::StrCat("the erasure register ", path,
                                                      " names no stream of this service. ",
                                                      "Set --erasure_register to the service's own, last at ", last));
  }
  Log(LogLevel::kWarning,
      "the data was last opened with another erasure register; check that this one is a complete copy",
      {{"last", last}, {"register", path}, {"erasures", static_cast<std::int64_t>(lines.size())}});
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<RegisterEntry>> RestoreGuard::ReadOrCreate(bool is_required) const {
  if (IsInside(path_, engine_.directory().path)) {
    return absl::InvalidArgumentError(absl::StrCat("the erasure register ", path_,
                                                   " is inside the data directory, so a restore would replace it. ",
                                                   "Set --erasure_register to a file on another volume"));
  }
  absl::StatusOr<std::vector<RegisterEntry>> entries = ReadRegister(path_);
  if (!absl::IsNotFound(entries.status())) return entries;
  if (!engine_.directory().is_new && !engine_.is_shared()) {  // a replica gets the later erasures from the journal
    return absl::FailedPreconditionError(absl::StrCat(
        "the erasure register ", path_, " does not exist, so erasures that a restore has undone would go unnoticed. ",
        "Put the service's register there. ",
        is_required ? "Only if it is lost, create an empty file, and repeat every erasure that the data may lack"
                    : "If it has never had one, create an empty file"));
  }
  DAYBOOK_RETURN_IF_ERROR(CreateRegister(path_));
  return std::vector<RegisterEntry>();
}

absl::StatusOr<Presence> RestoreGuard::PresenceOf(const RegisterEntry& entry) const {
  const StreamId stream = StreamId::Parse(entry.stream).value_or(StreamId());
  const auto events =
      app::internal::EngineCore::Of(engine_).raw_log().ReadStream(stream, Revision(), store::Direction::kBackwards);
  for (Presence so_far = Presence::kAbsent;; so_far = Presence::kRecreated) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, events->Next());
    if (!has_event) return so_far;
    DAYBOOK_ASSIGN_OR_RETURN(const EventMetadata metadata, codec::DecodeEnvelope(events->event().envelope));
    const bool is_earlier = metadata.recorded_at.micros() < entry.recorded_at_us;
    if (rules_.Erases(events->event())) return is_earlier ? so_far : Presence::kPresent;
    if (is_earlier) return Presence::kMissing;
  }
}

absl::Status RestoreGuard::Watch(const RegisterEntry& entry) {
  DAYBOOK_ASSIGN_OR_RETURN(const Presence presence, PresenceOf(entry));
  const absl::MutexLock lock(&mu_);
  for (auto& [other, streams] : streams_) streams.erase(entry.stream);
  watched_.erase(entry.stream);
  if (presence == Presence::kPresent) return absl::OkStatus();
  streams_[presence].insert(entry.stream);
  watched_[entry.stream] = entry.recorded_at_us;
  return absl::OkStatus();
}

absl::StatusOr<std::string> RestoreGuard::RequiredRegister() const {
  return notes_ == nullptr ? std::string() : RegisterIn(*notes_);
}

absl::Status RestoreGuard::Require(std::optional<std::string> path) const {
  return notes_->Write(0, {{kRegisterNote, std::move(path)}}, store::Durability::kSynced);
}

absl::Status RestoreGuard::RequireIn(store::EventStore& replica) const {
  DAYBOOK_ASSIGN_OR_RETURN(const std::string own, RequiredRegister());
  DAYBOOK_ASSIGN_OR_RETURN(const std::string theirs, RegisterIn(*NewNotesInLogs({&replica})));
  if (own == theirs) return absl::OkStatus();
  if (own.empty() && !drops_requirement_) return RegisterIsRequired(theirs);
  return store::internal::WriteNotes(replica, {{kRegisterNote, own.empty() ? std::nullopt : std::optional(own)}});
}

absl::Status RestoreGuard::DropRequirement() {
  drops_requirement_ = true;
  DAYBOOK_ASSIGN_OR_RETURN(const std::string required, RequiredRegister());
  if (required.empty()) return absl::OkStatus();
  Log(LogLevel::kWarning, "the data no longer requires a second copy of its erasure register",
      {{"register", required}});
  return Require(std::nullopt);
}

absl::Status RestoreGuard::OpenSecondCopy(const std::string& required, const std::vector<RegisterEntry>& lines) const {
  std::error_code ignored;
  const std::string absolute = std::filesystem::absolute(path_, ignored);
  DAYBOOK_RETURN_IF_ERROR(CheckMovedRegister(required, absolute, lines, rules_));
  DAYBOOK_RETURN_IF_ERROR(AppendToRegister(path_, {}));
  return required == absolute ? absl::OkStatus() : Require(absolute);
}

absl::Status RestoreGuard::Open(const ErasureList& list) {
  if (engine_.stores().empty()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const std::string required, RequiredRegister());
  if (path_.empty() && !required.empty()) return RegisterIsRequired(required);
  std::vector<RegisterEntry> second;
  if (!path_.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(second, ReadOrCreate(!required.empty()));
  }
  const std::filesystem::path directory = engine_.directory().path;
  DAYBOOK_ASSIGN_OR_RETURN(const auto own, store::internal::ReadRegisters(store::internal::RegistersOf(directory)));
  DAYBOOK_ASSIGN_OR_RETURN(const std::set<RegisterEntry> noted, NotedEntries(list));
  const absl::MutexLock lock(&update_mu_);
  entries_.insert(own.begin(), own.end());
  entries_.insert(second.begin(), second.end());
  for (const RegisterEntry& entry : entries_) {  // in order, so that a stream's last erasure counts
    if (!noted.contains(entry) || watched_.contains(entry.stream)) DAYBOOK_RETURN_IF_ERROR(Watch(entry));
  }
  if (!engine_.conflict().ok()) return absl::OkStatus();  // this may be the wrong log
  if (!path_.empty()) DAYBOOK_RETURN_IF_ERROR(OpenSecondCopy(required, second));
  entries_.insert(noted.begin(), noted.end());
  files_ = {KeptRegister(directory / store::internal::kRegisterFile, KeptRegister::IfMissing::kCreate)};
  if (!path_.empty()) files_.emplace_back(path_, KeptRegister::IfMissing::kFail);
  return WriteRegister();
}

void RestoreGuard::Add(const std::vector<ErasureNote>& notes) {
  if (engine_.stores().empty()) return;
  const absl::MutexLock lock(&update_mu_);
  for (const ErasureNote& note : notes) {
    if (!entries_.insert(EntryOf(note)).second) continue;
    for (KeptRegister& file : files_) file.Add(EntryOf(note));
  }
}

absl::Status RestoreGuard::Update() {
  const absl::MutexLock lock(&update_mu_);
  absl::Status watched;  // a stream that cannot be read does not keep new erasures from the register
  for (std::size_t left = std::min(watched_.size(), kWatchedPerUpdate); left > 0 && watched.ok(); --left) {
    auto next = watched_.upper_bound(last_watched_);
    if (next == watched_.end()) next = watched_.begin();
    last_watched_ = next->first;
    watched = Watch({last_watched_, next->second});
  }
  DAYBOOK_RETURN_IF_ERROR(WriteRegister());
  return watched;
}

absl::Status RestoreGuard::WriteRegister() {
  absl::Status written;
  for (KeptRegister& file : files_) written.Update(file.Write(entries_));
  return written;
}

std::map<std::string, std::int64_t> RestoreGuard::Lost() {
  const absl::MutexLock lock(&update_mu_);
  return watched_;
}

std::size_t RestoreGuard::Count(Presence presence) const {
  const absl::MutexLock lock(&mu_);
  return streams_[presence].size();
}

std::vector<std::string> RestoreGuard::Streams(Presence presence, std::size_t limit) const {
  const absl::MutexLock lock(&mu_);
  const std::set<std::string>& all = streams_[presence];
  return {all.begin(), std::next(all.begin(), static_cast<std::ptrdiff_t>(std::min(limit, all.size())))};
}

}  // namespace daybook::erasure::internal
