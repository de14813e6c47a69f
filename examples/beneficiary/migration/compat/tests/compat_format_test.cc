// The stored bytes of compat.v2, which later releases must be able to read.
#include <gtest/gtest.h>

#include "beneficiary/migration/compat/compat_rows.h"
#include "beneficiary/read_models/tests/samples.h"
#include "beneficiary/read_models/tests/view_log.h"
#include "daybook/base/hash.h"
#include "daybook/store/tests/table_dump.h"

namespace beneficiary {
namespace {

TEST(CompatFormatTest, RowsHaveTheseKeysAndValues) {
  EXPECT_EQ(daybook::ToHex(internal::CompatClientKey("uk", "C1")), "6302756b024331");
  EXPECT_EQ(daybook::ToHex(internal::CompatRowPrefix("", "C1")), "7200024331");
  EXPECT_EQ(daybook::ToHex(internal::CompatIbanPrefix("uk", "C1", "ES91")), "6902756b0243310445533931");
  EXPECT_EQ(daybook::ToHex(internal::CompatCountsKey("uk", "C1", "\x23\x01")), "6b02756b0243312301");
  internal::CompatClient client{1, 2, {}};
  client.rows.Add('\x23');
  EXPECT_EQ(daybook::ToHex(internal::EncodeCompatClient(client)), "000000000000000100000000000000022300000001");
  const std::unique_ptr<daybook::store::KeyValue> models = daybook::store::NewMemoryKeyValue();
  ViewLog log(*models);
  const std::string id = "00000000-0000-0000-0000-000000000001";
  log.Append(id, {Minimal(id, "10")});
  log.WaitUntilShown();
  const std::string row = internal::CompatRowPrefix("uk", "C1");
  EXPECT_TRUE(DumpModels(*models).contains("compat.v2/" + row + "\x21\x0a"));
}

TEST(CompatFormatTest, AllRowsHaveTheseBytes) {
  const std::unique_ptr<daybook::store::KeyValue> models = daybook::store::NewMemoryKeyValue();
  ViewLog log(*models);
  AppendGoldenEvents(log);
  log.WaitUntilShown();
  daybook::ExpectGoldenTables(BENEFICIARY_DIR "/migration/compat/tests/golden/compat.txt",
                              daybook::DumpTables(*models, CompatProjection::kName));
}

}  // namespace
}  // namespace beneficiary
