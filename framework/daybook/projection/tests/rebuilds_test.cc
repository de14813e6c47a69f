#include "daybook/projection/internal/rebuilds.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "daybook/base/reason.h"
#include "daybook/projection/internal/model_marks.h"
#include "daybook/projection/internal/model_tables.h"
#include "daybook/projection/tests/picky.h"
#include "daybook/testing/eventually.h"

namespace daybook::projection::rebuilding {
namespace {

using internal::Rebuilds;
using ::testing::ElementsAre;
using testing::Eventually;
using ::testing::HasSubstr;
using OldRows = Rebuilds::OldRows;

// A log that can refuse to be read from its first event.
class GatedSource final : public StoreEventSource {
 public:
  using StoreEventSource::StoreEventSource;
  absl::StatusOr<std::unique_ptr<EventFeed>> Open(const FeedStart& start) override {
    const absl::Status refused(refusal, "the first events are away");
    if (start.after == Position() && !refused.ok()) return refused;
    return StoreEventSource::Open(start);
  }

  std::atomic<absl::StatusCode> refusal = absl::StatusCode::kOk;
};

class RebuildsTest : public ::testing::Test, RefusesBad {
 protected:
  // Only the second log is gated, so a rebuild can stop half-way.
  RebuildsTest() {
    first_.Append("a", {Opened("Ann"), Deposited(1)});
    second_.Append("b", {Deposited(2)});
    Start();
    CatchUp();
    store::WriteBatch mistake;
    mistake.Put(*models_->OpenTable(kModel), "a", "mistake");
    EXPECT_EQ(models_->Write(mistake, store::Durability::kSynced), absl::OkStatus());
  }

  void Start() {
    runner_.reset();
    runner_ = std::make_unique<ProjectionRunner>(sources_, *models_, ProjectorOptions());
    EXPECT_TRUE((runner_->Add<Picky, Account>()).ok());
    runner_->Start();
  }
  void CatchUp() {
    const LogPlaces ends = {{PartitionId(0), first_.end()}, {PartitionId(1), second_.end()}};
    EXPECT_EQ(runner_->CatchUp(ends, kLimit), absl::OkStatus());
  }
  Rebuilds& rebuilds() { return Rebuilds::Of(*runner_); }
  void BuildHalf(OldRows old_rows) {
    gated_.refusal = absl::StatusCode::kUnavailable;
    EXPECT_EQ(rebuilds().Request(kModel, old_rows), absl::OkStatus());
    EXPECT_TRUE(Eventually([&] { return rebuilds().StatusOf(kModel).value().position == 2; }));
  }
  // Returns the error, or "".
  std::string AwaitEnd() {
    std::optional<internal::RebuildStatus> status;
    EXPECT_TRUE(Eventually([&] { return !(status = rebuilds().StatusOf(kModel)) || !status->error.ok(); }));
    return status ? std::string(status->error.message()) : "";
  }
  std::string Rebuild(OldRows old_rows = OldRows::kServed) {
    EXPECT_EQ(rebuilds().Request(kModel, old_rows), absl::OkStatus());
    return AwaitEnd();
  }
  std::string Read(std::string_view key) {
    const auto row = runner_->Model(kModel)->Get(key);
    return row.ok() ? row->value_or("") : ReasonOf(row.status());
  }

  static constexpr std::string_view kModel = Picky::kName;
  AccountLog first_;
  AccountLog second_;
  AccountLog empty_;
  StoreEventSource plain_{first_.store()};
  GatedSource gated_{second_.store()};
  StoreEventSource without_events_{empty_.store()};
  std::vector<EventSource*> sources_ = {&plain_, &gated_};
  const std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
  std::unique_ptr<ProjectionRunner> runner_;
};

TEST_F(RebuildsTest, TheOldRowsAreServedAndUpdatedUntilTheSwitch) {
  const ReadModel reader = *runner_->Model(kModel);
  BuildHalf(OldRows::kServed);
  second_.Append("b", {Deposited(3)});
  CatchUp();
  EXPECT_EQ(Read("b"), "+2+3");
  EXPECT_EQ(internal::ReadModelMarks(*models_)->size(), 2U);
  {
    const ReadModel snapshot = reader.Snapshot();
    gated_.refusal = absl::StatusCode::kOk;
    EXPECT_EQ(AwaitEnd(), "");
    EXPECT_EQ(reader.Get("a").value(), "o+1");
    EXPECT_EQ(snapshot.Get("a").value(), "mistake");
    EXPECT_NE(reader.Generation(), snapshot.Generation());
    EXPECT_FALSE(rebuilds().CheckNoSpareTable().ok());
  }
  EXPECT_TRUE(Eventually([&] { return models_->TableNames().size() == 1; }));
  const std::string version = runner_->VersionForTags(kModel);
  Start();
  EXPECT_EQ(Read("a"), "o+1");
  EXPECT_EQ(runner_->VersionForTags(kModel), version);
  EXPECT_THAT(internal::StoredModelNames(*models_).value(), ElementsAre(kModel));
}

TEST_F(RebuildsTest, ReadersNeverGoBackAndStayReadyWhileEventsArrive) {
  const std::jthread client([&](const std::stop_token& stop) {
    for (std::string row = "+2"; !stop.stop_requested() && !HasFailure();) {
      EXPECT_EQ(Read("b"), row);
      second_.Append("b", {Deposited(1)});
      CatchUp();
      EXPECT_EQ(Read("b"), row += "+1");
      EXPECT_EQ(runner_->Readiness(), absl::OkStatus());
    }
  });
  for (int i = 0; i < 6; ++i) EXPECT_EQ(Rebuild(), "");
}

TEST_F(RebuildsTest, WrongRowsAreNotServedEvenAfterARestart) {
  BuildHalf(OldRows::kWrong);
  for (int run = 0; run < 2; ++run) {
    EXPECT_EQ(Read("a"), "CATCHING_UP");
    EXPECT_EQ(ReasonOf(runner_->Model(kModel)->ScanPrefix("none")->Next().status()), "CATCHING_UP");
    EXPECT_TRUE(absl::IsUnavailable(runner_->Readiness()));
    EXPECT_TRUE(absl::IsFailedPrecondition(rebuilds().Cancel(kModel, OldRows::kServed)));
    Start();
  }
  gated_.refusal = absl::StatusCode::kOk;
  EXPECT_EQ(AwaitEnd(), "");
  EXPECT_EQ(Read("a"), "o+1");
}

TEST_F(RebuildsTest, ACancelledRebuildLeavesNothing) {
  BuildHalf(OldRows::kWrong);
  EXPECT_EQ(rebuilds().Cancel(kModel, OldRows::kWrong), absl::OkStatus());
  EXPECT_THAT(models_->TableNames(), ElementsAre(kModel));
  Start();
  EXPECT_EQ(Read("a"), "mistake");
  EXPECT_FALSE(rebuilds().StatusOf(kModel));
}

TEST_F(RebuildsTest, AStartDropsTheTableThatACrashHasLeftBeforeOrAfterTheSwitch) {
  for (const bool is_switched : {false, true, false, true}) {
    runner_.reset();
    const auto live = internal::OpenLiveTable(*models_, kModel).value();
    const auto spare = internal::CreateSpareTable(*models_, kModel).value();
    EXPECT_TRUE(!is_switched || internal::SwitchTables(*models_, kModel, live->id, spare->id).ok());
    Start();
    CatchUp();
    EXPECT_EQ(rebuilds().GenerationOf(kModel), (is_switched ? spare : live)->generation);
    EXPECT_EQ(models_->TableNames().size(), 1U);
  }
}

TEST_F(RebuildsTest, ATableThatAnEarlierReleaseHasBuiltSinceIsTheLiveOne) {
  const auto rows = Dump(*models_, kModel);
  EXPECT_EQ(Rebuild(), "");
  runner_.reset();
  store::WriteBatch batch;
  for (const auto& [key, value] : rows) batch.Put(*models_->OpenTable(kModel), key, value);
  EXPECT_EQ(models_->Write(batch, store::Durability::kSynced), absl::OkStatus());
  Start();
  EXPECT_THAT(models_->TableNames(), ElementsAre(kModel));
}

TEST_F(RebuildsTest, TheOldRowsStayIfEventsAreMissing) {
  gated_.refusal = absl::StatusCode::kDataLoss;
  EXPECT_TRUE(absl::IsFailedPrecondition(rebuilds().CheckFirstEvents()));
  EXPECT_THAT(Rebuild(), HasSubstr("the first events are away"));
  sources_.back() = &without_events_;
  Start();
  EXPECT_THAT(AwaitEnd(), HasSubstr("newer than the log"));
  EXPECT_EQ(Read("b"), "+2");
  EXPECT_THAT(models_->TableNames(), ElementsAre(kModel));
}

TEST_F(RebuildsTest, ParkedEventsStayAndSkippedOnesReturnOnlyForWrongRows) {
  second_.Append("b", {Deposited(3, "bad")});
  second_.Append("b", {Deposited(4)});
  CatchUp();
  EXPECT_EQ(Rebuild(), "");
  EXPECT_EQ(runner_->ParkedEvents(kModel), 2U);
  EXPECT_TRUE(Eventually([&] { return ReleaseAndWait(*runner_, kModel, Unpark::kSkip).ok(); }));
  EXPECT_THAT(Rebuild(), HasSubstr("would lack changes of account/b"));
  EXPECT_EQ(Read("b"), "+2+4");
  EXPECT_EQ(Rebuild(OldRows::kWrong), "");
  EXPECT_TRUE(runner_->IsParked(kModel, "b"));
  refuses_bad = false;
  EXPECT_EQ(Rebuild(), "");
  EXPECT_EQ(Read("b"), "+2+3+4");
  EXPECT_EQ(runner_->ParkedEvents(kModel), 0U);
}

TEST_F(RebuildsTest, AHoldDelaysIt) {
  std::shared_ptr<void> hold = rebuilds().Hold();
  EXPECT_EQ(rebuilds().Request(kModel, OldRows::kServed), absl::OkStatus());
  EXPECT_FALSE(rebuilds().StatusOf(kModel).value().waiting.ok());
  hold.reset();
  EXPECT_EQ(AwaitEnd(), "");
}

TEST_F(RebuildsTest, AStoredStateDiffersNeitherByTrimmedFieldsNorByDroppedEvents) {
  ProjectionRunner runner(first_.store(), *models_, {});
  ASSERT_TRUE((runner.Add<ByBalance, Account>()).ok() && (runner.Add<PickyBalance, Account>()).ok());
  runner.Start();
  RunTo(runner, first_.Append("c", {Deposited(1, "bad")}));
  ASSERT_TRUE(ReleaseAndWait(runner, PickyBalance::kName, Unpark::kDrop).ok());
  const auto differs = [&](std::string_view model, std::string_view key, int amount) {
    const auto refold = [&](Revision revision) -> std::unique_ptr<google::protobuf::Message> {
      EXPECT_EQ(revision, Revision(2));
      auto state = std::make_unique<pb::AccountState>();
      Account::Evolve(*state, std::get<pb::Opened>(Opened("Ann")));
      Account::Evolve(*state, std::get<pb::Deposited>(Deposited(amount)));
      return state;
    };
    return Rebuilds::Of(runner).HasOtherState(model, StreamId("account", key), pb::AccountState(), refold).value();
  };
  EXPECT_TRUE(differs(ByBalance::kName, "a", 2));
  EXPECT_FALSE(differs(ByBalance::kName, "a", 1));
  EXPECT_FALSE(differs(ByBalance::kName, "unknown", 2));
  EXPECT_FALSE(differs(PickyBalance::kName, "c", 2));
}

}  // namespace
}  // namespace daybook::projection::rebuilding
