#include "daybook/app/internal/schemas/model_records.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/internal/schemas/row_schemas.h"
#include "daybook/base/status.h"
#include "daybook/projection/internal/keys.h"
#include "daybook/projection/internal/model_tables.h"
#include "daybook/projection/internal/rebuilds.h"

namespace daybook::app::internal {
namespace {

using projection::internal::kFoldsKey;
using projection::internal::kRowTypesKey;
using projection::internal::kSchemasKey;

// This text is stored, so any change of its form would rebuild all folding models.
std::string FoldRecordOf(const ServiceParts& parts, const ModelPart& model) {
  std::set<std::string> folds;
  for (const auto& folded : model.folded) {
    const auto aggregate = std::ranges::find(parts.aggregates, folded.first, &AggregatePart::category);
    if (aggregate == parts.aggregates.end()) continue;
    std::string fold = absl::StrCat(aggregate->category, " kFoldVersion=", aggregate->fold_version);
    const codec::Upcasters& upcasters = aggregate->upcasters;
    for (const std::string& old : upcasters.OldTypes()) {
      if (upcasters.IsSplit(old))
        absl::StrAppend(&fold, " ", old, "=", absl::StrJoin(upcasters.CurrentTypes(old), ","));
    }
    folds.insert(std::move(fold));
  }
  return absl::StrJoin(folds, "; ");
}

// Names the types whose marks the rows have. Rows of a single type have none.
std::string RowTypesRecordOf(const ModelPart& model) {
  std::set<std::string> names;
  for (const Message* const type : model.rows) names.emplace(type->GetTypeName());
  return model.rows.size() > 1 ? absl::StrJoin(names, ", ") : "";
}

struct TableComparison {
  std::string why_outdated;
  std::map<std::string, std::string> changed_rows;  // "" deletes a row
};

absl::StatusOr<TableComparison> CompareWithTable(const ServiceParts& parts, const ModelPart& model,
                                                 const projection::ReadModel& stored) {
  const absl::StatusOr<std::optional<std::string>> checkpoint = stored.Get(projection::internal::kCheckpointKey);
  if (absl::IsDataLoss(checkpoint.status())) return TableComparison();  // only this model stops, and reports it
  DAYBOOK_RETURN_IF_ERROR(checkpoint.status());
  DAYBOOK_ASSIGN_OR_RETURN(const auto old_folds, stored.Get(kFoldsKey));
  DAYBOOK_ASSIGN_OR_RETURN(const auto old_schemas, stored.Get(kSchemasKey));
  DAYBOOK_ASSIGN_OR_RETURN(const auto old_types, stored.Get(kRowTypesKey));
  const std::string types = RowTypesRecordOf(model);
  const bool has_rows = checkpoint->has_value();
  const bool has_states = stored.ScanPrefix(projection::internal::kStatePrefix)->Next().value_or(false);
  const std::string folds = FoldRecordOf(parts, model);
  const RowSchemas schemas = CompareRowSchemas(parts, model.name, has_rows ? old_schemas.value_or("") : "");
  TableComparison result;
  if (folds != old_folds.value_or("")) result.changed_rows.emplace(kFoldsKey, folds);
  if (schemas.record != old_schemas.value_or("")) result.changed_rows.emplace(kSchemasKey, schemas.record);
  if (types != old_types.value_or("")) result.changed_rows.emplace(kRowTypesKey, types);
  if (!has_rows) return result;
  if (model.folded.empty() && (has_states || old_folds)) {
    result.why_outdated = "its projection takes events, but its rows were built from folded states";
  } else if (old_folds && *old_folds != folds) {
    result.why_outdated =
        absl::StrCat("its states were folded with (", *old_folds, "), and this program has (", folds, ")");
  } else if (types != old_types.value_or("")) {
    result.why_outdated = absl::StrCat("its rows are marked with the types (", old_types.value_or(""),
                                       "), and this program marks them with (", types, ")");
  } else if (!schemas.misread.empty()) {
    result.why_outdated = "this program would misread its stored rows: " + schemas.misread;
  }
  return result;
}

}  // namespace

bool RunsEmbedded(const ModelPart& model) { return !model.is_external && (!model.is_wanted || model.is_wanted()); }

std::vector<std::string> ModelsToDelete(const ServiceParts& parts) {
  std::vector<std::string> names = parts.replaced_models;
  for (const ModelPart& model : parts.models) {
    // The embedded form of this read model would miss later erasures.
    if (model.is_external && model.is_wanted() && std::ranges::count(parts.models, model.name, &ModelPart::name) > 1)
      names.push_back(model.name);
  }
  return names;
}

absl::StatusOr<std::string> WhyOutdated(const ServiceParts& parts, const ModelPart& model,
                                        const projection::ReadModel& stored) {
  DAYBOOK_ASSIGN_OR_RETURN(const TableComparison comparison, CompareWithTable(parts, model, stored));
  return comparison.why_outdated;
}

absl::Status RecordOrRebuild(const ServiceParts& parts, const ModelPart& model, store::KeyValue& read_models,
                             projection::ProjectionRunner& runner) {
  if (!model.process.empty()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const auto table, projection::internal::OpenLiveTable(read_models, model.name));
  DAYBOOK_ASSIGN_OR_RETURN(const TableComparison comparison,
                           CompareWithTable(parts, model, projection::ReadModel(read_models, table->id)));
  std::map<std::string, std::string> fresh;
  fresh.emplace(kFoldsKey, FoldRecordOf(parts, model));
  fresh.emplace(kRowTypesKey, RowTypesRecordOf(model));
  fresh.emplace(kSchemasKey, CompareRowSchemas(parts, model.name, "").record);
  std::erase_if(fresh, [](const auto& row) { return row.second.empty(); });
  const bool is_outdated = !comparison.why_outdated.empty();
  projection::internal::Rebuilds::Of(runner).Declare(model.name, {std::move(fresh), is_outdated});
  if (is_outdated || comparison.changed_rows.empty()) return absl::OkStatus();
  store::WriteBatch batch;
  for (const auto& [key, value] : comparison.changed_rows) {
    if (value.empty()) {
      batch.Delete(table->id, key);
    } else {
      batch.Put(table->id, key, value);
    }
  }
  return read_models.Write(batch, store::Durability::kUnsynced);  // batches survive in order, so no row precedes it
}

}  // namespace daybook::app::internal
