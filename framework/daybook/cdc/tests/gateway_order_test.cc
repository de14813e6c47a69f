// Rule R1: which of two changes is the newer, also when the source's log positions begin again.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/strings.h"
#include "daybook/cdc/internal/row_store.h"
#include "daybook/cdc/tests/gateway_fixture.h"

namespace daybook::cdc {
namespace {

using test::ChangeMaker;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

constexpr std::int64_t kOldServer = 9'000'000'000;
constexpr std::int64_t kNewServer = 50'000'000;

class GatewayOrderTest : public test::GatewayFixture {
 protected:
  struct Owner {
    int id = 1;
    std::string name;
    char operation = 'u';
    std::int64_t lsn = 0;
    std::int64_t time_ms = 1'700'000'000'000;
    std::string sequence;  // the first element, "" = null
    std::string snapshot = "false";
    int partition = 0;
  };
  Record Make(const Owner& o) {
    const std::string after =
        o.operation == 'd' ? "null" : absl::StrCat("{\"id\":", o.id, ",\"name\":\"", o.name, "\"}");
    const std::string first = o.sequence.empty() ? "null" : absl::StrCat("\\\"", o.sequence, "\\\"");
    return make_.Raw("bos.public.owner", ChangeMaker::KeyOf(o.id),
                     absl::StrCat("{\"before\":null,\"after\":", after, ",\"source\":{\"connector\":\"postgresql\",",
                                  "\"schema\":\"public\",\"table\":\"owner\",\"snapshot\":\"", o.snapshot,
                                  "\",\"ts_ms\":", o.time_ms, ",\"sequence\":\"[", first, ",\\\"", o.lsn, "\\\"]\",",
                                  "\"lsn\":", o.lsn, "},\"op\":\"", std::string(1, o.operation), "\"}"),
                     o.partition);
  }
  Record Read(int id, const std::string& name, std::int64_t lsn, const std::string& phase = "true", int partition = 0) {
    return Make({.id = id, .name = name, .operation = 'r', .lsn = lsn, .snapshot = phase, .partition = partition});
  }
  std::uint64_t Missing() {
    for (int i = 0; i < 100; ++i) {
      const absl::StatusOr<bool> done = gateway_->CheckSnapshot(1000);
      EXPECT_EQ(done.status(), absl::OkStatus());
      if (!done.ok() || *done) break;
    }
    return gateway_->snapshot_check().missing;
  }
};

TEST_F(GatewayOrderTest, AFullSnapshotBelowWhatIsStoredBeginsANewCount) {
  EXPECT_EQ(Sent({make_.Owner(1, "Ann", kOldServer), make_.Owner(2, "Bob", kOldServer + 8),
                  make_.Owner(3, "Eve", kOldServer + 16), make_.Owner(5, "Old", kOldServer + 24)})
                .size(),
            4u);
  EXPECT_THAT(
      Sent({Read(1, "Ann", kNewServer, "first"), Read(2, "Bob", kNewServer), Read(3, "Eve", kNewServer, "last")}),
      IsEmpty());
  EXPECT_EQ(counters().source_restarts, 1u);
  EXPECT_THAT(Sent({make_.Owner(1, "Anna", kNewServer + 8, "", 'u'), make_.Delete("owner", 3, kNewServer + 16),
                    make_.Owner(4, "Dan", kNewServer + 24)}),
              UnorderedElementsAre("owner/1 Anna [] {}", "owner/3 forgotten", "owner/4 Dan [] {}"));
  // Deleted while the database moved, so that no change tells of it.
  EXPECT_EQ(Missing(), 1u);
  EXPECT_THAT(gateway_->snapshot_check().rows, ElementsAre("public.owner 5"));
  // A key that the new server gives out again is another row.
  EXPECT_THAT(Sent({make_.Owner(5, "New", kNewServer + 32)}), ElementsAre("owner/5 New [] {}"));
  EXPECT_EQ(gateway_->snapshot_check().missing, 0u);
}

TEST_F(GatewayOrderTest, ARestartIsKnownAfterTheGatewaysRestart) {
  EXPECT_EQ(Sent({make_.Owner(1, "Ann", kOldServer)}).size(), 1u);
  EXPECT_THAT(Sent({Read(1, "Ann", kNewServer, "last")}), IsEmpty());
  Open();
  EXPECT_EQ(counters().source_restarts, 1u);
  EXPECT_THAT(Sent({make_.Owner(1, "Eve", kNewServer + 8, "", 'u')}), ElementsAre("owner/1 Eve [] {}"));
  EXPECT_THAT(Sent({make_.Owner(1, "Old", kNewServer + 4, "", 'u')}), IsEmpty());
}

// Rows and positions as the first release wrote them.
TEST_F(GatewayOrderTest, ARestartIsNoticedOnDataOfAnEarlierVersion) {
  EXPECT_EQ(Sent({make_.Owner(1, "Ann", kOldServer)}).size(), 1u);
  const store::TableId rows = *kv_->OpenTable("cdc.rows");
  const store::TableId state = *kv_->OpenTable("cdc.state");
  store::WriteBatch batch;
  for (const auto cursor = kv_->Scan(rows, "", ""); *cursor->Next();) {
    internal::StoredRow row;
    ASSERT_TRUE(internal::DecodeRow(cursor->value(), row));
    std::string added;
    for (const std::uint64_t number : {row.count, row.committed_before, static_cast<std::uint64_t>(row.time_us),
                                       row.lsn_before_delete, static_cast<std::uint64_t>(row.times.inserted_us)}) {
      AppendVarint(added, number);
    }
    ASSERT_TRUE(cursor->value().ends_with(added));
    std::string earlier(cursor->value().substr(0, cursor->value().size() - added.size()));
    earlier[0] = 1;
    batch.Put(rows, cursor->key(), earlier);
  }
  for (const auto cursor = kv_->Scan(state, "p", "q"); *cursor->Next();) {
    std::string_view rest = cursor->value();
    std::uint64_t number = 0;
    ASSERT_TRUE(ConsumeVarint(rest, number) && ConsumeVarint(rest, number));
    batch.Put(state, cursor->key(), cursor->value().substr(0, cursor->value().size() - rest.size()));
  }
  ASSERT_EQ(kv_->Write(batch, store::Durability::kSynced), absl::OkStatus());
  Open();
  EXPECT_THAT(Sent({make_.Owner(1, "Old", kOldServer - 8, "", 'u')}), IsEmpty());
  EXPECT_THAT(Sent({Read(1, "Ann", kNewServer, "last"), make_.Owner(1, "Eve", kNewServer + 8, "", 'u')}),
              ElementsAre("owner/1 Eve [] {}"));
  EXPECT_EQ(counters().source_restarts, 1u);
}

TEST_F(GatewayOrderTest, ARestartIsNoticedWhereOnlySnapshotsWereRead) {
  EXPECT_EQ(Sent({Read(1, "Ann", kOldServer, "first"), Read(2, "Bob", kOldServer, "last")}).size(), 2u);
  EXPECT_THAT(Sent({Read(1, "Ann", kNewServer, "last")}), IsEmpty());
  EXPECT_EQ(counters().source_restarts, 1u);
  EXPECT_EQ(Missing(), 1u);
}

TEST_F(GatewayOrderTest, APartitionThatIsBehindJoinsTheNewCountInItsOwnTime) {
  const auto in = [this](int id, const std::string& name, std::int64_t lsn) {
    return Make({.id = id, .name = name, .operation = 'u', .lsn = lsn, .partition = 1});
  };
  EXPECT_EQ(Sent({make_.Owner(1, "Ann", kOldServer), in(2, "Bob", kOldServer + 8)}).size(), 2u);
  EXPECT_THAT(Sent({Read(1, "Ann", kNewServer, "last")}), IsEmpty());
  EXPECT_THAT(Sent({in(2, "Rob", kOldServer + 16)}), ElementsAre("owner/2 Rob [] {}"));  // from before the move
  EXPECT_THAT(Sent({Read(2, "Rob", kNewServer, "true", 1)}), IsEmpty());
  EXPECT_THAT(Sent({in(2, "Robin", kNewServer + 8)}), ElementsAre("owner/2 Robin [] {}"));
  EXPECT_EQ(counters().source_restarts, 1u);
  EXPECT_EQ(Missing(), 0u);
}

TEST_F(GatewayOrderTest, TheDatabaseMayMoveTwice) {
  EXPECT_EQ(Sent({make_.Owner(1, "Ann", kOldServer)}).size(), 1u);
  for (const std::int64_t lsn : {kNewServer, kNewServer / 2}) {
    EXPECT_THAT(Sent({Read(1, "Ann", lsn, "last")}), IsEmpty());
    EXPECT_EQ(Sent({make_.Owner(1, absl::StrCat("Ann", lsn), lsn + 8, "", 'u')}).size(), 1u);
    EXPECT_EQ(Sent({make_.Owner(1, "Ann", lsn + 16, "", 'u')}).size(), 1u);
  }
  EXPECT_EQ(counters().source_restarts, 2u);
}

TEST_F(GatewayOrderTest, WithoutASnapshotALaterCommitAtALowerPositionBeginsANewCount) {
  EXPECT_EQ(Sent({Make({.name = "Ann", .operation = 'c', .lsn = kOldServer})}).size(), 1u);
  EXPECT_THAT(Sent({Make({.name = "Eve", .lsn = kNewServer, .time_ms = 1'700'000'000'500})}),
              ElementsAre("owner/1 Eve [] {}"));
  EXPECT_EQ(counters().source_restarts, 1u);
  EXPECT_THAT(Sent({Make({.operation = 'd', .lsn = kNewServer + 8, .time_ms = 1'700'000'000'600})}),
              ElementsAre("owner/1 forgotten"));
}

TEST_F(GatewayOrderTest, ASnapshotTakenAgainOnTheSameServerIsNoRestart) {
  EXPECT_EQ(Sent({Read(1, "Ann", 100, "last"), make_.Owner(1, "Eve", 110, "", 'u')}).size(), 1u);
  EXPECT_THAT(Sent({Read(1, "Eve", 110, "last"), make_.Owner(1, "Old", 105, "", 'u')}), IsEmpty());
  EXPECT_EQ(counters().source_restarts, 0u);
}

TEST_F(GatewayOrderTest, AnInsertThatOverlapsTheDeleteOfItsKeyIsTheNewer) {
  const Record create = Make({.name = "Ann", .operation = 'c', .lsn = 10, .sequence = "5"});
  const Owner gone{.operation = 'd', .lsn = 40, .sequence = "20"};
  const Owner again{.name = "Bob", .operation = 'c', .lsn = 30, .sequence = "50"};
  EXPECT_THAT(Sent({create}), ElementsAre("owner/1 Ann [] {}"));
  EXPECT_THAT(Sent({Make(gone), Make(again)}), ElementsAre("owner/1 Bob [] {}"));
  EXPECT_THAT(Sent({Make(gone), Make(again)}), IsEmpty());  // delivered again
  EXPECT_THAT(Sent({Make({.name = "Eve", .lsn = 60, .sequence = "55"})}), ElementsAre("owner/1 Eve [] {}"));
}

TEST_F(GatewayOrderTest, WithoutASequenceAnInsertNeverSeenBeforeIsNewerThanTheDelete) {
  EXPECT_EQ(Sent({make_.Owner(1, "Ann", 10)}).size(), 1u);
  EXPECT_THAT(Sent({make_.Delete("owner", 1, 40)}), ElementsAre("owner/1 forgotten"));
  EXPECT_THAT(Sent({make_.Owner(1, "Ann", 10)}), IsEmpty());  // delivered again
  EXPECT_THAT(Sent({make_.Owner(1, "Bob", 30)}), ElementsAre("owner/1 Bob [] {}"));
  EXPECT_EQ(counters().source_restarts, 0u);
}

// A gateway with a new directory reads the request to forget a row before the row itself.
TEST_F(GatewayOrderTest, WhatWasForgottenOnRequestStaysForgottenWhenEverythingIsReadAgain) {
  options_.replay_topic = "bos.replay";
  const auto at = [](Record record, std::int64_t time_ms) {
    record.timestamp_ms = time_ms;
    return record;
  };
  const Record request = make_.Raw("bos.replay", ChangeMaker::KeyOf(1),
                                   R"({"op":"d","source":{"schema":"public","table":"owner","lsn":50}})");
  EXPECT_THAT(Sent({at(request, 2000)}), IsEmpty());
  Open();
  EXPECT_THAT(Sent({at(Read(1, "Ann", kOldServer, "last"), 1000), at(make_.Owner(1, "Eve", kOldServer + 8), 1500)}),
              IsEmpty());
  EXPECT_NE(gateway_->snapshot_check().stage, SnapshotCheck::Stage::kNone);
  EXPECT_THAT(Sent({at(make_.Owner(1, "Bob", kOldServer + 16), 3000)}), ElementsAre("owner/1 Bob [] {}"));
  EXPECT_THAT(Sent({at(make_.Owner(1, "Rob", kOldServer + 24, "", 'u'), 1000)}), ElementsAre("owner/1 Rob [] {}"));
}

TEST_F(GatewayOrderTest, ATombstoneWhoseDeleteWasCompactedAwayDeletes) {
  const auto tombstone = [this](int id) { return make_.Raw("bos.public.owner", ChangeMaker::KeyOf(id), std::nullopt); };
  EXPECT_EQ(Sent({make_.Owner(1, "Ann", 10), make_.Owner(2, "Bob", 20), make_.Note(7, 2, "a", 30)}).size(), 2u);
  EXPECT_THAT(Sent({tombstone(1)}), ElementsAre("owner/1 forgotten"));
  EXPECT_THAT(Sent({tombstone(1), tombstone(99)}), IsEmpty());
  EXPECT_THAT(Sent({make_.Raw("bos.public.note", ChangeMaker::KeyOf(7), std::nullopt)}),
              ElementsAre("owner/2 Bob [] {}"));
  // The same key may come back, at whatever position.
  EXPECT_THAT(Sent({make_.Owner(1, "Eve", 5)}), ElementsAre("owner/1 Eve [] {}"));
}

TEST_F(GatewayOrderTest, ATombstoneDeliveredAgainBehindItsDeleteDeletesNothing) {
  EXPECT_EQ(Sent({make_.Owner(1, "Ann", 10)}).size(), 1u);
  const auto tombstone = [this] { return make_.Raw("bos.public.owner", ChangeMaker::KeyOf(1), std::nullopt); };
  EXPECT_THAT(Sent({make_.Delete("owner", 1, 20), tombstone(), make_.Owner(1, "Bob", 30)}),
              ElementsAre("owner/1 Bob [] {}"));
  EXPECT_THAT(Sent({make_.Delete("owner", 1, 20)}), IsEmpty());
  Open();  // between the two
  EXPECT_THAT(Sent({tombstone(), make_.Owner(1, "Bob", 30)}), IsEmpty());
}

// REPLICA IDENTITY USING INDEX: Debezium has only zero values for the primary key.
TEST_F(GatewayOrderTest, ADeleteThatDoesNotNameItsRowIsSetAside) {
  EXPECT_EQ(Sent({make_.Owner(5, "Ann", 10)}).size(), 1u);
  EXPECT_THAT(Sent({make_.Delete("owner", 0, 20)}), IsEmpty());
  EXPECT_EQ(counters().dead_letters, 1u);
  EXPECT_EQ(Sent({make_.Owner(0, "Zero", 30)}).size(), 1u);  // a row may have that key
  EXPECT_THAT(Sent({make_.Delete("owner", 0, 40)}), ElementsAre("owner/0 forgotten"));
  EXPECT_EQ(counters().dead_letters, 1u);
}

}  // namespace
}  // namespace daybook::cdc
