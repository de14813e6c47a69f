#ifndef DAYBOOK_TOOL_CONFLICTS_H_
#define DAYBOOK_TOOL_CONFLICTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/tool/backup_history.h"
#include "daybook/tool/backup_list.h"
#include "daybook/tool/log_ends.h"

// A log that lacks backed-up events of its timeline is refused. Either it or their writer is a copy of the service, and
// only an operator knows which. So the refused log records a conflict beside the backups, in a folder or a repository.
// docs/internals/formats/backup.md describes the records.
//
// Invariants:
//   1. While a conflict is open, no restore chooses a disputed backup by itself, and no backup is pruned.
//   2. An operator settles it by backing up the real service. That decides whether the disputed events are real.
//   3. A log that contradicts such a decision is refused, and records nothing. So records are never removed.
//   4. A log of another installation is refused until an operator chooses it, even if it has all events. It records
//      nothing either, so it can neither take over nor hold up the restores.
namespace daybook::tool {

inline constexpr char kConflictObjects[] = "conflicts/";
inline constexpr char kIfRolledBack[] =
    "If its data was lost or rolled back, restore it into a new directory instead, or stop it and run `daybook "
    "promote`";

// The texts of records, by their names. These start with kConflictObjects.
using ConflictRecords = std::map<std::string, std::string>;

struct Conflict {
  enum class State : std::uint8_t { kOpen, kKept, kRejected };  // of the disputed events

  std::string name;             // for --supersede
  std::uint64_t decisions = 0;  // each adds a record
  State state = State::kOpen;
  std::optional<store::internal::TimelineId> timeline = std::nullopt;  // unknown if its record is damaged
  std::string refused = {};                                            // describes the refused log
  LogEnds disputed = {};                                               // events that it lacks
  std::string since = {};   // BackupList::ordered_at of the first backup that it does not continue
  std::string shared = {};  // the longest span or backup that it continues; "" = none

  // Each is a sentence without its full stop. `place` is the folder or the repository.
  std::string Describe(const std::string& place) const;
  std::string HowToSettle(const std::string& place) const;
};

// The last span or backup that a new backup does not continue, or else the newest one.
struct Rival {
  enum class Relation : std::uint8_t {
    kContinued,
    kDisputed,
    kExplained,  // the new backup is known to lag, to be of another service, or to be of a superseded one
  };

  Relation relation = Relation::kContinued;
  std::string name = {};  // for --supersede
  LogEnds end = {};
  std::string since = {};  // as in Conflict
  std::string shared = {};
  std::optional<ServiceMove> move = std::nullopt;
};

struct Ruling {
  bool is_accepted = true;
  std::string advice = {};  // ends a refusal with the next steps
  // The caller stores them before it refuses the backup, or after it has stored it.
  ConflictRecords records = {};
  std::string warning = {};  // for an accepted backup, if a conflict stays open
  std::string note = {};     // what --supersede has done, unless the warning says that
};

// The conflicts of a folder or a repository. Thread safety: a value type.
class Conflicts {
 public:
  static bool IsRecord(std::string_view object);

  // A damaged record counts as an open conflict of every timeline. Other objects than records are ignored.
  void Add(const std::string& object, const std::string& text);

  // Returns an open conflict that disputes this backup, or null.
  const Conflict* Disputing(const BackupList& backup) const;

  // Decides about a new backup, which has its logs in its path, and its `ordered_at`. `supersede` is the operator's
  // option, or "". kFailedPrecondition: invariant 4 refuses it.
  absl::StatusOr<Ruling> Rule(const FoundBackup& next, const Rival& rival, const std::string& supersede,
                              const std::string& place) const;

 private:
  std::map<std::string, Conflict> by_name_;
};

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_CONFLICTS_H_
