#ifndef BENEFICIARY_API_INTERNAL_ERASE_GUARD_H_
#define BENEFICIARY_API_INTERNAL_ERASE_GUARD_H_

#include <string_view>

#include "absl/status/statusor.h"
#include "beneficiary/domain/beneficiary.h"
#include "daybook/app/engine.h"

namespace beneficiary::api::internal {

// The API erases with UndoHere, which purges a beneficiary that BOS does not have. The guard admits the command only in
// that case, because BOS's next change would bring any other one back. It fails with NOT_REGISTERED, KEPT_BY_BOS or
// NOT_REMOVED. Thread safety: a free function.
absl::StatusOr<daybook::runtime::Executor<Beneficiary>::Guard> EraseGuardOf(daybook::app::Engine& engine,
                                                                            std::string_view id);

}  // namespace beneficiary::api::internal

#endif  // BENEFICIARY_API_INTERNAL_ERASE_GUARD_H_
