#include "beneficiary/migration/switch/daybook_watch.h"

#include <algorithm>
#include <boost/json.hpp>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"

namespace beneficiary::switching {

namespace json = boost::json;
using daybook::Timestamp;
using daybook::app::ProcessReport;
using daybook::app::ProcessWatch;

namespace {

// One gateway takes over from another within this time.
constexpr absl::Duration kTakeover = absl::Seconds(15);

// It is a gateway that does not publish: another one should.
bool Waits(const ProcessReport& report) {
  boost::system::error_code error;
  const json::value page = json::parse(report.status, error);
  if (error) return false;
  const json::value* const phase = page.find_pointer("/phase", error);
  return phase != nullptr && phase->is_string() && *phase != "active";
}

// Without a change for longer, nothing is known of how long one takes.
constexpr absl::Duration kRecent = absl::Seconds(20);

std::optional<Timestamp> TimeAt(const json::value& document, std::string_view pointer) {
  boost::system::error_code error;
  const json::value* const text = document.find_pointer(pointer, error);
  if (text == nullptr || !text->is_string()) return std::nullopt;
  const absl::StatusOr<Timestamp> time = daybook::ParseTimestamp(std::string_view(text->get_string()));
  return time.ok() ? std::optional(*time) : std::nullopt;
}

}  // namespace

std::optional<absl::Duration> BehindOf(const std::string& status) {
  boost::system::error_code error;
  const json::value page = json::parse(status, error);
  if (error) return std::nullopt;
  const std::optional<Timestamp> now = TimeAt(page, "/at");
  const json::value* const models = page.find_pointer("/models", error);
  if (!now || models == nullptr || !models->is_array()) return std::nullopt;
  std::optional<absl::Duration> behind;
  for (const json::value& model : models->get_array()) {
    const std::optional<Timestamp> shown = TimeAt(model, "/last_shown_at");
    const json::value* const stages = model.find_pointer("/stages", error);
    if (!shown || now->micros() - shown->micros() > absl::ToInt64Microseconds(kRecent)) continue;
    if (stages == nullptr || !stages->is_array()) continue;
    for (const json::value& stage : stages->get_array()) {
      const json::value* const name = stage.find_pointer("/stage", error);
      const json::value* const longest = stage.find_pointer("/recent_max_ms", error);
      if (name == nullptr || *name != "bos_to_model" || longest == nullptr || !longest->is_number()) continue;
      behind = std::max(behind.value_or(absl::ZeroDuration()), absl::Milliseconds(longest->to_number<double>()));
    }
  }
  return behind;
}

absl::StatusOr<std::unique_ptr<DaybookWatch>> DaybookWatch::Start(const DaybookProcesses& processes) {
  std::unique_ptr<DaybookWatch> watch(new DaybookWatch());
  const auto add = [&](const char* name, const char* program,
                       const std::vector<std::string>& addresses) -> absl::Status {
    if (addresses.empty()) return absl::OkStatus();
    DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<ProcessWatch> started, ProcessWatch::Start({.addresses = addresses}));
    watch->stages_.push_back({{name, program}, std::move(started)});
    return absl::OkStatus();
  };
  DAYBOOK_RETURN_IF_ERROR(add("gateway", "the gateway", processes.gateways));
  DAYBOOK_RETURN_IF_ERROR(add("command service", "the command service", processes.command_services));
  DAYBOOK_RETURN_IF_ERROR(add("query service", "the query service", processes.query_services));
  return watch;
}

std::optional<Trouble> DaybookWatch::AllWait(const std::vector<ProcessReport>& reports, absl::Duration now) const {
  const auto works = [](const ProcessReport& report) { return report.ready && !Waits(report); };
  const std::int64_t published_at = published_at_;
  if (published_at == 0 || std::any_of(reports.begin(), reports.end(), works)) {
    published_at_ = absl::ToInt64Microseconds(now);
    return std::nullopt;
  }
  const absl::Duration lasted = now - absl::Microseconds(published_at);
  if (lasted < kTakeover) return std::nullopt;
  return Trouble{Trouble::Kind::kFault, lasted, "no gateway is active, and the running gateways are on standby",
                 absl::StrCat("Restart a gateway that hangs. If none does, see what http://", reports.front().address,
                              "/readyz?verbose says.")};
}

Following DaybookWatch::Now(absl::Duration now) const {
  if (stages_.empty()) return {};
  Following following = {.state = Following::State::kFollows, .is_watched = true};
  // A stage can be behind because a later one has stopped, so all are asked. Among equals, the earliest counts.
  std::optional<Trouble> root;
  for (const Stage& stage : stages_) {
    const std::vector<ProcessReport> reports = stage.watch->reports();
    if (reports.empty()) return {.is_watched = true};  // they are being asked for the first time
    std::optional<Trouble> trouble = Diagnose(stage.role, reports, now);
    if (!trouble && stage.role.name == "gateway") trouble = AllWait(reports, now);
    if (trouble) {
      if (!root || trouble->kind < root->kind) root = std::move(trouble);
      continue;
    }
    const auto ready = std::find_if(reports.begin(), reports.end(), [](const auto& one) { return one.ready; });
    following.behind = BehindOf(ready->status);  // the last stage is the one that knows
    if (following.IsLate()) {
      following.next_step = absl::StrCat("Check http://", ready->address, "/status?text for the slow stage.");
    }
  }
  if (!root) return following;
  return {.state = Following::State::kDoesNot,
          .is_watched = true,
          .lasted = root->lasted,
          .why = root->why,
          .next_step = root->next_step};
}

}  // namespace beneficiary::switching
