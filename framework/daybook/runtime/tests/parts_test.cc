// Commands that change several aggregates in one commit.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <iostream>
#include <optional>
#include <random>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/runtime/tests/harness.h"
#include "daybook/runtime/tests/named.h"
#include "daybook/store/rocks/internal/rocks_file_system.h"
#include "daybook/testing/fault_file_system.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::runtime {
namespace {

// A lead whose use of other aggregates each test supplies.
struct Scripted : Named {
  static constexpr std::string_view kCategory = "lead";
  using Command = std::variant<pb::Open>;
  using Script = std::function<std::optional<Reject>(const Context&)>;
  static inline Script script;

  static Decision Decide(const State& /*state*/, const pb::Open& command, const Context& context) {
    if (const std::optional<Reject> refusal = script(context)) return *refusal;
    pb::Opened opened;
    opened.set_owner(command.owner());
    return Emit(opened);
  }
};

Scripted::Script Payment(std::int64_t amount, const std::string& to = "b", const std::string& note = "") {
  return [=](const Context& context) {
    const std::optional<Reject> refusal = context.Try<Account>("a", Withdraw(amount));
    return refusal ? refusal : context.Try<Account>(to, Deposit(amount, note));
  };
}

class PartsTest : public RuntimeTest {
 protected:
  void SetUp() override {
    RuntimeTest::SetUp();
    leads_.emplace(*partition_);
    for (const char* const key : {"a", "b"}) ASSERT_TRUE(Do(key, runtime::Open()).ok());
    ASSERT_TRUE(Do("a", Deposit(10)).ok());
  }
  Outcome Lead(Scripted::Script script, CommandId id = IdOf(1)) {
    Scripted::script = std::move(script);
    return leads_->ExecuteAndWait("1", runtime::Open(), {.id = id});
  }
  // The id is still free, and the cached states have not changed.
  void ExpectNoTrace() {
    EXPECT_EQ(store_->DurableWatermark(), Position(3));
    EXPECT_EQ(Lead(Payment(10))->result, Result::kCommitted);
    EXPECT_EQ(Do("b", Withdraw(11))->result, Result::kRejected);
  }

  std::optional<Executor<Scripted>> leads_;
};

TEST_F(PartsTest, ThePartsPrecedeTheLeadAndShareItsOutcome) {
  const Outcome outcome = Lead(Payment(4));
  EXPECT_EQ(outcome->position, Position(6));
  EXPECT_EQ(outcome->event_count, 1U);
  EXPECT_TRUE(Lead(Payment(4))->duplicate);
  EXPECT_EQ(partition_->stats().events, 6U);
  EXPECT_EQ(std::pair(Balance("a"), Balance("b")), std::pair(std::int64_t{6}, std::int64_t{4}));
  const std::vector<LoggedEvent> log = ReadLog(*store_);
  ASSERT_EQ(log.size(), 6U);
  EXPECT_EQ(codec::LeadCommandOf(log[3].metadata), IdOf(1));
  EXPECT_EQ(codec::LeadCommandOf(log[4].metadata), IdOf(1));
  EXPECT_EQ(codec::LeadCommandOf(log[5].metadata), std::nullopt);
  EXPECT_NE(log[3].metadata.event_id, log[4].metadata.event_id);
}

TEST_F(PartsTest, ARejectionDiscardsTheAcceptedParts) {
  EXPECT_EQ(Lead(Payment(4, "unknown"), IdOf(2))->rejection.value_or(Reject()).reason, "NOT_OPEN");
  ExpectNoTrace();
}

TEST_F(PartsTest, RepeatedPartsSeeEachOther) {
  const auto withdraw = [](std::uint64_t times) {
    return [times](const Context& context) -> std::optional<Reject> {
      context.AllowRepeats();
      for (std::uint64_t i = 0; i < times; ++i) {
        const pb::AccountState& before = context.Read<Account>("a");
        if (std::optional<Reject> refusal = context.Try<Account>("a", Withdraw(4))) return refusal;
        EXPECT_EQ(context.Read<Account>("a").balance(), before.balance() - 4);
      }
      return std::nullopt;
    };
  };
  EXPECT_EQ(Lead(withdraw(3), IdOf(2))->rejection.value().reason, "OVERDRAWN");
  EXPECT_EQ(Lead(withdraw(2), IdOf(3))->position, Position(6));
  EXPECT_EQ(Do("a", Withdraw(3))->result, Result::kRejected);
  EXPECT_EQ(Do("a", Withdraw(2))->revision, Revision(5));
  EXPECT_EQ(ReasonOf(Lead([](const Context& c) {
                       return c.Try<Account>("a", Deposit(1)) ? std::nullopt : Payment(1)(c);
                     }).status()),
            "AGGREGATE_REPEATED");
}

TEST_F(PartsTest, AReaderGetsTheLargestCommandInOneBatch) {
  const Outcome outcome = Lead([](const Context& context) {
    for (int i = 0; i < 256; ++i) EXPECT_FALSE(context.Try<Account>(absl::StrCat(i), runtime::Open()));
    return std::nullopt;
  });
  ASSERT_EQ(outcome.status(), absl::OkStatus());
  EXPECT_EQ(store_->Subscribe(Position(4))->NextBatch({1, 1, &codec::IsPart}, absl::Minutes(1))->size(), 257U);
}

TEST_F(PartsTest, APartThatIsTooLargeForItsTopicLeavesNoTrace) {
  partition_->Register(std::make_unique<internal::TypedOps<Account>>(SnapshotPolicy::Recommended(), codec::Upcasters()))
      .published.emplace();
  EXPECT_EQ(ReasonOf(Lead(Payment(10, "b", std::string(900'000, 'x'))).status()), "EVENT_TOO_LARGE");
  ExpectNoTrace();
}

TEST_F(PartsTest, AFailingPartLeavesNoTrace) {
  for (const char* const note : {"throw in decide", "throw in evolve", "not utf-8"}) {
    EXPECT_TRUE(absl::IsInternal(Lead(Payment(4, "b", note)).status())) << note;
  }
  ExpectNoTrace();
}

TEST_F(PartsTest, ABrokenRuleFailsTheCommandEvenIfDecideIgnoresIt) {
  const auto error_of = [&](auto use) {
    return Lead([&](const Context& context) {
             use(context);
             return std::nullopt;
           })
        .status();
  };
  const auto open_accounts = [](const Context& context) {
    for (int i = 0; i <= 256; ++i)
      EXPECT_EQ(context.Try<Account>(absl::StrCat(i), runtime::Open()).has_value(), i == 256);
  };
  const auto claim_the_leads_tag = [](const Context& context) { return context.Try<Named>("1", runtime::Open()); };
  EXPECT_EQ(ReasonOf(error_of(Payment(1, "a"))), "AGGREGATE_REPEATED");
  EXPECT_EQ(ReasonOf(error_of([](const Context& c) { return Payment(1)(c) || c.Read<Account>("a").open(); })),
            "AGGREGATE_REPEATED");
  EXPECT_EQ(ReasonOf(error_of(Payment(1, ""))), "BAD_STREAM_KEY");
  EXPECT_EQ(ReasonOf(error_of(Payment(1, "\xff"))), "BAD_STREAM_KEY");
  EXPECT_EQ(ReasonOf(error_of(open_accounts)), "TOO_MANY_AGGREGATES");
  EXPECT_THAT(error_of([](const Context& c) { return c.Try<Scripted>("2", runtime::Open()); }).ToString(),
              ::testing::HasSubstr("only the lead"));
  EXPECT_THAT(error_of(claim_the_leads_tag).ToString(), ::testing::HasSubstr("App::Add"));
  const Executor<Named> named(*partition_);
  EXPECT_EQ(ReasonOf(error_of(claim_the_leads_tag)), "BAD_TAG");
  ExpectNoTrace();
}

TEST_F(PartsTest, ABrokenPartWithStagedEventsFailsWithoutAnOutcome) {
  Scripted::script = Payment(4);
  {
    const CommandBatch together(*partition_);
    Send("staged", "b", Deposit(1));
    Send("breaks", "b", Deposit(1, "throw in evolve"));
    leads_->Execute("1", runtime::Open(), {.id = IdOf(1)}, answers_.Named("lead"));
  }
  EXPECT_TRUE(absl::IsUnavailable(answers_.Wait(3).back().second.status()));
  EXPECT_EQ(Lead(Payment(4))->result, Result::kCommitted);
  EXPECT_EQ(Balance("b"), 5);
}

TEST(PartsPowerLossTest, NoCommandIsLeftInPart) {
  constexpr std::int64_t kPayments = 1000;
  const std::uint64_t seed = std::random_device()();
  std::cout << "seed " << seed << "\n";
  std::mt19937_64 random(seed);
  const testing::TemporaryDirectory directory;
  testing::FaultFileSystem faults;
  Scripted::script = Payment(1);
  for (int run = 0; run < 5; ++run) {
    if (run > 0) faults.PowerOn(run % 2 == 0 ? testing::Unsynced::kKept : testing::Unsynced::kLost, random());
    Answers answers;
    const auto store = store::OpenRocksEventStoreOn(faults.file_system(), {.path = directory.path() + "/0"}).value();
    const auto partition = Partition::Start({.batch_commands_max = 16}, *store).value();
    Executor<Account> accounts(*partition);
    Executor<Scripted> leads(*partition);
    for (const char* const key : {"a", "b"}) ASSERT_TRUE(accounts.ExecuteAndWait(key, runtime::Open(), {}).ok());
    const auto paid = static_cast<std::int64_t>(leads.Load("1")->revision.value());
    ASSERT_EQ(accounts.Load("a")->state.balance(), run * kPayments - paid) << testing::DataFault("half a payment");
    ASSERT_EQ(accounts.Load("b")->state.balance(), paid) << testing::DataFault("half a payment");
    ASSERT_TRUE(accounts.ExecuteAndWait("a", Deposit(kPayments), {}).ok());
    for (int i = 0; i < kPayments; ++i) leads.Execute("1", runtime::Open(), {}, answers.Named(""));
    answers.Wait(1 + random() % (kPayments / 2));
    faults.PowerOff();
  }
}

}  // namespace
}  // namespace daybook::runtime
