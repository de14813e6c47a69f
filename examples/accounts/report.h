#ifndef DAYBOOK_ACCOUNTS_REPORT_H_
#define DAYBOOK_ACCOUNTS_REPORT_H_

#include <string_view>

#include "absl/status/statusor.h"
#include "accounts/account.h"
#include "accounts/v1/report.pb.h"
#include "daybook/base/status.h"
#include "daybook/core/recorded.h"
#include "daybook/postgres/sql.h"

namespace accounts {

// Keeps the table `account` in PostgreSQL, and counts the cards that each client gets per day.
// [projection]
struct Report : daybook::postgres::States<Account> {
  static constexpr std::string_view kName = "report.v1";
  static constexpr std::string_view kSchema = R"(
      CREATE INDEX ON account (client_id);
      CREATE TABLE issued (client_id text, day date, cards bigint NOT NULL, PRIMARY KEY (client_id, day)))";

  static void On(const daybook::Recorded<v1::AccountProvisioned>& card, daybook::postgres::Sql& sql) {
    sql.Execute(R"(INSERT INTO issued SELECT client_id, $2, 1 FROM account WHERE id = $1
                   ON CONFLICT (client_id, day) DO UPDATE SET cards = issued.cards + 1)",
                card.stream.key(), card.metadata.recorded_at);
  }
  static void On(const auto& /*any other event*/, daybook::postgres::Sql& /*sql*/) {}
};
// [projection]

// [query]
inline absl::StatusOr<v1::ClientReport> ReadReport(const v1::ReportRequest& request, daybook::postgres::Reader& sql) {
  constexpr auto kStatuses =
      "SELECT status, count(*) AS accounts FROM account WHERE client_id = $1 GROUP BY 1 ORDER BY 1";
  constexpr auto kDays = "SELECT day, cards FROM issued WHERE client_id = $1 ORDER BY day DESC LIMIT 30";
  v1::ClientReport report;
  DAYBOOK_RETURN_IF_ERROR(sql.Select(*report.mutable_statuses(), kStatuses, request.client_id()));
  DAYBOOK_RETURN_IF_ERROR(sql.Select(*report.mutable_days(), kDays, request.client_id()));
  return report;
}
// [query]

}  // namespace accounts

#endif  // DAYBOOK_ACCOUNTS_REPORT_H_
