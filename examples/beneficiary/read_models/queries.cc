#include "beneficiary/read_models/queries.h"

#include <string>
#include <utility>

#include "daybook/base/internal/check.h"

namespace beneficiary {

namespace {

daybook::projection::ReadModel ModelOf(const daybook::projection::ProjectionRunner& models, std::string_view name) {
  absl::StatusOr<daybook::projection::ReadModel> model = models.Model(name);
  DAYBOOK_CHECK(model.ok(), model.status().ToString());
  return *std::move(model);
}

}  // namespace

Queries::Queries(daybook::projection::ProjectionRunner& models)
    : detail_(ModelOf(models, DetailProjection::kName)),
      list_(ModelOf(models, ListProjection::kName)),
      compat_(ModelOf(models, CompatProjection::kName)),
      conflicts_(ModelOf(models, ConflictProjection::kName)) {}

}  // namespace beneficiary
