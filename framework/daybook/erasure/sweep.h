#ifndef DAYBOOK_ERASURE_SWEEP_H_
#define DAYBOOK_ERASURE_SWEEP_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/time/time.h"
#include "daybook/app/extension.h"
#include "daybook/core/stream_id.h"
#include "daybook/runtime/command.h"

namespace daybook::erasure {

// The CommandOptions::source_change of a command that repeats an erasure, from the register or from another service.
// The register then keeps its `source_time`, because a later time would let the next restore erase more.
inline constexpr char kRepeatedErasure[] = "daybook.erasure.repeated";

// Executes a stream's erasing command again with these options, and waits for its outcome. The stream need not exist.
// `options.source_time` is the time of the original erasure.
using RepeatErasure =
    std::function<absl::Status(app::Engine& engine, const StreamId& stream, const runtime::CommandOptions& options)>;

// Thread safety: a value type.
struct SweepOptions {
  // The time between sweeps. If it is infinite, erased values are hidden, but stay in the files. On data that has never
  // been swept, the first sweep waits for a day.
  absl::Duration interval = absl::Hours(24);
  // A second copy of the data directory's erasure register, on another volume; "" = none. If the directory is lost, it
  // has the erasures since the last backup. Once data has been opened with such a copy, it requires one.
  std::string register_file = {};
  RepeatErasure repeat = {};    // see SweepAndRepeat; may be empty
  bool drops_register = false;  // lets such data start without the copy, and ends the requirement
};

// Enforces erasing events. Reads omit the erased values at once, sagas lose them, and a sweep removes them from the
// service's files in the background.
//
//   message Registered { string name = 1 [(daybook.v1.personal) = true]; }
//   message Forgotten { option (daybook.v1.erases) = true; }
//
//   app.With(daybook::erasure::Sweep());
//
// A service with personal fields does not start without it. In any other service, it does nothing.
//
// `daybook erasures` shows each erasure, and the places that may still hold a copy. In a query service, which has no
// log, a sweep only compacts the read models. docs/guides/personal-data.md describes the rest.
//
// Thread safety: see app::Extension. Invariants:
//   1. A stream is rewritten only if its state after the erasing event is the same without the personal fields.
//   2. Positions, revisions, ids and envelopes never change, and neither do the erasing event and later events.
//   3. An erasure counts as swept only when the files and checkpoints that held its data are gone. A crash repeats
//      the sweep. With --copies, this covers the files of every instance.
//   4. No cursor of Engine::store that is opened after an erasing event returns the values that it erases, and no saga
//      starts a call with them. The same holds for an erasure that is only in the register.
std::unique_ptr<app::Extension> Sweep();

// Like Sweep(), but after a restore it calls `repeat` for each registered erasure that the log lacks, before later
// extensions start. An error prevents the start. A cluster's journal repeats erasures, so it is not called there.
std::unique_ptr<app::Extension> SweepAndRepeat(RepeatErasure repeat);

// Like Sweep(), but with the given options instead of settings.
std::unique_ptr<app::Extension> Sweep(SweepOptions options);

}  // namespace daybook::erasure

#endif  // DAYBOOK_ERASURE_SWEEP_H_
