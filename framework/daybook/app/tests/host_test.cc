#include "daybook/app/host.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>

#include "daybook/app/internal/core_count.h"
#include "daybook/app/internal/host_access.h"
#include "daybook/app/internal/status_registry.h"
#include "daybook/base/internal/cause.h"
#include "daybook/host/internal/restart_watch.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::app {
namespace {

TEST(HostTest, StatusMergesSectionsAndShowsTheFirstError) {
  Host host({"test", "1", ""});
  host.AddStatus("error", [] { return "null"; });
  host.AddStatus("stages.commands", [] { return R"({"lag":1})"; });
  host.AddStatus("", [] { return R"({"error":"first","stages":{"events":[12.5,2.0]}})"; });
  host.AddStatus("error", [] { return R"("second")"; });
  EXPECT_EQ(internal::HostAccess(host).status().Json(),
            R"({"error":"first","stages":{"commands":{"lag":1},"events":[12.5,2.0]}})"
            "\n");
}

TEST(HostTest, StatusStaysValidJson) {
  Host host({"test", "1", ""});
  internal::HostAccess(host).status().Add("rate", [] { return std::numeric_limits<double>::infinity(); });
  internal::HostAccess(host).status().Add("path", [] { return "\xff"; });
  host.AddStatus("broken", [] { return "{"; });
  EXPECT_THAT(internal::HostAccess(host).status().Json(),
              ::testing::StartsWith("{\"rate\":null,\"path\":\"\uFFFD\",\"broken\":{\"error\":"));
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

TEST(HostTest, ProbesShowTheStepUntilTheAdminPagesTakeOverTheirPort) {
  Host host({"test", "1", ""});
  ASSERT_TRUE(host.ServeProbes("127.0.0.1:0").ok());
  const std::string address = host.admin_address();
  http::testing::Client client(static_cast<std::uint16_t>(std::stoi(address.substr(address.rfind(':') + 1))));
  host.NoteStartStep("loading 3 of 9");
  EXPECT_THAT(client.Get("/readyz?exclude=starting").value().body, ::testing::HasSubstr("loading 3 of 9"));
  EXPECT_EQ(client.Get("/log_level").value().status, 503);
  ASSERT_TRUE(host.ServeAdmin("127.0.0.1:0").ok());
  EXPECT_EQ(client.Get("/log_level").value().status, 200);
}

TEST(HostTest, OnlyItsOwnFullDiskAsksForARestart) {
  const daybook::testing::TemporaryDirectory directory;
  const auto restarts = [&](const char* check, const absl::Status& error) {
    observe::Health health;
    health.Set(check, error);
    return !internal::CheckRestartAfterFullDisk(health, directory.path(), {}).ok();
  };
  const auto failed = [](int number) { return daybook::internal::WithErrno(absl::UnavailableError("failed"), number); };
  EXPECT_TRUE(restarts("partition", failed(ENOSPC)));
  EXPECT_TRUE(restarts("read_models", failed(EDQUOT)));
  EXPECT_FALSE(restarts("partition", failed(EIO)));
  EXPECT_FALSE(restarts("follows", failed(ENOSPC)));
  EXPECT_FALSE(restarts("cluster", absl::UnavailableError("another instance: No space left on device")));
}

TEST(HostTest, AutomaticHttpThreadsAreHalfOfTheUsableCores) {
  EXPECT_EQ(internal::HttpThreadsFor(1, ""), 1);
  EXPECT_EQ(internal::HttpThreadsFor(8, "max 100000"), 4);
  EXPECT_EQ(internal::HttpThreadsFor(96, ""), 8);
  EXPECT_EQ(internal::HttpThreadsFor(96, "400000 100000"), 2);
  EXPECT_EQ(internal::HttpThreadsFor(96, "50000 100000"), 1);
}

}  // namespace
}  // namespace daybook::app
