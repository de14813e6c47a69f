#include "daybook/capture/internal/instance_gateway.h"

#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <functional>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/message_json.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/store/memory/memory_key_value.h"

namespace daybook::capture {
namespace {

constexpr std::size_t kRecordsPerBatch = 1000;
constexpr std::ptrdiff_t kRowsInALine = 10;
constexpr absl::Duration kDrainStep = absl::Milliseconds(200);

absl::StatusOr<std::string> CommandJson(const cdc::Command& command) {
  const google::protobuf::Descriptor* type =
      google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(command.type);
  if (type == nullptr) return absl::InternalError(absl::StrCat("unknown command type ", command.type));
  const std::unique_ptr<google::protobuf::Message> message(
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
  std::string json;
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  if (!message->ParseFromString(command.payload) ||
      !google::protobuf::util::MessageToJsonString(*message, &json, options).ok()) {
    return absl::InternalError(absl::StrCat("command ", command.id.ToString(), " cannot be printed"));
  }
  return json;
}

// Prints commands instead of sending them.
class PrintingSink final : public cdc::CommandSink {
 public:
  explicit PrintingSink(std::ostream* out) : out_(out) {}

  absl::Status Publish(const cdc::Command& command, Done done) override {
    DAYBOOK_ASSIGN_OR_RETURN(const std::string json, CommandJson(command));
    *out_ << "{\"command_id\":\"" << command.id.ToString() << "\",\"stream\":" << app::QuotedJson(command.stream.text())
          << ",\"type\":\"" << command.type << "\",\"command\":" << json << "}\n";
    done(absl::OkStatus());
    return absl::OkStatus();
  }

 private:
  std::ostream* out_;
};

}  // namespace

struct InstanceGateway::Impl {
  absl::Status IngestBatch(const cdc::RecordBatch& batch, const std::function<void()>& prefetch);

  Database::Mappings mappings;
  std::unique_ptr<cdc::Gateway> gateway;
  std::function<void(const cdc::Record&)> on_file_record;
  std::atomic<bool> cancelled = false;
};

InstanceGateway::InstanceGateway(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
InstanceGateway::~InstanceGateway() = default;

absl::StatusOr<std::unique_ptr<InstanceGateway>> InstanceGateway::Open(InstanceGatewayOptions options,
                                                                       store::KeyValue* kv, cdc::CommandSink* sink) {
  DAYBOOK_RETURN_IF_ERROR(CheckInstance(options.instance));
  const Database& database = *options.database;
  auto impl = std::make_unique<Impl>();
  impl->mappings = database.mappings(options.instance);
  impl->on_file_record = std::move(options.on_file_record);
  cdc::GatewayOptions engine;
  engine.name = absl::StrCat(database.name, "-", options.instance);
  engine.catalog = database.catalog;
  for (const auto& mapping : impl->mappings) engine.mappings.push_back(mapping.get());
  if (!options.data_dir.empty()) engine.dead_letter_directory = absl::StrCat(options.data_dir, "/dead-letters");
  engine.clock = options.clock;
  engine.role = options.role;
  engine.dead_letters = options.dead_letters;
  engine.replay_topic = options.replay_topic;
  engine.checks_connector_version = options.checks_connector_version;
  engine.accept_connector_settings = options.accept_connector_settings;
  engine.sink_may_be_ahead = options.sink_may_be_ahead;
  engine.describe = database.describe;
  engine.is_mirror = database.is_mirror;
  if (database.accepts_truncation) {
    engine.accepts_truncation = std::bind_front(database.accepts_truncation, options.instance);
  }
  if (database.is_mirror) engine.transactions = cdc::TransactionMode::kIgnore;
  DAYBOOK_ASSIGN_OR_RETURN(impl->gateway, cdc::Gateway::Open(std::move(engine), kv, sink));
  return std::unique_ptr<InstanceGateway>(new InstanceGateway(std::move(impl)));
}

absl::Status InstanceGateway::Impl::IngestBatch(const cdc::RecordBatch& batch, const std::function<void()>& prefetch) {
  for (const cdc::BadLine& bad : batch.bad_lines()) {
    Log(LogLevel::kWarning, "a line of the records file was dead-lettered",
        {{"error", std::string(bad.why.message())}});
    DAYBOOK_RETURN_IF_ERROR(gateway->SetAside(bad.raw, absl::StrCat("line ", bad.line), bad.why));
  }
  if (on_file_record) std::ranges::for_each(batch.records(), std::cref(on_file_record));
  while (!cancelled.load()) {
    absl::Status status = gateway->IngestAndPrefetch(batch.records(), prefetch);
    if (!absl::IsResourceExhausted(status)) return status;
    // The sink is slower than the file: wait for it.
    status = gateway->Drain(kDrainStep);
    if (!status.ok() && !absl::IsDeadlineExceeded(status)) return status;
  }
  return absl::CancelledError("reading was stopped");
}

absl::Status InstanceGateway::IngestFile(const std::string& path, const Progress& progress) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<cdc::RecordFile> file, cdc::RecordFile::Open(path));
  std::array<cdc::RecordBatch, 2> batches;
  std::optional<absl::StatusOr<bool>> prefetched;  // the result of reading this turn's batch
  for (std::size_t turn = 0;; turn = 1 - turn) {
    if (impl_->cancelled.load()) return absl::CancelledError("reading was stopped");
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, prefetched ? *prefetched : file->Read(kRecordsPerBatch, batches[turn]));
    if (!more) break;
    prefetched.reset();
    const cdc::RecordFileProgress read = file->progress();
    const auto prefetch = [&] {
      // A pipe has no size. It is not read ahead, because an error would have to wait for its writer.
      if (!prefetched && read.bytes_total > 0) prefetched = file->Read(kRecordsPerBatch, batches[1 - turn]);
    };
    impl_->gateway->NoteBehind();
    DAYBOOK_RETURN_IF_ERROR(impl_->IngestBatch(batches[turn], prefetch));
    if (progress) progress({read, impl_->gateway->counters()});
  }
  return SendAll([&] {
    if (progress) progress({file->progress(), impl_->gateway->counters()});
  });
}

absl::Status InstanceGateway::SendAll(const std::function<void()>& on_step) {
  DAYBOOK_RETURN_IF_ERROR(impl_->gateway->Flush());
  while (true) {
    if (impl_->cancelled.load()) return absl::CancelledError("reading was stopped");
    const absl::Status drained = impl_->gateway->Drain(kDrainStep);
    if (on_step) on_step();
    if (!absl::IsDeadlineExceeded(drained)) return drained;
  }
}

absl::Status InstanceGateway::Tick() { return impl_->gateway->Tick(); }

void InstanceGateway::Cancel() { impl_->cancelled.store(true); }

cdc::GatewayCounters InstanceGateway::counters() const { return impl_->gateway->counters(); }

cdc::Gateway& InstanceGateway::engine() { return *impl_->gateway; }

void LogSnapshotCheck(const Database& database, const std::string& instance, const cdc::SnapshotCheck& check) {
  if (check.missing == 0 && check.tables_without_rows.empty()) {
    return Log(LogLevel::kInfo, "the snapshot holds every row", {{database.name, instance}});
  }
  const auto end = check.rows.begin() + std::min(kRowsInALine, std::ssize(check.rows));
  Log(LogLevel::kWarning, "the snapshot lacks rows that are known here: see daybook prune-missing",
      {{database.name, instance},
       {"missing", static_cast<std::int64_t>(check.missing)},
       {"first", absl::StrJoin(check.rows.begin(), end, ", ")},
       {"tables_without_rows", absl::StrJoin(check.tables_without_rows, ", ")}});
}

absl::Status CheckMirror(const Database& database, const std::string& instance, const cdc::GatewayCounters& counters) {
  if (!database.is_mirror || counters.parked == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "rows of ", database.Called(instance), " are held back (", counters.parked, "). Last cause: ", counters.mismatch,
      ". Correct the table's declaration or the connector, and take a snapshot"));
}

absl::Status DryRun(const InstanceGatewayOptions& options, const std::string& path, std::ostream& out) {
  const std::unique_ptr<store::KeyValue> kv = store::NewMemoryKeyValue();
  PrintingSink sink(&out);
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<InstanceGateway> gateway,
                           InstanceGateway::Open(options, kv.get(), &sink));
  DAYBOOK_RETURN_IF_ERROR(gateway->IngestFile(path));
  return CheckMirror(*options.database, options.instance, gateway->counters());
}

}  // namespace daybook::capture
