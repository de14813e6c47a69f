#include "beneficiary/migration/switch/diagnosis.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "daybook/base/strings.h"

namespace beneficiary::switching {
namespace {

// The step for a reason code or phrase of /readyz. The example's docs/alerts.md names the same steps.
struct Remedy {
  std::string_view reason;
  std::string_view step;  // $READYZ stands for the URL
};

constexpr std::string_view kSeeReadyz = "See what $READYZ says.";
// Only the process knows which copy has what, and so which command keeps both.
constexpr std::string_view kKeepBothCopies =
    "Follow the instructions at $READYZ, which name the command to run. Keep the data directories and the topics: each "
    "may hold changes that the others lack.";
constexpr std::string_view kWaitForData = "Wait until everything has arrived.";

// Causes come before their effects: without brokers, connectors are silent, too.
constexpr Remedy kFaults[] = {
    {"HISTORY_CONFLICT", kKeepBothCopies},
    {"TOPIC_OF_ANOTHER_LOG", kKeepBothCopies},
    {"TOPIC_AHEAD_OF_LOG", kKeepBothCopies},
    {"BROKERS_AWAY",
     "Check the Kafka brokers, and the network to them. Daybook resumes automatically when they respond."},
    {"DATABASE_SILENT",
     "Make room on the disk of BOS's PostgreSQL if it is full: BOS can still serve reads in that state. If it is not "
     "full, restart the connector: POST /connectors/NAME/restart?includeTasks=true."},
    {"Kafka Connect does not answer", "Start Kafka Connect if it does not run, and restart it if it hangs."},
    {"CONNECTOR_SILENT",
     "Start Kafka Connect if it does not respond. Otherwise restart the connector's failed tasks there: POST "
     "/connectors/NAME/restart?includeTasks=true&onlyFailed=true. If none has failed, see whether the disk of BOS's "
     "PostgreSQL is full."},
    {"includeTasks",
     "Remove the cause that the connector names, then restart its failed tasks: POST "
     "/connectors/NAME/restart?includeTasks=true&onlyFailed=true."},
    {"PARTITION_POISONED", "Repair its disk or make room, then restart it."},
    {"No space", "Make room on its disk, then restart it."},
    {"check the disk", "Check its disk, then restart it."},
    {"check its disk", "Check its disk, then restart it."},
};

// These pass by themselves, unless they are the effect of another reason.
constexpr Remedy kDelays[] = {
    {"--consume_commands",
     "Wait while the backlog shrinks. If it does not, check that the partition has a leader on the page /cluster, "
     "and that every instance runs with --consume_commands."},
    {"FIRST_LOAD", kWaitForData},
    {"full snapshot", kWaitForData},
    {"to their end yet", kWaitForData},
    {"FALLEN_BEHIND", "Wait while the backlog shrinks. If it grows, the process needs more CPU time or a faster disk."},
    {"to its end yet", kWaitForData},
    {"not all published yet", kWaitForData},
    {" is at ", kSeeReadyz},  // a read model that catches up
    {"has not started", kSeeReadyz},
    {"has not begun", kSeeReadyz},
    {"is starting", kSeeReadyz},
    {"another process has", kSeeReadyz},  // a standby
};

// One failed check of a process.
struct Symptom {
  Trouble::Kind kind = Trouble::Kind::kUnknown;
  std::ptrdiff_t order = 0;  // within the kind
  Remedy remedy = {"", kSeeReadyz};
  std::string check;  // "events: TOPIC_AHEAD_OF_LOG: …"
  std::string address;
};

// /readyz joins its checks with "; ", which also occurs within their messages.
std::vector<std::string> SplitChecks(const std::string& why) {
  std::vector<std::string> checks;
  for (const absl::string_view part : absl::StrSplit(why, "; ")) {
    const std::size_t name_end = part.find_first_not_of("abcdefghijklmnopqrstuvwxyz_");
    if (checks.empty() || (name_end != part.npos && part.substr(name_end, 2) == ": ")) {
      checks.emplace_back(part);
    } else {
      absl::StrAppend(&checks.back(), "; ", part);
    }
  }
  return checks;
}

// Whether the check has a reason code, such as "NO_ROUTE:", that is not in kDelays.
bool HasOtherCode(const std::string& check) {
  for (absl::string_view word : absl::StrSplit(check, ' ', absl::SkipEmpty())) {
    if (word.back() != ':' || word.find('_') == word.npos) continue;
    word.remove_suffix(1);
    const auto is_code = [](char c) { return absl::ascii_isupper(static_cast<unsigned char>(c)) || c == '_'; };
    const auto is_it = [word](const Remedy& delay) { return delay.reason == daybook::ToStd(word); };
    if (std::all_of(word.begin(), word.end(), is_code) && std::none_of(std::begin(kDelays), std::end(kDelays), is_it)) {
      return true;
    }
  }
  return false;
}

Symptom Classify(const std::string& check, const std::string& address) {
  const auto is_named = [&check](const Remedy& remedy) { return check.find(remedy.reason) != std::string::npos; };
  const Remedy* const fault = std::find_if(std::begin(kFaults), std::end(kFaults), is_named);
  if (fault != std::end(kFaults)) return {Trouble::Kind::kFault, fault - std::begin(kFaults), *fault, check, address};
  const Remedy* const delay = std::find_if(std::begin(kDelays), std::end(kDelays), is_named);
  if (HasOtherCode(check)) return {.check = check, .address = address};
  if (delay == std::end(kDelays)) return {.order = 1, .check = check, .address = address};
  return {Trouble::Kind::kDelay, delay - std::begin(kDelays), *delay, check, address};
}

// The sentence that the next step is about, short enough to be read at a glance.
std::string Excerpt(const Symptom& symptom) {
  constexpr std::size_t kLengthMax = 240;
  const std::string& check = symptom.check;
  const std::size_t reason = check.find(symptom.remedy.reason);
  const std::size_t separator = check.rfind("; ", reason);
  const std::size_t begin = separator == std::string::npos ? 0 : separator + 2;
  const std::size_t end = std::min(check.find(". ", reason), check.find("; ", reason));
  std::string cause = check.substr(0, end).substr(begin);
  if (cause.size() <= kLengthMax) return cause;
  return absl::StrCat(cause.substr(0, std::min(cause.rfind(' ', kLengthMax), kLengthMax)), " …");
}

}  // namespace

std::optional<Trouble> Diagnose(const Role& role, const std::vector<daybook::app::ProcessReport>& reports,
                                absl::Duration now) {
  std::vector<Symptom> symptoms;
  absl::Duration ready_at = reports.front().ready_at;
  for (const daybook::app::ProcessReport& report : reports) {
    if (report.ready) return std::nullopt;
    ready_at = std::max(ready_at, report.ready_at);
    if (!report.answers) continue;  // one that responds says more
    for (const std::string& check : SplitChecks(report.why)) symptoms.push_back(Classify(check, report.address));
  }
  if (symptoms.empty()) {
    return Trouble{Trouble::Kind::kFault, now - ready_at, absl::StrCat("the ", role.name, " does not respond"),
                   absl::StrCat("Start ", role.program,
                                " if it does not run, and restart it if it hangs. Its log says why it exited.")};
  }
  const Symptom& root = *std::min_element(symptoms.begin(), symptoms.end(), [](const Symptom& a, const Symptom& b) {
    return std::pair(a.kind, a.order) < std::pair(b.kind, b.order);
  });
  const std::string readyz =
      absl::StrCat(absl::StrContains(root.address, "://") ? "" : "http://", root.address, "/readyz?verbose");
  return Trouble{root.kind, now - ready_at, absl::StrCat("the ", role.name, " is not ready (", Excerpt(root), ")"),
                 absl::StrReplaceAll(daybook::ToAbsl(root.remedy.step), {{"$READYZ", readyz}})};
}

}  // namespace beneficiary::switching
