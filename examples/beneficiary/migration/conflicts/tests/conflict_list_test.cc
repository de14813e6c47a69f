// The list of what was overwritten.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "beneficiary/read_models/tests/served_app.h"
#include "beneficiary/read_models/tests/view_log.h"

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

class ConflictListTest : public ::testing::Test {
 protected:
  using Values = std::vector<std::string>;

  void Append(const std::string& id, const std::vector<Beneficiary::Event>& events, const std::string& label = "") {
    log_.Append(id, events, label);
    log_.Tick();
  }
  ServedPage Page(const std::string& client_id, int limit = 200, const std::string& cursor = "",
                  const std::string& readable = "*") {
    const std::string filter = client_id.empty() ? "" : "&client_id=" + client_id;
    return log_.Shown().Page("/v1/conflicts?limit=" + std::to_string(limit) + filter, cursor, readable);
  }
  static Values ValuesOf(const ServedPage& page) { return TextsOf(page, "bos_value"); }

  ServedLog log_;
};

TEST_F(ConflictListTest, TheNewestIsFirstOfAClientAndOfAll) {
  Append("a", {Named("C1", "1"), Named("C1", "2")});
  Append("b", {Named("C2", "3")});
  Append("a", {Named("C1", "4")});
  EXPECT_EQ(ValuesOf(Page("")), (Values{"4", "3", "2", "1"}));
  EXPECT_EQ(ValuesOf(Page("C1")), (Values{"4", "2", "1"}));
  EXPECT_EQ(ValuesOf(Page("C")), Values());
  EXPECT_EQ(ValuesOf(Page("", 200, "", "C2")), Values{"3"});
  EXPECT_EQ(TextsOf(Page("C2"), "beneficiary_id"), Values{"b"});
  const std::string metrics = log_.Shown().Metrics();
  EXPECT_THAT(metrics, ::testing::HasSubstr("conflicts_resolved{rule=\"later\"} 4\n"));
  EXPECT_THAT(metrics, ::testing::HasSubstr("conflicts_resolved{rule=\"owner\"} 0\n"));
}

TEST_F(ConflictListTest, APageGoesOnWhereTheLastOneEndedWhateverHasHappenedSince) {
  for (int i = 0; i < 5; ++i) Append("a", {Named("C1", std::to_string(i))});
  const ServedPage first = Page("C1", 2);
  EXPECT_EQ(ValuesOf(first), (Values{"4", "3"}));
  Append("a", {Named("C1", "5")});
  const ServedPage second = Page("C1", 2, first.next_cursor);
  EXPECT_EQ(ValuesOf(second), (Values{"2", "1"}));
  const ServedPage last = Page("C1", 2, second.next_cursor);
  EXPECT_EQ(ValuesOf(last), Values{"0"});
  EXPECT_EQ(last.next_cursor, "");
  const std::string of_others = "/v1/conflicts?cursor=" + daybook::http::PercentEncode(first.next_cursor);
  EXPECT_THAT(log_.Shown().Get(of_others).body, ::testing::HasSubstr("problem:cursor-of-other-filters"));
}

TEST_F(ConflictListTest, AClientsOldConflictIsOnTheFirstPageAmongManyOfOthers) {
  Append("rare", {Named("C2", "old")});
  for (int i = 0; i < 12'000; ++i) Append(std::to_string(i % 100), {Named("C1", "new")});
  EXPECT_EQ(ValuesOf(Page("C2", 50)), Values{"old"});
  EXPECT_EQ(ValuesOf(Page("C2", 50, "", "C2")), Values{"old"});
  EXPECT_EQ(ValuesOf(log_.Shown().AllPages("/v1/conflicts?limit=50", "C2")), Values{"old"});
}

TEST_F(ConflictListTest, ConflictsOfTheSameMicrosecondAreListedByBeneficiary) {
  for (const char* id : {"b", "a", "c"}) log_.Append(id, {Named("C1", id)});
  EXPECT_EQ(ValuesOf(log_.Shown().AllPages("/v1/conflicts?limit=1")), (Values{"a", "b", "c"}));
}

TEST_F(ConflictListTest, WhatBosHasMaskedOrDeletedIsShownWithoutItsValues) {
  Append("a", {Named("C1", "1")});
  Append("a", {Named("C1", "2"), events::v1::SyncedFromBos()}, "beneficiary.masked");
  Append("a", {Named("C1", "3")});
  Append("b", {Named("C1", "4"), events::v1::SyncedFromBos()});
  EXPECT_EQ(ValuesOf(Page("C1")), (Values{"4", "3", "", ""}));
  Append("a", {events::v1::BeneficiaryPurged()});
  const ServedPage page = Page("C1");
  EXPECT_EQ(ValuesOf(page), (Values{"4", "", "", ""}));
  ASSERT_EQ(page.items.size(), 4U);
  EXPECT_EQ(page.items[0].at("erased"), false);
  EXPECT_EQ(page.items[1].at("erased"), true);
  EXPECT_EQ(page.items[1].at("daybook_value"), nullptr);
  EXPECT_EQ(page.items[1].at("field"), "/name");
}

TEST_F(ConflictListTest, AMaskingWithoutALabelTakesTheValuesToo) {
  Append("a", {Named("C1", "1")});
  Append("a", {events::v1::BeneficiaryMasked(), events::v1::SyncedFromBos()});
  EXPECT_EQ(ValuesOf(Page("C1")), Values{""});
}

TEST_F(ConflictListTest, TextsAreWrittenAsJson) {
  ConflictResolved conflict = Named("C1", "a \"b\"");
  conflict.clear_value_here();
  conflict.set_changed_at_bos_us(1'700'000'000'000'000);
  Append("a", {conflict});
  const std::string json = log_.Shown().Get("/v1/conflicts").body;
  EXPECT_EQ(json, R"({"items":[{"resolved_at":"1970-01-01T00:00:00.000000Z","client_id":"C1","beneficiary_id":"a",)"
                  R"("field":"/name","bos_value":"a \"b\"","daybook_value":null,"winner":"daybook","rule":"later",)"
                  R"("bos_changed_at":"2023-11-14T22:13:20.000000Z","daybook_changed_at":null,"erased":false}],)"
                  R"("next_cursor":null})");
}

TEST(ConflictRowsTest, NoStoredRowKeepsAnErasedValue) {
  const std::unique_ptr<daybook::store::KeyValue> models = daybook::store::NewMemoryKeyValue();
  ViewLog log(*models);
  const auto rows_with_value = [&] {
    log.WaitUntilShown();
    return std::ranges::count_if(DumpModels(*models), [](const auto& row) { return row.second.contains("Secret"); });
  };
  for (const char* id : {"a", "ab"}) log.Append(id, {Named("C1", "Secret")});
  EXPECT_EQ(rows_with_value(), 2);
  log.Append("a", {events::v1::BeneficiaryPurged()});
  EXPECT_EQ(rows_with_value(), 1);
}

}  // namespace
}  // namespace beneficiary
