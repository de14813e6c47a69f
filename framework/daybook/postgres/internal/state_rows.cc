#include "daybook/postgres/internal/state_rows.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"

namespace daybook::postgres::internal {
namespace {

// Protobuf parses concatenated messages as one merged message.
void AppendIdAndVersion(const google::protobuf::Message& type, const std::string& key, std::uint64_t revision,
                        std::string& state) {
  using Field = google::protobuf::FieldDescriptor;
  const auto find = [&](const char* name, Field::CppType wanted) {
    const Field* const field = type.GetDescriptor()->FindFieldByName(name);
    return field != nullptr && !field->is_repeated() && field->cpp_type() == wanted ? field : nullptr;
  };
  const std::unique_ptr<google::protobuf::Message> name(type.New());
  if (const Field* id = find("id", Field::CPPTYPE_STRING)) type.GetReflection()->SetString(name.get(), id, key);
  if (const Field* version = find("version", Field::CPPTYPE_UINT64))
    type.GetReflection()->SetUInt64(name.get(), version, revision);
  codec::AppendDeterministically(*name, state);
}

}  // namespace

absl::StatusOr<const app::internal::AggregatePart*> StateRows::ShownBy(const app::internal::ServiceParts& parts,
                                                                       const Definition& definition) {
  const std::string& name = definition.name;
  if (std::ranges::count(parts.models, name, &app::internal::ModelPart::name) < 2) return nullptr;
  const Definition::Input& input = definition.inputs.front();
  const auto aggregate = std::ranges::find(parts.aggregates, input.category, &app::internal::AggregatePart::category);
  const auto needs_more = [&](const app::internal::ViewPart& view) {
    return view.model == name && (view.type != aggregate->fold.empty || !view.sorted.empty() ||
                                  !view.searched.empty() || view.kind == app::internal::ViewPart::Kind::kTotals);
  };
  const auto reads_rows = [&](const auto& query) { return query.model == name && query.read != nullptr; };
  const auto is_version = [&](const auto& version) { return version.newer == name || version.older == name; };
  if (definition.inputs.size() == 1 && input.has_table && aggregate != parts.aggregates.end() &&
      std::ranges::none_of(parts.views, needs_more) && std::ranges::none_of(parts.QueriesPerSource(), reads_rows) &&
      std::ranges::none_of(parts.versions, is_version)) {
    return &*aggregate;
  }
  return absl::InvalidArgumentError(
      absl::StrCat("PostgreSQL cannot take the place of the embedded read model ", name,
                   ": that needs the States of one aggregate, without SortedBy, SearchedBy, Totals, Replaces and "
                   "synchronous queries. Give the two read models different names"));
}

absl::StatusOr<std::vector<StateRows::Row>> StateRows::From(std::string_view begin, std::size_t limit) const {
  const std::string_view text = begin.substr(0, begin.find('\0'));  // no key has a NUL, and PostgreSQL refuses it
  const std::string select =
      absl::StrCat("SELECT id, version, substring(daybook_state FROM 9) FROM ", Quote(aggregate_.category),
                   R"( WHERE id COLLATE "C" )", text == begin ? ">=" : ">", R"( $1 ORDER BY id COLLATE "C" LIMIT $2)");
  DAYBOOK_ASSIGN_OR_RETURN(const Result found, reader_.Query({select, ValuesOf(text, limit)}));
  std::vector<Row> rows;
  for (int i = 0; i < found.rows(); ++i) {
    Row row = {std::string(found.text(i, 0)), found.bytes(i, 2)};
    AppendIdAndVersion(*aggregate_.fold.empty, row.key, found.number(i, 1), row.value);
    rows.push_back(std::move(row));
  }
  return rows;
}

}  // namespace daybook::postgres::internal
