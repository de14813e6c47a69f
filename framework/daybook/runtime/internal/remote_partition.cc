#include "daybook/runtime/internal/remote_partition.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/reason.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/internal/answer.h"
#include "daybook/runtime/internal/forwarding_partition.h"
#include "daybook/runtime/internal/moving_partition.h"

namespace daybook::runtime {
namespace {

class CurrentLeader final : public SharedPartition {
 public:
  explicit CurrentLeader(const RemoteLeader& remote) : remote_(remote) {}
  Leader leader() const override {
    std::string address = remote_.current_address ? remote_.current_address() : remote_.address;
    const Uuid term(Hash128(address));
    return {.term = term, .address = std::move(address)};
  }
  std::uint64_t RequestBarrier() override { return 0; }
  bool HasReachedBarrier(std::uint64_t /*asked*/) const override { return true; }

 private:
  const RemoteLeader& remote_;
};

class RemotePartition final : public Partition {
 public:
  RemotePartition(const PartitionOptions& options, RemoteLeader leader, store::EventStore& store,
                  CommandTransport& transport)
      : leader_(std::move(leader)),
        current_(leader_),
        here_(options, store),
        forwarding_(here_, current_, transport, leader_.health),
        thread_(daybook::internal::StartThread("remote-writes", [this] { Run(); })) {}
  ~RemotePartition() override { Stop(absl::InfiniteDuration()); }

  void Stop(absl::Duration grace) override {
    {
      absl::MutexLock lock(&mu_);
      is_stopping_ = true;
      mu_.AwaitWithTimeout(absl::Condition(this, &RemotePartition::IsIdle), grace);
    }
    forwarding_.Stop(absl::ZeroDuration());  // it also refuses those that are still in line
    absl::MutexLock lock(&mu_);
    mu_.Await(absl::Condition(this, &RemotePartition::IsIdle));
  }

  void Submit(std::unique_ptr<internal::Request> request) override {
    request->options.deadline = std::min(request->options.deadline, Now() + leader_.timeout);
    absl::Status taken = leader_.health();
    if (taken.ok()) taken = LineUp(request);
    if (!taken.ok()) internal::Answer(std::move(request), taken);
  }

  absl::Status health() const override { return leader_.health(); }
  PartitionStats stats() const override {
    absl::MutexLock lock(&mu_);
    return {.queue_commands = open_commands_};
  }
  void StoreInput(std::shared_ptr<InputProgress> progress, OutcomeHandler done) override {
    here_.StoreInput(std::move(progress), std::move(done));
  }
  std::uint64_t term() const override { return 0; }
  absl::Status AtEachTerm(Prepare prepare) override { return here_.AtEachTerm(std::move(prepare)); }
  store::EventStore& store() override { return here_.store(); }
  const PartitionOptions& options() const override { return here_.options(); }
  const internal::AggregateOps& Register(std::unique_ptr<internal::AggregateOps> ops) override {
    return here_.Register(std::move(ops));
  }
  absl::StatusOr<CommandOutcome> FindOutcome(CommandId id) override { return forwarding_.FindOutcome(id); }

 private:
  absl::Time Now() const { return ToAbslTime(options().clock->Now()); }
  bool IsIdle() const ABSL_SHARED_LOCKS_REQUIRED(mu_) { return open_commands_ == 0; }
  bool HasWorkOrEnds() const ABSL_SHARED_LOCKS_REQUIRED(mu_) { return !due_.empty() || (is_stopping_ && IsIdle()); }

  // OK: `request` is moved from.
  absl::Status LineUp(std::unique_ptr<internal::Request>& request) {
    absl::MutexLock lock(&mu_);
    if (is_stopping_) {
      return WithReason(absl::UnavailableError("this process is stopping. The command was not decided"), "STOPPING");
    }
    if (open_commands_ >= options().queue_commands_max || open_bytes_ + request->bytes > options().queue_bytes_max) {
      const absl::Status full = absl::ResourceExhaustedError(
          absl::StrCat(open_commands_, " commands are already waiting to be decided. Try again later"));
      return WithRetryAfter(WithReason(full, "QUEUE_FULL"), absl::Milliseconds(250));
    }
    ++open_commands_;
    open_bytes_ += request->bytes;
    const auto [line, is_first] = lines_.try_emplace(request->stream.text());
    if (is_first) {
      due_.push_back(std::move(request));
    } else {
      line->second.push_back(std::move(request));
    }
    return absl::OkStatus();
  }

  void Run() {
    while (true) {
      std::unique_ptr<internal::Request> request;
      {
        absl::MutexLock lock(&mu_, absl::Condition(this, &RemotePartition::HasWorkOrEnds));
        if (due_.empty()) return;
        request = std::move(due_.front());
        due_.pop_front();
      }
      Send(std::move(request));
    }
  }

  void Send(std::unique_ptr<internal::Request> request) {
    request->done = [this, stream = request->stream.text(), bytes = request->bytes,
                     done = std::move(request->done)](absl::StatusOr<CommandOutcome> outcome) mutable {
      const absl::Cleanup next = [&] { LetNextGo(stream, bytes); };  // also if the handler throws
      done(std::move(outcome));
    };
    absl::Status refusal = leader_.health();
    if (refusal.ok() && request->options.deadline <= Now()) {
      refusal = absl::DeadlineExceededError("the deadline passed while the command waited. Nothing was written");
    }
    if (!refusal.ok()) return internal::Answer(std::move(request), refusal);
    forwarding_.Submit(std::move(request));
  }

  void LetNextGo(const std::string& stream, std::size_t answered_bytes) {
    absl::MutexLock lock(&mu_);
    --open_commands_;
    open_bytes_ -= answered_bytes;
    const auto line = lines_.find(stream);
    if (line->second.empty()) {
      lines_.erase(line);
    } else {
      due_.push_back(std::move(line->second.front()));
      line->second.pop_front();
    }
  }

  const RemoteLeader leader_;
  CurrentLeader current_;
  MovingPartition here_;  // never gets a copy
  ForwardingPartition forwarding_;

  mutable absl::Mutex mu_;
  bool is_stopping_ ABSL_GUARDED_BY(mu_) = false;
  std::size_t open_commands_ ABSL_GUARDED_BY(mu_) = 0;  // whose handlers have not returned
  std::size_t open_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  std::deque<std::unique_ptr<internal::Request>> due_ ABSL_GUARDED_BY(mu_);
  // For each stream with a command that is due or under way: those behind it.
  std::map<std::string, std::list<std::unique_ptr<internal::Request>>> lines_ ABSL_GUARDED_BY(mu_);
  std::jthread thread_;
};

}  // namespace

std::unique_ptr<Partition> NewRemotePartition(const PartitionOptions& options, RemoteLeader leader,
                                              store::EventStore& store, CommandTransport& transport) {
  return std::make_unique<RemotePartition>(options, std::move(leader), store, transport);
}

}  // namespace daybook::runtime
