#include "daybook/app/internal/access/query_condition.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::app::internal {

QueryRules QueryRules::Of(const ServiceParts& parts, const QueryPart& query) {
  QueryRules found = {.request = RequirementsOf(parts, query), .is_asynchronous = !query.read};
  found.rows = RowRulesOf(parts, query);
  for (const QueryPart& source : query.PerSource()) {
    const RowRules rules = RowRulesOf(parts, source);
    const bool needs_rule = !query.is_unprotected && IsModelProtected(parts, source.model);
    for (const Message* const row : source.rows) {
      const google::protobuf::Descriptor* const type = row->GetDescriptor();
      found.rows.erase(type);
      if (const auto own = rules.find(type); own != rules.end()) found.rows.insert(*own);
      if (needs_rule) found.rows_needing_rule.insert(type);
      const bool has_owner = OwnerFieldOf(*type, parts.OwnerField()) != nullptr;
      if (!has_owner && HasSharedView(parts, source.model, row)) found.shared_rows.insert(type);
    }
  }
  return found;
}

QueryCondition::QueryCondition(std::shared_ptr<const QueryRules> rules, Caller caller)
    : rules_(std::move(rules)), caller_(std::move(caller)), request_(Condition::Bind(rules_->request, caller_)) {}

absl::Status QueryCondition::CheckCaller(const Message& request) const {
  return request_.ok() ? request_->CheckCaller(request) : request_.status();
}

absl::Status QueryCondition::CheckOwner(const Message& request) const {
  if (request_->HasReadableOwner(request)) return absl::OkStatus();
  const std::string& field = request_->owner_field();
  if (!ClientOf(request, field).empty()) return Denied();
  if (!rules_->is_asynchronous) return absl::OkStatus();  // Admits hides the other clients
  const bool can_name = OwnerFieldOf(*request.GetDescriptor(), field) != nullptr;
  return WithReason(
      absl::PermissionDeniedError(absl::StrCat("This query needs the right to read every client",
                                               can_name ? ", or one of the caller's clients in " + field : "", ".")),
      "CLIENT_NOT_ALLOWED");
}

absl::Status QueryCondition::BindRows(const google::protobuf::Descriptor& type) {
  const auto declared = rules_->rows.find(&type);
  if (declared == rules_->rows.end() || rows_.contains(&type)) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<Condition> conditions, BindAny(declared->second, caller_));
  rows_.emplace(&type, std::move(conditions));
  return absl::OkStatus();
}

absl::Status QueryCondition::CheckRowType(const Message& type) {
  const google::protobuf::Descriptor& descriptor = *type.GetDescriptor();
  if (RestrictsClients() && !rules_->shared_rows.contains(&descriptor) &&
      OwnerFieldOf(descriptor, request_->owner_field()) == nullptr) {
    return WithReason(absl::PermissionDeniedError(absl::StrCat("This query reads ", type.GetTypeName(),
                                                               ", which has no field ", request_->owner_field(),
                                                               ", so it needs the right to read every client.")),
                      "CLIENT_NOT_ALLOWED");
  }
  if (caller_.roles.IsAll()) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(BindRows(descriptor));
  if (rows_.contains(&descriptor) || !rules_->rows_needing_rule.contains(&descriptor)) return absl::OkStatus();
  // The query's own rule is all that is left, and anyone can name itself in a request. So the rows must name it too.
  const auto is_in_row = [&](const std::string& field) { return CanNameCaller(descriptor, field); };
  const auto fits = [&](const rules::CallerRule& rule) { return std::ranges::any_of(rule.fields, is_in_row); };
  if (rules_->request.empty() || !std::ranges::all_of(request_->unmet(), fits)) {
    return RuleMissing(absl::StrCat("read ", type.GetTypeName()), "declare the query Unprotected");
  }
  rows_[&descriptor] = {*request_};
  return absl::OkStatus();
}

bool QueryCondition::AnyRuleAdmits(const Message& row) const {
  const auto bound = rows_.find(row.GetDescriptor());
  return bound == rows_.end() ||
         std::ranges::any_of(bound->second, [&](const Condition& one) { return one.NamesCaller(row); });
}

bool QueryCondition::Admits(const Message& row) const {
  return (request_->HasReadableOwner(row) || rules_->shared_rows.contains(row.GetDescriptor())) && AnyRuleAdmits(row);
}

absl::Status QueryCondition::CheckResponse(const Message& response) {
  if (!RestrictsClients() && (caller_.roles.IsAll() || rules_->rows.empty())) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(BindRows(*response.GetDescriptor()));
  if (!AnyRuleAdmits(response)) return rows_.at(response.GetDescriptor()).front().CheckCaller(response);
  if (!request_->HasReadableOwner(response) && !ClientOf(response, request_->owner_field()).empty()) {
    return absl::InternalError("returned another client's data. Filter by the request's " + request_->owner_field());
  }
  const google::protobuf::Reflection& reflection = *response.GetReflection();
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  reflection.ListFields(response, &fields);
  for (const google::protobuf::FieldDescriptor* const field : fields) {
    if (field->message_type() == nullptr) continue;
    const int count = field->is_repeated() ? reflection.FieldSize(response, field) : 1;
    for (int i = 0; i < count; ++i) {
      DAYBOOK_RETURN_IF_ERROR(CheckResponse(field->is_repeated() ? reflection.GetRepeatedMessage(response, field, i)
                                                                 : reflection.GetMessage(response, field)));
    }
  }
  return absl::OkStatus();
}

}  // namespace daybook::app::internal
