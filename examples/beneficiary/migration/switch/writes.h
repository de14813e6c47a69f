#ifndef BENEFICIARY_MIGRATION_SWITCH_WRITES_H_
#define BENEFICIARY_MIGRATION_SWITCH_WRITES_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "beneficiary/migration/switch/mode_table.h"
#include "beneficiary/migration/switch/mover.h"
#include "beneficiary/migration/switch/retry_memory.h"
#include "beneficiary/migration/switch/switch.h"
#include "beneficiary/migration/switch/two_sides.h"
#include "beneficiary/migration/switch/write_gate.h"
#include "beneficiary/migration/switch/write_switch.h"
#include "daybook/base/clock.h"
#include "daybook/http/router.h"

namespace beneficiary::switching {

// All that the switch does with writes, put together: it sends them to a side, and moves them to the other one.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto writes, Writes::Start("switch-data", options, Clock::System()));
//   writes->AddRoutes(router);
//   writes->AddAdmin({}, admin_router);
//
// Thread safety: Start, Stop and Add… from one thread; everything else from any thread.
class Writes {
 public:
  using OnResult = std::function<void(Side, const WriteResult&)>;

  // Errors: those of ModeTable::Open, RetryMemory::Open and of the options. `clock` outlives it.
  static absl::StatusOr<std::unique_ptr<Writes>> Start(const std::string& data_dir, const SwitchOptions& options,
                                                       const daybook::Clock& clock, OnResult on_result = {});
  // As Stop.
  ~Writes();

  // Outlives the routes.
  void AddRoutes(daybook::http::Router& router) { switch_->AddRoutes(router); }
  void AddAdmin(std::vector<std::string> host_names, daybook::http::Router& router);

  const ModeTable& modes() const { return *modes_; }
  const WriteGate& gate() const { return gate_; }
  Mover& mover() { return *mover_; }

  // Gives up the move under way, and ends what is being asked; the servers before it have been drained. Idempotent.
  void Stop();

 private:
  Writes() = default;

  // Each uses those above it.
  std::unique_ptr<ModeTable> modes_;
  std::unique_ptr<RetryMemory> retries_;
  WriteGate gate_;
  std::unique_ptr<TwoSides> sides_;
  std::unique_ptr<WriteSwitch> switch_;
  std::unique_ptr<Mover> mover_;
};

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_WRITES_H_
