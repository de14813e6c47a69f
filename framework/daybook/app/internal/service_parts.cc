#include "daybook/app/internal/service_parts.h"

#include <algorithm>
#include <cstddef>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/app/internal/conditions.h"
#include "daybook/app/internal/path_template.h"
#include "daybook/app/internal/schemas/model_records.h"
#include "daybook/base/status.h"
#include "daybook/projection/internal/model_tables.h"

namespace daybook::app::internal {

bool ServiceParts::DeclaresLists() const {
  return std::any_of(views.begin(), views.end(),
                     [](const ViewPart& view) { return view.kind == ViewPart::Kind::kList; });
}

std::vector<QueryPart> QueryPart::PerSource() const {
  if (model.empty()) return {};
  std::vector<QueryPart> parts(1 + more_sources.size(), *this);
  for (std::size_t i = 0; i < more_sources.size(); ++i) {
    parts[i + 1].model = more_sources[i].model;
    parts[i + 1].rows = more_sources[i].rows;
  }
  return parts;
}

std::vector<QueryPart> ServiceParts::QueriesPerSource() const {
  std::vector<QueryPart> all;
  for (const QueryPart& query : queries) std::ranges::move(query.PerSource(), std::back_inserter(all));
  return all;
}

const ViewPart* ServiceParts::ViewAbove(const QueryPart& query) const {
  const auto view = std::ranges::find_if(views, [&](const ViewPart& one) {
    return one.kind == ViewPart::Kind::kOne && one.model == query.model &&
           PathTemplate(query.path).IsAtOrBelow(PathTemplate(one.path));
  });
  return view == views.end() ? nullptr : &*view;
}

std::vector<const google::protobuf::FieldDescriptor*> ViewPart::ShownFields() const {
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  const google::protobuf::Descriptor* outer = type->GetDescriptor();
  for (const absl::string_view name : absl::StrSplit(shown_field, '.', absl::SkipEmpty())) {
    const google::protobuf::FieldDescriptor* const field = outer->FindFieldByName(std::string(name));
    if (field == nullptr || field->message_type() == nullptr || field->is_map()) return {};
    if (!fields.empty() && fields.back()->is_repeated()) return {};
    outer = fields.emplace_back(field)->message_type();
  }
  return fields;
}

std::vector<std::string> ViewPart::KeyVariables() const {
  if (kind == Kind::kTotals) return {};
  std::vector<std::string> variables = PathTemplate(path).variables();
  const auto shown = ShownFields();
  if (!shown.empty() && shown.back()->is_repeated() && !variables.empty()) variables.pop_back();
  return variables;
}

std::string ServiceParts::FirstVersionOf(std::string model) const {
  for (std::size_t step = 0; step < versions.size(); ++step) {  // ends even if the versions form a cycle
    const auto version = std::ranges::find(versions, model, &VersionPart::newer);
    if (version != versions.end()) model = version->older;
  }
  return model;
}

absl::Status AddModels(const ServiceParts& parts, store::KeyValue& read_models, projection::ProjectionRunner& runner) {
  for (const std::string& model : ModelsToDelete(parts)) {
    DAYBOOK_RETURN_IF_ERROR(projection::internal::DropModel(read_models, model));
  }
  const auto upcasters = [&parts](std::string_view category) {
    for (const AggregatePart& aggregate : parts.aggregates) {
      if (aggregate.category == category) return aggregate.upcasters;
    }
    return codec::Upcasters();
  };
  for (const ModelPart& model : parts.models) {
    if (!model.is_wanted || model.is_wanted()) DAYBOOK_RETURN_IF_ERROR(model.add(runner, upcasters));
    if (RunsEmbedded(model)) DAYBOOK_RETURN_IF_ERROR(RecordOrRebuild(parts, model, read_models, runner));
  }
  for (const VersionPart& version : parts.versions) {
    if (version.newer.empty()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "App::Replaces follows App::Project, but nothing was projected that could replace ", version.older));
    }
    const auto newer = std::ranges::find(parts.models, version.newer, &ModelPart::name);
    if (newer != parts.models.end() && newer->is_external) continue;  // its extension declares the versions
    const absl::Status declared = runner.Replace(version.newer, version.older);
    if (!declared.ok()) return absl::InvalidArgumentError(absl::StrCat("App::Replaces: ", declared.message()));
    if (EntityTag(Revision(1), version.newer) == EntityTag(Revision(1), version.older)) {
      return absl::InvalidArgumentError(absl::StrCat("App::Replaces: ", version.newer, " replaces ", version.older,
                                                     ", but their responses would have the same ETags: end the new "
                                                     "name with a higher version, as in directory.v2"));
    }
  }
  // A read model skips the events of aggregates that it does not show.
  for (const AggregatePart& aggregate : parts.aggregates) aggregate.recognise(runner);
  return parts.add_indexes != nullptr ? parts.add_indexes(parts, runner) : absl::OkStatus();
}

}  // namespace daybook::app::internal
