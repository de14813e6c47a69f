#ifndef DAYBOOK_POSTGRES_INTERNAL_ROW_SECURITY_H_
#define DAYBOOK_POSTGRES_INTERNAL_ROW_SECURITY_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "daybook/app/caller.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/postgres/internal/connection.h"
#include "daybook/postgres/internal/definition.h"
#include "daybook/postgres/internal/schema.h"

namespace daybook::postgres::internal {

// Keeps a query's SQL to the rows of its caller's clients, with PostgreSQL's row-level security.
//
// Thread safety: const.
// Invariants:
//   1. The policies hide nothing from a transaction that Restrict has not marked, so writers and other SQL clients see
//      every row. The mark ends with the transaction, so a pooler cannot pass it on.
//   2. Safety rests on CheckReads alone. It asks the server which tables were read, and whether their policies applied.
class RowSecurity {
 public:
  RowSecurity(const app::internal::ServiceParts& parts, const Definition& definition);

  // Adds the policy to each table that has the owner column and lacks it, if a query of the read model needs that.
  // Tables of other users are left out. Call it in a transaction. Errors are those of Connection.
  absl::Status Install(Connection& database, const Schema& schema) const;

  // Limits the open transaction to these clients. Errors are those of Connection.
  static absl::Status Restrict(Connection& database, const app::ClientSet& clients);

  // Call it after each statement of such a transaction, before its rows are used. kPermissionDenied (reason
  // CLIENT_NOT_ALLOWED): the transaction has read a table that is not shared, and no policy has limited it.
  absl::Status CheckReads(Connection& database) const;

 private:
  std::string model_;
  std::string owner_column_;
  std::string policy_;                      // it names the column, so that another OwnedBy replaces it
  std::vector<std::string> shared_tables_;  // as in SQL
  bool is_needed_ = false;
};

// Returns whether App::Shared applies to the query that reads this model with this request.
bool IsSharedQuery(const app::internal::ServiceParts& parts, std::string_view model,
                   const google::protobuf::Descriptor& request);
// kInvalidArgument: two queries differ in App::Shared, but IsSharedQuery cannot tell them apart.
absl::Status CheckSharedQueries(const app::internal::ServiceParts& parts, const std::string& model);

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_ROW_SECURITY_H_
