#include "daybook/tool/dead_letters_command.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <filesystem>
#include <map>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/http/query.h"
#include "daybook/tool/admin_client.h"
#include "daybook/tool/arguments.h"
#include "daybook/tool/plain_text.h"
#include "daybook/tool/progress.h"

namespace daybook::tool {

namespace json = boost::json;

namespace {

constexpr absl::Duration kAnswerMax = absl::Minutes(10);  // it may read a long topic
constexpr std::size_t kLettersAtOnce = 10'000;            // in one request

constexpr char kDeadLettersUsage[] =
    R"(usage: daybook dead-letters ADDRESS [COMMAND ID… | COMMAND --all] [OPTIONS]

Shows the commands, change records, events and calls that a running service could not process, and lets you resend or
discard each. ADDRESS is the --admin_address of the process that reads them: the command service, the gateway, the query
service, or a single process that does all of this.

  daybook dead-letters 127.0.0.1:9092                         list pending dead letters, oldest first
  daybook dead-letters 127.0.0.1:9092 show 3f0c1b9a77e2       show one with its content
  daybook dead-letters 127.0.0.1:9092 resend 3f0c1b9a77e2     retry it: resend it to where it was read
  daybook dead-letters 127.0.0.1:9092 discard 3f0c1b9a77e2    remove it from the list without a retry

Dead letters are resent in list order, regardless of the order of the arguments. One that fails again returns to the
list. A read model's letter holds all parked events of its key. If you discard it, the model lacks them until a rebuild.

  --all         resend, discard: all pending dead letters. Later ones are left for the next call
  --overtaken   resend: even if this could undo a later record of the same key
  --plain       show: values as they are, not masked; only on the machine of the service
  --json        print JSON
)";

// All that wait at this moment.
absl::StatusOr<json::object> ReadList(const std::string& address) {
  json::array letters;
  const std::string first = absl::StrCat("/dead-letters?limit=", kLettersAtOnce);
  std::string target = first;
  while (true) {
    absl::StatusOr<json::value> page = AskAdminForJson(address, http::Method::kGet, target);
    DAYBOOK_RETURN_IF_ERROR(page.status());
    json::array& some = page->at("letters").as_array();
    for (json::value& letter : some) letters.push_back(std::move(letter));
    if (page->at("next").is_null()) {
      return json::object{{"letters", std::move(letters)},
                          {"waiting", std::move(page->at("waiting"))},
                          {"more", std::move(page->at("more"))}};
    }
    target = absl::StrCat(first, "&after=", PlainText(page->at("next")));
  }
}

void PrintEntry(const json::value& letter, std::ostream& out) {
  out << PlainText(letter.at("id")) << "  " << PlainText(letter.at("set_aside_at")) << "  "
      << PlainText(letter.at("record")) << "\n  " << PlainText(letter.at("error")) << ": "
      << PlainText(letter.at("message")) << "\n";
  if (const json::value* const loss = letter.as_object().if_contains("if_discarded")) {
    out << "  If it is discarded, " << PlainText(*loss) << "\n";
  }
}

absl::Status List(const std::string& address, bool as_json, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const json::object list, ReadList(address));
  if (as_json) {
    out << json::serialize(list) << "\n";
    return absl::OkStatus();
  }
  const json::array& letters = list.at("letters").as_array();
  for (const json::value& letter : letters) PrintEntry(letter, out);
  if (list.at("more").as_bool()) out << "There are more. They are listed when half of these are dealt with.\n";
  if (letters.empty()) {
    out << (list.at("waiting").as_object().empty() ? "This service does not dead-letter anything.\n"
                                                   : "No dead letters are pending.\n");
  }
  return absl::OkStatus();
}

absl::Status Show(const std::string& address, const std::string& id, const Arguments& call, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(
      const json::value letter,
      AskAdminForJson(address, http::Method::kGet,
                      absl::StrCat("/dead-letters/", http::PercentEncode(id), call.Has("plain") ? "/plain" : ""),
                      kAnswerMax));
  if (call.Has("json")) {
    out << json::serialize(letter) << "\n";
    return absl::OkStatus();
  }
  PrintEntry(letter, out);
  out << "\nkept in " << PlainText(letter.at("kept_in")) << "\nkey " << PlainText(letter.at("key")) << "\nheaders\n";
  PrintMembers(letter.at("headers"), out);
  out << "value, " << PlainText(letter.at("value_bytes")) << " bytes\n";
  PrintMembers(letter.at("value"), out);
  return absl::OkStatus();
}

// One line for each reason: many letters can have the same.
void PrintLeft(const json::array& left, std::ostream& out) {
  std::map<std::string, std::vector<std::string>> by_reason;
  for (const json::value& one : left) by_reason[PlainText(one.at("error"))].push_back(PlainText(one.at("id")));
  for (const auto& [reason, ids] : by_reason) {
    if (ids.size() == 1) {
      out << ids.front() << " was left: " << reason << "\n";
    } else {
      out << ids.size() << " were left, the first of them " << ids.front() << ": " << reason << "\n";
    }
  }
}

void Move(json::value& from, json::array& to) {
  for (json::value& one : from.as_array()) to.push_back(std::move(one));
}

struct Chosen {
  std::vector<std::string> ids;
  bool has_more = false;                           // all are meant, and more wait than the service lists
  std::map<std::string, std::string> losses = {};  // of discarding, by id
};

// command: "resend" or "discard".
absl::Status DecideAll(const std::string& address, const std::string& command, const Arguments& call,
                       const Chosen& chosen, std::ostream& out) {
  const std::vector<std::string>& ids = chosen.ids;
  const std::string target = absl::StrCat("/dead-letters:", command, call.Has("overtaken") ? "?overtaken" : "");
  json::array done;
  json::array left;
  absl::Status stopped;
  Progress progress(command, ids.size(), &CountText);
  for (std::size_t next = 0; next < ids.size() && stopped.ok();) {
    const std::size_t count = std::min(ids.size() - next, kLettersAtOnce);
    json::array some;
    for (std::size_t i = 0; i < count; ++i) some.emplace_back(ids[next++]);
    absl::StatusOr<json::value> answer = AskAdminForJson(address, http::Method::kPost, target, kAnswerMax,
                                                         json::serialize(json::object{{"letters", std::move(some)}}));
    stopped = answer.status();
    if (!stopped.ok()) break;
    Move(answer->at("done"), done);
    Move(answer->at("left"), left);
    progress.Add(count);
  }
  const std::size_t undone = ids.size() - done.size();
  const std::string verb = command == "resend" ? "resent" : "discarded";
  if (call.Has("json")) {
    out << json::serialize(json::object{{"done", std::move(done)}, {"left", std::move(left)}}) << "\n";
  } else {
    PrintLeft(left, out);
    for (const json::value& id : done) {
      if (const auto loss = chosen.losses.find(PlainText(id)); loss != chosen.losses.end()) out << loss->second << "\n";
    }
    out << done.size() << " " << verb << "\n";
  }
  DAYBOOK_RETURN_IF_ERROR(stopped);
  if (undone == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(undone, " of ", ids.size(), " were not ", verb));
}

absl::Status NeedsService(const std::string& name) {
  std::error_code error;
  const std::string files = name + "/dead-letters";
  return absl::FailedPreconditionError(absl::StrCat(
      name,
      " is not an address. Start the service, and give its --admin_address: dead letters on topics are not in its "
      "data directory",
      std::filesystem::is_directory(files, error) ? absl::StrCat(", and those in ", files, " need the service too")
                                                  : ""));
}

// Those that are meant, in the order of the list. Behind them those that do not wait, about which the service tells.
absl::StatusOr<Chosen> Choose(const Arguments& call, const std::string& address) {
  std::vector<std::string> named(call.words().begin() + 2, call.words().end());
  const bool discards = call.words()[1] == "discard";
  if (named.size() == 1 && !discards) return Chosen{std::move(named)};
  DAYBOOK_ASSIGN_OR_RETURN(const json::object list, ReadList(address));
  std::vector<std::string> ids;
  std::map<std::string, std::string> losses;
  for (const json::value& letter : list.at("letters").as_array()) {
    std::string id = PlainText(letter.at("id"));
    const json::value* const loss = letter.as_object().if_contains("if_discarded");
    if (discards && loss != nullptr) losses[id] = PlainText(*loss);
    if (std::erase(named, id) > 0 || call.Has("all")) ids.push_back(std::move(id));
  }
  ids.insert(ids.end(), named.begin(), named.end());
  return Chosen{std::move(ids), call.Has("all") && list.at("more").as_bool(), std::move(losses)};
}

absl::Status RunDeadLetters(const std::vector<std::string>& arguments, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const Arguments call,
                           Arguments::Parse("dead-letters", arguments, {"all", "overtaken", "plain", "json"}));
  const std::vector<std::string>& words = call.words();
  if (words.empty()) {
    return absl::InvalidArgumentError("name a service, as in: daybook dead-letters 127.0.0.1:9092");
  }
  const std::string command = words.size() < 2 ? "" : words[1];
  const bool decides = command == "resend" || command == "discard";
  const bool is_right = command.empty() || (command == "show" && words.size() == 3 && !call.Has("all")) ||
                        (decides && call.Has("all") == (words.size() == 2));
  if (!is_right) return absl::InvalidArgumentError("invalid combination of arguments; see daybook dead-letters --help");
  const std::string& address = words[0];
  if (!IsAdminAddress(address)) return NeedsService(address);
  if (command.empty()) return List(address, call.Has("json"), out);
  if (command == "show") return Show(address, words[2], call, out);
  DAYBOOK_ASSIGN_OR_RETURN(const Chosen chosen, Choose(call, address));
  DAYBOOK_RETURN_IF_ERROR(DecideAll(address, command, call, chosen, out));
  if (!chosen.has_more) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "more dead letters are pending than the service lists at once: run this command again");
}

}  // namespace

Subcommand DeadLettersCommand() {
  return {"dead-letters", "list, resend and discard the dead letters of a service", kDeadLettersUsage, &RunDeadLetters};
}

}  // namespace daybook::tool
