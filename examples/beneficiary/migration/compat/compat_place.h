#ifndef BENEFICIARY_MIGRATION_COMPAT_COMPAT_PLACE_H_
#define BENEFICIARY_MIGRATION_COMPAT_COMPAT_PLACE_H_

#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "beneficiary/migration/compat/iban_set.h"
#include "beneficiary/state/v1/state.pb.h"
#include "daybook/core/projection.h"
#include "daybook/projection/folding.h"

namespace beneficiary::internal {

// Where a beneficiary stands in the rows of the compatibility list. Projections keep it in their memo, so that they can
// delete these rows.
struct CompatPlace {
  std::string order;
  std::string instance;  // "" = created here
  std::string client_id;
  IbanSet ibans;  // of active accounts

  static CompatPlace Of(const state::v1::BeneficiaryState& state, std::string order);
  // nullopt: damaged.
  static std::optional<CompatPlace> Decode(std::string_view memo);
  std::string Encode() const;

  std::string RowKey() const;
  bool IsSameRow(const CompatPlace& other) const;
};

// Writes the rendered element and the rows of its IBANs. `before`: what was there; nullptr if there was nothing.
void PutCompatRows(const state::v1::BeneficiaryState& state, const CompatPlace& now, const CompatPlace* before,
                   daybook::ViewWriter& out);
void DeleteCompatRows(const CompatPlace& place, daybook::ViewWriter& out);

// Keeps the number of clients that each instance has, and calls `count` with +1 for a client that is listed now, and
// with -1 for one that was.
using CountListing = absl::FunctionRef<void(std::string_view instance, std::string_view client_id, int by)>;
void FollowListing(const daybook::projection::Folded<state::v1::ClientState>& folded, daybook::ViewWriter& out,
                   CountListing count);

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_MIGRATION_COMPAT_COMPAT_PLACE_H_
