#include "daybook/tool/sagas_command.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <iostream>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/http/query.h"
#include "daybook/tool/admin_client.h"
#include "daybook/tool/arguments.h"
#include "daybook/tool/plain_text.h"
#include "daybook/tool/terminal_text.h"

namespace daybook::tool {

namespace json = boost::json;

namespace {

constexpr char kSagasUsage[] = R"(usage: daybook sagas ADDRESS [COMMAND] [OPTIONS]

Lists the failing and stuck sagas and other process instances of a running service, and repairs them. ADDRESS is its
--admin_address. In a cluster, any instance will do, because it asks the leaders of all partitions.

  daybook sagas 127.0.0.1:9091                          list them, with step, age, attempts and the partner's response
  daybook sagas 127.0.0.1:9091 --running                list all that have not finished
  daybook sagas 127.0.0.1:9091 retry provisioning/7     retry one now, instead of after its backoff
  daybook sagas 127.0.0.1:9091 retry --all
  daybook sagas 127.0.0.1:9091 done provisioning/7 card --undo --note='Cancelled by phone' --yes
  daybook sagas 127.0.0.1:9091 failed provisioning/7 card --note='The bank has no such request' --yes

"done" says that the pending step has taken effect, and the saga continues. "failed" says that it has not: the saga then
compensates, or skips this undo. Ask the partner first, because Daybook cannot check either. The log records both.
To give up on commands that no aggregate accepts, use "failed" with the full name of their message as the step.

  --name=NAME           list, retry --all: only this saga or process manager
  --running             list: also the instances that do not fail
  --from=TIME           list: only those that reached their step at this time or later, as in 2026-03-01T12:00:00Z
  --to=TIME             list: only those that reached it at this time or earlier
  --all                 retry: all instances that wait for a retry
  --undo                done, failed: the pending action is the step's undo
  --note=TEXT           done, failed: why; required, and at most 1,000 bytes
  --response=JSON       done: the partner's response, if the call has one
  --response-type=NAME  done: the full name of the response's message, unless the call uses JsonCalls
  --yes                 done, failed: confirm it; without this, nothing is changed
  --json                print JSON; a list has one object per line
)";

constexpr absl::Duration kRetryAllTimeMax = absl::Minutes(10);

absl::Status WrongSagasCall() {
  return absl::InvalidArgumentError("invalid combination of arguments; see daybook sagas --help");
}

absl::StatusOr<std::vector<std::string>> ProcessNames(const Arguments& call) {
  const absl::StatusOr<json::value> all = AskAdminForJson(call.words()[0], http::Method::kGet, "/console/processes");
  if (absl::IsNotFound(all.status())) {
    return absl::FailedPreconditionError(
        absl::StrCat("the program at ", call.words()[0], " runs no sagas. Use the service that executes the commands"));
  }
  DAYBOOK_RETURN_IF_ERROR(all.status());
  auto names = json::value_to<std::vector<std::string>>(all->at("processes"));
  const std::optional<std::string> name = call.Value("name");
  if (!name) return names;
  if (std::ranges::count(names, *name) > 0) return std::vector{*name};
  return absl::NotFoundError(absl::StrCat(
      "--name=", *name, ": the service has only these: ", names.empty() ? "none" : absl::StrJoin(names, ", ")));
}

// Returns whether the service has asked the leaders of all partitions.
bool HasAllLeaders(const json::value& response) { return response.as_object().contains("has_all_leaders"); }

// Without this warning, an instance that leads nothing would seem to report a healthy cluster.
absl::Status WarnOfOtherLeaders(const Arguments& call) {
  const absl::StatusOr<json::value> cluster = AskAdminForJson(call.words()[0], http::Method::kGet, "/cluster");
  if (absl::IsNotFound(cluster.status())) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(cluster.status());
  const json::array& partitions = cluster->at("partitions").as_array();
  std::size_t elsewhere = 0;
  std::set<std::string> leaders;
  for (const json::value& partition : partitions) {
    if (partition.at("here").as_bool()) continue;
    ++elsewhere;
    const json::string* const leader = partition.at("owner").if_string();
    if (leader != nullptr && !leader->empty()) leaders.insert(TerminalText(std::string(*leader)));
  }
  if (elsewhere == 0) return absl::OkStatus();
  std::cerr << "This omits the failing calls of " << elsewhere << " of " << partitions.size()
            << " partitions. Repeat the command on their leaders: "
            << (leaders.empty() ? "none yet" : absl::StrJoin(leaders, ", ")) << "\n";
  return absl::OkStatus();
}

void PrintInstance(const json::value& one, std::ostream& out) {
  const auto text = [](const json::value& value) { return TerminalText(PlainText(value)); };
  const bool is_failing = one.at("is_failing").as_bool();
  out << text(one.at("stream")) << "  "
      << (one.at("is_stuck").as_bool() ? "stuck"
          : is_failing                 ? "failing"
                                       : "running");
  if (const std::string step = text(one.at("step")); !step.empty()) {
    out << "  "
        << (one.at("is_undo").as_bool()   ? "undo of "
            : one.at("is_wait").as_bool() ? "waiting at "
                                          : "")
        << "step " << step;
  }
  out << "  for " << absl::FormatDuration(absl::Seconds(one.at("age_seconds").to_number<std::int64_t>()));
  const auto attempts = one.at("attempts").to_number<std::uint64_t>();
  if (is_failing) out << "  " << attempts << (attempts == 1 ? " attempt" : " attempts");
  out << "\n";
  for (const json::value& problem : one.at("problems").as_array()) {
    const std::string call = text(problem.at("call"));
    out << "  " << (call.empty() ? "" : absl::StrCat("call \"", call, "\": ")) << text(problem.at("error")) << "\n";
    if (const std::string response = text(problem.at("response")); !response.empty()) {
      out << "  response: " << response << "\n";
    }
  }
}

absl::Status ListSagas(const Arguments& call, std::ostream& out) {
  std::string filter = call.Has("running") ? "" : "&failing=1";
  for (const std::string bound : {"from", "to"}) {
    const std::optional<std::string> time = call.Value(bound);
    if (time && !ParseTimestamp(*time).ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat("--", bound, "=", *time, ": give a time, as in 2026-03-01T12:00:00Z"));
    }
    if (time) absl::StrAppend(&filter, "&", bound, "=", http::PercentEncode(*time));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> names, ProcessNames(call));
  std::uint64_t listed = 0;
  bool is_whole = !names.empty();
  for (const std::string& name : names) {
    for (json::value cursor = ""; !cursor.is_null() && out.good();) {
      const std::string target =
          absl::StrCat("/console/processes?limit=1000&name=", name, filter, "&cursor=", PlainText(cursor));
      DAYBOOK_ASSIGN_OR_RETURN(const json::value page, AskAdminForJson(call.words()[0], http::Method::kGet, target));
      for (const json::value& one : page.at("instances").as_array()) {
        ++listed;
        if (call.Has("json")) {
          out << TerminalText(json::serialize(one)) << "\n";
        } else {
          PrintInstance(one, out);
        }
      }
      cursor = page.at("next");
      is_whole = is_whole && HasAllLeaders(page);
    }
  }
  if (!call.Has("json")) out << listed << (call.Has("running") ? " running\n" : " failing or stuck\n");
  return is_whole ? absl::OkStatus() : WarnOfOtherLeaders(call);
}

absl::Status RetrySagas(const Arguments& call, std::ostream& out) {
  if (call.Has("all") ? call.words().size() != 2 : call.words().size() != 3 || call.Has("name"))
    return WrongSagasCall();
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<std::string> queries, ProcessNames(call));
  for (std::string& name : queries) name.insert(0, "all&name=");
  if (!call.Has("all")) queries = {"stream=" + http::PercentEncode(call.words()[2])};
  std::uint64_t retried = 0;
  bool is_whole = !queries.empty();
  for (const std::string& query : queries) {
    DAYBOOK_ASSIGN_OR_RETURN(
        const json::value response,
        AskAdminForJson(call.words()[0], http::Method::kPost, "/console/processes:retry?" + query, kRetryAllTimeMax));
    retried += response.at("retried").to_number<std::uint64_t>();
    is_whole = is_whole && HasAllLeaders(response);
  }
  if (call.Has("json")) {
    out << json::serialize(json::object{{"retried", retried}}) << "\n";
  } else {
    out << retried << " retried\n";
  }
  return call.Has("all") && !is_whole ? WarnOfOtherLeaders(call) : absl::OkStatus();
}

absl::Status ResolveSaga(const Arguments& call, std::ostream& out) {
  const std::vector<std::string>& words = call.words();
  if (words.size() != 4) return WrongSagasCall();
  if (!call.Has("note")) return absl::InvalidArgumentError("say why with --note. The log records it");
  const std::string& outcome = words[1];
  const std::string what =
      absl::StrCat(call.Has("undo") ? "the undo of " : "", "step ", words[3], " of ", words[2], " as ", outcome);
  if (!call.Has("yes")) {
    return absl::InvalidArgumentError(
        absl::StrCat("nothing was changed. Add --yes to mark ", what, ". This cannot be taken back"));
  }
  json::object body = {{"note", *call.Value("note")}};
  if (const auto response = call.Value("response")) body["response"] = *response;
  if (const auto type = call.Value("response-type")) body["response_type"] = *type;
  const std::string target =
      absl::StrCat("/console/processes:resolve?stream=", http::PercentEncode(words[2]),
                   "&step=", http::PercentEncode(words[3]), call.Has("undo") ? "&undo" : "", "&outcome=", outcome);
  DAYBOOK_ASSIGN_OR_RETURN(const json::value response, AskAdminForJson(words[0], http::Method::kPost, target,
                                                                       absl::Minutes(1), json::serialize(body)));
  out << (call.Has("json") ? json::serialize(response) : absl::StrCat("Marked ", TerminalText(what), ".")) << "\n";
  return absl::OkStatus();
}

absl::Status RunSagas(const std::vector<std::string>& arguments, std::ostream& out) {
  const std::map<std::string, std::vector<std::string>> options = {
      {"", {"json", "name=", "running", "from=", "to="}},
      {"retry", {"json", "name=", "all"}},
      {"done", {"json", "undo", "note=", "yes", "response=", "response-type="}},
      {"failed", {"json", "undo", "note=", "yes"}}};
  std::vector<std::string> words = arguments;
  std::erase_if(words, [](const std::string& word) { return word.starts_with("--"); });
  if (words.empty()) return absl::InvalidArgumentError("name a service, as in: daybook sagas 127.0.0.1:9091");
  const auto command = options.find(words.size() < 2 ? "" : words[1]);
  if (command == options.end()) return WrongSagasCall();
  DAYBOOK_ASSIGN_OR_RETURN(const Arguments call, Arguments::Parse("sagas", arguments, command->second));
  if (!IsAdminAddress(words[0])) {
    return absl::FailedPreconditionError(absl::StrCat(
        words[0], " is not an address. Give the service's --admin_address. For a stopped one, use daybook console"));
  }
  if (command->first.empty()) return ListSagas(call, out);
  return command->first == "retry" ? RetrySagas(call, out) : ResolveSaga(call, out);
}

}  // namespace

Subcommand SagasCommand() {
  return {"sagas", "list failing sagas, retry them, and mark steps as done or failed", kSagasUsage, &RunSagas};
}

}  // namespace daybook::tool
