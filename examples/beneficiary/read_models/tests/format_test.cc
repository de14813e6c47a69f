// The stored bytes of directory.v1, without the indexes that Daybook adds.
#include <gtest/gtest.h>

#include "beneficiary/read_models/tests/samples.h"
#include "beneficiary/read_models/tests/view_log.h"
#include "daybook/store/tests/table_dump.h"

namespace beneficiary {
namespace {

TEST(DirectoryFormatTest, AllRowsHaveTheseBytes) {
  const std::unique_ptr<daybook::store::KeyValue> models = daybook::store::NewMemoryKeyValue();
  ViewLog log(*models);
  AppendGoldenEvents(log);
  log.WaitUntilShown();
  daybook::ExpectGoldenTables(BENEFICIARY_DIR "/read_models/tests/golden/read_models.txt",
                              daybook::DumpTables(*models, Directory::kName));
}

}  // namespace
}  // namespace beneficiary
