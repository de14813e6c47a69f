#include "daybook/admin/internal/first_load.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "absl/strings/match.h"
#include "daybook/app/host.h"
#include "daybook/base/clock.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::app {
namespace {

using testing::Eventually;

// The process that writes what is read here.
class Writer {
 public:
  Writer() {
    host_.health().Set("gateway", absl::UnavailableError("reads a snapshot"));
    host_.pages().Add(http::Method::kGet, "/status", http::Answering([](const http::Request&) {
                        return http::Response(http::StatusCode::kOk, http::kPlainText, "at 12");
                      }));
    const absl::Status served = host_.ServeAdmin("127.0.0.1:0");
    EXPECT_TRUE(served.ok()) << served;
    host_.NoteStarted();
  }
  std::string address() const { return host_.admin_address(); }
  void Finish() { host_.health().Set("gateway", absl::OkStatus()); }

 private:
  Host host_{{"writer", "1", ""}};
};

class FirstLoadTest : public ::testing::Test {
 protected:
  std::unique_ptr<FirstLoad> Start(bool is_new, const std::vector<std::string>& writers, FirstLoad::EndOf end_of = {}) {
    DataDirectory directory;
    directory.path = directory_.path();
    directory.is_new = is_new;
    auto started = FirstLoad::Start(directory, writers, std::move(end_of));
    EXPECT_TRUE(started.ok()) << started.status();
    return *std::move(started);
  }
  bool HasMark() const { return std::filesystem::exists(directory_.path() + "/first-load"); }

  testing::TemporaryDirectory directory_;
  Writer writer_;
};

TEST_F(FirstLoadTest, ItIsNotOverBeforeTheWriterHasFinishedAndItsLastWordIsRead) {
  const auto first = Start(/*is_new=*/true, {writer_.address()});
  EXPECT_TRUE(
      Eventually([&] { return absl::StrContains(first->Check(7, 7, MonotonicNow()).message(), "reads a snapshot"); }));
  writer_.Finish();
  EXPECT_TRUE(Eventually([&] { return absl::StrContains(first->Check(7, 9, MonotonicNow()).message(), "2 left"); }));
  EXPECT_TRUE(HasMark());
  EXPECT_TRUE(Eventually([&] { return first->Check(9, 9, MonotonicNow()).ok(); }));
  EXPECT_FALSE(HasMark());
  EXPECT_EQ(first->Check(0, 9, MonotonicNow()), absl::OkStatus()) << "once it is over, it stays over";
}

TEST_F(FirstLoadTest, WhereTheWriterEndsIsTakenFromItsStatus) {
  writer_.Finish();
  const auto first = Start(/*is_new=*/true, {writer_.address()}, [](const std::string& status) {
    return status == "at 12" ? std::optional<std::uint64_t>(12) : std::nullopt;
  });
  EXPECT_TRUE(Eventually([&] { return absl::StrContains(first->Check(7, 7, MonotonicNow()).message(), "5 left"); }));
  EXPECT_TRUE(Eventually([&] { return first->Check(12, 12, MonotonicNow()).ok(); }));
}

TEST_F(FirstLoadTest, WhoTookLongHasToReachWhatCameMeanwhile) {
  writer_.Finish();
  const auto first = Start(/*is_new=*/true, {writer_.address()});
  const absl::Duration now = MonotonicNow();
  ASSERT_TRUE(Eventually([&] { return absl::StrContains(first->Check(7, 9, now).message(), "2 left"); }));
  EXPECT_TRUE(absl::IsUnavailable(first->Check(7, 9, now + absl::Seconds(2))));
  EXPECT_TRUE(absl::IsUnavailable(first->Check(9, 50, now + absl::Seconds(60))));
  EXPECT_EQ(first->Check(50, 51, now + absl::Seconds(62)), absl::OkStatus());
}

TEST_F(FirstLoadTest, ARestartInTheMiddleGoesOnWaiting) {
  Start(/*is_new=*/true, {writer_.address()});
  const auto again = Start(/*is_new=*/false, {writer_.address()});
  EXPECT_TRUE(absl::IsUnavailable(again->Check(7, 7, MonotonicNow())));
}

TEST_F(FirstLoadTest, ADirectoryWithDataHasEverything) {
  const auto first = Start(/*is_new=*/false, {writer_.address()});
  EXPECT_EQ(first->Check(0, 7, MonotonicNow()), absl::OkStatus());
  EXPECT_FALSE(HasMark());
}

TEST_F(FirstLoadTest, WithoutAWriterToAskNothingIsWaitedFor) {
  EXPECT_EQ(Start(/*is_new=*/true, {})->Check(0, 7, MonotonicNow()), absl::OkStatus());
}

}  // namespace
}  // namespace daybook::app
