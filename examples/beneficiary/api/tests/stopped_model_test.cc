// A read model that has stopped misses changes: nobody may take what it holds for everything there is.
#include <gtest/gtest.h>

#include <string>

#include "absl/synchronization/notification.h"
#include "beneficiary/api/service.h"
#include "beneficiary/processes/beneficiary_app.h"
#include "daybook/app/caller.h"
#include "daybook/base/reason.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/testing/eventually.h"

namespace beneficiary {

namespace app = daybook::app;
namespace {

using daybook::Position;
using daybook::ReasonOf;

constexpr absl::Duration kLimit = absl::Seconds(30);

// Puts an event into the log without a look at what it holds.
Position Append(daybook::app::Engine& engine, const daybook::StreamId& stream, const std::string& type,
                const std::string& data) {
  daybook::store::EventStore& store = engine.store();
  daybook::codec::EnvelopeFields fields;
  fields.event_count = 1;
  daybook::store::EventData event{type, "", data};
  daybook::codec::EncodeEnvelope(fields, event.envelope);
  daybook::store::Batch batch;
  const auto epoch = store.ClaimEpoch();
  EXPECT_TRUE(epoch.ok()) << epoch.status();
  batch.epoch = *epoch;
  batch.appends.push_back({stream, daybook::store::ExpectedRevision::Any(), {event}});
  const auto appended = store.Append(batch);
  EXPECT_TRUE(appended.ok()) << appended.status();
  return appended->last;
}

// Appends an event that no read model knows, and waits until each has stopped at it.
void StopReadModels(daybook::app::Engine& engine) {
  const Position last = Append(engine, daybook::StreamId("test", "1"), "test.v1.Unknown", "");
  for (const std::string& name : engine.models().Names()) {
    EXPECT_EQ(ReasonOf(engine.models().WaitUntil(name, last, kLimit)), "PROJECTION_STOPPED") << name;
  }
}

class StoppedModelTest : public ::testing::Test {
 protected:
  void SetUp() override {
    auto engine = BeneficiaryApp().Open({});
    ASSERT_TRUE(engine.ok()) << engine.status();
    engine_ = *std::move(engine);
    ASSERT_TRUE(daybook::testing::Eventually([&] { return engine_->models().Readiness().ok(); }));
    service_.emplace(*engine_, Service::Options{.compat_instance = "uk"});
  }

  std::unique_ptr<daybook::app::Engine> engine_;
  std::optional<Service> service_;
  const app::Caller caller_ = app::Caller::Unlimited("test");
  std::string out_;
};

TEST_F(StoppedModelTest, IsNotReadFrom) {
  ListRequest list;
  list.filter.client_id = "EBPCLI000001";
  CompatRequest compat;
  compat.client_id = "EBPCLI000001";
  compat.instance = "uk";
  EXPECT_EQ(ReasonOf(service_->Get(caller_, "1").status()), "BENEFICIARY_NOT_FOUND");
  EXPECT_TRUE(service_->AppendList(caller_, list, out_).ok());

  StopReadModels(*engine_);
  for (const absl::Status& status :
       {service_->Get(caller_, "1").status(), service_->Validation(caller_, "1").status(),
        service_->AppendList(caller_, list, out_).status(), service_->CompatPageOf(caller_, compat).status(),
        Service(*engine_, {}).CompatInstance().status()}) {
    EXPECT_EQ(status.code(), absl::StatusCode::kUnavailable) << status;
    EXPECT_EQ(ReasonOf(status), "READ_MODEL_STOPPED") << status;
  }
}

TEST_F(StoppedModelTest, ADamagedEventTouchesItsBeneficiaryOnly) {
  const std::string id = "157402e8-078d-5764-bea8-198235e56fd6";
  const Position last = Append(*engine_, daybook::StreamId("beneficiary", id),
                               std::string(events::v1::AliasAdded::descriptor()->full_name()), "\xff\xff");
  for (const char* const name : {"detail.v2", "list.v2"}) {
    EXPECT_EQ(ReasonOf(engine_->models().WaitUntil(name, last, kLimit)), "CHANGES_PARKED") << name;
  }
  EXPECT_EQ(ReasonOf(service_->Get(caller_, "157402E8-078D-5764-BEA8-198235E56FD6").status()), "CHANGES_PARKED");
  EXPECT_EQ(ReasonOf(service_->Validation(caller_, id).status()), "CHANGES_PARKED");
  EXPECT_EQ(ReasonOf(service_->Get(caller_, "1").status()), "BENEFICIARY_NOT_FOUND");
  const app::Caller other = {"other", app::ClientSet::Of({"EBPCLI000002"}), {}};
  EXPECT_EQ(service_->Get(other, id).status(), service_->Get(other, "1").status());
  EXPECT_EQ(service_->Validation(other, id).status(), service_->Validation(other, "1").status());
  EXPECT_EQ(ReasonOf(service_->MissingFromLists(caller_).status()), "CHANGES_PARKED");
  app::Caller lenient = caller_;
  lenient.accepts_partial_results = true;
  EXPECT_EQ(service_->MissingFromLists(lenient).value(), 1U);
  // Clients and beneficiaries share its rows, so it cannot leave one out.
  EXPECT_EQ(ReasonOf(engine_->models().WaitUntil("compat.v2", last, kLimit)), "PROJECTION_STOPPED");
}

TEST_F(StoppedModelTest, IsNotWaitedFor) {
  StopReadModels(*engine_);
  absl::Notification answered;
  service_->WhenFresh("list.v2", {{daybook::PartitionId(), Position(9)}}, absl::InfiniteDuration(),
                      [&](const absl::Status& fresh) {
                        EXPECT_EQ(ReasonOf(fresh), "READ_MODEL_STOPPED") << fresh;
                        answered.Notify();
                      });
  EXPECT_TRUE(answered.WaitForNotificationWithTimeout(kLimit));
}

TEST_F(StoppedModelTest, AServiceWithoutAnEngineChecksItsModelsAndRefusesWrites) {
  Service queries({engine_->models(), nullptr, nullptr, &engine_->history()}, {});
  EXPECT_EQ(ReasonOf(queries.Get(caller_, "1").status()), "BENEFICIARY_NOT_FOUND");
  const auto note = [&](const absl::StatusOr<app::WriteResult>& result) { out_ += ReasonOf(result.status()) + " "; };
  queries.Write(caller_, commands::v1::RemoveBeneficiary(), {.id = "1"}, note);
  queries.pipeline().FindOperation(caller_, "1", {"token"}, kLimit, note);
  EXPECT_EQ(out_, "NOT_SERVED_HERE NOT_SERVED_HERE ");
  StopReadModels(*engine_);
  EXPECT_EQ(ReasonOf(queries.Get(caller_, "1").status()), "READ_MODEL_STOPPED");
}

}  // namespace
}  // namespace beneficiary
