#ifndef DAYBOOK_PROJECTION_INTERNAL_MODEL_TABLES_H_
#define DAYBOOK_PROJECTION_INTERNAL_MODEL_TABLES_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/projection/read_model.h"
#include "daybook/store/key_value.h"

// A store cannot rename a table, so a read model alternates between two names. Its rows are in the *live* table, and an
// online rebuild fills the *spare* one. docs/internals/formats/read-models.md says which is which.
//
// Thread safety: everything from any thread, but only one thread may create, switch or drop a model's tables.
namespace daybook::projection::internal {

// The values of kRebuildKey.
inline constexpr std::string_view kRebuildRequested = "requested";
inline constexpr std::string_view kRowsAreWrong = "wrong";

// An open table. A rebuild waits for the pointers to the old one before it drops that.
struct ModelTable {
  store::TableId id;
  std::uint64_t generation = 0;
  mutable std::atomic<bool> is_wrong = false;
};

// The live table of one version of a read model.
class TableSlot {
 public:
  explicit TableSlot(std::shared_ptr<const ModelTable> table) : table_(std::move(table)) {}

  std::shared_ptr<const ModelTable> Get() const {
    const absl::ReaderMutexLock lock(&mu_);
    return table_;
  }
  void Set(std::shared_ptr<const ModelTable> table) {
    const absl::MutexLock lock(&mu_);
    table_.swap(table);
  }

 private:
  mutable absl::Mutex mu_;
  std::shared_ptr<const ModelTable> table_ ABSL_GUARDED_BY(mu_);
};

// What the readers of a model follow.
struct ServedTables {
  std::vector<std::shared_ptr<TableSlot>> versions;  // constant once the runner has started
  std::atomic<std::size_t> served = 0;

  std::shared_ptr<const ModelTable> Get() const { return versions[served.load(std::memory_order_acquire)]->Get(); }
  static ReadModel Follow(const store::KeyValue& models, std::shared_ptr<const ServedTables> tables);
};

// Returns the name of the live table, which may not exist yet. It writes nothing.
absl::StatusOr<std::string> LiveTableOf(store::KeyValue& models, std::string_view model);
// Returns the sorted names of the models that have a live table. It writes nothing.
absl::StatusOr<std::vector<std::string>> StoredModelNames(store::KeyValue& models);

absl::StatusOr<std::shared_ptr<const ModelTable>> OpenLiveTable(store::KeyValue& models, std::string_view model);
// Returns null if there is none.
absl::StatusOr<std::shared_ptr<const ModelTable>> OpenSpareTable(store::KeyValue& models, std::string_view model);
// Replaces the spare table with an empty one of a new generation.
absl::StatusOr<std::shared_ptr<const ModelTable>> CreateSpareTable(store::KeyValue& models, std::string_view model);
// Durably exchanges the roles of both tables.
absl::Status SwitchTables(store::KeyValue& models, std::string_view model, store::TableId live, store::TableId spare);
// Gives the live table a new generation.
absl::Status RenewGeneration(store::KeyValue& models, std::string_view model);

// Both return OK if there is nothing to drop.
absl::Status DropSpareTable(store::KeyValue& models, std::string_view model);
absl::Status DropModel(store::KeyValue& models, std::string_view model);

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_MODEL_TABLES_H_
