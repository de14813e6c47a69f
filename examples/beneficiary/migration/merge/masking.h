#ifndef BENEFICIARY_MIGRATION_MERGE_MASKING_H_
#define BENEFICIARY_MIGRATION_MERGE_MASKING_H_

#include <string_view>
#include <vector>

#include "beneficiary/domain/beneficiary.h"

// Masking is recognized by its values, because a snapshot or a resync lacks the label of BOS's transaction. Include
// from this folder's .cc files only.
namespace beneficiary::internal {

// What BOS writes over a personal value.
inline constexpr std::string_view kMask = "*****";

// Whether BOS has masked the image, and the stream has yet to be erased for that.
bool IsNewlyMasked(const Beneficiary::State& s, const types::v1::BosImage& image);

// Returns `base` with the parts that BOS masks as they are here. A merge from it takes these parts from BOS without a
// conflict, so that no value from here outlasts the masking or is written back.
types::v1::BosImage BaseForMasking(const Beneficiary::State& s, types::v1::BosImage base);

// The event that follows `events`, which bring the masked values into `s`.
events::v1::BeneficiaryMasked MaskedAfter(Beneficiary::State s, const std::vector<Beneficiary::Event>& events);

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_MIGRATION_MERGE_MASKING_H_
