#include "beneficiary/migration/write_back/refusal_reader.h"

#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "beneficiary/migration/write_back/write_back.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/process/internal/process_aggregate.h"

namespace beneficiary::write_back {

namespace {

constexpr absl::Duration kLookEvery = absl::Milliseconds(2);  // a copy tells nobody that it has caught up

absl::Status CopyIsBehind() {
  return daybook::WithReason(
      absl::UnavailableError("This instance may not have the latest response from BOS yet; try again."),
      "NOT_YET_SHOWN");
}

}  // namespace

absl::StatusOr<std::optional<v1::Refusal>> LoadRefusal(daybook::app::Engine& engine, const std::string& beneficiary) {
  auto& processes = engine.executor<daybook::process::ProcessAggregate<WriteBack>>();
  DAYBOOK_ASSIGN_OR_RETURN(const auto process, processes.Load(beneficiary));
  v1::State state;
  if (!state.ParseFromString(process.state.state())) {
    return absl::DataLossError(absl::StrCat("the state of the write-back of ", beneficiary, " is damaged"));
  }
  return state.has_refused() ? std::optional(state.refused()) : std::nullopt;
}

void RefusalReader::Find(const std::string& beneficiary, absl::Duration timeout, Done done) {
  const auto partition = engine_.partition().PartitionOf(daybook::StreamId(WriteBack::kCategory, beneficiary));
  if (!partition.ok()) return done(partition.status());
  const auto& logs = engine_.partitions();
  auto* const log = logs[logs.size() == 1 ? 0 : partition->value()];
  // Both before it waits in line, so that the waits of several questions do not add up.
  const std::uint64_t asked = log->RequestBarrier();
  const absl::Duration until = daybook::MonotonicNow() + timeout;
  reads_.Run([this, beneficiary, log, asked, until, done = std::move(done)](const absl::Status& admitted) mutable {
    if (!admitted.ok()) return done(admitted);
    while (!log->HasReachedBarrier(asked)) {
      if (daybook::MonotonicNow() >= until || ending_.WaitForNotificationWithTimeout(kLookEvery)) {
        return done(CopyIsBehind());
      }
    }
    done(LoadRefusal(engine_, beneficiary));
  });
}

}  // namespace beneficiary::write_back
