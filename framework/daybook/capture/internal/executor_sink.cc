#include "daybook/capture/internal/executor_sink.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/reason.h"
#include "daybook/bus/internal/command_record.h"
#include "daybook/capture/internal/output_records.h"

namespace daybook::capture {

absl::Status ExecutorSink::Publish(const cdc::Command& command, Done done) {
  runtime::CommandOptions options;
  options.id = command.id;
  options.fingerprint = Sha256(absl::StrCat(command.type, "\n", command.payload));
  options.actor = actor_;
  if (command.source_time != Timestamp()) options.source_time = command.source_time;
  options.source_change = command.source_change;
  options.traceparent = traces_.ContextOf(command);
  options.background = true;  // a change of a shared row can cause hundreds of thousands
  bus::BusCommand taken;
  taken.id = command.id;
  taken.stream = command.stream;
  taken.type = command.type;
  taken.payload = command.payload;
  AddOwner(owner_of_, command, taken);
  const absl::Status status =
      router_.Execute(taken, std::move(options), [done](const absl::StatusOr<runtime::CommandOutcome>& outcome) {
        if (!outcome.ok() || !outcome->rejection) return done(outcome.status());
        const std::string& reason = outcome->rejection->reason;  // its message may be personal
        done(WithReason(absl::FailedPreconditionError("the aggregate rejected it: " + reason), reason));
      });
  // An error from Publish itself would be offered again for ever; this one is final.
  if (!status.ok()) done(status);
  return absl::OkStatus();
}

}  // namespace daybook::capture
