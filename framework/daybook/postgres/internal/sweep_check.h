#ifndef DAYBOOK_POSTGRES_INTERNAL_SWEEP_CHECK_H_
#define DAYBOOK_POSTGRES_INTERNAL_SWEEP_CHECK_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/base/strings.h"
#include "daybook/postgres/internal/checkpoints.h"
#include "daybook/postgres/internal/schema.h"
#include "daybook/postgres/internal/translator.h"

namespace daybook::postgres::internal {

// Notices that a stream was swept while a projection's statements had seen only a part of it. They may then have
// stored a value, and miss that value in the event that deletes it. A sweep waits for the tables, so this happens only
// if they go back: in a restore, a failover or a rebuild.
//
// An event is *blank* if its type has personal fields, and none has a value. The table daybook_blanks lists the events
// that were blank when they were written. Any other blank event has been swept since. This needs only the log and the
// schema, so it also works on an instance that took no part in the sweep.
//
// Thread safety: one thread at a time.
class SweepCheck {
 public:
  // The aggregates outlive it.
  SweepCheck(const Definition& definition, const std::vector<app::internal::AggregatePart>& aggregates);

  // Creates the table if it is needed and allowed, and forgets any finding.
  absl::Status Prepare(Connection& database, const Schema& schema);

  // Returns whether the event's type, or one that it is upcast to, has the option `erases`.
  bool Erases(const store::EventView& event) const;
  bool CanBeErased(std::string_view stream) const { return types_.contains(stream.substr(0, stream.find('/'))); }
  // Adds the statement that lists the blank events, if there are any. Precondition: the commands follow the checkpoint.
  void Note(PartitionId partition, std::span<const Command> commands, std::vector<Statement>& out) const;
  // Call it before an event is applied that may have been swept already. kAborted: the tables must be rebuilt.
  absl::Status Check(Connection& database, store::EventStore& log, const Checkpoint& checkpoint,
                     const store::EventView& event);
  // Returns why the tables must be rebuilt, or "".
  const std::string& finding() const { return finding_; }

 private:
  enum class Values : std::uint8_t { kNotPersonal, kBlank, kPresent };
  struct Types {
    const codec::Upcasters* upcasters = nullptr;
    StringSet erasing;
    StringSet personal;  // empty unless the projection has statements for the aggregate
  };

  const Types* TypesOf(const store::EventView& event) const;
  Values ValuesIn(const store::EventView& event) const;
  // Returns the blank events since the stream's previous erasure, or none if an event before this one has a value.
  absl::StatusOr<std::vector<std::uint64_t>> BlanksUpTo(store::EventStore& log, const store::EventView& erasing) const;

  StringMap<Types> types_;  // by category, for the aggregates that can be erased
  bool is_needed_ = false;
  std::string table_;  // qualified and quoted; "" if there is none
  std::string finding_;
};

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_SWEEP_CHECK_H_
