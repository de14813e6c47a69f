#include "daybook/bus/internal/dead_letter.h"

#include <cstddef>
#include <cstdint>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/strings.h"

namespace daybook::bus {
namespace {

constexpr std::string_view kOmittedHeader = "daybook.dead_letter.omitted_bytes";
constexpr std::size_t kShortPartBytesMax = 300;

}  // namespace

std::string DeadLetterTopic(std::string_view topic) { return std::string(topic).append(".dlq"); }

OutgoingRecord MakeDeadLetter(const Record& record, const DeadLetterCause& cause, std::string_view dead_letter_topic,
                              HeaderList& headers, LetterContent content) {
  const bool is_whole = content == LetterContent::kWhole;
  const auto keeps = [&](std::optional<std::string_view> part) {
    return is_whole || (content == LetterContent::kKey && part.value_or("").size() <= kShortPartBytesMax);
  };
  headers.Clear();
  for (const Header& header : record.headers) {
    // Without its type, no reader can take the letter for an empty message.
    if (is_whole || (header.name == "ce_id" && keeps(header.value))) headers.Add(header);
  }
  std::string message(cause.status.message());
  if (!is_whole) {
    headers.Add(kOmittedHeader, absl::StrCat(record.value.value_or("").size()));
    message = content == LetterContent::kNone ? "" : ReplaceInvalidUtf8(message.substr(0, kShortPartBytesMax)) + ". ";
    message += "The letter lacks the content, which its topic refused";
  }
  const std::string reason = ReasonOf(cause.status);
  const auto add = [&](std::string_view name, const std::string& value) {
    headers.Add(std::string(kLetterHeaderPrefix).append(name), value);
  };
  add("topic", std::string(record.topic));
  add("partition", absl::StrCat(record.partition.value()));
  add("offset", absl::StrCat(record.offset.value()));
  add("connector.name", std::string(cause.component));
  add("task.id", "0");
  add("stage", std::string(cause.stage));
  add("exception.class.name",
      absl::StrCat(absl::StatusCodeToString(cause.status.code()), reason.empty() ? "" : ":", reason));
  add("exception.message", message);
  OutgoingRecord letter;
  letter.topic = dead_letter_topic;
  if (keeps(record.key)) letter.key = record.key;
  if (is_whole) letter.value = record.value;
  letter.headers = headers.view();
  return letter;
}

absl::Status CheckHasContent(const Record& letter) {
  if (letter.value || !cloudevents::FindHeader(letter.headers, kOmittedHeader)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the letter lacks the content, which its topic refused. The original is ",
                   PlaceOfLetter(letter).value_or(RecordPlace()).ToString(),
                   ". Let its producer send it again, and discard the letter"));
}

std::string_view FindLetterHeader(const Record& letter, std::string_view name) {
  std::string_view found;
  for (const auto& [header, value] : letter.headers) {
    if (header.starts_with(kLetterHeaderPrefix) && header.substr(kLetterHeaderPrefix.size()) == name) {
      found = value.value_or("");
    }
  }
  return found;
}

std::string RecordPlace::ToString() const { return absl::StrCat(partition.ToString(), "@", offset.value()); }

std::optional<RecordPlace> PlaceOfLetter(const Record& letter) {
  const std::string_view topic = FindLetterHeader(letter, "topic");
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  if (topic.empty() || !absl::SimpleAtoi(ToAbsl(FindLetterHeader(letter, "partition")), &partition) ||
      !absl::SimpleAtoi(ToAbsl(FindLetterHeader(letter, "offset")), &offset)) {
    return std::nullopt;
  }
  return RecordPlace{{std::string(topic), BusPartition(partition)}, Offset(offset)};
}

}  // namespace daybook::bus
