// The service of ./dev bench postgres. `sql_customers fill DIR EVENTS ROWS` writes its log.
#include <cstdint>
#include <semaphore>
#include <string>
#include <string_view>
#include <variant>

#include "daybook/app/app.h"
#include "daybook/base/internal/check.h"
#include "daybook/postgres/database.h"
#include "daybook_bench/v1/customer.pb.h"

namespace daybook::bench {

struct Customer {
  static constexpr std::string_view kCategory = "customer";
  using State = daybook_bench::v1::Customer;
  using Command = std::variant<State>;
  using Event = std::variant<State>;

  static Decision<Event> Decide(const State&, const State& command, const Context&) { return Emit(command); }
  static void Evolve(State& state, const State& event) { state = event; }
};

struct Table : postgres::States<Customer> {
  static constexpr std::string_view kName = "rows.v1";
};

struct Statements {
  static constexpr std::string_view kName = "rows.v1";
  static constexpr std::string_view kSchema =
      "CREATE TABLE customer (id text PRIMARY KEY, version bigint NOT NULL, name text, email text, cents bigint, "
      "active boolean, labels jsonb)";

  static void On(const Recorded<Customer::State>& change, postgres::Sql& sql) {
    const Customer::State& row = change.event;
    sql.Execute(
        "INSERT INTO customer VALUES ($1, $2, $3, $4, $5, $6, $7) ON CONFLICT (id) DO UPDATE SET version = $2, "
        "name = $3, email = $4, cents = $5, active = $6, labels = $7",
        change.stream.key(), change.revision.value(), row.name(), row.email(), row.cents(), row.active(),
        "[\"" + row.labels(0) + "\"]");
  }
};

// floors/bare_libpq_main.cc writes the same rows.
static int Fill(const App& app, const std::string& folder, std::int64_t events, std::int64_t rows) {
  constexpr int kInFlight = 8192;
  std::counting_semaphore<kInFlight> room(kInFlight);
  const auto engine = app.Open({.data_dir = folder});
  DAYBOOK_CHECK(engine.ok(), "the data directory opens");
  for (std::int64_t event = 0; event < events; ++event) {
    const std::string key = std::to_string(event % rows);
    Customer::State row;
    row.set_name("Customer " + key);
    row.set_email("customer" + key + "@example.org");
    row.set_cents(event);
    row.set_active(true);
    row.add_labels("retail");
    room.acquire();
    (*engine)->executor<Customer>().Execute(key, row, {}, [&room](const auto& outcome) {
      DAYBOOK_CHECK(outcome.ok(), "the command is stored");
      room.release();
    });
  }
  (*engine)->Stop(absl::Minutes(10));
  return 0;
}

static int Main(int argc, char** argv) {
  App app({.name = "bench", .about = "Projects customers into PostgreSQL.", .version = "0.1.0"});
  app.Add<Customer>();
  const std::string_view mode = argc > 1 ? argv[argc - 1] : "";
  if (argc == 5 && std::string_view(argv[1]) == "fill")
    return Fill(app, argv[2], std::stoll(argv[3]), std::stoll(argv[4]));
  if (mode == "table") app.ProjectTo<Table, Customer>(postgres::Database::FromSettings());
  if (mode == "statements") app.ProjectTo<Statements, Customer>(postgres::Database::FromSettings());
  DAYBOOK_CHECK(!app::internal::PartsOf(app).models.empty(), "the last argument is table or statements");
  return app.Main(argc - 1, argv);
}

}  // namespace daybook::bench

int main(int argc, char** argv) { return daybook::bench::Main(argc, argv); }
