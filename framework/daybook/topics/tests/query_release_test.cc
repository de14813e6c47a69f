// A new release of a query service starts on the rows of an earlier one.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <string_view>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/tests/other_methods.h"
#include "daybook/engine/internal/upgrade/fold_record.h"
#include "daybook/engine/internal/upgrade/row_sample.h"
#include "daybook/projection/states.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/topics/tests/query_role_fixture.h"
#include "daybook/v1/stored_schemas.pb.h"

namespace daybook::topics {
namespace {

using app::internal::FoldRecord;

// The variables stand for the code of a release. The command side never changes.
struct Label {
  static constexpr std::string_view kCategory = "parcel";
  static inline int kFoldVersion = 0;
  static inline std::string suffix;
  using State = pb::Parcel;
  using Command = std::variant<pb::Send>;
  using Event = app::ParcelAggregate::Event;

  static Decision<Event> Decide(const State&, const pb::Send&, const Context&) { return Unchanged{}; }
  static void Evolve(State& state, const pb::Sent& event) {
    state.set_client_id(event.parcel().client_id());
    state.set_to(event.parcel().to() + suffix);
  }
  static void Evolve(State&, const auto& /*event*/) {}
};

struct Labels : projection::States<Label> {
  static constexpr std::string_view kName = "labels.v1";
};

struct GroupedLabel : Label {
  static std::string PlacementOf(std::string_view /*key*/) { return "all"; }
};

class QueryReleaseTest : public QueryRoleTest {
 protected:
  void StartWithParcel(std::size_t partitions) {
    Label::kFoldVersion = 0;
    options_.partitions = partitions;
    side_ = StartSide(options_);
    ASSERT_TRUE(side_->BecomesReady());
    path_ = Create(*side_, "a").Header("Location");
  }
  App AppOf(const std::string& suffix, const std::string& address, EventsFrom from = EventsFrom::kTopics) {
    Label::suffix = suffix;
    App declared({.name = "parcels", .about = "Parcels.", .version = "0.1.0"});
    declared.Add<Label>().Project<Labels, Label>().View<Labels, pb::Parcel>("/parcels/{id}");
    declared.With(app::OtherMethodsOf({"daybook_test.v1.Parcels"}));
    return QueryApp(address, from, std::move(declared));
  }
  Node Release(const std::string& suffix, const std::string& address = "", EventsFrom from = EventsFrom::kTopics) {
    return {AppOf(suffix, address, from), Path(name_)};
  }
  // Makes the next start take this program for a new build.
  void ForgetSample() const {
    ASSERT_EQ((FoldRecord{false, "", FoldRecord::Read(Path(name_)).corrected_by}.Write(Path(name_))), absl::OkStatus());
  }
  // Returns the first response with a row, or with status 304, after the sample.
  Reply AfterSample(const Node& query) const {
    EXPECT_TRUE(testing::Eventually([&] { return !FoldRecord::Read(Path(name_)).sampled_by.empty(); }));
    Reply reply;
    const Headers cached = As("*", {{"If-None-Match", "\"1\""}});
    EXPECT_TRUE(testing::Eventually([&] { return (reply = query.Send("GET", path_, cached)).status < 400; }));
    return reply;
  }

  SideOptions options_ = {.topics = bus_.get()};
  std::unique_ptr<Node> side_;
  std::string name_ = "query";
  std::string path_;
};

TEST_F(QueryReleaseTest, AnotherPlacementNeverHidesAnAggregate) {
  StartWithParcel(2);
  App declared({.name = "parcels", .about = "Parcels.", .version = "0.1.0"});
  declared.Add<GroupedLabel>().History<GroupedLabel>("/parcels/{id}/history");
  const Node query(QueryApp(options_.address, EventsFrom::kCommandSide, std::move(declared)), Path(name_));
  ASSERT_TRUE(query.BecomesReady());
  const auto is_moved = [&](const StreamId& stream) {
    return query.engine().partition().PartitionOf(stream) != side_->engine().partition().PartitionOf(stream);
  };

  std::set<bool> seen;
  for (int i = 0; seen.size() < 2; ++i) {
    const std::string path(Create(*side_, absl::StrCat("key-", i)).Header("Location"));
    const std::string id = path.substr(path.rfind('/') + 1);
    const StreamId stream(Label::kCategory, id);
    const Reply reply = query.Send("GET", absl::StrCat("/parcels/", id, "/history"), As("*"));
    EXPECT_EQ(reply.status, is_moved(stream) ? 503 : 200) << reply.body;
    EXPECT_EQ(absl::StrContains(reply.body, "placement-differs"), is_moved(stream)) << reply.body;
    EXPECT_EQ(query.engine().executor<GroupedLabel>().Load(id).ok(), !is_moved(stream));
    seen.insert(is_moved(stream));
  }

  std::string unused = "x";
  while (is_moved(StreamId(Label::kCategory, unused))) unused += 'x';
  EXPECT_EQ(query.Send("GET", absl::StrCat("/parcels/", unused, "/history"), As("*")).status, 404);
}

TEST_F(QueryReleaseTest, AForgottenFoldVersionIsCorrected) {
  StartWithParcel(2);
  for (const EventsFrom from : {EventsFrom::kTopics, EventsFrom::kCommandSide}) {
    name_ += "+";
    const std::string address = from == EventsFrom::kTopics ? "" : options_.address;
    EXPECT_EQ(AfterSample(Release("", address, from)).status, 304);
    ForgetSample();
    EXPECT_EQ(AfterSample(Release("", address, from)).status, 304);
    for (const char* const suffix : {" East", " West"}) {
      ForgetSample();
      EXPECT_THAT(AfterSample(Release(suffix, address, from)).body, HasSubstr(absl::StrCat("Riga", suffix)));
    }
  }
}

TEST_F(QueryReleaseTest, TheRowSampleRevealsAChangeWithoutTheEvents) {
  StartWithParcel(1);
  {
    const Node query = Release("", options_.address);
    ASSERT_TRUE(Shows(query, Create(*side_, "b")));
    ASSERT_EQ(app::internal::RenewRowSample(query.engine(), {}), absl::OkStatus());
  }
  ExpireEvents(1);
  ForgetSample();
  EXPECT_THAT(AppOf(" East", "").Start(RestrictingSettings(Path(name_))).status().ToString(),
              AllOf(HasSubstr("different rows"), HasSubstr("--writes_address")));
  EXPECT_TRUE(Shows(Release(""), Create(*side_, "c"))) << "the previous release still works";
  ForgetSample();
  EXPECT_THAT(AfterSample(Release(" East", options_.address)).body, HasSubstr("Riga East"));
}

TEST_F(QueryReleaseTest, TheComparisonReportsExpiredEventsUnlessTheyCanBeRefilled) {
  StartWithParcel(1);
  ASSERT_TRUE(Shows(Release(""), Create(*side_, "b")));
  ExpireEvents(1);
  ForgetSample();
  EXPECT_TRUE(Release(" East").Reports("cannot be compared with this build"));
  EXPECT_THAT(AfterSample(Release(" East", options_.address)).body, HasSubstr("Riga East"));
}

TEST_F(QueryReleaseTest, TheRowsOfAReleaseThatIgnoredTheVersionAreRebuilt) {
  StartWithParcel(1);
  AfterSample(Release(""));
  auto models = store::OpenRocksKeyValue({.path = Path("query/read-models")}).value();
  store::WriteBatch batch;
  batch.Delete(*models->OpenTable(Labels::kName), std::string_view("\0F", 2));
  ASSERT_EQ(models->Write(batch, store::Durability::kSynced), absl::OkStatus());
  models.reset();
  Label::kFoldVersion = 1;
  const Node query = Release(" East");  // the same build, so it takes no sample
  EXPECT_TRUE(testing::Eventually([&] { return query.Get(path_).body.find("Riga East") != std::string::npos; }));
}

TEST_F(QueryReleaseTest, TheRowsAreRebuiltAfterARollbackToSuchARelease) {
  StartWithParcel(1);
  AfterSample(Release(""));
  auto models = store::OpenRocksKeyValue({.path = Path("query/read-models")}).value();
  const store::TableId table = models->OpenTable(Labels::kName).value();
  const std::string_view key("\0a", 2);
  daybook::v1::StoredSchemas schemas;
  ASSERT_TRUE(schemas.ParseFromString(models->Get(table, key)->value_or("")));
  schemas.mutable_versions(0)->clear_checks_folds();
  store::WriteBatch batch;
  batch.Put(table, key, schemas.SerializeAsString());
  ASSERT_EQ(models->Write(batch, store::Durability::kSynced), absl::OkStatus());
  models.reset();
  const Node query = Release(" East");
  EXPECT_TRUE(testing::Eventually([&] { return query.Get(path_).body.find("Riga East") != std::string::npos; }));
}

TEST_F(QueryRoleTest, ARebuildIsRefusedUnlessExpiredEventsCanBeRefilled) {
  SideOptions options = {.topics = bus_.get()};
  const auto side = StartSide(options);
  ASSERT_TRUE(side->BecomesReady());
  const Reply created = Create(*side, "a");
  ASSERT_TRUE(Shows(Node(QueryApp("", EventsFrom::kTopics), Path("query")), created));
  ExpireEvents(1);
  auto models = store::OpenRocksKeyValue({.path = Path("query/read-models")}).value();
  store::WriteBatch batch;
  batch.Put(*models->OpenTable("parcels.v1"), std::string_view("\0F", 2), "another fold");
  ASSERT_EQ(models->Write(batch, store::Durability::kSynced), absl::OkStatus());
  models.reset();
  EXPECT_THAT(Refusal(QueryApp("", EventsFrom::kTopics)), HasSubstr("cannot read the first ones"));
  Node query(QueryApp(options.address, EventsFrom::kTopics), Path("query"));
  EXPECT_TRUE(Shows(query, Create(*side, "b")));
  EXPECT_THAT(std::string(ReadBack(query, created).Header("ETag")), HasSubstr(".v"));
}

}  // namespace
}  // namespace daybook::topics
