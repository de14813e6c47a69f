#include <arpa/inet.h>
#include <daybook_test/v1/echo.grpc.pb.h>
#include <gmock/gmock.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/budget.h"
#include "daybook/base/reason.h"
#include "daybook/grpc/internal/byte_service.h"
#include "daybook/grpc/internal/connections.h"
#include "daybook/grpc/internal/server.h"
#include "daybook/grpc/internal/status.h"
#include "daybook/testing/eventually.h"

namespace daybook::rpc::limits_test {
namespace {

using daybook::testing::Eventually;
using daybook_test::v1::SayRequest;
using daybook_test::v1::SayResponse;
using daybook_test::v1::Shapes;

constexpr absl::Duration kPatience = absl::Seconds(60);

// Echoes a request. It holds the call of the text "hold", and responds to "large" with 100 kB.
class Behavior {
 public:
  static std::string ResponseTo(const SayRequest& request) {
    return request.text() == "large" ? std::string(100'000, 'x') : request.text();
  }
  void Run(const SayRequest& request, absl::AnyInvocable<void()> finish) {
    const absl::MutexLock lock(&mu_);
    request.text() == "hold" && !is_released_ ? void(held_.push_back(std::move(finish))) : finish();
    ++calls;
  }
  void Release() {
    const absl::MutexLock lock(&mu_);
    is_released_ = true;
    for (auto& finish : std::exchange(held_, {})) finish();
  }

  std::atomic<int> calls = 0;

 private:
  absl::Mutex mu_;
  bool is_released_ = false;
  std::vector<absl::AnyInvocable<void()>> held_;
};

class Generated final : public Shapes::CallbackService {
 public:
  explicit Generated(Behavior& behavior) : behavior_(behavior) {}

  ::grpc::ServerUnaryReactor* Unary(::grpc::CallbackServerContext* context, const SayRequest* request,
                                    SayResponse* response) override {
    response->set_text(Behavior::ResponseTo(*request));
    ::grpc::ServerUnaryReactor* const reactor = context->DefaultReactor();
    behavior_.Run(*request, [reactor] { reactor->Finish(::grpc::Status::OK); });
    return reactor;
  }
  ::grpc::ServerWriteReactor<SayResponse>* Download(::grpc::CallbackServerContext* /*context*/,
                                                    const SayRequest* request) override {
    struct Reactor final : ::grpc::ServerWriteReactor<SayResponse> {
      void OnDone() override { delete this; }
    };
    auto* const reactor = new Reactor;
    behavior_.Run(*request, [reactor] { reactor->Finish(::grpc::Status::OK); });
    return reactor;
  }

 private:
  Behavior& behavior_;
};

class Queued final : public internal::ByteService {
 public:
  explicit Queued(Behavior& behavior) {
    Add("/daybook_test.v1.Shapes/Unary", {.unary = [&behavior](const std::string& bytes, BytesCall call) {
          SayRequest request;
          EXPECT_TRUE(request.ParseFromString(bytes));
          SayResponse response;
          response.set_text(Behavior::ResponseTo(request));
          behavior.Run(request,
                       [response, call = std::move(call)]() mutable { call.Respond(response.SerializeAsString()); });
        }});
    Add("/daybook_test.v1.Shapes/Download",
        {.stream = [&behavior](const std::string& bytes, internal::ByteStream& stream) {
          SayRequest request;
          EXPECT_TRUE(request.ParseFromString(bytes));
          behavior.Run(request, [&stream] { stream.Finish(::grpc::Status::OK); });
        }});
  }
};

// An HTTP/2 connection that never widens its window, like a client that has stopped reading.
class RawConnection {
 public:
  explicit RawConnection(std::uint16_t port) : socket_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(connect(socket_, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    Send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + Frame(4, 0, 0, ""));
  }
  ~RawConnection() { close(socket_); }
  RawConnection(const RawConnection&) = delete;
  RawConnection& operator=(const RawConnection&) = delete;

  void Start(const std::string& method, const std::string& text) {
    StartWithoutRequest(method);
    Send(Frame(0, 1, stream_, std::string(4, '\0') + Sized("\n" + Sized(text))));
  }

  void StartWithoutRequest(const std::string& method) {
    std::string headers;
    for (const auto& [name, value] :
         std::vector<std::pair<std::string, std::string>>{{":method", "POST"},
                                                          {":scheme", "http"},
                                                          {":path", "/daybook_test.v1.Shapes/" + method},
                                                          {":authority", "localhost"},
                                                          {"content-type", "application/grpc"},
                                                          {"te", "trailers"}}) {
      headers.append(1, '\0').append(Sized(name)).append(Sized(value));
    }
    stream_ += 2;
    Send(Frame(1, 4, stream_, headers));
  }

  bool IsClosed() const {
    std::array<char, 4096> bytes = {};
    ssize_t size = 1;
    while (size > 0) size = recv(socket_, bytes.data(), bytes.size(), MSG_DONTWAIT);
    return size == 0 || errno != EAGAIN;
  }

 private:
  static std::string Sized(const std::string& text) { return static_cast<char>(text.size()) + text; }
  static std::string Frame(char type, char flags, int stream, const std::string& payload) {
    return std::string{0, 0, static_cast<char>(payload.size()), type, flags, 0, 0, 0, static_cast<char>(stream)} +
           payload;
  }
  void Send(const std::string& bytes) const { send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL); }

  const int socket_;
  int stream_ = -1;
};

template <class Service>
class GrpcLimitsTest : public ::testing::Test {
 protected:
  void TearDown() override {
    behavior.Release();
    server.reset();
    EXPECT_EQ(daybook::internal::Budget::OfProcess().request_bytes().used(), 0);
    EXPECT_EQ(daybook::internal::Budget::OfProcess().unread_bytes().used(), 0);
    EXPECT_EQ(daybook::internal::Budget::OfProcess().grpc_files().used(), 0);
  }

  void Start(ServerOptions options) {
    options.address = "127.0.0.1:0";
    server = Server::Start(std::move(options), {{Shapes::service_full_name(), &service}}).value();
  }

  // Each stub has a connection of its own.
  std::unique_ptr<Shapes::Stub> NewStub() const {
    ::grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    return Shapes::NewStub(
        ::grpc::CreateCustomChannel(server->address(), ::grpc::InsecureChannelCredentials(), arguments));
  }

  absl::Status Call(const std::string& text, grpc_compression_algorithm compression = GRPC_COMPRESS_NONE) const {
    ::grpc::ClientContext context;
    context.set_compression_algorithm(compression);
    SayRequest request;
    request.set_text(text);
    SayResponse response;
    const absl::Status status = FromGrpc(NewStub()->Unary(&context, request, &response));
    EXPECT_TRUE(!status.ok() || response.text() == Behavior::ResponseTo(request));
    return status;
  }

  absl::Status Download() const {
    ::grpc::ClientContext context;
    return FromGrpc(NewStub()->Download(&context, SayRequest())->Finish());
  }

  bool AwaitCalls(int count) {
    return Eventually([&] { return behavior.calls >= count; }, kPatience);
  }

  Behavior behavior;
  Service service{behavior};
  std::unique_ptr<Server> server;
};

using Services = ::testing::Types<Generated, Queued>;
TYPED_TEST_SUITE(GrpcLimitsTest, Services);

TYPED_TEST(GrpcLimitsTest, CompressedRequestsExpandOnlyUpToTheLimit) {
  this->Start({});
  for (const grpc_compression_algorithm compression : {GRPC_COMPRESS_GZIP, GRPC_COMPRESS_DEFLATE}) {
    EXPECT_TRUE(this->Call("too short to compress", compression).ok());
    EXPECT_TRUE(this->Call(std::string((1 << 20) - 4, 'x'), compression).ok());
    EXPECT_THAT(this->Call(std::string((1 << 20) - 3, 'x'), compression).ToString(),
                ::testing::ContainsRegex("RESOURCE_EXHAUSTED.*when decompressed"));
  }
}

TYPED_TEST(GrpcLimitsTest, IdleConnectionsGiveWayButBusyOnesDoNot) {
  this->Start({.connections_max = 8});
  RawConnection busy(this->server->port());
  busy.Start("Unary", "hold");
  ASSERT_TRUE(this->AwaitCalls(1));
  std::deque<RawConnection> idle;
  for (int i = 0; i < 100; ++i) idle.emplace_back(this->server->port());
  EXPECT_TRUE(Eventually([&] { return this->Call("hello").ok(); }, kPatience));
  EXPECT_TRUE(Eventually([&] { return std::ranges::count_if(idle, &RawConnection::IsClosed) >= 93; }, kPatience));
  EXPECT_FALSE(busy.IsClosed());
}

TYPED_TEST(GrpcLimitsTest, StreamsLeaveConnectionsForOtherCalls) {
  this->Start({.connections_max = 8});
  std::deque<RawConnection> streams;
  for (int i = 0; i < 6; ++i) streams.emplace_back(this->server->port()).Start("Download", "hold");
  ASSERT_TRUE(this->AwaitCalls(6));
  EXPECT_EQ(ReasonOf(this->Download()), "OVERLOADED");
  EXPECT_TRUE(this->Call("hello").ok());
  this->behavior.Release();
  EXPECT_TRUE(Eventually([&] { return this->Download().ok(); }, kPatience));
}

TYPED_TEST(GrpcLimitsTest, CallsInFlightAreBoundedAndStreamsAreRefusedFirst) {
  this->Start({.memory_bytes_max = 1 << 20});
  std::deque<RawConnection> connections;
  const auto hold_one = [&] {
    const int before = this->behavior.calls;
    connections.emplace_back(this->server->port()).Start("Unary", "hold");
    return this->AwaitCalls(before + 1);
  };
  for (int i = 0; i < 16; ++i) ASSERT_TRUE(hold_one());
  EXPECT_EQ(ReasonOf(this->Download()), "OVERLOADED");
  EXPECT_TRUE(this->Call("hello").ok());
  for (int i = 0; i < 20; ++i) connections.emplace_back(this->server->port()).Start("Unary", "hold");
  EXPECT_TRUE(Eventually([&] { return ReasonOf(this->Call("hello")) == "OVERLOADED"; }, kPatience));
  this->behavior.Release();
  EXPECT_TRUE(Eventually([&] { return this->Call("hello").ok(); }, kPatience));
}

TYPED_TEST(GrpcLimitsTest, UnreadResponsesAreBoundedAndGiveWay) {
  constexpr std::size_t kUnreadBytesMax = 2 << 20;
  this->Start({.unread_bytes_max = kUnreadBytesMax, .stall_timeout = absl::Milliseconds(100)});
  RawConnection stalled(this->server->port());
  for (int i = 0; i < 50; ++i) stalled.Start("Unary", "large");
  ASSERT_TRUE(this->AwaitCalls(2));
  EXPECT_LE(daybook::internal::Budget::OfProcess().unread_bytes().used(), kUnreadBytesMax);
  EXPECT_TRUE(this->Call("small").ok());
  EXPECT_TRUE(Eventually([&] { return stalled.IsClosed(); }, kPatience));
  EXPECT_TRUE(Eventually([&] { return this->Call("large").ok(); }, kPatience));
}

TYPED_TEST(GrpcLimitsTest, CallsWhoseRequestNeverArrivesCountAndGiveWay) {
  this->Start({.memory_bytes_max = 1 << 20, .stall_timeout = absl::Milliseconds(100)});
  std::deque<RawConnection> stalled;
  for (int i = 0; i < 20; ++i) stalled.emplace_back(this->server->port()).StartWithoutRequest("Unary");
  EXPECT_TRUE(Eventually([&] { return std::ranges::any_of(stalled, &RawConnection::IsClosed); }, kPatience));
  EXPECT_TRUE(this->Call("hello").ok());
}

TEST(GrpcConnectionsTest, AConnectionThatStaysBehindIsClosedOnlyWhileCallsAreRefused) {
  std::array<int, 2> ends = {};
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()), 0);
  const auto [served, client] = ends;
  daybook::internal::Allowance files(8);
  internal::Connections connections(8, files, kPatience);
  ASSERT_TRUE(connections.Add(served, "peer"));
  const std::string calls(20'000, 'x');
  const auto sends_after_a_review = [&] {
    connections.CloseFlooding();
    return send(client, calls.data(), calls.size(), MSG_NOSIGNAL) > 0;
  };
  for (int review = 0; review < 3; ++review) EXPECT_TRUE(sends_after_a_review());
  connections.NoteRefusal();
  for (int review = 0; review < 3; ++review) EXPECT_TRUE(sends_after_a_review());
  connections.NoteRefusal();
  EXPECT_TRUE(sends_after_a_review());
  connections.NoteRefusal();
  EXPECT_FALSE(sends_after_a_review());
  for (const int end : ends) close(end);
}

using GeneratedLimitsTest = GrpcLimitsTest<Generated>;

TEST_F(GeneratedLimitsTest, ACompressedStreamOfRequestsIsRefusedInsteadOfEndingEarly) {
  Start({});
  ::grpc::ClientContext context;
  context.set_compression_algorithm(GRPC_COMPRESS_GZIP);
  SayResponse response;
  EXPECT_THAT(NewStub()->Upload(&context, &response)->Finish().error_message(),
              ::testing::HasSubstr("Turn compression off"));
}

}  // namespace
}  // namespace daybook::rpc::limits_test
