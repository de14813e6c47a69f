#include "daybook/base/internal/trace.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/internal/trace_context.h"
#include "daybook/base/reason.h"

namespace daybook {
namespace {

constexpr char kCaller[] = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
constexpr Timestamp kThen = Timestamp::FromMillis(1'700'000'000'000);

class TraceTest : public ::testing::Test {
 protected:
  void TearDown() override { StopTracing(); }
};

TEST_F(TraceTest, OnlyATraceparentOfVersion00IsOne) {
  EXPECT_TRUE(IsTraceparent(kCaller));
  for (const char* const text : {"", "00-1-2-01", "01-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01",
                                 "00-4BF92F3577B34DA6A3CE929D0E0E4736-00f067aa0ba902b7-01",
                                 "00-00000000000000000000000000000000-00f067aa0ba902b7-01",
                                 "00-4bf92f3577b34da6a3ce929d0e0e4736-0000000000000000-01",
                                 "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-0x",
                                 "-------------------------------------------------------"}) {
    EXPECT_FALSE(IsTraceparent(text)) << text;
    EXPECT_EQ(TraceIdOf(text).empty(), !std::string_view(text).starts_with("01-")) << text;
  }
  EXPECT_EQ(TraceIdOf(kCaller), "4bf92f3577b34da6a3ce929d0e0e4736");
}

TEST_F(TraceTest, ALaterVersionIsReadAsVersionZero) {
  const std::string ids = "-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-";
  EXPECT_EQ(internal::ReadTraceparent("01" + ids + "01"), kCaller);
  EXPECT_EQ(internal::ReadTraceparent("cc" + ids + "0b-more"), kCaller);
  EXPECT_EQ(internal::ReadTraceparent("cc" + ids + "02-"), "00" + ids + "00");
  for (const std::string& bad : {"ff" + ids + "01", "00" + ids + "01-more", "01" + ids + "01.more", "0G" + ids + "01",
                                 "01" + ids, std::string("01")}) {
    EXPECT_EQ(internal::ReadTraceparent(bad), "") << bad;
  }
}

TEST_F(TraceTest, TheStatesOfRecentTracesAreKeptWithinLimits) {
  const std::string large = "large=" + std::string(600, 'x');
  internal::NoteTraceState(kCaller, {"a=1, ,b=2", large, "broken,c=\r\n3,d=4"});
  EXPECT_EQ(internal::TraceStateOf(kCaller), "a=1,b=2,d=4");
  std::string other;
  for (int i = 1; i <= 2 * 8192; ++i) {
    other = absl::StrCat("00-0000000000000000", absl::Hex(i, absl::kZeroPad16), "-00f067aa0ba902b7-01");
    internal::NoteTraceState(other, {"a=2"});
  }
  EXPECT_EQ(internal::TraceStateOf(other), "a=2");
  EXPECT_EQ(internal::TraceStateOf(kCaller), "");
}

TEST_F(TraceTest, NothingIsRecordedUntilSomebodyCollects) {
  EXPECT_FALSE(IsTracing());
  EXPECT_FALSE(NextSpan(kCaller, SpanKind::kServer, "a", kThen));
  EXPECT_FALSE(FirstSpan("", SpanKind::kServer, "a", kThen));
}

TEST_F(TraceTest, AStepFollowsFromTheOneBefore) {
  StartTracing({});
  std::optional<Span> first = RequestSpan(kCaller, "first", kThen);
  ASSERT_TRUE(first);
  EXPECT_EQ(first->trace_id(), "4bf92f3577b34da6a3ce929d0e0e4736");
  EXPECT_EQ(first->parent, "00f067aa0ba902b7");
  std::optional<Span> second = NextSpan(first->context, SpanKind::kInternal, "second", kThen);
  ASSERT_TRUE(second);
  EXPECT_EQ(second->trace_id(), first->trace_id());
  EXPECT_EQ(second->parent, first->id());
  EXPECT_NE(second->id(), first->id());
  EndSpan(*std::move(second));
  EndSpan(*std::move(first));
  const std::vector<Span> spans = TakeSpans();
  ASSERT_EQ(spans.size(), 2u);
  EXPECT_EQ(spans[0].name, "second");
  EXPECT_GT(spans[0].end, kThen);
  EXPECT_TRUE(TakeSpans().empty());
}

TEST_F(TraceTest, TheCallersFlagCountsAndNotTheShare) {
  StartTracing({.share = 0});
  EXPECT_TRUE(RequestSpan(kCaller, "a", kThen));
  EXPECT_FALSE(RequestSpan("", "a", kThen));
  StartTracing({.share = 1});
  EXPECT_FALSE(RequestSpan("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00", "a", kThen));
  EXPECT_TRUE(RequestSpan("", "a", kThen));
}

TEST_F(TraceTest, TheShareIsOfCausesAndEachIsAlwaysRecordedOrNever) {
  StartTracing({.share = 0.25});
  int recorded = 0;
  for (int i = 0; i < 4000; ++i) {
    const std::optional<Span> one = FirstSpan("transaction " + std::to_string(i), SpanKind::kInternal, "a", kThen);
    const std::optional<Span> again = FirstSpan("transaction " + std::to_string(i), SpanKind::kInternal, "a", kThen);
    ASSERT_EQ(one.has_value(), again.has_value());
    if (one) {
      EXPECT_EQ(one->context, again->context);
    }
    recorded += one ? 1 : 0;
  }
  EXPECT_GT(recorded, 800);
  EXPECT_LT(recorded, 1200);
}

TEST_F(TraceTest, WhatNobodyTakesIsDroppedAndCounted) {
  StartTracing({.waiting_max = 3});
  const std::uint64_t before = DroppedSpans();
  for (int i = 0; i < 5; ++i) EndSpan(*RequestSpan(kCaller, "a", kThen));
  EXPECT_EQ(DroppedSpans() - before, 2u);
  EXPECT_EQ(TakeSpans().size(), 3u);
}

TEST_F(TraceTest, AnErrorIsNamedWithoutItsMessage) {
  EXPECT_EQ(ErrorOf(absl::OkStatus()), "");
  EXPECT_EQ(ErrorOf(absl::InternalError("Ada Lovelace")), "INTERNAL");
  EXPECT_EQ(ErrorOf(WithReason(absl::AbortedError("Ada Lovelace"), "REVISION_MISMATCH")), "ABORTED REVISION_MISMATCH");
}

TEST_F(TraceTest, NoStepEndsBeforeItBegan) {
  StartTracing({});
  Span span = *RequestSpan(kCaller, "a", kThen);
  span.end = Timestamp::FromMillis(1);  // by the clock of another machine
  EndSpan(span);
  EXPECT_EQ(TakeSpans().front().end, kThen);
}

}  // namespace
}  // namespace daybook
