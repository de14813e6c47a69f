#include "daybook/app/schedule.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/strings.h"

namespace daybook {
namespace {

std::optional<int> ParseSecondOfDay(absl::string_view time) {
  std::vector<std::string> fields = absl::StrSplit(absl::StripAsciiWhitespace(time), ':');
  if (fields.size() == 2) fields.emplace_back("00");
  if (fields[0].size() == 1) fields[0] = absl::StrCat("0", fields[0]);
  if (fields.size() != 3) return std::nullopt;
  int second = 0;
  for (const std::string& field : fields) {
    int value = 0;
    const bool has_two_digits = field.size() == 2 && std::ranges::all_of(field, absl::ascii_isdigit);
    if (!has_two_digits || !absl::SimpleAtoi(field, &value) || value >= 60) return std::nullopt;
    second = second * 60 + value;
  }
  return second < 24 * 3600 ? std::optional(second) : std::nullopt;
}

}  // namespace

Schedule::Schedule(absl::Duration period) : period_(absl::Trunc(period, absl::Microseconds(1))) {
  if (period >= absl::Seconds(1) && period <= absl::Hours(366 * 24)) return;
  status_ = absl::InvalidArgumentError("the period must be from 1s to 366 days, not " + absl::FormatDuration(period));
}

Schedule Daily(std::string_view time, std::string_view zone) {
  Schedule daily(absl::Hours(24));
  const std::optional<int> second = ParseSecondOfDay(ToAbsl(time));
  daily.second_of_day_ = second.value_or(0);
  const std::string name(absl::StripAsciiWhitespace(ToAbsl(zone)));
  // Abseil also loads "localtime" and paths, which can differ between instances.
  const bool is_iana_name = !name.empty() && absl::ascii_isupper(static_cast<unsigned char>(name[0]));
  if (!second) {
    daily.status_ = absl::InvalidArgumentError(
        absl::StrCat("\"", ToAbsl(time), "\" is not a time of day. Write HH:MM or HH:MM:SS, from 00:00 to 23:59:59"));
  } else if (!is_iana_name || !absl::LoadTimeZone(name, &daily.zone_.emplace())) {
    daily.status_ = absl::InvalidArgumentError(absl::StrCat(
        "the time zone \"", name, "\" is unknown. Use an exact IANA name such as Europe/London, and install tzdata"));
  }
  return daily;
}

absl::Time Schedule::DueOn(absl::CivilDay day) const {
  const absl::TimeZone::TimeInfo local = zone_->At(absl::CivilSecond(day) + second_of_day_);
  return local.kind == absl::TimeZone::TimeInfo::SKIPPED ? local.trans : local.pre;
}

absl::Time Schedule::LastUpTo(absl::Time time) const {
  DAYBOOK_CHECK(status_.ok(), "the schedule is valid");
  DAYBOOK_CHECK(time > absl::InfinitePast() && time < absl::InfiniteFuture(), "the time is finite");
  if (!zone_) return absl::UnixEpoch() + absl::Floor(time - absl::UnixEpoch(), period_);
  absl::CivilDay day = absl::ToCivilDay(time, *zone_) + 1;  // clocks can go back across midnight
  while (DueOn(day) > time) --day;
  return DueOn(day);
}

std::optional<absl::CivilDay> Schedule::DateOf(absl::Time time) const {
  if (!zone_) return std::nullopt;
  const absl::CivilDay day = absl::ToCivilDay(time, *zone_);
  return DueOn(day - 1) == time ? day - 1 : day;  // a skipped time can be due after midnight
}

absl::Time Schedule::FirstAfter(absl::Time time) const {
  const absl::Time last = LastUpTo(time);
  if (!zone_) return last + period_;
  absl::CivilDay day = absl::ToCivilDay(last, *zone_);
  while (DueOn(day) <= time) ++day;
  return DueOn(day);
}

}  // namespace daybook
