// A service with read models in PostgreSQL, for the tests in this folder.
#include <algorithm>
#include <array>
#include <iostream>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "daybook/app/app.h"
#include "daybook/base/config.h"
#include "daybook/core/outbox.h"
#include "daybook/erasure/sweep.h"
#include "daybook/postgres/database.h"
#include "daybook/projection/states.h"
#include "daybook/testing/internal/seeded_bug.h"
#include "daybook/topics/cluster.h"
#include "daybook/topics/kafka.h"
#include "wallets/v1/wallets.pb.h"

// The declarations depend on these, so main looks for them before they are parsed.
DAYBOOK_FLAG(int, release, "Test", 1, "0 has no tables, 1 has totals.v1, 2 adds totals.v2, and 3 has only that");
DAYBOOK_FLAG(bool, doubles, "Test", false, "Evolve counts each deposit twice");
DAYBOOK_FLAG(bool, raised, "Test", false, "the fold version is higher");
DAYBOOK_FLAG(bool, bonus, "Test", false, "totals.v1 counts a deposit of 777 cents twice");
DAYBOOK_FLAG(std::string, suffix, "Test", "", "totals.v1 appends it to each nickname that it stores");
DAYBOOK_FLAG(bool, counts_names, "Test", false, "totals.v1 adds a cent for each description");
DAYBOOK_FLAG(bool, statement, "Test", false, "balances.v1 has a statement, which shows each balance as 2 cents");
DAYBOOK_FLAG(bool, grouped, "Test", false, "all wallets have the same placement");
DAYBOOK_FLAG(bool, view, "Test", false, "the table of balances has a view");
DAYBOOK_FLAG(std::string, reader, "Test", "", "adds a reader of Trail: embedded, postgres or outbox");
DAYBOOK_FLAG(int, owned, "Test", 0, "adds that release of OwnedTables");
DAYBOOK_FLAG(bool, faulty, "Test", false, "that reader throws on some events");
DAYBOOK_FLAG(bool, old_erasure, "Test", false, "only stores erasures, as an old event type");
DAYBOOK_FLAG(bool, seeded_bug, "Test", false, "commit without comparing the checkpoint");

namespace wallets {

using daybook::Context;
using daybook::Emit;
using daybook::http::Method;
using daybook::postgres::Reader;
using daybook::postgres::Sql;

struct Wallet {
  static constexpr std::string_view kCategory = "wallet";
  // These are variables, so that a second release needs no second instance of the templates.
  static inline int kFoldVersion = 0;
  static inline int factor = 1;
  static inline bool is_grouped = false;
  using State = v1::WalletState;
  using Command = std::variant<v1::Deposit, v1::Pay, v1::Describe, v1::Forget>;
  using Event = std::variant<v1::Deposited, v1::Described, v1::Forgotten>;
  using Decision = daybook::Decision<Event>;

  template <class M>
  static M Of(std::int64_t cents) {
    M message;
    message.set_cents(cents);
    return message;
  }

  static Decision Decide(const State&, const v1::Deposit& deposit, const Context& context) {
    if (context.stream.key().ends_with("-long")) return Decision(std::vector<Event>(3000, v1::Described()));
    return Emit(Of<v1::Deposited>(deposit.cents()));
  }
  static Decision Decide(const State&, const v1::Pay& pay, const Context& context) {
    if (const auto refusal = context.Try<Wallet>(pay.to(), Of<v1::Deposit>(pay.cents()))) return *refusal;
    return Emit(Of<v1::Deposited>(-pay.cents()));
  }
  static Decision Decide(const State&, const v1::Describe& describe, const Context&) {
    v1::Described described;
    if (describe.has_details()) *described.mutable_details() = describe.details();
    // No command may contain a NUL, so the tests send the symbol for it.
    const auto decode = [](std::string& text) { absl::StrReplaceAll({{"␀", absl::string_view("\0", 1)}}, &text); };
    if (describe.has_details()) {
      decode(*described.mutable_details()->mutable_user());
      for (std::string& label : *described.mutable_details()->mutable_labels()) decode(label);
    }
    return Emit(described);
  }
  static Decision Decide(const State&, const v1::Forget&, const Context&) { return Emit(v1::Forgotten()); }

  static void Evolve(State& state, const v1::Deposited& event) {
    state.set_cents(state.cents() + factor * event.cents());
  }
  static void Evolve(State& state, const v1::Described& event) { state.MergeFrom(event.details()); }
  static void Evolve(State& state, const v1::Forgotten&) { state = Of<State>(state.cents()); }

  static std::string PlacementOf(std::string_view key) { return std::string(is_grouped ? "a" : key.substr(0, 1)); }
};

// [states]
struct Balances : daybook::postgres::States<Wallet> {
  static constexpr std::string_view kName = "balances.v1";
};
// [states]

struct BalancesWithStatement : Balances {
  static void On(const daybook::Recorded<v1::Deposited>& deposit, Sql& sql) {
    sql.Execute("UPDATE wallet SET cents = 2 WHERE id = $1", deposit.stream.key());
  }
  static void On(const auto& /*any other event*/, Sql& /*sql*/) {}
};

struct EmbeddedBalances : daybook::projection::States<Wallet> {
  static constexpr std::string_view kName = Balances::kName;
};

// No constraint keeps an event from counting twice.
struct Totals {
  static constexpr std::string_view kName = "totals.v1";
  static constexpr std::string_view kSchema = R"(
      CREATE TABLE entry (id text, revision bigint, cents integer);
      CREATE TABLE total AS SELECT 0::bigint AS cents, 0::bigint AS deposits)";
  static inline bool has_bonus = false;

  static void On(const daybook::Recorded<v1::Deposited>& deposit, Sql& sql) {
    if (deposit.stream.key() == "throws") throw std::runtime_error("as requested");
    if (has_bonus && deposit.event.cents() == 777) sql.Execute("UPDATE total SET cents = cents + 777");
    sql.Execute("UPDATE total SET cents = cents + $1, deposits = deposits + 1", deposit.event.cents());
    sql.Execute("INSERT INTO entry VALUES ($1, $2, $3)", deposit.stream.key(), deposit.revision.value(),
                deposit.event.cents());
  }
  // The nickname "+x" stores a personal value, and "-x" deletes it.
  static void On(const daybook::Recorded<v1::Described>& described, Sql& sql) {
    const std::string& name = described.event.details().nickname();
    if (name.starts_with('+'))
      sql.Execute("INSERT INTO entry VALUES ($1)", name.substr(1) + daybook::FlagValue(FLAGS_suffix));
    if (daybook::FlagValue(FLAGS_counts_names)) sql.Execute("UPDATE total SET cents = cents + 1");
    if (name.starts_with('-')) sql.Execute("DELETE FROM entry WHERE id = $1", name.substr(1));
  }
  static void On(const daybook::Recorded<v1::Forgotten>& /*forgotten*/, Sql& /*sql*/) {}
  static void On(const auto& /*any other event*/, Sql& /*sql*/) {}
};

struct Totals2 : Totals, daybook::postgres::States<Wallet> {
  static constexpr std::string_view kName = "totals.v2";
};

struct OldWallet : Wallet {
  using Command = std::variant<v1::Forget>;
  using Event = std::variant<v1::Deposited, v1::Described, v1::Closed>;
  using Decision = daybook::Decision<Event>;

  static Decision Decide(const State&, const v1::Forget&, const Context&) { return Emit(v1::Closed()); }
  static void Evolve(State&, const auto& /*event*/) {}
};

// Each kind of reader records the revisions that it applies, for readers_test.py.
struct Trail {
  static constexpr std::string_view kName = "trail.v1";
  static inline bool is_faulty = false;

  template <class E>
  static std::string StepOf(const daybook::Recorded<E>& recorded) {
    bool is_bad = std::is_same_v<E, v1::Forgotten> && recorded.stream.key() == "unforgettable";
    if constexpr (std::is_same_v<E, v1::Deposited>) is_bad = recorded.event.cents() == 13;
    if (is_faulty && is_bad) throw std::runtime_error("an unlucky event");
    return std::to_string(recorded.revision.value());
  }
};

struct EmbeddedTrail : Trail {
  using RowMessage = v1::WalletState;
  template <class E>
  static void On(const daybook::Recorded<E>& recorded, daybook::ViewWriter& out) {
    v1::WalletState step;
    step.add_labels(StepOf(recorded));
    out.Put(recorded.stream.key(), out.Get(recorded.stream.key()).value_or("") + step.SerializeAsString());
  }
  static void On(const daybook::Recorded<v1::Forgotten>& recorded, daybook::ViewWriter& out) { On<>(recorded, out); }
};

struct PostgresTrail : Trail, daybook::postgres::States<Wallet> {
  static constexpr std::string_view kSchema = "CREATE TABLE trail (id text, step text, number serial)";

  template <class E>
  static void On(const daybook::Recorded<E>& recorded, Sql& sql) {
    sql.Execute("INSERT INTO trail VALUES ($1, $2)", recorded.stream.key(), StepOf(recorded));
  }
  static void On(const daybook::Recorded<v1::Forgotten>& recorded, Sql& sql) { On<>(recorded, sql); }
};

struct OutboxTrail {
  static constexpr std::string_view kCategory = "trail";
  using Input = Wallet::Event;

  template <class E>
  static void On(const v1::WalletState&, const daybook::Recorded<E>& recorded, daybook::Outgoing& out) {
    v1::WalletRequest step;
    step.set_id(Trail::StepOf(recorded));
    out.Call("print", step);
    if constexpr (std::is_same_v<E, v1::Described>) out.Call("offline", recorded.event);
  }
};

struct TrailPartners final : daybook::app::Extension {
  absl::Status Start(daybook::app::Engine& engine, daybook::app::Host& /*host*/) override {
    engine.processes().AnswerCalls<v1::WalletRequest, v1::Total>(
        "print", {}, [](const auto& call, const auto& step, auto done) {
          std::cerr << absl::StrCat("trail ", call.process_key, " ", step.id(), "\n");
          done(v1::Total());
        });
    engine.processes().AnswerCalls<v1::Described, v1::Total>("offline", {}, [](const auto&, const auto&, auto done) {
      done(absl::UnavailableError("the partner is offline"));
    });
    return absl::OkStatus();
  }
};

static absl::StatusOr<v1::WalletState> ReadWallet(const v1::WalletRequest& request, Reader& sql) {
  v1::WalletState wallet;
  DAYBOOK_RETURN_IF_ERROR(sql.SelectOne(wallet, "SELECT * FROM wallet WHERE id = $1", request.id()));
  return wallet;
}

static absl::StatusOr<v1::Total> ReadTotal(const v1::TotalRequest& request, Reader& sql) {
  if (request.sleep_s() < 0) throw std::runtime_error("as requested");
  v1::Total total;
  DAYBOOK_RETURN_IF_ERROR(
      sql.SelectOne(total, "SELECT total.*, current_schema AS schema FROM total, pg_sleep($1)", request.sleep_s()));
  return total;
}

// The field `user` names the client.
struct OwnedTables : daybook::postgres::States<Wallet> {
  static constexpr std::string_view kName = "owned.v1";
  static constexpr std::string_view kSchema = R"(
      CREATE TABLE paid ("user" text PRIMARY KEY, cents bigint);
      CREATE TABLE ownerless AS SELECT 1 AS cents;
      CREATE TABLE fee AS SELECT 7 AS cents;
      CREATE VIEW every_wallet AS TABLE wallet)";
  // [shared]
  static constexpr std::array kSharedTables = {"fee"};
  // [shared]

  static void On(const daybook::Recorded<v1::Deposited>& deposit, Sql& sql) {
    sql.Execute(R"(INSERT INTO paid SELECT "user", $2 FROM wallet WHERE id = $1
                   ON CONFLICT ("user") DO UPDATE SET cents = paid.cents + excluded.cents)",
                deposit.stream.key(), deposit.event.cents());
  }
  static void On(const daybook::Recorded<v1::Forgotten>& /*event*/, Sql& /*sql*/) {}
  static void On(const daybook::Recorded<v1::Described>& /*event*/, Sql& /*sql*/) {}
};

// Stands for any SQL that a handler's author may write.
template <class Request>
static absl::StatusOr<v1::Total> ReadGivenSql(const Request& request, Reader& sql) {
  v1::Total total;
  DAYBOOK_RETURN_IF_ERROR(sql.SelectOne(total, request.sql()));
  return total;
}

// Release 1 has no query, and release 3 a mistake.
static void AddOwnedTables(daybook::App& app, int release) {
  const auto database = daybook::postgres::Database::FromSettings();
  app.OwnedBy("user").ProjectTo<OwnedTables, Wallet>(database);
  if (release == 1) return;
  const auto read = database.Read<OwnedTables>(&ReadGivenSql<v1::SqlRequest>);
  app.Query<OwnedTables, v1::SqlRequest, v1::Total>("/own", read);
  if (release == 3) app.Query<OwnedTables, v1::SqlRequest, v1::Total>("/same", read).Shared();
  const auto read_shared = database.Read<OwnedTables>(&ReadGivenSql<v1::SharedSqlRequest>);
  app.Query<OwnedTables, v1::SharedSqlRequest, v1::Total>("/shared", read_shared).Shared();
}

template <class P>
static void AddTotals(daybook::App& app, const daybook::postgres::Database& database) {
  app.ProjectTo<P, Wallet>(database);
  app.Query<P, v1::TotalRequest, v1::Total>("/total", database.Read<P>(&ReadTotal));
}

static int Main(int argc, char** argv) {
  const auto has = [&](std::string_view flag) { return std::count(argv, argv + argc, flag) > 0; };
  std::optional<daybook::testing::SeededBug> bug;
  if (has("--seeded_bug")) bug.emplace("checkpoint_not_compared");
  if (has("--doubles")) Wallet::factor = 2;
  if (has("--raised")) Wallet::kFoldVersion = 1;
  Wallet::is_grouped = has("--grouped");
  Totals::has_bonus = has("--bonus");
  Trail::is_faulty = has("--faulty");

  daybook::App app({.name = "wallets", .about = "Wallets, for tests.", .version = "0.1.0"});
  if (has("--old_erasure")) {
    app.Add<OldWallet>().Command<OldWallet, v1::Forget>(Method::kPost, "/wallets/{id}:forget");
    return app.With(daybook::erasure::Sweep()).Main(argc, argv);
  }
  daybook::AggregateOptions options;
  options.upcasters.Rename("wallets.v1.Closed", "wallets.v1.Forgotten");
  app.Add<Wallet>(options).History<Wallet>("/wallets/{id}/history");
  app.Command<Wallet, v1::Deposit>(Method::kPost, "/wallets/{id}:deposit");
  app.Command<Wallet, v1::Pay>(Method::kPost, "/wallets/{id}:pay");
  app.Command<Wallet, v1::Describe>(Method::kPost, "/wallets/{id}:describe");
  app.Command<Wallet, v1::Forget>(Method::kPost, "/wallets/{id}:forget");
  const auto run = [&] {
    app.With(daybook::erasure::Sweep()).With(daybook::topics::Cluster()).With(daybook::topics::Kafka());
    return app.Main(argc, argv);
  };
  if (has("--reader=embedded"))
    app.Project<EmbeddedTrail, Wallet>().View<EmbeddedTrail, v1::WalletState>("/trails/{id}");
  if (has("--reader=postgres")) app.ProjectTo<PostgresTrail, Wallet>(daybook::postgres::Database::FromSettings());
  if (has("--reader=outbox")) app.Outbox<OutboxTrail, Wallet>().With(std::make_unique<TrailPartners>());
  for (const int release : {1, 2, 3}) {
    if (has(absl::StrCat("--owned=", release))) AddOwnedTables(app, release);
  }
  if (has("--release=0")) return run();
  if (has("--view")) app.Project<EmbeddedBalances, Wallet>().View<EmbeddedBalances, v1::WalletState>("/balances/{id}");
  const auto project = [&app] {
    // [project]
    const auto database = daybook::postgres::Database::FromSettings();
    app.ProjectTo<Balances, Wallet>(database);
    // [project]
    return database;
  };
  const auto database = has("--statement") ? daybook::postgres::Database::FromSettings() : project();
  if (has("--statement")) app.ProjectTo<BalancesWithStatement, Wallet>(database);
  app.Query<Balances, v1::WalletRequest, v1::WalletState>("/wallet", database.Read<Balances>(&ReadWallet));
  if (has("--release=3")) {
    AddTotals<Totals2>(app.Replaced(Totals::kName), database);
  } else {
    AddTotals<Totals>(app, database);
  }
  if (has("--release=2")) {
    // [version]
    app.ProjectTo<Totals2, Wallet>(database).Replaces<Totals>();
    // [version]
  }
  return run();
}

}  // namespace wallets

int main(int argc, char** argv) { return wallets::Main(argc, argv); }
