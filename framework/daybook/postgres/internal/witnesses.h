#ifndef DAYBOOK_POSTGRES_INTERNAL_WITNESSES_H_
#define DAYBOOK_POSTGRES_INTERNAL_WITNESSES_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/base/strings.h"
#include "daybook/postgres/internal/connection.h"
#include "daybook/store/event_store.h"

namespace daybook::postgres::internal {

// A hash of the statements that a projection has made of one event. Thread safety: a value type.
struct Witness {
  static std::uint64_t HashOf(std::span<const Statement> statements);

  LogPlace place;
  std::uint64_t hash = 0;
};

// Keeps witnesses of a sample of the events in daybook_folds, so that a new build can notice a changed On. The
// statements cannot be replayed instead, because they may change any table.
//
// Thread safety: one thread at a time; Read from any.
class Witnesses {
 public:
  explicit Witnesses(std::string_view schema);

  // Returns the statement that stores the event's witness, if it belongs to the sample.
  std::optional<Statement> Note(PartitionId partition, const store::EventView& event, std::span<const Statement> made);
  // Call it if those statements may not be committed.
  void Reset() { last_buckets_.clear(); }
  absl::StatusOr<std::vector<Witness>> Read(Connection& database) const;

 private:
  const std::string table_;
  std::vector<StringMap<std::uint64_t>> last_buckets_;  // by partition and event type
};

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_WITNESSES_H_
