// What RFC 9110 and RFC 9112 ask of a server, seen from a client that uses it.
#include <zlib.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/http/tests/fixture.h"

namespace daybook::http {
namespace {

using testing::Client;
using ::testing::HasSubstr;
using testing::Headers;
using testing::Reply;

constexpr char kGet[] = "GET /x HTTP/1.1\r\nHost: a\r\n\r\n";
constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

std::string Gzip(std::string text) {
  z_stream stream{};
  EXPECT_EQ(deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, 16 + MAX_WBITS, 8, Z_DEFAULT_STRATEGY), Z_OK);
  std::string packed(deflateBound(&stream, text.size()) + 64, '\0');
  stream.next_in = reinterpret_cast<Bytef*>(text.data());
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  EXPECT_EQ(deflate(&stream, Z_FINISH), Z_STREAM_END);
  packed.resize(stream.total_out);
  deflateEnd(&stream);
  return packed;
}

class ProtocolTest : public ServerFixture {
 protected:
  ProtocolTest() {
    router_.Add(Method::kGet, "/x", Text("x"))
        .Add(Method::kPost, "/echo", Echo())
        .Add(Method::kPost, "/describe", Answering([](const Request& r) {
               return Response(StatusCode::kOk, kPlainText,
                               std::string(r.Header("Content-Encoding").value_or("-")) + " " +
                                   std::string(r.Header("Content-Length").value_or("-")) + " " + std::string(r.body()));
             }));
  }
};

TEST_F(ProtocolTest, EmptyLinesBeforeARequestAreSkipped) {
  Start();
  for (const std::string lines : {"\r\n", "\r\n\r\n", "\n", "\n\r\n\r\n"}) {
    Client client = NewClient();
    ASSERT_TRUE(client.SendRaw(absl::StrCat(lines, kGet, lines, kGet)).ok());
    for (int i = 0; i < 2; ++i) EXPECT_EQ(client.ReadReply().value().body, "x");
    ASSERT_TRUE(client.SendRaw("\r").ok());
    ASSERT_TRUE(client.SendRaw("\n").ok());
    ASSERT_TRUE(client.SendRaw(kGet).ok());
    EXPECT_EQ(client.ReadReply().value().body, "x");
  }
}

TEST_F(ProtocolTest, EachRequestOfAConnectionHasExactlyItsOwnToken) {
  router_.Add(Method::kPost, "/token", Answering([](const Request& request) {
                std::string seen;
                for (const std::string_view value : request.HeaderAll("Authorization")) seen.append(value).append(";");
                return Response(StatusCode::kOk, kPlainText, seen.append(request.body()));
              }));
  Start();
  const std::string line = "Authorization: Bearer a\r\n";
  const std::string body = "\r\n" + line + "\r\n";
  const auto post = [&](const std::string& headers) {
    return absl::StrCat("POST /token HTTP/1.1\r\nHost: a\r\nContent-Length: ", body.size(), "\r\n", headers, "\r\n",
                        body);
  };
  const std::vector<std::pair<std::string, std::string>> cases = {{line, "Bearer a;"},
                                                                  {line + "A: b\r\n", "Bearer a;"},
                                                                  {"", ""},
                                                                  {"X-" + line, ""},
                                                                  {"Authorization: Bearer ab\r\n", "Bearer ab;"},
                                                                  {line + " b\r\n", "Bearer a b;"},
                                                                  {line + line, "Bearer a;Bearer a;"}};
  Client client = NewClient();
  for (const auto& [headers, seen] : cases) {
    ASSERT_TRUE(client.SendRaw(post(line) + post(headers)).ok());
    EXPECT_EQ(client.ReadReply().value().body, "Bearer a;" + body);
    EXPECT_EQ(client.ReadReply().value().body, seen + body) << headers;
  }
}

TEST_F(ProtocolTest, EmptyLinesWithoutEndAreRefused) {
  Start();
  std::string lines;
  for (int i = 0; i < 100; ++i) lines += "\r\n";
  Client client = NewClient();
  ASSERT_TRUE(client.SendRaw(lines + kGet).ok());
  EXPECT_EQ(client.ReadReply().value().status, 400);
}

TEST_F(ProtocolTest, ExpectationsOfHttp10AreIgnored) {
  Start();
  for (const std::string expected : {"100-continue", "magic"}) {
    Client client = NewClient();
    const std::string head = "POST /echo HTTP/1.0\r\nExpect: " + expected + "\r\nContent-Length: 3\r\n\r\n";
    ASSERT_TRUE(client.SendRaw(head).ok());
    ASSERT_TRUE(client.SendRaw("abc").ok());
    const Reply reply = client.ReadReply().value();
    EXPECT_EQ(reply.status, 200) << "the first answer is the request's own";
    EXPECT_EQ(reply.body, "abc");
  }
}

TEST_F(ProtocolTest, TransferCodingsOtherThanChunkedAreRefused) {
  Start();
  const std::string head = "POST /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: ";
  const std::string body = "3\r\nabc\r\n0\r\n\r\n";
  for (const std::string coding : {"gzip, chunked", "GZIP,chunked", "gzip\r\nTransfer-Encoding: chunked",
                                   "deflate, gzip, chunked", "identity, chunked", "chunked, chunked"}) {
    Client client = NewClient();
    ASSERT_TRUE(client.SendRaw(absl::StrCat(head, coding, "\r\n\r\n", body)).ok());
    const Reply reply = client.ReadReply().value();
    EXPECT_TRUE(reply.status == 501 || reply.status == 400) << coding << ": " << reply.status;
  }
  for (const std::string coding : {"chunked", "Chunked", " chunked "}) {
    Client client = NewClient();
    ASSERT_TRUE(client.SendRaw(absl::StrCat(head, coding, "\r\n\r\n", body)).ok());
    EXPECT_EQ(client.ReadReply().value().body, "abc") << coding;
  }
}

TEST_F(ProtocolTest, AGzippedBodyIsUnpacked) {
  Start();
  const std::string json = R"({"name":"Acme"})";
  Client client = NewClient();
  for (const std::string coding : {"gzip", "x-gzip", "GZIP"}) {
    EXPECT_EQ(client.Send("POST", "/describe", {{"Content-Encoding", coding}}, Gzip(json)).value().body,
              "- 15 " + json);
  }
  EXPECT_EQ(client.Send("POST", "/describe", {{"Content-Encoding", "identity"}}, json).value().body,
            "identity 15 " + json);
  EXPECT_EQ(client.Send("POST", "/echo", {{"Content-Encoding", "gzip"}}, "").value().body, "")
      << "there is nothing to unpack";
}

TEST_F(ProtocolTest, OtherCodingsAreNamedAsTheReason) {
  Start();
  for (const std::string coding : {"br", "deflate", "gzip, gzip", "zstd"}) {
    const Reply reply = NewClient().Send("POST", "/echo", {{"Content-Encoding", coding}}, "abc").value();
    EXPECT_EQ(reply.status, 415) << coding;
    EXPECT_EQ(reply.Header("Accept-Encoding"), "gzip");
  }
  const Reply damaged = NewClient().Send("POST", "/echo", {{"Content-Encoding", "gzip"}}, "{}").value();
  EXPECT_EQ(damaged.status, 400);
  EXPECT_THAT(damaged.body, HasSubstr("not valid gzip"));
}

TEST_F(ProtocolTest, ABodyIsWithinItsLimitAlsoWhenItIsUnpacked) {
  options_.body_bytes_max = 10'000;
  options_.body_bytes_total_max = 30'000;
  router_.Add(Method::kPost, "/large", Echo(), {.body_bytes_max = 100'000});
  Start();
  const Headers gzip = {{"Content-Encoding", "gzip"}};
  const auto status = [&](std::string_view path, std::size_t size) {
    return NewClient().Send("POST", path, gzip, Gzip(std::string(size, 'x'))).value().status;
  };
  for (int i = 0; i < 10; ++i) {  // what one took is given back to the next
    EXPECT_EQ(status("/echo", 10'000), 200);
    EXPECT_EQ(status("/echo", 10'001), 413);
    EXPECT_EQ(status("/echo", 5'000'000), 413);
    EXPECT_EQ(status("/large", 20'000), 200);
    EXPECT_EQ(status("/large", 40'000), 503) << "all bodies together have a limit too";
  }
}

TEST_F(ProtocolTest, JsonMayBeginWithAByteOrderMark) {
  Start();
  const std::string marked = std::string(kByteOrderMark) + "{}";
  const auto post = [&](const Headers& headers, const std::string& body) {
    return NewClient().Send("POST", "/describe", headers, body).value().body;
  };
  for (const std::string type :
       {"application/json", "Application/JSON; charset=utf-8", "application/merge-patch+json"}) {
    EXPECT_EQ(post({{"Content-Type", type}}, marked), "- 2 {}") << type;
  }
  EXPECT_EQ(post({}, marked), "- 2 {}");
  EXPECT_EQ(post({{"Content-Type", "application/json"}, {"Content-Encoding", "gzip"}}, Gzip(marked)), "- 2 {}");
  EXPECT_EQ(post({{"Content-Type", "application/octet-stream"}}, marked), "- 5 " + marked) << "that is not text";
}

TEST_F(ProtocolTest, AHandlerMayHaveTheBodyAsSent) {
  router_.Add(Method::kPost, "/raw", Echo(), {.body_form = BodyForm::kAsSent});
  Start();
  for (const std::string coding : {"gzip", "br"}) {
    const std::string body = std::string(kByteOrderMark) + Gzip("x");
    EXPECT_TRUE(NewClient().Send("POST", "/raw", {{"Content-Encoding", coding}}, body).value().body == body);
  }
}

using EndOfStreamTest = ServerFixture;

TEST_F(EndOfStreamTest, IsNoticedIfItArrivesTogetherWithARequest) {
  std::unique_ptr<testing::Client> leaving;
  router_.Add(Method::kGet, "/text", Text("text"));
  // The server's only thread runs this handler, so it reads nothing in between.
  router_.Add(Method::kGet, "/leave", Answering([&](const Request&) {
                EXPECT_TRUE(leaving->SendRaw("GET /text HTTP/1.1\r\nHost: x\r\n\r\n").ok());
                leaving->FinishSending();
                return Response(StatusCode::kNoContent);
              }));
  options_.io_threads = 1;
  options_.idle_timeout = absl::Hours(1);
  Start();
  leaving = NewHeldClient();
  ASSERT_TRUE(leaving->Get("/text").ok());
  ASSERT_TRUE(NewClient().Get("/leave").ok());
  EXPECT_EQ(leaving->ReadReply().value().body, "text");
  EXPECT_TRUE(leaving->ClosedByServer());
}

}  // namespace
}  // namespace daybook::http
