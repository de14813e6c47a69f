#ifndef BENEFICIARY_MIGRATION_MERGE_AGREED_H_
#define BENEFICIARY_MIGRATION_MERGE_AGREED_H_

#include <cstdint>
#include <optional>

#include "beneficiary/state/v1/state.pb.h"
#include "beneficiary/types/v1/types.pb.h"

namespace beneficiary::internal {

// What this log and BOS last agreed on; `theirs` is the new image. What differs from it has changed since. It is the
// last image, without the rows that this log never took from it.
//
// `told` is set if `theirs` is the first image with a write of this log: the revision of the stream that was written.
// The parts of that write are then as BOS was told them. Where both sides have changed such a text since, it has a
// value that neither of them has. Aliases and e-mails that have changed here since may be those of the last image.
//
// The write of another log is a change of BOS like any other. But if it brings a beneficiary or an account that was
// created here, both sides started from the values of that creation.
types::v1::BosImage AgreedOn(const state::v1::BeneficiaryState& ours, const types::v1::BosImage& theirs,
                             std::optional<std::int64_t> told);

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_MIGRATION_MERGE_AGREED_H_
