#ifndef DAYBOOK_CAPTURE_INTERNAL_AVRO_RECORDS_H_
#define DAYBOOK_CAPTURE_INTERNAL_AVRO_RECORDS_H_

#include <cstdint>
#include <deque>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/record.h"
#include "daybook/capture/internal/avro_schema.h"
#include "daybook/capture/internal/schema_registry.h"

namespace daybook::capture::internal {

// Converts the Avro in change records to JSON, so that the gateway has one parser for both formats.
//
// Thread safety: one thread drives it; health from any thread.
// Invariants:
//   1. No record is passed on while the schema of any record in its batch is unknown.
//   2. Other formats, damaged records and those with a skipped schema stay unchanged, for the gateway to judge.
class AvroRecords {
 public:
  // The options outlive it.
  AvroRecords(std::unique_ptr<SchemaRegistry> registry, const LiveGatewayOptions& options)
      : registry_(std::move(registry)), options_(options) {}

  // Returns whether all schemas of the batch are known. If not, it has waited for about `timeout` at most, and must be
  // called again with the same batch.
  bool FetchSchemas(const bus::RecordBatch& batch, absl::Duration timeout);
  // Precondition: FetchSchemas has returned true.
  bus::RecordBatch Convert(bus::RecordBatch batch);

  // SCHEMA_UNAVAILABLE if the last request failed.
  absl::Status health() const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  // Returns nullopt for bytes that are not to be converted.
  std::optional<std::uint32_t> SchemaIdOf(std::optional<std::string_view> bytes) const;
  const AvroSchema* Find(std::uint32_t id, const bus::Record& record) const;
  void Fetch(std::uint32_t id, const bus::Record& record, std::string_view suffix, absl::Duration timeout);
  absl::Status Add(std::uint32_t id, const absl::StatusOr<std::string>& text, const bus::Record& record);
  void ConvertPart(const bus::Record& record, std::optional<std::string_view>& part,
                   std::deque<std::string>& texts) const;

  const std::unique_ptr<SchemaRegistry> registry_;
  const LiveGatewayOptions& options_;
  // By id and topic, because each of a registry's contexts has its own ids.
  std::map<std::pair<std::uint32_t, std::string>, std::unique_ptr<AvroSchema>> schemas_;
  bool omits_subject_ = false;  // in the next request
  std::future<absl::StatusOr<std::string>> request_;
  absl::Duration retry_at_ = -absl::InfiniteDuration();

  mutable absl::Mutex mu_;
  absl::Status health_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::capture::internal

#endif  // DAYBOOK_CAPTURE_INTERNAL_AVRO_RECORDS_H_
