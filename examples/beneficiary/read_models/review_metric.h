#ifndef BENEFICIARY_READ_MODELS_REVIEW_METRIC_H_
#define BENEFICIARY_READ_MODELS_REVIEW_METRIC_H_

#include <memory>

#include "daybook/app/extension.h"

namespace beneficiary {

// Exports the number of beneficiaries that need a manual review, as screening_reviews_waiting.
std::unique_ptr<daybook::app::Extension> ReviewMetric();

}  // namespace beneficiary

#endif  // BENEFICIARY_READ_MODELS_REVIEW_METRIC_H_
