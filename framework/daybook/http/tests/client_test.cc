#include "daybook/http/client.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <deque>
#include <functional>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/synchronization/notification.h"
#include "daybook/http/internal/proxy.h"
#include "daybook/http/internal/send_and_wait.h"
#include "daybook/http/tests/fixture.h"
#include "daybook/http/tests/scripted_server.h"

// Resolves the tests' names without DNS: "2.1.test" has the addresses 127.0.0.2 and 127.0.0.1, in this order.
extern "C" int getaddrinfo(const char* name, const char* service, const addrinfo* hints, addrinfo** found) {
  static const auto real = reinterpret_cast<decltype(&getaddrinfo)>(dlsym(RTLD_NEXT, "getaddrinfo"));
  absl::string_view labels = name == nullptr ? "" : name;
  if (!absl::ConsumeSuffix(&labels, ".test")) return real(name, service, hints, found);
  for (const absl::string_view label : absl::StrSplit(labels, '.')) {
    if (label.find_first_not_of("0123456789") != absl::string_view::npos) return EAI_NONAME;
    if (const int error = real(absl::StrCat("127.0.0.", label).c_str(), service, hints, found)) return error;
    while (*found != nullptr) found = &(*found)->ai_next;
  }
  return 0;
}

namespace daybook::http {
namespace {

using internal::SendAndWait;
using ::testing::HasSubstr;

class ClientTest : public ServerFixture {
 protected:
  void Connect(ClientOptions options = {}) {
    if (server_ != nullptr) options.address = server_->address();
    auto started = Client::Start(std::move(options));
    ASSERT_TRUE(started.ok()) << started.status();
    client_ = *std::move(started);
  }
  void ConnectTo(const ScriptedServer& server, ClientOptions options = {}) {
    options.address = server.address();
    Connect(std::move(options));
  }
  absl::StatusOr<ClientResponse> Get(std::string target) {
    ClientRequest request;
    request.target = std::move(target);
    return SendAndWait(*client_, std::move(request));
  }
  // The result of a server that says these very bytes and then closes.
  absl::StatusOr<ClientResponse> AnswerTo(std::string bytes, ClientOptions options = {}) {
    ScriptedServer scripted({ScriptedServer::Saying(std::move(bytes))});
    ConnectTo(scripted, std::move(options));
    return Get("/");
  }

  std::unique_ptr<Client> client_;
};

TEST_F(ClientTest, CarriesMethodTargetHeadersAndBodyBothWays) {
  router_.Add(Method::kPost, "/echo/{id}", Answering([](const Request& request) {
                Response response(StatusCode::kCreated, kPlainText, std::string(request.body()));
                response.AddHeader("X-Target", request.target());
                for (const std::string_view value : request.HeaderAll("X-Many")) response.AddHeader("X-Many", value);
                response.AddHeader("X-Host", request.Header("Host").value_or(""));
                return response;
              }));
  Start();
  Connect();
  ClientRequest request;
  request.method = Method::kPost;
  request.target = "/echo/a%20b?x=1&x=2";
  request.headers = {{"X-Many", "one"}, {"X-Many", "two"}};
  request.body = std::string("\0binary\r\n\xff", 10);
  const auto response = SendAndWait(*client_, request);
  ASSERT_TRUE(response.ok()) << response.status();
  EXPECT_EQ(response->status, StatusCode::kCreated);
  EXPECT_EQ(response->body, request.body);
  EXPECT_EQ(response->Header("x-target"), "/echo/a%20b?x=1&x=2");
  EXPECT_EQ(response->Header("X-Host"), server_->address());
  EXPECT_EQ(response->Header("absent"), std::nullopt);
  std::vector<std::string> many;
  for (const auto& [name, value] : response->headers) {
    if (name == "X-Many") many.push_back(value);
  }
  EXPECT_THAT(many, ::testing::ElementsAre("one", "two"));
}

TEST_F(ClientTest, AHeaderOrTargetCannotBreakOutOfItsLine) {
  router_.Add(Method::kGet, "/x", Answering([](const Request& request) {
                Response response(StatusCode::kOk, kPlainText, std::string(request.raw_query()));
                response.AddHeader("X-Bad", request.Header("Bad").has_value() ? "seen" : "none");
                return response;
              }));
  Start();
  Connect();
  ClientRequest request;
  request.target = "/x?a b\r\nBad: 1";
  request.headers = {{"X-One", "1\r\nBad: 1"}};
  const auto response = SendAndWait(*client_, request);
  ASSERT_TRUE(response.ok()) << response.status();
  EXPECT_EQ(response->Header("X-Bad"), "none");
  EXPECT_EQ(response->body, "a+b++Bad:+1");
}

TEST_F(ClientTest, KeepsItsConnection) {
  router_.Add(Method::kGet, "/x", Text("x"));
  Start();
  Connect();
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(Get("/x").ok());
  EXPECT_EQ(server_->stats().connections_accepted, 1);
  EXPECT_EQ(client_->stats().connections_opened, 1);
}

TEST_F(ClientTest, UsesNoMoreConnectionsThanAllowedAndLetsTheRestWait) {
  router_.Add(Method::kGet, "/hold", gate_.Holding());
  Start();
  ClientOptions options;
  options.connections_max = 2;
  options.waiting_max = 3;
  Connect(options);
  absl::Mutex mu;
  int answered = 0;
  for (int i = 0; i < 5; ++i) {
    client_->Send({.method = Method::kGet, .target = "/hold", .headers = {}, .body = {}, .timeout = {}},
                  [&](absl::StatusOr<ClientResponse> response) {
                    EXPECT_TRUE(response.ok()) << response.status();
                    absl::MutexLock lock(&mu);
                    ++answered;
                  });
  }
  const auto refused = Get("/hold");
  EXPECT_EQ(refused.status().code(), absl::StatusCode::kResourceExhausted);
  int let_go = 0;
  while (let_go < 5) {
    ASSERT_TRUE(gate_.Await(1));
    EXPECT_LE(server_->stats().connections_open, 2);
    for (auto& [request, responder] : gate_.TakeAll()) {
      responder.Send(Response(StatusCode::kOk, kPlainText, "ok"));
      ++let_go;
    }
  }
  ASSERT_TRUE(Eventually([&] {
    absl::MutexLock lock(&mu);
    return answered == 5;
  }));
  EXPECT_LE(client_->stats().connections_opened, 2);
  EXPECT_EQ(client_->stats().in_flight, 0);
}

TEST_F(ClientTest, ATimeLimitEndsTheRequestWaitingOrNotAndClosesItsConnection) {
  router_.Add(Method::kGet, "/hold", gate_.Holding()).Add(Method::kGet, "/x", Text("x"));
  Start();
  ClientOptions options;
  options.connections_max = 1;
  options.request_timeout = absl::Milliseconds(150);
  Connect(options);
  client_->Send({.method = Method::kGet, .target = "/hold", .headers = {}, .body = {}, .timeout = absl::Minutes(1)},
                [&](absl::StatusOr<ClientResponse> response) {
                  EXPECT_EQ(response.status().code(), absl::StatusCode::kCancelled);
                });
  // The one connection is busy: this one waits, and gives up waiting.
  EXPECT_EQ(Get("/x").status().code(), absl::StatusCode::kDeadlineExceeded);
  client_->Stop();  // cancels the first request, which proves that the second did not wait for it

  Connect(options);
  EXPECT_EQ(Get("/hold").status().code(), absl::StatusCode::kDeadlineExceeded);
  EXPECT_TRUE(Eventually([&] { return client_->stats().connections_open == 0; }));
  ClientRequest last;
  last.target = "/x";
  last.timeout = absl::Seconds(20);
  EXPECT_TRUE(SendAndWait(*client_, std::move(last)).ok());
}

TEST_F(ClientTest, AClosedIdleConnectionIsReplaced) {
  router_.Add(Method::kGet, "/x", Text("x"));
  options_.idle_timeout = absl::Milliseconds(1);
  Start();
  Connect();
  ASSERT_TRUE(Get("/x").ok());
  EXPECT_TRUE(Eventually([&] { return client_->stats().connections_open == 0; }));
  EXPECT_TRUE(Get("/x").ok());
  EXPECT_EQ(client_->stats().requests_retried, 0);
}

constexpr std::string_view kShort = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

// Answers the first request of a connection and hangs up on hearing the second.
void AnswerOnceThenHangUp(int socket) {
  ScriptedServer::Hear(socket);
  ScriptedServer::Say(socket, kShort);
  ScriptedServer::Hear(socket);
}

TEST_F(ClientTest, AHarmlessRequestOnAConnectionThatHangsUpIsSentOnceMore) {
  ScriptedServer scripted({AnswerOnceThenHangUp, ScriptedServer::Saying(std::string(kShort))});
  ConnectTo(scripted);
  ASSERT_TRUE(Get("/").ok());
  const auto second = Get("/");
  ASSERT_TRUE(second.ok()) << second.status();
  EXPECT_EQ(second->body, "ok");
  EXPECT_EQ(client_->stats().requests_retried, 1);
}

TEST_F(ClientTest, APostIsNeverSentTwice) {
  ScriptedServer scripted({AnswerOnceThenHangUp});
  ConnectTo(scripted);
  ASSERT_TRUE(Get("/").ok());
  ClientRequest post;
  post.method = Method::kPost;
  EXPECT_EQ(SendAndWait(*client_, post).status().code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ(client_->stats().requests_retried, 0);
}

TEST_F(ClientTest, AFirstConnectionThatHangsUpIsUnavailableAndNotRetried) {
  EXPECT_EQ(AnswerTo("").status().code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ(client_->stats().requests_sent, 1);
}

TEST_F(ClientTest, NobodyListeningIsUnavailable) {
  Start();
  ClientOptions options;
  options.address = server_->address();
  server_.reset();
  Connect(options);
  const auto response = Get("/");
  EXPECT_EQ(response.status().code(), absl::StatusCode::kUnavailable);
  EXPECT_THAT(std::string(response.status().message()), HasSubstr("connect"));
}

TEST_F(ClientTest, ANameIsLookedUp) {
  router_.Add(Method::kGet, "/x", Text("x"));
  Start();
  ClientOptions options;
  options.address = absl::StrCat("localhost:", server_->port());
  auto started = Client::Start(options);
  ASSERT_TRUE(started.ok());
  client_ = *std::move(started);
  const auto response = Get("/x");
  ASSERT_TRUE(response.ok()) << response.status();
  EXPECT_EQ(response->body, "x");
}

// Listens on 127.0.0.HOST with a full backlog, so that further connection attempts get no response.
class DeadAddress {
 public:
  DeadAddress(std::uint32_t host, std::uint16_t port) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK - 1 + host);
    address.sin_port = htons(port);
    const auto* const place = reinterpret_cast<const sockaddr*>(&address);
    for (int& one : sockets_) one = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    EXPECT_EQ(bind(sockets_[0], place, sizeof(address)), 0);
    EXPECT_EQ(listen(sockets_[0], 0), 0);
    for (std::size_t i = 1; i < sockets_.size(); ++i) {
      EXPECT_TRUE(connect(sockets_[i], place, sizeof(address)) == 0 || errno == EINPROGRESS);
    }
  }
  ~DeadAddress() {
    for (const int one : sockets_) close(one);
  }

 private:
  std::array<int, 5> sockets_{};
};

TEST_F(ClientTest, ADeadAddressOfANameDoesNotBlockTheNext) {
  router_.Add(Method::kGet, "/", Text("here"));
  Start();
  const DeadAddress second(2, server_->port());
  const DeadAddress third(3, server_->port());
  const auto get = [this](const char* name, absl::Duration limit) {
    ClientOptions options;
    options.address = absl::StrCat(name, ":", server_->port());
    options.connect_timeout = limit;
    return SendAndWait(**Client::Start(options), {}).status();
  };
  for (const char* const name : {"2.1.test", "2.3.1.test", "1.2.test"}) {
    EXPECT_EQ(get(name, absl::Seconds(5)), absl::OkStatus()) << name;
  }
  EXPECT_THAT(get("2.3.test", absl::Milliseconds(100)).ToString(), HasSubstr("connect: no response within 100ms"));
}

TEST_F(ClientTest, ReadsEveryFramingOfABody) {
  const auto chunked = AnswerTo(
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n2;x=y\r\nde\r\n0\r\nTrail: er\r\n\r\n");
  ASSERT_TRUE(chunked.ok()) << chunked.status();
  EXPECT_EQ(chunked->body, "abcde");
  const auto to_the_end = AnswerTo("HTTP/1.0 200 OK\r\n\r\nall of it");
  ASSERT_TRUE(to_the_end.ok()) << to_the_end.status();
  EXPECT_EQ(to_the_end->body, "all of it");
  const auto none = AnswerTo("HTTP/1.1 204 No Content\r\n\r\n");
  ASSERT_TRUE(none.ok()) << none.status();
  EXPECT_EQ(none->status, StatusCode::kNoContent);
  const auto interim = AnswerTo(absl::StrCat("HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n", kShort.data()));
  ASSERT_TRUE(interim.ok()) << interim.status();
  EXPECT_EQ(interim->status, StatusCode::kOk);
  EXPECT_EQ(interim->body, "ok");
}

TEST_F(ClientTest, AHeadRequestHasNoBodyWhateverItsLength) {
  ScriptedServer scripted({ScriptedServer::Saying("HTTP/1.1 200 OK\r\nContent-Length: 700\r\n\r\n")});
  ConnectTo(scripted);
  ClientRequest request;
  request.method = Method::kHead;
  const auto response = SendAndWait(*client_, request);
  ASSERT_TRUE(response.ok()) << response.status();
  EXPECT_EQ(response->body, "");
  EXPECT_EQ(response->Header("Content-Length"), "700");
}

TEST_F(ClientTest, AnAnswerCutOffAtAnyByteIsUnavailableNeverHalfAnAnswer) {
  for (std::size_t size = 0; size < kShort.size(); ++size) {
    const auto cut = AnswerTo(std::string(kShort.substr(0, size)));
    EXPECT_EQ(cut.status().code(), absl::StatusCode::kUnavailable) << size << ": " << cut.status();
  }
}

TEST_F(ClientTest, RubbishIsDataLossAndTooMuchIsOutOfRange) {
  EXPECT_EQ(AnswerTo("SSH-2.0-OpenSSH\r\n\r\n").status().code(), absl::StatusCode::kDataLoss);
  ClientOptions options;
  options.body_bytes_max = 10;
  const std::string eleven = "HTTP/1.1 200 OK\r\nContent-Length: 11\r\n\r\nhello world";
  EXPECT_EQ(AnswerTo(eleven, options).status().code(), absl::StatusCode::kOutOfRange);
  EXPECT_EQ(AnswerTo("HTTP/1.1 200 OK\r\n\r\nhello world", options).status().code(), absl::StatusCode::kOutOfRange);
  options.body_bytes_max = 11;
  EXPECT_TRUE(AnswerTo(eleven, options).ok());
  options.head_bytes_max = 256;
  const std::string wide = absl::StrCat("HTTP/1.1 200 OK\r\nX: ", std::string(300, 'x'), "\r\n\r\n");
  EXPECT_EQ(AnswerTo(wide, options).status().code(), absl::StatusCode::kOutOfRange);
}

TEST_F(ClientTest, AnUnboundedChunkHeadIsRefused) {
  ClientOptions options;
  options.head_bytes_max = 1024;
  const std::string bytes =
      absl::StrCat("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3;x=", std::string(100'000, 'y'));
  EXPECT_FALSE(AnswerTo(bytes, options).ok());
}

TEST_F(ClientTest, BytesBehindAnAnswerCostTheConnection) {
  ScriptedServer scripted({[](int socket) {
                             ScriptedServer::Hear(socket);
                             ScriptedServer::Say(socket, absl::StrCat(kShort.data(), kShort.data()));
                             ScriptedServer::Hear(socket);
                           },
                           ScriptedServer::Saying("HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nmine")});
  ConnectTo(scripted);
  ASSERT_TRUE(Get("/").ok());
  const auto second = Get("/");
  ASSERT_TRUE(second.ok()) << second.status();
  EXPECT_EQ(second->body, "mine");
}

TEST_F(ClientTest, StopEndsEveryRequestOnceAndIsIdempotent) {
  router_.Add(Method::kGet, "/hold", gate_.Holding());
  Start();
  ClientOptions options;
  options.connections_max = 4;
  Connect(options);
  absl::Mutex mu;
  std::vector<absl::StatusCode> codes;
  for (int i = 0; i < 10; ++i) {
    client_->Send({.method = Method::kGet, .target = "/hold", .headers = {}, .body = {}, .timeout = {}},
                  [&](absl::StatusOr<ClientResponse> response) {
                    absl::MutexLock lock(&mu);
                    codes.push_back(response.status().code());
                  });
  }
  ASSERT_TRUE(gate_.Await(4));
  client_->Stop();
  client_->Stop();
  absl::MutexLock lock(&mu);
  EXPECT_EQ(codes, std::vector<absl::StatusCode>(10, absl::StatusCode::kCancelled));
  EXPECT_EQ(Get("/hold").status().code(), absl::StatusCode::kCancelled);
}

TEST_F(ClientTest, StopReleasesACallerThatWaits) {
  router_.Add(Method::kGet, "/hold", gate_.Holding());
  Start();
  Connect();
  const std::jthread stopping([&] {
    EXPECT_TRUE(gate_.Await(1));
    client_->Stop();
  });
  EXPECT_EQ(SendAndWait(*client_, {.target = "/hold"}).status().code(), absl::StatusCode::kCancelled);
}

TEST_F(ClientTest, StopEndsItThoughALookAtIdleConnectionsIsDueAtThatMoment) {
  router_.Add(Method::kGet, "/x", Text("x"));
  Start();
  Connect({});
  absl::Notification busy;
  absl::Notification go;
  std::atomic<bool> refused = false;
  // Its thread is held up for longer than from one look to the next, and both stand in the queue then.
  client_->Send({.method = Method::kGet, .target = "/x", .headers = {}, .body = {}, .timeout = {}},
                [&](const absl::StatusOr<ClientResponse>&) {
                  busy.Notify();
                  go.WaitForNotification();
                });
  busy.WaitForNotification();
  const absl::Duration since = MonotonicNow();
  absl::Notification stopped;
  std::jthread stopping([&] {
    client_->Stop();
    stopped.Notify();
  });
  EXPECT_TRUE(Eventually([&] {
    client_->Send({.method = Method::kGet, .target = "/x", .headers = {}, .body = {}, .timeout = {}},
                  [&](const absl::StatusOr<ClientResponse>&) { refused = true; });
    return refused.load();
  })) << "it does not stop";
  EXPECT_TRUE(Eventually([&] { return MonotonicNow() - since > absl::Seconds(1); }));
  go.Notify();
  EXPECT_TRUE(stopped.WaitForNotificationWithTimeout(absl::Seconds(20))) << "it will never end";
}

TEST_F(ClientTest, EveryRequestOfManyThreadsIsAnsweredWithItsOwnAnswer) {
  router_.Add(Method::kGet, "/of/{id}", Answering([](const Request& request) {
                return Response(StatusCode::kOk, kPlainText, std::string(request.PathParam("id")));
              }));
  options_.io_threads = 2;
  Start();
  ClientOptions options;
  options.connections_max = 8;
  options.waiting_max = 100'000;
  options.request_timeout = absl::Minutes(1);  // all are sent at once: the last one waits for most of the others
  Connect(options);
  std::atomic<int> right = 0;
  {
    std::vector<std::jthread> threads;
    for (int t = 0; t < 4; ++t) {
      threads.emplace_back([&, t] {
        for (int i = 0; i < 500; ++i) {
          const std::string id = absl::StrCat(t, "-", i);
          ClientRequest request;
          request.target = "/of/" + id;
          client_->Send(std::move(request), [&right, id](absl::StatusOr<ClientResponse> response) {
            if (response.ok() && response->body == id) ++right;
          });
        }
      });
    }
  }
  EXPECT_TRUE(daybook::testing::Eventually([&] { return right == 2000; })) << right;
}

TEST_F(ClientTest, BadOptionsAreNamed) {
  for (const char* address : {"", "x", "x:", "x:0", "x:70000", ":80", "http://x:80", "a b:80"}) {
    ClientOptions options;
    options.address = address;
    EXPECT_EQ(Client::Start(options).status().code(), absl::StatusCode::kInvalidArgument) << address;
  }
  ClientOptions options;
  options.address = "127.0.0.1:1";
  options.request_timeout = absl::ZeroDuration();
  EXPECT_EQ(Client::Start(options).status().code(), absl::StatusCode::kInvalidArgument);
}

class ProxyTest : public ClientTest {
 protected:
  void SetUp() override { TearDown(); }
  void TearDown() override {
    for (const char* name : {"http_proxy", "https_proxy", "no_proxy", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"}) {
      unsetenv(name);
    }
  }
  static absl::StatusOr<ClientResponse> GetFrom(const std::string& address, ProxyUse use,
                                                std::optional<ClientTls> tls = {}) {
    ClientOptions options;
    options.address = address;
    options.proxy = use;
    options.tls = std::move(tls);
    options.connect_timeout = absl::Seconds(10);
    const auto client = Client::Start(options);
    if (!client.ok()) return client.status();
    return SendAndWait(**client, {});
  }
  // Answers with the head of the request.
  static void Mirror(int socket) {
    const std::string heard = ScriptedServer::Hear(socket);
    ScriptedServer::Say(socket, "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n" + heard);
  }
  // Accepts CONNECT, and relays the bytes to and from this test's server.
  void Tunnel(int socket) {
    connect_head_ = ScriptedServer::Hear(socket);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(server_->port());
    const int server = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    EXPECT_EQ(connect(server, reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
    ScriptedServer::Say(socket, "HTTP/1.0 200 Connection established\r\nVia: test\r\n\r\n");
    std::array<pollfd, 2> ends = {{{socket, POLLIN, 0}, {server, POLLIN, 0}}};
    std::array<char, 4096> bytes{};
    while (poll(ends.data(), ends.size(), 20'000) > 0) {
      const std::size_t from = ends[0].revents != 0 ? 0 : 1;
      const ssize_t size = recv(ends[from].fd, bytes.data(), bytes.size(), 0);
      if (size <= 0) break;
      ScriptedServer::Say(ends[1 - from].fd, {bytes.data(), static_cast<std::size_t>(size)});
    }
    close(server);
  }

  std::string connect_head_;
};

TEST_F(ProxyTest, APlainRequestGoesToTheProxyOnlyWhenAsked) {
  router_.Add(Method::kGet, "/", Text("direct"));
  Start();
  const std::string reachable = absl::StrCat("1.test:", server_->port());
  const ScriptedServer proxy({Mirror});
  setenv("http_proxy", absl::StrCat("ada:p%40ss@", proxy.address()).c_str(), 1);
  EXPECT_EQ(GetFrom(reachable, ProxyUse::kNever).value().body, "direct");
  EXPECT_EQ(GetFrom(server_->address(), ProxyUse::kAlways).value().body, "direct");
  EXPECT_EQ(GetFrom(reachable, ProxyUse::kAlways).value().body,
            absl::StrCat("GET http://", reachable,
                         "/ HTTP/1.1\r\nProxy-Authorization: Basic YWRhOnBAc3M=\r\nHost: ", reachable, "\r\n\r\n"));
}

TEST_F(ProxyTest, TlsIsTunnelledAndChecked) {
  daybook::testing::TestCertificates certificates;
  certificates.Issue("server");
  options_.tls = TlsFiles{certificates.Path("server.pem"), certificates.Path("server.key"), ""};
  router_.Add(Method::kGet, "/", Answering([](const Request& request) {
                return Response(StatusCode::kOk, kPlainText,
                                std::string(request.Header("Proxy-Authorization").value_or("no password")));
              }));
  Start();
  {
    const auto tunnel = [this](int socket) { Tunnel(socket); };
    const ScriptedServer proxy({ScriptedServer::Saying("HTTP/1.1 407 No\r\n\r\n"), tunnel, tunnel, tunnel});
    setenv("HTTPS_PROXY", absl::StrCat("http://ada:p%40ss@", proxy.address(), "/").c_str(), 1);
    const auto get = [](const std::string& authority, const char* name) {
      return GetFrom("unknown.test:443", ProxyUse::kAlways, ClientTls{authority, name, "", ""});
    };
    const std::string authority = certificates.Path("ca.pem");
    EXPECT_EQ(
        get(authority, "").status().message(),
        absl::StrCat("unknown.test:443: through the proxy ", proxy.address(), ": CONNECT: refused with status 407"));
    EXPECT_EQ(get(authority, "localhost").value().body, "no password");
    const absl::Status misnamed = get(authority, "").status();
    EXPECT_THAT(misnamed.ToString(), HasSubstr("the certificate is not valid for unknown.test"));
    EXPECT_EQ(FailureReason(misnamed), "TLS_FAILED");
    EXPECT_THAT(get("", "localhost").status().ToString(), HasSubstr("unable to get local issuer certificate"));
  }
  EXPECT_EQ(connect_head_,
            "CONNECT unknown.test:443 HTTP/1.1\r\nHost: unknown.test:443\r\n"
            "Proxy-Authorization: Basic YWRhOnBAc3M=\r\n\r\n");
}

TEST_F(ProxyTest, LoopbackAndTheHostsInNoProxyAreDirect) {
  setenv("http_proxy", "proxy.test:3128", 1);
  setenv("no_proxy", "Bos.test, .corp.test *.lab.test,one.test:81,10.0.0.0/9,fd00::/8,[2001:db8::1]:80,192.0.2.7,", 1);
  const auto is_proxied = [](const char* host) { return internal::FindProxy("http", host, 80).value().has_value(); };
  for (const char* const host :
       {"localhost", "a.localhost", "127.9.9.9", "::1", "::ffff:127.0.0.1", "bos.test", "uk.BOS.test.", "a.corp.test",
        "a.lab.test", "10.127.0.1", "fd12::1", "2001:db8::1", "192.0.2.7"}) {
    EXPECT_FALSE(is_proxied(host)) << host;
  }
  for (const char* const host : {"notbos.test", "one.test", "10.128.0.1", "fe00::1", "192.0.2.70", "localhost.test"}) {
    EXPECT_TRUE(is_proxied(host)) << host;
  }
  EXPECT_FALSE(internal::FindProxy("https", "notbos.test", 443).value());
  setenv("no_proxy", "*", 1);
  EXPECT_FALSE(is_proxied("notbos.test"));
}

TEST_F(ProxyTest, AnUnsupportedProxyStopsOnlyAClientThatNeedsIt) {
  router_.Add(Method::kGet, "/", Text("direct"));
  Start();
  const std::string address = absl::StrCat("1.test:", server_->port());
  setenv("http_proxy", "socks5://ada:secret@unknown.test:1080", 1);
  EXPECT_TRUE(GetFrom(address, ProxyUse::kNever).ok());
  EXPECT_THAT(GetFrom(address, ProxyUse::kAlways).status().ToString(),
              ::testing::AllOf(HasSubstr("http_proxy must be like"), ::testing::Not(HasSubstr("secret"))));
}

TEST(RetryAfterTest, ReadsSecondsAndDatesWithinLimits) {
  const auto seconds = [](const char* value, StatusCode status = StatusCode::kTooManyRequests) -> std::int64_t {
    const auto pause =
        RetryAfter({status, {{"retry-after", value}, {"Date", "Sun, 06 Nov 1994 08:49:00 GMT"}}, ""}, absl::Hours(1));
    return pause ? absl::ToInt64Seconds(*pause) : -1;
  };
  EXPECT_EQ(seconds("120"), 120);
  EXPECT_EQ(seconds("120", StatusCode::kServiceUnavailable), 120);
  EXPECT_EQ(seconds("120", StatusCode::kInternalServerError), -1);
  EXPECT_EQ(seconds("0"), 1);
  EXPECT_EQ(seconds(std::string(400, '9').c_str()), 3600);
  for (const char* const date :
       {"Sun, 06 Nov 1994 08:49:37 GMT", "Sunday, 06-Nov-94 08:49:37 GMT", "Sun Nov  6 08:49:37 1994"}) {
    EXPECT_EQ(seconds(date), 37) << date;
  }
  EXPECT_EQ(seconds("Sat, 05 Nov 1994 08:49:37 GMT"), 1);
  for (const char* const bad : {"", "-5", "soon", "5s", "nan"}) EXPECT_EQ(seconds(bad), -1) << bad;
  EXPECT_EQ(RetryAfter({StatusCode::kTooManyRequests, {{"Retry-After", "Fri, 31 Dec 9999 23:59:59 GMT"}}, ""},
                       absl::Hours(1)),
            absl::Hours(1));
}

TEST(HopByHopTest, NamesWhatIsNotPassedOn) {
  EXPECT_TRUE(IsHopByHop("Connection"));
  EXPECT_TRUE(IsHopByHop("transfer-encoding"));
  EXPECT_TRUE(IsHopByHop("X-Private", "close, x-private"));
  EXPECT_FALSE(IsHopByHop("X-Private", "close"));
  EXPECT_FALSE(IsHopByHop("X-Total-Count"));
}

// Responds, and resets the connection at once, so that both often arrive in one wake-up.
ScriptedServer::Script SayingAndResetting(std::string text, absl::Notification& reset) {
  return [text = std::move(text), &reset](int socket) {
    ScriptedServer::Saying(text)(socket);
    const sockaddr nowhere = {AF_UNSPEC, {}};
    EXPECT_EQ(connect(socket, &nowhere, sizeof nowhere), 0);
    reset.Notify();
  };
}

TEST_F(ClientTest, AResetDirectlyAfterAResponseDoesNotFailTheNextPost) {
  const std::string response = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
  for (int i = 0; i < 50; ++i) {
    absl::Notification reset;
    const ScriptedServer scripted({SayingAndResetting(response, reset), ScriptedServer::Saying(response)});
    ConnectTo(scripted);
    ClientRequest post;
    post.method = Method::kPost;
    post.target = "/";
    ASSERT_EQ(SendAndWait(*client_, post).status(), absl::OkStatus());
    reset.WaitForNotification();
    ASSERT_EQ(SendAndWait(*client_, post).status(), absl::OkStatus());
  }
}

TEST_F(ClientTest, AResetWithinAResponseFailsWithoutWaitingForTheTimeout) {
  for (int i = 0; i < 50; ++i) {
    absl::Notification reset;
    const ScriptedServer scripted({SayingAndResetting("HTTP/1.1 200 OK\r\n", reset)});
    ConnectTo(scripted);
    ASSERT_EQ(Get("/").status().code(), absl::StatusCode::kUnavailable);
  }
}

}  // namespace
}  // namespace daybook::http
