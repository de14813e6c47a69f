#include "daybook/observe/internal/trace_exporter.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <string>

#include "absl/flags/flag.h"
#include "absl/synchronization/notification.h"
#include "daybook/base/config.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/observe/internal/program_settings.h"
#include "daybook/observe/program.h"

DAYBOOK_DECLARE_FLAG(std::string, log_level);
DAYBOOK_DECLARE_FLAG(std::string, trace_endpoint);
DAYBOOK_DECLARE_FLAG(double, trace_share);

namespace daybook::observe {
namespace {

using ::testing::HasSubstr;

constexpr char kCaller[] = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
constexpr Timestamp kThen = Timestamp::FromMicros(1'700'000'000'000'123);

Span ASpan() {
  Span span = *RequestSpan(kCaller, "POST /payees", kThen);
  span.end = Timestamp::FromMicros(kThen.micros() + 5);
  span.attributes = {{"http.response.status_code", std::int64_t{503}}, {"stream", std::string("payee/\xff")}};
  span.error = "busy";
  return span;
}

class TraceExporterTest : public ::testing::Test {
 protected:
  void SetUp() override { StartTracing({.waiting_max = 10}); }
  void TearDown() override { StopTracing(); }
};

TEST_F(TraceExporterTest, AMessageIsWhatACollectorReads) {
  const Span span = ASpan();
  const boost::json::value message = boost::json::parse(ToOtlpJson({"payee", "1.2"}, std::vector{span}));
  const auto& from = message.at("resourceSpans").at(0);
  EXPECT_EQ(from.at("resource").at("attributes").at(0).at("value").at("stringValue").as_string(), "payee");
  const boost::json::value expected = {
      {"traceId", "4bf92f3577b34da6a3ce929d0e0e4736"},
      {"spanId", std::string(span.id())},
      {"parentSpanId", "00f067aa0ba902b7"},
      {"name", "POST /payees"},
      {"kind", 2},
      {"startTimeUnixNano", "1700000000000123000"},
      {"endTimeUnixNano", "1700000000000128000"},
      {"attributes", boost::json::array{{{"key", "http.response.status_code"}, {"value", {{"intValue", "503"}}}},
                                        {{"key", "stream"}, {"value", {{"stringValue", "payee/\xef\xbf\xbd"}}}}}},
      {"status", {{"code", 2}, {"message", "busy"}}}};
  EXPECT_EQ(from.at("scopeSpans").at(0).at("spans").at(0), expected);
}

TEST_F(TraceExporterTest, WhatACollectorDoesNotTakeIsDroppedAndCountedAndNobodyWaits) {
  absl::Notification asked;
  absl::Notification answers;
  TraceExporterOptions options;
  options.interval = absl::Milliseconds(1);
  options.send = [&](const std::string&) {
    if (!asked.HasBeenNotified()) asked.Notify();
    answers.WaitForNotification();
    return absl::UnavailableError("down");
  };
  TraceExporter exporter(options);
  const std::uint64_t before = exporter.dropped();
  EndSpan(ASpan());
  asked.WaitForNotification();
  for (int i = 0; i < 15; ++i) EndSpan(ASpan());  // returns while the collector hangs
  EXPECT_EQ(exporter.dropped() - before, 5u);
  answers.Notify();
  exporter.Stop();
  EXPECT_EQ(exporter.dropped() - before, 16u);
  EXPECT_EQ(exporter.sent(), 0u);
}

TEST_F(TraceExporterTest, AMessageIsSentAgainAfterThePauseThatTheCollectorAsksForUnlessTheProcessStops) {
  int messages = 0;
  absl::Notification is_paused;
  TraceExporterOptions options;
  options.interval = absl::Milliseconds(1);
  options.spans_max = 1;
  options.send = [&](const std::string&) -> absl::StatusOr<std::string> {
    if (++messages == 3) return "{}";
    if (messages == 4) is_paused.Notify();
    return WithRetryAfter(absl::UnavailableError("busy"), messages < 3 ? absl::Milliseconds(1) : absl::Hours(1));
  };
  for (int i = 0; i < 2; ++i) EndSpan(ASpan());
  TraceExporter exporter(options);
  const std::uint64_t before = exporter.dropped();
  is_paused.WaitForNotification();
  exporter.Stop();
  EXPECT_EQ(exporter.sent(), 1u);
  EXPECT_EQ(exporter.dropped() - before, 1u);
}

TEST_F(TraceExporterTest, TheLastSpansGoOutWhenItStops) {
  std::size_t messages = 0;
  TraceExporterOptions options;
  options.interval = absl::Hours(1);
  options.spans_max = 2;
  options.send = [&](const std::string&) {
    ++messages;
    return "{}";
  };
  TraceExporter exporter(options);
  for (int i = 0; i < 5; ++i) EndSpan(ASpan());
  exporter.Stop();
  EXPECT_EQ(exporter.sent(), 5u);
  EXPECT_EQ(messages, 3u);
}

TEST_F(TraceExporterTest, ASlowCollectorDoesNotKeepTheProcessFromStopping) {
  TraceExporterOptions options;
  options.interval = absl::Hours(1);
  options.stop_limit = absl::ZeroDuration();
  options.send = [](const std::string&) { return "{}"; };
  TraceExporter exporter(options);
  const std::uint64_t before = exporter.dropped();
  for (int i = 0; i < 5; ++i) EndSpan(ASpan());
  exporter.Stop();
  EXPECT_EQ(exporter.sent(), 0u);
  EXPECT_EQ(exporter.dropped() - before, 5u);
}

TEST_F(TraceExporterTest, WhatACollectorRefusesOfAMessageIsCounted) {
  TraceExporterOptions options;
  options.send = [](const std::string&) {
    return R"({"partialSuccess":{"rejectedSpans":"2","errorMessage":"too old"}})";
  };
  TraceExporter exporter(options);
  const std::uint64_t before = exporter.dropped();
  for (int i = 0; i < 5; ++i) EndSpan(ASpan());
  exporter.Stop();
  EXPECT_EQ(exporter.sent() + exporter.dropped() - before, 5u);
  EXPECT_GE(exporter.dropped() - before, 2u);
}

TEST(OtlpJsonTest, AnAnswerSaysWhatWasRefused) {
  const auto count = [](const char* answer) { return ReadRefusedSpans(answer).count; };
  for (const char* const nothing : {"", "{}", "[]", "no JSON", R"({"partialSuccess":{}})", R"({"partialSuccess":7})",
                                    R"({"partialSuccess":{"rejectedSpans":"x"}})"}) {
    EXPECT_EQ(count(nothing), 0u) << nothing;
  }
  EXPECT_EQ(count(R"({"partialSuccess":{"rejectedSpans":3}})"), 3u);
  EXPECT_EQ(ReadRefusedSpans(R"({"partialSuccess":{"rejectedSpans":"3","errorMessage":"late"}})").reason, "late");
}

TEST_F(TraceExporterTest, ADebugLineHasTheTracesId) {
  SetLogLevel(LogLevel::kDebug);
  ::testing::internal::CaptureStderr();
  {
    TraceExporter exporter({.process = {}, .send = [](const std::string&) { return "{}"; }});
    EndSpan(ASpan());
  }
  SetLogLevel(LogLevel::kInfo);
  const std::string lines = ::testing::internal::GetCapturedStderr();
  EXPECT_THAT(lines, HasSubstr(R"("message":"POST /payees","trace_id":"4bf92f3577b34da6a3ce929d0e0e4736")"));
}

TEST(ProgramSettingsTest, AnEndpointIsAnAddressWithAScheme) {
  const auto read = [](const std::string& endpoint) {
    absl::SetFlag(&FLAGS_trace_endpoint, endpoint);
    return ReadTraceSettings();
  };
  EXPECT_EQ(read("")->address, "");
  EXPECT_EQ(read("http://127.0.0.1:4318")->address, "127.0.0.1:4318");
  EXPECT_EQ(read("http://127.0.0.1:4318/")->path, "/v1/traces");
  EXPECT_EQ(read("https://traces.example:443/otlp/v1/traces")->path, "/otlp/v1/traces");
  EXPECT_EQ(read("HTTP://traces.example?key=1#x")->path, "/v1/traces?key=1");
  EXPECT_EQ(read("https://traces.example")->address, "traces.example:443");
  EXPECT_TRUE(read("https://traces.example:443")->is_secured);
  for (const char* const bad : {"127.0.0.1:4318", "http://?x=1", "http://user@host:4318", "ftp://host:21"}) {
    EXPECT_THAT(std::string(read(bad).status().message()), HasSubstr("--trace_endpoint must be like")) << bad;
  }
  EXPECT_TRUE(read("").ok());
}

TEST(ProgramSettingsTest, WhatMakesNoSenseIsNamed) {
  absl::SetFlag(&FLAGS_trace_share, 1.5);
  EXPECT_THAT(std::string(ApplyProgramSettings().message()), HasSubstr("--trace_share"));
  absl::SetFlag(&FLAGS_trace_share, 1);
  absl::SetFlag(&FLAGS_log_level, "loud");
  EXPECT_THAT(std::string(ApplyProgramSettings().message()), HasSubstr("--log_level"));
  absl::SetFlag(&FLAGS_log_level, "info");
  EXPECT_TRUE(ApplyProgramSettings().ok());
}

}  // namespace
}  // namespace daybook::observe
