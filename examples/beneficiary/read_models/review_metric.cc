#include "beneficiary/read_models/review_metric.h"

#include <cmath>

#include "beneficiary/read_models/directory.h"
#include "daybook/app/engine.h"
#include "daybook/base/status.h"
#include "daybook/core/key.h"

namespace beneficiary {
namespace {

double CountReviews(const daybook::projection::ReadModel& directory) {
  constexpr int kCountMax = 10'000;
  const auto rows = directory.ScanPrefix(daybook::KeyPrefix("", Directory::kReviewQueue));
  int count = 0;
  for (; count < kCountMax; ++count) {
    const absl::StatusOr<bool> found = rows->Next();
    if (!found.ok()) return std::nan("");
    if (!*found) break;
  }
  return count;
}

class ReviewMetricExtension final : public daybook::app::Extension {
 public:
  absl::Status Start(daybook::app::Engine& engine, daybook::app::Host& host) override {
    DAYBOOK_ASSIGN_OR_RETURN(const daybook::projection::ReadModel directory, engine.models().Model(Directory::kName));
    host.metrics().AddCallback("screening_reviews_waiting",
                               "Beneficiaries whose screening needs manual review (capped at 10000)", {},
                               [directory] { return CountReviews(directory); });
    return absl::OkStatus();
  }
};

}  // namespace

std::unique_ptr<daybook::app::Extension> ReviewMetric() { return std::make_unique<ReviewMetricExtension>(); }

}  // namespace beneficiary
