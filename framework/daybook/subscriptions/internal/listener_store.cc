#include "daybook/subscriptions/internal/listener_store.h"

#include "daybook/base/clock.h"
#include "daybook/base/reason.h"

namespace daybook::subscriptions::internal {
namespace {

class FixedInput final : public runtime::InputProgress {
 public:
  explicit FixedInput(store::InputPosition input) : input_(std::move(input)) {}
  void Decided(std::uint64_t /*number*/) override {}
  store::InputPosition position() override { return input_; }

 private:
  const store::InputPosition input_;
};

}  // namespace

runtime::OutcomeHandler OutcomeInbox::HandlerFor(std::size_t tag) {
  return [inbox = shared_from_this(), tag](absl::StatusOr<runtime::CommandOutcome> result) {
    // An error is copied deeply, because ThreadSanitizer cannot see Abseil's reference counts.
    if (const absl::Status& error = result.status(); !error.ok()) {
      result = WithReason(absl::Status(error.code(), error.message()), ReasonOf(error));
    }
    absl::MutexLock lock(&inbox->mu_);
    inbox->results_.emplace_back(tag, std::move(result));
  };
}

std::vector<OutcomeInbox::Result> OutcomeInbox::Take() {
  absl::MutexLock lock(&mu_);
  const auto has_results = [this] {
    mu_.AssertReaderHeld();
    return !results_.empty();
  };
  mu_.AwaitWithTimeout(absl::Condition(&has_results), kListenerPoll);
  return std::exchange(results_, {});
}

absl::Status ListenerStore::CheckTerm(std::uint64_t term) const {
  if (absl::ToInt64Microseconds(MonotonicNow()) >= closed_at_us_) {
    return WithReason(absl::UnavailableError("The listener is stopping."), "STOPPING");
  }
  if (term != 0 && term == first_.term()) return absl::OkStatus();
  return WithReason(absl::FailedPreconditionError("Listeners run on the instance that leads partition 0, and this one "
                                                  "does not. Repeat the request there; /cluster names the leader."),
                    "NOT_OWNER");
}

void ListenerStore::Close(absl::Duration grace) { closed_at_us_ = absl::ToInt64Microseconds(MonotonicNow() + grace); }

absl::Status ListenerStore::Write(std::vector<Row> rows, std::uint64_t term) {
  DAYBOOK_RETURN_IF_ERROR(CheckTerm(term));
  const auto inbox = std::make_shared<OutcomeInbox>();
  for (Row& row : rows) {
    first_.StoreInput(std::make_shared<FixedInput>(store::InputPosition{prefix_ + row.first, std::move(row.second)}),
                      inbox->HandlerFor(0));
  }
  absl::Status written;
  for (std::size_t pending = rows.size(); pending > 0;) {
    for (const OutcomeInbox::Result& result : inbox->Take()) {
      written.Update(result.second.status());
      --pending;
    }
    if (pending > 0) DAYBOOK_RETURN_IF_ERROR(CheckTerm(term));
  }
  return written;
}

}  // namespace daybook::subscriptions::internal
