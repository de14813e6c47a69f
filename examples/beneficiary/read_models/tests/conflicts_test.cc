// The list of what was overwritten.
#include "beneficiary/migration/conflicts/conflicts.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "beneficiary/read_models/tests/view_log.h"
#include "daybook/base/reason.h"

namespace beneficiary {
namespace {

using events::v1::ConflictResolved;

ConflictResolved Named(const std::string& client_id, const std::string& name) {
  ConflictResolved e;
  e.set_client_id(client_id);
  e.set_field("/name");
  e.set_value_at_bos(name);
  e.set_value_here("here");
  e.set_winner(types::v1::SIDE_DAYBOOK);
  e.set_rule(types::v1::CONFLICT_RULE_LATER);
  return e;
}

class ConflictsTest : public ::testing::Test {
 protected:
  ConflictPage Page(const std::string& client_id, std::size_t limit = 200, const std::string& cursor = "",
                    const std::string& readable = "") {
    const auto page = log_.conflicts().Page(
        {client_id, [&](std::string_view id) { return readable.empty() || id == readable; }, limit, cursor});
    EXPECT_TRUE(page.ok()) << page.status();
    return page.ok() ? *page : ConflictPage();
  }
  static std::vector<std::string> ValuesOf(const ConflictPage& page) {
    std::vector<std::string> out;
    for (const Conflict& conflict : page.items) out.push_back(conflict.event.value_at_bos());
    return out;
  }
  using Values = std::vector<std::string>;

  std::unique_ptr<daybook::store::KeyValue> models_ = daybook::store::NewMemoryKeyValue();
  ViewLog log_{*models_};
};

TEST_F(ConflictsTest, TheNewestIsFirstOfAClientAndOfAll) {
  log_.Append("a", {Named("C1", "1"), Named("C1", "2")});
  log_.Append("b", {Named("C2", "3")});
  log_.Append("a", {Named("C1", "4")});
  log_.WaitUntilShown();
  EXPECT_EQ(ValuesOf(Page("")), (Values{"4", "3", "2", "1"}));
  EXPECT_EQ(ValuesOf(Page("C1")), (Values{"4", "2", "1"}));
  EXPECT_EQ(ValuesOf(Page("C")), Values());
  EXPECT_EQ(ValuesOf(Page("", 200, "", "C2")), Values{"3"});
  EXPECT_EQ(Page("C2").items[0].beneficiary_id, "b");
  EXPECT_EQ(*log_.conflicts().Count(types::v1::CONFLICT_RULE_LATER), 4u);
  EXPECT_EQ(*log_.conflicts().Count(types::v1::CONFLICT_RULE_OWNER), 0u);
}

TEST_F(ConflictsTest, APageGoesOnWhereTheLastOneEndedWhateverHasHappenedSince) {
  for (int i = 0; i < 5; ++i) log_.Append("a", {Named("C1", std::to_string(i))});
  log_.WaitUntilShown();
  const ConflictPage first = Page("C1", 2);
  EXPECT_EQ(ValuesOf(first), (Values{"4", "3"}));
  log_.Append("a", {Named("C1", "5")});
  log_.WaitUntilShown();
  const ConflictPage second = Page("C1", 2, first.next_cursor);
  EXPECT_EQ(ValuesOf(second), (Values{"2", "1"}));
  const ConflictPage last = Page("C1", 2, second.next_cursor);
  EXPECT_EQ(ValuesOf(last), Values{"0"});
  EXPECT_EQ(last.next_cursor, "");
  const auto of_others = log_.conflicts().Page({"", [](std::string_view) { return true; }, 2, first.next_cursor});
  EXPECT_EQ(daybook::ReasonOf(of_others.status()), "CURSOR_OF_OTHER_FILTERS");
}

TEST_F(ConflictsTest, WhatBosHasMaskedOrDeletedIsShownWithoutItsValues) {
  log_.Append("a", {Named("C1", "1")});
  log_.Append("a", {Named("C1", "2"), events::v1::SyncedFromBos()}, "beneficiary.masked");
  log_.Append("a", {Named("C1", "3")});
  log_.Append("b", {Named("C1", "4"), events::v1::SyncedFromBos()});
  log_.WaitUntilShown();
  EXPECT_EQ(ValuesOf(Page("C1")), (Values{"4", "3", "", ""}));
  log_.Append("a", {events::v1::BeneficiaryPurged()});
  log_.WaitUntilShown();
  const ConflictPage page = Page("C1");
  EXPECT_EQ(ValuesOf(page), (Values{"4", "", "", ""}));
  EXPECT_FALSE(page.items[0].is_erased);
  EXPECT_TRUE(page.items[1].is_erased);
  EXPECT_EQ(page.items[1].event.value_here(), "");
  EXPECT_EQ(page.items[1].event.field(), "/name");
}

TEST_F(ConflictsTest, AMaskingWithoutALabelTakesTheValuesToo) {
  log_.Append("a", {Named("C1", "1")});
  log_.Append("a", {events::v1::BeneficiaryMasked(), events::v1::SyncedFromBos()});
  log_.WaitUntilShown();
  EXPECT_EQ(ValuesOf(Page("C1")), Values{""});
}

TEST_F(ConflictsTest, TextsAreWrittenAsJson) {
  ConflictResolved conflict = Named("C1", "a \"b\"");
  conflict.clear_value_here();
  conflict.set_changed_at_bos_us(1'700'000'000'000'000);
  log_.Append("a", {conflict});
  log_.WaitUntilShown();
  std::string json;
  AppendJson(Page(""), json);
  EXPECT_EQ(json, R"({"items":[{"resolved_at":"1970-01-01T00:00:00.000000Z","client_id":"C1","beneficiary_id":"a",)"
                  R"("field":"/name","bos_value":"a \"b\"","daybook_value":null,"winner":"daybook","rule":"later",)"
                  R"("bos_changed_at":"2023-11-14T22:13:20.000000Z","daybook_changed_at":null,"erased":false}],)"
                  R"("next_cursor":null})");
}

}  // namespace
}  // namespace beneficiary
