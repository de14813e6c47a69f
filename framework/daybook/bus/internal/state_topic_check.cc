#include "daybook/bus/internal/state_topic_check.h"

#include <optional>
#include <string_view>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/partition_reader.h"
#include "daybook/bus/internal/state_changes.h"

namespace daybook::bus::internal {
namespace {

using KeyHashes = absl::flat_hash_set<std::uint64_t>;

// Returns the number of records.
absl::StatusOr<std::int64_t> ReadStateKeys(Bus& bus, const StateTopicCheck& check, KeyHashes& keys) {
  const Start start{.partition = check.partition, .next = Offset(), .last = std::nullopt};
  DAYBOOK_ASSIGN_OR_RETURN(PartitionReader reader, PartitionReader::Open(bus, start, Isolation::kReadCommitted));
  for (std::int64_t count = 0;; ++count, reader.Pop()) {
    DAYBOOK_RETURN_IF_ERROR(check.may_continue());
    DAYBOOK_ASSIGN_OR_RETURN(const Record* const record, reader.Peek());
    if (record == nullptr) return count;
    keys.insert(Hash64(record->key.value_or("")));
  }
}

// Compaction removes tombstones, so the topic may lack an aggregate that is gone.
absl::Status CheckAggregateIsGone(const StreamId& stream, store::EventStore& log, const StateTopicCheck& check) {
  StateChanges changes(*check.route);
  bool exists = false;
  const auto cursor = log.ReadStream(stream, Revision(1), store::Direction::kForwards);
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, cursor->Next());
    if (!has_event || cursor->event().position > check.last) break;
    DAYBOOK_ASSIGN_OR_RETURN(const std::optional<StateChange> change, changes.Apply(cursor->event(), log));
    if (change) exists = changes.ValueOf(*change).data.has_value();
  }
  if (!exists) return absl::OkStatus();
  return WithReason(absl::DataLossError(absl::StrCat(
                        check.partition.ToString(), " lacks the state of ", stream.text(),
                        ": the topic was recreated while states were being published, or it is an incomplete copy. "
                        "Stop all instances, recreate the topic, and start them: they fill it again")),
                    "EVENTS_MISSING");
}

}  // namespace

absl::StatusOr<std::int64_t> CheckStateTopic(Bus& bus, store::EventStore& log, const StateTopicCheck& check) {
  Log(LogLevel::kInfo,
      "a state topic was copied or recreated. Publishing waits until it has been compared with the log",
      {{"partition", check.partition.ToString()}, {"events", static_cast<std::int64_t>(check.last.value())}});
  KeyHashes checked;
  DAYBOOK_ASSIGN_OR_RETURN(const std::int64_t records, ReadStateKeys(bus, check, checked));
  const std::string prefix = check.route->category + "/";
  const auto cursor = log.ReadAll(Position(1));
  while (true) {
    DAYBOOK_RETURN_IF_ERROR(check.may_continue());
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, cursor->Next());
    if (!has_event || cursor->event().position > check.last) return records;
    if (!cursor->event().stream.starts_with(prefix)) continue;
    const std::string_view key = cursor->event().stream.substr(prefix.size());
    if (!checked.insert(Hash64(key)).second) continue;
    DAYBOOK_RETURN_IF_ERROR(CheckAggregateIsGone(StreamId(check.route->category, key), log, check));
  }
}

}  // namespace daybook::bus::internal
