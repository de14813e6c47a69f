#include "beneficiary/migration/switch/health_watch.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "beneficiary/migration/switch/diagnosis.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"

namespace beneficiary::switching {

namespace json = boost::json;
using daybook::app::ProcessReport;
using daybook::app::ProcessWatch;

namespace {

constexpr absl::Duration kWatchInterval = absl::Milliseconds(500);
constexpr absl::Duration kWriteBackPatience = absl::Minutes(5);  // as the alert ChangesWaitForBos

// The log lines of one condition.
struct OutageLines {
  std::string_view lasts;
  std::string_view ends;
};

// An empty `next_step`: the condition does not hold.
void LogOutage(internal::Outage& outage, OutageLines lines, const std::string& cause, const std::string& next_step) {
  const absl::Duration now = daybook::MonotonicNow();
  const auto news = next_step.empty() ? outage.End(now) : outage.Add(cause, now);
  if (!news) return;
  const std::int64_t seconds = absl::ToInt64Seconds(news->lasted);
  if (next_step.empty()) return daybook::Log(daybook::LogLevel::kInfo, lines.ends, {{"seconds", seconds}});
  daybook::Log(daybook::LogLevel::kWarning, lines.lasts, {{"cause", cause}, {"seconds", seconds}, {"next", next_step}});
}

}  // namespace

WriteHealth::Backlog BacklogOf(const std::vector<ProcessReport>& reports, daybook::Timestamp now) {
  WriteHealth::Backlog backlog;
  std::string refused_at;
  std::string oldest_at;
  for (const ProcessReport& report : reports) {
    boost::system::error_code error;
    const json::value page = json::parse(report.status, error);
    if (error) continue;
    const json::value* const refused = page.find_pointer("/refused_count", error);
    if (refused != nullptr && refused->is_int64() && refused->get_int64() > 0) {
      backlog.refused += static_cast<std::uint64_t>(refused->get_int64());
      refused_at = report.address;
    }
    const json::value* const since = page.find_pointer("/waiting/0/since", error);
    if (since == nullptr || !since->is_string()) continue;
    const absl::StatusOr<daybook::Timestamp> time = daybook::ParseTimestamp(std::string_view(since->get_string()));
    const absl::Duration age = time.ok() ? absl::Microseconds(now.micros() - time->micros()) : absl::ZeroDuration();
    if (age <= backlog.oldest) continue;
    backlog.oldest = age;
    oldest_at = report.address;
  }
  if (backlog.refused > 0) {
    backlog.next_step = absl::StrCat("Open http://", refused_at, "/write-back and resolve each refused change.");
  } else if (backlog.oldest > kWriteBackPatience) {
    backlog.next_step = absl::StrCat("Check BOS, and see the pending changes at http://", oldest_at, "/write-back.");
  }
  return backlog;
}

std::uint64_t UnreportedPartitions(const std::vector<ProcessReport>& reports) {
  std::uint64_t partitions = 0;
  std::set<std::int64_t> reported;
  for (const ProcessReport& report : reports) {
    boost::system::error_code error;
    const json::value page = json::parse(report.status, error);
    if (error) continue;
    const json::value* const all = page.find_pointer("/partitions", error);
    const json::value* const led = page.find_pointer("/led_partitions", error);
    if (all == nullptr || !all->is_int64() || led == nullptr || !led->is_array()) continue;
    partitions = std::max(partitions, static_cast<std::uint64_t>(all->get_int64()));
    for (const json::value& number : led->get_array()) {
      if (number.is_int64()) reported.insert(number.get_int64());
    }
  }
  return partitions - std::min<std::uint64_t>(partitions, reported.size());
}

absl::StatusOr<std::unique_ptr<HealthWatch>> HealthWatch::Start(const std::vector<std::string>& writers, Parts parts) {
  std::unique_ptr<ProcessWatch> watch;
  if (!writers.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(watch, ProcessWatch::Start({.addresses = writers, .status_path = "/write-back"}));
  }
  return std::unique_ptr<HealthWatch>(new HealthWatch(std::move(parts), std::move(watch)));
}

HealthWatch::HealthWatch(Parts parts, std::unique_ptr<ProcessWatch> writers)
    : parts_(std::move(parts)), writers_(std::move(writers)), thread_([this] {
        do {
          ForgetPastFailures();
          LogChanges();
        } while (!stopping_.WaitForNotificationWithTimeout(kWatchInterval));
      }) {}

HealthWatch::~HealthWatch() { stopping_.Notify(); }

std::vector<ProcessReport> HealthWatch::reports() const {
  return writers_ == nullptr ? std::vector<ProcessReport>() : writers_->reports();
}

WriteHealth HealthWatch::writes() const {
  const std::vector<ProcessReport> writers = reports();
  WriteHealth health;
  const std::shared_ptr<const Modes> modes = parts_.write_modes.Current();
  for (const Side side : {Side::kBos, Side::kDaybook}) {
    if (modes->Chooses(side)) health.failing[static_cast<std::size_t>(side)] = parts_.failures.Of(side);
  }
  // Refused changes stay when their client has moved back to BOS.
  health.backlog = BacklogOf(writers, daybook::Clock::System().Now());
  if (!modes->Chooses(Side::kDaybook)) return health;
  health.lacks_address = writers_ == nullptr;
  health.unreported_partitions = UnreportedPartitions(writers);
  health.is_known = !writers.empty();
  if (health.is_known) health.writer = Diagnose({"writer", "beneficiary"}, writers, daybook::MonotonicNow());
  return health;
}

// The next write may be hours away. So a side that is back, or that owns no client, starts afresh.
void HealthWatch::ForgetPastFailures() {
  const std::vector<ProcessReport> writers = reports();
  const auto is_ready = [](const ProcessReport& report) { return report.ready; };
  const std::array<bool, 2> is_down = {parts_.evidence.recent().failing_for[0].has_value(),
                                       !writers.empty() && std::none_of(writers.begin(), writers.end(), is_ready)};
  for (const Side side : {Side::kBos, Side::kDaybook}) {
    const auto index = static_cast<std::size_t>(side);
    const bool owns = parts_.write_modes.Current()->Chooses(side);
    if ((was_down_[index] && !is_down[index]) || !owns) parts_.failures.Forget(side);
    was_down_[index] = is_down[index];
  }
}

void HealthWatch::LogChanges() {
  const WriteHealth health = writes();
  const Trouble writer = health.writer.value_or(Trouble());
  LogOutage(writer_outage_, {"writes go to Daybook, but no writer is ready", "the writer outage has ended"}, writer.why,
            writer.next_step);
  LogOutage(backlog_outage_, {"BOS lacks acknowledged changes", "the write-back backlog is cleared"},
            health.backlog.refused > 0 ? "BOS has refused them" : "they have not reached BOS",
            health.backlog.next_step);
  const Following following = parts_.following();
  LogOutage(following_outage_, {"Daybook does not follow BOS", "Daybook follows BOS again"}, following.why,
            following.state == Following::State::kDoesNot ? following.next_step : "");
}

}  // namespace beneficiary::switching
