// Decisions that depend on events of other streams, found by tags.
#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <type_traits>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/codec/event_codec.h"
#include "daybook/runtime/command_batch.h"
#include "daybook/runtime/internal/stored_tags.h"
#include "daybook/runtime/tests/harness.h"
#include "daybook/runtime/tests/named.h"
#include "daybook/runtime/tests/passing_store.h"
#include "daybook/runtime/tests/tested_store.h"
#include "daybook/testing/internal/seeded_bug.h"
#include "daybook/testing/spec.h"

namespace daybook::runtime {
namespace {

class TagsTest : public RuntimeTest {
 protected:
  void SetUp() override {
    RuntimeTest::SetUp();
    named_.emplace(*partition_);
  }

  Outcome OpenFor(const std::string& key, const std::string& owner) {
    return named_->ExecuteAndWait(key, runtime::Open(owner), {});
  }

  std::optional<Executor<Named>> named_;
};

TEST_F(TagsTest, ANameIsTakenOnceUntilItIsFreed) {
  EXPECT_EQ(OpenFor("1", "ada")->result, Result::kCommitted);
  EXPECT_EQ(OpenFor("2", "ada")->rejection->reason, "OWNER_TAKEN");
  EXPECT_EQ(OpenFor("2", "eve")->result, Result::kCommitted);
  ASSERT_TRUE(named_->ExecuteAndWait("1", Deposit(0, "ada"), {}).ok());
  EXPECT_EQ(OpenFor("3", "ada")->result, Result::kCommitted);
  EXPECT_EQ(OpenFor("4", "ada")->rejection->reason, "OWNER_TAKEN");
}

// A later release of Named, which has replaced the event Opened.
struct Upcast : Named {
  static constexpr std::string_view kCategory = "upcast";
  using Event = std::variant<daybook_test::v1::Deposited>;
  using Command = std::variant<daybook_test::v1::Withdraw>;
  using Decision = daybook::Decision<Event>;
  static Decision Decide(const State& /*state*/, const daybook_test::v1::Withdraw& /*command*/,
                         const Context& context) {
    return Reject{Code::kAlreadyExists, "FOUND", context.LastTagged(TagOf("ada")).value_or(TaggedEvent()).type, {}};
  }
};
struct BeforeUpcast : Named {
  static constexpr std::string_view kCategory = "upcast";
};
struct Asking : Upcast {
  static constexpr std::string_view kCategory = "asking";
};

class UpcastTagsTest : public RuntimeTest {};

TEST_F(UpcastTagsTest, AStoredEventIsFoundWithItsCurrentType) {
  ASSERT_TRUE(Executor<BeforeUpcast>(*partition_).ExecuteAndWait("1", runtime::Open("ada"), {}).ok());
  Reopen();
  codec::Upcasters upcasters;
  upcasters.Rename("daybook_test.v1.Opened", "daybook_test.v1.Between");
  upcasters.AddRaw("daybook_test.v1.Between", "daybook_test.v1.Deposited",
                   [](std::string_view /*old*/) { return Deposit(0, "ada").SerializeAsString(); });
  Executor<Upcast> own(*partition_, {.upcasters = upcasters});
  Executor<Asking> other(*partition_);
  const daybook_test::v1::Withdraw ask;
  EXPECT_EQ(own.ExecuteAndWait("2", ask, {})->rejection.value_or(Reject()).message, "daybook_test.v1.Deposited");
  EXPECT_EQ(other.ExecuteAndWait("2", ask, {})->rejection.value_or(Reject()).message, "daybook_test.v1.Deposited");
}

TEST_F(UpcastTagsTest, AStoredEventOfAnUnknownTypeFailsTheDecision) {
  ASSERT_TRUE(Executor<BeforeUpcast>(*partition_).ExecuteAndWait("1", runtime::Open("ada"), {}).ok());
  Reopen();
  const auto outcome = Executor<Upcast>(*partition_).ExecuteAndWait("2", daybook_test::v1::Withdraw(), {});
  EXPECT_EQ(ReasonOf(outcome.status()), "UNKNOWN_EVENT_TYPE") << outcome.status();
}

// The memory of stored events is reused for later ones.
TEST_F(TagsTest, AnEventInheritsNothingFromAnEarlierOne) {
  for (int i = 0; i < 20; ++i) {
    const std::string owner = absl::StrCat("owner-", i);
    const Outcome tagged = named_->ExecuteAndWait(owner, runtime::Open(owner), {.actor = "somebody"});
    ASSERT_TRUE(tagged.ok());
    ASSERT_EQ(OpenFor("other", owner)->event_count, 0u);
    const Outcome plain = accounts_->ExecuteAndWait(owner, runtime::Open("x"), {});
    ASSERT_TRUE(plain.ok());
    EXPECT_EQ(*store_->FindTag(Named::TagOf(owner)), tagged->position);
    const std::unique_ptr<store::EventCursor> last = store_->ReadAll(plain->position);
    ASSERT_TRUE(*last->Next());
    EXPECT_EQ(last->event().envelope.find("somebody"), std::string_view::npos);
    EXPECT_EQ(last->event().data.find("owner-"), std::string_view::npos);
  }
}

TEST_F(TagsTest, TwoCommandsOfOneBatchCannotBothTakeIt) {
  {
    const CommandBatch batch(*partition_);
    for (const char* const key : {"1", "2", "3"}) {
      named_->Execute(key, runtime::Open("ada"), {}, answers_.Named(key));
    }
  }
  const auto answers = answers_.Wait(3);
  EXPECT_EQ(answers[0].second->result, Result::kCommitted);
  EXPECT_EQ(answers[1].second->result, Result::kRejected);
  EXPECT_EQ(answers[2].second->result, Result::kRejected);
}

TEST_F(TagsTest, GoesRedWhenStagedTagsAreNotLookedUp) {
  const testing::SeededBug bug("staged_tags_ignored");
  {
    const CommandBatch batch(*partition_);
    for (const char* const key : {"1", "2"}) named_->Execute(key, runtime::Open("ada"), {}, answers_.Named(key));
  }
  for (const auto& [name, outcome] : answers_.Wait(2)) EXPECT_EQ(outcome->result, Result::kCommitted) << name;
}

TEST_F(TagsTest, SixteenClientsRaceAThousandTimesAndOneWins) {
  constexpr int kClients = 16;
  constexpr int kNames = 1000;
  std::vector<std::atomic<int>> winners(kNames);
  std::atomic<int> open{kClients * kNames};
  absl::Notification all;
  {
    std::vector<std::jthread> clients;
    for (int client = 0; client < kClients; ++client) {
      clients.emplace_back([&, client] {
        for (int name = 0; name < kNames; ++name) {
          named_->Execute(absl::StrCat(name, "-", client), runtime::Open(absl::StrCat(name)), {},
                          [&, name](const Outcome& outcome) {
                            if (outcome.ok() && outcome->result == Result::kCommitted) ++winners[name];
                            if (--open == 0) all.Notify();
                          });
        }
      });
    }
  }
  all.WaitForNotification();
  for (int name = 0; name < kNames; ++name) ASSERT_EQ(winners[name], 1) << name;
}

TEST_F(TagsTest, AStoreWithoutTagsTakesNoEventThatHasSome) {
  class Without final : public PassingStore {
   public:
    using PassingStore::PassingStore;
    // NOLINTBEGIN(bugprone-parent-virtual-call): the defaults are what a store without tags does
    absl::StatusOr<Position> FindTag(std::string_view tag) override { return EventStore::FindTag(tag); }
    absl::Status AddTags(const store::TagPositions& tags) override { return EventStore::AddTags(tags); }
    absl::Status CheckTags() const override { return EventStore::CheckTags(); }
    // NOLINTEND(bugprone-parent-virtual-call)
  };
  Without without(*store_);
  auto partition = Partition::Start(Options(), without);
  ASSERT_TRUE(partition.ok()) << partition.status();
  Executor<Named> named(**partition);
  EXPECT_EQ(named.ExecuteAndWait("1", runtime::Open("ada"), {}).status().code(), absl::StatusCode::kUnimplemented);
  EXPECT_EQ(named.ExecuteAndWait("1", Deposit(0, "ada"), {}).status().code(), absl::StatusCode::kUnimplemented);
  EXPECT_EQ(store_->DurableWatermark(), Position());
  EXPECT_TRUE((*partition)->health().ok());
}

// Does what a release does whose aggregate has no TagsOf: starts, and opens `key` for `owner`.
void StoreWithoutTags(store::EventStore& store, std::string_view key, const std::string& owner) {
  const codec::EventCodec<Named::Event> codec;
  daybook_test::v1::Opened opened;
  opened.set_owner(owner);
  store::Batch batch;
  batch.epoch = *store.ClaimEpoch();
  batch.appends.push_back({StreamId(Named::kCategory, key), store::ExpectedRevision::NoStream(), {}});
  batch.appends.back().events.push_back({codec.TypeOf(opened), "", codec.Encode(opened)});
  ASSERT_TRUE(store.Append(batch).ok());
}

// Counts the events whose tags TagStoredEvents asks for. It outlives the category.
class TagReader {
 public:
  TaggedCategory category() {
    TaggedCategory category = TaggedCategoryOf<Named>();
    category.tags_of = [this, tags_of = category.tags_of](std::string_view type, std::string_view data) {
      ++events_;
      return tags_of(type, data);
    };
    return category;
  }
  int events() const { return events_; }

 private:
  int events_ = 0;
};

// Releases with and without TagsOf take turns at one log.
class StoredTagsTest : public TagsTest {
 protected:
  void SetUp() override {
    TagsTest::SetUp();
    Stop();
  }
  void Stop() {
    named_.reset();
    accounts_.reset();
    partition_.reset();
  }
  // Returns how many events it looked at.
  int StartWithTags() {
    TagReader reader;
    PartitionOptions options = Options();
    const absl::StatusOr<WriterEpoch> epoch = TagStoredEvents(*store_, {reader.category()});
    EXPECT_TRUE(epoch.ok()) << epoch.status();
    options.epoch = *epoch;
    Reopen(options);
    named_.emplace(*partition_);
    return reader.events();
  }
};

TEST_F(StoredTagsTest, EventsFromBeforeTheAggregateHadTagsAreFound) {
  StoreWithoutTags(*store_, "1", "ada");
  EXPECT_EQ(StartWithTags(), 1);
  EXPECT_EQ(OpenFor("2", "ada")->rejection->reason, "OWNER_TAKEN");
  EXPECT_EQ(OpenFor("2", "eve")->result, Result::kCommitted);
}

TEST_F(StoredTagsTest, EventsOfAReleaseWithoutTagsAreFound) {
  EXPECT_EQ(StartWithTags(), 0);
  EXPECT_EQ(OpenFor("1", "ada")->result, Result::kCommitted);
  Stop();
  StoreWithoutTags(*store_, "2", "eve");
  StoreWithoutTags(*store_, "3", "joe");
  EXPECT_EQ(StartWithTags(), 3);  // all since the last start with tags
  for (const char* const owner : {"ada", "eve", "joe"}) {
    EXPECT_EQ(OpenFor("4", owner)->rejection->reason, "OWNER_TAKEN") << owner;
  }
  Stop();
  EXPECT_EQ(StartWithTags(), 0);
}

// Dies at its n-th write, before or after it is durable.
class MortalStore final : public PassingStore {
 public:
  enum class Death { kBefore, kAfter };
  MortalStore(store::EventStore& real, int writes, Death death) : PassingStore(real), left_(writes), death_(death) {}

  absl::StatusOr<store::Appended> Append(const store::Batch& batch) override {
    return Write([&] { return PassingStore::Append(batch); });
  }
  absl::StatusOr<WriterEpoch> ClaimEpoch() override {
    return Write([&] { return PassingStore::ClaimEpoch(); });
  }
  absl::Status AddTags(const store::TagPositions& tags) override {
    return Write([&] { return PassingStore::AddTags(tags); });
  }

 private:
  template <class Effect>
  std::invoke_result_t<Effect> Write(const Effect& effect) {
    if (--left_ > 0) return effect();
    if (left_ == 0 && death_ == Death::kAfter) effect().IgnoreError();
    return absl::UnavailableError("killed");
  }

  int left_;
  const Death death_;
};

// Whichever of its writes was the last, the next start finds what a release without tags writes before or after it.
TEST_F(StoredTagsTest, AStartThatIsKilledForgetsNoReleaseWithoutTags) {
  bool finished = false;
  for (int writes = 1; !finished; ++writes) {
    for (const MortalStore::Death death : {MortalStore::Death::kBefore, MortalStore::Death::kAfter}) {
      SCOPED_TRACE(::testing::Message() << "killed at write " << writes
                                        << (death == MortalStore::Death::kAfter ? ", after it" : ""));
      store_ = NewTestedStore();
      ASSERT_TRUE(TagStoredEvents(*store_, {TaggedCategoryOf<Named>()}).ok());
      StoreWithoutTags(*store_, "1", "ada");
      MortalStore mortal(*store_, writes, death);
      finished = TagStoredEvents(mortal, {TaggedCategoryOf<Named>()}).ok();
      StoreWithoutTags(*store_, "2", "eve");
      ASSERT_TRUE(TagStoredEvents(*store_, {TaggedCategoryOf<Named>()}).ok());
      EXPECT_EQ(*store_->FindTag(Named::TagOf("ada")), Position(1));
      EXPECT_EQ(*store_->FindTag(Named::TagOf("eve")), Position(2));
    }
  }
}

TEST_F(StoredTagsTest, AfterAStartThatWasKilledTheLogIsNotReadAgain) {
  for (int writes = 1; writes <= 3; ++writes) {
    store_ = NewTestedStore();
    StoreWithoutTags(*store_, "1", "ada");
    ASSERT_TRUE(TagStoredEvents(*store_, {TaggedCategoryOf<Named>()}).ok());
    MortalStore mortal(*store_, writes, MortalStore::Death::kAfter);
    EXPECT_FALSE(TagStoredEvents(mortal, {TaggedCategoryOf<Named>()}).ok());
    TagReader reader;
    ASSERT_TRUE(TagStoredEvents(*store_, {reader.category()}).ok());
    EXPECT_EQ(reader.events(), 0) << "killed at write " << writes;
  }
}

TEST_F(StoredTagsTest, ANoteOfAnEarlierFormIsNotTrusted) {
  StoreWithoutTags(*store_, "1", "ada");
  store::Batch note;
  note.epoch = *store_->ClaimEpoch();
  note.inputs = {{"daybook.tags/named", "all"}};
  ASSERT_TRUE(store_->Append(note).ok());
  EXPECT_EQ(StartWithTags(), 1);
}

TEST(TagsSpecTest, TagsAreGiven) {
  using NamedSpec = testing::Spec<Named>;
  const TaggedEvent opened = {StreamId("named", "1"), "daybook_test.v1.Opened", Position(7)};
  NamedSpec()
      .GivenTagged("owner:ada", opened)
      .When(runtime::Open("ada"))
      .ThenRejected(Code::kAlreadyExists, "OWNER_TAKEN");
  daybook_test::v1::Opened event;
  event.set_owner("eve");
  NamedSpec().GivenTagged("owner:ada", opened).When(runtime::Open("eve")).Then(event);
}

}  // namespace
}  // namespace daybook::runtime
