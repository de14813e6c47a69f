#include "daybook/app/internal/creation.h"

#include <utility>

#include "absl/status/statusor.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"

namespace daybook::app::internal {
namespace {

absl::StatusOr<bool> WasCreatedBy(runtime::Partition& partition, const StreamId& stream, CommandId id) {
  const auto events = partition.store().ReadStream(stream, Revision(1), store::Direction::kForwards);
  DAYBOOK_ASSIGN_OR_RETURN(const bool found, events->Next());
  if (!found) return false;
  DAYBOOK_ASSIGN_OR_RETURN(const EventMetadata first, codec::DecodeEnvelope(events->event().envelope));
  return first.command_id == id;
}

}  // namespace

void ExecuteCreate(runtime::Partition& partition, StreamId stream, runtime::CommandOptions options,
                   ExecuteAttempt execute, runtime::OutcomeHandler done) {
  runtime::CommandOptions if_new = options;
  if_new.expected = store::ExpectedRevision::NoStream();
  const ExecuteAttempt first_attempt = execute;
  auto decided = [&partition, stream = std::move(stream), options = std::move(options), execute = std::move(execute),
                  done = std::move(done)](absl::StatusOr<runtime::CommandOutcome> outcome) mutable {
    // The revision is compared only if the id has no outcome.
    if (outcome.ok() || ReasonOf(outcome.status()) != "REVISION_MISMATCH") return done(std::move(outcome));
    const absl::StatusOr<bool> is_repeat = WasCreatedBy(partition, stream, options.id);
    if (!is_repeat.ok()) return done(is_repeat.status());
    if (!*is_repeat) return execute(std::move(options), std::move(done));
    runtime::CommandOutcome repeat;
    repeat.expired = true;
    done(std::move(repeat));
  };
  first_attempt(std::move(if_new), std::move(decided));
}

}  // namespace daybook::app::internal
