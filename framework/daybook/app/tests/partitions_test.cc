// A service whose log is in several partitions.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/app/tests/parcel.h"
#include "daybook/core/reaction.h"
#include "daybook/host/internal/verify.h"
#include "daybook/http/testing/client.h"
#include "daybook/projection/states.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::app {
namespace {

using http::testing::Client;
using ::testing::AllOf;
using ::testing::HasSubstr;

constexpr std::size_t kPartitions = 4;

class PartitionsTest : public ::testing::Test {
 protected:
  absl::StatusOr<std::unique_ptr<Engine>> Open(std::size_t partitions = kPartitions) {
    return MakeParcelApp().Open({.data_dir = directory_.path(), .partitions = partitions});
  }
  // Sends parcels until each partition has some.
  void Fill() {
    const auto engine = Open();
    ASSERT_TRUE(engine.ok()) << engine.status();
    for (int i = 0; i < 40; ++i) {
      pb::Send send;
      send.set_to("Riga");
      send.set_client_id(absl::StrCat("client ", i % 3));
      const auto sent = (*engine)->executor<ParcelAggregate>().ExecuteAndWait(absl::StrCat(i), send, {});
      ASSERT_TRUE(sent.ok()) << sent.status();
      ASSERT_TRUE((*engine)->models().WaitUntil((*engine)->models().Names(), {sent->place()}, absl::Seconds(30)).ok());
    }
    for (const LogPlace& end : (*engine)->LogEnds()) EXPECT_GT(end.position, Position(0));
  }

  testing::TemporaryDirectory directory_;
};

TEST_F(PartitionsTest, ADirectoryKeepsItsNumberOfThem) {
  Fill();
  for (const std::size_t other : {1, 2, 5}) {
    const absl::Status refused = Open(other).status();
    EXPECT_THAT(std::string(refused.message()), HasSubstr("created with 4 partitions")) << refused;
  }
  const auto again = Open();
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ((*again)->executor<ParcelAggregate>().Load("7")->revision, Revision(1));
  EXPECT_FALSE((*again)->directory().is_new);
}

TEST_F(PartitionsTest, AClockThatWasSetBackLetsNoDeadlinePass) {
  testing::FakeClock clock(Timestamp::FromMillis(1'700'000'000'000));
  for (const char* const key : {"before", "after"}) {
    EngineOptions options;
    options.data_dir = directory_.path();
    options.partitions = kPartitions;
    options.clock = &clock;
    const auto engine = MakeParcelApp().Open(options);
    ASSERT_TRUE(engine.ok()) << engine.status();
    pb::Send send;
    send.set_to("Riga");
    runtime::CommandOptions command;
    command.deadline = ToAbslTime(clock.Now()) + absl::Seconds(30);
    const auto sent = (*engine)->executor<ParcelAggregate>().ExecuteAndWait(key, send, command);
    EXPECT_TRUE(sent.ok()) << sent.status();
    clock.StepWall(-absl::Hours(1));
  }
}

TEST_F(PartitionsTest, ALostLogIsNotReplacedByAnEmptyOne) {
  Fill();
  const std::string lost = directory_.path() + "/events/2-of-4";
  std::filesystem::rename(lost, directory_.path() + "/kept");
  for (int attempt = 0; attempt < 2; ++attempt) {
    const absl::Status refused = Open().status();
    EXPECT_TRUE(absl::IsDataLoss(refused)) << refused;
    EXPECT_THAT(std::string(refused.message()), HasSubstr("events/2-of-4"));
  }
  std::filesystem::rename(directory_.path() + "/kept", lost);
  EXPECT_TRUE(Open().ok());
}

TEST_F(PartitionsTest, AreVerifiedTogether) {
  Fill();
  const absl::StatusOr<VerifyReport> report = Verify(MakeParcelApp(), directory_.path());
  ASSERT_TRUE(report.ok()) << report.status();
  EXPECT_THAT(report->findings, ::testing::IsEmpty());
  EXPECT_EQ(report->events, 40u);
  EXPECT_EQ(report->streams, 40u);
}

struct CurrentParcels : projection::States<ParcelAggregate> {
  static constexpr std::string_view kName = "current_parcels.v1";
};

// Stores the states beside the rows, as earlier releases did.
struct CurrentParcelsWithStateRows : CurrentParcels {
  static void On(const projection::Folded<pb::ParcelState>& parcel, ViewWriter& out) {
    CurrentParcels::On(parcel, out);
  }
};

TEST_F(PartitionsTest, StateRowsOfEarlierReleasesAreSound) {
  Fill();
  App earlier({.name = "parcels"});
  earlier.Add<ParcelAggregate>().Project<CurrentParcelsWithStateRows, ParcelAggregate>();
  const std::uint64_t rows = Verify(earlier, directory_.path()).value().rows;  // builds the model
  App later({.name = "parcels"});
  later.Add<ParcelAggregate>().Project<CurrentParcels, ParcelAggregate>();
  const VerifyReport report = Verify(later, directory_.path()).value();
  EXPECT_THAT(report.findings, ::testing::IsEmpty());
  EXPECT_EQ(report.rows, rows);
}

TEST_F(PartitionsTest, AreShownToOperators) {
  Fill();
  Settings settings = Settings::ForTests(directory_.path());
  settings.partitions = kPartitions;
  const auto running = MakeParcelApp().Start(settings);
  ASSERT_TRUE(running.ok()) << running.status();
  Client operators((*running)->admin_port());
  const auto status = boost::json::parse(operators.Get("/status")->body);
  const auto& partitions = status.at("models").at(0).at("partitions").as_array();
  ASSERT_EQ(partitions.size(), kPartitions);
  EXPECT_EQ(partitions[3].at("partition").as_int64(), 3);
  EXPECT_GT(partitions[3].at("log_end").as_int64(), 0);
  EXPECT_THAT(operators.Get("/metrics")->body,
              AllOf(HasSubstr(R"(store_durable_position{partition="3"})"),
                    HasSubstr(R"(projection_partition_lag_events{partition="3",projection="parcels.v1"} 0)")));
}

TEST_F(PartitionsTest, DivideTheCacheAndTheSpillFile) {
  EngineOptions options = {.data_dir = directory_.path(), .partitions = kPartitions};
  options.partition.state_cache_bytes_max = kPartitions * 1000;
  options.partition.spill_bytes_max = kPartitions * 2000;
  const auto engine = MakeParcelApp().Open(options);
  ASSERT_TRUE(engine.ok()) << engine.status();
  for (const runtime::Partition* partition : (*engine)->partitions()) {
    EXPECT_EQ(partition->options().state_cache_bytes_max, 1000u);
    EXPECT_EQ(partition->options().spill_bytes_max, 2000u);
    EXPECT_EQ(partition->options().spill_directory, directory_.path());
  }
}

TEST_F(PartitionsTest, ABatchIsAnsweredWithOneTokenForAll) {
  Settings settings = Settings::ForTests(directory_.path());
  settings.partitions = kPartitions;
  const auto running = MakeParcelApp().Start(settings);
  ASSERT_TRUE(running.ok()) << running.status();
  Client client((*running)->http_port());
  std::string requests;
  for (int i = 0; i < 20; ++i) {
    absl::StrAppend(&requests, i == 0 ? "" : ",", R"({"method":"POST","path":"/clients/ACME/parcels",)",
                    R"("headers":{"Idempotency-Key":"k)", i, R"("},"body":{"to":"Riga"}})");
  }
  const auto all = client.Post("/operations:batch", "{\"requests\":[" + requests + "]}");
  ASSERT_EQ(all->status, 200) << all->body;
  const std::string token(all->Header("Consistency-Token"));
  const auto list = client.Get("/clients/ACME/parcels", {{"Consistency-Token", token}});
  EXPECT_EQ(boost::json::parse(list->body).at("items").as_array().size(), 20u) << list->body;
}

// Sends a parcel of the same client back for each one that is sent there, and marks both with their weight.
struct Returning {
  static constexpr std::string_view kCategory = "returning";
  using State = pb::ParcelState;
  using Input = std::variant<pb::Sent, pb::Weighed>;
  static Route RouteOf(const Recorded<pb::Sent>& r) {
    const std::string_view key = r.stream.key();
    return key.ends_with(" back") ? Route::Continue(key.substr(0, key.size() - 5)) : Route::Start(key);
  }
  static Route RouteOf(const Recorded<pb::Weighed>&) { return Route::Ignore(); }
  static void React(State&, const Recorded<pb::Sent>& r, Reaction& out) {
    pb::Weigh weigh;
    weigh.set_grams(7);
    if (r.stream.key() != out.process_key()) return out.Send(StreamId("parcel", out.process_key()), weigh);
    out.Send(StreamId("parcel", out.process_key() + " back"), r.event.parcel());
  }
  static void React(State&, const Recorded<pb::Weighed>&, Reaction&) {}
  static void React(State&, const DeadlineReached&, Reaction&) {}
  static void React(State&, const CommandRefused&, Reaction&) {}
};

TEST_F(PartitionsTest, AProcessWorksAcrossThem) {
  App app = MakeParcelApp();
  app.Process<Returning, process::From::kNow, ParcelAggregate>();
  const auto engine = app.Open({.data_dir = directory_.path(), .partitions = kPartitions});
  ASSERT_TRUE(engine.ok()) << engine.status();
  auto& parcels = (*engine)->executor<ParcelAggregate>();
  for (int i = 0; i < 20; ++i) {
    pb::Send send;
    send.set_to("Riga");
    ASSERT_TRUE(parcels.ExecuteAndWait(absl::StrCat(i), send, {}).ok());
  }
  EXPECT_TRUE(testing::Eventually([&] {
    int weighed = 0;
    for (int i = 0; i < 20; ++i) weighed += parcels.Load(absl::StrCat(i))->revision == Revision(2) ? 1 : 0;
    return weighed == 20;
  }));
}

}  // namespace
}  // namespace daybook::app
