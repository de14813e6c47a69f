#ifndef BENEFICIARY_MIGRATION_SWITCH_WRITE_SWITCH_H_
#define BENEFICIARY_MIGRATION_SWITCH_WRITE_SWITCH_H_

#include <cstddef>
#include <functional>
#include <memory>

#include "absl/status/statusor.h"
#include "beneficiary/migration/switch/mode_table.h"
#include "beneficiary/migration/switch/retry_memory.h"
#include "beneficiary/migration/switch/switch.h"
#include "beneficiary/migration/switch/two_sides.h"
#include "beneficiary/migration/switch/write_failures.h"
#include "beneficiary/migration/switch/write_gate.h"
#include "daybook/base/clock.h"
#include "daybook/http/client.h"
#include "daybook/http/router.h"

namespace beneficiary::switching {

// Sends the writes of BOS's API to the side where the client's writes go.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto writes, WriteSwitch::Start(options, {*table, *gate, *retries, *sides}));
//   writes->AddRoutes(router);        // POST beneficiaries; GET, PATCH and DELETE beneficiaries/{id}
//
// The answer is the side's own, with X-Answered-By. A write is never tried on the other side: the first one may have
// carried it out. If the side does not answer: {"detail":…} with 502, 503 or 504.
//
// Thread safety: every method from any thread.
// Invariants:
//  1. A write goes to one side: to that of its client when it is sent, or to that of the first attempt with its
//     Idempotency-Key.
//  2. The ids of both sides work on both: what Daybook has created is known to BOS by the key that BOS gave it.
class WriteSwitch {
 public:
  // What it uses. All outlive it.
  struct Parts {
    const ModeTable& modes;  // of writes
    WriteGate& gate;
    RetryMemory& retries;
    TwoSides& sides;
    std::function<void(Side, const WriteResult&)> on_result = {};  // of a write; may be empty
  };

  // kInvalidArgument: an address or an option.
  static absl::StatusOr<std::unique_ptr<WriteSwitch>> Start(const SwitchOptions& options, Parts parts);
  // As Stop.
  ~WriteSwitch();

  // Outlives the handlers.
  void AddRoutes(daybook::http::Router& router);

  // Ends what is under way; the servers before it have been drained. Idempotent.
  void Stop();

 private:
  struct Impl;
  explicit WriteSwitch(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_WRITE_SWITCH_H_
