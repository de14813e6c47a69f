#ifndef BENEFICIARY_MIGRATION_WRITE_BACK_HISTORY_H_
#define BENEFICIARY_MIGRATION_WRITE_BACK_HISTORY_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/app/engine.h"
#include "daybook/base/clock.h"
#include "daybook/http/router.h"

namespace beneficiary::write_back {

// A change of a beneficiary, and the side where somebody made it.
struct Step {
  daybook::Timestamp at;
  std::string_view side;  // "BOS", "Daybook", or "Both" if it says which value stayed
  std::string what;       // "name: Acme SL", with values
};

// The newest first. Empty if there is no such beneficiary.
//
// Thread safety: a function.
absl::StatusOr<std::vector<Step>> HistoryOf(daybook::app::Engine& engine, std::string_view beneficiary,
                                            std::size_t limit);

// GET /write-back/{beneficiary}: what came from where. Browsers get HTML, everybody else JSON; only on this machine,
// because it shows values. `engine` outlives the page.
void AddHistoryPage(daybook::app::Engine& engine, daybook::http::Router& pages);

}  // namespace beneficiary::write_back

#endif  // BENEFICIARY_MIGRATION_WRITE_BACK_HISTORY_H_
