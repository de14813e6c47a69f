#include "daybook/app/internal/metrics/lag_board.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <string>

#include "daybook/app/internal/read_model_status.h"
#include "daybook/app/internal/status_registry.h"
#include "daybook/app/tests/parcel.h"

namespace daybook::app {
namespace {

using projection::Shown;
using ::testing::AllOf;
using ::testing::HasSubstr;

Timestamp At(std::int64_t ms) { return Timestamp::FromMillis(1'700'000'000'000 + ms); }

// A command that the source committed at 0 and that took as long as it says through the stages, in milliseconds.
struct Way {
  std::int64_t decided = 5;
  std::int64_t published = 7;
  std::int64_t received = 8;
  std::int64_t shown = 10;
};
void Show(const projection::ShownHandler& handler, const Way& way, std::string_view model = "parcels.v1") {
  EventMetadata metadata;
  metadata.source_time = At(0);
  metadata.recorded_at = At(way.decided);
  handler(Shown{model, Position(1), metadata, {At(way.published), At(way.received)}, At(way.shown)});
}

absl::Duration P50(const LagBoard::Model& model, Stage stage) {
  return model.stages[static_cast<std::size_t>(stage)].p50;
}

TEST(LagBoardTest, TakesTheWayApart) {
  observe::Metrics metrics;
  LagBoard board(metrics, "bos");
  Show(board.handler(), {});
  const LagBoard::Model model = board.Of("parcels.v1");
  EXPECT_EQ(model.commands, 1u);
  EXPECT_EQ(P50(model, Stage::kSourceToCommand), absl::Milliseconds(5));
  EXPECT_EQ(P50(model, Stage::kCommandToTopic), absl::Milliseconds(2));
  EXPECT_EQ(P50(model, Stage::kTopicToQuery), absl::Milliseconds(1));
  EXPECT_EQ(P50(model, Stage::kQueryToModel), absl::Milliseconds(2));
  EXPECT_EQ(P50(model, Stage::kCommandToModel), absl::Milliseconds(5));
  EXPECT_EQ(P50(model, Stage::kSourceToModel), absl::Milliseconds(10));
  EXPECT_EQ(board.Of("detail.v2").commands, 0u);
  EXPECT_THAT(metrics.Text(),
              AllOf(HasSubstr("bos_to_query_seconds_count{model=\"parcels.v1\"} 1"),
                    HasSubstr("bos_to_query_seconds_sum{model=\"parcels.v1\"} 0.01"),
                    HasSubstr("query_stage_seconds_count{model=\"parcels.v1\",stage=\"topic_to_query\"} 1")));
}

TEST(LagBoardTest, WhatIsNotKnownIsNotCounted) {
  observe::Metrics metrics;
  LagBoard board(metrics, "bos");
  EventMetadata metadata;  // written through the API: the source has not seen it
  metadata.recorded_at = At(0);
  board.handler()(Shown{"parcels.v1", Position(1), metadata, {}, At(3)});
  const LagBoard::Model model = board.Of("parcels.v1");
  EXPECT_EQ(model.stages[static_cast<std::size_t>(Stage::kSourceToModel)].samples, 0u);
  EXPECT_EQ(model.stages[static_cast<std::size_t>(Stage::kTopicToQuery)].samples, 0u);
  EXPECT_EQ(P50(model, Stage::kCommandToModel), absl::Milliseconds(3));
  EXPECT_THAT(metrics.Text(), HasSubstr("bos_to_query_seconds_count{model=\"parcels.v1\"} 0"));
}

TEST(LagBoardTest, AClockThatIsBehindCountsAsNothing) {
  observe::Metrics metrics;
  LagBoard board(metrics, "bos");
  Show(board.handler(), {.decided = -1, .published = 7, .received = 6, .shown = 10});
  EXPECT_EQ(P50(board.Of("parcels.v1"), Stage::kSourceToCommand), absl::ZeroDuration());
  EXPECT_EQ(P50(board.Of("parcels.v1"), Stage::kTopicToQuery), absl::ZeroDuration());
}

TEST(LagBoardTest, ShowsTheLatestCommandsOnly) {
  observe::Metrics metrics;
  LagBoard board(metrics, "bos");
  const auto handler = board.handler();
  for (int i = 0; i < 10; ++i) Show(handler, {.shown = 10'000});
  for (std::size_t i = 0; i < LagBoard::kSamples; ++i)
    Show(handler, {.shown = 10 + static_cast<std::int64_t>(i % 100)});
  const LagBoard::Lag lag = board.Of("parcels.v1").stages[static_cast<std::size_t>(Stage::kSourceToModel)];
  EXPECT_EQ(lag.samples, LagBoard::kSamples);
  EXPECT_EQ(lag.max, absl::Milliseconds(109));
  EXPECT_GE(lag.p50, absl::Milliseconds(55));
  EXPECT_LE(lag.p50, absl::Milliseconds(62));
  EXPECT_GE(lag.p99, absl::Milliseconds(107));
  EXPECT_EQ(lag.last, absl::Milliseconds(10 + (LagBoard::kSamples - 1) % 100));
}

TEST(LagBoardTest, TheLongestOfTheLastSecondsIsForgottenSoon) {
  observe::Metrics metrics;
  LagBoard board(metrics, "bos");
  const auto worst = [&] {
    return board.Of("parcels.v1").stages[static_cast<std::size_t>(Stage::kQueryToModel)].recent_max;
  };
  const auto show = [&](std::int64_t at, std::int64_t took) {
    Show(board.handler(), {.received = at - took, .shown = at});
  };
  show(8'000, 7'000);
  show(9'000, 20);
  EXPECT_EQ(worst(), absl::Seconds(7));
  show(20'000, 30);
  show(41'000, 10);
  EXPECT_EQ(worst(), absl::Milliseconds(10));
}

TEST(QueryStatusTest, ThePageShowsEveryReadModelAndItsStages) {
  auto engine = MakeParcelApp().Open({});
  ASSERT_TRUE(engine.ok()) << engine.status();
  observe::Metrics metrics;
  LagBoard board(metrics, "bos");
  Show(board.handler(), {});
  internal::StatusRegistry status;
  internal::AddModelStatus((*engine)->models(), board, Clock::System(), status);
  const auto page = status.Page();
  EXPECT_EQ(page.path, "/status");
  const auto json = page.answer("");
  EXPECT_EQ(json.status, 200);
  const boost::json::value parsed = boost::json::parse(json.body);
  ASSERT_EQ(parsed.at("models").as_array().size(), 2u) << json.body;
  for (const auto& model : parsed.at("models").as_array()) {
    EXPECT_TRUE(model.at("error").is_null());
    EXPECT_EQ(model.at("lag_events").as_int64(), 0);
    EXPECT_EQ(model.at("stages").as_array().size(), model.at("name") == "parcels.v1" ? 6u : 0u);
  }
  EXPECT_THAT(json.body, HasSubstr(R"({"stage":"bos_to_model","samples":1,"last_ms":10.0,"p50_ms":10.0,)"));
  const auto text = page.answer("text");
  EXPECT_THAT(text.body, AllOf(HasSubstr("parcels.v1  at position 0 of 0 (0 behind)"), HasSubstr("topic_to_query"),
                               HasSubstr("no changes since the start")));
  ExposeReadModels((*engine)->models(), metrics);
  EXPECT_THAT(metrics.Text(), HasSubstr("projection_waiting{projection=\"parcels.v1\"} 0"));
}

}  // namespace
}  // namespace daybook::app
