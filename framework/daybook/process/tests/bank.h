#ifndef DAYBOOK_PROCESS_TESTS_BANK_H_
#define DAYBOOK_PROCESS_TESTS_BANK_H_

#include <gtest/gtest.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "daybook/bus/internal/command_router.h"
#include "daybook/process/internal/process_runner.h"
#include "daybook/projection/projector.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/internal/commit_point.h"
#include "daybook/runtime/partition.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/store/event_store.h"
#include "daybook/store/key_value.h"

namespace daybook::process {

using runtime::Account;

// Dies at its n-th commit, before or after it is durable, as a process that is killed.
class MortalCommitPoint final : public runtime::CommitPoint {
 public:
  enum class Death { kBefore, kAfter };
  MortalCommitPoint(store::EventStore& store, int commits, Death death)
      : store_(store), left_(commits), death_(death) {}

  absl::StatusOr<store::Appended> Commit(const store::Batch& batch) override {
    if (is_dead_) return absl::InternalError("dead");
    if (--left_ > 0) return store_.Append(batch);
    if (death_ == Death::kAfter) {
      EXPECT_TRUE(store_.Append(batch).ok());
    }
    is_dead_ = true;
    return absl::InternalError("killed");
  }
  bool is_dead() const { return is_dead_; }

 private:
  store::EventStore& store_;
  int left_;
  const Death death_;
  std::atomic<bool> is_dead_ = false;
};

// Accounts, and the processes of P over them. The clock is the test's.
template <class P, From kFrom>
class BankWith {
 public:
  BankWith(store::EventStore& events, store::KeyValue& models, const Clock& clock,
           runtime::CommitPoint* commit_point = nullptr, const Clock* event_clock = nullptr, double inline_share = 1) {
    runtime::PartitionOptions options;
    options.clock = &clock;
    options.event_clock = event_clock;
    partition_ = commit_point == nullptr ? *runtime::Partition::Start(options, events)
                                         : *runtime::Partition::Start(options, events, *commit_point);
    accounts_.emplace(*partition_);
    router_.Add(*accounts_);
    runner_ = std::make_unique<projection::ProjectionRunner>(events, models, projection::ProjectorOptions());
    EXPECT_EQ((runner_->template Add<TodoList<P, kFrom>, Account, ProcessAggregate<P>>()), absl::OkStatus());
    ProcessRunnerOptions process;
    process.clock = &clock;
    process.inline_share = inline_share;
    process.tick = absl::Milliseconds(1);
    processes_ = std::make_unique<ProcessRunner>(*partition_, router_, *runner_, process);
    EXPECT_EQ((processes_->template Add<P, kFrom, Account>()), absl::OkStatus());
    runner_->Start();
    processes_->Start();
  }
  ~BankWith() {
    processes_->Stop();
    partition_->Stop(absl::InfiniteDuration());
    runner_->Stop();
  }

  void Do(const std::string& key, Account::Command command) {
    const absl::Status done = Try(key, std::move(command));
    ASSERT_TRUE(done.ok()) << done;
  }
  absl::Status Try(const std::string& key, Account::Command command) {
    return accounts_->ExecuteAndWait(key, std::move(command), {}).status();
  }
  std::int64_t Balance(const std::string& key) { return accounts_->Load(key)->state.balance(); }
  typename runtime::Executor<ProcessAggregate<P>>::Loaded Process(const std::string& key) {
    return *runtime::Executor<ProcessAggregate<P>>(*partition_).Load(key);
  }
  runtime::Partition& partition() { return *partition_; }
  runtime::Executor<Account>& accounts() { return *accounts_; }
  ProcessRunner& processes() { return *processes_; }
  ProcessStatus Status() { return processes_->Status().front(); }
  // Nothing is left to do but to wait for deadlines and calls. Ask this last: what a deadline or an answer gives to do
  // may come right after.
  bool IsQuiet() {
    // Lists that do not show the whole log yet can lack what its last events give to do.
    const Position end = partition_->store().DurableWatermark();
    if (!runner_->Pending(runner_->Names(), end).empty()) return false;
    const ProcessStatus status = Status();
    return status.inputs == 0 && status.commands == 0 && partition_->store().DurableWatermark() == end;
  }

 private:
  std::unique_ptr<runtime::Partition> partition_;
  std::optional<runtime::Executor<Account>> accounts_;
  bus::CommandRouter router_;
  std::unique_ptr<projection::ProjectionRunner> runner_;
  std::unique_ptr<ProcessRunner> processes_;
};

}  // namespace daybook::process

#endif  // DAYBOOK_PROCESS_TESTS_BANK_H_
