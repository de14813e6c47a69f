#include "daybook/tool/repository/prune.h"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/tool/repository/catalog.h"

namespace daybook::tool {
namespace {

constexpr absl::Duration kSupersededGrace = absl::Hours(24);
constexpr absl::Duration kOrphanGrace = absl::Hours(7 * 24);

// Returns the manifests that restore no time after `start`, and that a backup from before `start` has superseded.
std::set<std::string> ExpiredManifests(const Catalog& catalog, Timestamp start, const std::string& live_chain) {
  std::set<std::string> expired;
  const FoundBackup* live_base = nullptr;
  for (const FoundBackup& backup : catalog.backups) {
    if (backup.list.chain && backup.list.chain->chain == live_chain) live_base = &backup;
  }
  for (const Span& span : catalog.Spans()) {
    for (std::size_t i = 0; i < span.backups.size(); ++i) {
      const FoundBackup* const backup = span.backups[i];
      const bool is_last = i + 1 == span.backups.size();
      if (backup == &catalog.backups.back() || backup == live_base) continue;
      const Timestamp needed_until = is_last ? span.until : TimeOf(*span.backups[i + 1]);
      if (needed_until <= start && TimeOf(*std::next(backup)) <= start) expired.insert(ManifestOf(*backup));
    }
  }
  if (const std::filesystem::path last = LastConsistent(catalog.backups); !last.empty()) {
    expired.erase(kManifestObjects + last.filename().string());
  }
  return expired;
}

// Whether a remaining backup lies between the first and the last backup that have this file.
bool IsNeeded(const std::string& object, const Catalog& catalog, const std::set<std::string>& expired) {
  const Catalog::FileUse& use = catalog.files.at(object);
  const auto first = catalog.listing.find(use.first_manifest);
  const auto end = catalog.listing.upper_bound(use.last_manifest);
  return std::any_of(first, end, [&](const auto& manifest) { return !expired.contains(manifest.first); });
}

// Returns, for each chain with a base, the offset from which its segments are needed.
std::map<std::string, std::uint64_t> NeededOffsets(const Catalog& catalog, const std::set<std::string>& expired) {
  std::map<std::string, std::uint64_t> offsets;
  for (const FoundBackup& backup : catalog.backups) {
    if (!backup.list.chain) continue;
    std::uint64_t& offset = offsets.try_emplace(backup.list.chain->chain, UINT64_MAX).first->second;
    if (!expired.contains(ManifestOf(backup))) offset = std::min(offset, backup.list.chain->offset);
  }
  return offsets;
}

}  // namespace

absl::StatusOr<std::size_t> Prune(const Repository& repository, const PruneOptions& options) {
  if (options.keep_for == absl::InfiniteDuration()) return 0;
  DAYBOOK_ASSIGN_OR_RETURN(const Catalog catalog, Catalog::Read(repository));
  for (const auto& [object, error] : catalog.unreadable) {  // its files are unknown
    return absl::Status(error.code(), absl::StrCat("old backups are not removed, because ", error.message(),
                                                   ". If the error persists, delete that object"));
  }
  const auto ago = [&](absl::Duration time) { return FromAbslTime(ToAbslTime(options.now) - time); };
  const std::set<std::string> expired =
      ExpiredManifests(catalog, ago(std::max(options.keep_for, kSupersededGrace)), options.live_chain);
  DAYBOOK_RETURN_IF_ERROR(repository.Remove({expired.begin(), expired.end()}));

  const std::map<std::string, std::uint64_t> offsets = NeededOffsets(catalog, expired);
  std::vector<std::string> unused;
  for (const auto& [object, bytes] : catalog.listing) {
    const std::optional<Segment> segment = Segment::Parse(object);
    if (!segment && !object.starts_with(kFileObjects) && !object.starts_with(kUnfinishedObjects)) continue;
    bool is_unused = TimeOfObject(object).value_or(options.now) < ago(kOrphanGrace);
    if (catalog.files.contains(object)) is_unused = !IsNeeded(object, catalog, expired);
    if (segment && offsets.contains(segment->chain)) is_unused = segment->end <= offsets.at(segment->chain);
    if (is_unused) unused.push_back(object);
  }
  DAYBOOK_RETURN_IF_ERROR(repository.Remove(unused));
  return expired.size();
}

}  // namespace daybook::tool
