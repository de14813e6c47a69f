// A read model that has stopped misses changes: nobody may take what it holds for everything there is.
#include <gtest/gtest.h>

#include <string>

#include "beneficiary/api/tests/access_fixture.h"
#include "daybook/base/reason.h"
#include "daybook/codec/internal/envelope.h"

namespace beneficiary {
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

class StoppedModelTest : public ApiTest {
 protected:
  StoppedModelTest() { settings_.edges.admission = Restricting(); }

  Reply Read(const std::string& target, Headers headers = {}, const std::string& clients = "*") {
    headers.insert(headers.end(), {{"X-Caller-Identity", "test"}, {"X-Read-Clients", clients}});
    return Get(target, headers);
  }
};

TEST_F(StoppedModelTest, IsNotReadFrom) {
  EXPECT_EQ(ProblemOf(Read("/v1/beneficiaries/1")), "404 beneficiary-not-found");
  EXPECT_EQ(Read(kCollection).status, 200);

  StopReadModels(*engine_);
  for (const char* const target : {"/v1/beneficiaries/1", "/v1/beneficiaries/1/validation", kCollection,
                                   "/v1/screening-reviews", "/v1/conflicts"}) {
    EXPECT_EQ(ProblemOf(Read(target)), "503 read-model-stopped") << target;
  }
  for (const char* const target : {"/client/beneficiaries?client_id=EBPCLI000001", "/clients"}) {
    EXPECT_EQ(Read(target).status, 503) << target;
  }
}

TEST_F(StoppedModelTest, ADamagedEventTouchesItsBeneficiaryOnly) {
  const std::string id = "157402e8-078d-5764-bea8-198235e56fd6";
  const std::string path = "/v1/beneficiaries/" + id;
  const Position last = Append(*engine_, daybook::StreamId("beneficiary", id),
                               std::string(events::v1::AliasAdded::descriptor()->full_name()), "\xff\xff");
  EXPECT_EQ(ReasonOf(engine_->models().WaitUntil("directory.v1", last, kLimit)), "CHANGES_PARKED");
  EXPECT_EQ(ProblemOf(Read("/v1/beneficiaries/157402E8-078D-5764-BEA8-198235E56FD6")), "503 changes-parked");
  EXPECT_EQ(ProblemOf(Read(path + "/validation")), "503 changes-parked");
  EXPECT_EQ(ProblemOf(Read("/v1/beneficiaries/1")), "404 beneficiary-not-found");
  for (const std::string part : {"", "/validation"}) {
    const Reply damaged = Read(path + part, {}, kOtherClientId);
    const Reply unknown = Read("/v1/beneficiaries/1" + part, {}, kOtherClientId);
    EXPECT_EQ(ProblemOf(damaged), ProblemOf(unknown)) << part;
    EXPECT_EQ(At(damaged.body, "/detail"), At(unknown.body, "/detail")) << part;
  }
  EXPECT_EQ(ProblemOf(Read(kCollection)), "503 changes-parked");
  EXPECT_EQ(Read(kCollection, {{"Prefer", "handling=lenient"}}).Header("Missing-Changes"), "1");
  // Clients and beneficiaries share its rows, so it cannot leave one out.
  EXPECT_EQ(ReasonOf(engine_->models().WaitUntil("compat.v2", last, kLimit)), "PROJECTION_STOPPED");
}

TEST_F(StoppedModelTest, IsNotWaitedFor) {
  StopReadModels(*engine_);
  const std::string ahead = engine_->history().TokenOf("beneficiary", {daybook::PartitionId(), Position(9)}).Encode();
  EXPECT_EQ(ProblemOf(Read(kCollection, {{"Consistency-Token", ahead}})), "503 read-model-stopped");
}

}  // namespace
}  // namespace beneficiary
