#include "daybook/projection/internal/dry_run.h"

#include <memory>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/base/status.h"
#include "daybook/projection/internal/projector_impl.h"
#include "daybook/projection/internal/row_digest.h"
#include "daybook/store/memory/memory_key_value.h"

namespace daybook::projection::internal {
namespace {

absl::StatusOr<std::uint64_t> DigestOfDryRun(const Worker& worker, PartitionId partition,
                                             std::span<const store::EventView> events) try {
  const std::unique_ptr<store::KeyValue> empty = store::NewMemoryKeyValue();
  DAYBOOK_ASSIGN_OR_RETURN(const store::TableId table, empty->OpenTable("rows"));
  StagedWriter out(*empty, table);
  const std::unique_ptr<ProjectionBody> body = worker.body().NewLikeThis();
  body->SetPartitions(static_cast<std::uint32_t>(worker.logs()));
  for (const store::EventView& event : events) {
    if (body->Knows(event.type)) DAYBOOK_RETURN_IF_ERROR(body->Apply(event, partition, out));
  }
  DAYBOOK_RETURN_IF_ERROR(body->Flush(out));
  DAYBOOK_RETURN_IF_ERROR(out.status());
  std::uint64_t digest = 0;
  DAYBOOK_RETURN_IF_ERROR(out.ForEachChange([&digest](std::string_view key, const std::optional<std::string>& value) {
    const bool is_own = key.starts_with('\0');
    if (value && !is_own) digest += DigestOfRow(key, *value);
    return absl::OkStatus();
  }));
  return digest;
} catch (...) {
  return absl::InternalError("the projection threw an exception");
}

}  // namespace

std::map<std::string, std::uint64_t> DryRun(const ProjectionRunner& runner, PartitionId partition,
                                            std::span<const store::EventView> events) {
  std::map<std::string, std::uint64_t> digests;
  for (const std::unique_ptr<Worker>& worker : Rebuilds::Of(runner).runner().workers) {
    if (worker->has_follower()) continue;
    const absl::StatusOr<std::uint64_t> digest = DigestOfDryRun(*worker, partition, events);
    if (digest.ok()) digests.emplace(worker->name(), *digest);
  }
  return digests;
}

}  // namespace daybook::projection::internal
