#ifndef BENEFICIARY_MIGRATION_WRITE_BACK_CHANGE_H_
#define BENEFICIARY_MIGRATION_WRITE_BACK_CHANGE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "beneficiary/state/v1/state.pb.h"
#include "beneficiary/write_back/v1/write_back.pb.h"
#include "daybook/core/strong.h"

namespace beneficiary::write_back {

// A beneficiary as BOS was last seen to have it, and as it is here. If both are the same, BOS may still have a change
// from here that was undone before it came back. nullopt: it is not here any more, or belongs to another BOS.
//
// `written_revision` is the last one that BOS has answered with. If this log lacks that write and has not seen its
// image, the change does not name it as known, so BOS answers with a conflict.
//
// Thread safety: a pure function.
std::optional<v1::Change> ChangeFor(const state::v1::BeneficiaryState& state, daybook::Revision revision,
                                    std::string_view instance, std::int64_t written_revision = 0);

// The instance of BOS that has the beneficiary; "" if none is known to.
std::string InstanceOf(const state::v1::BeneficiaryState& state);

}  // namespace beneficiary::write_back

#endif  // BENEFICIARY_MIGRATION_WRITE_BACK_CHANGE_H_
