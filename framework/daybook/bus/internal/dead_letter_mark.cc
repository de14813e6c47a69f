#include "daybook/bus/internal/dead_letter_mark.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/bus/internal/kept_topic.h"
#include "daybook/bus/internal/send_and_wait.h"

namespace daybook::bus {
namespace {

constexpr std::string_view kSentBack = "sent_back";
constexpr std::string_view kDiscarded = "discarded";

// By which gateways know their letters.
constexpr std::string_view kGatewaysId = "daybook.dead_letter.id";

}  // namespace

absl::Status AlreadyHandled(std::string_view id, LetterEnd end) {
  return absl::FailedPreconditionError(absl::StrCat(
      "dead letter ", ToAbsl(id), end == LetterEnd::kSentBack ? " was already resent" : " was already discarded"));
}

absl::Status NoSuchLetter(std::string_view id) {
  return absl::NotFoundError(
      absl::StrCat("no dead letter has the id ", ToAbsl(id), ". It may have been handled since"));
}

std::string LetterIdOf(const Record& letter) {
  const std::optional<RecordPlace> record = PlaceOfLetter(letter);
  const RecordPlace place = record.value_or(
      RecordPlace{{std::string(letter.topic), letter.partition}, letter.offset});  // not written by Daybook
  // The value too: the topic may have been deleted and created again since.
  const std::string name = absl::StrCat(ToAbsl(cloudevents::FindHeader(letter.headers, kGatewaysId).value_or("")), "\n",
                                        place.ToString(), "\n", ToAbsl(letter.value.value_or("")));
  return absl::StrFormat("%012x", Hash64(name) >> 16);
}

std::string HandledTopic(std::string_view topic) { return DeadLetterTopic(topic) + ".handled"; }

std::optional<LetterMark> ReadLetterMark(const Record& record) {
  if (!record.key.has_value()) return std::nullopt;
  if (record.value == kSentBack) return LetterMark{std::string(*record.key), LetterEnd::kSentBack};
  if (record.value == kDiscarded) return LetterMark{std::string(*record.key), LetterEnd::kDiscarded};
  return std::nullopt;
}

absl::Status WriteLetterMarks(Bus& bus, std::string_view topic, std::span<const LetterMark> marks,
                              absl::Duration timeout) {
  if (marks.empty()) return absl::OkStatus();
  const std::string handled = HandledTopic(topic);
  DAYBOOK_RETURN_IF_ERROR(EnsureKeptTopic(bus.admin(), handled, timeout));
  std::vector<OutgoingRecord> records;
  records.reserve(marks.size());
  for (const LetterMark& mark : marks) {
    records.push_back(
        {.topic = handled, .key = mark.letter, .value = mark.end == LetterEnd::kSentBack ? kSentBack : kDiscarded});
  }
  return SendAndWait(bus, "handled", records, timeout);
}

}  // namespace daybook::bus
