#include "daybook/engine/internal/upgrade/tag_check.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/status/status.h"
#include "daybook/app/app.h"
#include "daybook/runtime/tests/named_releases.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::app::tag_check_test {
namespace {

namespace pb = daybook_test::v1;

// Each step of a repair is checked alone, because a kill may follow it.
TEST(TagCheckTest, ARepairRemovesNoTagTooEarlyAndNoneThatItCannotJudge) {
  const testing::TemporaryDirectory directory;
  const auto log = store::OpenRocksEventStore({.path = directory.path()}).value();
  const auto append = [&](const char* category, const std::string& type, const std::string& data, const char* tag) {
    store::Batch batch;
    batch.appends.push_back({StreamId(category, "1"), store::ExpectedRevision::Any(), {{type, "", data, {tag}}}});
    ASSERT_TRUE(log->Append(batch).ok());
  };
  pb::Opened opened;
  opened.set_owner("ada");
  append("named", codec::TypeName<pb::Opened>(), opened.SerializeAsString(), "owner:ada");
  append("named", codec::TypeName<pb::Deposited>(), "", "owner:ada");
  append("named", codec::TypeName<pb::Deposited>(), "", "owner:eve");
  append("named", "later.v1.Claimed", "", "of a later release");
  append("other", codec::TypeName<pb::Deposited>(), "", "of another program");
  App app({.name = "owners", .about = "Owners.", .version = "1"});
  app.Add<runtime::PartlyNamed>();
  const internal::TagCheck check = {app::internal::PartsOf(app).aggregates, *log, *log};
  ASSERT_EQ(check.Retag({}), absl::OkStatus());
  EXPECT_EQ(log->FindTag("owner:ada").value(), Position(1));
  append("named", codec::TypeName<pb::Deposited>(), "", "owner:ada");  // from a leader of the previous release
  ASSERT_EQ(check.RemoveSurplus({}), absl::OkStatus());
  EXPECT_EQ(log->FindTag("owner:ada").value(), Position(6));
  EXPECT_EQ(log->FindTag("owner:eve").value(), Position());
  EXPECT_EQ(log->FindTag("of a later release").value(), Position(4));
  EXPECT_EQ(log->FindTag("of another program").value(), Position(5));
}

}  // namespace
}  // namespace daybook::app::tag_check_test
