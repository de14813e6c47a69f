#include "daybook/cluster/internal/journal_import.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/cluster/internal/instance.h"
#include "daybook/cluster/internal/journal_topic.h"
#include "daybook/cluster/internal/split_plan.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/internal/outbox_cursors.h"
#include "daybook/runtime/internal/partition_set.h"
#include "daybook/runtime/internal/placement.h"
#include "daybook/runtime/tests/harness.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::cluster::journal_import_test {
namespace {

using runtime::Account;
using runtime::Outcome;
using ::testing::HasSubstr;

constexpr std::size_t kPartitions = 4;
constexpr int kAccounts = 30;
constexpr char kJournal[] = "payees.journal";

CommandId OpeningOf(int account) { return runtime::IdOf(static_cast<std::uint64_t>(account), Clock::System().Now()); }

// All events of a stream, without their positions.
using Streams = std::map<std::string, std::vector<std::string>>;

void AddTo(Streams& streams, store::EventCursor& cursor) {
  while (true) {
    const absl::StatusOr<bool> more = cursor.Next();
    ASSERT_TRUE(more.ok()) << more.status();
    if (!*more) return;
    const store::EventView& event = cursor.event();
    streams[std::string(event.stream)].push_back(absl::StrCat(event.revision.value(), " ", event.index, "/",
                                                              event.count, " ", std::string(event.type), " ",
                                                              std::string(event.envelope), std::string(event.data)));
  }
}

// A service that ran alone, with so many logs, and the journal that takes it over.
class JournalImportTest : public ::testing::TestWithParam<std::size_t> {
 protected:
  void SetUp() override {
    const absl::Status made = bus_->admin().CreateTopic(JournalTopic(kJournal, kPartitions, 1), absl::Minutes(1));
    ASSERT_TRUE(made.ok()) << made;
    for (std::size_t i = 0; i < kPartitions; ++i) copies_.push_back(store::NewMemoryEventStore());
    RunAlone();
    for (std::size_t i = 0; i < GetParam(); ++i) {
      auto reader = store::RocksEventReader::Open(PathOf(i));
      ASSERT_TRUE(reader.ok()) << reader.status();
      AddTo(before_, *(*reader)->ReadAll(Position(1)));
      logs_.push_back(*std::move(reader));
    }
  }

  std::string PathOf(std::size_t log) const { return absl::StrCat(directory_.path(), "/", log); }

  void RunAlone() {
    std::vector<std::unique_ptr<store::EventStore>> stores;
    std::vector<std::unique_ptr<runtime::Partition>> parts;
    for (std::size_t i = 0; i < GetParam(); ++i) {
      const PartitionId partition(static_cast<std::uint32_t>(i));
      auto store = store::OpenRocksEventStore({.path = PathOf(i), .partition = partition});
      ASSERT_TRUE(store.ok()) << store.status();
      stores.push_back(*std::move(store));
      AddRows(*stores.back(), i);
      runtime::PartitionOptions options;
      options.partition = partition;
      auto part = runtime::Partition::Start(options, *stores.back());
      ASSERT_TRUE(part.ok()) << part.status();
      parts.push_back(*std::move(part));
    }
    const auto partition = *runtime::PartitionSet::Join(std::move(parts));
    runtime::Executor<Account> accounts(*partition);
    for (int i = 0; i < kAccounts; ++i) {
      ASSERT_TRUE(accounts.ExecuteAndWait(absl::StrCat(i), runtime::Open(), {.id = ids_[i] = OpeningOf(i)}).ok());
      ASSERT_TRUE(accounts.ExecuteAndWait(absl::StrCat(i), runtime::Deposit(i + 1, "", 3), {}).ok());
      ASSERT_TRUE(accounts.ExecuteAndWait(absl::StrCat(i), runtime::Withdraw(1000), {}).ok());
    }
  }
  static void AddRows(store::EventStore& log, std::size_t number) {
    store::Batch batch;
    std::string envelope;
    codec::EncodeEnvelope(EventMetadata(), envelope);
    batch.appends.push_back({StreamId("other", absl::StrCat(number)),
                             store::ExpectedRevision::NoStream(),
                             {{"t.Tagged", envelope, "1", {"mail:a", absl::StrCat("log:", number)}},
                              {"t.Tagged", envelope, "2", {"mail:a"}}}});
    batch.deadlines_set.push_back({Timestamp::FromMicros(17), "other/1", absl::StrCat(number), "payload"});
    batch.inputs.push_back({absl::StrCat("orders/", number), "41"});
    ASSERT_TRUE(log.Append(batch).ok());
  }

  absl::StatusOr<ImportReport> Import(ImportOptions options = {}) {
    options.journal = kJournal;
    options.partition_of = [this](const StreamId& stream) -> absl::StatusOr<PartitionId> {
      if (calls_left_ > 0) {
        --calls_left_;
        if (calls_left_ == 0) return absl::InternalError("PlacementOf threw");
      }
      return runtime::PartitionOf(stream, {}, kPartitions);
    };
    std::vector<const store::RocksEventReader*> logs;
    for (const auto& log : logs_) logs.push_back(log.get());
    std::vector<store::EventStore*> copies;
    for (const auto& copy : copies_) copies.push_back(copy.get());
    return ImportLogs(options, *bus_, logs, copies.size(), [&] { return copies; });
  }
  std::uint64_t Events() const {
    std::uint64_t events = 0;
    for (const auto& log : logs_) events += log->end().value();
    return events;
  }
  // An instance that has nothing but the journal.
  absl::StatusOr<std::unique_ptr<Instance>> OpenInstance() {
    std::vector<store::EventStore*> stores;
    for (std::size_t i = 0; i < kPartitions; ++i) {
      stores_.push_back(store::NewMemoryEventStore());
      stores.push_back(stores_.back().get());
    }
    InstanceOptions options;
    options.journal = kJournal;
    options.drain_timeout = absl::ZeroDuration();
    return Instance::Open(options, *bus_, stores);
  }
  // What an instance that keeps only some copies says when it is opened.
  absl::Status OpenWithSomeCopies() {
    std::array<MovingStore, kPartitions> moving;
    std::vector<MovingStore*> stores;
    for (MovingStore& store : moving) stores.push_back(&store);
    InstanceOptions options;
    options.journal = kJournal;
    options.copies = 2;
    options.folders.has = [](PartitionId) { return false; };
    return Instance::Open(options, *bus_, stores).status();
  }
  void ExpectTheSameFromTheJournal();

  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  const testing::TemporaryDirectory directory_;
  std::map<int, CommandId> ids_;
  Streams before_;
  std::vector<std::unique_ptr<store::RocksEventReader>> logs_;
  std::vector<std::unique_ptr<store::EventStore>> copies_;
  std::vector<std::unique_ptr<store::EventStore>> stores_;  // of instances
  std::uint64_t calls_left_ = 0;                            // until partition_of fails; 0 = it does not
};

void JournalImportTest::ExpectTheSameFromTheJournal() {
  const auto instance = OpenInstance();
  ASSERT_TRUE(instance.ok()) << instance.status();
  Streams after;
  std::size_t deadlines = 0;
  for (const auto& store : stores_) {
    AddTo(after, *store->ReadAll(Position(1)));
    deadlines += store->DueDeadlines(Timestamp::FromMicros(17), 100)->size();
  }
  EXPECT_EQ(after, before_);
  EXPECT_EQ(deadlines, GetParam());
  for (std::size_t i = 0; i < GetParam(); ++i) {
    EXPECT_EQ(stores_[i]->FindInputPosition(absl::StrCat("orders/", i))->value_or(""), "41");
    const StreamId stream("other", absl::StrCat(i));
    store::EventStore& store = *stores_[runtime::PartitionOf(stream, {}, kPartitions)->value()];
    const auto cursor = store.ReadStream(stream, Revision(1), store::Direction::kForwards);
    ASSERT_TRUE(*cursor->Next());
    EXPECT_EQ(*store.FindTag(absl::StrCat("log:", i)), cursor->event().position);
    EXPECT_GT(*store.FindTag("mail:a"), cursor->event().position);
  }

  runtime::Executor<Account> accounts((*instance)->partition());
  bus::CommandRouter router;
  router.Add(accounts);
  ASSERT_TRUE((*instance)->Start(router).ok());
  for (int i = 0; i < kAccounts; ++i) {
    const Outcome repeated = accounts.ExecuteAndWait(absl::StrCat(i), runtime::Open(), {.id = ids_[i]});
    ASSERT_TRUE(repeated.ok()) << repeated.status();
    EXPECT_TRUE(repeated->duplicate);
    EXPECT_EQ(repeated->revision, Revision(1));
    const Outcome next = accounts.ExecuteAndWait(absl::StrCat(i), runtime::Deposit(1), {});
    ASSERT_TRUE(next.ok()) << next.status();
    EXPECT_EQ(next->revision, Revision(5));
  }
  (*instance)->Stop(absl::ZeroDuration());
}

TEST_P(JournalImportTest, InstancesContinueWhereTheSingleOneEnded) {
  const absl::StatusOr<ImportReport> done = Import();
  ASSERT_TRUE(done.ok()) << done.status();
  EXPECT_EQ(done->events, Events());
  EXPECT_GE(done->outcomes, 2U * kAccounts);
  ExpectTheSameFromTheJournal();
}

TEST_P(JournalImportTest, CommandsWithExpiredOutcomesAreNotExecutedAgain) {
  ImportOptions options;
  options.outcome_retention = absl::ZeroDuration();
  ASSERT_EQ(Import(options).status(), absl::OkStatus());
  ExpectTheSameFromTheJournal();
}

TEST_P(JournalImportTest, AnInterruptedImportContinuesWithItsCopiesOrWithEmptyOnes) {
  for (const std::uint64_t written : {Events() / 3, Events(), Events() + kAccounts}) {
    calls_left_ = Events() + 1 + written;  // the logs are read once before anything is written
    EXPECT_EQ(Import().status().message(), "PlacementOf threw");
    const absl::StatusOr<std::unique_ptr<Instance>> early = OpenInstance();
    stores_.clear();
    EXPECT_EQ(ReasonOf(early.status()), "IMPORT_UNFINISHED") << early.status();
    EXPECT_EQ(ReasonOf(OpenWithSomeCopies()), "IMPORT_UNFINISHED");
    if (written == Events()) {
      for (auto& copy : copies_) copy = store::NewMemoryEventStore();
    }
  }
  calls_left_ = 0;
  for (int i = 0; i < 2; ++i) {  // a complete one is only compared
    const absl::StatusOr<ImportReport> done = Import();
    ASSERT_TRUE(done.ok()) << done.status();
    EXPECT_EQ(done->events, Events());
  }
  EXPECT_EQ(OpenWithSomeCopies(), absl::OkStatus());
  ExpectTheSameFromTheJournal();
}

TEST_P(JournalImportTest, TagsThatDecisionsWouldNoLongerFindAreRefused) {
  const absl::Status done = Import({.tagged = {"other"}, .spread = {"other"}}).status();
  if (GetParam() > 1) {  // they did not find them before, either
    EXPECT_THAT(std::string(done.message()), HasSubstr("without their tags"));
    return;
  }
  EXPECT_EQ(ReasonOf(done), "TAGS_IN_SEVERAL_PARTITIONS") << done;
  EXPECT_THAT(std::string(done.message()), HasSubstr("Give the aggregate a PlacementOf"));
}

TEST_P(JournalImportTest, AnOutboxKeepsItsOpenWorkInASplitAndMustHaveFinishedOtherwise) {
  const std::string source = "daybook.outbox/mails";
  const auto store_cursors = [&](std::uint64_t behind) {
    const std::uint64_t end = logs_.front()->end().value();
    logs_.front().reset();
    store::Batch batch;
    batch.inputs.push_back({source, absl::StrCat(end, " ", end - behind)});
    auto log = store::OpenRocksEventStore({.path = PathOf(0)}).value();
    batch.epoch = log->ClaimEpoch().value();
    ASSERT_TRUE(log->Append(batch).ok());
    log.reset();
    logs_.front() = store::RocksEventReader::Open(PathOf(0)).value();
  };
  store_cursors(1);
  if (kPartitions % GetParam() == 0) {
    ASSERT_TRUE(Import().ok());
    const PartitionId of_last =
        runtime::PartitionOf(StreamId(Account::kCategory, absl::StrCat(kAccounts - 1)), {}, kPartitions).value();
    for (std::size_t i = 0; i < kPartitions; ++i) {
      const std::uint64_t end = copies_[i]->DurableWatermark().value();
      EXPECT_EQ(copies_[i]->FindInputPosition(source).value(),
                absl::StrCat(end, " ", i == of_last.value() ? end - 1 : end));
    }
    return;
  }
  EXPECT_THAT(Import().status().ToString(), HasSubstr("the outbox mails has unfinished"));
  store_cursors(0);
  ASSERT_TRUE(Import().ok());
  EXPECT_EQ(copies_.front()->FindInputPosition(source).value(), std::nullopt);
}

TEST_P(JournalImportTest, AJournalThatIsInUseIsRefused) {
  ASSERT_TRUE(Import().ok());
  ExpectTheSameFromTheJournal();  // writes to it
  for (auto& copy : copies_) copy = store::NewMemoryEventStore();
  const absl::Status refused = Import().status();
  EXPECT_EQ(refused.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(std::string(refused.message()), HasSubstr("name a topic that is empty"));
}

TEST_P(JournalImportTest, AnotherDirectoryIsNotTakenForTheFirstOne) {
  ASSERT_TRUE(Import().ok());
  logs_.clear();
  const std::string path = directory_.path() + "/another";
  {
    const auto another = store::OpenRocksEventStore({.path = path});
    ASSERT_TRUE(another.ok()) << another.status();
    AddRows(**another, 1);
  }
  logs_.push_back(*store::RocksEventReader::Open(path));
  EXPECT_THAT(std::string(Import().status().message()), HasSubstr("differs from the data directory"));
}

TEST(JournalImportOfProcessesTest, AHeldAggregateOfAnOutboxStaysHeldInItsPartition) {
  using runtime::internal::OutboxProgress;
  const store::InputPosition input = OutboxProgress{{Position(2), Position(2)}, {Position(2)}}.ToInput("mails");
  std::string envelope;
  codec::EncodeEnvelope(EventMetadata(), envelope);
  internal::SplitPlan plan(1, 2);
  ASSERT_EQ(plan.AddLog({input}, Position(2)), absl::OkStatus());
  ASSERT_EQ(plan.AddEvent({"account/a", Revision(1), Position(1), 0, 1, "t.Opened", envelope, ""}, 0),
            absl::OkStatus());
  ASSERT_EQ(plan.AddEvent({"account/b", Revision(1), Position(2), 0, 1, "t.Opened", envelope, ""}, 1),
            absl::OkStatus());
  const auto progress_of = [&](std::size_t child) {
    return OutboxProgress::Parse(plan.Inherit(input, child)->value().value).value();
  };
  EXPECT_EQ(progress_of(0), (OutboxProgress{{Position(1), Position(1)}, {}, Position(1)}));
  EXPECT_EQ(progress_of(1), (OutboxProgress{{Position(1), Position(1)}, {Position(1)}}));
}

TEST(JournalImportOfProcessesTest, OpenOutboxWorkIsRefusedIfAnAtomicCommandIsSeparated) {
  EventMetadata part;
  const CommandId lead = OpeningOf(1);
  part.command_id = codec::PartCommandIdOf(lead, 0);
  part.causation_id = lead.ToString();
  std::string envelope;
  codec::EncodeEnvelope(part, envelope);
  const auto split = [&](const std::string& cursors, std::size_t lead_home, bool is_pinned = false) {
    internal::SplitPlan plan(1, 2, [&](std::string_view /*stream*/) { return is_pinned; });
    absl::Status status = plan.AddLog({{"daybook.outbox/mails", cursors}}, Position(2));
    status.Update(plan.AddEvent({"account/a", Revision(1), Position(1), 0, 1, "t.Debited", envelope, ""}, 0));
    status.Update(plan.AddEvent({"transfer/t", Revision(1), Position(2), 0, 1, "t.Begun", "", ""}, lead_home));
    return status.ok() ? plan.Finish({}) : status;
  };
  EXPECT_THAT(split("2 1", 1).ToString(), HasSubstr("atomic commands"));
  EXPECT_EQ(split("2 1", 0), absl::OkStatus());
  EXPECT_EQ(split("2 2", 1), absl::OkStatus());
  EXPECT_EQ(split("2 1", 1, /*is_pinned=*/true), absl::OkStatus());
}

TEST(JournalImportOfProcessesTest, TheyNeedAMultipleOfTheirPartitions) {
  const testing::TemporaryDirectory directory;
  std::string envelope;
  codec::EncodeEnvelope(EventMetadata(), envelope);
  std::vector<std::unique_ptr<store::RocksEventReader>> logs;
  std::vector<const store::RocksEventReader*> from;
  for (std::size_t i = 0; i < kPartitions; ++i) {
    const std::string path = absl::StrCat(directory.path(), "/", i);
    {
      const auto log =
          store::OpenRocksEventStore({.path = path, .partition = PartitionId(static_cast<std::uint32_t>(i))});
      ASSERT_TRUE(log.ok()) << log.status();
      store::Batch batch;
      const auto add = [&](const StreamId& stream, const std::string& type) {
        const store::EventData event = {type, envelope, "1", {}};
        batch.appends.push_back({stream, store::ExpectedRevision::NoStream(), {event}});
      };
      add(StreamId("relay", "~from"), "daybook.v1.ProcessDeclared");
      for (int relay = 0; relay < kAccounts; ++relay) {
        const StreamId stream("relay", absl::StrCat(relay));
        if (runtime::PartitionOf(stream, {}, kPartitions)->value() == i) add(stream, "daybook.v1.ProcessAdvanced");
      }
      ASSERT_TRUE((*log)->Append(batch).ok());
    }
    logs.push_back(*store::RocksEventReader::Open(path));
    from.push_back(logs.back().get());
  }
  for (const std::size_t partitions : {kPartitions + 1, kPartitions}) {
    const std::unique_ptr<bus::Bus> brokers = bus::NewMemoryBus();
    const bus::TopicSpec topic = JournalTopic(kJournal, static_cast<std::int32_t>(partitions), 1);
    ASSERT_TRUE(brokers->admin().CreateTopic(topic, absl::Minutes(1)).ok());
    std::vector<std::unique_ptr<store::EventStore>> stores;
    std::vector<store::EventStore*> copies;
    for (std::size_t i = 0; i < partitions; ++i) {
      copies.push_back(stores.emplace_back(store::NewMemoryEventStore()).get());
    }
    ImportOptions options;
    options.journal = kJournal;
    options.partition_of = [partitions](const StreamId& stream) {
      return runtime::PartitionOf(stream, {}, partitions);
    };
    const absl::Status done = ImportLogs(options, *brokers, from, copies.size(), [&] { return copies; }).status();
    if (partitions != kPartitions) {
      EXPECT_THAT(std::string(done.message()), HasSubstr("--partitions=4"));
      continue;
    }
    ASSERT_TRUE(done.ok()) << done;
    for (std::size_t i = 0; i < partitions; ++i) EXPECT_EQ(copies[i]->DurableWatermark(), logs[i]->end());
  }
}

INSTANTIATE_TEST_SUITE_P(Logs, JournalImportTest, ::testing::Values(1, 3),
                         [](const auto& info) { return absl::StrCat("From", info.param); });

}  // namespace
}  // namespace daybook::cluster::journal_import_test
