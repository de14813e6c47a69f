#ifndef BENEFICIARY_READ_MODELS_DIRECTORY_H_
#define BENEFICIARY_READ_MODELS_DIRECTORY_H_

#include <string>
#include <string_view>
#include <variant>

#include "beneficiary/rows/v1/rows.pb.h"
#include "beneficiary/state/v1/state.pb.h"
#include "daybook/core/projection.h"
#include "daybook/projection/folding.h"

namespace beneficiary {

// The read model. It stores each beneficiary as the API sends it: once by its id, and once below its client.
struct Directory {
  static constexpr std::string_view kName = "directory.v1";
  static constexpr char kReviewQueue[] = "review";

  using RowMessage = std::variant<rows::v1::Detail, rows::v1::Listed, rows::v1::Review>;

  // Daybook folds the events, and calls this once per command with the resulting state.
  static void On(const daybook::projection::Folded<state::v1::BeneficiaryState>& folded, daybook::ViewWriter& out);

  // Drops what the rows do not need from the state that Daybook keeps for folding.
  static void Trim(state::v1::BeneficiaryState& state);
};

// Returns a name, or the start of one, without white space. An index of each word would only slow down writes.
std::string JoinedName(std::string_view name);

// Returns a country code as rows and filters have it. People also write UK for GB, and EL for GR.
std::string ListedCountry(std::string_view typed);

}  // namespace beneficiary

#endif  // BENEFICIARY_READ_MODELS_DIRECTORY_H_
