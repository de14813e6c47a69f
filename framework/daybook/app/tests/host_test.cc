#include "daybook/app/host.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>

#include "daybook/app/internal/admin/status_registry.h"

namespace daybook::app {
namespace {

TEST(HostTest, StatusMergesSectionsAndShowsTheFirstError) {
  Host host({"test", "1", ""});
  host.AddStatus("error", [] { return "null"; });
  host.AddStatus("stages.commands", [] { return R"({"lag":1})"; });
  host.AddStatus("", [] { return R"({"error":"first","stages":{"events":[12.5,2.0]}})"; });
  host.AddStatus("error", [] { return R"("second")"; });
  EXPECT_EQ(host.status().Json(), R"({"error":"first","stages":{"commands":{"lag":1},"events":[12.5,2.0]}})"
                                  "\n");
}

TEST(HostTest, StatusStaysValidJson) {
  Host host({"test", "1", ""});
  host.status().Add("rate", [] { return std::numeric_limits<double>::infinity(); });
  host.status().Add("path", [] { return "\xff"; });
  host.AddStatus("broken", [] { return "{"; });
  EXPECT_THAT(host.status().Json(), ::testing::StartsWith("{\"rate\":null,\"path\":\"\uFFFD\",\"broken\":{\"error\":"));
}

TEST(HostTest, ASharedCheckDoesNotReplaceAnEarlierOne) {
  Host host({"test", "1", ""});
  host.health().Remove("starting");
  absl::Status journal = absl::UnavailableError("behind");
  host.AddSharedCheck("follows", [&journal] { return journal; });
  host.AddSharedCheck("follows", [] { return absl::OkStatus(); });
  EXPECT_FALSE(host.health().ready());
  journal = absl::OkStatus();
  EXPECT_TRUE(host.health().ready());
}

}  // namespace
}  // namespace daybook::app
