#include "daybook/bus/internal/state_topic_check.h"

#include <limits>
#include <optional>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/partition_reader.h"
#include "daybook/bus/internal/state_changes.h"
#include "daybook/cloudevents/internal/binary_mode.h"

namespace daybook::bus::internal {
namespace {

using KeyPositions = absl::flat_hash_map<std::uint64_t, Position>;  // by the hash of the key

constexpr Position kKeyIsChecked(std::numeric_limits<std::uint64_t>::max());

// Returns the number of records.
absl::StatusOr<std::int64_t> ReadStateKeys(Bus& bus, const StateTopicCheck& check, KeyPositions& published) {
  const Start start{.partition = check.partition, .next = Offset(), .last = std::nullopt};
  DAYBOOK_ASSIGN_OR_RETURN(PartitionReader reader, PartitionReader::Open(bus, start, Isolation::kReadCommitted));
  for (std::int64_t count = 0;; ++count, reader.Pop()) {
    DAYBOOK_RETURN_IF_ERROR(check.may_continue());
    DAYBOOK_ASSIGN_OR_RETURN(const Record* const record, reader.Peek());
    if (record == nullptr) return count;
    const absl::StatusOr<cloudevents::Context> context = cloudevents::DecodeBinary(record->headers);
    if (context.ok()) published[Hash64(record->key.value_or(""))] = context->sequence;
  }
}

// `published` is the position of the aggregate's state on the topic, or 0.
absl::Status CheckAggregate(const StreamId& stream, Position published, store::EventStore& log,
                            const StateTopicCheck& check) {
  StateChanges changes(*check.route);
  bool is_current = true;
  const auto cursor = log.ReadStream(stream, Revision(1), store::Direction::kForwards);
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, cursor->Next());
    if (!has_event) break;
    DAYBOOK_ASSIGN_OR_RETURN(const std::optional<StateChange> change, changes.Apply(cursor->event(), log));
    if (!change || cursor->event().position <= published) continue;
    if (cursor->event().position > check.last) return absl::OkStatus();      // the publisher will send this state
    is_current = published == Position() && !changes.ValueOf(*change).data;  // compaction removes tombstones
  }
  if (is_current) return absl::OkStatus();
  return WithReason(absl::DataLossError(absl::StrCat(
                        check.partition.ToString(), " lacks the latest state of ", stream.text(),
                        ": the topic was recreated while states were being published, or it is an incomplete copy. "
                        "Stop all instances, delete the topic, and start them: they fill it again. See "
                        "docs/operate/kafka.md#copy-a-topic")),
                    "EVENTS_MISSING");
}

}  // namespace

absl::StatusOr<std::int64_t> CheckStateTopic(Bus& bus, store::EventStore& log, const StateTopicCheck& check) {
  Log(LogLevel::kInfo,
      "a state topic was copied or recreated. Publishing waits until it has been compared with the log",
      {{"partition", check.partition.ToString()}, {"events", static_cast<std::int64_t>(check.last.value())}});
  KeyPositions published;
  DAYBOOK_ASSIGN_OR_RETURN(const std::int64_t records, ReadStateKeys(bus, check, published));
  const std::string prefix = check.route->category + "/";
  const auto cursor = log.ReadAll(Position(1));
  while (true) {
    DAYBOOK_RETURN_IF_ERROR(check.may_continue());
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, cursor->Next());
    if (!has_event || cursor->event().position > check.last) return records;
    if (!cursor->event().stream.starts_with(prefix)) continue;
    const std::string_view key = cursor->event().stream.substr(prefix.size());
    Position& of_key = published[Hash64(key)];
    if (cursor->event().position <= of_key) continue;
    DAYBOOK_RETURN_IF_ERROR(CheckAggregate(StreamId(check.route->category, key), of_key, log, check));
    of_key = kKeyIsChecked;
  }
}

}  // namespace daybook::bus::internal
