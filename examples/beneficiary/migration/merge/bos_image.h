#ifndef BENEFICIARY_MIGRATION_MERGE_BOS_IMAGE_H_
#define BENEFICIARY_MIGRATION_MERGE_BOS_IMAGE_H_

#include <google/protobuf/repeated_field.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "beneficiary/state/v1/state.pb.h"

namespace beneficiary {

// Whether BOS has a column for this field of Details. Any other field exists only here: it is neither sent nor merged.
bool IsDetailAtBos(std::string_view field);

// A beneficiary as BOS would have it. What only BOS can know is as in its last image. A row of that image is left out
// only if it was removed here.
//
// Thread safety: free functions.
types::v1::BosImage ImageForBos(const state::v1::BeneficiaryState& state);

// The revision under which BOS gets the beneficiary, whose stream is at `revision`. It is above `revision_at_bos`, and
// its last nine digits identify the last change that was made here.
std::int64_t RevisionForBos(const state::v1::BeneficiaryState& state, std::int64_t revision,
                            std::int64_t revision_at_bos);

// Whether this log has every change that BOS got with `revision_at_bos`. The stream is at `revision`.
bool HasWrite(const state::v1::BeneficiaryState& state, std::int64_t revision, std::int64_t revision_at_bos);

// Makes these parts of `image` as they are in `other`. Their names are those of BosImage::written_parts.
void TakeParts(const google::protobuf::RepeatedPtrField<std::string>& parts, types::v1::BosImage other,
               types::v1::BosImage& image);

// The same as long as nothing changes in these parts of the beneficiary; all if there are none.
std::string MarkOf(const google::protobuf::RepeatedPtrField<std::string>& parts,
                   const state::v1::BeneficiaryState& state);

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_MERGE_BOS_IMAGE_H_
