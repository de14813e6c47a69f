#include "daybook/capture/internal/live_inputs.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/config.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/bus/internal/read_mark.h"
#include "daybook/store/rocks/rocks_key_value.h"

namespace daybook::capture::internal {

namespace {

constexpr std::string_view kPrefixKey = "prefix";
constexpr absl::Duration kBehindAfter = absl::Seconds(1);
// What was sent before a snapshot's last record may come to be seen in another partition that much later.
constexpr absl::Duration kSnapshotSettles = absl::Seconds(2);
// A connector's task can keep its old settings for this long: Kafka Connect gives it five seconds to stop.
constexpr absl::Duration kCorrectionSettles = absl::Seconds(10);
// The broker answers for what is read back when there is so much of it, or after so long: nothing waits for it, and
// whoever waits for the commands themselves has the processors first.
constexpr std::size_t kOutputFetchBytes = 64 * 1024;
constexpr absl::Duration kOutputFetchWait = absl::Milliseconds(100);

// The rows of a directory belong to one source: another one's changes over them would be nonsense.
absl::Status CheckSource(const Database& database, store::KeyValue& rows, const Source& source) {
  DAYBOOK_ASSIGN_OR_RETURN(const store::TableId table, rows.OpenTable(database.name + ".source"));
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> stored, rows.Get(table, kPrefixKey));
  if (!stored) {
    store::WriteBatch batch;
    batch.Put(table, kPrefixKey, source.prefix);
    return rows.Write(batch, store::Durability::kSynced);
  }
  if (*stored == source.prefix) return absl::OkStatus();
  return WithReason(
      absl::FailedPreconditionError(absl::StrCat(
          "the stored rows of ", database.Called(source.instance), " came from the topics ", *stored,
          ".*, but the settings name ", source.prefix, ".*: correct --", SettingName("sources"),
          ". To start again from these topics, move the folder gateway-", source.instance, " aside and keep it")),
      "SOURCE_CHANGED");
}

constexpr std::string_view kAdviceForChanges =
    "Changes may be missing. Let the connector take a snapshot of the table, then start the gateway once with "
    "--forget_positions=TOPIC. It reads the topic from its first record. Rows that have not changed cause no command";
constexpr std::string_view kAdviceForOutput =
    "The gateways read back their own output from it. Once the topic exists, start every gateway once with "
    "--forget_positions=TOPIC. If commands were deleted before they were executed, see "
    "docs/operate/kafka.md";

// Adds `advice` to a consumer's error if it cannot continue from its position.
absl::Status AdviseOnLostPosition(const absl::Status& status, std::string_view advice) {
  const std::string reason = ReasonOf(status);
  if (reason != "OFFSET_OUT_OF_RANGE" && reason != "TOPIC_RECREATED" && reason != "PARTITION_GONE") return status;
  return daybook::internal::WithAdvice(status, advice);
}

}  // namespace

absl::StatusOr<std::unique_ptr<LiveInputs>> LiveInputs::Open(bus::Bus& bus, const LiveGatewayOptions& options,
                                                             TopicPublisher* publisher) {
  if (options.sources.empty()) return absl::InvalidArgumentError("a live gateway needs a source to read from");
  std::unique_ptr<LiveInputs> inputs(new LiveInputs(options));
  if (!options.schema_registry.url.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(auto registry, SchemaRegistry::Open(options.schema_registry));
    inputs->avro_ = std::make_unique<AvroRecords>(std::move(registry), options);
  }
  for (const Source& source : options.sources) DAYBOOK_RETURN_IF_ERROR(inputs->OpenLane(source, publisher));
  inputs->AddRoutes(publisher);
  // Its output counts as soon as it is there (docs/internals/design/capture.md); a connector's changes are facts of the
  // source either way.
  DAYBOOK_ASSIGN_OR_RETURN(inputs->changes_, bus.NewConsumer({.name = "gateway",
                                                              .isolation = bus::Isolation::kReadUncommitted,
                                                              .on_refusal = bus::OnRefusal::kRetry}));
  if (publisher == nullptr) return inputs;
  DAYBOOK_ASSIGN_OR_RETURN(inputs->output_, bus.NewConsumer({.name = "gateway-output",
                                                             .isolation = bus::Isolation::kReadUncommitted,
                                                             .fetch_wait_max = kOutputFetchWait,
                                                             .fetch_bytes_min = kOutputFetchBytes,
                                                             .on_refusal = bus::OnRefusal::kRetry}));
  return inputs;
}

absl::Status LiveInputs::OpenLane(const Source& source, TopicPublisher* publisher) {
  auto lane = std::make_unique<Lane>();
  lane->source = source;
  if (options_.open_rows) {
    DAYBOOK_ASSIGN_OR_RETURN(lane->rows, options_.open_rows(source.instance));
  } else {
    store::RocksKeyValueOptions rows;
    rows.path = absl::StrCat(options_.data_dir, "/gateway-", source.instance);
    DAYBOOK_ASSIGN_OR_RETURN(lane->rows, store::OpenRocksKeyValue(rows));
  }
  DAYBOOK_RETURN_IF_ERROR(CheckSource(database(), *lane->rows, source));
  if (!database().is_mirror) {
    DAYBOOK_ASSIGN_OR_RETURN(const store::TableId table, lane->rows->OpenTable(database().name + ".source"));
    DAYBOOK_ASSIGN_OR_RETURN(lane->guard, ConnectorGuard::Open(*lane->rows, table));
  }
  InstanceGatewayOptions gateway;
  gateway.database = options_.database;
  gateway.data_dir = options_.data_dir;
  gateway.instance = source.instance;
  gateway.clock = options_.clock;
  gateway.replay_topic = ReplayTopic(source);
  gateway.checks_connector_version = true;
  gateway.accept_connector_settings = options_.accept_connector_settings;
  cdc::CommandSink* sink = options_.sink;
  if (publisher != nullptr) {
    gateway.role = cdc::Role::kStandby;
    gateway.dead_letters = cdc::GatewayOptions::DeadLetters::kSink;
    sink = &publisher->SinkFor(source.instance);
  } else if (options_.check_sink) {
    gateway.role = cdc::Role::kStandby;
    gateway.sink_may_be_ahead = true;
  }
  DAYBOOK_ASSIGN_OR_RETURN(lane->gateway, InstanceGateway::Open(gateway, lane->rows.get(), sink));
  if (publisher != nullptr) publisher->SinkFor(source.instance).set_writer(lane->engine().writer());
  if (gateway.sink_may_be_ahead) DAYBOOK_RETURN_IF_ERROR(options_.check_sink(*lane->rows, lane->engine()));
  DAYBOOK_ASSIGN_OR_RETURN(const std::size_t forgotten, lane->engine().ForgetPositions(options_.forget_positions));
  if (forgotten > 0) {
    Log(LogLevel::kWarning, "stored positions were reset because of --forget_positions",
        {{database().name, source.instance}, {"partitions", static_cast<std::int64_t>(forgotten)}});
  }
  if (lane->engine().Positions().empty()) {
    Log(LogLevel::kWarning, "the data directory holds nothing of this source: it is read from the beginning",
        {{database().name, source.instance}, {"data_dir", options_.data_dir}});
  }
  lanes_.push_back(std::move(lane));
  return absl::OkStatus();
}

std::vector<store::OpenStore> LiveInputs::stores() const {
  std::vector<store::OpenStore> all;
  for (const std::unique_ptr<Lane>& lane : lanes_) {
    all.push_back({.folder = absl::StrCat("gateway-", lane->source.instance), .rows = lane->rows.get()});
  }
  return all;
}

void LiveInputs::AddRoutes(TopicPublisher* publisher) {
  const auto add = [this](std::string topic, Route route) { routes_.emplace(std::move(topic), route); };
  for (const std::unique_ptr<Lane>& lane : lanes_) {
    for (const std::string& topic : CapturedTopics(database(), lane->source)) {
      add(topic, {Route::Kind::kChanges, lane.get()});
      if (publisher != nullptr) add(bus::DeadLetterTopic(topic), {Route::Kind::kDeadLetters, lane.get()});
    }
    add(ReplayTopic(lane->source), {Route::Kind::kChanges, lane.get()});
  }
  if (publisher == nullptr) return;
  for (const auto& [category, topic] : database().command_topics) add(topic, {Route::Kind::kCommands, nullptr});
}

// Of a topic that several lanes read, from where the one that is furthest behind goes on.
std::vector<bus::Start> LiveInputs::Starts() {
  std::map<std::pair<std::string, std::int32_t>, std::pair<std::size_t, cdc::InputPosition>> places;
  for (const std::unique_ptr<Lane>& lane : lanes_) {
    for (const cdc::InputPosition& position : lane->engine().Positions()) {
      if (!routes_.contains(position.topic)) continue;
      auto& [lanes, place] = places[{position.topic, position.partition}];
      if (lanes == 0 || position.offset < place.offset) place = position;
      ++lanes;
    }
  }
  std::vector<bus::Start> starts;
  for (const auto& [where, known] : places) {
    const auto& [lanes, place] = known;
    const Route& route = routes_.find(where.first)->second;
    if (route.lane == nullptr && lanes < lanes_.size()) continue;  // one has not read anything of it
    bus::Start start{{where.first, bus::BusPartition(where.second)}, bus::Offset(place.offset + 1), std::nullopt};
    if (place.timestamp_ms != 0) {
      const bool is_comparable = avro_ == nullptr || !place.digest_may_be_converted;
      start.last = {bus::Offset(place.offset), Timestamp::FromMillis(place.timestamp_ms),
                    is_comparable ? place.digest : 0};
    }
    starts.push_back(std::move(start));
  }
  return starts;
}

absl::Status LiveInputs::CheckHistory(const std::vector<bus::Start>& starts, absl::Duration timeout) {
  if (options_.missing_history == LiveGatewayOptions::MissingHistory::kAccept) return absl::OkStatus();
  std::set<bus::TopicPartition> known;
  for (const bus::Start& start : starts) known.insert(start.partition);
  for (const std::unique_ptr<Lane>& lane : lanes_) {
    for (const std::string& topic : CapturedTopics(database(), lane->source)) {
      const bool forgotten = std::find(options_.forget_positions.begin(), options_.forget_positions.end(), topic) !=
                             options_.forget_positions.end();
      if (forgotten) continue;
      const absl::StatusOr<std::int32_t> count = changes_->PartitionCount(topic, timeout);
      if (absl::IsNotFound(count.status())) continue;
      DAYBOOK_RETURN_IF_ERROR(count.status());
      for (std::int32_t partition = 0; partition < *count; ++partition) {
        const bus::TopicPartition where{topic, bus::BusPartition(partition)};
        if (known.contains(where)) continue;
        const absl::StatusOr<bus::OffsetRange> range = changes_->Offsets(where, timeout);
        if (absl::IsNotFound(range.status())) return absl::UnavailableError(range.status().message());  // being made
        DAYBOOK_RETURN_IF_ERROR(range.status());
        if (range->begin == bus::Offset()) continue;
        return WithReason(
            absl::FailedPreconditionError(absl::StrCat(
                where.ToString(), " is read for the first time and begins at offset ", range->begin.value(),
                ": older changes were deleted. Let the connector take a snapshot of the table, then start the gateway "
                "with --missing_history=accept")),
            "HISTORY_MISSING");
      }
    }
  }
  return absl::OkStatus();
}

absl::Status LiveInputs::AssignTopics(bus::Consumer& consumer, bool changes, const std::vector<bus::Start>& all,
                                      absl::Duration timeout) {
  const auto is_its = [&](const Route& route) { return (route.kind == Route::Kind::kChanges) == changes; };
  std::vector<std::string> topics;
  for (const auto& [topic, route] : routes_) {
    if (is_its(route)) topics.push_back(topic);
  }
  std::vector<bus::Start> starts;
  for (const bus::Start& start : all) {
    if (is_its(routes_.find(start.partition.topic)->second)) starts.push_back(start);
  }
  return AdviseOnLostPosition(consumer.AssignTopics(std::move(topics), starts, timeout),
                              changes ? kAdviceForChanges : kAdviceForOutput);
}

absl::Status LiveInputs::Assign(absl::Duration timeout) {
  const std::vector<bus::Start> starts = Starts();
  DAYBOOK_RETURN_IF_ERROR(CheckHistory(starts, timeout));
  DAYBOOK_RETURN_IF_ERROR(AssignTopics(*changes_, /*changes=*/true, starts, timeout));
  return output_ == nullptr ? absl::OkStatus() : AssignTopics(*output_, /*changes=*/false, starts, timeout);
}

absl::Status LiveInputs::SortReadBack(const bus::Record& record, const Route& route) {
  std::optional<ReadBack> read;
  if (route.kind == Route::Kind::kCommands) {
    absl::StatusOr<std::optional<ReadBack>> command = ReadBackCommand(database(), record);
    if (!command.ok()) {
      Log(LogLevel::kWarning, "a command that was read back is malformed",
          {{"error", std::string(command.status().message())}});
    } else {
      read = *std::move(command);
    }
  } else {
    read = ReadBackDeadLetter(record);
  }
  for (const std::unique_ptr<Lane>& lane : lanes_) {
    if (route.lane != nullptr && route.lane != lane.get()) continue;
    const auto known = lane->engine().PositionIn(record.topic, record.partition.value());
    if (known && record.offset.value() <= known->offset) continue;
    lane->places[{std::string(record.topic), record.partition.value()}] = {
        std::string(record.topic), record.partition.value(), record.offset.value(), record.timestamp.millis(),
        bus::internal::MarkOf(record).digest};
    if (read && (route.lane != nullptr || read->instance == lane->source.instance)) lane->read_back.push_back(*read);
  }
  return absl::OkStatus();
}

absl::Status LiveInputs::Sort(const bus::Record& record, const bus::Record& original) {
  const auto found = routes_.find(record.topic);
  if (found == routes_.end()) {
    return absl::InternalError(absl::StrCat("a record from an unexpected topic: ", ToAbsl(record.topic)));
  }
  if (found->second.kind != Route::Kind::kChanges) return SortReadBack(record, found->second);
  cdc::Record& change = found->second.lane->records.emplace_back();
  change.topic = record.topic;
  change.partition = record.partition.value();
  change.offset = record.offset.value();
  change.timestamp_ms = record.timestamp.millis();
  change.digest = bus::internal::MarkOf(original).digest;
  change.key = record.key;
  change.value = record.value;
  change.headers.reserve(record.headers.size());
  for (const bus::Header& header : record.headers) change.headers.push_back({header.name, header.value.value_or("")});
  return absl::OkStatus();
}

absl::Status LiveInputs::Apply(Lane& lane, absl::FunctionRef<absl::Status()> make_room) {
  const std::string name = database().Called(lane.source.instance);
  if (!lane.places.empty()) {
    std::vector<cdc::Published> published;
    for (const ReadBack& one : lane.read_back) published.push_back(one.View());
    std::vector<cdc::InputPosition> places;
    for (auto& [where, place] : lane.places) places.push_back(std::move(place));
    const absl::Status observed = lane.engine().Observe(published, places);
    lane.read_back.clear();
    lane.places.clear();
    DAYBOOK_RETURN_IF_ERROR(Annotate(observed, name));
  }
  if (lane.records.empty()) return absl::OkStatus();
  absl::Status status = Annotate(lane.engine().Ingest(lane.records), name);
  // Of an engine that works this means a full outbox. One that has failed, on a full disk too, repeats its error at
  // every call: make_room, which ticks it, ends the loop then.
  while (absl::IsResourceExhausted(status)) {
    if (status = make_room(); !status.ok()) break;
    status = Annotate(lane.engine().Ingest(lane.records), name);
  }
  lane.records.clear();
  return status;
}

// Under a steady stream there is always something unread, but no partition is long without having been at its end.
void LiveInputs::NoteWhetherBehind() {
  const absl::Duration now = options_.clock->Monotonic();
  // The last known end of a refused topic is stale: the rest of a transaction or a snapshot may wait behind it.
  // It may also be in a held batch.
  const bool is_blocked = absl::IsPermissionDenied(changes_->health()) || !held_.empty() || !pause().ok();
  bool behind = is_blocked;
  for (const bus::PartitionProgress& progress : changes_->Progress()) {
    const auto at_end = at_end_.try_emplace(progress.partition, -absl::InfiniteDuration()).first;
    if (!is_blocked && progress.end && progress.next >= *progress.end) at_end->second = now;
    behind |= now - at_end->second > kBehindAfter;
  }
  if (!behind) return;
  for (const std::unique_ptr<Lane>& lane : lanes_) lane->engine().NoteBehind();
}

bool LiveInputs::WasReadToEnds(const Lane& lane, absl::Duration since) const {
  bool any = false;
  for (const auto& [partition, at_end] : at_end_) {
    const auto route = routes_.find(partition.topic);
    if (route == routes_.end() || route->second.lane != &lane) continue;
    if (at_end < since) return false;
    any = true;
  }
  return any;
}

absl::Status LiveInputs::CheckSnapshot(Lane& lane) {
  const std::optional<absl::Duration> ended = lane.engine().SnapshotEndedAt();
  if (!ended || !WasReadToEnds(lane, *ended + kSnapshotSettles)) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const bool done, lane.engine().CheckSnapshot(kSnapshotRowsPerStep));
  if (done) LogSnapshotCheck(database(), lane.source.instance, lane.engine().snapshot_check());
  return absl::OkStatus();
}

absl::StatusOr<bus::RecordBatch> LiveInputs::Poll(bus::Consumer& consumer, absl::Duration timeout) {
  absl::StatusOr<bus::RecordBatch> batch = consumer.Poll({.timeout = timeout});
  if (!batch.ok()) {
    return AdviseOnLostPosition(batch.status(), &consumer == output_.get() ? kAdviceForOutput : kAdviceForChanges);
  }
  for (const bus::Record& record : batch->records()) DAYBOOK_RETURN_IF_ERROR(Sort(record, record));
  return batch;
}

absl::StatusOr<bus::RecordBatch> LiveInputs::PollChanges(absl::Duration timeout) {
  if (!pause().ok()) {
    daybook::internal::Sleep(timeout);
    return bus::RecordBatch();
  }
  if (avro_ == nullptr) return Poll(*changes_, timeout);
  if (held_.empty()) {
    absl::StatusOr<bus::RecordBatch> polled = changes_->Poll({.timeout = timeout});
    if (!polled.ok()) return AdviseOnLostPosition(polled.status(), kAdviceForChanges);
    held_ = *std::move(polled);
  }
  if (!avro_->FetchSchemas(held_, timeout)) return bus::RecordBatch();
  const std::vector<bus::Record> originals(held_.records().begin(), held_.records().end());
  bus::RecordBatch batch = avro_->Convert(std::exchange(held_, {}));  // it keeps the originals' bytes alive
  has_converted_backlog_ = changes_->CaughtUp();
  for (std::size_t i = 0; i < originals.size(); ++i) DAYBOOK_RETURN_IF_ERROR(Sort(batch.records()[i], originals[i]));
  return batch;
}

absl::Status LiveInputs::PollAndApply(absl::Duration timeout, absl::FunctionRef<absl::Status()> make_room) {
  bus::RecordBatch output;
  if (output_ != nullptr) {
    DAYBOOK_ASSIGN_OR_RETURN(output, Poll(*output_, absl::ZeroDuration()));
  }
  // A long history of output is read without a pause.
  const absl::Duration wait = output.empty() ? timeout : absl::ZeroDuration();
  DAYBOOK_ASSIGN_OR_RETURN(const bus::RecordBatch changes, PollChanges(wait));
  NoteWhetherBehind();
  for (const std::unique_ptr<Lane>& lane : lanes_) {
    DAYBOOK_RETURN_IF_ERROR(Apply(*lane, make_room));
  }
  // Not before all of this batch is applied: what at_end_ says is of the whole of it.
  for (const std::unique_ptr<Lane>& lane : lanes_) {
    DAYBOOK_RETURN_IF_ERROR(Annotate(CheckSnapshot(*lane), database().Called(lane->source.instance)));
  }
  return absl::OkStatus();
}

void LiveInputs::GuardMirror(Lane& lane, const ConnectorReport& report) {
  if (!report.corrupting_setting.empty()) {
    lane.distrusted_at = options_.clock->Monotonic();
    lane.engine().DistrustValues("the connector had a wrong " + report.corrupting_setting);
  } else if (lane.distrusted_at && report.is_reachable && WasReadToEnds(lane, *lane.distrusted_at)) {
    lane.distrusted_at.reset();  // the records from before the correction have been read
    lane.engine().DistrustValues("");
  }
}

absl::Status LiveInputs::HoldBackSuspects(Lane& lane) {
  const std::string settings = lane.guard->suspect();
  lane.engine().DistrustValues(settings.empty() ? "" : "the connector had a wrong " + settings);
  if (settings.empty() || !lane.guard->pause().empty()) {
    lane.distrusted_at.reset();
    return absl::OkStatus();
  }
  if (!lane.distrusted_at) lane.distrusted_at = options_.clock->Monotonic();
  if (!WasReadToEnds(lane, *lane.distrusted_at + kCorrectionSettles)) return absl::OkStatus();
  Log(LogLevel::kWarning,
      "capture has caught up after a wrong connector setting. The aggregates that changed meanwhile stay parked, so "
      "take a snapshot now",
      {{database().name, lane.source.instance}, {"settings", settings}});
  lane.engine().DistrustValues("");
  return lane.guard->EndSuspicion();
}

absl::Status LiveInputs::NoteConnectors(const std::vector<ConnectorReport>& reports) {
  absl::Status paused;
  absl::Status suspicion;
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    Lane& lane = *lanes_[i];
    if (!lane.guard) {
      if (!reports.empty()) GuardMirror(lane, reports[i]);
      continue;
    }
    if (!reports.empty()) DAYBOOK_RETURN_IF_ERROR(lane.guard->Note(reports[i], options_.accept_connector_settings));
    DAYBOOK_RETURN_IF_ERROR(HoldBackSuspects(lane));
    if (lane.guard->suspect().empty() && lane.guard->pause().empty()) continue;
    const std::string connector = "the connector of " + database().Called(lane.source.instance);
    if (!lane.guard->suspect().empty()) {
      suspicion = absl::UnavailableError(connector + " was corrected, and its earlier records are being held back");
    }
    if (lane.guard->pause().empty()) continue;
    paused.Update(
        absl::UnavailableError(absl::StrCat("capture is paused, because ", connector, " ", lane.guard->pause())));
  }
  const absl::MutexLock lock(&mu_);
  suspicion_ = suspicion;
  if (std::exchange(pause_, paused) != paused && !paused.ok()) {
    Log(LogLevel::kWarning, "a connector has not passed its check", {{"error", std::string(paused.message())}});
  }
  return absl::OkStatus();
}

absl::Status LiveInputs::pause() const {
  const absl::MutexLock lock(&mu_);
  return pause_;
}

absl::Status LiveInputs::Tick() {
  for (const std::unique_ptr<Lane>& lane : lanes_) {
    DAYBOOK_RETURN_IF_ERROR(Annotate(lane->gateway->Tick(), database().Called(lane->source.instance)));
    LogDeadLetters(*lane);
  }
  return absl::OkStatus();
}

// Only the one that publishes: a standby sets the same records aside.
void LiveInputs::LogDeadLetters(Lane& lane) const {
  if (lane.engine().role() != cdc::Role::kActive) return;
  const std::uint64_t now = lane.gateway->counters().dead_letters;
  const std::uint64_t before = std::exchange(lane.dead_letters_logged, now);
  if (now == before) return;
  const std::string directory = absl::StrCat(options_.data_dir, "/dead-letters");
  Log(LogLevel::kWarning, "records or commands were dead-lettered",
      {{database().name, lane.source.instance},
       {"count", static_cast<std::int64_t>(now - before)},
       {"look_at",
        output_ == nullptr ? directory : absl::StrCat("topics ", lane.source.prefix, ".*.dlq, and ", directory)}});
}

absl::Status LiveInputs::WaitForAnswers(absl::Duration timeout) {
  for (const std::unique_ptr<Lane>& lane : lanes_) {
    const absl::Status drained = lane->engine().Drain(timeout);
    if (!drained.ok() && !absl::IsDeadlineExceeded(drained)) return drained;
  }
  return absl::OkStatus();
}

void LiveInputs::SetRole(cdc::Role role) {
  for (const std::unique_ptr<Lane>& lane : lanes_) lane->engine().SetRole(role);
}

absl::Status LiveInputs::Resend() {
  for (const std::unique_ptr<Lane>& lane : lanes_) DAYBOOK_RETURN_IF_ERROR(lane->engine().Resend());
  return absl::OkStatus();
}

void LiveInputs::ForgetEnds() {
  ends_.clear();
  counted_.clear();
}

absl::Status LiveInputs::FindEnds(absl::Duration timeout, absl::Duration until) {
  int requests = 0;
  const auto check_time = [&] {
    const bool has_time = requests++ == 0 || options_.clock->Monotonic() < until;
    return has_time ? absl::OkStatus() : absl::UnavailableError("the ends of the topics are not all known yet");
  };
  const std::vector<bus::PartitionProgress> all = Progress();
  std::map<std::string, std::int32_t> assigned;
  for (const bus::PartitionProgress& progress : all) ++assigned[progress.partition.topic];
  for (const auto& [topic, route] : routes_) {
    if (counted_.contains(topic)) continue;
    DAYBOOK_RETURN_IF_ERROR(check_time());
    const absl::StatusOr<std::int32_t> count = changes_->PartitionCount(topic, timeout);
    if (!absl::IsNotFound(count.status())) DAYBOOK_RETURN_IF_ERROR(count.status());
    // The one before may have read a partition that this process has not heard of yet.
    if (count.ok() && *count != assigned[topic]) {
      return absl::UnavailableError(absl::StrCat(topic, " was not read to its end yet"));
    }
    counted_.insert(topic);
  }
  for (const bus::PartitionProgress& progress : all) {
    if (ends_.contains(progress.partition)) continue;
    DAYBOOK_RETURN_IF_ERROR(check_time());
    const absl::StatusOr<bus::OffsetRange> range = changes_->Offsets(progress.partition, timeout);
    // Deleted under the reader, who finds out by itself, and says what to do.
    if (absl::IsNotFound(range.status())) return absl::UnavailableError(range.status().message());
    DAYBOOK_RETURN_IF_ERROR(range.status());
    ends_[progress.partition] = range->end;
  }
  return absl::OkStatus();
}

bool LiveInputs::AtEnds() const {
  if (!held_.empty()) return false;
  const std::vector<bus::PartitionProgress> all = Progress();
  return std::all_of(all.begin(), all.end(), [this](const bus::PartitionProgress& progress) {
    const auto end = ends_.find(progress.partition);
    return end == ends_.end() || progress.next >= end->second;
  });
}

absl::Status LiveInputs::health() const {
  {
    const absl::MutexLock lock(&mu_);
    DAYBOOK_RETURN_IF_ERROR(pause_);
    DAYBOOK_RETURN_IF_ERROR(suspicion_);
  }
  if (avro_ != nullptr) DAYBOOK_RETURN_IF_ERROR(avro_->health());
  DAYBOOK_RETURN_IF_ERROR(changes_->health());
  return output_ == nullptr ? absl::OkStatus() : output_->health();
}

bool LiveInputs::CaughtUp() const {
  if (!pause().ok() || (avro_ != nullptr && !has_converted_backlog_)) return false;
  return changes_->CaughtUp() && (output_ == nullptr || output_->CaughtUp());
}

std::vector<bus::PartitionProgress> LiveInputs::Progress() const {
  std::vector<bus::PartitionProgress> all = changes_->Progress();
  if (output_ == nullptr) return all;
  for (bus::PartitionProgress& progress : output_->Progress()) all.push_back(std::move(progress));
  std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.partition < b.partition; });
  return all;
}

std::uint64_t LiveInputs::outbox() const {
  std::uint64_t waiting = 0;
  for (const std::unique_ptr<Lane>& lane : lanes_) waiting += lane->gateway->counters().outbox;
  return waiting;
}

std::vector<LiveGatewayStatus::Instance> LiveInputs::Instances() const {
  std::vector<LiveGatewayStatus::Instance> all;
  for (const std::unique_ptr<Lane>& lane : lanes_) {
    all.push_back({lane->source, lane->gateway->counters(), lane->gateway->engine().snapshot_check()});
    all.back().incomplete_transactions = lane->gateway->engine().incomplete_transactions();
  }
  return all;
}

}  // namespace daybook::capture::internal
