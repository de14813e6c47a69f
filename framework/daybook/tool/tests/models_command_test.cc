#include "daybook/tool/models_command.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::tool {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

// What a running service answers is tested in tests/system/parcels.
TEST(ModelsCommandTest, AWrongCallIsRefusedBeforeAnythingIsSent) {
  const std::vector<std::vector<std::string>> wrong = {
      {"--quick"},
      {"parked"},
      {"repair", "payees.v1"},
      {"drop", "payees.v1"},  // of which key?
      {"retry", "payees.v1", "payee/7", "--all"},
      {"serve"},
  };
  for (const std::vector<std::string>& arguments : wrong) {
    std::ostringstream out;
    const absl::Status status = ModelsCommand().run(arguments, out);
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << arguments.front() << ": " << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr("daybook models"));
  }
}

// A stopped service with one read model.
class StoredModelsTest : public ::testing::Test {
 protected:
  StoredModelsTest() {
    const auto models = store::OpenRocksKeyValue({.path = data_ + "/read-models"});
    EXPECT_TRUE(models.ok() && (*models)->OpenTable("payees.v1").ok());
  }
  static std::string Models(const std::vector<std::string>& arguments) {
    std::ostringstream out;
    const absl::Status shown = ModelsCommand().run(arguments, out);
    return shown.ok() ? out.str() : std::string(shown.message());
  }

  const testing::TemporaryDirectory directory_;
  const std::string data_ = directory_.path();
};

TEST_F(StoredModelsTest, TheirOwnFolderIsNotSaidToHaveNone) {
  EXPECT_THAT(Models({data_ + "/read-models"}), HasSubstr("Name the data directory"));
  EXPECT_THAT(Models({data_ + "/read-models", "rebuild", "payees.v1"}), HasSubstr("Name the data directory"));
}

TEST_F(StoredModelsTest, TheLagIsKnownWithSeveralPartitions) {
  for (std::uint32_t i = 0; i < 2; ++i) {
    const std::string path = absl::StrCat(data_, "/events/", i, "-of-2");
    ASSERT_TRUE(store::OpenRocksEventStore({.path = path, .partition = PartitionId(i)}).ok());
  }
  EXPECT_THAT(Models({data_, "--json"}), HasSubstr(R"("log_end":0,"lag_events":0)"));
}

TEST_F(StoredModelsTest, NobodyIsToldToRestoreABackupIfOnlyTheyAreDamaged) {
  std::ofstream(data_ + "/read-models/CURRENT") << "x";
  const auto advice = AllOf(HasSubstr("builds them again"), Not(HasSubstr("Restore")));
  EXPECT_THAT(Models({data_}), advice);
  EXPECT_THAT(Models({data_, "rebuild", "payees.v1"}), advice);
}

TEST_F(StoredModelsTest, ARebuildAnswersInJsonIfAsked) {
  EXPECT_EQ(Models({data_, "rebuild", "payees.v1", "--json"}), "{\"removed\":\"payees.v1\"}\n");
}

}  // namespace
}  // namespace daybook::tool
