#include "daybook/capture/internal/log_lineage.h"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/store/internal/history.h"

namespace daybook::capture::internal {

namespace {

using store::internal::LogMark;

constexpr std::string_view kLineageTable = "capture.log";
constexpr std::string_view kLineageKey = "history";  // the timeline, and a mark for each partition, between spaces

// A damaged event gives the mark that fits every log: the engine reports the damage.
std::string DescribeHistory(app::Engine& engine) {
  std::string text = absl::StrCat(engine.history().timeline());
  for (runtime::Partition* const partition : engine.partitions()) {
    store::EventStore& log = partition->store();
    const std::optional<LogMark> end = store::internal::MarkAt(log, log.DurableWatermark()).value_or(std::nullopt);
    absl::StrAppend(&text, " ", end.value_or(LogMark()).ToString());
  }
  return text;
}

bool ContinuesHistory(app::Engine& engine, const std::string& recorded) {
  const std::vector<std::string> words = absl::StrSplit(recorded, ' ');
  if (words[0] != absl::StrCat(engine.history().timeline())) return false;
  for (std::size_t i = 1; i < words.size(); ++i) {
    const std::optional<LogMark> mark = LogMark::Parse(words[i]);
    if (!mark || i > engine.partitions().size()) return false;
    const auto lineage = store::internal::LineageOf(
        app::internal::EngineCore::Of(engine).raw_log(PartitionId(static_cast<std::uint32_t>(i - 1))), *mark);
    if (!lineage.ok() || *lineage != store::internal::Lineage::kContinues) return false;
  }
  return true;
}

bool HasNoEvents(app::Engine& engine) {
  for (runtime::Partition* const partition : engine.partitions()) {
    if (partition->store().DurableWatermark() != Position()) return false;
  }
  return true;
}

}  // namespace

absl::Status ResendIfLogLostEvents(app::Engine& engine, store::KeyValue& rows, cdc::Gateway& gateway) {
  DAYBOOK_ASSIGN_OR_RETURN(const store::TableId table, rows.OpenTable(kLineageTable));
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> recorded, rows.Get(table, kLineageKey));
  const bool has_read = recorded.has_value() || !gateway.Positions().empty();
  // Rows of an earlier release have recorded nothing. They belong to the original timeline.
  if (has_read && (HasNoEvents(engine) || engine.may_fork() || !ContinuesHistory(engine, recorded.value_or("0")))) {
    Log(LogLevel::kWarning, "the log may lack captured changes, so every aggregate is sent to it again");
    DAYBOOK_RETURN_IF_ERROR(gateway.Resend());
  }
  store::WriteBatch batch;
  batch.Put(table, kLineageKey, DescribeHistory(engine));
  return rows.Write(batch, store::Durability::kSynced);
}

}  // namespace daybook::capture::internal
