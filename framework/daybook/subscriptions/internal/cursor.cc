#include "daybook/subscriptions/internal/cursor.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/subscriptions/internal/filter.h"

namespace daybook::subscriptions::internal {
namespace {

using store::internal::Lineage;
using store::internal::LogMark;

absl::Status LogReplaced(const std::string& evidence) {
  return WithReason(absl::FailedPreconditionError(absl::StrCat(
                        "The cursor does not belong to this log: ", evidence,
                        ". The service was restored or replaced, or the cursor is from another service. Check the "
                        "address; if it is right, discard the subscriber's data and subscribe from the beginning.")),
                    "LOG_REPLACED");
}

absl::StatusOr<std::vector<LogMark>> ParseMarks(absl::string_view text) {
  std::vector<LogMark> marks;
  for (absl::string_view part : absl::StrSplit(text, ',')) {
    const bool is_next = absl::ConsumePrefix(&part, absl::StrCat(marks.size(), ":"));
    const std::optional<LogMark> mark = is_next ? LogMark::Parse(ToStd(part)) : std::nullopt;
    if (!mark) return BadParameter("after", "expected the cursor of a page, \"end\", or nothing for the beginning.");
    marks.push_back(*mark);
  }
  return marks;
}

}  // namespace

absl::StatusOr<Cursor> Cursor::Parse(std::string_view text, const std::vector<runtime::Partition*>& partitions) {
  const absl::string_view trimmed = absl::StripAsciiWhitespace(ToAbsl(text));
  Cursor cursor;
  cursor.is_end_ = absl::EqualsIgnoreCase(trimmed, "end");
  std::vector<LogMark> marks(partitions.size());
  if (!trimmed.empty() && !cursor.is_end_) {
    DAYBOOK_ASSIGN_OR_RETURN(marks, ParseMarks(trimmed));
  }
  if (marks.size() != partitions.size()) {
    return LogReplaced(absl::StrCat("it has ", marks.size(), " partitions, and the log has ", partitions.size()));
  }
  for (std::size_t i = 0; i < marks.size(); ++i) {
    cursor.places_.push_back({partitions[i], marks[i].position, marks[i], std::nullopt});
  }
  return cursor;
}

absl::StatusOr<bool> Cursor::Verify() {
  // All barriers are requested together, so "end" includes every command that completed before the request.
  for (std::size_t i = verified_; i < places_.size(); ++i) {
    Place& place = places_[i];
    const bool needs_barrier = is_end_ || place.position > log(i).DurableWatermark();
    if (needs_barrier && !place.barrier) place.barrier = place.partition->RequestBarrier();
  }
  for (; verified_ < places_.size(); ++verified_) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_verified, VerifyPlace(places_[verified_]));
    if (!is_verified) return false;
  }
  return true;
}

absl::StatusOr<bool> Cursor::VerifyPlace(Place& place) const {
  const bool is_current =
      !place.barrier || place.partition->HasReachedBarrier(*place.barrier);  // before the log is read
  store::EventStore& events = place.partition->store();
  if (is_end_) {
    place.position = events.DurableWatermark();
    return is_current;
  }
  DAYBOOK_ASSIGN_OR_RETURN(const Lineage lineage, store::internal::LineageOf(events, place.mark));
  if (lineage == Lineage::kContinues) return true;
  if (lineage == Lineage::kBehind && !is_current) return false;
  return LogReplaced(absl::StrCat("partition ", verified_,
                                  lineage == Lineage::kBehind ? " ends before" : " has a different event at",
                                  " position ", place.position.value()));
}

std::uint64_t Cursor::PositionSum() const {
  std::uint64_t sum = 0;
  for (const Place& place : places_) sum += place.position.value();
  return sum;
}

bool Cursor::IsAtEnd() const {
  return std::all_of(places_.begin(), places_.end(),
                     [](const Place& place) { return place.position >= place.partition->store().DurableWatermark(); });
}

absl::StatusOr<std::string> Cursor::Format() {
  std::string text;
  for (std::size_t i = 0; i < places_.size(); ++i) {
    Place& place = places_[i];
    if (place.mark.position != place.position) {
      DAYBOOK_ASSIGN_OR_RETURN(const std::optional<LogMark> mark, store::internal::MarkAt(log(i), place.position));
      if (!mark) return absl::DataLossError(absl::StrCat("partition ", i, " lacks position ", place.position.value()));
      place.mark = *mark;
    }
    absl::StrAppend(&text, i == 0 ? "" : ",", i, ":", place.mark.ToString());
  }
  return text;
}

}  // namespace daybook::subscriptions::internal
