#ifndef DAYBOOK_ERASURE_INTERNAL_SWEEP_REPORT_H_
#define DAYBOOK_ERASURE_INTERNAL_SWEEP_REPORT_H_

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/app/internal/erased_data.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/v1/erasure.pb.h"

// Builds the report of `daybook erasures`. Thread safety: any thread, after the host has started.
namespace daybook::erasure::internal {

struct ReportFilter {
  std::string stream;  // "" = all
  std::size_t limit = 100;
};

class ClusterProgress;

app::internal::DataCopy CopyInBackups(std::function<void()> update_register);
// Returns the places that the sweep does not reach, and that other parts have not added to the host.
absl::StatusOr<std::vector<app::internal::DataCopy>> CopiesOfEngine(app::Engine& engine,
                                                                    absl::Duration outcome_retention);
std::vector<app::internal::DataCopy> CopiesOfHost(app::Host& host);

// Adds the places, and the erasures in `list`, which may be null. It may block for a few seconds for each place.
// Unless `cluster` is null, an erasure that is swept only here is listed and counted as pending.
absl::Status DescribeErasures(const ErasureList* list, const ClusterProgress* cluster,
                              const std::vector<app::internal::DataCopy>& copies, const ReportFilter& filter,
                              v1::ErasureReport& report);

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_SWEEP_REPORT_H_
