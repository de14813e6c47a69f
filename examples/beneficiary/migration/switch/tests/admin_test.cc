#include "beneficiary/migration/switch/admin.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/http/server.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/temporary_directory.h"

namespace beneficiary::switching {
namespace {

namespace http = daybook::http;

class AdminTest : public ::testing::Test {
 protected:
  void SetUp() override {
    auto modes = ModeTable::Open(directory_.path(), Mode::kBos, daybook::Clock::System());
    ASSERT_TRUE(modes.ok()) << modes.status();
    modes_ = *std::move(modes);
    http::Router router;
    AddAdmin({*modes_, evidence_, SwitchOptions(), [] { return SwitchStats(); }, "1", {"switch.internal"}}, router);
    http::ServerOptions options;
    options.address = "127.0.0.1:0";
    auto server = http::Server::Start(std::move(router), options);
    ASSERT_TRUE(server.ok()) << server.status();
    server_ = *std::move(server);
  }

  int StatusOf(std::string_view method, std::string_view path, std::string_view headers) const {
    http::testing::Client client(server_->port());
    const std::string request =
        absl::StrCat(std::string(method), " ", std::string(path), " HTTP/1.1\r\n", std::string(headers), "\r\n");
    const absl::Status sent = client.SendRaw(request);
    const auto reply = client.ReadReply(method == "HEAD" ? http::testing::Client::Expect::kHeadOnly
                                                         : http::testing::Client::Expect::kBody);
    EXPECT_TRUE(sent.ok() && reply.ok()) << reply.status();
    return reply.ok() ? reply->status : 0;
  }

  daybook::testing::TemporaryDirectory directory_;
  Evidence evidence_{daybook::Clock::System()};
  std::unique_ptr<ModeTable> modes_;
  std::unique_ptr<http::Server> server_;
};

// DNS rebinding: a page of somebody else's points its own name to this address, and reads the answers.
TEST_F(AdminTest, TheApiShowsNothingUnderANameThatItDoesNotKnow) {
  for (const char* path : {"/api/status", "/api/evidence?course=fine", "/api/modes"}) {
    for (const char* method : {"GET", "HEAD"}) {
      for (const char* host : {"switch.internal:8071", "SWITCH.internal", "LocalHost:1", "127.0.0.1", "[::1]:8071"}) {
        EXPECT_EQ(StatusOf(method, path, absl::StrCat("Host: ", host, "\r\n")), 200) << path << " " << host;
      }
      for (const char* host : {"rebound.example:8071", "localhost.evil.example", "127.0.0.1.evil.example", "[::1].evil",
                               "switch.internal.evil.example", ""}) {
        EXPECT_EQ(StatusOf(method, path, absl::StrCat("Host: ", host, "\r\n")), 403) << path << " " << host;
      }
    }
    EXPECT_EQ(StatusOf("GET", path, "Host: 127.0.0.1\r\nOrigin: http://evil.example\r\n"), 403) << path;
  }
}

TEST_F(AdminTest, ThePageItselfIsForEveryNameAndSaysWhatToDo) {
  EXPECT_EQ(StatusOf("GET", "/", "Host: other.example\r\n"), 200);
  EXPECT_EQ(StatusOf("GET", "/page.js", "Host: other.example\r\n"), 200);
}

// Browsers name the page that asks for a change; programs that do not are no browsers.
TEST_F(AdminTest, AChangeIsRefusedToForeignPagesOnly) {
  const std::string body = "Content-Type: application/json\r\nContent-Length: 17\r\n\r\n{\"mode\":\"shadow\"}";
  const auto put = [&](const std::string& headers) {
    http::testing::Client client(server_->port());
    EXPECT_TRUE(client.SendRaw(absl::StrCat("PUT /api/modes/all HTTP/1.1\r\n", headers, body)).ok());
    const auto reply = client.ReadReply();
    return reply.ok() ? reply->status : 0;
  };
  EXPECT_EQ(put("Host: switch\r\n"), 200);
  EXPECT_EQ(put("Host: switch.internal\r\nOrigin: https://switch.internal\r\n"), 200);
  EXPECT_EQ(put("Host: switch\r\nOrigin: http://switch\r\n"), 403);
  EXPECT_EQ(put("Host: 127.0.0.1\r\nOrigin: http://evil.example\r\n"), 403);
}

}  // namespace
}  // namespace beneficiary::switching
