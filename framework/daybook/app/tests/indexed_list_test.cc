// Lists that are served from secondary indexes.
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/app/tests/owned_accounts.h"
#include "daybook/host/internal/verify.h"
#include "daybook/projection/internal/row_index.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/store/rocks/rocks_key_value.h"

namespace daybook::app::owned {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

struct Accounts2 : Accounts {
  static constexpr std::string_view kName = "accounts.v2";
};

App IndexedApp() {
  App app = BasicApp();
  app.OwnedBy("tenant");
  // [indexed]
  app.List<Accounts, v1::AccountState>("/accounts").IndexedBy("status", "name");
  // [indexed]
  return app;
}

App UnindexedApp() {
  App app = BasicApp();
  app.List<Accounts, v1::AccountState>("/accounts");
  return app;
}

class IndexedListTest : public OwnedTest, public ::testing::WithParamInterface<std::size_t> {
 protected:
  using Entries = std::map<std::string, std::string>;

  IndexedListTest() { settings_.partitions = GetParam(); }

  std::vector<std::string> Ids(const std::string& query, const std::string& tenants = "*") {
    const Reply page = Get("/accounts?" + query, As(tenants));
    EXPECT_EQ(CursorOf(page), "");
    return FieldOfItems(page, "id");
  }
  std::vector<std::string> Findings(const App& app) {
    running_.reset();
    return Verify(app, directory_.path()).value().findings;
  }
  // Stops the service, stores `entries` in the read model, and returns its index with the mark.
  Entries StoredIndex(const Entries& entries = {}) {
    running_.reset();
    const auto models = store::OpenRocksKeyValue({.path = directory_.path() + "/read-models"}).value();
    const store::TableId table = models->OpenTable(Accounts::kName).value();
    store::WriteBatch batch;
    for (const auto& [key, value] : entries) batch.Put(table, key, value);
    EXPECT_TRUE(models->Write(batch, store::Durability::kSynced).ok());
    Entries stored;
    for (const auto rows = models->Scan(table, "", "\1"); rows->Next().value();) {
      if (rows->key()[1] == 'b' || rows->key()[1] == 'i') stored.emplace(rows->key(), rows->value());
    }
    return stored;
  }
};
INSTANTIATE_TEST_SUITE_P(Partitions, IndexedListTest, ::testing::Values(1, 3));

TEST_P(IndexedListTest, PagesAreFullBehindMoreRowsThanAScanReads) {
  Start(IndexedApp());
  for (int batch = 0; batch < 3; ++batch) {
    std::string body = R"({"requests":[)";
    for (int i = 0; i < 700; ++i) {
      absl::StrAppend(&body, i == 0 ? "" : ",", R"({"method":"PUT","path":"/accounts/b)", batch, "-", i,
                      R"(","body":{"tenant":"big"}})");
    }
    Write("POST", "/operations:batch", body + "]}");
  }
  for (const char* const id : {"a", "c", "d"}) {
    Open(id, "big");
    Enable(id);
  }
  for (const char* const tenants : {"*", "big"}) {
    const Reply first = Get("/accounts?status=enabled&limit=2", As(tenants));
    EXPECT_THAT(FieldOfItems(first, "id"), ElementsAre("a", "c"));
    EXPECT_THAT(Ids("status=enabled&limit=1&cursor=" + CursorOf(first), tenants), ElementsAre("d"));
  }
}

TEST_P(IndexedListTest, FiltersAndClientsCombineAndFollowChanges) {
  Start(IndexedApp());
  Open("a", "acme", "x");
  Open("b", "other", "x");
  Open("c", "third", "x");
  Open("d", "acme", std::string(40'000, 'y'));  // stored in pieces
  Open("e", "acme");
  for (const char* const id : {"b", "c", "d"}) Enable(id);
  EXPECT_THAT(Ids("", "acme,other"), ElementsAre("a", "b", "d", "e"));
  EXPECT_THAT(Ids("", ""), IsEmpty());
  EXPECT_THAT(Ids("status=STATUS_NEW"), ElementsAre("a", "e"));
  EXPECT_THAT(Ids("status=enabled&name=x", "acme,third"), ElementsAre("c"));
  EXPECT_THAT(Ids("status=enabled&id=d"), ElementsAre("d"));
  EXPECT_THAT(Ids("tenant=other", "acme"), IsEmpty());
  Write("DELETE", "/accounts/d");
  Open("b", "acme");
  EXPECT_THAT(Ids("status=enabled", "acme"), ElementsAre("b"));
  EXPECT_EQ(StoredIndex().size(), 1 + 4 * 3);
  EXPECT_THAT(Findings(IndexedApp()), IsEmpty());
}

TEST_P(IndexedListTest, IndexesAreBuiltAndRemovedAtTheStart) {
  Start(UnindexedApp());
  Open("a", "acme", "x");
  Open("b", "acme");
  Start(UnindexedApp().OwnedBy("tenant"));
  EXPECT_THAT(Ids("", "acme"), ElementsAre("a", "b"));
  EXPECT_EQ(StoredIndex().size(), 1 + 2);
  Start(IndexedApp());
  EXPECT_THAT(Ids("name=x"), ElementsAre("a"));
  Start(UnindexedApp());
  EXPECT_THAT(StoredIndex(), IsEmpty());
}

TEST_P(IndexedListTest, AnIndexThatAnOlderReleaseDidNotMaintainIsRebuilt) {
  Start(IndexedApp());
  Open("a", "acme");
  const Entries stale = StoredIndex();
  Start(UnindexedApp());
  Enable("a");
  StoredIndex(stale);
  Start(IndexedApp());
  EXPECT_THAT(Ids("status=enabled"), ElementsAre("a"));
  EXPECT_THAT(Findings(IndexedApp()), IsEmpty());
}

TEST_P(IndexedListTest, AWrongEntryFailsThePageAndTheVerification) {
  Start(IndexedApp());
  Open("a", "acme");
  StoredIndex({{projection::internal::IndexEntryPrefix("4=1") + "gone", ""}});
  Start(IndexedApp());
  EXPECT_EQ(Get("/accounts?status=enabled").status, 500);
  EXPECT_THAT(Findings(IndexedApp()), ElementsAre(HasSubstr("a rebuild does not have it")));
}

TEST_P(IndexedListTest, ADamagedRowIsNotLeftOutInSilence) {
  Start(IndexedApp());
  Open("a", "acme", "damaged");
  EXPECT_EQ(Get("/accounts?status=STATUS_NEW", As("acme")).status, 500);
}

TEST_P(IndexedListTest, EveryVersionOfAReadModelHasTheIndexes) {
  Start(IndexedApp());
  Open("a", "acme");
  Start(IndexedApp().Project<Accounts2, Account>().Replaces<Accounts>());
  Enable("a");
  ASSERT_TRUE(testing::Eventually([&] {
    return http::testing::Client(running_->admin_port()).Send("POST", "/models/accounts.v2:serve")->status < 300;
  }));
  EXPECT_THAT(Ids("status=enabled", "acme"), ElementsAre("a"));
}

TEST_F(OwnedTest, OnlyScalarFieldsOfAListCanBeIndexed) {
  EXPECT_THAT(Refusal(UnindexedApp().IndexedBy("colour")), HasSubstr("/accounts cannot be indexed by colour"));
  EXPECT_THAT(Refusal(BasicApp().IndexedBy("status")), HasSubstr("must follow a List"));
}

TEST(ScanIndexTest, ASparseIntersectionEndsItsSkippingAndLosesNoRow) {
  const std::unique_ptr<store::KeyValue> models = store::NewMemoryKeyValue();
  const store::TableId table = models->OpenTable("rows").value();
  store::WriteBatch batch;
  for (int key = 100'000; key <= 120'004; ++key) {
    batch.Put(table, absl::StrCat(key), "");
    batch.Put(table, absl::StrCat(projection::internal::IndexEntryPrefix(key % 2 == 0 ? "even" : "odd"), key), "");
  }
  batch.Put(table, projection::internal::IndexEntryPrefix("odd") + "120004", "");
  ASSERT_TRUE(models->Write(batch, store::Durability::kUnsynced).ok());
  const auto rows =
      projection::internal::ScanIndex({*models, table}, {{{.terms = {"even"}}, {.terms = {"odd"}}}, "\1", ""});
  std::vector<std::string> keys;
  while (rows->Next().value()) keys.emplace_back(rows->key());
  EXPECT_THAT(keys, ElementsAre("120000", "120002", "120004"));
}

TEST(ScanIndexTest, ManyTermsEndTheSkippingEarlier) {
  const std::unique_ptr<store::KeyValue> models = store::NewMemoryKeyValue();
  const store::TableId table = models->OpenTable("rows").value();
  projection::internal::IndexSelection selection = {{{.terms = {"even"}}, {}}, "", ""};
  for (int term = 0; term < 100; ++term) selection.conditions[1].terms.push_back(absl::StrCat("odd", term));
  store::WriteBatch batch;
  for (std::size_t key = 1000; key < 1800; ++key) {
    for (const std::string& term : selection.conditions[key % 2].terms) {
      batch.Put(table, absl::StrCat(projection::internal::IndexEntryPrefix(term), key), "");
    }
  }
  ASSERT_TRUE(models->Write(batch, store::Durability::kUnsynced).ok());
  const auto keys = projection::internal::FindIndexedKeys({*models, table}, selection, 1000).value().value();
  EXPECT_EQ(keys.size(), 100);
}

}  // namespace
}  // namespace daybook::app::owned
