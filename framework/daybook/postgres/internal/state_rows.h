#ifndef DAYBOOK_POSTGRES_INTERNAL_STATE_ROWS_H_
#define DAYBOOK_POSTGRES_INTERNAL_STATE_ROWS_H_

#include <cstddef>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/postgres/internal/definition.h"
#include "daybook/postgres/internal/query_pool.h"
#include "daybook/projection/internal/external_model.h"

namespace daybook::postgres::internal {

// Reads an aggregate's state table for views and lists. Thread safety: as Reader.
class StateRows final : public projection::internal::ExternalRows {
 public:
  // Returns the aggregate whose states the read model's views and lists show; null if it has no embedded form.
  // kInvalidArgument: its routes need the embedded read model.
  static absl::StatusOr<const app::internal::AggregatePart*> ShownBy(const app::internal::ServiceParts& parts,
                                                                     const Definition& definition);

  StateRows(PooledReader& reader, const app::internal::AggregatePart& aggregate)
      : reader_(reader), aggregate_(aggregate) {}

  absl::StatusOr<std::vector<Row>> From(std::string_view begin, std::size_t limit) const override;

 private:
  PooledReader& reader_;
  const app::internal::AggregatePart& aggregate_;
};

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_STATE_ROWS_H_
