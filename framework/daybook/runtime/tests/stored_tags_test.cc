// Releases with other TagsOf take turns at one log on disk.
#include "daybook/runtime/internal/stored_tags.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daybook/runtime/executor.h"
#include "daybook/runtime/partition.h"
#include "daybook/runtime/tests/harness.h"
#include "daybook/runtime/tests/named.h"
#include "daybook/runtime/tests/named_releases.h"
#include "daybook/store/rocks/internal/rocks_checkpoint.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::runtime::stored_tags_test {
namespace {

struct Other : Named {
  static constexpr std::string_view kCategory = "other";
};

class TagReleasesTest : public ::testing::Test {
 protected:
  void SetUp() override { OpenStore("log"); }

  void OpenStore(const std::string& folder) {
    store_.reset();
    store::RocksEventStoreOptions options;
    options.path = directory_.path() + "/" + folder;
    auto opened = store::OpenRocksEventStore(options);
    ASSERT_TRUE(opened.ok()) << opened.status();
    store_ = *std::move(opened);
  }
  // Starts a release with these tagged aggregates, and stops it. Returns how many events it read.
  int Start(std::vector<TaggedCategory> categories) {
    int read = 0;
    for (TaggedCategory& category : categories) CountReads(category, read);
    const absl::StatusOr<WriterEpoch> epoch = TagStoredEvents(*store_, categories);
    EXPECT_TRUE(epoch.ok()) << epoch.status();
    epoch_ = epoch.value_or(WriterEpoch());
    return read;
  }
  // Executes a command under the epoch of the last start.
  template <class A>
  void Execute(const std::string& key, typename A::Command command) {
    PartitionOptions options;
    options.epoch = epoch_;
    const auto partition = Partition::Start(options, *store_);
    ASSERT_TRUE(partition.ok()) << partition.status();
    const Outcome outcome = Executor<A>(**partition).ExecuteAndWait(key, std::move(command), {});
    ASSERT_TRUE(outcome.ok() && outcome->result == Result::kCommitted) << outcome.status();
  }
  Position Tagged(const std::string& owner) { return *store_->FindTag(Named::TagOf(owner)); }

  const TaggedCategory all_ = TaggedCategoryOf<Named>();
  const TaggedCategory partly_ = TaggedCategoryOf<PartlyNamed>();
  testing::TemporaryDirectory directory_;
  std::unique_ptr<store::EventStore> store_;
  WriterEpoch epoch_;
};

TEST_F(TagReleasesTest, AnEventTypeThatGetsTagsOfLaterIsTagged) {
  Start({partly_});
  Execute<PartlyNamed>("1", Open("ada"));
  Execute<PartlyNamed>("1", Deposit(0, "ada"));
  EXPECT_EQ(Start({partly_}), 0);
  EXPECT_EQ(Start({all_}), 2);
  EXPECT_EQ(Tagged("ada"), Position(2));
  EXPECT_EQ(Start({all_}), 0);
}

// Named in a release that reads its untagged deposits as Opened.
struct Merged : PartlyNamed {
  using Command = std::variant<daybook_test::v1::Withdraw>;
  using Event = std::variant<daybook_test::v1::Opened>;
  using Decision = daybook::Decision<Event>;
  static Decision Decide(const State& /*state*/, const daybook_test::v1::Withdraw& /*command*/,
                         const Context& /*context*/) {
    return Unchanged{};
  }
};

TEST_F(TagReleasesTest, EventsThatAreUpcastToATaggedTypeAreTagged) {
  Start({partly_});
  Execute<PartlyNamed>("1", Deposit(0, "ada"));
  codec::Upcasters upcasters;
  upcasters.Add<daybook_test::v1::Deposited, daybook_test::v1::Opened>([](const daybook_test::v1::Deposited& old) {
    daybook_test::v1::Opened opened;
    opened.set_owner(old.note());
    return opened;
  });
  Start({TaggedCategoryOf<Merged>(upcasters)});
  EXPECT_EQ(Tagged("ada"), Position(1));
  EXPECT_EQ(Start({TaggedCategoryOf<Merged>(upcasters)}), 0);
}

TEST_F(TagReleasesTest, EventsOfARollbackToFewerTaggedTypesAreTagged) {
  Start({all_});
  Execute<Named>("1", Open("ada"));
  EXPECT_EQ(Start({partly_}), 0) << "an earlier release may not know all events";
  Execute<PartlyNamed>("1", Deposit(0, "ada"));
  Start({all_});
  EXPECT_EQ(Tagged("ada"), Position(2));
}

TEST_F(TagReleasesTest, ANoteThatNamesNoTypesIsNotTrusted) {
  Start({{partly_.category, partly_.tags_of}});
  Execute<PartlyNamed>("1", Deposit(0, "ada"));
  Start({all_});
  EXPECT_EQ(Tagged("ada"), Position(1));
}

TEST_F(TagReleasesTest, AReleaseThatTagsOnlyAnotherAggregateIsNoticed) {
  const TaggedCategory other = TaggedCategoryOf<Other>();
  Start({all_, other});
  Start({other});
  Execute<Unnamed>("1", Deposit(0, "ada"));
  Execute<Other>("1", Open("eve"));
  EXPECT_EQ(Start({all_, other}), 1);
  EXPECT_EQ(Tagged("ada"), Position(1));
}

TEST_F(TagReleasesTest, AReleaseThatWritesNothingHidesNoOther) {
  Start({all_});
  Start({});
  Execute<Unnamed>("1", Deposit(0, "ada"));
  Start({});
  Start({all_});
  EXPECT_EQ(Tagged("ada"), Position(1));
}

TEST_F(TagReleasesTest, AWriterThatClaimsNoEpochIsFenced) {
  Start({all_});
  store::Batch batch;
  batch.appends.push_back({StreamId(Named::kCategory, "1"), store::ExpectedRevision::Any(), {{"type", "", ""}}});
  EXPECT_EQ(store_->Append(batch).status().code(), absl::StatusCode::kFailedPrecondition);
}

TEST_F(TagReleasesTest, ABackupFromBeforeTheEventsWereTaggedIsTaggedAgain) {
  Start({all_});
  Start({});
  Execute<Unnamed>("1", Deposit(0, "ada"));
  const auto backup = store::MakeCheckpoint({{.folder = "log", .events = store_.get()}}, directory_.path() + "/backup");
  ASSERT_TRUE(backup.ok()) << backup.status();
  Start({all_});
  OpenStore("backup/log");
  EXPECT_EQ(Start({all_}), 1);
  EXPECT_EQ(Tagged("ada"), Position(1));
}

}  // namespace
}  // namespace daybook::runtime::stored_tags_test
