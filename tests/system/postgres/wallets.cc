// A service with read models in PostgreSQL, for the tests in this folder.
#include <algorithm>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <variant>

#include "daybook/app/app.h"
#include "daybook/base/config.h"
#include "daybook/erasure/sweep.h"
#include "daybook/postgres/database.h"
#include "daybook/testing/seeded_bug.h"
#include "daybook/topics/cluster.h"
#include "daybook/topics/kafka.h"
#include "wallets/v1/wallets.pb.h"

// The declarations depend on these, so main looks for them before they are parsed.
DAYBOOK_FLAG(int, release, "Test", 1, "0 has no tables, 1 has totals.v1, 2 adds totals.v2, and 3 has only that");
DAYBOOK_FLAG(bool, doubles, "Test", false, "Evolve counts each deposit twice");
DAYBOOK_FLAG(bool, raised, "Test", false, "the fold version is higher");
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

  static Decision Decide(const State&, const v1::Deposit& deposit, const Context&) {
    return Emit(Of<v1::Deposited>(deposit.cents()));
  }
  static Decision Decide(const State&, const v1::Pay& pay, const Context& context) {
    if (const auto refusal = context.Try<Wallet>(pay.to(), Of<v1::Deposit>(pay.cents()))) return *refusal;
    return Emit(Of<v1::Deposited>(-pay.cents()));
  }
  static Decision Decide(const State&, const v1::Describe& describe, const Context&) {
    v1::Described described;
    if (describe.has_details()) *described.mutable_details() = describe.details();
    return Emit(described);
  }
  static Decision Decide(const State&, const v1::Forget&, const Context&) { return Emit(v1::Forgotten()); }

  static void Evolve(State& state, const v1::Deposited& event) {
    state.set_cents(state.cents() + factor * event.cents());
  }
  static void Evolve(State& state, const v1::Described& event) { state.MergeFrom(event.details()); }
  static void Evolve(State& state, const v1::Forgotten&) { state = Of<State>(state.cents()); }

  static std::string PlacementOf(std::string_view key) { return std::string(key.substr(0, 1)); }
};

// [states]
struct Balances : daybook::postgres::States<Wallet> {
  static constexpr std::string_view kName = "balances.v1";
};
// [states]

// No constraint keeps an event from counting twice.
struct Totals {
  static constexpr std::string_view kName = "totals.v1";
  static constexpr std::string_view kSchema = R"(
      CREATE TABLE entry (id text, revision bigint, cents integer);
      CREATE TABLE total AS SELECT 0::bigint AS cents, 0::bigint AS deposits)";

  static void On(const daybook::Recorded<v1::Deposited>& deposit, Sql& sql) {
    if (deposit.stream.key() == "throws") throw std::runtime_error("as requested");
    sql.Execute("UPDATE total SET cents = cents + $1, deposits = deposits + 1", deposit.event.cents());
    sql.Execute("INSERT INTO entry VALUES ($1, $2, $3)", deposit.stream.key(), deposit.revision.value(),
                deposit.event.cents());
  }
  // The nickname "+x" stores a personal value, and "-x" deletes it.
  static void On(const daybook::Recorded<v1::Described>& described, Sql& sql) {
    const std::string& name = described.event.details().nickname();
    if (name.starts_with('+')) sql.Execute("INSERT INTO entry VALUES ($1)", name.substr(1));
    if (name.starts_with('-')) sql.Execute("DELETE FROM entry WHERE id = $1", name.substr(1));
  }
  static void On(const auto& /*any other event*/, Sql& /*sql*/) {}
};

struct Totals2 : Totals, daybook::postgres::States<Wallet> {
  static constexpr std::string_view kName = "totals.v2";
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

  daybook::App app({.name = "wallets", .about = "Wallets, for tests.", .version = "0.1.0"});
  app.Add<Wallet>().History<Wallet>("/wallets/{id}/history");
  app.Command<Wallet, v1::Deposit>(Method::kPost, "/wallets/{id}:deposit");
  app.Command<Wallet, v1::Pay>(Method::kPost, "/wallets/{id}:pay");
  app.Command<Wallet, v1::Describe>(Method::kPost, "/wallets/{id}:describe");
  app.Command<Wallet, v1::Forget>(Method::kPost, "/wallets/{id}:forget");
  const auto run = [&] {
    app.With(daybook::erasure::Sweep()).With(daybook::topics::Cluster()).With(daybook::topics::Kafka());
    return app.Main(argc, argv);
  };
  if (has("--release=0")) return run();
  // [project]
  const auto database = daybook::postgres::Database::FromSettings();
  app.ProjectTo<Balances, Wallet>(database);
  // [project]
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
