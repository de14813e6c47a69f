#include "daybook/app/internal/data_directory.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>

#include "daybook/app/internal/new_store.h"
#include "daybook/app/tests/parcel.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::app {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

class DataDirectoryTest : public ::testing::Test {
 protected:
  std::string Path(const std::string& name) const { return directory_.path() + "/" + name; }
  daybook::testing::TemporaryDirectory directory_;
};

TEST_F(DataDirectoryTest, OneWithoutAStoreIsNewAndSaysSo) {
  std::filesystem::create_directories(Path("other/events/0"));
  for (const char* const name : {"mistyped", "deep/er", "other"}) {
    const auto directory = OpenDataDirectory(Path(name), {"events/0"}, NewDirectory::kCreate);
    ASSERT_TRUE(directory.ok()) << directory.status();
    EXPECT_TRUE(directory->is_new) << name;
    EXPECT_TRUE(std::filesystem::is_directory(Path(name) + "/events"));
    EXPECT_EQ(ToJson(*directory), R"({"path":")" + Path(name) + R"(","new":true})");
  }
}

TEST_F(DataDirectoryTest, OneThatMustExistIsRefusedAndNotCreated) {
  const absl::Status refused = OpenDataDirectory(Path("mistyped"), {"events/0"}, NewDirectory::kRefuse).status();
  EXPECT_TRUE(absl::IsNotFound(refused)) << refused;
  EXPECT_THAT(std::string(refused.message()), AllOf(HasSubstr(Path("mistyped")), HasSubstr("--must_exist")));
  EXPECT_FALSE(std::filesystem::exists(Path("mistyped")));
}

TEST_F(DataDirectoryTest, OneWithAStoreIsNotNew) {
  std::filesystem::create_directories(Path("data/events/0"));
  std::ofstream(Path("data/events/0/CURRENT")) << "MANIFEST-000001\n";
  const auto directory = OpenDataDirectory(Path("data/"), {"events/0"}, NewDirectory::kRefuse);
  ASSERT_TRUE(directory.ok()) << directory.status();
  EXPECT_FALSE(directory->is_new);
}

TEST_F(DataDirectoryTest, OneStoreOfSeveralIsData) {
  std::filesystem::create_directories(Path("data/gateway-uk"));
  std::ofstream(Path("data/gateway-uk/CURRENT")) << "MANIFEST-000001\n";
  const auto directory = OpenDataDirectory(Path("data"), {"gateway-nl", "gateway-uk"}, NewDirectory::kRefuse);
  ASSERT_TRUE(directory.ok()) << directory.status();
  EXPECT_FALSE(directory->is_new);
}

TEST_F(DataDirectoryTest, TheNumberOfPartitionsIsFixedOnceThereIsData) {
  EXPECT_EQ(PartitionsIn(Path("data")), 0u);
  EXPECT_EQ(*EventLogsIn(Path("data"), 1), std::vector<std::string>{"events/0"});
  const std::vector<std::string> logs = *EventLogsIn(Path("data"), 3);
  EXPECT_THAT(logs, ::testing::ElementsAre("events/0-of-3", "events/1-of-3", "events/2-of-3"));
  std::filesystem::create_directories(Path("data/events/1-of-3"));
  EXPECT_EQ(PartitionsIn(Path("data")), 0u) << "an empty directory is not a log";
  std::ofstream(Path("data/events/1-of-3/CURRENT")) << "MANIFEST-000001\n";
  EXPECT_EQ(PartitionsIn(Path("data")), 3u);
  EXPECT_EQ(*EventLogsIn(Path("data"), 3), logs);
  for (const std::size_t other : {1, 2, 4}) {
    const absl::Status refused = EventLogsIn(Path("data"), other).status();
    EXPECT_TRUE(absl::IsFailedPrecondition(refused)) << refused;
    EXPECT_THAT(std::string(refused.message()),
                AllOf(HasSubstr("created with 3 partitions"), HasSubstr("start with 3")));
  }
  std::filesystem::create_directories(Path("old/events/0"));
  std::ofstream(Path("old/events/0/CURRENT")) << "MANIFEST-000001\n";
  EXPECT_EQ(PartitionsIn(Path("old")), 1u);
  EXPECT_TRUE(absl::IsFailedPrecondition(EventLogsIn(Path("old"), 4).status()));
}

class NewStoreTest : public DataDirectoryTest {
 protected:
  Settings Local(const std::string& name) const {
    Settings settings = Settings::ForTests(Path(name));
    settings.may_start_empty = false;
    return settings;
  }
  static std::string Start(const Settings& settings) { return MakeParcelApp().Start(settings).status().ToString(); }
};

TEST_F(NewStoreTest, AnEmptyDirectoryIsRefusedUntilInitHasRun) {
  std::filesystem::create_directories(Path("volume/lost+found"));
  Settings settings = Local("volume");
  settings.partitions = 3;
  EXPECT_THAT(Start(settings), AllOf(HasSubstr("there is no data in " + Path("volume")), HasSubstr("--init")));
  EXPECT_FALSE(std::filesystem::exists(Path("volume/events")));
  ASSERT_EQ(internal::InitLog(settings), absl::OkStatus());
  EXPECT_EQ(PartitionsIn(Path("volume")), 3U);
  EXPECT_THAT(internal::InitLog(settings).ToString(), HasSubstr("already has a log"));
  settings.must_exist = true;
  EXPECT_EQ(Start(settings), "OK");
}

TEST_F(NewStoreTest, OnlyAMissingDirectoryOnLoopbackIsCreatedUnasked) {
  for (const auto address : {&EdgeSettings::http_address, &EdgeSettings::grpc_address, &EdgeSettings::admin_address}) {
    Settings settings = Local("new");
    for (const char* const remote : {"0.0.0.0:1", "[::]:1", ":1", "192.0.2.1:1", "example.com:1"}) {
      settings.edges.*address = remote;
      EXPECT_TRUE(internal::NeedsInit(settings)) << remote;
    }
    for (const char* const local : {"", "127.0.0.1:1", "[::1]:1", "localhost:1"}) {
      settings.edges.*address = local;
      EXPECT_FALSE(internal::NeedsInit(settings)) << local;
    }
  }
  for (const auto port : {internal::ProcessRole::kClusterListener, internal::ProcessRole::kWritesListener}) {
    Settings settings = Local("new");
    settings.roles.Declare(internal::ProcessRole::kCluster, "cluster", "journal");
    settings.roles.Declare(port, "address", "0.0.0.0:1");
    EXPECT_TRUE(internal::NeedsInit(settings));
  }
  std::filesystem::create_directory_symlink(Path("unmounted/data"), Path("link"));
  EXPECT_THAT(Start(Local("link")), HasSubstr("--init"));
  EXPECT_EQ(Start(Local("new")), "OK");
}

TEST_F(NewStoreTest, NeitherAStartNorInitAcceptsAnUnfinishedCopy) {
  for (const std::string mark : {"relocating", "importing", "restoring"}) {
    std::filesystem::create_directories(Path(mark) + "/" + mark);
    EXPECT_THAT(Start(Settings::ForTests(Path(mark))), HasSubstr("holds an unfinished"));
    EXPECT_THAT(internal::InitLog(Local(mark)).ToString(), HasSubstr("holds an unfinished"));
    EXPECT_EQ(PartitionsIn(Path(mark)), 0U);
  }
}

TEST_F(DataDirectoryTest, OneThatCannotBeCreatedIsNamed) {
  std::ofstream(Path("file")) << "no directory";
  const absl::Status status = OpenDataDirectory(Path("file"), {"events/0"}, NewDirectory::kCreate).status();
  EXPECT_TRUE(absl::IsUnavailable(status)) << status;
  EXPECT_THAT(std::string(status.message()), HasSubstr(Path("file")));
}

// The host program has the usual umask.
class PrivateDirectoryTest : public DataDirectoryTest {
 protected:
  void TearDown() override { EXPECT_EQ(umask(before_), 022U); }
  static int ModeOf(const std::string& path) { return static_cast<int>(std::filesystem::status(path).permissions()); }

  const mode_t before_ = umask(022);
};

TEST_F(PrivateDirectoryTest, ANewOneIsPrivateHoweverItIsOpened) {
  ASSERT_TRUE(MakeParcelApp().Open({.data_dir = Path("new/opened/")}).ok());
  ASSERT_TRUE(MakeParcelApp().Start(Settings::ForTests(Path("started"))).ok());
  for (const char* const name : {"new", "new/opened", "started"}) EXPECT_EQ(ModeOf(Path(name)), 0700) << name;
}

TEST_F(PrivateDirectoryTest, AnExistingOneKeepsItsModeAndGetsOnlyPrivateEntries) {
  std::filesystem::create_directory(Path("data"));
  const auto running = MakeParcelApp().Start(Settings::ForTests(Path("data"))).value();
  ASSERT_TRUE(http::testing::Client(running->admin_port()).Send("POST", "/checkpoints", {}, "").ok());
  EXPECT_EQ(ModeOf(Path("data")), 0755);
  EXPECT_EQ(ModeOf(Path("data/checkpoints")), 0700);
  for (const auto& entry : std::filesystem::directory_iterator(Path("data"))) {
    EXPECT_EQ(ModeOf(entry.path()) & 077, 0) << entry.path();
  }
}

}  // namespace
}  // namespace daybook::app
