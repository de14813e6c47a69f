#include "daybook/app/internal/checkpoints.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/file.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "daybook/app/internal/json/status_json.h"
#include "daybook/app/tests/parcel.h"
#include "daybook/http/server.h"
#include "daybook/http/testing/client.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::app {
namespace {

namespace fs = std::filesystem;

class CheckpointsTest : public ::testing::Test {
 protected:
  void Start() {
    running_.reset();
    auto started = MakeParcelApp().Start(Settings::ForTests(directory_.path()));
    ASSERT_TRUE(started.ok()) << started.status();
    running_ = *std::move(started);
  }
  void SendParcel(const std::string& key) {
    http::testing::Client callers(running_->http_port());
    const auto sent = callers.Send("POST", "/clients/ACME/parcels", {{"Idempotency-Key", key}}, R"({"to":"Riga"})");
    ASSERT_EQ(sent->status, 202) << sent->body;
  }
  // The folder of a new one.
  fs::path Make() const {
    http::testing::Client operators(running_->admin_port());
    const auto made = operators.Send("POST", "/checkpoints", {}, "");
    EXPECT_EQ(made->status, 200) << made->body;
    return std::string(boost::json::parse(made->body).at("path").as_string());
  }
  int Delete(const std::string& name) const {
    http::testing::Client operators(running_->admin_port());
    return operators.Send("DELETE", "/checkpoints/" + name, {}, "")->status;
  }

  const testing::TemporaryDirectory directory_;
  std::unique_ptr<RunningApp> running_;
};

TEST_F(CheckpointsTest, EachHasWhatWasAcknowledgedBefore) {
  Start();
  SendParcel("a");
  const fs::path first = Make();
  SendParcel("b");
  std::vector<fs::path> later(4);
  {
    std::vector<std::jthread> callers;  // they wait for each other
    for (fs::path& one : later) callers.emplace_back([&] { one = Make(); });
  }
  const auto events_in = [](const fs::path& folder) {
    const auto log = store::OpenRocksEventStore({.path = (folder / "events/0").string()});
    EXPECT_TRUE(log.ok()) << log.status();
    return log.ok() ? (*log)->DurableWatermark() : Position();
  };
  EXPECT_EQ(events_in(first), Position(1));
  for (const fs::path& one : later) EXPECT_EQ(events_in(one), Position(2));
}

TEST_F(CheckpointsTest, AreRemovedOnceNobodyReadsThem) {
  Start();
  const fs::path read = Make();
  const fs::path left = Make();
  EXPECT_TRUE(fs::exists(read)) << "its reader has a minute to begin";
  const int reader = open(read.c_str(), O_RDONLY | O_DIRECTORY);
  ASSERT_EQ(flock(reader, LOCK_SH), 0);
  Start();
  EXPECT_TRUE(fs::exists(read));
  EXPECT_FALSE(fs::exists(left));
  close(reader);
  EXPECT_EQ(Delete("..%2Fevents"), 404);
  EXPECT_EQ(Delete(".."), 404);
  EXPECT_EQ(Delete(read.filename().string()), 200);
  EXPECT_FALSE(fs::exists(read));
  EXPECT_EQ(Delete(read.filename().string()), 404);
  EXPECT_TRUE(fs::exists(fs::path(directory_.path()) / "events/0/CURRENT"));
}

TEST_F(CheckpointsTest, WhatAnInterruptedReaderLeavesIsRemovedWhileTheServiceRuns) {
  const std::unique_ptr<store::KeyValue> rows = *store::OpenRocksKeyValue({.path = directory_.path() + "/rows"});
  Checkpoints checkpoints(directory_.path(), {{.folder = "rows", .rows = rows.get()}}, Clock::System(),
                          absl::Milliseconds(10));
  http::Router pages;
  checkpoints.AddPages(pages);
  http::ServerOptions options;
  options.address = "127.0.0.1:0";
  const auto server = http::Server::Start(std::move(pages), options);
  ASSERT_TRUE(server.ok()) << server.status();
  http::testing::Client operators((*server)->port());
  const auto made = operators.Send("POST", "/checkpoints", {}, "");
  ASSERT_EQ(made->status, 200) << made->body;
  while (!fs::is_empty(directory_.path() + "/checkpoints")) std::this_thread::yield();  // ctest ends what never comes
}

TEST_F(CheckpointsTest, OperatorsAreToldWhatIsDamaged) {
  Start();
  // A folder that cannot be created stands for all that can go wrong.
  std::ofstream(directory_.path() + "/" + store::kCheckpointsFolder) << "no folder";
  http::testing::Client operators(running_->admin_port());
  EXPECT_THAT(operators.Send("POST", "/checkpoints", {}, "")->body, ::testing::HasSubstr("Not a directory"));
  EXPECT_EQ(ForOperators(absl::DataLossError("000012.sst is damaged")),
            absl::FailedPreconditionError("000012.sst is damaged"));
  EXPECT_EQ(ForOperators(absl::NotFoundError("no such page")), absl::NotFoundError("no such page"));
}

}  // namespace
}  // namespace daybook::app
