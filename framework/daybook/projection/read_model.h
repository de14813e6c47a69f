#ifndef DAYBOOK_PROJECTION_READ_MODEL_H_
#define DAYBOOK_PROJECTION_READ_MODEL_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "daybook/core/strong.h"
#include "daybook/store/key_value.h"

namespace daybook::projection {

namespace internal {
struct ModelTable;
struct ServedTables;
}  // namespace internal

// What a projection has written, for those who answer queries from it.
//
//   DAYBOOK_ASSIGN_OR_RETURN(ReadModel directory, runner.Model("directory.v1"));
//   std::string body;
//   DAYBOOK_ASSIGN_OR_RETURN(bool found, directory.AppendTo(key, body));   // a seek and a copy
//
// Thread safety: a value type, cheap to copy; const methods from any thread. The KeyValue outlives it.
// Invariants:
//   1. Each call sees whole batches of the projection: never half of a command.
//   2. What Snapshot() gives does not change; several reads that must agree go through one.
//   3. If the read model has several versions, each call sees the one that is served, and a snapshot stays with it.
//   4. The same holds for the rows before and after a rebuild. A snapshot keeps the old ones for up to a minute.
class ReadModel {
 public:
  // Reads `table` as it is at each call.
  ReadModel(const store::KeyValue& models, store::TableId table) : live_(&models), table_(table) {}

  // Reads the table that `table` names at each call, so that another one can take its place.
  ReadModel(const store::KeyValue& models, std::shared_ptr<const std::atomic<std::uint32_t>> table)
      : live_(&models), followed_(std::move(table)) {}

  // The table of the projection `name`, created if it is not there. For tools; services ask ProjectionRunner::Model.
  static absl::StatusOr<ReadModel> Open(store::KeyValue& models, std::string_view name);

  // As store::KeyValueReader: nullopt or false = no such key; kDataLoss = damaged; kNotFound = the table was dropped.
  // kUnavailable (reason CATCHING_UP), also from a scan: the rows are known to be wrong, and await their rebuild.
  absl::StatusOr<std::optional<std::string>> Get(std::string_view key) const;
  absl::StatusOr<bool> AppendTo(std::string_view key, std::string& out) const;

  // The entries in [begin, end) forwards; an empty `end` = to the table's end. Keys that start with a zero byte are the
  // framework's own (docs/internals/formats/read-models.md).
  std::unique_ptr<store::KeyValueCursor> Scan(std::string_view begin, std::string_view end) const;
  // The entries whose keys start with `prefix`.
  std::unique_ptr<store::KeyValueCursor> ScanPrefix(std::string_view prefix) const;

  // The same model as it is now, for ever. Holds back the store's clean-up: keep it for one query only.
  ReadModel Snapshot() const;

  // store::KeyValue::ChangeNumber of the store that holds the model, also in a snapshot.
  std::uint64_t ChangeNumber() const { return live_->ChangeNumber(); }

  // Returns a number that changes whenever a runner's model is rebuilt; 0 if it never was. Add it to the keys of
  // caches.
  std::uint64_t Generation() const;

  // The position up to which the log is folded into what this model shows; 0 = nothing yet. Of several partitions: in
  // the first one.
  absl::StatusOr<daybook::Position> ReachedPosition() const;
  // How many events could not be applied, and wait with the rows.
  absl::StatusOr<std::uint64_t> ParkedEvents() const;

 private:
  friend struct internal::ServedTables;

  store::TableId table() const {
    return followed_ == nullptr ? table_ : store::TableId(followed_->load(std::memory_order_acquire));
  }

  const store::KeyValue* live_;
  std::shared_ptr<const store::KeyValueReader> snapshot_;
  store::TableId table_;
  std::shared_ptr<const std::atomic<std::uint32_t>> followed_;  // null: it is table_
  // A runner's model follows `served_` instead, and its snapshots keep their table from being dropped.
  std::shared_ptr<const internal::ServedTables> served_;
  std::shared_ptr<const internal::ModelTable> pinned_;
};

}  // namespace daybook::projection

#endif  // DAYBOOK_PROJECTION_READ_MODEL_H_
