#ifndef DAYBOOK_APP_INTERNAL_ACCESS_QUERY_CONDITION_H_
#define DAYBOOK_APP_INTERNAL_ACCESS_QUERY_CONDITION_H_

#include <map>
#include <memory>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/internal/access/policy.h"

namespace daybook::app::internal {

// The requirements of a query, whose handler can read rows of any type. Thread safety: a value type.
struct QueryRules {
  static QueryRules Of(const ServiceParts& parts, const QueryPart& query);

  Requirements request;
  bool is_asynchronous = false;
  RowRules rows = {};
  std::set<const google::protobuf::Descriptor*> rows_needing_rule = {};
  std::set<const google::protobuf::Descriptor*> shared_rows = {};  // all clients may read them
};

// A query's rules, bound to a caller. It owns both, because an asynchronous handler may outlive the route.
//
// Thread safety: one thread at a time.
class QueryCondition {
 public:
  QueryCondition(std::shared_ptr<const QueryRules> rules, Caller caller);
  QueryCondition(const QueryCondition&) = delete;
  QueryCondition& operator=(const QueryCondition&) = delete;

  const Caller& caller() const { return caller_; }

  // Tests the request by role and caller. Precondition of all methods below: it has passed.
  absl::Status CheckCaller(const Message& request) const;
  // Tests the client that the request names.
  absl::Status CheckOwner(const Message& request) const;

  // Fails if no row of this type can be visible. Hiding them all would give a wrong result instead of an error.
  absl::Status CheckRowType(const Message& type);
  // Precondition: CheckRowType has passed.
  bool Admits(const Message& row) const;

  // Tests every message in the response of an asynchronous handler. kInternal: it has forgotten to filter by client.
  absl::Status CheckResponse(const Message& response);

 private:
  absl::Status BindRows(const google::protobuf::Descriptor& type);
  bool AnyRuleAdmits(const Message& row) const;
  bool RestrictsClients() const { return !caller_.readable.IsAll() && !rules_->request.owner_field.empty(); }

  const std::shared_ptr<const QueryRules> rules_;
  const Caller caller_;
  const absl::StatusOr<Condition> request_;
  std::map<const google::protobuf::Descriptor*, std::vector<Condition>> rows_;  // only the restricted types
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_ACCESS_QUERY_CONDITION_H_
