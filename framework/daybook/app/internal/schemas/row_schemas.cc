#include "daybook/app/internal/schemas/row_schemas.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/internal/schemas/schema_changes.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/stored_schemas.h"
#include "daybook/codec/message_codec.h"
#include "daybook/codec/schema_compatibility.h"
#include "google/protobuf/descriptor.pb.h"

namespace daybook::app::internal {
namespace {

using codec::internal::SchemaPool;
using google::protobuf::Descriptor;

// A type's name is the path of its route, or the category of a folded state. Several row types of one query have
// their own names.
v1::SchemaVersion RowSchemasOf(const ServiceParts& parts, const std::string& model) {
  v1::SchemaVersion version;
  std::vector<const google::protobuf::FileDescriptor*> files;
  const auto add = [&](const std::string& name, const Message& message) {
    v1::StoredType& type = *version.add_types();
    type.set_type(name);
    type.set_parsed_as(message.GetTypeName());
    files.push_back(message.GetDescriptor()->file());
  };
  for (const ViewPart& view : parts.views) {
    if (parts.FirstVersionOf(view.model) == parts.FirstVersionOf(model)) add(view.path, *view.type);
  }
  for (const QueryPart& query : parts.QueriesPerSource()) {
    if (parts.FirstVersionOf(query.model) != parts.FirstVersionOf(model)) continue;
    for (const Message* const row : query.rows) {
      add(query.rows.size() == 1 ? query.path : std::string(row->GetTypeName()), *row);
    }
  }
  for (const ModelPart& part : parts.models) {
    if (part.name != model) continue;
    if (!part.folded.empty()) version.set_checks_folds(true);
    for (const auto& [category, state] : part.folded) add(category, *state);
  }
  version.set_schemas(codec::SerializeDeterministically(codec::DescribeSchemas(files)));
  return version;
}

// A release may rename either the route or the message.
const Descriptor* FindRowType(const v1::SchemaVersion& version, const SchemaPool& pool, const v1::StoredType& like) {
  auto found = std::ranges::find(version.types(), like.type(), &v1::StoredType::type);
  if (found == version.types().end()) {
    found = std::ranges::find(version.types(), like.parsed_as(), &v1::StoredType::parsed_as);
  }
  return found == version.types().end() ? nullptr : pool.Find(found->parsed_as());
}

// Describes the changes with which the last version would misread what the others have written.
absl::StatusOr<std::set<std::string>> FindMisreadRows(const v1::StoredSchemas& stored) {
  std::vector<std::unique_ptr<SchemaPool>> pools;
  for (const v1::SchemaVersion& version : stored.versions()) {
    DAYBOOK_ASSIGN_OR_RETURN(pools.emplace_back(), SchemaPool::Parse(version.schemas()));
  }
  const auto find = [&](int version, const v1::StoredType& like) {
    return FindRowType(stored.versions(version), *pools[static_cast<std::size_t>(version)], like);
  };
  std::set<std::string> changes;
  const int last = stored.versions_size() - 1;
  for (int writer = 0; writer < last; ++writer) {
    for (const v1::StoredType& type : stored.versions(writer).types()) {
      std::vector<const Descriptor*> earlier;
      for (int version = writer; version < last; ++version) earlier.push_back(find(version, type));
      std::erase(earlier, nullptr);
      const Descriptor* const reader = find(last, type);
      if (reader == nullptr || earlier.empty()) continue;
      for (const auto& change : FindSchemaChanges(earlier, *reader)) {
        // A replay tells whether a renamed field has another meaning.
        if (change.misreads && !change.is_rename) changes.insert(absl::StrCat(change.name, " ", change.text));
      }
    }
  }
  return changes;
}

}  // namespace

bool LastProgramChecksFolds(const std::string& recorded) {
  v1::StoredSchemas stored;
  return stored.ParseFromString(recorded) && !stored.versions().empty() && stored.versions().rbegin()->checks_folds();
}

RowSchemas CompareRowSchemas(const ServiceParts& parts, const std::string& model, const std::string& recorded) {
  const v1::SchemaVersion program = RowSchemasOf(parts, model);
  if (program.types().empty()) return {recorded, ""};
  v1::StoredSchemas stored;
  if (!stored.ParseFromString(recorded)) stored.Clear();
  if (!stored.versions().empty() && stored.versions().rbegin()->SerializeAsString() == program.SerializeAsString()) {
    return {recorded, ""};
  }
  *stored.add_versions() = program;
  if (stored.versions_size() == 1) return {stored.SerializeAsString(), ""};
  const absl::StatusOr<std::set<std::string>> changes = FindMisreadRows(stored);
  return {stored.SerializeAsString(),
          changes.ok() ? absl::StrJoin(*changes, ". ") : std::string(changes.status().message())};
}

}  // namespace daybook::app::internal
