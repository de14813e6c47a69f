// What callers are told about a change that BOS has refused: never "none" if there may be one.
#include <gtest/gtest.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/synchronization/notification.h"
#include "beneficiary/api/tests/access_fixture.h"
#include "beneficiary/migration/write_back/refusal_reader.h"
#include "beneficiary/migration/write_back/tests/refusal_kit.h"
#include "daybook/app/internal/identifiers.h"
#include "daybook/app/pipeline.h"
#include "daybook/base/status.h"
#include "daybook/runtime/internal/forwarding_partition.h"

namespace beneficiary {

namespace app = daybook::app;
namespace runtime = daybook::runtime;
namespace {

using Found = absl::StatusOr<std::optional<write_back::v1::Refusal>>;

constexpr char kNone[] = R"({"refusal":null})";

std::string IdOf(const std::string& path) { return path.substr(path.rfind('/') + 1); }
std::string RefusalOf(const std::string& id) { return "/v1/beneficiaries/" + id + "/refusal"; }

class RefusalTest : public ApiTest {
 protected:
  RefusalTest() { settings_.partitions = 3; }
};

TEST_F(RefusalTest, IsShownWhileItWaitsAndLeavesTheBeneficiaryAsItIs) {
  const std::string path = Create();
  const std::string id = IdOf(path);
  const std::string other = IdOf(Create());
  const Reply before = Get(path);
  EXPECT_EQ(Get(RefusalOf(id)).body, kNone);

  StoreWriteBack(*engine_, id, Refused("BREAKS_A_RULE", {"name", "account 77"}));
  const Reply refused = Get(RefusalOf(id));
  EXPECT_EQ(refused.status, 200);
  EXPECT_EQ(refused.body, R"({"refusal":{"reason":"BREAKS_A_RULE","parts":["name","account 77"],)"
                          R"("changed_at":"2026-01-02T03:04:05.123456Z"}})");
  EXPECT_EQ(Get(RefusalOf(absl::AsciiStrToUpper(id))).body, refused.body);
  EXPECT_EQ(Get(RefusalOf(other)).body, kNone);
  const Reply after = Get(path);
  EXPECT_EQ(after.body, before.body);
  EXPECT_EQ(after.Header("ETag"), before.Header("ETag"));

  StoreWriteBack(*engine_, id, Refused("BOS_IS_AHEAD", {}));
  EXPECT_EQ(At(Get(RefusalOf(id)).body, "/refusal/parts"), "[]");
  StoreWriteBack(*engine_, id, "");  // a person has decided
  EXPECT_EQ(Get(RefusalOf(id)).body, kNone);
}

TEST_F(RefusalTest, TakesNoParameters) { EXPECT_EQ(Get(Create() + "/refusal?limit=1").status, 400); }

TEST_F(RefusalTest, AStateThatCannotBeReadIsAnError) {
  const std::string id = IdOf(Create());
  StoreWriteBack(*engine_, id, "\xff\xff");
  EXPECT_EQ(Get(RefusalOf(id)).status, 500);
}

TEST_F(RefusalTest, IsNotServedByAQueryService) {
  const std::string id = IdOf(Create());
  is_query_service_ = true;
  ASSERT_NO_FATAL_FAILURE(Start());
  EXPECT_EQ(ProblemOf(Get(RefusalOf(id))), "501 not-served-here");
}

TEST_F(RefusalTest, ABeneficiaryThatWriteBackHasBegunToSendIsNotErased) {
  const std::string path = Create();
  ASSERT_EQ(Write("DELETE", path).status, 204);
  StoreWriteBack(*engine_, IdOf(path), "");
  ASSERT_NO_FATAL_FAILURE(Start());
  EXPECT_EQ(ProblemOf(Write("POST", path + ":erase")), "409 kept-by-bos");
}

using RefusalAccessTest = AccessFixture;

TEST_F(RefusalAccessTest, IsForWhoMayReadThePresentClient) {
  const auto ask = [&](const std::string& read, const std::string& write) {
    return Get(RefusalOf(kId), {{"X-Caller-Identity", "ebo"}, {"X-Read-Clients", read}, {"X-Write-Clients", write}});
  };
  BosSays(SyncFor(kOtherClientId));
  StoreWriteBack(*engine_, kId, Refused("BREAKS_A_RULE", {"name"}));
  EXPECT_EQ(At(ask(kOtherClientId, "").body, "/refusal/reason"), "\"BREAKS_A_RULE\"");
  EXPECT_EQ(ask(kClientId, "*").status, 403);
}

// The log of an instance in a cluster, whose copy is behind for as long as the test says so.
class LaggingLog final : public app::SharedLog, public runtime::SharedPartition, public runtime::CommandTransport {
 public:
  explicit LaggingLog(std::shared_ptr<std::atomic<bool>> is_behind) : is_behind_(std::move(is_behind)) {}

  std::size_t partitions() const override { return 1; }
  absl::StatusOr<runtime::Partition*> Open(const runtime::PartitionOptions& each,
                                           const std::vector<daybook::store::EventStore*>& stores) override {
    DAYBOOK_ASSIGN_OR_RETURN(here_, runtime::Partition::Start(each, *stores.front()));
    partition_ = std::make_unique<runtime::ForwardingPartition>(*here_, *this, *this);
    return partition_.get();
  }
  absl::Status Start(const daybook::bus::CommandRouter&) override { return absl::OkStatus(); }
  void Leave() override {}
  void Stop(absl::Duration grace) override {
    partition_->Stop(grace);
    here_->Stop(grace);
  }

  runtime::Leader leader() const override { return {.term = daybook::Uuid(), .address = "", .is_here = true}; }
  std::uint64_t RequestBarrier() override { return 1; }
  bool HasReachedBarrier(std::uint64_t) const override { return !*is_behind_; }

  void Execute(const std::string&, runtime::CommandMessage, runtime::OutcomeHandler done) override {
    done(absl::InternalError("there is no other instance"));
  }

 private:
  const std::shared_ptr<std::atomic<bool>> is_behind_;
  std::unique_ptr<runtime::Partition> here_;
  std::unique_ptr<runtime::Partition> partition_;
};

class RefusalInAClusterTest : public ApiTest {
 protected:
  void Configure(app::EngineOptions& options) override {
    options.shared_log = std::make_shared<LaggingLog>(is_behind_);
  }

  const std::shared_ptr<std::atomic<bool>> is_behind_ = std::make_shared<std::atomic<bool>>(false);
};

TEST_F(RefusalInAClusterTest, ACopyThatStaysBehindIs503) {
  const std::string id = IdOf(Create());
  *is_behind_ = true;
  const Reply reply = Get(RefusalOf(id));
  EXPECT_EQ(reply.status, 503);
  EXPECT_EQ(At(reply.body, "/type"), "\"urn:daybook:problem:not-yet-shown\"");
  EXPECT_EQ(reply.Header("Retry-After"), "1");
}

TEST_F(RefusalInAClusterTest, ACopyThatCatchesUpShowsWhatItLacked) {
  const std::string id = IdOf(Create());
  *is_behind_ = true;
  Found found;
  absl::Notification answered;
  write_back::RefusalReader reader(*engine_);
  reader.Find(id, absl::Seconds(30), [&](Found answer) {
    found = std::move(answer);
    answered.Notify();
  });
  StoreWriteBack(*engine_, id, Refused("BREAKS_A_RULE", {"name"}));
  *is_behind_ = false;
  answered.WaitForNotification();
  ASSERT_TRUE(found.ok()) << found.status();
  EXPECT_TRUE(found->has_value());
}

using OperationInAClusterTest = RefusalInAClusterTest;

TEST_F(OperationInAClusterTest, AReplicaWaitsForTheTokenBeforeItReportsAnUnknownOperation) {
  const daybook::CommandId id = app::CommandIdOfKey(app::NamespaceOf("beneficiary"), "anonymous", kCollection, "key-1");
  const std::string token =
      engine_->history().TokenOf("beneficiary", {daybook::PartitionId(), daybook::Position(1)}).Encode();
  EXPECT_EQ(Get("/v1/operations/0-" + id.ToString()).status, 404);
  absl::Notification answered;
  const app::Pipeline pipeline({engine_->models(), engine_, nullptr, &engine_->history()}, {.service = "beneficiary"});
  pipeline.FindOperation(app::Caller::Unlimited(), "0-" + id.ToString(), {token}, absl::Seconds(30),
                         [&](const absl::StatusOr<app::WriteResult>& found) {
                           EXPECT_TRUE(found.ok()) << found.status();
                           answered.Notify();
                         });
  Create();
  answered.WaitForNotification();
}

TEST_F(RefusalInAClusterTest, AQuestionThatWaitsIsAnsweredAtTheEnd) {
  const std::string id = IdOf(Create());
  *is_behind_ = true;
  absl::Status status;
  write_back::RefusalReader(*engine_).Find(id, absl::InfiniteDuration(),
                                           [&](const Found& found) { status = found.status(); });
  EXPECT_EQ(status.code(), absl::StatusCode::kUnavailable);
}

}  // namespace
}  // namespace beneficiary
