#ifndef DAYBOOK_RUNTIME_COMMAND_H_
#define DAYBOOK_RUNTIME_COMMAND_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/core/decision.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/strong.h"
#include "daybook/core/timestamp.h"
#include "daybook/core/uuid.h"
#include "daybook/runtime/internal/input_progress.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime {

// Whether another instance has passed a command on to this one (forwarding_partition.h). Such a command goes no
// further: if this instance does not decide its partition, it is refused with reason NOT_OWNER.
enum class PassedOn {
  kNot,
  kToDecide,
  kToLookUp,  // nothing is decided: the answer is the stored outcome of its id, or else kUnchanged and the revision
};

// The rights of a restricted caller. They limit the other aggregates that its command may use (Context::Read and Try).
struct CallerRights {
  std::vector<std::string> writable;
  std::vector<std::string> readable = {};
  bool reads_all = false;
  bool writes_all = false;
  std::string name = {};
  std::vector<std::string> roles = {};
  bool has_all_roles = false;
};

// Everything about a command besides what it asks for. Thread safety: a value type.
struct CommandOptions {
  CommandId id;             // nil: a new one is made (then a retry is a second command)
  std::string fingerprint;  // of the content; "" = the runtime hashes the command's bytes and the stream
  store::ExpectedRevision expected = store::ExpectedRevision::Any();
  absl::Time deadline = absl::InfiniteFuture();  // passed before deciding: kDeadlineExceeded, nothing is written
  std::string actor;
  std::string correlation_id;
  std::string causation_id;
  std::string traceparent;
  std::optional<Timestamp> source_time;
  std::string source_change;
  std::optional<CommandInput> input;  // where it was read: that position is stored with what it comes to
  // For conditions that `expected` cannot say: asked with the stream's revision (0 = nothing there), false is kAborted.
  std::function<bool(Revision)> admits;
  // Commands of others are decided first, while it never waits for long: for backlogs and imports. One with an `input`
  // is always in the background.
  bool background = false;
  PassedOn passed_on = PassedOn::kNot;
  std::shared_ptr<const CallerRights> rights = {};  // null = unrestricted; see app::RightsOf
  // An id that only this sender can have. While `id` equals it, a retry gets its outcome even if the guard now refuses.
  std::optional<CommandId> private_id = {};
};

// What a command came to. The same for every duplicate of its id.
struct CommandOutcome {
  enum class Result { kCommitted, kUnchanged, kRejected };

  Result result = Result::kUnchanged;
  CommandId id;
  StreamId stream;
  Revision revision;  // of the stream after the command
  Position position;  // a read model that has reached it shows the command: of its last event, or, when it
                      // has none, the log's end as the command saw it
  PartitionId partition;
  std::uint32_t event_count = 0;
  std::optional<Reject> rejection;  // set iff kRejected
  bool duplicate = false;           // the id had been seen, and this is the stored outcome
  bool expired = false;             // a duplicate from before the outcome retention; only kCommitted is remembered
  std::string sender = {};          // its actor, from Partition::FindOutcome; releases up to 0.4.0 stored none

  LogPlace place() const { return {partition, position}; }
};

// Called exactly once, on the partition's own threads (or, for what is refused at once, on the caller's). It hands work
// on and does not block. OK: what the aggregate decided (a rejection too), durable. An error: nothing was decided,
// except kUnavailable with reason PARTITION_POISONED, whose effect is unknown until the partition is opened again.
//   kAlreadyExists       the id was used with other content (reason COMMAND_ID_REUSED)
//   kInvalidArgument     a bad stream key (BAD_STREAM_KEY), bad options (BAD_COMMAND_OPTIONS); or the id is a version 7
//                        UUID older than the retention and has no stored outcome (COMMAND_ID_EXPIRED); an event
//                        with too many tags, or with one that is empty or too long (BAD_TAG); an event or a state
//                        that is too large for its topic (EVENT_TOO_LARGE)
//   kAborted             `expected` or `admits` did not hold (REVISION_MISMATCH)
//   kFailedPrecondition  of several partitions: the decision asks for tags that others may hold
//                        (TAGS_IN_SEVERAL_PARTITIONS); or `input` is given (INPUT_NEEDS_ONE_PARTITION). Or it would
//                        create a stream whose generated id has been erased (RESOURCE_ERASED)
//   kDeadlineExceeded    the deadline passed while it waited
//   kResourceExhausted   the queue is full (QUEUE_FULL); RetryAfterOf says when to try again
//   kUnavailable         stopping (STOPPING), or poisoned (PARTITION_POISONED)
//   kInternal            user code threw, or made an event that cannot be stored; this command only
//   kDataLoss            the stream cannot be read: damaged, or an event of unknown type (reason UNKNOWN_EVENT_TYPE);
//                        the message names the position
// docs/guides/atomic-commands.md has the errors of Context::Read and Context::Try.
// Every reason is read with ReasonOf (base/reason.h).
using OutcomeHandler = absl::AnyInvocable<void(absl::StatusOr<CommandOutcome>)>;

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_COMMAND_H_
