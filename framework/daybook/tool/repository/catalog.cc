#include "daybook/tool/repository/catalog.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/tool/files.h"
#include "daybook/tool/repository/chain_replay.h"

namespace daybook::tool {

namespace fs = std::filesystem;

namespace {

constexpr std::size_t kSegmentsComparedMax = 20;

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

// Finds the objects of which only a receipt is left. A listing is no snapshot, so each such pair is looked up again.
absl::Status FindLostObjects(const Repository& repository, const std::set<std::string>& skipped, Catalog& catalog) {
  std::vector<std::string> suspects;
  std::vector<std::string> their_receipts;
  for (const auto& [receipt, bytes] : catalog.listing) {
    if (!receipt.starts_with(kReceiptObjects)) continue;
    std::string object = receipt.substr(std::string_view(kReceiptObjects).size());
    if (catalog.listing.contains(object) || skipped.contains(object)) continue;
    suspects.push_back(std::move(object));
    their_receipts.push_back(receipt);
  }
  if (suspects.empty()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const Listing found, repository.Find(suspects));
  DAYBOOK_ASSIGN_OR_RETURN(const Listing receipts, repository.Find(their_receipts));
  for (const std::string& object : suspects) {
    const std::string receipt = kReceiptObjects + object;
    if (found.contains(object) || !receipts.contains(receipt)) {
      catalog.listing.erase(receipt);
    } else if (const std::optional<Segment> segment = Segment::Parse(object)) {
      catalog.lost_segments.push_back(*segment);
    } else if (object.starts_with(kManifestObjects)) {
      catalog.unreadable[object] = absl::DataLossError(repository.PathOf(object) + " was uploaded, but is missing");
    }
  }
  return absl::OkStatus();
}

// Through rclone, release 0.5.0 could leave a part of a segment. No other segment continues such a part.
void ForgetUnfinished(const Listing& listing, std::vector<Segment>& segments) {
  const auto is_short = [&](const Segment& segment) { return listing.at(segment.object()) < segment.bytes(); };
  const std::vector<Segment> all = segments;
  std::erase_if(segments, [&](const Segment& segment) {
    if (!is_short(segment) || listing.contains(kReceiptObjects + segment.object())) return false;
    const auto replaces = [&](const Segment& other) {
      return other.begin <= segment.begin && other.end >= segment.end && !is_short(other);
    };
    return all.back().begin < segment.end || std::ranges::any_of(all, replaces);
  });
}

absl::Status ReadConflicts(const Repository& repository, Catalog& catalog) {
  std::vector<std::string> records;
  for (const auto& [object, bytes] : catalog.listing) {
    if (Conflicts::IsRecord(object)) records.push_back(object);
  }
  return repository.ForEach(records, catalog.listing, [&](std::size_t i, const absl::StatusOr<fs::path>& file) {
    const absl::StatusOr<std::string> text = file.ok() ? ReadFile(*file) : file.status();
    catalog.conflicts.Add(records[i], text.value_or(""));
    return absl::IsDataLoss(text.status()) ? absl::OkStatus() : text.status();
  });
}

void AddEnd(PartitionId partition, const store::internal::LogMark& mark, LogEnds& ends) {
  if (mark.position != Position() && mark.position >= ends[partition].position) ends[partition] = mark;
}

}  // namespace

std::string Span::name() const {
  return chain.empty() ? backups.back()->path.stem().string() : chain.substr(0, chain.find('.'));
}

std::string Span::Describe() const {
  return absl::StrCat("span ", name(), " (", last().source, ", from ", FormatTimestamp(from), " to ",
                      FormatTimestamp(until), ")");
}

std::string Span::process() const { return ProcessOf(chain); }

bool Span::IsBeyond(const BackupList& other) const {
  return std::ranges::any_of(other.logs, [this](const BackedUpLog& log) {
    const auto own = end.find(PartitionOf(log));
    return own != end.end() && own->second.position.value() > log.last;
  });
}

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
  for (auto& [chain, segments] : catalog.segments) {
    std::ranges::stable_sort(segments, {}, &Segment::begin);
    if (!repository.is_folder()) ForgetUnfinished(catalog.listing, segments);
  }
  std::erase_if(catalog.segments, [](const auto& chain) { return chain.second.empty(); });
  DAYBOOK_RETURN_IF_ERROR(FindLostObjects(repository, skipped, catalog));
  DAYBOOK_RETURN_IF_ERROR(ReadConflicts(repository, catalog));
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

// Once two logs have diverged, all their later events differ. So a chain's last event is enough to compare it.
absl::Status Catalog::ReadChainEnds(const Repository& repository) {
  std::map<std::string, std::uint64_t> open;  // the offset of each chain's last base
  for (const FoundBackup& backup : backups) {
    if (backup.list.chain) open[backup.list.chain->chain] = backup.list.chain->offset;
  }
  for (std::size_t back = 1; back <= kSegmentsComparedMax; ++back) {
    std::vector<const Segment*> wanted;
    std::vector<std::string> objects;
    for (const auto& [chain, offset] : open) {
      const std::vector<Segment>& all = SegmentsOf(chain);
      if (!chain_ends[chain].empty() || all.size() < back || all[all.size() - back].end <= offset) continue;
      wanted.push_back(&all[all.size() - back]);
      objects.push_back(wanted.back()->object());
    }
    const auto read = [&](std::size_t i, const absl::StatusOr<fs::path>& file) -> absl::Status {
      const absl::StatusOr<std::string> commits = wanted[i]->Read(repository, file);
      if (absl::IsDataLoss(commits.status())) return absl::OkStatus();  // damage must not prevent a new backup
      DAYBOOK_RETURN_IF_ERROR(commits.status());
      DAYBOOK_ASSIGN_OR_RETURN(chain_ends[wanted[i]->chain], LastMarksIn(*commits));
      return absl::OkStatus();
    };
    DAYBOOK_RETURN_IF_ERROR(repository.ForEach(objects, listing, read));
  }
  return absl::OkStatus();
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
    span.end = EndsOf(span.last());
    if (const auto ends = chain_ends.find(span.chain); ends != chain_ends.end()) {
      for (const auto& [partition, mark] : ends->second) AddEnd(partition, mark, span.end);
    }
    span.is_superseded = std::ranges::count(backups.back().list.supersedes, ManifestOf(*span.backups.back())) > 0;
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

std::string ProcessOf(const std::string& chain) {
  const std::optional<store::internal::ChainOrigin> origin = store::internal::ChainOrigin::Of(chain);
  return origin ? origin->process : chain;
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
