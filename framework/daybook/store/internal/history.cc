#include "daybook/store/internal/history.h"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "daybook/base/clock.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/internal/hex.h"
#include "daybook/base/strings.h"
#include "daybook/base/uuid_source.h"

namespace daybook::store::internal {

LogTip TipOf(const EventView& event) {
  std::string bytes;
  bytes.reserve(event.stream.size() + event.envelope.size() + 32);
  AppendLengthPrefixed(bytes, event.stream);
  AppendBigEndian64(bytes, event.revision.value());
  AppendBigEndian64(bytes, event.position.value());
  bytes.append(event.envelope);
  return Hash128(bytes);
}

std::string LogMark::ToString() const {
  return absl::StrCat(position.value(), ":", absl::BytesToHexString(std::string(tip.begin(), tip.end())));
}

std::optional<LogMark> LogMark::Parse(std::string_view text) {
  const std::pair<std::string, std::string> fields = absl::StrSplit(ToAbsl(text), absl::MaxSplits(':', 1));
  const std::optional<std::string> bytes = daybook::internal::DecodeHex(fields.second);
  LogMark mark;
  std::uint64_t number = 0;
  if (!absl::SimpleAtoi(fields.first, &number) || !bytes || bytes->size() != mark.tip.size()) return std::nullopt;
  mark.position = Position(number);
  std::memcpy(mark.tip.data(), bytes->data(), mark.tip.size());
  return mark;
}

std::string DescribeEnd(const std::string& log, Lineage lineage, Position end) {
  return absl::StrCat(log, lineage == Lineage::kDiverged ? " has another event there and" : "", " ends at position ",
                      end.value());
}

std::uint64_t NewLogId() {
  const LogTip random = Hash128(UuidSource::System().New(Clock::System().Now()).ToString());
  std::uint64_t id = 0;
  std::memcpy(&id, random.data(), sizeof id);
  return std::max<std::uint64_t>(id, 1);
}

TimelineId NewTimelineAfter(TimelineId parent) { return ((parent >> 32U) + 1) << 32U | NewLogId() >> 32U; }

std::string FormatTimeline(TimelineId timeline) { return absl::StrCat(absl::Hex(timeline)); }

std::optional<TimelineId> ParseTimeline(std::string_view text) {
  TimelineId timeline = 0;
  std::from_chars(text.data(), text.data() + text.size(), timeline, 16);
  if (timeline == 0 || FormatTimeline(timeline) != text) return std::nullopt;
  return timeline;
}

absl::StatusOr<Timelines> Timelines::Parse(std::string_view text) {
  Timelines timelines;
  for (const absl::string_view start : absl::StrSplit(ToAbsl(text), ' ', absl::SkipEmpty())) {
    const std::pair<std::string, std::string> fields = absl::StrSplit(start, absl::MaxSplits('@', 1));
    const TimelineId timeline = ParseTimeline(fields.first).value_or(0);
    std::uint64_t after = 0;
    if (timeline <= timelines.current() || !absl::SimpleAtoi(fields.second, &after) ||
        (!timelines.starts_.empty() && Position(after) < timelines.starts_.back().after)) {
      return absl::DataLossError("the list of the log's timelines is damaged");
    }
    timelines.Fork(timeline, Position(after));
  }
  return timelines;
}

std::string Timelines::ToString() const {
  return absl::StrJoin(starts_, " ", [](std::string* out, const Start& start) {
    absl::StrAppend(out, FormatTimeline(start.timeline), "@", start.after.value());
  });
}

void Timelines::Fork(TimelineId timeline, Position after) {
  DAYBOOK_CHECK(timeline > current() && (starts_.empty() || starts_.back().after <= after),
                "a timeline follows its parent");
  starts_.push_back({timeline, after});
}

TimelineId Timelines::At(Position position) const {
  const auto start =
      std::find_if(starts_.rbegin(), starts_.rend(), [&](const Start& one) { return one.after < position; });
  return start == starts_.rend() ? 0 : start->timeline;
}

bool Timelines::Contains(TimelineId timeline, Position position) const {
  TimelineId parent = 0;
  for (const Start& start : starts_) {
    if (parent == timeline) return position <= start.after;
    parent = start.timeline;
  }
  return parent == timeline;
}

InputPosition LogIdentity::ToInput() const {
  return {std::string(kSource), absl::StrCat(FormatTimeline(id), "@", after.value())};
}

std::optional<std::string> JournalTopicOf(std::string_view value) {
  if (value == kLeftCluster) return std::nullopt;
  std::string_view topic;
  if (!value.starts_with('\1')) return "TOPIC";  // of a later release
  value.remove_prefix(1);
  return ConsumeLengthPrefixed(value, topic) ? std::string(topic) : "TOPIC";
}

}  // namespace daybook::store::internal
