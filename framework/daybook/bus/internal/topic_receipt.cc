#include "daybook/bus/internal/topic_receipt.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/history.h"

namespace daybook::bus::internal {
namespace {

std::string ReceiptSource(const LogTopic& topic) {
  return absl::StrCat("daybook.publisher.", topic.partition.partition.value(), "-of-", topic.partitions, ".",
                      topic.partition.topic);
}

}  // namespace

absl::StatusOr<std::optional<store::InputPosition>> NewReceipt(store::EventStore& log, const LogTopic& topic,
                                                               Position last, Offset end) {
  if (end == Offset()) return std::nullopt;
  DAYBOOK_ASSIGN_OR_RETURN(const auto mark, store::internal::MarkAt(log, last));
  if (!mark) return std::nullopt;
  store::InputPosition receipt = {ReceiptSource(topic), absl::StrCat(mark->ToString(), " ", end.value())};
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> stored, log.FindInputPosition(receipt.source));
  if (stored == receipt.value) return std::nullopt;
  return receipt;
}

absl::StatusOr<std::optional<Position>> LastExpiredEvent(store::EventStore& log, const LogTopic& topic,
                                                         const OffsetRange& range) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> stored, log.FindInputPosition(ReceiptSource(topic)));
  const std::pair<std::string, std::string> fields = absl::StrSplit(stored.value_or(""), ' ');
  const std::optional<store::internal::LogMark> mark = store::internal::LogMark::Parse(fields.first);
  std::int64_t end = 0;
  if (!mark || !absl::SimpleAtoi(fields.second, &end)) return std::nullopt;
  // The receipt counts the marker of its transaction, which the brokers may not have written yet.
  if (Offset(end) < range.begin || Offset(end) > range.end.Next()) return std::nullopt;
  DAYBOOK_ASSIGN_OR_RETURN(const auto lineage, store::internal::LineageOf(log, *mark));
  if (lineage != store::internal::Lineage::kContinues) return std::nullopt;
  return mark->position;
}

}  // namespace daybook::bus::internal
