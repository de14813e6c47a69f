#include "daybook/tool/erasures_command.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <iostream>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/core/stream_id.h"
#include "daybook/http/query.h"
#include "daybook/tool/admin_client.h"
#include "daybook/tool/arguments.h"
#include "daybook/tool/plain_text.h"

namespace daybook::tool {

namespace json = boost::json;

namespace {

constexpr const char* kErasuresUsage =
    R"(usage: daybook erasures [SERVICE] [sweep | --stream=STREAM] [--limit=N] [--json]

Shows each erasure of personal data, the places that may still hold a copy, and until when. SERVICE is the
--admin_address of a running service on this machine; without it, 127.0.0.1:9091.

  daybook erasures 127.0.0.1:9091                      the pending erasures, then the newest swept ones
  daybook erasures 127.0.0.1:9091 --stream=account/7   the erasures of one stream
  daybook erasures 127.0.0.1:9091 sweep                remove erased data from the files now, which cannot be undone

`sweep` waits for the sweep, and fails if an erasure had to be skipped. It also ends the day for which a first sweep
waits. Each instance sweeps only its own data directory. With --copies, `sweep` includes all instances, and an erasure
counts as swept only when all of them have swept it.

  --admin=ADDRESS   the same as SERVICE
  --forget=ADDRESS  stop waiting for the absent instance with this cluster address; delete its data directory first
  --limit=N         list at most N erasures; the default is 20, and the maximum 10000
  --json            print JSON
)";

constexpr std::uint64_t kErasuresShown = 20;
constexpr std::uint64_t kErasuresShownMax = 10'000;

absl::StatusOr<json::value> AskAboutErasures(const std::string& service, http::Method method,
                                             const std::string& target) {
  absl::StatusOr<json::value> response = AskAdminForJson(service, method, target);
  if (!absl::IsNotFound(response.status())) return response;
  return absl::FailedPreconditionError(
      absl::StrCat(service, " does not track erasures. Use the --admin_address of a service that has erasure::Sweep() ",
                   "and personal fields, stores its log on disk, and has no history conflict"));
}

absl::Status AwaitSweep(const std::string& service) {
  DAYBOOK_ASSIGN_OR_RETURN(const json::value ticket, AskAboutErasures(service, http::Method::kPost, "/erasures/sweep"));
  for (json::value shown;;) {
    const absl::StatusOr<json::value> response = AskAboutErasures(service, http::Method::kGet, "/erasures/sweep");
    if (!response.ok()) return Annotate(response.status(), "the sweep may be unfinished, and is safe to repeat");
    const json::value& sweep = *response;
    if (sweep.at("sweeps").to_number<std::uint64_t>() >= ticket.at("sweeps").to_number<std::uint64_t>()) break;
    const json::value& activity = sweep.at("activity");
    if (activity != shown && !activity.is_null()) std::cerr << PlainText(activity) << "\n";
    shown = activity;
    daybook::internal::Sleep(absl::Milliseconds(100));
  }
  return absl::OkStatus();
}

// Drops the fraction of a second.
std::string ShortTime(const json::value& time) {
  const std::string text = PlainText(time);
  return text.ends_with('Z') ? text.substr(0, text.rfind('.')) + "Z" : text;
}

void PrintStreams(const json::value& streams, const char* heading, std::ostream& out) {
  if (!streams.as_array().empty()) out << "\n" << heading << "\n";
  for (const json::value& stream : streams.as_array()) out << "  " << PlainText(stream) << "\n";
}

void PrintSweepState(const json::value& report, std::ostream& out) {
  if (report.at("sweep_interval").is_null()) {
    out << "The sweep is off, so erased data stays in the files. Remove --erasure_sweep=never.\n";
  } else {
    out << "The sweep runs every " << PlainText(report.at("sweep_interval")) << ".";
    if (!report.at("last_sweep_at").is_null()) out << " Last: " << ShortTime(report.at("last_sweep_at")) << ".";
    if (report.at("activity").is_null()) {
      out << " Next: " << ShortTime(report.at("next_sweep_at")) << ".\n";
    } else {
      out << " Now: " << PlainText(report.at("activity")) << ".\n";
    }
  }
  if (!report.at("error").is_null()) out << "ERROR: " << PlainText(report.at("error")) << "\n";
  if (!report.at("has_log").as_bool()) {
    out << "This process has no log. A sweep removes deleted and overwritten rows from its files.\n";
    return;
  }
  out << "Pending: " << PlainText(report.at("pending")) << ". Blocked: " << PlainText(report.at("blocked")) << ".\n";
  if (const json::value* const absent = report.as_object().if_contains("absent_instances")) {
    PrintStreams(*absent, "These instances do not respond, and may still hold erased data:", out);
  }
  PrintStreams(report.at("missing_streams"),
               "A restore has undone these erasures, so their data is WITHHELD. Send their commands again:", out);
  PrintStreams(report.at("recreated_streams"),
               "A restore lost these erased streams, and they have been written again. Erase each again. If it now "
               "belongs to\nsomebody else, stop the service, and delete its lines from the register:",
               out);
}

void PrintErasure(const json::value& erasure, std::ostream& out) {
  out << "\n"
      << PlainText(erasure.at("stream")) << "  revision " << PlainText(erasure.at("revision")) << "  requested "
      << ShortTime(erasure.at("requested_at")) << "  " << PlainText(erasure.at("state"));
  if (!erasure.at("swept_at").is_null()) out << " " << ShortTime(erasure.at("swept_at"));
  if (!erasure.at("reason").is_null()) out << ": " << PlainText(erasure.at("reason"));
  out << "\n";
  for (const json::value& copy : erasure.at("copies").as_array()) {
    if (copy.at("until") == "unknown") continue;  // listed once, below
    std::string until = (copy.at("until") == "indefinitely" ? "" : "until ") + ShortTime(copy.at("until"));
    until.resize(std::max<std::size_t>(until.size(), 26), ' ');
    out << "  " << until << "  " << PlainText(copy.at("place")) << "\n";
  }
}

void PrintPlaces(const json::value& report, const char* lifetime, const char* heading, std::ostream& out) {
  for (const json::value& place : report.at("places").as_array()) {
    if (place.at("lifetime") != lifetime) continue;
    out << std::exchange(heading, "") << "  " << PlainText(place.at("place"));
    out << (place.at("remedy") == "" ? "" : ": " + PlainText(place.at("remedy"))) << "\n";
  }
}

void PrintErasures(const json::value& report, const std::string& stream, std::ostream& out) {
  PrintSweepState(report, out);
  const json::array& erasures = report.at("erasures").as_array();
  if (erasures.empty() && report.at("has_log").as_bool()) {
    out << "\nThe log has no erasing events" << (stream.empty() ? "" : " of " + stream) << ".\n";
  }
  for (const json::value& erasure : erasures) PrintErasure(erasure, out);
  if (report.at("has_more").as_bool()) out << "\nThere are more: use --limit or --stream.\n";
  if (erasures.empty() && report.at("has_log").as_bool()) return;
  PrintPlaces(report, "infinite", "\nCopies in these places do not expire:\n", out);
  PrintPlaces(report, "unknown", "\nIt is unknown whether these places hold copies:\n", out);
}

absl::Status CheckSwept(const std::string& service) {
  DAYBOOK_ASSIGN_OR_RETURN(const json::value report,
                           AskAboutErasures(service, http::Method::kGet, "/erasures?limit=1"));
  if (!report.at("error").is_null()) {
    return absl::FailedPreconditionError(PlainText(report.at("error")));
  }
  if (report.at("missing") != 0 || report.at("recreated") != 0) {
    return absl::FailedPreconditionError("a restore has undone erasures, which must be repeated");
  }
  const json::array& oldest = report.at("erasures").as_array();  // a skipped erasure is older than any new one
  if (oldest.empty() || oldest[0].at("reason").is_null()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the sweep skipped ", PlainText(oldest[0].at("stream")), ": ", PlainText(oldest[0].at("reason"))));
}

absl::Status RunErasures(const std::vector<std::string>& arguments, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const Arguments given,
                           Arguments::Parse("erasures", arguments, {"admin=", "stream=", "limit=", "forget=", "json"}));
  std::vector<std::string> words = given.words();
  const bool sweeps = std::erase(words, "sweep") > 0;
  if (given.Has("admin")) words.push_back(given.Value("admin").value_or(""));
  if (words.size() > 1)
    return absl::InvalidArgumentError("invalid combination of arguments; see daybook erasures --help");
  const std::string service = words.empty() ? "127.0.0.1:9091" : words[0];
  if (!IsAdminAddress(service)) {
    return absl::FailedPreconditionError(
        absl::StrCat(service, " is not an address: start the service, and give its --admin_address"));
  }
  if (sweeps && given.Has("stream")) {
    return absl::InvalidArgumentError("a sweep covers all pending erasures, so it does not take --stream");
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::uint64_t> limit, given.Number("limit", 1));
  if (limit > kErasuresShownMax) return absl::InvalidArgumentError("--limit must be at most 10000");
  const std::string stream = given.Value("stream").value_or("");
  if (given.Has("stream") && !StreamId::Parse(stream)) {
    return absl::InvalidArgumentError("--stream must be CATEGORY/KEY, as in account/7");
  }
  const std::string target =
      absl::StrCat("/erasures?limit=", limit.value_or(kErasuresShown), "&stream=", http::PercentEncode(stream));
  DAYBOOK_ASSIGN_OR_RETURN(json::value report, AskAboutErasures(service, http::Method::kGet, target));
  if (const std::optional<std::string> address = given.Value("forget")) {
    DAYBOOK_RETURN_IF_ERROR(
        AskAdmin(service, http::Method::kDelete, "/erasures/instances/" + http::PercentEncode(*address)).status());
    DAYBOOK_ASSIGN_OR_RETURN(report, AskAboutErasures(service, http::Method::kGet, target));
  }
  if (sweeps) {  // only now, so that an invalid option rewrites nothing
    DAYBOOK_RETURN_IF_ERROR(AwaitSweep(service));
    DAYBOOK_ASSIGN_OR_RETURN(report, AskAboutErasures(service, http::Method::kGet, target));
  }
  if (given.Has("json")) {
    out << json::serialize(report) << "\n";
  } else {
    PrintErasures(report, stream, out);
  }
  return sweeps ? CheckSwept(service) : absl::OkStatus();
}

}  // namespace

Subcommand ErasuresCommand() {
  return {"erasures", "show erasures of personal data, and sweep", kErasuresUsage, &RunErasures};
}

}  // namespace daybook::tool
