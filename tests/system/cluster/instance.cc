#include "tests/system/cluster/instance.h"

#include <fcntl.h>
#include <unistd.h>

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/status.h"
#include "daybook/base/uuid_source.h"
#include "daybook/kafka/internal/kafka_bus.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "tests/system/cluster/log_digest.h"

namespace daybook::cluster {
namespace {

using runtime::Account;

constexpr int kAccounts = 10;
constexpr int kInFlightMax = 32;
constexpr absl::Duration kPatience = absl::Minutes(1);

std::string AccountOf(const Uuid& id) { return absl::StrCat(static_cast<unsigned char>(id.raw().back()) % kAccounts); }

}  // namespace

absl::StatusOr<std::unique_ptr<TestedInstance>> TestedInstance::Open(const std::string& brokers,
                                                                     const std::string& topic,
                                                                     const std::string& directory) {
  DAYBOOK_ASSIGN_OR_RETURN(auto store, store::OpenRocksEventStore(
                                           {.path = directory + "/copy", .durability = store::Durability::kUnsynced}));
  DAYBOOK_ASSIGN_OR_RETURN(auto bus, bus::OpenKafkaBus({.brokers = brokers}));
  const int answers = open((directory + "/answers").c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  if (answers < 0) return absl::UnavailableError(directory + "/answers cannot be written");
  std::unique_ptr<TestedInstance> instance(new TestedInstance(std::move(bus), std::move(store), answers));
  DAYBOOK_ASSIGN_OR_RETURN(instance->follower_, Follower::Open({.journal = {topic, bus::BusPartition(0)}},
                                                               *instance->bus_, *instance->store_));
  DAYBOOK_ASSIGN_OR_RETURN(instance->producer_, instance->bus_->NewProducer({.name = "journal", .topics = {topic}}));
  instance->reader_ = std::jthread([follower = instance->follower_.get()](const std::stop_token& stop) {
    while (!stop.stop_requested() && follower->ReadOn(absl::Milliseconds(100)).ok()) {
    }
  });
  return instance;
}

TestedInstance::~TestedInstance() {
  End();
  reader_ = {};
  close(answers_);
}

absl::Status TestedInstance::Begin() {
  End();
  commit_point_ = std::make_unique<JournalCommitPoint>(JournalCommitPointOptions(), *follower_, *producer_);
  DAYBOOK_ASSIGN_OR_RETURN(partition_, runtime::Partition::Start({}, *store_, *commit_point_));
  clients_ = std::jthread([this] { SendCommands(); });
  return absl::OkStatus();
}

void TestedInstance::End() {
  if (commit_point_ != nullptr) commit_point_->Cancel();
  if (partition_ != nullptr) partition_->Stop(absl::ZeroDuration());
  clients_ = {};
  partition_.reset();
  commit_point_.reset();
}

void TestedInstance::SendCommands() {
  runtime::Executor<Account> accounts(*partition_);
  for (int i = 0; i < kAccounts; ++i) {
    if (!accounts.ExecuteAndWait(absl::StrCat(i), runtime::Open(), {}).ok()) return;
  }
  const auto send = [&](const Uuid& id, const std::string& account) {
    accounts.Execute(account, runtime::Deposit(1), {.id = CommandId(id)},
                     [this, id](const absl::StatusOr<runtime::CommandOutcome>& outcome) { Answer(id, outcome); });
  };
  std::map<Uuid, std::string> again;
  {
    absl::MutexLock lock(&mu_);
    again = open_;
    in_flight_ = static_cast<int>(again.size());
  }
  for (const auto& [id, account] : again) send(id, account);
  const auto has_room = [this]() ABSL_SHARED_LOCKS_REQUIRED(mu_) { return in_flight_ < kInFlightMax; };
  while (partition_->health().ok()) {
    const Uuid id = UuidSource::System().New(Clock::System().Now());
    {
      absl::MutexLock lock(&mu_);
      if (!mu_.AwaitWithTimeout(absl::Condition(&has_room), absl::Milliseconds(50))) continue;
      open_[id] = AccountOf(id);
      ++in_flight_;
    }
    send(id, AccountOf(id));
  }
}

void TestedInstance::Answer(const Uuid& id, const absl::StatusOr<runtime::CommandOutcome>& outcome) {
  if (outcome.ok()) {
    const std::string line = id.ToString() + "\n";
    DAYBOOK_CHECK(write(answers_, line.data(), line.size()) == static_cast<ssize_t>(line.size()), "the answer is kept");
  }
  absl::MutexLock lock(&mu_);
  --in_flight_;
  if (!outcome.ok()) return;
  open_.erase(id);
  ++answered_;
}

std::uint64_t TestedInstance::answered() const {
  absl::MutexLock lock(&mu_);
  return answered_;
}

absl::StatusOr<std::string> TestedInstance::Digest() {
  DAYBOOK_RETURN_IF_ERROR(follower_->ReadToEnd(kPatience));
  LogDigest digest;
  const std::unique_ptr<store::EventCursor> log = store_->ReadAll(Position(1));
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, log->Next());
    if (!more) return digest.ToString();
    digest.Add(log->event().stream, log->event().type, log->event().data);
  }
}

}  // namespace daybook::cluster
