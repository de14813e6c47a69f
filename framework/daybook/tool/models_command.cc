#include "daybook/tool/models_command.h"

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/http/query.h"
#include "daybook/tool/admin_client.h"
#include "daybook/tool/arguments.h"
#include "daybook/tool/plain_text.h"
#include "daybook/tool/stored_models.h"
#include "daybook/tool/text_table.h"

namespace daybook::tool {

namespace json = boost::json;

namespace {

constexpr char kModelsUsage[] =
    R"(usage: daybook models [SERVICE] [COMMAND MODEL [KEY | --all]] [--json]

Shows and repairs read models. SERVICE is the --admin_address of a running service, the data directory of a stopped one,
or a backup; without it, 127.0.0.1:9091.

  daybook models 127.0.0.1:9091                             each read model and its position
  daybook models 127.0.0.1:9091 parked payees.v1            the events that it could not apply, by key
  daybook models 127.0.0.1:9091 retry payees.v1 payee/7     apply the parked events of a key again, in order
  daybook models 127.0.0.1:9091 skip payees.v1 payee/7      drop the command that fails, and apply the later ones
  daybook models 127.0.0.1:9091 drop payees.v1 payee/7      drop the parked events of a key for good, except erasures
  daybook models 127.0.0.1:9091 retry payees.v1 --all       retry all keys; --all also works with skip and drop

A new version of a read model (App::Replaces) is built next to the old one:

  daybook models 127.0.0.1:9091 serve payees.v2             serve this version; also to roll back to the old one
  daybook models 127.0.0.1:9091 remove payees.v1            remove the data of a version that is not served

A rebuild reads all events again. It concerns one instance, and continues if you interrupt this command:

  daybook models 127.0.0.1:9091 rebuild payees.v1           build new rows beside the served ones, and then switch
  daybook models 127.0.0.1:9091 cancel payees.v1            cancel the rebuild, and keep the old rows
  daybook models /var/lib/payees rebuild payees.v1          remove its data; the service builds it when it starts

  --wrong           with rebuild: the old rows are wrong, so respond with 503 meanwhile. With cancel: serve them again
  --admin=ADDRESS   the same as SERVICE
  --json            print JSON
)";

constexpr std::array<std::string_view, 8> kCommands = {"parked", "retry",  "skip",    "drop",
                                                       "serve",  "remove", "rebuild", "cancel"};
constexpr absl::Duration kRebuildPollMax = absl::Seconds(2);

struct Call {
  std::string service = "127.0.0.1:9091";
  bool json = false;
  bool all = false;
  bool wrong = false;
  std::vector<std::string> words;  // command, model, key
};

absl::StatusOr<Call> ReadCall(const std::vector<std::string>& arguments) {
  DAYBOOK_ASSIGN_OR_RETURN(const Arguments given,
                           Arguments::Parse("models", arguments, {"admin=", "json", "all", "wrong"}));
  Call call;
  call.words = given.words();
  call.json = given.Has("json");
  call.all = given.Has("all");
  call.wrong = given.Has("wrong");
  if (const auto admin = given.Value("admin")) {
    call.service = *admin;
  } else if (!call.words.empty() && std::find(kCommands.begin(), kCommands.end(), call.words[0]) == kCommands.end()) {
    call.service = call.words[0];
    call.words.erase(call.words.begin());
  }
  return call;
}

// Returns null if no rebuild is under way or has failed.
const json::object* RebuildOf(const json::value& model) {
  const json::value* const rebuild = model.as_object().if_contains("rebuild");
  return rebuild == nullptr ? nullptr : rebuild->if_object();
}

std::string DescribeRebuild(const json::object& rebuild) {
  if (!rebuild.at("error").is_null()) return "the rebuild has failed: " + PlainText(rebuild.at("error"));
  std::string text = absl::StrCat("rebuilding: ", PlainText(rebuild.at("position")), " of ",
                                  PlainText(rebuild.at("log_end")), " events");
  if (!rebuild.at("waiting").is_null()) return absl::StrCat(text, "; ", PlainText(rebuild.at("waiting")));
  if (!rebuild.at("seconds_left").is_null())
    absl::StrAppend(&text, ", about ", PlainText(rebuild.at("seconds_left")), " s left");
  return text;
}

std::string StateOf(const json::value& model) {
  const json::object* const rebuild = RebuildOf(model);
  if (rebuild != nullptr && rebuild->at("rows_are_wrong") == true) return "WRONG, not served";
  if (!model.at("error").is_null()) return "STOPPED";
  const json::value* const served = model.as_object().if_contains("served");
  const std::string state = served == nullptr ? "" : served->as_bool() ? "served" : "not served";
  const json::value* const left = model.as_object().if_contains("seconds_left");
  if (left == nullptr || left->is_null()) return state;
  return absl::StrCat(state, ", built in about ", PlainText(*left), " s");
}

void PrintModels(const json::value& answer, const std::string& service, std::ostream& out) {
  const json::array& models = answer.at("models").as_array();
  if (models.empty()) {
    out << "there are no read models\n";
    return;
  }
  TextTable table({"MODEL", "POSITION", "LAG", "PARKED", "STATE"});
  for (const json::value& model : models) {
    table.Add({PlainText(model.at("name")), PlainText(model.at("position")), PlainText(model.at("lag_events")),
               PlainText(model.at("parked_events")), StateOf(model)});
  }
  table.Print(out);
  for (const json::value& model : models) {
    const std::string name = PlainText(model.at("name"));
    if (!model.at("error").is_null()) out << "\n" << name << " has stopped: " << PlainText(model.at("error")) << "\n";
    if (const json::object* const rebuild = RebuildOf(model))
      out << "\n" << name << ": " << DescribeRebuild(*rebuild) << "\n";
    if (model.at("parked_events") == 0) continue;
    out << "\n"
        << name << " could not apply " << PlainText(model.at("parked_events")) << " events: daybook models " << service
        << " parked " << name << "\n";
  }
}

void PrintParked(const json::value& answer, const std::string& /*service*/, std::ostream& out) {
  if (answer.at("keys").as_array().empty()) out << "nothing is parked\n";
  for (const json::value& key : answer.at("keys").as_array()) {
    out << PlainText(key.at("key")) << "  " << PlainText(key.at("events")) << " events from position "
        << PlainText(key.at("position")) << ", recorded at " << PlainText(key.at("recorded_at")) << "\n  "
        << PlainText(key.at("error")) << "\n";
  }
  if (!answer.at("next").is_null()) out << "There are more. Deal with these first.\n";
}

void PrintReleased(const json::value& answer, const std::string& /*service*/, std::ostream& out) {
  out << PlainText(answer.at("applied")) << " events applied, " << PlainText(answer.at("dropped")) << " dropped, "
      << PlainText(answer.at("parked")) << " still parked\n";
  if (!answer.at("error").is_null()) out << "  " << PlainText(answer.at("error")) << "\n";
}

// One command, as a request and a way to print its answer.
struct Action {
  http::Method method;
  std::string target;
  void (*print)(const json::value& answer, const std::string& service, std::ostream& out);
};

absl::StatusOr<Action> ActionOf(const Call& call) {
  const std::vector<std::string>& words = call.words;
  if (words.empty()) return Action{http::Method::kGet, "/models", &PrintModels};
  const std::string& command = words[0];
  const std::string model = words.size() < 2 ? "" : absl::StrCat("/models/", http::PercentEncode(words[1]));
  const std::string rebuild = model + (call.wrong ? "/rebuild?wrong" : "/rebuild");
  if (command == "rebuild" && words.size() == 2) {
    return Action{http::Method::kPut, rebuild,
                  [](const json::value&, const std::string&, std::ostream& out) { out << "rebuilt\n"; }};
  }
  if (command == "cancel" && words.size() == 2) {
    return Action{http::Method::kDelete, rebuild,
                  [](const json::value&, const std::string&, std::ostream& out) { out << "cancelled\n"; }};
  }
  if (call.wrong) return absl::InvalidArgumentError("--wrong belongs to `rebuild MODEL` and `cancel MODEL`");
  if (command == "serve" && words.size() == 2) {
    return Action{http::Method::kPost, model + ":serve",
                  [](const json::value&, const std::string&, std::ostream& out) { out << "served\n"; }};
  }
  if (command == "remove" && words.size() == 2) {
    return Action{http::Method::kDelete, model,
                  [](const json::value&, const std::string&, std::ostream& out) { out << "removed\n"; }};
  }
  const std::string parked = model + "/parked";
  if (command == "parked" && words.size() == 2) return Action{http::Method::kGet, parked, &PrintParked};
  if (command == "retry" || command == "skip" || command == "drop") {
    if (words.size() == 2 && call.all) {
      return Action{http::Method::kPost, absl::StrCat(parked, ":", command, "?all"), &PrintReleased};
    }
    if (words.size() == 3 && !call.all) {
      return Action{http::Method::kPost, absl::StrCat(parked, ":", command, "?key=", http::PercentEncode(words[2])),
                    &PrintReleased};
    }
    return absl::InvalidArgumentError(
        absl::StrCat("name a model, and a key or --all, as in: daybook models ", command, " payees.v1 payee/7"));
  }
  return absl::InvalidArgumentError("invalid combination of arguments; see daybook models --help");
}

// On a data directory or a backup.
absl::Status RunStored(const Call& call, std::ostream& out) {
  if (call.words.size() == 2 && call.words[0] == "rebuild") {
    DAYBOOK_RETURN_IF_ERROR(RemoveStoredModel(call.service, call.words[1]));
    if (call.json) {
      out << json::serialize(json::object{{"removed", call.words[1]}}) << "\n";
    } else {
      out << call.words[1] << " is removed. The service builds it again when it starts.\n";
    }
    return absl::OkStatus();
  }
  if (!call.words.empty()) {
    return absl::FailedPreconditionError(absl::StrCat("only a running service can do this, and ", call.service,
                                                      " is not an address: start the service, and give its "
                                                      "--admin_address"));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const json::value models, StoredModels(call.service));
  if (call.json) {
    out << json::serialize(models) << "\n";
  } else {
    PrintModels(models, call.service, out);
  }
  return absl::OkStatus();
}

// Prints the progress until the model has another generation than `started` names.
absl::StatusOr<json::value> AwaitRebuild(const Call& call, const json::value& started, std::ostream& out) {
  std::string shown;
  for (absl::Duration pause = absl::Milliseconds(100);; pause = std::min(2 * pause, kRebuildPollMax)) {
    daybook::internal::Sleep(pause);
    const absl::StatusOr<json::value> answer = AskAdminForJson(call.service, http::Method::kGet, "/models");
    if (!answer.ok()) return Annotate(answer.status(), "the rebuild is requested, but its progress is unknown");
    const json::array& models = answer->at("models").as_array();
    const auto* const model =
        std::ranges::find(models, call.words[1], [](const json::value& one) { return PlainText(one.at("name")); });
    if (model == models.end()) return absl::AbortedError("the read model was removed");
    const json::object* const rebuild = RebuildOf(*model);
    if (rebuild == nullptr) {
      if (model->at("generation") == started.at("old_generation"))
        return absl::AbortedError("the rebuild was cancelled");
      return json::object{{"rebuilt", call.words[1]}};
    }
    const std::string progress = DescribeRebuild(*rebuild);
    if (!rebuild->at("error").is_null()) return absl::FailedPreconditionError(progress);
    if (!call.json && std::exchange(shown, progress) != progress) out << progress << std::endl;
  }
}

absl::Status RunModels(const std::vector<std::string>& arguments, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const Call call, ReadCall(arguments));
  DAYBOOK_ASSIGN_OR_RETURN(const Action action, ActionOf(call));
  if (!IsAdminAddress(call.service)) return RunStored(call, out);
  absl::StatusOr<json::value> answer = AskAdminForJson(call.service, action.method, action.target);
  if (answer.ok() && action.method == http::Method::kPut) answer = AwaitRebuild(call, *answer, out);
  if (absl::IsNotFound(answer.status()) && call.words.empty()) {
    return absl::FailedPreconditionError(absl::StrCat("the service at ", call.service, " has no read models"));
  }
  if (absl::IsNotFound(answer.status())) {
    return absl::NotFoundError(absl::StrCat(answer.status().message(), "; see daybook models ", call.service));
  }
  DAYBOOK_RETURN_IF_ERROR(answer.status());
  if (call.json) {
    out << json::serialize(*answer) << "\n";
  } else {
    action.print(*answer, call.service, out);
  }
  return absl::OkStatus();
}

}  // namespace

Subcommand ModelsCommand() { return {"models", "show and repair read models", kModelsUsage, &RunModels}; }

}  // namespace daybook::tool
