#ifndef BENEFICIARY_MIGRATION_SWITCH_MOVER_H_
#define BENEFICIARY_MIGRATION_SWITCH_MOVER_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "beneficiary/migration/switch/mode_table.h"
#include "beneficiary/migration/switch/switch.h"
#include "beneficiary/migration/switch/two_sides.h"
#include "beneficiary/migration/switch/write_gate.h"
#include "daybook/base/clock.h"
#include "daybook/core/decision.h"

namespace beneficiary::switching {

// Moves a client's writes, or those of all, to the other side.
//
//   mover.Move({.client = "EBPCLI000042", .to = Mode::kDaybook}, [](absl::StatusOr<MoveResult> result) { … });
//
// A move compares both sides first, while writes go on. Then it holds new writes, waits for those under way, and
// compares what has been written meanwhile, until that has reached the other side. Only then the writes change sides.
//
// Thread safety: every method from any thread.
// Invariants:
//  1. No write waits for longer than hold_max, however the move ends; then it goes where its client's writes go.
//  2. The modes change only if both sides agree, or a person has accepted each place where they differ.
//  3. One move at a time.
class Mover {
 public:
  static constexpr std::size_t kDifferencesMax = 100;  // of a refusal; the others are counted in its message
  static constexpr std::size_t kRefusalsKept = 20;
  // Accepts whatever differs, and compares nothing.
  static constexpr char kAcceptAll[] = "*";

  struct Result {
    std::shared_ptr<const Modes> modes;      // in force now
    std::optional<daybook::Reject> refusal;  // why nothing has moved: SIDES_DIFFER or WRITES_UNDER_WAY
  };
  using Done = absl::AnyInvocable<void(absl::StatusOr<Result>)>;

  // For the page.
  struct Refused {
    daybook::Timestamp at;
    ModeChangeRequest request;
    daybook::Reject why;
  };
  struct Status {
    std::optional<ModeChangeRequest> moving;  // the move under way
    std::size_t compared = 0;                 // clients, of
    std::size_t to_compare = 0;
    std::vector<Refused> refused;  // the latest, newest last
  };

  // All outlive it; `modes` are those of writes.
  Mover(const SwitchOptions& options, ModeTable& modes, WriteGate& gate, TwoSides& sides, const daybook::Clock& clock);
  // As Stop.
  ~Mover();

  // `request.accepted` holds the places that may differ. Errors: those of ModeTable::Change, and kUnavailable while
  // another move is under way or the switch stops.
  void Move(ModeChangeRequest request, Done done);

  Status status() const;

  // Gives up the move under way. `sides` has been stopped. Idempotent.
  void Stop();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_MOVER_H_
