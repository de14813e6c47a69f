#ifndef DAYBOOK_CAPTURE_INTERNAL_LIVE_INPUTS_H_
#define DAYBOOK_CAPTURE_INTERNAL_LIVE_INPUTS_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/capture/internal/avro_records.h"
#include "daybook/capture/internal/connector_guard.h"
#include "daybook/capture/internal/instance_gateway.h"
#include "daybook/capture/internal/live_gateway.h"
#include "daybook/capture/internal/output_records.h"
#include "daybook/capture/internal/topic_publisher.h"
#include "daybook/cdc/internal/gateway.h"
#include "daybook/store/key_value.h"
#include "daybook/store/rocks/internal/rocks_checkpoint.h"

namespace daybook::capture::internal {

// One gateway per source, and what feeds them all: a consumer of the changes, and one of what gateways published, which
// nobody waits for and which therefore comes in larger pieces.
//
// Thread safety: one thread drives it; what is const is for any thread.
class LiveInputs {
 public:
  // `publisher`: nullptr if options.sink takes the commands. Both outlive it.
  static absl::StatusOr<std::unique_ptr<LiveInputs>> Open(bus::Bus& bus, const LiveGatewayOptions& options,
                                                          TopicPublisher* publisher);

  // Finds where to go on and starts to read there. kUnavailable: again later.
  absl::Status Assign(absl::Duration timeout);

  // Waits for records, at most `timeout`, and applies them. `make_room` is called as long as an outbox is full. Then,
  // if a full snapshot was read to its end, looks at some rows for such as it lacks.
  absl::Status PollAndApply(absl::Duration timeout, absl::FunctionRef<absl::Status()> make_room);

  // Keeps the values that a connector may have changed out of the commands. A mirror holds back the rows of that
  // source. Another gateway pauses, and holds them back if the setting is undone. Takes one report per source, or none.
  absl::Status NoteConnectors(const std::vector<ConnectorReport>& reports);

  absl::Status Tick();
  // Ticks until the outboxes are empty, for at most `timeout` each.
  absl::Status WaitForAnswers(absl::Duration timeout);
  void SetRole(cdc::Role role);
  absl::Status Resend();

  // Remembers where all topics end. `timeout` is for each request, and after the first, none begins later than `until`
  // on the monotonic clock. kUnavailable: not all are known yet; the next call continues, unless ForgetEnds came first.
  absl::Status FindEnds(absl::Duration timeout, absl::Duration until);
  void ForgetEnds();
  // Whether everything up to there was applied.
  bool AtEnds() const;

  // Commands and letters that were not acknowledged.
  std::uint64_t outbox() const;
  std::vector<LiveGatewayStatus::Instance> Instances() const;

  // Of both consumers, as bus/internal/consumer.h.
  absl::Status health() const;
  bool CaughtUp() const;
  std::vector<store::OpenStore> stores() const;
  std::vector<bus::PartitionProgress> Progress() const;

 private:
  // A source with its gateway, and what of a batch is for it.
  struct Lane {
    Source source;
    std::unique_ptr<store::KeyValue> rows;
    std::unique_ptr<InstanceGateway> gateway;
    std::vector<cdc::Record> records;
    std::vector<ReadBack> read_back;
    std::uint64_t dead_letters_logged = 0;
    std::optional<ConnectorGuard> guard;          // a mirror has none
    std::optional<absl::Duration> distrusted_at;  // when its connector was last known to change values
    std::map<std::pair<std::string, std::int32_t>, cdc::InputPosition> places;

    cdc::Gateway& engine() { return gateway->engine(); }
  };
  struct Route {
    enum class Kind { kChanges, kCommands, kDeadLetters };
    Kind kind = Kind::kChanges;
    Lane* lane = nullptr;  // nullptr: of all lanes
  };

  explicit LiveInputs(const LiveGatewayOptions& options) : options_(options) {}
  const Database& database() const { return *options_.database; }
  absl::Status OpenLane(const Source& source, TopicPublisher* publisher);
  void AddRoutes(TopicPublisher* publisher);
  std::vector<bus::Start> Starts();
  absl::Status AssignTopics(bus::Consumer& consumer, bool changes, const std::vector<bus::Start>& starts,
                            absl::Duration timeout);
  // Puts what it gives with its lanes, which refer to it from then on.
  absl::StatusOr<bus::RecordBatch> Poll(bus::Consumer& consumer, absl::Duration timeout);
  // Like Poll, but holds a batch back until its Avro schemas are known, and returns empty ones meanwhile.
  absl::StatusOr<bus::RecordBatch> PollChanges(absl::Duration timeout);
  absl::Status CheckHistory(const std::vector<bus::Start>& starts, absl::Duration timeout);
  // `original` is the record as its topic has it, before any conversion.
  absl::Status Sort(const bus::Record& record, const bus::Record& original);
  absl::Status SortReadBack(const bus::Record& record, const Route& route);
  absl::Status Apply(Lane& lane, absl::FunctionRef<absl::Status()> make_room);
  void GuardMirror(Lane& lane, const ConnectorReport& report);
  absl::Status HoldBackSuspects(Lane& lane);
  absl::Status pause() const;
  void NoteWhetherBehind();
  void LogDeadLetters(Lane& lane) const;
  bool WasReadToEnds(const Lane& lane, absl::Duration since) const;
  absl::Status CheckSnapshot(Lane& lane);

  const LiveGatewayOptions& options_;
  std::vector<std::unique_ptr<Lane>> lanes_;
  StringMap<Route> routes_;
  std::unique_ptr<bus::Consumer> changes_;
  std::unique_ptr<bus::Consumer> output_;  // nullptr: it is not read back
  std::unique_ptr<AvroRecords> avro_;      // nullptr: there is no schema registry
  bus::RecordBatch held_;                  // waits for a schema, although the consumer counts it as read
  std::atomic<bool> has_converted_backlog_ = false;
  std::map<bus::TopicPartition, bus::Offset> ends_;
  std::set<std::string> counted_;                         // topics whose partitions were all assigned, since ForgetEnds
  std::map<bus::TopicPartition, absl::Duration> at_end_;  // when each was last read to its end; of changes

  mutable absl::Mutex mu_;
  absl::Status pause_ ABSL_GUARDED_BY(mu_);
  absl::Status suspicion_ ABSL_GUARDED_BY(mu_);  // a snapshot would be held back too
};

}  // namespace daybook::capture::internal

#endif  // DAYBOOK_CAPTURE_INTERNAL_LIVE_INPUTS_H_
