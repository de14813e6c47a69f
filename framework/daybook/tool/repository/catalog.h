#ifndef DAYBOOK_TOOL_REPOSITORY_CATALOG_H_
#define DAYBOOK_TOOL_REPOSITORY_CATALOG_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/core/timestamp.h"
#include "daybook/tool/backup_list.h"
#include "daybook/tool/conflicts.h"
#include "daybook/tool/log_ends.h"
#include "daybook/tool/repository/repository.h"
#include "daybook/tool/repository/segment.h"

namespace daybook::tool {

// Consecutive moments that a chain restores, or the one moment of a backup without a chain.
struct Span {
  Timestamp from;
  Timestamp until;
  std::string chain;                        // "" for a single backup
  std::vector<const FoundBackup*> backups;  // in order; they belong to the catalog
  LogEnds end = {};                         // of the last backup, and of the segments after ReadChainEnds
  bool is_superseded = false;               // an operator has chosen another history

  // For --span and --supersede.
  std::string name() const;
  // "span 5f0c1b9a77e2d403 (127.0.0.1:9091, from … to …)"
  std::string Describe() const;
  // The id of the process that it is from; "" for a single backup.
  std::string process() const;
  const BackupList& last() const { return backups.back()->list; }
  // Whether it has an event beyond the end of that backup.
  bool IsBeyond(const BackupList& other) const;
};

// What a repository holds at one moment. Thread safety: a value type.
struct Catalog {
  // Downloads all manifests and conflicts, and ignores the objects in `skipped` and the backups that need them.
  static absl::StatusOr<Catalog> Read(const Repository& repository, const std::set<std::string>& skipped = {});

  // Downloads the last segments of each chain, for Span::end.
  absl::Status ReadChainEnds(const Repository& repository);

  // In the order of their last backups.
  std::vector<Span> Spans() const;
  // Ordered by `begin`.
  const std::vector<Segment>& SegmentsOf(const std::string& chain) const;
  // The most entries that the register is known to have had.
  std::uint64_t erasures() const;

  Listing listing;
  // In the order in which they were added. To save memory, only the last one lists its files.
  std::vector<FoundBackup> backups;
  std::map<std::string, absl::Status> unreadable;        // manifests
  std::map<std::string, std::vector<Segment>> segments;  // by chain
  std::vector<Segment> lost_segments;                    // only their receipts are left
  std::map<std::string, LogEnds> chain_ends;
  Conflicts conflicts;

  struct FileUse {
    BackedUpFile file;
    std::string first_manifest;
    std::string last_manifest = {};
  };
  std::map<std::string, FileUse> files;  // of all backups, by object
};

std::string ProcessOf(const std::string& chain);
std::string ManifestOf(const FoundBackup& backup);
// The moment that the backup restores.
Timestamp TimeOf(const FoundBackup& backup);
// Downloads its manifest again, with all files.
absl::StatusOr<FoundBackup> ReadManifest(const Repository& repository, const Listing& listing,
                                         const FoundBackup& backup);

// Checks a download against its manifest, and copies it to `to` unless that is empty.
absl::Status CheckFileObject(const Repository& repository, const BackedUpFile& expected,
                             const absl::StatusOr<std::filesystem::path>& file, const std::filesystem::path& to = {});

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_REPOSITORY_CATALOG_H_
