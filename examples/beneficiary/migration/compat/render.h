#ifndef BENEFICIARY_MIGRATION_COMPAT_RENDER_H_
#define BENEFICIARY_MIGRATION_COMPAT_RENDER_H_

#include <string>
#include <string_view>

#include "beneficiary/state/v1/state.pb.h"

// Writes JSON exactly as BOS does. Precondition: all text is valid UTF-8.
namespace beneficiary {

// Appends one element of BOS's list. It is flat, has "" for absent values, and has only the active accounts.
void AppendCompatJson(const state::v1::BeneficiaryState& state, std::string& out);

// Appends a JSON string. Django escapes U+2028 and U+2029 too.
void AppendCompatString(std::string_view text, std::string& out);

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_COMPAT_RENDER_H_
