#ifndef DAYBOOK_APP_INTERNAL_ERASED_DATA_H_
#define DAYBOOK_APP_INTERNAL_ERASED_DATA_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/core/stream_id.h"
#include "daybook/store/event_store.h"

namespace daybook::projection {
class ProjectionRunner;
}  // namespace daybook::projection

namespace daybook::app {
class Engine;
}  // namespace daybook::app

namespace daybook::app::internal {

// A place outside the data directory that holds copies of the service's data. `daybook erasures` lists it.
// The functions are called from any thread, until the host stops.
struct DataCopy {
  std::string place;  // "journal payee.journal"
  // Returns how long a record may remain after it was written: infinite if for ever, and nullopt if that is unknown. It
  // may ask a broker, and then blocks for a few seconds at most.
  std::function<std::optional<absl::Duration>()> lifetime;
  std::string remedy = {};  // tells an operator how to remove copies that do not expire
  // Set if the place is fed from the log. Returns whether it has all events up to this one. It does not block.
  std::function<bool(LogPlace)> has_passed = {};
  // Set for the backups. Writes the log's erasures to the register, which a checkpoint then copies.
  std::function<void()> update_register = {};
};

// The states and rows that are not served, because a restore has undone their erasure. Thread safety: const.
struct Withheld {
  using Names = std::set<std::string, std::less<>>;

  // Returns the keys of the withheld rows of a read model's version; null if it has none.
  const Names* RowsOf(std::string_view model) const {
    const auto found = rows.find(model);
    return found == rows.end() ? nullptr : &found->second;
  }

  Names streams;                                   // whose states cannot be loaded
  Names models;                                    // in which any row may be affected
  std::map<std::string, Names, std::less<>> rows;  // of the other read models that are affected
};

// Returns ERASURES_MISSING.
absl::Status ErasuresMissing();
// Returns ERASURES_MISSING if any row of the read model is withheld.
absl::Status CheckNotWithheld(const Engine& engine, const projection::ProjectionRunner& models, std::string_view model);

// What an engine must not serve. The erasure extension implements it. Thread safety: every method from any thread.
class ErasedData {
 public:
  virtual ~ErasedData() = default;

  // Returns a view of `log` whose cursors and snapshots have no erased values; null if nothing can be erased.
  virtual std::unique_ptr<store::EventStore> Filter(store::EventStore& log) = 0;
  // Returns whether such a view may differ from the log in this stream.
  virtual absl::StatusOr<bool> Filters(const StreamId& stream) = 0;
  virtual std::shared_ptr<const Withheld> withheld() const { return nullptr; }
  // Returns whether the stream has a generated id, and a restore has lost its erasure. It does not block.
  virtual bool IsErasedId(const StreamId& /*stream*/) const { return false; }
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_ERASED_DATA_H_
