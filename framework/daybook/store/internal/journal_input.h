#ifndef DAYBOOK_STORE_INTERNAL_JOURNAL_INPUT_H_
#define DAYBOOK_STORE_INTERNAL_JOURNAL_INPUT_H_

#include <optional>
#include <string>
#include <string_view>

#include "daybook/base/strings.h"

// The input position that marks a log as a replica of a cluster's journal. cluster/journal_place.h has its whole
// format. This is the part that programs without a cluster need to recognise such a log.
//
// Thread safety: constants and a free function.
namespace daybook::store::internal {

inline constexpr std::string_view kJournalSource = "daybook.journal";
// The value once the log has left its cluster. Its first byte is no version, so every release refuses to rejoin.
inline constexpr std::string_view kLeftCluster = "left";

// The topic that a log with this value replicates; nullopt if it has left its cluster.
inline std::optional<std::string> JournalTopicOf(std::string_view value) {
  if (value == kLeftCluster) return std::nullopt;
  std::string_view topic;
  if (!value.starts_with('\1')) return "TOPIC";  // of a later release
  value.remove_prefix(1);
  return ConsumeLengthPrefixed(value, topic) ? std::string(topic) : "TOPIC";
}

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_INTERNAL_JOURNAL_INPUT_H_
