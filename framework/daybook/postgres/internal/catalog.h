#ifndef DAYBOOK_POSTGRES_INTERNAL_CATALOG_H_
#define DAYBOOK_POSTGRES_INTERNAL_CATALOG_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/postgres/internal/connection.h"

namespace daybook::postgres::internal {

// "accounts" and "report.v1" give "accounts_report_v1".
std::string SchemaOf(std::string_view service, std::string_view model);

// Tells an operator how to replace tables that cannot be used.
std::string RebuildAdvice(std::string_view schema);

// Returns a statement that takes an advisory lock until the transaction ends.
Statement LockStatement(std::string_view name);

// The table SERVICE_daybook.models, through which all instances agree on the versions of one read model.
// Thread safety: const.
class Catalog {
 public:
  // `versions` are those that this program has, oldest first.
  Catalog(std::string service, std::vector<std::string> versions);

  const std::string& service() const { return service_; }

  // Returns the versions that were not removed, with the served one first.
  absl::StatusOr<std::vector<std::string>> LiveVersions(Connection& database) const;

  // Runs `change` in a transaction that excludes all other changes to the service's schemas. The methods below need it.
  absl::Status Change(Connection& database, absl::FunctionRef<absl::Status()> change) const;

  // Adds the versions that are newer than the served one. If none is served, it adds only the newest.
  absl::Status Register(Connection& database) const;
  // kNotFound: the version was removed.
  absl::Status Serve(Connection& database, const std::string& model) const;
  // Does nothing if the database never had this model.
  absl::Status Remove(Connection& database, const std::string& model) const;

 private:
  const std::string service_;
  const std::vector<std::string> versions_;
  const std::string schema_;  // quoted
};

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_CATALOG_H_
