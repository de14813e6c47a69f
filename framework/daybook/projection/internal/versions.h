#ifndef DAYBOOK_PROJECTION_INTERNAL_VERSIONS_H_
#define DAYBOOK_PROJECTION_INTERNAL_VERSIONS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/projection/internal/model_tables.h"
#include "daybook/store/key_value.h"

namespace daybook::projection::internal {

// Read models that answer the same questions: one is served, the others are built beside it or kept to go back to.
// Which one is served is stored in the table kVersionsTable (docs/internals/formats/read-models.md).
//
// Thread safety: Declare and Load before everything else; then every method from any thread.
class Versions {
 public:
  struct Version {
    std::string name;
    std::shared_ptr<TableSlot> table;
    std::size_t index = 0;     // of the projection
    bool is_external = false;  // it has no table, and its own database stores which version is served
    std::atomic<bool> is_removed = false;
  };
  // The versions of one read model.
  struct Family {
    std::vector<std::unique_ptr<Version>> versions;                                 // newest first
    const std::shared_ptr<ServedTables> tables = std::make_shared<ServedTables>();  // in the same order
    std::atomic<std::size_t>& served = tables->served;                              // its place in `versions`

    const Version& Served() const { return *versions[served.load(std::memory_order_acquire)]; }
  };

  explicit Versions(store::KeyValue& models) : models_(models) {}

  // Makes `newer` the newest version of what `older` is a version of. Both exist. kAlreadyExists: `newer` is a version
  // already.
  absl::Status Declare(std::unique_ptr<Version> newer, std::unique_ptr<Version> older);
  // Reads which versions are served. If nothing is stored of a read model, it is the oldest that has data, or else the
  // newest one; this is stored. Unless `builds_old`, versions before the served one that have no data count as removed:
  // there is nothing to go back to.
  absl::Status Load(bool builds_old);

  bool empty() const { return families_.empty(); }
  // nullptr: there is only one version of it.
  Family* Find(std::string_view name) const;
  // The place of `name` in its family.
  static std::size_t PlaceOf(const Family& family, std::string_view name);
  // True if another version is served instead, or it was removed.
  bool IsIdle(std::string_view name) const;
  bool IsRemoved(std::string_view name) const;

  // Stores what a family is at now: which version is served, and which are removed.
  absl::Status Store(const Family& family) ABSL_LOCKS_EXCLUDED(mu_);

 private:
  absl::Status LoadFamily(store::TableId table, bool builds_old, Family& family);

  store::KeyValue& models_;
  std::vector<std::unique_ptr<Family>> families_;
  absl::Mutex mu_;  // held while it stores, so that the newest state is stored last
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_VERSIONS_H_
