#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <sstream>

#include "daybook/bus/internal/consumer.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/capture/internal/gateway_status.h"
#include "daybook/capture/internal/running_missing_rows.h"
#include "daybook/capture/tests/parcel_database.h"

namespace daybook::capture {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

LiveGatewayStatus Status(cdc::SnapshotCheck::Stage stage) {
  LiveGatewayStatus status;
  status.database = &Depot();
  LiveGatewayStatus::Instance& one = status.instances.emplace_back();
  one.source = {"uk", "depot-uk"};
  one.snapshot.stage = stage;
  one.snapshot.lsn = 77;
  one.snapshot.missing = 3;
  one.snapshot.rows_in_doubt = {"public.label fragile"};
  one.snapshot.rows = {"public.client 8", "public.address 12", "public.parcel 5"};
  return status;
}

TEST(MissingRowsTest, TheyAreReadFromTheStatusThatAGatewayGives) {
  const auto all = ReadMissingRows(Depot(), StatusJson(Status(cdc::SnapshotCheck::Stage::kChecked)));
  ASSERT_EQ(all.status(), absl::OkStatus());
  ASSERT_EQ(all->size(), 1u);
  EXPECT_EQ(all->front().instance, "uk");
  EXPECT_EQ(all->front().lsn, 77u);
  EXPECT_EQ(all->front().total, 3u);
  EXPECT_EQ(all->front().rows.size(), 3u);
  EXPECT_EQ(RowsToForget(all->front(), MissingRowsAction::kList).size(), 0u);
  EXPECT_EQ(RowsToForget(all->front(), MissingRowsAction::kForget).size(), 3u);
  EXPECT_THAT(RowsToForget(all->front(), MissingRowsAction::kForgetAll), Contains("public.label fragile"));
  EXPECT_EQ(ReadMissingRows(Depot(), StatusJson(Status(cdc::SnapshotCheck::Stage::kReading))).status().code(),
            absl::StatusCode::kUnavailable);
  EXPECT_EQ(ReadMissingRows(Depot(), "<html>").status().code(), absl::StatusCode::kInvalidArgument);
}

TEST(MissingRowsTest, KeysHaveTheConnectorsForm) {
  using enum cdc::ColumnType;
  const cdc::Table table = {
      "public.t", {{"a", kDate}, {"b", kTimestampMillis}, {"c", kTimestampTz}, {"d", kBool}}, {"a", "b", "c", "d"}};
  const auto deletions = DeletionsOf(*cdc::Catalog::Make({table}, {}), {"public.t 3,4000,5,true"}, 1);
  ASSERT_EQ(deletions.status(), absl::OkStatus());
  EXPECT_EQ(deletions->front().key, R"({"a":3,"b":4,"c":"1970-01-01T00:00:00.000005Z","d":true})");
}

TEST(MissingRowsTest, ADeletionEscapesItsTablesName) {
  const cdc::Table table = {R"(a\b.c"d)", {{"id"}}, {"id"}};
  const auto deletions = DeletionsOf(*cdc::Catalog::Make({table}, {}), {table.name + " 1"}, 7);
  ASSERT_EQ(deletions.status(), absl::OkStatus());
  EXPECT_EQ(deletions->front().value, R"({"op":"d","before":null,"after":null,)"
                                      R"("source":{"schema":"a\\b","table":"c\"d","snapshot":"false","lsn":7}})");
}

TEST(MissingRowsTest, TheirDeletionsGoToTheReplayTopicChildrenFirst) {
  const std::unique_ptr<bus::Bus> memory = bus::NewMemoryBus();
  const auto missing = *ReadMissingRows(Depot(), StatusJson(Status(cdc::SnapshotCheck::Stage::kChecked)));
  ASSERT_EQ(ForgetRows(*memory, Depot(), {"uk", "depot-uk"}, missing[0].rows, missing[0].lsn, absl::Seconds(5)),
            absl::OkStatus());
  std::vector<std::string> keys;
  std::string last;
  ASSERT_EQ(bus::ForEachRecord(*memory, "depot-uk.replay", absl::Seconds(5),
                               [&](const bus::Record& record) {
                                 keys.emplace_back(*record.key);
                                 last = std::string(*record.value);
                                 return absl::OkStatus();
                               }),
            absl::OkStatus());
  EXPECT_THAT(keys, ElementsAre("{\"id\":5}", "{\"id\":12}", "{\"id\":8}"));
  EXPECT_THAT(last, HasSubstr("\"table\":\"client\""));
  EXPECT_THAT(last, HasSubstr("\"lsn\":77"));
  EXPECT_EQ(ForgetRows(*memory, Depot(), {"uk", "depot-uk"}, {"public.other 1"}, 77, absl::Seconds(5)).code(),
            absl::StatusCode::kInvalidArgument);
}

TEST(MissingRowsTest, TheListSaysWhatCanBeDone) {
  std::ostringstream out;
  PrintMissingRows((*ReadMissingRows(Depot(), StatusJson(Status(cdc::SnapshotCheck::Stage::kChecked))))[0], out);
  EXPECT_THAT(out.str(), HasSubstr("uk public.address 12\n"));
  EXPECT_THAT(out.str(), HasSubstr("missing from the newest snapshot: 3"));
  EXPECT_THAT(out.str(), HasSubstr("forget_all"));
  EXPECT_EQ(*ParseMissingRowsAction("forget_all"), MissingRowsAction::kForgetAll);
  EXPECT_FALSE(ParseMissingRowsAction("delete").ok());
}

TEST(MissingRowsTest, AMistypedPrefixIsNoticed) {
  LiveGatewayStatus status = Status(cdc::SnapshotCheck::Stage::kNone);
  EXPECT_THAT(std::string(CheckTopics(status).message()), HasSubstr("no topic of the depot uk"));
  status.partitions.push_back({.partition = {"depot-uk.public.address", bus::BusPartition(0)}});
  EXPECT_EQ(CheckTopics(status), absl::OkStatus());
  EXPECT_EQ(MissingTopics(status, {"uk", "depot-uk"}).size(), 3u);
}

}  // namespace
}  // namespace daybook::capture
