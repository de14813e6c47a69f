#include "daybook/tool/repository/catalog.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/tool/files.h"

namespace daybook::tool {

namespace fs = std::filesystem;

namespace {

absl::StatusOr<FoundBackup> ParseManifest(const Repository& repository, const std::string& object,
                                          const absl::StatusOr<fs::path>& file) {
  DAYBOOK_RETURN_IF_ERROR(file.status());
  DAYBOOK_ASSIGN_OR_RETURN(const std::string text, ReadFile(*file));
  FoundBackup backup = {.path = repository.PathOf(object), .is_in_repository = true};
  DAYBOOK_ASSIGN_OR_RETURN(backup.list, ParseBackupList(text, backup.path));
  DAYBOOK_RETURN_IF_ERROR(CheckPaths(backup));
  return backup;
}

void AddManifest(const std::string& object, FoundBackup backup, Catalog& catalog) {
  for (const BackedUpFile& file : backup.list.files) {
    catalog.files.try_emplace(file.object, Catalog::FileUse{file, object}).first->second.last_manifest = object;
  }
  if (!catalog.backups.empty()) catalog.backups.back().list.files = std::vector<BackedUpFile>();
  catalog.backups.push_back(std::move(backup));
}

// A base can be stored before the segments that lead to it. If these never follow, the time before it is a gap.
bool Continues(const FoundBackup& backup, const Span& span, const std::vector<Segment>& segments) {
  const auto& place = backup.list.chain;
  const auto& last = span.backups.back()->list.chain;
  if (!place || !last) return false;
  return place->offset <= last->offset ||
         std::ranges::any_of(segments, [&](const Segment& segment) { return segment.end >= place->offset; });
}

}  // namespace

absl::StatusOr<Catalog> Catalog::Read(const Repository& repository, const std::set<std::string>& skipped) {
  Catalog catalog;
  DAYBOOK_ASSIGN_OR_RETURN(catalog.listing, repository.List());
  for (const std::string& object : skipped) catalog.listing.erase(object);
  std::vector<std::string> manifests;
  for (const auto& [object, bytes] : catalog.listing) {
    if (object.starts_with(kManifestObjects) && object.ends_with(".json")) manifests.push_back(object);
    if (const std::optional<Segment> segment = Segment::Parse(object))
      catalog.segments[segment->chain].push_back(*segment);
  }
  for (auto& [chain, segments] : catalog.segments) std::ranges::stable_sort(segments, {}, &Segment::begin);
  DAYBOOK_RETURN_IF_ERROR(
      repository.ForEach(manifests, catalog.listing, [&](std::size_t i, const absl::StatusOr<fs::path>& file) {
        absl::StatusOr<FoundBackup> backup = ParseManifest(repository, manifests[i], file);
        const auto is_skipped = [&](const BackedUpFile& one) { return skipped.contains(one.object); };
        if (!backup.ok()) {
          catalog.unreadable[manifests[i]] = backup.status();
        } else if (std::ranges::none_of(backup->list.files, is_skipped)) {
          AddManifest(manifests[i], *std::move(backup), catalog);
        }
        return absl::OkStatus();
      }));
  return catalog;
}

std::vector<Span> Catalog::Spans() const {
  std::vector<Span> spans;
  for (const FoundBackup& backup : backups) {
    Span span = {.from = TimeOf(backup), .chain = backup.list.chain ? backup.list.chain->chain : ""};
    const auto known = std::ranges::find(spans.rbegin(), spans.rend(), span.chain, &Span::chain);
    if (known != spans.rend() && Continues(backup, *known, SegmentsOf(span.chain))) {
      span = std::move(*known);
      spans.erase(std::prev(known.base()));
    }
    span.until = std::max(span.until, TimeOf(backup));
    span.backups.push_back(&backup);
    spans.push_back(std::move(span));
  }
  for (Span& span : spans) {
    for (const Segment& segment : SegmentsOf(span.chain)) span.until = std::max(span.until, segment.until);
  }
  return spans;
}

const std::vector<Segment>& Catalog::SegmentsOf(const std::string& chain) const {
  static const auto* const none = new std::vector<Segment>;
  const auto found = segments.find(chain);
  return found == segments.end() ? *none : found->second;
}

std::uint64_t Catalog::erasures() const {
  std::uint64_t most = 0;
  for (const FoundBackup& backup : backups) most = std::max(most, backup.list.erasures);
  for (const auto& [chain, of_chain] : segments) {
    for (const Segment& segment : of_chain) most = std::max(most, segment.erasures);
  }
  return most;
}

std::string ManifestOf(const FoundBackup& backup) { return kManifestObjects + backup.path.filename().string(); }

Timestamp TimeOf(const FoundBackup& backup) {
  return backup.list.chain ? backup.list.chain->time : ParseTimestamp(backup.list.taken_at).value_or(Timestamp());
}

absl::StatusOr<FoundBackup> ReadManifest(const Repository& repository, const Listing& listing,
                                         const FoundBackup& backup) {
  absl::StatusOr<FoundBackup> whole;
  DAYBOOK_RETURN_IF_ERROR(
      repository.ForEach({ManifestOf(backup)}, listing, [&](std::size_t, const absl::StatusOr<fs::path>& file) {
        whole = ParseManifest(repository, ManifestOf(backup), file);
        return absl::OkStatus();
      }));
  return whole;
}

absl::Status CheckFileObject(const Repository& repository, const BackedUpFile& expected,
                             const absl::StatusOr<fs::path>& file, const fs::path& to) {
  DAYBOOK_RETURN_IF_ERROR(file.status());
  Progress progress("checked of one file", expected.bytes);
  DAYBOOK_ASSIGN_OR_RETURN(const std::string checksum,
                           to.empty() ? ChecksumOf(*file, progress) : CopyWithChecksum(*file, to, progress));
  if (checksum == expected.checksum) return absl::OkStatus();
  return absl::DataLossError(repository.PathOf(expected.object) + " is damaged: its checksum does not match");
}

}  // namespace daybook::tool
