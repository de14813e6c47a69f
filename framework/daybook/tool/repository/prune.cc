#include "daybook/tool/repository/prune.h"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/tool/repository/catalog.h"
#include "daybook/tool/repository/recorded_times.h"

namespace daybook::tool {
namespace {

constexpr absl::Duration kUncountedNoteMin = absl::Hours(1);
constexpr absl::Duration kOrphanGrace = absl::Hours(7 * 24);

// Returns the manifests that restore no time within `keep_for`, and whose successor is older than that too.
std::set<std::string> ExpiredManifests(const Catalog& catalog, const std::vector<Span>& spans, const ProvenAges& ages,
                                       absl::Duration keep_for, const std::string& live_chain) {
  std::set<std::string> expired;
  const FoundBackup* live_base = nullptr;
  for (const FoundBackup& backup : catalog.backups) {
    if (backup.list.chain && backup.list.chain->chain == live_chain) live_base = &backup;
  }
  std::set<const FoundBackup*> successors;
  for (const Span& span : spans) {
    if (!span.is_superseded) successors.insert(span.backups.begin(), span.backups.end());
  }
  for (const Span& span : spans) {
    for (std::size_t i = 0; i < span.backups.size(); ++i) {
      const FoundBackup* const backup = span.backups[i];
      const bool is_last = i + 1 == span.backups.size();
      const auto successor = successors.upper_bound(backup);
      if (successor == successors.end() || backup == live_base) continue;
      const absl::Duration unneeded_for = is_last ? ages.of_end.at(&span) : ages.of_backup.at(span.backups[i + 1]);
      if (std::min(unneeded_for, ages.of_backup.at(*successor)) >= keep_for) expired.insert(ManifestOf(*backup));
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

// Returns the files, segments and unfinished objects that the remaining backups do not need, including lost segments.
std::vector<std::string> UnusedObjects(const Catalog& catalog, const std::set<std::string>& expired,
                                       Timestamp orphans_before) {
  const std::map<std::string, std::uint64_t> offsets = NeededOffsets(catalog, expired);
  Listing objects = catalog.listing;
  for (const Segment& lost : catalog.lost_segments) objects.emplace(lost.object(), 0);
  std::vector<std::string> unused;
  for (const auto& [object, bytes] : objects) {
    const std::optional<Segment> segment = Segment::Parse(object);
    if (!segment && !object.starts_with(kFileObjects) && !object.starts_with(kUnfinishedObjects)) continue;
    bool is_unused = TimeOfObject(object).value_or(orphans_before) < orphans_before;
    if (catalog.files.contains(object)) is_unused = !IsNeeded(object, catalog, expired);
    if (segment && offsets.contains(segment->chain)) is_unused = segment->end <= offsets.at(segment->chain);
    if (is_unused) unused.push_back(object);
  }
  return unused;
}

absl::Status RemoveWithReceipts(const Repository& repository, const Listing& listing,
                                std::vector<std::string> objects) {
  std::vector<std::string> receipts;
  for (const std::string& object : objects) {
    if (listing.contains(kReceiptObjects + object)) receipts.push_back(kReceiptObjects + object);
  }
  DAYBOOK_RETURN_IF_ERROR(repository.Remove(receipts));
  std::erase_if(objects, [&](const std::string& object) { return !listing.contains(object); });
  return repository.Remove(objects);
}

}  // namespace

absl::StatusOr<Pruned> Prune(const Repository& repository, absl::Duration keep_for,
                             const store::internal::ChainPlace& present) {
  if (keep_for == absl::InfiniteDuration()) return Pruned();
  DAYBOOK_ASSIGN_OR_RETURN(const Catalog catalog, Catalog::Read(repository));
  for (const auto& [object, error] : catalog.unreadable) {  // its files are unknown
    return absl::Status(error.code(),
                        absl::StrCat("old backups are not removed, because ", error.message(),
                                     absl::IsDataLoss(error) ? ". If the error persists, delete that object" : ""));
  }
  if (!catalog.backups.empty() && catalog.conflicts.Disputing(catalog.backups.back().list) != nullptr) {
    return Pruned{.note = "no backups are removed while the repository has two histories"};
  }
  const std::vector<Span> spans = catalog.Spans();
  const ProvenAges ages = ProvenAges::Of(spans, present);
  const std::set<std::string> expired = ExpiredManifests(catalog, spans, ages, keep_for, present.chain);
  DAYBOOK_RETURN_IF_ERROR(RemoveWithReceipts(repository, catalog.listing, {expired.begin(), expired.end()}));
  const Timestamp orphans_before = FromAbslTime(ToAbslTime(present.time) - ages.uncounted - kOrphanGrace);
  DAYBOOK_RETURN_IF_ERROR(
      RemoveWithReceipts(repository, catalog.listing, UnusedObjects(catalog, expired, orphans_before)));

  Pruned pruned = {expired.size()};
  ProvenAges by_clock = ages;
  for (auto& [backup, age] : by_clock.of_backup) age = ToAbslTime(present.time) - ToAbslTime(TimeOf(*backup));
  for (auto& [span, age] : by_clock.of_end) age = ToAbslTime(present.time) - ToAbslTime(span->until);
  if (ages.uncounted >= kUncountedNoteMin &&
      ExpiredManifests(catalog, spans, by_clock, keep_for, present.chain).size() > expired.size()) {
    pruned.note = absl::StrCat("older backups are kept for now: ", absl::ToInt64Hours(ages.uncounted),
                               " hours without backups do not count for --keep_for, because the clock may have jumped");
  }
  return pruned;
}

}  // namespace daybook::tool
