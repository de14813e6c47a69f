#include "daybook/capture/internal/avro_records.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/dead_letter.h"

namespace daybook::capture::internal {
namespace {

constexpr std::size_t kFrameBytes = 5;           // a zero, and the schema's id in big-endian order
constexpr std::string_view kKeySuffix = "-key";  // of a topic's subject
constexpr std::string_view kValueSuffix = "-value";
constexpr std::size_t kCachedSchemasMax = 10'000;
constexpr absl::Duration kRegistryRetry = absl::Seconds(1);

bool HoldsKey(const bus::Header& header) {
  return header.name == "__debezium.oldkey" || header.name == "__debezium.newkey";
}

// Such a record is not framed, even if it begins with a zero.
bool HasIdsInHeaders(const bus::Record& record) {
  return std::ranges::any_of(record.headers, [](const bus::Header& header) {
    return header.name == "__key_schema_id" || header.name == "__value_schema_id" ||
           (header.name.starts_with("apicurio.") && header.name.ends_with("Id"));
  });
}

std::string PlaceOfRecord(const bus::Record& record) {
  return bus::RecordPlace{{std::string(record.topic), record.partition}, record.offset}.ToString();
}

// No record shows whether a default stands for NULL.
absl::Status CheckNullsSurvive(const AvroSchema& schema, const cdc::Catalog& catalog, std::string_view topic) {
  const auto is_of_topic = [topic](const cdc::Table& table) { return topic.ends_with("." + table.name); };
  const bool is_table_known = std::ranges::any_of(catalog.tables(), is_of_topic);  // not for a resent dead letter
  std::vector<std::string> columns;
  for (const cdc::Table& table : catalog.tables()) {
    if (is_table_known && !is_of_topic(table)) continue;
    for (const cdc::Column& column : table.columns) {
      if (std::ranges::count(schema.nullable_defaults(), column.name) > 0) columns.push_back(column.name);
    }
  }
  if (columns.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the converter may have replaced NULL with the default in the columns ", absl::StrJoin(columns, ", "),
      ". If it keeps NULL, as Confluent's does with ignore.default.for.nullables=true, or if the difference does not "
      "matter, restart with --avro_trust_defaults. Otherwise use a connector with the JSON converter"));
}

}  // namespace

std::optional<std::uint32_t> AvroRecords::SchemaIdOf(std::optional<std::string_view> bytes) const {
  if (!bytes || bytes->size() < kFrameBytes || bytes->front() != '\0') return std::nullopt;
  std::uint32_t id = 0;
  for (const char byte : bytes->substr(1, kFrameBytes - 1)) id = (id << 8U) | static_cast<unsigned char>(byte);
  if (options_.schema_registry.skipped_ids.contains(id)) return std::nullopt;
  return id;
}

bool AvroRecords::FetchSchemas(const bus::RecordBatch& batch, absl::Duration timeout) {
  for (const bus::Record& record : batch.records()) {
    if (HasIdsInHeaders(record)) continue;
    const auto fetches = [&](std::optional<std::string_view> part, std::string_view suffix) {
      const std::optional<std::uint32_t> id = SchemaIdOf(part);
      if (!id || Find(*id, record) != nullptr) return false;
      Fetch(*id, record, suffix, timeout);
      return true;
    };
    if (fetches(record.key, kKeySuffix) || fetches(record.value, kValueSuffix)) return false;
    for (const bus::Header& header : record.headers) {
      if (HoldsKey(header) && fetches(header.value, kKeySuffix)) return false;
    }
  }
  return true;
}

const AvroSchema* AvroRecords::Find(std::uint32_t id, const bus::Record& record) const {
  const auto found = schemas_.find({id, std::string(record.topic)});
  return found == schemas_.end() ? nullptr : found->second.get();
}

void AvroRecords::Fetch(std::uint32_t id, const bus::Record& record, std::string_view suffix, absl::Duration timeout) {
  if (MonotonicNow() < retry_at_) return daybook::internal::Sleep(timeout);
  if (!request_.valid())
    request_ = registry_->Fetch(id, omits_subject_ ? "" : std::string(record.topic).append(suffix));
  if (request_.wait_for(absl::ToChronoMicroseconds(timeout)) != std::future_status::ready) return;
  absl::Status status = Add(id, request_.get(), record);
  // A converter may name its subjects in another way, and a replayed record has another topic.
  omits_subject_ = absl::IsNotFound(status) && !omits_subject_;
  if (omits_subject_) return;
  if (!status.ok()) {
    retry_at_ = MonotonicNow() + kRegistryRetry;
    std::string text = absl::StrCat("capture is paused at ", PlaceOfRecord(record),
                                    ", because it cannot use the registry's schema ", id, ": ", status.message());
    if (absl::IsInvalidArgument(status) || absl::IsNotFound(status)) {
      absl::StrAppend(&text, ". To dead-letter its records instead, restart with --schema_registry_skip_ids=", id);
    }
    status = WithReason(absl::UnavailableError(text), "SCHEMA_UNAVAILABLE");
  }
  const absl::MutexLock lock(&mu_);
  if (std::exchange(health_, status) == status) return;
  if (status.ok()) return Log(LogLevel::kInfo, "the missing schema has arrived, and capture continues");
  Log(LogLevel::kWarning, "a schema is unavailable", {{"error", std::string(status.message())}});
}

absl::Status AvroRecords::Add(std::uint32_t id, const absl::StatusOr<std::string>& text, const bus::Record& record) {
  DAYBOOK_RETURN_IF_ERROR(text.status());
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<AvroSchema> schema, AvroSchema::Parse(*text));
  if (!options_.schema_registry.trusts_defaults) {
    DAYBOOK_RETURN_IF_ERROR(CheckNullsSurvive(*schema, options_.database->catalog, record.topic));
  }
  schemas_.emplace(std::pair(id, std::string(record.topic)), std::move(schema));
  return absl::OkStatus();
}

void AvroRecords::ConvertPart(const bus::Record& record, std::optional<std::string_view>& part,
                              std::deque<std::string>& texts) const {
  const std::optional<std::uint32_t> id = SchemaIdOf(part);
  if (!id) return;
  absl::StatusOr<std::string> text = Find(*id, record)->ToJson(part->substr(kFrameBytes));
  if (text.ok()) {
    part = texts.emplace_back(*std::move(text));
    return;
  }
  Log(LogLevel::kWarning, "a record does not match its Avro schema",
      {{"record", PlaceOfRecord(record)},
       {"schema", std::int64_t{*id}},
       {"error", std::string(text.status().message())}});
}

bus::RecordBatch AvroRecords::Convert(bus::RecordBatch batch) {
  struct Memory {
    bus::RecordBatch original;
    std::deque<std::string> texts;
    std::deque<std::vector<bus::Header>> headers;
  };
  std::vector<bus::Record> records(batch.records().begin(), batch.records().end());
  const auto memory = std::make_shared<Memory>();
  memory->original = std::move(batch);
  for (bus::Record& record : records) {
    if (HasIdsInHeaders(record)) continue;
    ConvertPart(record, record.key, memory->texts);
    ConvertPart(record, record.value, memory->texts);
    if (std::ranges::none_of(record.headers, HoldsKey)) continue;
    record.headers = memory->headers.emplace_back(record.headers.begin(), record.headers.end());
    for (bus::Header& header : memory->headers.back()) {
      if (HoldsKey(header)) ConvertPart(record, header.value, memory->texts);
    }
  }
  if (schemas_.size() > kCachedSchemasMax) schemas_.clear();
  return {std::move(records), memory};
}

absl::Status AvroRecords::health() const {
  const absl::MutexLock lock(&mu_);
  return health_;
}

}  // namespace daybook::capture::internal
