#include "daybook/app/internal/api/list_index.h"

#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/api/access_rules.h"
#include "daybook/app/internal/api/path_template.h"
#include "daybook/base/status.h"
#include "daybook/projection/internal/row_index.h"

// Terms come from the wire format, so renaming a field or an enum value leaves the stored index valid.
namespace daybook::app::internal {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::UnknownField;
using google::protobuf::UnknownFieldSet;

// A field's number, and whether an absent value differs from the default one.
using WireField = std::pair<int, bool>;

std::string NameOf(const WireField& field) { return absl::StrCat(field.first, field.second ? "?" : ""); }

// Returns "" for zero.
std::string WireValueOf(const UnknownField& field) {
  if (field.type() == UnknownField::TYPE_LENGTH_DELIMITED) return std::string(field.length_delimited());
  std::uint64_t number = 0;
  if (field.type() == UnknownField::TYPE_VARINT) number = field.varint();
  if (field.type() == UnknownField::TYPE_FIXED32) number = field.fixed32();
  if (field.type() == UnknownField::TYPE_FIXED64) number = field.fixed64();
  return number == 0 ? "" : absl::StrCat(number);
}

std::vector<std::string> TermsOf(const std::set<WireField>& fields, std::string_view row) {
  UnknownFieldSet parsed;
  if (!parsed.ParseFromArray(row.data(), static_cast<int>(row.size()))) return {kUnreadableTerm};
  std::vector<std::string> terms;
  for (const WireField& field : fields) {
    int last = parsed.field_count() - 1;  // the last occurrence counts
    while (last >= 0 && parsed.field(last).number() != field.first) --last;
    if (last >= 0) {
      terms.push_back(absl::StrCat(NameOf(field), "=", WireValueOf(parsed.field(last))));
    } else {
      terms.push_back(absl::StrCat(NameOf(field), field.second ? "" : "="));
    }
  }
  return terms;
}

}  // namespace

absl::StatusOr<std::vector<const FieldDescriptor*>> IndexedFieldsOf(const ServiceParts& parts, const ViewPart& view) {
  const google::protobuf::Descriptor& type = *view.type->GetDescriptor();
  std::vector<const FieldDescriptor*> fields;
  for (const std::string& name : view.indexed) {
    const FieldDescriptor* const field = fields.emplace_back(type.FindFieldByName(name));
    if (field != nullptr && !field->is_repeated() && field->cpp_type() != FieldDescriptor::CPPTYPE_MESSAGE) continue;
    return absl::InvalidArgumentError(absl::StrCat("the list ", view.path, " cannot be indexed by ", name,
                                                   ": name a singular scalar field of ", type.full_name()));
  }
  const FieldDescriptor* const owner = OwnerFieldOf(type, parts.OwnerField());
  if (owner == nullptr || view.is_shared || view.kind != ViewPart::Kind::kList) return fields;
  const bool spans_owners = std::ranges::count(PathTemplate(view.path).variables(), owner->name()) == 0;
  if (!fields.empty() || (!parts.owner_field.empty() && spans_owners)) fields.push_back(owner);
  return fields;
}

absl::Status AddIndexes(const ServiceParts& parts, projection::ProjectionRunner& runner) {
  std::map<std::string, std::set<WireField>> by_model;
  for (const ViewPart& view : parts.views) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::vector<const FieldDescriptor*> fields, IndexedFieldsOf(parts, view));
    for (const FieldDescriptor* const field : fields) {
      by_model[parts.FirstVersionOf(view.model)].emplace(field->number(), field->has_presence());
    }
  }
  for (const std::string& model : runner.Names()) {
    const auto found = by_model.find(parts.FirstVersionOf(model));
    if (found == by_model.end()) continue;
    projection::internal::RowIndex index;
    for (const WireField& field : found->second) absl::StrAppend(&index.definition, NameOf(field), ",");
    index.terms_of = [fields = found->second](std::string_view row) { return TermsOf(fields, row); };
    runner.Index(model, index);
  }
  return absl::OkStatus();
}

std::string TermOf(const FieldDescriptor& field, const Message& example) {
  return TermsOf({{field.number(), field.has_presence()}}, example.SerializePartialAsString()).front();
}

}  // namespace daybook::app::internal
