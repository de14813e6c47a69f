// What becomes of beneficiaries while they change, and the provider does what it likes.
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/tests/random.h"
#include "beneficiary/screening/provider_desk.h"
#include "beneficiary/screening/screening.h"
#include "daybook/app/app.h"
#include "daybook/base/reason.h"
#include "daybook/observe/metrics.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"

namespace beneficiary {
namespace {

using daybook::testing::Eventually;
using screening::v1::Answer;

// What the provider says about a name, when it says anything.
types::v1::ScreeningStatus VerdictOn(const std::string& name) {
  return name.size() % 2 == 0 ? types::v1::SCREENING_STATUS_CLEAR : types::v1::SCREENING_STATUS_BLOCKED;
}

// Answers at once, later, or never; with a result or without one.
class MoodyProvider final : public screening::Provider {
 public:
  explicit MoodyProvider(std::uint64_t seed) : random_(seed) {}

  void Ask(const screening::v1::Subject& subject, const std::string&, Done done) override {
    const bool is_clear = VerdictOn(subject.name()) == types::v1::SCREENING_STATUS_CLEAR;
    absl::StatusOr<Answer::Result> result = is_clear ? Answer::RESULT_CLEAR : Answer::RESULT_BLOCKED;
    {
      absl::MutexLock lock(&mu_);
      if (random_.OneIn(3)) result = daybook::WithReason(absl::UnavailableError("down"), "NO_ANSWER");
      if (random_.OneIn(12)) result = Answer::RESULT_UNDECIDED;
      if (random_.OneIn(3)) return held_.push_back({std::move(done), std::move(result)});
    }
    done(std::move(result));
  }

  // Gives the answers that it has held back, the newest first, but for some that never come.
  void Release() {
    std::vector<Held> held;
    {
      absl::MutexLock lock(&mu_);
      held.swap(held_);
    }
    for (; !held.empty(); held.pop_back()) {
      if (held.size() % 4 != 0) held.back().done(std::move(held.back().result));
    }
  }

 private:
  struct Held {
    Done done;
    absl::StatusOr<Answer::Result> result;
  };
  absl::Mutex mu_;
  Random random_ ABSL_GUARDED_BY(mu_);
  std::vector<Held> held_ ABSL_GUARDED_BY(mu_);
};

class OutcomeTest : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  void SetUp() override {
    daybook::App app({.name = "screened", .about = "", .version = "0"});
    app.Add<Beneficiary>();
    app.Process<Screening, daybook::process::From::kBeginning, Beneficiary>();
    daybook::app::EngineOptions options;
    options.clock = &clock_;
    auto engine = app.Open(options);
    ASSERT_TRUE(engine.ok()) << engine.status();
    engine_ = *std::move(engine);
    screening::v1::Patience patience;
    patience.set_tries_max(3);
    patience.set_pause_us(1'000'000);
    desk_ = std::make_unique<screening::ProviderDesk>(provider_, patience, *engine_, metrics_);
    daybook::process::CallOptions limits;
    limits.time_limit = absl::Seconds(5);
    desk_->Start(limits);
  }
  void TearDown() override { engine_->Stop(absl::ZeroDuration()); }

  template <class Command>
  bool Do(const std::string& id, const Command& command) {
    const auto outcome = engine_->executor<Beneficiary>().ExecuteAndWait(id, command, {});
    EXPECT_TRUE(outcome.ok()) << outcome.status();
    return outcome.ok() && outcome->result == daybook::runtime::CommandOutcome::Result::kCommitted;
  }

  void NoteChange(const std::string& id) {
    if (decided_by_people_[id] != types::v1::SCREENING_STATUS_BLOCKED) decided_by_people_.erase(id);
  }

  // One change by somebody, who does not care about screening.
  void Change(const std::string& id) {
    switch (random_.Below(6)) {
      case 0:
        Do(id, commands::v1::RemoveBeneficiary());
        break;
      case 1:
        if (Do(id, commands::v1::RestoreBeneficiary())) NoteChange(id);
        break;
      case 2: {
        commands::v1::RecordScreeningResult decision;
        decision.set_status(static_cast<types::v1::ScreeningStatus>(1 + random_.Below(3)));
        if (Do(id, decision)) decided_by_people_[id] = decision.status();
        break;
      }
      default: {
        commands::v1::AmendBeneficiary amend;
        amend.set_name(std::string(static_cast<std::size_t>(1 + random_.Below(9)), 'x'));
        if (Do(id, amend)) NoteChange(id);
      }
    }
  }

  bool NothingIsLeft() {
    clock_.Advance(absl::Milliseconds(500));
    provider_.Release();
    const daybook::process::ProcessStatus left = engine_->processes().Status().front();
    const auto end = engine_->store().DurableWatermark();
    return left.inputs + left.commands + left.calls + left.deadlines == 0 &&
           engine_->models().Pending(engine_->models().Names(), end).empty();
  }

  daybook::testing::FakeClock clock_{daybook::Timestamp::FromMillis(1'700'000'000'000)};
  Random random_{GetParam()};
  MoodyProvider provider_{GetParam()};
  daybook::observe::Metrics metrics_;
  std::unique_ptr<daybook::app::Engine> engine_;
  std::unique_ptr<screening::ProviderDesk> desk_;
  std::map<std::string, types::v1::ScreeningStatus> decided_by_people_;  // and not ended by a change
};

TEST_P(OutcomeTest, EachIsScreenedAsItIsNowOrLeftToPeople) {
  SCOPED_TRACE(::testing::Message() << "seed " << GetParam());
  const std::vector<std::string> ids = {"a", "b", "c", "d"};
  for (const std::string& id : ids) {
    commands::v1::RegisterBeneficiary registration;
    registration.set_client_id("EBPCLI000042");
    registration.mutable_details()->set_name("x");
    registration.mutable_details()->set_type(types::v1::ENTITY_TYPE_BUSINESS);
    ASSERT_TRUE(Do(id, registration));
  }
  for (int step = 0; step < 80; ++step) {
    Change(random_.Of(ids));
    if (random_.OneIn(3)) clock_.Advance(absl::Milliseconds(700));
    if (random_.OneIn(5)) provider_.Release();
  }
  ASSERT_TRUE(Eventually([&] { return NothingIsLeft(); }));
  for (const std::string& id : ids) {
    const state::v1::BeneficiaryState state = engine_->executor<Beneficiary>().Load(id)->state;
    if (state.removed()) continue;
    const types::v1::Screening& now = state.screening();
    SCOPED_TRACE(id + ": " + state.details().name() + ", " + now.ShortDebugString());
    const bool is_screened = now.status() != types::v1::SCREENING_STATUS_PENDING;
    EXPECT_NE(is_screened, !now.review().empty());
    if (decided_by_people_[id] > types::v1::SCREENING_STATUS_PENDING) {
      EXPECT_EQ(now.status(), decided_by_people_[id]);
    } else if (is_screened) {
      EXPECT_EQ(now.status(), VerdictOn(state.details().name()));
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, OutcomeTest, ::testing::Range<std::uint64_t>(1, 21));

}  // namespace
}  // namespace beneficiary
