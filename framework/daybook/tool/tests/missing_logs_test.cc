#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/strings.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/tool/backup_command.h"
#include "daybook/tool/events_command.h"
#include "daybook/tool/inspect_command.h"
#include "daybook/tool/models_command.h"
#include "daybook/tool/verify_command.h"

namespace daybook::tool {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

// A stopped service, in whose data directory the tests leave out whole folders.
class MissingLogsTest : public ::testing::Test {
 protected:
  static store::Batch OneEvent() {
    store::Batch batch;
    batch.appends.push_back({StreamId("payee", "a"), store::ExpectedRevision::Any(), {{"t.T", "", "x"}}});
    return batch;
  }
  // One of three partitions.
  void AddLog(std::uint32_t partition, const std::vector<store::Batch>& batches) {
    const auto log = store::OpenRocksEventStore(
        {.path = absl::StrCat(data_, "/events/", partition, "-of-3"), .partition = PartitionId(partition)});
    ASSERT_TRUE(log.ok()) << log.status();
    for (const store::Batch& batch : batches) ASSERT_TRUE((*log)->Append(batch).ok());
  }
  // With a checkpoint as in docs/internals/formats/read-models.md. Only a model that reads topics has a cursor.
  void AddModel(std::uint64_t position, std::string_view cursor) {
    std::string checkpoint(1, cursor.empty() ? '\1' : '\2');
    AppendBigEndian64(checkpoint, position);
    checkpoint.append(8 + 16 + 1, '\0');
    if (!cursor.empty()) AppendLengthPrefixed(checkpoint, cursor);
    std::filesystem::create_directories(data_);
    const auto models = store::OpenRocksKeyValue({.path = data_ + "/read-models"});
    ASSERT_TRUE(models.ok()) << models.status();
    store::WriteBatch batch;
    batch.Put(*(*models)->OpenTable("payees.v1"), std::string_view("\0c", 2), checkpoint);
    ASSERT_TRUE((*models)->Write(batch, store::Durability::kSynced).ok());
  }
  void ExpectIsLost(const std::string& log) {
    EXPECT_TRUE(absl::IsDataLoss(VerifyCommand().run({data_}, out_)));
    EXPECT_THAT(out_.str(), AllOf(HasSubstr(log + ": DAMAGED"), HasSubstr("Restore a backup")));
    EXPECT_THAT(Backup(), AllOf(HasSubstr(log), HasSubstr("No backup was made")));
    EXPECT_TRUE(absl::IsDataLoss(InspectCommand().run({data_}, out_)));
    EXPECT_TRUE(absl::IsDataLoss(EventsCommand().run({data_}, out_)));
    EXPECT_TRUE(absl::IsDataLoss(ModelsCommand().run({data_, "rebuild", "payees.v1"}, out_)));
    EXPECT_FALSE(std::filesystem::exists(data_ + "/" + log)) << "an empty log would hide the loss";
  }
  std::string Backup() {
    return std::string(BackupCommand().run({data_, directory_.path() + "/backups"}, out_).message());
  }

  const testing::TemporaryDirectory directory_;
  const std::string data_ = directory_.path() + "/data";
  std::ostringstream out_;
};

TEST_F(MissingLogsTest, APartitionWhoseFolderIsGoneIsLost) {
  std::filesystem::create_directories(data_ + "/events");
  AddLog(0, {});
  AddLog(2, {OneEvent()});
  AddModel(0, "");
  ExpectIsLost("events/1-of-3");
  std::ostringstream events;
  EXPECT_THAT(std::string(EventsCommand().run({data_}, events).message()), HasSubstr("events/1-of-3"));
  EXPECT_THAT(events.str(), HasSubstr("payee/a")) << "the other partitions can still be read";
}

TEST_F(MissingLogsTest, ReadModelsShowThatThereWasALog) {
  AddModel(7, "");
  ExpectIsLost("events");
}

TEST_F(MissingLogsTest, AQueryServiceNeedsNoLog) {
  AddModel(7, "a place in the topics");
  EXPECT_EQ(VerifyCommand().run({data_}, out_), absl::OkStatus());
  EXPECT_EQ(Backup(), "");
}

TEST_F(MissingLogsTest, AFirstStartThatWasInterruptedHasLostNothing) {
  std::filesystem::create_directories(data_ + "/events");
  AddLog(0, {});
  EXPECT_EQ(VerifyCommand().run({data_}, out_), absl::OkStatus());
  EXPECT_FALSE(std::filesystem::exists(data_ + "/read-models")) << "it changes nothing";
}

TEST_F(MissingLogsTest, AnInstanceWithSomePartitionsIsSoundButIsNotBackedUp) {
  std::filesystem::create_directories(data_ + "/events");
  store::Batch copied = OneEvent();
  copied.inputs.push_back({"daybook.journal", "a place in the journal"});
  AddLog(1, {copied});
  EXPECT_EQ(VerifyCommand().run({data_}, out_), absl::OkStatus());
  EXPECT_THAT(Backup(), AllOf(HasSubstr("events/0-of-3, events/2-of-3"), HasSubstr("running instance")));
}

}  // namespace
}  // namespace daybook::tool
