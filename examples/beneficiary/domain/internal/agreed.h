#ifndef BENEFICIARY_DOMAIN_INTERNAL_AGREED_H_
#define BENEFICIARY_DOMAIN_INTERNAL_AGREED_H_

#include "beneficiary/state/v1/state.pb.h"
#include "beneficiary/types/v1/types.pb.h"

// Include from this folder's .cc files only.
namespace beneficiary::internal {

// What BOS had right after it had taken a change from here; `theirs` is the first image with that change. What differs
// from it has changed since. It is the last image before, with the parts of that change as BOS was told them. Where
// both sides have changed such a text since, it has a value that neither of them has.
//
// Aliases and e-mails that have changed here since may be those of the last image: BosImage::written_rows then says
// which rows BOS has from here.
types::v1::BosImage AgreedOn(const state::v1::BeneficiaryState& ours, const types::v1::BosImage& theirs);

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_DOMAIN_INTERNAL_AGREED_H_
