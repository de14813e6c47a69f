#ifndef BENEFICIARY_READ_MODELS_CONFLICTS_H_
#define BENEFICIARY_READ_MODELS_CONFLICTS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "beneficiary/events/v1/events.pb.h"
#include "daybook/core/projection.h"
#include "daybook/core/recorded.h"
#include "daybook/core/timestamp.h"
#include "daybook/projection/read_model.h"

namespace beneficiary {

// What was overwritten because BOS and this service had changed the same: the newest first, of each client and of all.
//
//   runner.Add<ConflictProjection, Beneficiary>();
//
// Once BOS has masked or deleted a beneficiary, its values are gone here, too.
struct ConflictProjection {
  static constexpr std::string_view kName = "conflicts.v1";
  static void On(const daybook::Recorded<events::v1::ConflictResolved>& recorded, daybook::ViewWriter& out);
  static void On(const daybook::Recorded<events::v1::BeneficiaryPurged>& recorded, daybook::ViewWriter& out);
  static void On(const daybook::Recorded<events::v1::BeneficiaryMasked>& recorded, daybook::ViewWriter& out);
  static void On(const daybook::Recorded<events::v1::SyncedFromBos>& recorded, daybook::ViewWriter& out);
  template <class Event>
  static void On(const daybook::Recorded<Event>&, daybook::ViewWriter&) {}
};

struct Conflict {
  events::v1::ConflictResolved event;
  std::string beneficiary_id;
  daybook::Timestamp resolved_at;
  bool is_erased = false;  // its values are no longer shown
};

struct ConflictsRequest {
  std::string client_id;                                     // "" = all clients
  std::function<bool(std::string_view client_id)> may_read;  // the others are left out
  std::size_t limit = 50;                                    // 1 to 200
  std::string cursor;                                        // next_cursor of the page before; "" = from the newest
};

struct ConflictPage {
  std::vector<Conflict> items;
  std::string next_cursor;  // "" on the last one
};

// Thread safety: const methods from any thread.
class ConflictQuery {
 public:
  explicit ConflictQuery(daybook::projection::ReadModel model) : model_(std::move(model)) {}

  // kInvalidArgument: reason LIMIT_OUT_OF_RANGE, CURSOR_MALFORMED, CURSOR_OF_OTHER_FILTERS.
  absl::StatusOr<ConflictPage> Page(const ConflictsRequest& request) const;

  // Since the first one.
  absl::StatusOr<std::uint64_t> Count(types::v1::ConflictRule rule) const;

 private:
  daybook::projection::ReadModel model_;
};

// `{"items":[…],"next_cursor":"…"|null}`
void AppendJson(const ConflictPage& page, std::string& out);

// As the API and metrics write it: "later", "hard_delete".
std::string RuleName(types::v1::ConflictRule rule);

}  // namespace beneficiary

#endif  // BENEFICIARY_READ_MODELS_CONFLICTS_H_
