#include "daybook/bus/internal/send_and_wait.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/subscriptions/tests/listening.h"
#include "daybook/topics/listen.h"
#include "daybook_test/v1/sale.pb.h"

namespace daybook::listening {
namespace {

struct OnSales {
  static constexpr std::string_view kName = "tabs";
  using Other = subscriptions::CloudEvent<"sale*">;
  using Note = subscriptions::CloudEvent<"sale.note*">;
  using Made = subscriptions::CloudEvent<"sale", pb::Sale>;
  using Input = std::variant<Other, Note, Made>;

  static void Deposit(std::string_view key, std::int64_t cents, subscriptions::Commands& out) {
    out.Send<Account>(key, runtime::Open());
    out.Send<Account>(key, runtime::Deposit(cents));
  }
  static void On(const Made& event, subscriptions::Commands& out) {
    Deposit(event.Attribute("subject"), event.data.total_cents(), out);
  }
  static void On(const Note& event, subscriptions::Commands& out) { Deposit("a", std::ssize(event.data), out); }
  static absl::Status On(const Other& event, subscriptions::Commands& out) {
    if (has_bugs) return absl::InvalidArgumentError("On has a bug");
    Deposit(event.Attribute("tenant"), event.time.millis(), out);
    return absl::OkStatus();
  }
};

class ForeignListenTest : public ::testing::Test {
 protected:
  static constexpr char kTopic[] = "shop";

  void SetUp() override {
    has_bugs = true;
    ASSERT_EQ(bus_->admin().CreateTopic({.topic = kTopic, .partitions = 2}, absl::Minutes(1)), absl::OkStatus());
  }
  // All events have the same id, as with Debezium's converter.
  static std::string Structured(const std::string& type, const std::string& data) {
    return absl::StrCat(R"({"specversion":"1.0","id":"1","source":"/shop","subject":"a","tenant":"uk",)",
                        R"("time":"1970-01-01T00:00:07Z","type":")", type, R"(","data":)", data, "}");
  }
  static std::string Sale(int cents) { return Structured("sale", absl::StrCat(R"({"totalCents":)", cents, "}")); }
  void Send(std::optional<std::string_view> value, const std::vector<bus::Header>& headers = {}) {
    bus::OutgoingRecord record = {.topic = kTopic, .value = value, .headers = headers};
    record.partition = partition_;
    record.timestamp = Timestamp::FromMillis(--time_ms_);  // backwards, as in a backfill
    ASSERT_EQ(bus::SendAndWait(*bus_, "test", {&record, 1}, absl::Minutes(1)), absl::OkStatus());
  }
  void ListenToTopic() { accounts_.Start(topics::Listen<OnSales>(*bus_, {kTopic})); }
  void Resume() {
    accounts_.Await("/readyz?verbose", "LOG_REPLACED");
    EXPECT_EQ(accounts_.Send("POST", "/listeners/tabs:resume").status, 200);
  }

  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  bus::BusPartition partition_{0};
  std::int64_t time_ms_ = 1000;
  Service accounts_;
};

TEST_F(ForeignListenTest, TheMostSpecificHandlerGetsEachEventOnceInBothModes) {
  const std::vector<bus::Header> binary = {{"ce_specversion", "1.0"}, {"ce_id", "1"},
                                           {"ce_source", "/shop"},    {"ce_type", "sale"},
                                           {"ce_subject", "a"},       {"content-type", "application/json"}};
  Send(Sale(1));
  Send(R"({"total_cents":2,"undeclared":[]})", binary);
  Send(Structured("refund", "{}"));
  Send(std::nullopt);
  ListenToTopic();
  accounts_.AwaitDeposits("a", "1 2");
  accounts_.AwaitCount("events", "skipped", 1);
  ListenToTopic();
  Send(R"({"totalCents":1})", binary);  // the first event again
  Send(Structured("sale.noted", "[0]"));
  accounts_.AwaitDeposits("a", "1 2 3");
  EXPECT_THAT(accounts_.Letters(), ::testing::IsEmpty());
}

TEST_F(ForeignListenTest, EqualRowsOfTwoTablesAreTwoEventsButARetryIsARepeat) {
  for (const char* const extension :
       {R"("iodebeziumtable":"a")", R"("iodebeziumtable":"b")", R"("iodebeziumtable":"b","attempt":2)",
        R"("sequence":"1")", R"("sequence":"2")"}) {
    Send(absl::StrCat("{", extension, ",", Sale(1).substr(1)));
  }
  Send(Sale(2));
  ListenToTopic();
  accounts_.AwaitDeposits("a", "1 1 1 1 2");
}

TEST_F(ForeignListenTest, ADeadLetterNamesItsCauseAndIsResentWithItsAttributes) {
  Send(Structured("sale.voided", "{}"));
  Send(Structured("sale", R"({"totalCents":1.5})"));
  Send(Structured("sale", "null"));
  Send("{}");
  ListenToTopic();
  accounts_.AwaitCount("events", "dead_lettered", 4);
  accounts_.Await("/dead-letters", "data/total_cents does not fit daybook_test.v1.Sale");
  accounts_.Await("/dead-letters", "NOT_A_CLOUD_EVENT");
  has_bugs = false;
  ListenToTopic();
  for (const std::string& id : accounts_.Letters()) accounts_.Send("POST", "/dead-letters/" + id + ":resend");
  accounts_.AwaitDeposits("uk", "7000");
  EXPECT_EQ(accounts_.Letters().size(), 3);
}

TEST_F(ForeignListenTest, ResumingSkipsSeenRecordsButNotBackdatedOnes) {
  Send(Sale(1));
  Send(Sale(2));
  ListenToTopic();
  accounts_.AwaitCount("events", "handled", 2);
  accounts_.Stop();
  Send(Sale(3));
  partition_ = bus::BusPartition(1);
  Send(Sale(9));
  ASSERT_TRUE(bus_->admin().DeleteRecords({kTopic, partition_}, bus::Offset(1), absl::Minutes(1)).ok());
  ListenToTopic();
  Resume();
  accounts_.AwaitDeposits("a", "1 2 3");
  accounts_.AwaitCount("events", "skipped", 2);
}

TEST_F(ForeignListenTest, AnArchiveGivesThePastAndNewEventsWithTheIdentityTheyHaveOnATopic) {
  Service archive;
  archive.present = [](const store::EventView& event) -> absl::StatusOr<std::optional<subscriptions::PresentedEvent>> {
    return subscriptions::ParseCloudEvent({}, Sale(static_cast<int>(event.position.value())), Timestamp());
  };
  archive.Start();
  archive.Order("x", 0);
  accounts_.Start(subscriptions::Listen<OnSales>({{archive.address()}}));
  accounts_.AwaitDeposits("a", "1");
  archive.Order("x", 0);
  accounts_.AwaitCount("events", "handled", 2);
  Send(Sale(2));
  Send(Sale(3));
  ListenToTopic();
  Resume();
  accounts_.AwaitDeposits("a", "1 2 3");
}

TEST_F(ForeignListenTest, ASourceOfTheWrongKindIsNamed) {
  Service tabs;
  tabs.Start();
  accounts_.Start(subscriptions::Listen<OnSales>({{tabs.address()}}));
  accounts_.Await("/readyz?verbose", "the source is not an archive");
  Send(Sale(1));
  accounts_.Start(topics::Listen<OnTabs>(*bus_, {kTopic}));
  accounts_.Await("/dead-letters", "subscriptions::CloudEvent");
}

TEST(ForeignDataTest, ExtendedJsonAndJsonNamesAreReadAtAnyDepth) {
  constexpr char kData[] = R"({"id":5,"_id":{"$oid":"65f0"},
      "parts":{"p":{"x":1,"totalCents":{"$numberLong":"9007199254740993"}}},
      "times":[{"$date":"1970-01-01T00:00:02Z"},{"$date":{"$numberLong":"-1500"}}]})";
  pb::Sale sale;
  ASSERT_EQ(subscriptions::internal::ReadForeignData(kData, sale), absl::OkStatus());
  EXPECT_EQ(sale.id(), "65f0");
  EXPECT_EQ(sale.parts().at("p").total_cents(), 9007199254740993);
  EXPECT_EQ(sale.times(0).seconds(), 2);
  EXPECT_EQ(sale.times(1).seconds(), -2);
  EXPECT_EQ(sale.times(1).nanos(), 500'000'000);
}

}  // namespace
}  // namespace daybook::listening
