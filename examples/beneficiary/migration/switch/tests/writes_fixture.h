#ifndef BENEFICIARY_MIGRATION_SWITCH_TESTS_WRITES_FIXTURE_H_
#define BENEFICIARY_MIGRATION_SWITCH_TESTS_WRITES_FIXTURE_H_

#include <gtest/gtest.h>

#include <functional>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "beneficiary/migration/switch/tests/fake_side.h"
#include "beneficiary/migration/switch/writes.h"
#include "daybook/http/server.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/temporary_directory.h"

namespace beneficiary::switching {

inline constexpr char kAna[] = "EBPCLI000001";
inline constexpr char kEva[] = "EBPCLI000002";

// A switch for writes between two sides. Each holds beneficiary 11 of Ana's and 22 of Eva's.
class WritesTest : public ::testing::Test {
 protected:
  using Reply = daybook::http::testing::Reply;
  using Headers = daybook::http::testing::Headers;

  WritesTest() {
    bos_.SetTwin(&daybook_);
    daybook_.SetTwin(&bos_);
    for (FakeSide* side : {&bos_, &daybook_}) {
      side->Put("11", FakeSide::Beneficiary{kAna, "Acme"});
      side->Put("22", FakeSide::Beneficiary{kEva, "Bolt"});
    }
    options_.bos.address = bos_.address();
    options_.daybook.address = daybook_.address();
    options_.daybook.timeout = absl::Seconds(20);
    options_.comparer.settling_time = absl::Seconds(20);  // is also the timeout of a comparison's requests
    options_.hold_max = absl::Seconds(20);                // of a slow machine
    Start();
  }
  void TearDown() override {
    bos_.Resume();
    daybook_.Resume();
    threads_.clear();
    End();
  }

  void End() {
    edge_.reset();
    writes_.reset();
  }
  // For sides that keep differing. Time passes only with reads from BOS, so a comparison ends after four rounds.
  void StartWithFakeClock() {
    bos_.OnRead([this, step = options_.comparer.settling_time / 4] { clock_.Advance(step); });
    Start(clock_);
  }
  void Start(const daybook::Clock& clock = daybook::Clock::System()) {
    End();
    auto started = Writes::Start(directory_.path(), options_, clock,
                                 [this](Side side, const WriteResult& result) { failures_.Add(side, result); });
    ASSERT_TRUE(started.ok()) << started.status();
    writes_ = *std::move(started);
    daybook::http::Router router;
    writes_->AddRoutes(router);
    writes_->AddAdmin({}, router);
    daybook::http::ServerOptions options;
    options.address = "127.0.0.1:0";
    auto edge = daybook::http::Server::Start(std::move(router), options);
    ASSERT_TRUE(edge.ok()) << edge.status();
    edge_ = *std::move(edge);
  }

  Reply Send(const std::string& method, const std::string& path, const std::string& body = "", Headers headers = {}) {
    daybook::http::testing::Client client(edge_->port(), absl::Seconds(60));
    headers.emplace_back("Content-Type", "application/json");
    auto reply = client.Send(method, path, headers, body);
    EXPECT_TRUE(reply.ok()) << reply.status();
    return reply.ok() ? *std::move(reply) : Reply();
  }
  // What `ask` comes to, on a thread of its own.
  std::future<Reply> Later(std::function<Reply()> ask) {
    std::packaged_task<Reply()> task(std::move(ask));
    std::future<Reply> reply = task.get_future();
    threads_.emplace_back([task = std::move(task)]() mutable { task(); });
    return reply;
  }
  std::future<Reply> SendLater(const std::string& method, const std::string& path, const std::string& body = "") {
    return Later([this, method, path, body] { return Send(method, path, body); });
  }
  // Sends writes of Ana's until one waits for a move to end.
  std::vector<std::future<Reply>> SendUntilHeld() {
    std::vector<std::future<Reply>> sent;
    EXPECT_TRUE(Eventually([&] {
      sent.push_back(SendLater("POST", "/beneficiaries", R"({"client_id":"EBPCLI000001"})"));
      return writes_->gate().held() > 0;
    }));
    return sent;
  }
  Reply Rename(const std::string& id, const Headers& headers = {}) {
    return Send("PATCH", "/beneficiaries/" + id, R"({"name":"New"})", headers);
  }
  // `client`: "" = all. `accept`: a JSON list.
  Reply Move(const std::string& client, const std::string& to, const std::string& accept = "[]") {
    return Send("PUT", client.empty() ? "/api/writes/all" : "/api/writes/clients/" + client,
                R"({"mode":")" + to + R"(","by":"ops","reason":"test","accept":)" + accept + "}");
  }
  template <class Condition>
  static bool Eventually(Condition condition) {
    return daybook::testing::Eventually(std::move(condition), absl::Seconds(30));
  }

  daybook::testing::TemporaryDirectory directory_;
  daybook::testing::FakeClock clock_{daybook::Clock::System().Now()};
  FakeSide bos_;
  FakeSide daybook_;
  SwitchOptions options_;
  WriteFailures failures_{{"bos", "daybook"}, daybook::Clock::System()};
  std::unique_ptr<Writes> writes_;
  std::unique_ptr<daybook::http::Server> edge_;
  std::vector<std::jthread> threads_;
};

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_TESTS_WRITES_FIXTURE_H_
