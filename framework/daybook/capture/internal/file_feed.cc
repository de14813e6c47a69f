#include "daybook/capture/internal/file_feed.h"

#include <functional>
#include <map>
#include <optional>
#include <stop_token>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/capture/internal/dead_letter_files.h"
#include "daybook/capture/internal/executor_sink.h"
#include "daybook/capture/internal/instance_gateway.h"
#include "daybook/capture/internal/log_lineage.h"
#include "daybook/cdc/internal/record_file.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/store/rocks/rocks_key_value.h"

namespace daybook::capture {

namespace {

constexpr absl::Duration kTick = absl::Milliseconds(20);
constexpr absl::Duration kResendWait = absl::Seconds(10);
constexpr char kResentRecords[] = "records.replay";  // not a topic: it gives resent records offsets of their own

struct Correction {
  bus::RecordPlace place;
  bus::DeadLetterContent content;
};

std::int64_t Number(std::uint64_t value) { return static_cast<std::int64_t>(value); }

std::int64_t RecordsPerSecond(const cdc::GatewayCounters& counters, absl::Duration elapsed) {
  const double seconds = absl::ToDoubleSeconds(elapsed);
  return seconds > 0 ? static_cast<std::int64_t>(static_cast<double>(counters.records) / seconds) : 0;
}

void LogProgress(const IngestProgress& progress, absl::Duration elapsed) {
  const cdc::RecordFileProgress& file = progress.file;
  const double share =
      file.bytes_total == 0 ? 0 : 100.0 * static_cast<double>(file.bytes_read) / static_cast<double>(file.bytes_total);
  Log(LogLevel::kInfo, "reading recorded changes",
      {{"percent", static_cast<std::int64_t>(share)},
       {"records", Number(progress.gateway.records)},
       {"records_per_second", RecordsPerSecond(progress.gateway, elapsed)},
       {"commands", Number(progress.gateway.commands)},
       {"dead_letters", Number(progress.gateway.dead_letters)}});
}

void LogResult(const absl::Status& result, const cdc::GatewayCounters& counters, absl::Duration elapsed) {
  if (counters.dead_letters > 0) {
    Log(LogLevel::kWarning, "records were dead-lettered",
        {{"count", Number(counters.dead_letters)}, {"look_at", "dead-letters in the data directory"}});
  }
  Log(result.ok() ? LogLevel::kInfo : LogLevel::kError,
      result.ok() ? "recorded changes were read" : "reading recorded changes has stopped",
      {{"records", Number(counters.records)},
       {"applied", Number(counters.applied)},
       {"skipped", Number(counters.skipped_by_offset + counters.skipped_by_lsn)},
       {"transactions", Number(counters.transactions)},
       {"commands", Number(counters.commands)},
       {"suppressed", Number(counters.suppressed)},
       {"dead_letters", Number(counters.dead_letters)},
       {"parked", Number(counters.parked)},
       {"seconds", absl::ToDoubleSeconds(elapsed)},
       {"records_per_second", RecordsPerSecond(counters, elapsed)},
       {"status", result.ToString()}});
}

}  // namespace

struct FileFeed::Impl {
  Impl(const FileFeedOptions& o, app::Engine& e) : options(o), engine(e), sink(e.router(), o.database->actor()) {}

  void Run(const std::stop_token& stop) ABSL_LOCKS_EXCLUDED(mu);
  void Ingest() ABSL_LOCKS_EXCLUDED(mu);
  absl::Status Step() ABSL_LOCKS_EXCLUDED(gateway_mu);
  void NoteIfCorrection(const cdc::Record& record);
  absl::Status ApplyCorrections();
  absl::Status Resend(const bus::OutgoingRecord& letter) ABSL_LOCKS_EXCLUDED(mu, gateway_mu);
  absl::Status Apply(const bus::OutgoingRecord& letter) ABSL_LOCKS_EXCLUDED(gateway_mu);

  const FileFeedOptions options;
  app::Engine& engine;
  ExecutorSink sink;
  std::unique_ptr<store::KeyValue> rows;
  std::unique_ptr<InstanceGateway> gateway;
  absl::Mutex gateway_mu;  // once the file is ingested, operators use the gateway too
  DeadLetterFiles letters{
      options.data_dir,
      {{absl::StrCat(options.database->name, "-", options.instance), std::bind_front(&Impl::Resend, this)}}};

  // The thread's.
  std::map<std::string, std::string> letter_ids;  // of those that were pending at the start, by their record's place
  std::map<std::string, Correction> corrections;  // by the letter's id

  absl::Mutex mu;
  bool ingested ABSL_GUARDED_BY(mu) = false;
  absl::Status status ABSL_GUARDED_BY(mu);     // why the gateway has stopped
  LogPlaces visible_from ABSL_GUARDED_BY(mu);  // a read model that is past it shows all that was ingested

  std::jthread thread;  // last: it uses all of the above
};

void FileFeed::Impl::Ingest() {
  const absl::Duration begun = options.clock->Monotonic();
  absl::Duration reported = begun;
  const auto report = [&](const IngestProgress& progress) {
    const absl::Duration now = options.clock->Monotonic();
    if (now - reported < absl::Seconds(1)) return;
    reported = now;
    LogProgress(progress, now - begun);
  };
  const std::vector<bus::DeadLetterEntry> pending = letters.List().value_or(std::vector<bus::DeadLetterEntry>());
  for (const bus::DeadLetterEntry& letter : pending) letter_ids[letter.record] = letter.id;
  absl::Status result = options.records.empty() ? gateway->SendAll() : gateway->IngestFile(options.records, report);
  if (result.ok()) result = ApplyCorrections();
  LogResult(result, gateway->counters(), options.clock->Monotonic() - begun);
  absl::MutexLock lock(&mu);
  status = std::move(result);
  ingested = true;
  visible_from = engine.LogEnds();
}

void FileFeed::Impl::NoteIfCorrection(const cdc::Record& record) {
  if (letter_ids.empty()) return;
  const bus::RecordPlace place = {{std::string(record.topic), bus::BusPartition(record.partition)},
                                  bus::Offset(record.offset)};
  const auto id = letter_ids.find(place.ToString());
  if (id == letter_ids.end()) return;
  const absl::StatusOr<bus::DeadLetterContent> kept = letters.Read(id->second);
  if (!kept.ok() || (kept->key == record.key && kept->value == record.value)) return;
  Correction& correction = corrections[id->second] = {place, {}};
  correction.content.key = record.key;
  correction.content.value = record.value;
  for (const cdc::RecordHeader& header : record.headers) correction.content.headers.Add(header.name, header.value);
}

absl::Status FileFeed::Impl::ApplyCorrections() {
  for (auto& [id, correction] : corrections) {
    const bus::Record record = {.topic = correction.place.partition.topic,
                                .partition = correction.place.partition.partition,
                                .offset = correction.place.offset,
                                .key = correction.content.key,
                                .value = correction.content.value,
                                .headers = correction.content.headers.view()};
    bus::HeaderList headers;
    DAYBOOK_RETURN_IF_ERROR(Apply(bus::MakeDeadLetter(record, {}, "", headers)));
    const absl::Status ended = letters.Discard({id}).front();
    if (!absl::IsFailedPrecondition(ended)) DAYBOOK_RETURN_IF_ERROR(ended);  // an operator may have been faster
    Log(LogLevel::kInfo, "a corrected record replaces a dead letter", {{"id", id}});
  }
  corrections.clear();
  return absl::OkStatus();
}

absl::Status FileFeed::Impl::Resend(const bus::OutgoingRecord& letter) {
  {
    absl::MutexLock lock(&mu);
    if (!ingested) return absl::UnavailableError("the file is still being read. Try again when the service is ready");
    DAYBOOK_RETURN_IF_ERROR(Annotate(status, "the gateway has stopped"));
  }
  return Apply(letter);
}

// A record that fails again becomes a new letter.
absl::Status FileFeed::Impl::Apply(const bus::OutgoingRecord& letter) {
  absl::MutexLock lock(&gateway_mu);
  cdc::Gateway& target = gateway->engine();
  const std::optional<cdc::InputPosition> last = target.PositionIn(kResentRecords, 0);
  cdc::Record record = {
      .topic = kResentRecords, .offset = last ? last->offset + 1 : 0, .key = letter.key, .value = letter.value};
  for (const bus::Header& header : letter.headers) record.headers.push_back({header.name, header.value.value_or("")});
  DAYBOOK_RETURN_IF_ERROR(target.Ingest({&record, 1}));
  DAYBOOK_RETURN_IF_ERROR(target.Flush());
  const absl::Status drained = target.Drain(kResendWait);
  return absl::IsDeadlineExceeded(drained) ? absl::OkStatus() : drained;  // its commands are stored, and follow
}

// Publishes what is due. All that there is was read, so that what the newest snapshot lacks can be looked for too.
absl::Status FileFeed::Impl::Step() {
  absl::MutexLock lock(&gateway_mu);
  DAYBOOK_RETURN_IF_ERROR(gateway->Tick());
  if (!gateway->engine().SnapshotEndedAt()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const bool done, gateway->engine().CheckSnapshot(kSnapshotRowsPerStep));
  if (done) LogSnapshotCheck(*options.database, options.instance, gateway->engine().snapshot_check());
  return absl::OkStatus();
}

void FileFeed::Impl::Run(const std::stop_token& stop) {
  if (options.records.empty() && !gateway->counters().resending) {
    absl::MutexLock lock(&mu);
    ingested = true;
  } else {
    Ingest();
  }
  while (!daybook::internal::WaitForStop(stop, kTick)) {
    if (absl::MutexLock lock(&mu); !status.ok()) return;
    if (absl::Status ticked = Step(); !ticked.ok()) {
      Log(LogLevel::kError, "the gateway has stopped", {{"error", ticked.ToString()}});
      absl::MutexLock lock(&mu);
      status = std::move(ticked);
      return;
    }
  }
}

absl::StatusOr<std::unique_ptr<FileFeed>> FileFeed::Start(const FileFeedOptions& options, app::Engine& engine) {
  DAYBOOK_RETURN_IF_ERROR(CheckInstance(options.instance));
  // Said at once, rather than by the thread later.
  if (!options.records.empty()) DAYBOOK_RETURN_IF_ERROR(cdc::RecordFile::Open(options.records).status());
  auto impl = std::make_unique<Impl>(options, engine);
  if (options.data_dir.empty()) {
    impl->rows = store::NewMemoryKeyValue();
  } else {
    store::RocksKeyValueOptions rows;
    // Topics and keys of two instances may be the same, so neither rows nor positions can be shared.
    rows.path = absl::StrCat(options.data_dir, "/gateway/", options.instance);
    DAYBOOK_ASSIGN_OR_RETURN(impl->rows, store::OpenRocksKeyValue(rows));
  }
  InstanceGatewayOptions gateway;
  gateway.database = options.database;
  gateway.data_dir = options.data_dir;
  gateway.instance = options.instance;
  gateway.clock = options.clock;
  gateway.replay_topic = kResentRecords;
  gateway.on_file_record = std::bind_front(&Impl::NoteIfCorrection, impl.get());
  DAYBOOK_ASSIGN_OR_RETURN(impl->gateway, InstanceGateway::Open(gateway, impl->rows.get(), &impl->sink));
  DAYBOOK_RETURN_IF_ERROR(internal::ResendIfLogLostEvents(engine, *impl->rows, impl->gateway->engine()));
  std::unique_ptr<FileFeed> feed(new FileFeed(std::move(impl)));
  feed->impl_->thread = daybook::internal::StartThread(
      "file-feed", [impl = feed->impl_.get()](const std::stop_token& stop) { impl->Run(stop); });
  return feed;
}

FileFeed::FileFeed(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

FileFeed::~FileFeed() { Stop(); }

void FileFeed::Stop() {
  impl_->thread.request_stop();
  impl_->gateway->Cancel();
  if (impl_->thread.joinable()) impl_->thread.join();
}

absl::Status FileFeed::Readiness() const {
  absl::MutexLock lock(&impl_->mu);
  DAYBOOK_RETURN_IF_ERROR(Annotate(impl_->status, "gateway"));
  if (!impl_->ingested) {
    const std::string& file = impl_->options.records;
    return absl::UnavailableError(file.empty() ? "sending the captured rows again" : absl::StrCat("ingesting ", file));
  }
  DAYBOOK_RETURN_IF_ERROR(CheckMirror(*impl_->options.database, impl_->options.instance, counters()));
  // By position: a read model that could not apply the last change is not waited for.
  std::vector<std::string> pending;
  for (const projection::ProjectionStatus& status : impl_->engine.models().Status()) {
    if (status.served && !status.is_external && !status.IsPast(impl_->visible_from)) pending.push_back(status.name);
  }
  if (pending.empty()) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("not yet shown by ", absl::StrJoin(pending, ", ")));
}

std::vector<store::OpenStore> FileFeed::stores() const {
  if (impl_->options.data_dir.empty()) return {};
  return {{.folder = absl::StrCat("gateway/", impl_->options.instance), .rows = impl_->rows.get()}};
}

bus::DeadLetterBox& FileFeed::letters() { return impl_->letters; }

cdc::GatewayCounters FileFeed::counters() const { return impl_->gateway->counters(); }

cdc::IncompleteTransactions FileFeed::incomplete_transactions() const {
  return impl_->gateway->engine().incomplete_transactions();
}

}  // namespace daybook::capture
