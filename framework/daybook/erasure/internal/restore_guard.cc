#include "daybook/erasure/internal/restore_guard.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <memory>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/codec/envelope.h"

namespace daybook::erasure::internal {
namespace {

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

}  // namespace

absl::StatusOr<std::vector<RegisterEntry>> RestoreGuard::ReadOrCreate() const {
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
        "Put the service's register there. If it has never had one, create an empty file"));
  }
  DAYBOOK_RETURN_IF_ERROR(CreateRegister(path_));
  return std::vector<RegisterEntry>();
}

// An erasure is missing if the stream has an older event that no erasing event follows. So a repeated erasure counts,
// and a stream that was started afterwards is not affected.
absl::StatusOr<bool> RestoreGuard::IsMissing(const RegisterEntry& entry) const {
  const StreamId stream = StreamId::Parse(entry.stream).value_or(StreamId());
  const auto events = engine_.store().ReadStream(stream, Revision(), store::Direction::kBackwards);
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, events->Next());
    if (!has_event || rules_.Erases(events->event())) return false;
    DAYBOOK_ASSIGN_OR_RETURN(const EventMetadata metadata, codec::DecodeEnvelope(events->event().envelope));
    if (metadata.recorded_at.micros() < entry.recorded_at_us) return true;
  }
}

absl::Status RestoreGuard::Open(const ErasureList& list) {
  if (path_.empty()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<RegisterEntry> lines, ReadOrCreate());
  registered_.insert(lines.begin(), lines.end());
  DAYBOOK_ASSIGN_OR_RETURN(const std::set<RegisterEntry> noted, NotedEntries(list));
  std::vector<RegisterEntry> unregistered;
  std::ranges::set_difference(noted, registered_, std::back_inserter(unregistered));
  DAYBOOK_RETURN_IF_ERROR(AppendToRegister(path_, unregistered));
  registered_.insert(unregistered.begin(), unregistered.end());
  for (const RegisterEntry& entry : registered_) {
    if (noted.contains(entry)) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_missing, IsMissing(entry));
    const absl::MutexLock lock(&mu_);
    if (is_missing) missing_[entry.stream] = entry.recorded_at_us;
  }
  if (missing() == 0) return absl::OkStatus();
  engine_.WithholdReads();
  Log(LogLevel::kError, "no data is served", {{"why", std::string(Readiness().message())}});
  return absl::OkStatus();
}

absl::Status RestoreGuard::Register(const std::vector<ErasureNote>& notes) {
  if (path_.empty()) return absl::OkStatus();
  std::vector<RegisterEntry> entries;
  for (const ErasureNote& note : notes) {
    if (!registered_.contains(EntryOf(note))) entries.push_back(EntryOf(note));
  }
  DAYBOOK_RETURN_IF_ERROR(AppendToRegister(path_, entries));
  registered_.insert(entries.begin(), entries.end());
  const absl::MutexLock lock(&mu_);
  for (const ErasureNote& note : notes) {
    const auto found = missing_.find(note.stream());
    if (found == missing_.end()) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_missing, IsMissing({found->first, found->second}));
    if (is_missing) continue;
    missing_.erase(found);
    if (missing_.empty()) repeated_by_ = engine_.LogEnds();
  }
  return absl::OkStatus();
}

void RestoreGuard::ResumeReadsIfSafe() {
  const absl::MutexLock lock(&mu_);
  if (!repeated_by_ || !engine_.models().Pending(engine_.models().ServedNames(), *repeated_by_).empty()) return;
  repeated_by_.reset();
  engine_.ResumeReads();
  Log(LogLevel::kInfo, "the log has every erasure in the register, and data is served again");
}

absl::Status RestoreGuard::Readiness() const {
  const absl::MutexLock lock(&mu_);
  if (repeated_by_) return absl::UnavailableError("the read models do not show the repeated erasures yet");
  if (missing_.empty()) return absl::OkStatus();
  return WithReason(absl::FailedPreconditionError(absl::StrCat(
                        "the log lacks the erasures of ", missing_.size(), " streams that the erasure register names. ",
                        "`daybook erasures` lists them. Send their erasing commands again")),
                    "ERASURES_MISSING");
}

std::size_t RestoreGuard::missing() const {
  const absl::MutexLock lock(&mu_);
  return missing_.size();
}

std::vector<std::string> RestoreGuard::MissingStreams(std::size_t limit) const {
  const absl::MutexLock lock(&mu_);
  std::vector<std::string> streams;
  for (auto next = missing_.begin(); next != missing_.end() && streams.size() < limit; ++next) {
    streams.push_back(next->first);
  }
  return streams;
}

}  // namespace daybook::erasure::internal
