#ifndef DAYBOOK_POSTGRES_INTERNAL_FOLD_RECORD_H_
#define DAYBOOK_POSTGRES_INTERNAL_FOLD_RECORD_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/postgres/internal/connection.h"
#include "daybook/postgres/internal/definition.h"
#include "daybook/postgres/internal/schema.h"
#include "daybook/postgres/internal/state_table.h"

namespace daybook::postgres::internal {

// Why a program must rebuild a read model before it writes or serves it. Thread safety: a value type.
struct Difference {
  enum class Kind : std::uint8_t { kFold, kColumns, kErasure };

  Kind kind;
  std::string why;
  bool is_urgent = false;        // the rebuild does not wait for the instances of another release to stop
  bool concerns_readers = true;  // otherwise a query service can still use the tables
};

// A copy of the table daybook_folds, which says what has written a read model's states
// (docs/internals/formats/postgres.md). Change it within Catalog::Change. Thread safety: a value type.
class FoldRecord {
 public:
  static constexpr std::string_view kTable = "daybook_folds";
  using Entries = std::map<std::string, std::string>;
  using Tables = std::vector<StateTable*>;
  // What the check of a new build has found to differ.
  enum class Wrong : std::uint8_t { kStates, kStatements };

  static absl::StatusOr<FoldRecord> Read(Connection& database, const Schema& schema);

  bool exists() const { return exists_; }
  // Returns whether the tables were ever rebuilt because the states had changed.
  bool has_changed() const;
  // Returns whether earlier tables may have had other rows at the same revisions.
  bool was_rebuilt() const;
  // Only reads. An added field is no difference. Without a record, it examines the rows themselves.
  absl::StatusOr<std::optional<Difference>> Compare(Connection& database, const Tables& tables) const;
  // Returns a difference if the tables may hold the results of statements that cannot be compared with this program's.
  std::optional<Difference> FindUncomparable(const Schema& schema, const Definition& definition) const;

  // Adds this program's folds and fields, and creates the table if it may. Precondition: there is no difference.
  absl::Status Join(Connection& database, const Schema& schema, const Tables& tables);
  // kFailedPrecondition: the tables were created with another kSchema.
  absl::Status CheckSchemaSql(const Schema& schema, const Definition& definition) const;
  // Notes that this build may write rows, and its kSchema.
  absl::Status AddWriter(Connection& database, const Definition& definition);
  // Carries over what outlives a rebuild.
  absl::Status Inherit(Connection& database, const FoldRecord& old, Difference::Kind cause);
  // Makes Compare report a difference to all writers.
  absl::Status MarkWrong(Connection& database, Wrong what, const std::string& category, const std::string& program);
  bool WasMarkedBy(const std::string& program) const;
  // Notes that the tables are empty, so they need neither a sample nor the corrections of these programs, by category.
  absl::Status NoteEmpty(Connection& database, const Entries& corrections);
  absl::Status NoteRequestedRebuild(Connection& database);

  // These need no transaction. BeginSample returns false if this build has finished one. FinishSample has no effect if
  // the tables were restored in between.
  absl::StatusOr<bool> BeginSample(Connection& database) const;
  absl::Status FinishSample(Connection& database) const;

  // Returns up to which position this build has compared a partition's statements.
  Position ComparedUpTo(PartitionId partition) const;
  // Needs no transaction. It has no effect unless that position is still `old`.
  absl::Status NoteCompared(Connection& database, PartitionId partition, Position old, Position next) const;

  // These need no transaction. A program that differs claims the tables, and any that does not rejects the claim.
  // Claim returns the same text for as long as nobody does so.
  absl::StatusOr<std::string> Claim(Connection& database) const;
  absl::Status RejectClaim(Connection& database) const;
  struct News {
    bool is_claimed = false;
    bool is_wrong = false;
    bool needs_sample = false;
  };
  absl::StatusOr<News> Poll(Connection& database) const;

 private:
  absl::Status Store(Connection& database, const Entries& entries);

  std::string table_;  // qualified and quoted
  bool exists_ = false;
  Entries entries_;
};

// Returns the comment of a read model's schema, which reveals a changed kSchema.
std::string CommentOf(const Definition& definition);

enum class RebuildMethod : std::uint8_t { kTruncate, kRecreate };

// Only reads. kFailedPrecondition: the rebuild would drop what others have created.
absl::StatusOr<RebuildMethod> PlanRebuild(Connection& database, const Schema& schema, const Definition& definition,
                                          const Difference& difference);

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_FOLD_RECORD_H_
