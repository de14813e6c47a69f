// A separate object, so that only programs that ask for these settings have them.
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "daybook/base/config.h"
#include "daybook/base/internal/embedding.h"
#include "daybook/postgres/database.h"

DAYBOOK_FLAG(std::string, postgres_url, "PostgreSQL", "",
             "the database for read models, as postgresql://USER@HOST:PORT/DATABASE");
DAYBOOK_FLAG(std::string, postgres_password_file, "PostgreSQL", "",
             "a file with the user's password, which is read for each new connection; empty = none");
DAYBOOK_FLAG(std::uint32_t, postgres_query_connections, "PostgreSQL", 4,
             "how many queries run at once, from 1 to 256; each read model needs one more connection");
DAYBOOK_FLAG(absl::Duration, postgres_query_timeout, "PostgreSQL", absl::Seconds(10),
             "how long a query may take, including its wait for a connection");

namespace daybook::postgres {
namespace {

DatabaseOptions ReadDatabaseOptions() {
  daybook::internal::NoteFlagRead("postgres_url");
  return {.url = FlagValue(FLAGS_postgres_url),
          .password_file = FlagValue(FLAGS_postgres_password_file),
          .query_connections = FlagValue(FLAGS_postgres_query_connections),
          .query_timeout = FlagValue(FLAGS_postgres_query_timeout)};
}

std::optional<DatabaseOptions> ReadIfConfigured() {
  DatabaseOptions options = ReadDatabaseOptions();
  if (options.url.empty() && options.password_file.empty()) return std::nullopt;
  return options;
}

}  // namespace

Database Database::FromSettings() { return {std::in_place, &ReadDatabaseOptions}; }
Database Database::IfConfigured() { return {std::in_place, &ReadIfConfigured}; }

}  // namespace daybook::postgres
