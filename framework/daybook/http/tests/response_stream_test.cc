#include "daybook/http/internal/response_stream.h"

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "daybook/http/tests/fixture.h"

namespace daybook::http {
namespace {

class ResponseStreamTest : public ServerFixture {
 protected:
  using State = ResponseStream::State;
  static constexpr std::size_t kMoreThanSocketsHold = 32 << 20;

  void Open(const std::string& version = "1.1") {
    router_.Add(Method::kGet, "/stream", gate_.Holding());
    Start();
    client_ = NewHeldClient();
    ASSERT_TRUE(client_->SendRaw("GET /stream HTTP/" + version + "\r\nHost: localhost\r\n\r\n").ok());
    ASSERT_TRUE(gate_.Await(1));
    auto held = gate_.TakeAll();
    stream_.emplace(held[0].first, std::move(held[0].second), Response(StatusCode::kOk, kPlainText, "one"),
                    [this] { ++changes_; });
    ASSERT_TRUE(Becomes(State::kReady));
  }
  bool Becomes(State state) {
    return Eventually([&] { return stream_->state() == state; }) && changes_.exchange(0) > 0;
  }

  std::atomic<int> changes_ = 0;
  std::unique_ptr<testing::Client> client_;
  std::optional<ResponseStream> stream_;
};

TEST_F(ResponseStreamTest, PartsArriveInOrderAsChunks) {
  Open();
  EXPECT_EQ(server_->stats().requests_answered, 1);
  const std::string large(100'000, 'x');
  for (const std::string& part : {large, std::string(), std::string("three")}) stream_->Write(part);
  stream_.reset();
  const testing::Reply reply = client_->ReadReply().value();
  EXPECT_EQ(reply.Header("Transfer-Encoding"), "chunked");
  EXPECT_EQ(reply.body, "one" + large + "three");
  EXPECT_TRUE(client_->ClosedByServer());
}

TEST_F(ResponseStreamTest, Http10GetsNoChunks) {
  Open("1.0");
  stream_->Write("two");
  stream_.reset();
  const testing::Reply reply = client_->ReadReply().value();
  EXPECT_EQ(reply.Header("Transfer-Encoding"), "");
  EXPECT_EQ(reply.body, "onetwo");
}

TEST_F(ResponseStreamTest, AClientThatLeavesIsNoticedWithoutAWrite) {
  Open();
  client_->Close();
  EXPECT_TRUE(Becomes(State::kClosed));
  server_.reset();
  stream_->Write("dropped");
}

TEST_F(ResponseStreamTest, AClientThatDoesNotReadHoldsTheProducerBackUntilTheTimeout) {
  options_.write_timeout = absl::Seconds(1);
  Open();
  stream_->Write(std::string(kMoreThanSocketsHold, 'x'));
  EXPECT_TRUE(Eventually([&] { return stream_->state() != State::kWriting; }));
  EXPECT_EQ(stream_->state(), State::kClosed);
}

TEST_F(ResponseStreamTest, APartAboveTheBudgetBreaksTheBodyVisibly) {
  options_.answer_bytes_total_max = 1 << 20;
  Open();
  stream_->Write(std::string(2 << 20, 'x'));
  EXPECT_TRUE(Becomes(State::kClosed));
  EXPECT_FALSE(client_->ReadReply().ok());
}

TEST_F(ResponseStreamTest, DrainingEndsTheBody) {
  Open();
  EXPECT_EQ(server_->Drain(absl::Seconds(20)), absl::OkStatus());
  EXPECT_TRUE(Becomes(State::kClosed));
  EXPECT_EQ(client_->ReadReply().value().body, "one");
}

TEST_F(ResponseStreamTest, AClientThatDoesNotReadCannotDelayDraining) {
  Open();
  stream_->Write(std::string(kMoreThanSocketsHold, 'x'));
  EXPECT_EQ(server_->Drain(absl::Seconds(20)), absl::OkStatus());
}

}  // namespace
}  // namespace daybook::http
