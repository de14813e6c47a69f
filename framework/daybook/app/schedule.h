#ifndef DAYBOOK_APP_SCHEDULE_H_
#define DAYBOOK_APP_SCHEDULE_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/civil_time.h"
#include "absl/time/time.h"

namespace daybook {

// Which ticks follow when several due times have passed, as after an outage.
enum class Missed { kAll, kLatest };

// The due times of App::Every: a period, or a local time of day.
//
//   app.Every("overdue", std::chrono::minutes(5));
//   app.Every("end-of-day", daybook::Daily("17:00", "Europe/London"));
//
// Thread safety: a value type.
class Schedule {
 public:
  // Due at each multiple of the period since 1970 UTC. The period is from one second to 366 days.
  Schedule(absl::Duration period);  // NOLINT(google-explicit-constructor)
  template <class Rep, class Period>
  Schedule(std::chrono::duration<Rep, Period> period)  // NOLINT(google-explicit-constructor)
      : Schedule(absl::Seconds(std::chrono::duration<double>(period).count())) {}

  // Returns kInvalidArgument if the arguments were invalid. A service with such a schedule does not start.
  const absl::Status& status() const { return status_; }

  // Return the first due time after `time`, and the last one up to it. Precondition (checked): status() is OK, and
  // `time` is finite.
  absl::Time FirstAfter(absl::Time time) const;
  absl::Time LastUpTo(absl::Time time) const;
  // Returns the local date to which a tick at `time` belongs, or nullopt if the schedule is not daily.
  std::optional<absl::CivilDay> DateOf(absl::Time time) const;

 private:
  friend Schedule Daily(std::string_view time, std::string_view zone);

  absl::Time DueOn(absl::CivilDay day) const;

  absl::Status status_;
  absl::Duration period_;
  std::optional<absl::TimeZone> zone_;  // set if it is daily
  std::int64_t second_of_day_ = 0;
};

// Due once a day at a local time, "17:00" or "17:00:30", in an IANA time zone. A time that occurs twice is due the
// first time. A skipped time is due when the clocks change. Every zone but "UTC" needs the system's tzdata.
Schedule Daily(std::string_view time, std::string_view zone);

}  // namespace daybook

#endif  // DAYBOOK_APP_SCHEDULE_H_
