// How often a caller may ask, over REST.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "beneficiary/api/tests/api_fixture.h"
#include "daybook/app/internal/access/admission.h"
#include "daybook/testing/fake_clock.h"

namespace beneficiary {
namespace {

class LimitsTest : public ApiTest {
 protected:
  void SetUp() override {
    daybook::app::AdmissionOptions& options = settings_.edges.admission;
    options.requests_per_second_max = 0.5;
    options.requests_burst = 2;
    options.clock = &clock_;
    Start();
  }

  daybook::testing::FakeClock clock_;
};

TEST_F(LimitsTest, WhoAsksTooOftenIsToldWhenToAskAgain) {
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Get(kCollection).status, 200);
  const Reply refused = Get(kCollection);
  EXPECT_EQ(refused.status, 429);
  EXPECT_EQ(refused.Header("Retry-After"), "2");
  EXPECT_EQ(refused.Header("Content-Type"), "application/problem+json");
  EXPECT_EQ(At(refused.body, "/type"), "\"urn:daybook:problem:rate-limited\"");
  const auto metrics = daybook::http::testing::Client(running_->admin_port()).Get("/metrics");
  ASSERT_TRUE(metrics.ok()) << metrics.status();
  EXPECT_THAT(metrics->body, ::testing::HasSubstr("{edge=\"rest\",reason=\"RATE_LIMITED\"} 1\n"));
  clock_.Advance(absl::Seconds(2));
  EXPECT_EQ(Get(kCollection).status, 200);
}

TEST_F(LimitsTest, EveryRouteCounts) {
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Get("/openapi.json").status, 200);
  for (const auto& [method, path] : routes_) {
    EXPECT_EQ(Send(method, path, {{"Idempotency-Key", "k"}}).status, 429) << method << " " << path;
  }
}

TEST_F(LimitsTest, ACallersLimitIsItsOwn) {
  for (int i = 0; i < 3; ++i) Get(kCollection, {{"X-Caller-Identity", "greedy"}});
  EXPECT_EQ(Get(kCollection, {{"X-Caller-Identity", "greedy"}}).status, 429);
  EXPECT_EQ(Get(kCollection, {{"X-Caller-Identity", "modest"}}).status, 200);
}

TEST_F(LimitsTest, TheCompatibilityEndpointSaysItAsBosWould) {
  const std::string target = "/client/beneficiaries?client_id=EBPCLI000042";
  for (int i = 0; i < 2; ++i) Get(target);
  Reply refused = Get(target);
  EXPECT_EQ(refused.status, 429);
  EXPECT_EQ(refused.body, R"({"detail":"Request was throttled. Expected available in 2 seconds."})");
  EXPECT_EQ(refused.Header("Retry-After"), "2");
  clock_.Advance(absl::Seconds(1));
  refused = Get(target);
  EXPECT_EQ(refused.body, R"({"detail":"Request was throttled. Expected available in 1 second."})");
}

}  // namespace
}  // namespace beneficiary
