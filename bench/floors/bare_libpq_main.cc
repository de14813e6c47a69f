// Upserts the rows of postgres/customers.cc with libpq alone, 1,024 to a transaction.
//
//   bare_libpq URL EVENTS ROWS table        one prepared statement with arrays for each batch
//   bare_libpq URL EVENTS ROWS statements   one prepared statement for each row, pipelined
#include <libpq-fe.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <string>
#include <string_view>

namespace {

constexpr std::int64_t kBatchRows = 1024;
constexpr int kColumns = 7;
using Row = std::array<std::string, kColumns>;

constexpr char kArrays[] =
    "SELECT unnest($1::text[]), unnest($2::bigint[]), unnest($3::text[]), unnest($4::text[]), unnest($5::bigint[]), "
    "unnest($6::boolean[]), unnest($7::jsonb[])";
constexpr char kValues[] = "VALUES ($1, $2, $3, $4, $5, $6, $7)";
constexpr char kOnConflict[] =
    " ON CONFLICT (id) DO UPDATE SET version = excluded.version, name = excluded.name, email = excluded.email, "
    "cents = excluded.cents, active = excluded.active, labels = excluded.labels";

Row RowOf(std::int64_t event, std::int64_t rows, const char* labels) {
  const std::string key = std::to_string(event % rows);
  return {key,
          std::to_string(event / rows + 1),
          "Customer " + key,
          "customer" + key + "@example.org",
          std::to_string(event),
          "t",
          labels};
}

void Send(PGconn* database, const Row& row) {
  std::array<const char*, kColumns> values = {};
  std::ranges::transform(row, values.begin(), [](const std::string& value) { return value.c_str(); });
  PQsendQueryPrepared(database, "upsert", kColumns, values.data(), nullptr, nullptr, 0);
}

void SendAsArrays(PGconn* database, std::int64_t first, std::int64_t end, std::int64_t rows) {
  Row arrays;
  for (std::int64_t event = first; event < end; ++event) {
    const Row row = RowOf(event, rows, R"("[\"retail\"]")");
    for (std::size_t i = 0; i < row.size(); ++i) arrays[i].append(event == first ? "{" : ",").append(row[i]);
  }
  for (std::string& array : arrays) array += '}';
  Send(database, arrays);
}

// The sync commits the implicit transaction.
bool Commit(PGconn* database) {
  PQpipelineSync(database);
  while (PQstatus(database) == CONNECTION_OK) {
    PGresult* const result = PQgetResult(database);
    if (result == nullptr) continue;
    const ExecStatusType status = PQresultStatus(result);
    PQclear(result);
    if (status != PGRES_COMMAND_OK) return status == PGRES_PIPELINE_SYNC;
  }
  return false;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 5) {
    std::cerr << "usage: bare_libpq URL EVENTS ROWS table|statements\n";
    return EXIT_FAILURE;
  }
  const std::int64_t events = std::stoll(argv[2]);
  const std::int64_t rows = std::stoll(argv[3]);
  const bool uses_arrays = std::string_view(argv[4]) == "table";
  PGconn* const database = PQconnectdb(argv[1]);
  PQenterPipelineMode(database);
  const std::string upsert = std::string("INSERT INTO customer ") + (uses_arrays ? kArrays : kValues) + kOnConflict;
  PQsendPrepare(database, "upsert", upsert.c_str(), 0, nullptr);
  for (std::int64_t first = 0; first < events; first += kBatchRows) {
    const std::int64_t end = std::min(first + kBatchRows, events);
    if (uses_arrays) {
      SendAsArrays(database, first, end, rows);
    } else {
      for (std::int64_t event = first; event < end; ++event) Send(database, RowOf(event, rows, R"(["retail"])"));
    }
    if (!Commit(database)) {
      std::cerr << PQerrorMessage(database);
      return EXIT_FAILURE;
    }
  }
  PQfinish(database);
  return EXIT_SUCCESS;
}
