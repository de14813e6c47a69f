// daybook-tables captures PostgreSQL tables as events, and merges them into another database.
#include <algorithm>
#include <functional>
#include <iostream>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "consolidation/apply/apply.h"
#include "consolidation/connector.h"
#include "consolidation/mapping.h"
#include "consolidation/personal.h"
#include "consolidation/plan.h"
#include "consolidation/references/questions.h"
#include "consolidation/review.h"
#include "consolidation/row.h"
#include "consolidation/schema.h"
#include "consolidation/stored_rows.h"
#include "consolidation/truncations.h"
#include "daybook/app/app.h"
#include "daybook/app/host.h"
#include "daybook/auth/oidc.h"
#include "daybook/base/config.h"
#include "daybook/base/status.h"
#include "daybook/capture/capture.h"
#include "daybook/erasure/sweep.h"
#include "daybook/subscriptions/serve.h"

DAYBOOK_FLAG(std::string, plan, "Tables", "", "the file that \"plan\" has printed");
DAYBOOK_FLAG(std::string, from, "Tables", "", "a source's PostgreSQL URI; for verify, NAME=URI[,NAME=URI...]");
DAYBOOK_FLAG(std::vector<std::string>, tables, "Planning", {},
             "the tables to capture, such as client,sales.*; empty = all");
DAYBOOK_HIDING_LIST(skip_tables, "Planning", "tables to leave out, such as django_session,cache_*");
DAYBOOK_HIDING_LIST(skip_columns, "Planning", "columns to leave out, such as client.photo");
DAYBOOK_FLAG(std::vector<std::string>, references, "Planning", {},
             "references to add or ignore, such as note.owner_id=client,tag.item_id=@item_type,client.tax_id=none");
DAYBOOK_FLAG(std::vector<std::string>, types, "Planning", {},
             "the tables of types that are not named after them, such as shop.proxy=shop_order,Legacy=none");
DAYBOOK_FLAG(std::vector<std::string>, trees, "Planning", {},
             "trees to move whole, such as category.path=roots:4,page.path=branches:4,forum.tree_id=numbers");
DAYBOOK_FLAG(std::vector<std::string>, unique, "Planning", {},
             "whether what each source has once may repeat, such as page.is_home=per:site_id,tag.name=none");
DAYBOOK_FLAG(std::vector<std::string>, keys, "Planning", {},
             "how numeric keys are translated, such as orders=renumber,country=keep,event=compact");
DAYBOOK_FLAG(std::vector<std::string>, sequences, "Planning", {},
             "sequences that the application takes keys from, such as client=client_seq");
DAYBOOK_FLAG(std::vector<std::string>, merge_equal, "Planning", {},
             "tables in which colliding rows become one row if they are equal");
DAYBOOK_FLAG(std::vector<std::string>, triggers, "Planning", {},
             "whether the destination's triggers fire for merged rows, such as client.audit=fire,client.touch=skip");
DAYBOOK_FLAG(std::vector<std::string>, accept_truncations, "Tables", {},
             "tables whose rows are deleted after a TRUNCATE without accept-truncation");

namespace tables {
namespace {

namespace app = daybook::app;
using daybook::FlagValue;
using postgres::Connection;

constexpr char kProgram[] = "daybook-tables";
constexpr char kAbout[] = R"(Captures PostgreSQL tables as events, and merges them into another database.
  daybook-tables plan --from=URI                                  prints a plan of the source's tables
  daybook-tables sql --plan=FILE                                  prints the SQL that prepares a source
  daybook-tables connector --plan=FILE --from=URI --sources=NAME  checks a source, and prints Debezium's settings
  daybook-tables --plan=FILE --sources=NAME,... [--into=URI]      runs the service
  daybook-tables collisions --into=URI                            lists the rows that need a decision
  daybook-tables resolve SOURCE TABLE KEY --into=URI              records one, with --same_as or --set
  daybook-tables accept-truncation SOURCE TABLE --data_dir=DIR    deletes the rows that a TRUNCATE has removed
  daybook-tables verify --from=NAME=URI,... --into=URI            compares the destination with the sources)";

absl::StatusOr<v1::Plan> GivenPlan() { return ReadPlan(FlagValue(FLAGS_plan)); }

// Fills in the database that the capture extension reads next.
class PlanSettings final : public app::Extension {
 public:
  explicit PlanSettings(daybook::capture::Database& database) : database_(database) {}

  absl::Status ReadSettings(const app::Settings& settings) override {
    if (settings.verify || settings.print_access || !settings.show_state.empty()) return absl::OkStatus();
    if (settings.partitions != 1) {
      return absl::InvalidArgumentError("--partitions must be 1, because the destination follows a single log");
    }
    DAYBOOK_ASSIGN_OR_RETURN(const v1::Plan plan, GivenPlan());
    DAYBOOK_RETURN_IF_ERROR(CheckErasure(plan));
    plan_ = plan;
    DAYBOOK_ASSIGN_OR_RETURN(database_, DatabaseOf(plan));
    std::set<std::string> always;
    for (const std::string& name : FlagValue(FLAGS_accept_truncations)) {
      if (FindTable(plan, name) == nullptr) {
        return absl::InvalidArgumentError("--accept_truncations names \"" + name +
                                          "\", which is not in the plan. Was it renamed? Then give its new name");
      }
      always.insert(QualifiedName(name));
    }
    truncations_ = std::make_shared<Truncations>(settings.data_dir, std::move(always));
    if (daybook::SettingText("dry_run") != "true") {  // which must write no file
      database_.accepts_truncation = std::bind_front(&Truncations::IsAccepted, truncations_);
    }
    if (daybook::SettingText("sources") != "" || daybook::SettingText("instance") != "") return absl::OkStatus();
    return absl::InvalidArgumentError(
        "name the sources with --sources and --kafka_brokers, or with --instance and --records");
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    DAYBOOK_RETURN_IF_ERROR(ReconcileStoredRows(plan_, engine, host));
    host.health().AddCheck("truncations", std::bind_front(&Truncations::Check, truncations_));
    host.AddSharedCheck("follows", [&host] {
      for (const auto& [place, count] : host.DeadLetterCounts()) {
        if (count > 0)
          return absl::DataLossError(place + " has changes that were not captured. See daybook dead-letters");
      }
      return absl::OkStatus();
    });
    return absl::OkStatus();
  }

 private:
  daybook::capture::Database& database_;
  v1::Plan plan_;
  std::shared_ptr<Truncations> truncations_;
};

int Serve(int argc, char** argv) {
  daybook::capture::Database database;
  daybook::App app({.name = kProgram,
                    .about = kAbout,
                    .version = TABLES_VERSION,
                    .default_settings = {{"state_cache_mib", "32"},
                                         {"stream_directory_mib", "32"},
                                         {"spill_file_mib", "64"},
                                         {"outcome_retention", "24h"}}});
  app.Add<Row>().Authenticate(daybook::auth::Oidc());
  // The destination starts first, so that it can refuse wrong sources before their rows reach the log.
  app.With(std::make_unique<PlanSettings>(database)).With(Apply(GivenPlan)).With(daybook::capture::Capture(database));
  app.With(daybook::subscriptions::Serve()).With(daybook::erasure::Sweep());
  return app.Main(argc, argv);
}

absl::StatusOr<Connection> GivenSource() {
  if (FlagValue(FLAGS_from).empty()) return absl::InvalidArgumentError("name the source with --from=postgresql://...");
  return Connection::Open(FlagValue(FLAGS_from));
}

absl::StatusOr<std::string> PlanCommand() {
  DAYBOOK_ASSIGN_OR_RETURN(Connection source, GivenSource());
  DAYBOOK_ASSIGN_OR_RETURN(const v1::Plan schema, ReadSchema(source));
  const Selection selection = {
      FlagValue(FLAGS_tables), FlagValue(FLAGS_skip_tables), FlagValue(FLAGS_skip_columns), FlagValue(FLAGS_references),
      FlagValue(FLAGS_keys),   FlagValue(FLAGS_sequences),   FlagValue(FLAGS_merge_equal),  FlagValue(FLAGS_triggers),
      FlagValue(FLAGS_trees),  FlagValue(FLAGS_types),       FlagValue(FLAGS_unique)};
  DAYBOOK_ASSIGN_OR_RETURN(v1::Plan plan, Select(schema, selection));
  DAYBOOK_RETURN_IF_ERROR(DeclareErasure(plan));
  DAYBOOK_RETURN_IF_ERROR(CheckReplication(source, plan));
  DAYBOOK_RETURN_IF_ERROR(DatabaseOf(plan).status());
  DAYBOOK_ASSIGN_OR_RETURN(const std::string review, Review(source, schema, plan));
  DAYBOOK_ASSIGN_OR_RETURN(const std::string questions, AskQuestions(source, selection, plan));
  std::cerr << DescribeErasure(plan) << review << kUnchecked << questions;
  return PlanJson(plan);
}

absl::StatusOr<std::string> SqlCommand() {
  DAYBOOK_ASSIGN_OR_RETURN(const v1::Plan plan, GivenPlan());
  return SetupSql(plan);
}

absl::StatusOr<std::string> ConnectorCommand() {
  DAYBOOK_ASSIGN_OR_RETURN(const v1::Plan plan, GivenPlan());
  DAYBOOK_ASSIGN_OR_RETURN(const auto database, DatabaseOf(plan));
  DAYBOOK_ASSIGN_OR_RETURN(const auto named, ParseSources(database, daybook::SettingText("sources").value_or("")));
  if (named.size() != 1) return absl::InvalidArgumentError("--sources must name the one source at --from, such as uk");
  DAYBOOK_ASSIGN_OR_RETURN(Connection source, GivenSource());
  return ConnectorJson(source, plan, named[0].prefix, std::cerr);
}

absl::StatusOr<std::string> AcceptCommand(const std::vector<std::string>& arguments) {
  if (arguments.size() != 2) return absl::InvalidArgumentError("usage: accept-truncation SOURCE TABLE --data_dir=DIR");
  const std::string given = daybook::SettingText("data_dir").value_or("");
  const Truncations truncations(given.empty() ? std::string(kProgram) + "-data" : given, {});
  DAYBOOK_RETURN_IF_ERROR(truncations.Accept(arguments[0], QualifiedName(arguments[1])));
  return "Accepted. The service deletes the rows that the table had before it was truncated.\n";
}

absl::Status Print(const absl::StatusOr<std::string>& text) {
  DAYBOOK_RETURN_IF_ERROR(text.status());
  return std::cout << *text << std::flush ? absl::OkStatus() : absl::UnavailableError("the output cannot be written");
}

absl::Status Execute(const std::string& command, const std::vector<std::string>& arguments) {
  if (command == "plan" && arguments.empty()) return Print(PlanCommand());
  if (command == "sql" && arguments.empty()) return Print(SqlCommand());
  if (command == "connector" && arguments.empty()) return Print(ConnectorCommand());
  if (command == "accept-truncation") return Print(AcceptCommand(arguments));
  if (command == "collisions") return Collisions(arguments, std::cout);
  if (command == "resolve") return Resolve(arguments, std::cout);
  if (command == "verify") return Verify(arguments, FlagValue(FLAGS_from), std::cout);
  // The message omits the argument, which could be a URI with a password.
  return absl::InvalidArgumentError("unknown command or argument; --help lists them");
}

}  // namespace
}  // namespace tables

int main(int argc, char** argv) {
  const auto is_setting = [](std::string_view word) {
    return word.starts_with('-') && word.find('=') != std::string_view::npos;
  };
  char** const first = std::find_if_not(argv + 1, argv + argc, is_setting);
  if (first == argv + argc || **first == '-') return tables::Serve(argc, argv);
  const daybook::ConfigOptions about{.program = tables::kProgram,
                                     .about = tables::kAbout,
                                     .version = TABLES_VERSION,
                                     .env_prefix = daybook::EnvPrefixOf(tables::kProgram)};
  const std::vector<std::string> words = daybook::ParseConfigOrExit(argc, argv, about);
  const absl::Status done = tables::Execute(words.front(), {words.begin() + 1, words.end()});
  if (done.ok()) return 0;
  daybook::SayWhyItEnds(about, done);
  return absl::IsInvalidArgument(done) ? 2 : 1;
}
