#include "daybook/capture/internal/connector_watch.h"

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <stop_token>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/clock.h"
#include "daybook/base/config.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/url.h"
#include "daybook/http/client.h"
#include "daybook/http/internal/send_and_wait.h"

namespace daybook::capture {

namespace json = boost::json;

namespace {

constexpr char kQuestion[] = "/connectors?expand=info&expand=status";

// The member at the end of a path of names; nullptr if one is missing.
const json::value* Find(const json::value* value, std::initializer_list<std::string_view> path) {
  for (const std::string_view name : path) {
    const json::object* const object = value == nullptr ? nullptr : value->if_object();
    value = object == nullptr ? nullptr : object->if_contains({name.data(), name.size()});
  }
  return value;
}

std::string TextOf(const json::value* value) {
  if (value == nullptr) return "";
  if (const json::string* const text = value->if_string()) return std::string(*text);
  return value->is_null() ? "" : json::serialize(*value);
}

// Of a Java stack trace, the line that says most: what wraps the cause says only that something failed, and errors of
// Java itself only "Connection refused", not of what.
std::string CauseIn(const json::value& part) {
  const std::string trace = TextOf(Find(&part, {"trace"}));
  absl::string_view told;
  for (absl::string_view line : absl::StrSplit(trace, '\n')) {
    if (told.empty() || (absl::ConsumePrefix(&line, "Caused by: ") && !absl::StartsWith(line, "java."))) told = line;
  }
  return std::string(told);
}

// A connector says RUNNING when its only task has failed.
absl::Status CheckStates(const std::string& name, const json::value& connector) {
  const json::value* const status = Find(&connector, {"status"});
  const auto check = [&name](const json::value& part, const std::string& what) {
    const std::string state = TextOf(Find(&part, {"state"}));
    if (state == "RUNNING") return absl::OkStatus();
    const std::string remedy = state == "PAUSED" || state == "STOPPED"
                                   ? absl::StrCat("Resume it: PUT /connectors/", name, "/resume")
                                   : absl::StrCat("When the cause is gone, restart it: POST /connectors/", name,
                                                  "/restart?includeTasks=true&onlyFailed=true");
    const std::string cause = CauseIn(part);
    return absl::UnavailableError(absl::StrCat(what, " is ", state.empty() ? "in an unknown state" : state,
                                               cause.empty() ? "" : ": ", cause,
                                               absl::EndsWith(cause, ".") ? " " : ". ", remedy));
  };
  const json::value* const itself = Find(status, {"connector"});
  if (itself == nullptr) return absl::UnavailableError(absl::StrCat("Kafka Connect does not know the state of ", name));
  DAYBOOK_RETURN_IF_ERROR(check(*itself, absl::StrCat("connector ", name)));
  const json::value* const tasks = Find(status, {"tasks"});
  if (tasks == nullptr || !tasks->is_array() || tasks->as_array().empty()) {
    return absl::UnavailableError(absl::StrCat("connector ", name, " has no task. Restart it: POST /connectors/", name,
                                               "/restart?includeTasks=true"));
  }
  for (const json::value& task : tasks->as_array()) {
    DAYBOOK_RETURN_IF_ERROR(check(task, absl::StrCat("task ", TextOf(Find(&task, {"id"})), " of connector ", name)));
  }
  return absl::OkStatus();
}

// The hash includes the setting's own parameters, such as those of each transform.
std::uint64_t HashOf(const std::string& setting, const cdc::ConnectorConfiguration& configuration) {
  std::string text = setting;
  for (const auto& [name, value] : configuration) {
    const bool is_predicate = setting == "transforms" && name.starts_with("predicates");
    if (name.starts_with(setting) || is_predicate) absl::StrAppend(&text, "\n", name, "=", value);
  }
  return Hash64(text);
}

void AddValueSetting(const std::string& setting, const cdc::ConnectorConfiguration& configuration,
                     ConnectorReport& report) {
  report.corrupting_setting = setting;
  report.value_settings[setting] = HashOf(setting, configuration);
}

// Missing heartbeats and expiring topics lose nothing unnoticed: the gateway reports a silent connector, and stops at
// a gap.
void AddLossySettings(const cdc::ConnectorConfiguration& configuration, ConnectorReport& report) {
  for (const cdc::SettingProblem& problem : report.problems) {
    const std::string& name = problem.setting;
    if (name.starts_with("heartbeat.") || name.starts_with("topic.creation.")) continue;
    if (!report.value_settings.contains(name)) report.lossy_settings[name] = HashOf(name, configuration);
  }
}

void CheckValueSettings(const Database& database, const cdc::ConnectorConfiguration& configuration,
                        ConnectorReport& report) {
  std::erase_if(report.problems,
                [&](const auto& problem) { return database.value_settings.contains(problem.setting); });
  for (const auto& [name, accepted] : database.value_settings) {
    const auto found = configuration.find(name);
    const std::string value = found == configuration.end() ? "" : found->second;
    const auto matches = [&](const std::string& one) { return absl::EqualsIgnoreCase(one, value); };
    if (accepted.empty() || std::ranges::any_of(accepted, matches)) continue;
    report.problems.push_back(
        {name, "values can arrive changed. " +
                   (accepted.front().empty() ? "Remove the setting" : "Set it to " + accepted.front())});
  }
  if (!configuration.contains("value.converter")) {
    report.problems.push_back({"value.converter",
                               "the worker's converter cannot be checked, and may replace NULL with a column's "
                               "default. Name the converter in the connector"});
  }
  const auto transforms = configuration.find("transforms");
  if (transforms != configuration.end() && !transforms->second.empty() &&
      std::ranges::count(report.problems, "transforms", &cdc::SettingProblem::setting) > 0) {
    AddValueSetting("transforms", configuration, report);  // such as MaskField
  }
  const auto families = {"value.converter", "converters", "binary.", "decimal.", "time.", "unavailable.", "column."};
  for (const cdc::SettingProblem& problem : report.problems) {
    const auto contains = [&](const char* family) { return problem.setting.starts_with(family); };
    if (database.value_settings.contains(problem.setting) || std::ranges::any_of(families, contains)) {
      AddValueSetting(problem.setting, configuration, report);
    }
  }
}

ConnectorReport ReportOf(const json::object& connectors, const Database& database, const Source& source) {
  ConnectorReport report;
  std::vector<std::string> names;
  cdc::ConnectorConfiguration configuration;
  for (const auto& connector : connectors) {
    const json::value* const config = Find(&connector.value(), {"info", "config"});
    if (TextOf(Find(config, {"topic.prefix"})) != source.prefix) continue;
    names.emplace_back(connector.key());
    if (names.size() > 1) continue;
    for (const auto& setting : config->as_object()) {
      configuration[std::string(setting.key())] = TextOf(&setting.value());
    }
    report.name = names.front();
    report.running = CheckStates(report.name, connector.value());
    report.problems = cdc::CheckConfiguration(database.catalog, configuration);
    CheckValueSettings(database, configuration, report);
    report.left_to_worker = cdc::LeftToTheWorker(configuration);
  }
  if (names.empty()) {
    report.running =
        absl::NotFoundError(absl::StrCat("Kafka Connect has no connector whose topic.prefix is ", source.prefix,
                                         ". Register it, or correct the prefix in --", SettingName("sources")));
  } else if (names.size() > 1) {
    report.problems.push_back(
        {"topic.prefix", absl::StrCat("changes of several databases are treated as one database's. Give ",
                                      absl::StrJoin(names, " and "), " prefixes of their own")});
  }
  AddLossySettings(configuration, report);
  return report;
}

struct Address {
  http::ClientOptions client;
  std::string path;
  std::string query;  // to append to another one
};

absl::StatusOr<Address> ParseAddress(const std::string& text) {
  const absl::StatusOr<HttpUrl> url = ParseHttpUrl(absl::StrContains(text, "://") ? text : "http://" + text);
  if (!url.ok()) return Annotate(url.status(), "expected an address of Kafka Connect such as http://connect:8083");
  Address address;
  if (url->is_https) address.client.tls.emplace();
  address.client.address = url->address();
  address.client.proxy = http::ConfiguredProxyUse();
  address.path = std::string(absl::StripSuffix(url->path, "/"));
  if (url->query.size() > 1) address.query = "&" + url->query.substr(1);
  return address;
}

}  // namespace

absl::StatusOr<std::vector<ConnectorReport>> ReadConnectors(std::string_view answer, const Database& database,
                                                            const std::vector<Source>& sources) {
  boost::system::error_code error;
  const json::value page = json::parse(json::string_view(answer.data(), answer.size()), error);
  if (error || !page.is_object()) return absl::InvalidArgumentError("the response is not from Kafka Connect");
  std::vector<ConnectorReport> reports;
  reports.reserve(sources.size());
  for (const Source& source : sources) reports.push_back(ReportOf(page.as_object(), database, source));
  return reports;
}

struct ConnectorWatch::Impl {
  void Run(const std::stop_token& stop) ABSL_LOCKS_EXCLUDED(mu);
  std::vector<ConnectorReport> Ask();
  void Tell(const std::vector<ConnectorReport>& now);
  void TellOf(const Source& source, const ConnectorReport& report);

  ConnectorWatchOptions options;
  std::string path;
  std::string query;
  absl::Duration retry_after;  // as the last response asked
  std::unique_ptr<http::Client> client;
  std::vector<std::string> told;  // per source, what was last logged

  mutable absl::Mutex mu;
  std::vector<ConnectorReport> reports ABSL_GUARDED_BY(mu);

  std::jthread thread;  // last: it uses all of the above
};

std::vector<ConnectorReport> ConnectorWatch::Impl::Ask() {
  const absl::StatusOr<http::ClientResponse> response =
      http::internal::SendAndWait(*client, {.target = absl::StrCat(path, kQuestion, query)});
  retry_after = absl::ZeroDuration();
  if (response.ok()) retry_after = http::RetryAfter(*response, absl::Minutes(1)).value_or(retry_after);
  absl::Status failed = response.status();
  if (failed.ok() && response->status != http::StatusCode::kOk) {
    failed = absl::UnavailableError(absl::StrCat("status ", static_cast<int>(response->status)));
  }
  if (failed.ok()) {
    absl::StatusOr<std::vector<ConnectorReport>> read =
        ReadConnectors(response->body, *options.database, options.sources);
    if (read.ok()) return *std::move(read);
    failed = read.status();
  }
  ConnectorReport silent;
  silent.is_reachable = false;
  silent.running = absl::UnavailableError(
      absl::StrCat("Kafka Connect does not answer at ", options.address, " (--kafka_connect): ", failed.message()));
  return {options.sources.size(), silent};
}

void ConnectorWatch::Impl::TellOf(const Source& source, const ConnectorReport& report) {
  if (!report.running.ok()) {
    Log(LogLevel::kWarning, "the connector is not running: changes do not arrive",
        {{options.database->name, source.instance}, {"error", std::string(report.running.message())}});
  }
  for (const cdc::SettingProblem& problem : report.problems) {
    Log(LogLevel::kWarning, "a setting of the connector is not what the gateway needs",
        {{options.database->name, source.instance},
         {"connector", report.name},
         {"setting", problem.setting},
         {"what", problem.what}});
  }
  if (report.running.ok() && report.problems.empty()) {
    Log(LogLevel::kInfo, "the connector runs, and has the settings that the gateway needs",
        {{options.database->name, source.instance},
         {"connector", report.name},
         {"left_to_worker", absl::StrJoin(report.left_to_worker, ", ")}});
  }
}

void ConnectorWatch::Impl::Tell(const std::vector<ConnectorReport>& now) {
  for (std::size_t i = 0; i < now.size(); ++i) {
    std::string all(now[i].running.message());
    for (const cdc::SettingProblem& problem : now[i].problems) absl::StrAppend(&all, "\n", problem.setting);
    absl::StrAppend(&all, "\n", now[i].name);
    if (std::exchange(told[i], all) != all) TellOf(options.sources[i], now[i]);
  }
}

void ConnectorWatch::Impl::Run(const std::stop_token& stop) {
  do {
    const absl::Duration asked_at = MonotonicNow();
    std::vector<ConnectorReport> now = Ask();
    if (stop.stop_requested()) return;
    for (ConnectorReport& report : now) report.asked_at = asked_at;
    Tell(now);
    absl::MutexLock lock(&mu);
    reports = std::move(now);
  } while (!daybook::internal::WaitForStop(stop, std::max(options.interval, retry_after)));
}

absl::StatusOr<std::unique_ptr<ConnectorWatch>> ConnectorWatch::Start(ConnectorWatchOptions options) {
  DAYBOOK_ASSIGN_OR_RETURN(Address address, ParseAddress(options.address));
  auto impl = std::make_unique<Impl>();
  impl->told.resize(options.sources.size());
  impl->options = std::move(options);
  impl->path = std::move(address.path);
  impl->query = std::move(address.query);
  DAYBOOK_ASSIGN_OR_RETURN(impl->client, http::Client::Start(std::move(address.client)));
  std::unique_ptr<ConnectorWatch> watch(new ConnectorWatch(std::move(impl)));
  watch->impl_->thread = daybook::internal::StartThread(
      "connector-watch", [impl = watch->impl_.get()](const std::stop_token& stop) { impl->Run(stop); });
  return watch;
}

ConnectorWatch::ConnectorWatch(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

ConnectorWatch::~ConnectorWatch() {
  impl_->thread.request_stop();
  impl_->client->Stop();  // ends a question that has no answer yet
}

std::vector<ConnectorReport> ConnectorWatch::reports() const {
  absl::MutexLock lock(&impl_->mu);
  return impl_->reports;
}

}  // namespace daybook::capture
