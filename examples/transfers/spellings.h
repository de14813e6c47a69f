#ifndef DAYBOOK_TRANSFERS_SPELLINGS_H_
#define DAYBOOK_TRANSFERS_SPELLINGS_H_

#include <atomic>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/app/engine.h"
#include "daybook/core/projection.h"
#include "transfers/v1/transfers.pb.h"
#include "transfers/views.h"

// A transfer's id is its stream's key, so a second spelling would be paid as a second transfer. New ids must therefore
// have the canonical spelling. A log can also have transfers with other spellings, which keep them.
namespace transfers {

// Has a row for each transfer that has reserved money under another spelling. The key is its canonical id.
struct OtherSpellings {
  static constexpr std::string_view kName = "spellings.v1";
  static constexpr absl::Duration kWriteInterval = kViewInterval;
  using RowMessage = v1::Reserved;

  static void On(const daybook::Recorded<v1::Reserved>& recorded, daybook::ViewWriter& out);
  static void On(const daybook::Recorded<v1::ShareReserved>& recorded, daybook::ViewWriter& out);
  template <class E>
  static void On(const daybook::Recorded<E>& /*recorded*/, daybook::ViewWriter& /*out*/) {}
};

// Reads OtherSpellings. Thread safety: from any thread. The engine outlives it.
class SpellingCheck {
 public:
  explicit SpellingCheck(daybook::app::Engine& engine) : engine_(engine) {}

  // Returns why this id, if it is unknown, must not count as a new transfer.
  // kUnavailable: the read model has not caught up yet.
  absl::StatusOr<std::optional<v1::Fault>> FaultIfNew(std::string_view id);

 private:
  daybook::app::Engine& engine_;
  std::atomic<bool> has_caught_up_ = false;
};

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_SPELLINGS_H_
