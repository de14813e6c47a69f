// Instances of a service share one journal, and everything goes wrong that can. The partitions, followers and commit
// points are the real ones; the topic is a simulated one.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/cluster/internal/follower.h"
#include "daybook/cluster/internal/journal_batch.h"
#include "daybook/cluster/internal/journal_commit_point.h"
#include "daybook/cluster/internal/journal_place.h"
#include "daybook/cluster/internal/journal_record.h"
#include "daybook/cluster/internal/journal_rules.h"
#include "daybook/cluster/tests/simulated_journal.h"
#include "daybook/runtime/tests/harness.h"
#include "daybook/runtime/tests/passing_store.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/internal/seeded_bug.h"

namespace daybook::cluster::simulation_test {
namespace {

using runtime::Account;
using runtime::Outcome;

constexpr std::size_t kInstances = 3;
constexpr std::size_t kAccounts = 3;

bus::TopicPartition Journal() { return {"simulated", bus::BusPartition(0)}; }

// A store whose disk writes late: a crash can lose the last batches, but never one from between.
class LateStore final : public runtime::PassingStore {
 public:
  LateStore(SimulatedJournal& journal, std::size_t who, std::vector<store::Batch>& written)
      : LateStore(journal, who, written, store::NewMemoryEventStore()) {}

  absl::StatusOr<store::Appended> Append(const store::Batch& batch) override {
    if (journal_.has_crashed(who_)) return absl::UnavailableError("the process has crashed");
    absl::StatusOr<store::Appended> appended = memory_->Append(batch);
    if (appended.ok()) written_.push_back(batch);
    return appended;
  }

 private:
  LateStore(SimulatedJournal& journal, std::size_t who, std::vector<store::Batch>& written,
            std::unique_ptr<store::EventStore> memory)
      : PassingStore(*memory), journal_(journal), who_(who), written_(written), memory_(std::move(memory)) {
    if (!written_.empty() && journal_.Random(2) == 0) {
      written_.resize(written_.size() - std::min(written_.size(), journal_.Random(6)));
    }
    for (const store::Batch& batch : written_) EXPECT_TRUE(memory_->Append(batch).ok());
  }

  SimulatedJournal& journal_;
  const std::size_t who_;
  std::vector<store::Batch>& written_;
  const std::unique_ptr<store::EventStore> memory_;
};

// A command as those who send it know it.
struct Command {
  std::string account;
  Account::Command command;
  std::optional<runtime::CommandOutcome> outcome;  // the first answer
};

// What an instance was told of a batch: by the term's epoch and the first command in it.
using Attempt = std::pair<WriterEpoch, CommandId>;

// The real commit point, and a witness of what it says.
class WitnessedCommitPoint final : public runtime::CommitPoint {
 public:
  WitnessedCommitPoint(const JournalCommitPointOptions& options, Follower& follower, bus::Producer& producer,
                       std::set<Attempt>& void_attempts)
      : commit_point_(options, follower, producer), void_attempts_(void_attempts) {}

  absl::StatusOr<WriterEpoch> Begin() override { return commit_point_.Begin(); }
  absl::StatusOr<store::Appended> Commit(const store::Batch& batch) override {
    absl::StatusOr<store::Appended> appended = commit_point_.Commit(batch);
    if (ReasonOf(appended.status()) == "TERM_OVER" && !batch.outcomes.empty()) {
      void_attempts_.emplace(batch.epoch, batch.outcomes.front().command_id);
    }
    return appended;
  }
  absl::Status Confirm() override { return commit_point_.Confirm(); }
  absl::Status WriteSnapshots(store::EventStore& store, const std::vector<store::SnapshotRow>& rows) override {
    return commit_point_.WriteSnapshots(store, rows);
  }

 private:
  JournalCommitPoint commit_point_;
  std::set<Attempt>& void_attempts_;
};

// One run. Thread safety: the processes take turns.
class Simulation {
 public:
  explicit Simulation(std::uint64_t seed) : journal_(seed, kInstances) {
    journal_.Run([this](std::size_t who) { RunProcess(who); });
    journal_.CalmDown();
    if (fault_.empty()) CheckCopies();
  }

  // "" or what was wrong.
  const std::string& fault() const { return fault_; }
  const FollowerStats& stats() const { return stats_; }
  std::size_t answered() const { return answered_; }
  std::size_t refused() const { return refused_; }

 private:
  // What an instance has until it crashes.
  struct Instance {
    std::size_t who = 0;
    std::unique_ptr<bus::Bus> bus;
    std::unique_ptr<store::EventStore> store;
    std::unique_ptr<bus::Producer> producer;
    std::unique_ptr<Follower> follower;
    // While it believes that it is the leader.
    std::unique_ptr<WitnessedCommitPoint> commit_point;
    std::unique_ptr<runtime::Partition> partition;
    std::unique_ptr<runtime::Executor<Account>> accounts;

    void EndTerm() {
      accounts.reset();
      partition.reset();
      commit_point.reset();
    }
  };

  void Blame(std::string_view fault) {
    if (fault_.empty()) fault_ = fault;
  }

  void RunProcess(std::size_t who) {
    while (!journal_.is_over() && fault_.empty()) {
      journal_.Restart(who);
      const std::unique_ptr<Instance> instance = Start(who);
      while (instance != nullptr && !journal_.has_crashed(who) && fault_.empty()) Step(*instance);
    }
  }

  std::unique_ptr<Instance> Start(std::size_t who) {
    auto instance = std::make_unique<Instance>();
    instance->who = who;
    instance->bus = journal_.NewBus(who);
    instance->store = std::make_unique<LateStore>(journal_, who, written_[who]);
    instance->producer = *instance->bus->NewProducer({});
    auto follower = Follower::Open({.journal = Journal()}, *instance->bus, *instance->store);
    if (!follower.ok()) {
      if (!journal_.has_crashed(who)) Blame(absl::StrCat("a copy does not start: ", follower.status().ToString()));
      return nullptr;
    }
    instance->follower = *std::move(follower);
    return instance;
  }

  void Step(Instance& instance) {
    const std::size_t dice = journal_.Random(20);
    if (instance.partition == nullptr) {
      if (dice == 0) {
        Begin(instance);
      } else {
        CheckHealth(instance, instance.follower->ReadOn(absl::ZeroDuration()));
      }
    } else if (dice == 0) {
      instance.EndTerm();
    } else if (dice < 5) {
      CheckHealth(instance, instance.follower->ReadOn(absl::ZeroDuration()));
    } else {
      Execute(instance);
      if (!instance.partition->health().ok()) instance.EndTerm();
    }
  }

  // No copy may stop, whatever happens to the others.
  void CheckHealth(const Instance& instance, const absl::Status& status) {
    if (!status.ok() && !journal_.has_crashed(instance.who)) Blame(status.ToString());
  }

  void Begin(Instance& instance) {
    const JournalCommitPointOptions options = {.record_bytes_max = 300, .clock = &clock_, .ids = &ids_};
    instance.commit_point =
        std::make_unique<WitnessedCommitPoint>(options, *instance.follower, *instance.producer, void_attempts_);
    auto started = runtime::Partition::Start({.clock = &clock_, .ids = &ids_}, *instance.store, *instance.commit_point);
    CheckHealth(instance, instance.follower->health());
    if (!started.ok()) return instance.EndTerm();
    instance.partition = *std::move(started);
    instance.accounts = std::make_unique<runtime::Executor<Account>>(*instance.partition);
  }

  void Execute(Instance& instance) {
    if (journal_.Random(4) == 0) return AskAndRefuse(instance);
    CommandId id;
    if (!commands_.empty() && journal_.Random(3) == 0) {  // again, perhaps of another instance
      id = std::next(commands_.begin(), static_cast<std::ptrdiff_t>(journal_.Random(commands_.size())))->first;
    } else {
      id = runtime::IdOf(commands_.size() + 1);
      commands_[id] = {AnyAccount(), AnyCommand(), std::nullopt};
    }
    const Command& command = commands_[id];
    const Outcome outcome = instance.accounts->ExecuteAndWait(command.account, command.command, {.id = id});
    if (outcome.ok() && !journal_.has_crashed(instance.who)) Note(id, *outcome);
  }

  std::string AnyAccount() { return std::to_string(journal_.Random(kAccounts)); }

  Account::Command AnyCommand() {
    const std::size_t dice = journal_.Random(5);
    if (dice == 0) return runtime::Open();
    if (dice == 1) return runtime::Withdraw(static_cast<std::int64_t>(journal_.Random(20)));
    const std::string note(dice == 2 ? journal_.Random(500) : 0, 'x');  // some batches go in pieces
    return runtime::Deposit(static_cast<std::int64_t>(journal_.Random(20)), note,
                            static_cast<std::uint32_t>(1 + journal_.Random(3)));
  }

  void Note(CommandId id, const runtime::CommandOutcome& outcome) {
    Command& command = commands_[id];
    Revision& seen = answered_revisions_[command.account];
    seen = std::max(seen, outcome.revision);
    ++answered_;
    if (!command.outcome.has_value()) {
      command.outcome = outcome;
    } else if (command.outcome->position != outcome.position || command.outcome->result != outcome.result) {
      Blame(absl::StrCat("command ", id.ToString(), " was answered in two ways"));
    }
  }

  // A refusal that stores nothing may not rest on a state that was over before the question.
  void AskAndRefuse(Instance& instance) {
    const std::string account = AnyAccount();
    const Revision known = answered_revisions_[account];
    Revision at;
    const auto refuse = [&](Revision revision) {
      at = revision;
      return false;
    };
    const Outcome outcome = instance.accounts->ExecuteAndWait(account, runtime::Deposit(1), {.admits = refuse});
    if (ReasonOf(outcome.status()) != "REVISION_MISMATCH" || journal_.has_crashed(instance.who)) return;
    ++refused_;
    if (at < known) {
      Blame(absl::StrCat("instance ", instance.who, " refused a command at revision ", at.value(),
                         ", although revision ", known.value(), " had been answered before"));
    }
  }

  // --- After the run: everything has arrived ---

  void CheckCopies() {
    std::vector<store::Batch> nothing;
    LateStore history(journal_, 0, nothing);
    const std::string expected = Copy(0, history);
    CheckAnswers(history);
    CheckVoidAttempts();
    for (std::size_t who = 0; who < kInstances && fault_.empty(); ++who) {
      journal_.Restart(who);
      LateStore copy(journal_, who, written_[who]);
      if (Copy(who, copy) != expected && fault_.empty()) Blame(absl::StrCat("copy ", who, " differs"));
    }
  }

  // Reads the journal to its end. All that the copy holds, as text.
  std::string Copy(std::size_t who, store::EventStore& store) {
    journal_.Restart(who);
    const std::unique_ptr<bus::Bus> bus = journal_.NewBus(who);
    const auto follower = Follower::Open({.journal = Journal()}, *bus, store);
    const absl::Status status = follower.ok() ? (*follower)->ReadToEnd(absl::Minutes(1)) : follower.status();
    if (!status.ok()) {
      Blame(status.ToString());
      return "";
    }
    stats_ = (*follower)->stats();
    std::string text = *store.FindInputPosition(kJournalInput).value_or("");
    const auto cursor = store.ReadAll(Position(1));
    while (*cursor->Next()) {
      const store::EventView& event = cursor->event();
      absl::StrAppend(&text, "\n", ToAbsl(event.stream), event.revision.value(), ToAbsl(event.type),
                      ToAbsl(event.envelope), ToAbsl(event.data));
    }
    for (const auto& [id, command] : commands_) {
      const auto outcome = store.FindOutcome(id, Timestamp());
      absl::StrAppend(&text, "\n", outcome->has_value() ? (*outcome)->value : "none");
    }
    return text;
  }

  // Each answered command is in the history exactly once, where its answer says.
  void CheckAnswers(store::EventStore& history) {
    std::map<CommandId, std::vector<Position>> events;
    for (const runtime::LoggedEvent& event : runtime::ReadLog(history)) {
      events[event.metadata.command_id].push_back(event.position);
    }
    for (const auto& [id, command] : commands_) {
      if (!command.outcome.has_value()) continue;
      const std::vector<Position>& found = events[id];
      if (!history.FindOutcome(id, Timestamp())->has_value() || found.size() != command.outcome->event_count ||
          (!found.empty() && found.back() != command.outcome->position)) {
        return Blame(absl::StrCat("command ", id.ToString(), " was answered with ", command.outcome->event_count,
                                  " events up to position ", command.outcome->position.value(), ", and has ",
                                  found.size(), " in the history"));
      }
    }
  }

  // A client that is told that nothing was stored may send the command elsewhere, even without an id.
  void CheckVoidAttempts() {
    JournalRules rules;
    for (std::size_t offset = 0; offset < journal_.size(); ++offset) {
      const std::string value = journal_.At(offset).value;
      const Judgement judged = rules.Judge(*DecodeRecord(value));
      if (judged.kind != Judgement::Kind::kBatch) continue;
      const store::Batch batch = *DecodeBatch(judged.batch);
      if (batch.outcomes.empty()) continue;
      const CommandId id = batch.outcomes.front().command_id;
      if (void_attempts_.count({rules.term().epoch, id}) == 0) continue;
      Blame(absl::StrCat("the batch of command ", id.ToString(), " counts, and its owner was told that it is void"));
    }
  }

  SimulatedJournal journal_;
  testing::FakeClock clock_{runtime::kStart};
  testing::FakeIds ids_{1'000'000};
  std::array<std::vector<store::Batch>, kInstances> written_;
  std::map<CommandId, Command> commands_;
  std::map<std::string, Revision> answered_revisions_;
  std::set<Attempt> void_attempts_;
  std::size_t answered_ = 0;
  std::size_t refused_ = 0;
  std::string fault_;
  FollowerStats stats_;
};

class SimulationTest : public ::testing::Test {
 protected:
  void SetUp() override { SetLogLevel(LogLevel::kError); }
  void TearDown() override { SetLogLevel(LogLevel::kInfo); }

  // The first fault in so many runs; "" = no fault.
  static std::string FindFault(int runs) {
    std::uint64_t seed = std::random_device()();
    for (int run = 0; run < runs; ++run, ++seed) {
      const Simulation simulation(seed);
      if (!simulation.fault().empty()) return absl::StrCat("seed ", seed, ": ", simulation.fault());
    }
    return "";
  }
};

TEST_F(SimulationTest, NothingAnsweredIsLostOrDoneTwiceAndAllCopiesAreEqual) {
  EXPECT_EQ(FindFault(25), "") << testing::DataFault("an instance has answered what is not in the journal");
}

// Else the test above would prove little.
TEST_F(SimulationTest, ReachesEveryKindOfVoidRecord) {
  FollowerStats all;
  std::size_t answered = 0;
  std::size_t refused = 0;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const Simulation simulation(seed);
    EXPECT_EQ(simulation.fault(), "") << "seed " << seed;
    for (int i = 0; i < kVoidReasons; ++i) all.void_records[i] += simulation.stats().void_records[i];
    all.term.epoch = all.term.epoch.Plus(simulation.stats().term.epoch.value());
    answered += simulation.answered();
    refused += simulation.refused();
  }
  for (int i = 0; i < kVoidReasons; ++i) EXPECT_GT(all.void_records[i], 0u) << VoidName(static_cast<Void>(i));
  EXPECT_GT(all.term.epoch, WriterEpoch(100));
  EXPECT_GT(answered, 1000u);
  EXPECT_GT(refused, 100u);
  std::cout << answered << " answers and " << refused << " refusals in " << all.term.epoch.value() << " terms\n";
}

// Each rule that keeps leaders apart is needed: without it, a fault shows.
class LeftOutRuleTest : public SimulationTest, public ::testing::WithParamInterface<const char*> {};

TEST_P(LeftOutRuleTest, IsNoticed) {
  const testing::SeededBug bug(GetParam());
  const std::string fault = FindFault(300);
  EXPECT_NE(fault, "");
  std::cout << fault.substr(0, 500) << "\n";
}

INSTANTIATE_TEST_SUITE_P(Rules, LeftOutRuleTest,
                         ::testing::Values("journal_place_unchecked", "journal_number_unchecked", "journal_pieces_kept",
                                           "store_before_journal", "term_begins_unread", "confirm_skipped"),
                         [](const auto& info) { return std::string(info.param); });

}  // namespace
}  // namespace daybook::cluster::simulation_test
