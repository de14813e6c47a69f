#include "daybook/http/internal/inner_request.h"

#include <gtest/gtest.h>

#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include "daybook/http/tests/fixture.h"

namespace daybook::http {
namespace {

// Serves its body as a request inside: "METHOD TARGET\nBODY".
class InnerRequestTest : public ServerFixture {
 protected:
  void SetUp() override {
    router_.Add(Method::kPost, "/outer", [](Request request, Responder responder) {
      const std::string_view text = request.body();
      const std::size_t blank = text.find(' ');
      const std::size_t line = text.find('\n');
      InnerRequest inner{text.substr(0, blank) == "PUT" ? Method::kPut : Method::kPost,
                         std::string(text.substr(blank + 1, line - blank - 1)),
                         {{"X-Inner", "yes"}, {"X-Both", "inner"}},
                         std::string(text.substr(line + 1))};
      ServeInside(request, std::move(inner), [responder = std::move(responder)](DeferredResponse response) mutable {
        responder.Send(BuildResponse(response));
      });
    });
    router_.Add(Method::kPut, "/things/{id}", Answering([](const Request& request) {
                  EXPECT_EQ(request.route(), "/things/{id}");
                  EXPECT_EQ(request.Header("X-Both"), "inner");
                  EXPECT_EQ(request.HeaderAll("X-Both").size(), 1u);
                  EXPECT_EQ(request.Header("X-Outer"), "yes");
                  EXPECT_FALSE(request.Header("Content-Length").has_value());
                  EXPECT_EQ(request.headers().size(), 4u) << "with Host";
                  EXPECT_EQ(request.peer().substr(0, 10), "127.0.0.1:");
                  return Response(StatusCode::kCreated, kPlainText,
                                  std::string(request.PathParam("id")) + " " + std::string(request.raw_query()) + " " +
                                      std::string(request.Header("x-inner").value_or("")) + " " +
                                      std::string(request.body()));
                }));
    router_.Add(Method::kPost, "/throws", [](const Request&, const Responder&) { throw std::runtime_error("broken"); });
    router_.Add(Method::kPost, "/small", Echo(), {.body_bytes_max = 3});
    Start();
  }

  testing::Reply Send(const std::string& body) {
    return NewClient().Send("POST", "/outer", {{"X-Outer", "yes"}, {"X-Both", "outer"}}, body).value();
  }
};

TEST_F(InnerRequestTest, ReachesItsRouteLikeARequestOfItsOwn) {
  const testing::Reply reply = Send("PUT /things/a%20b?x=1\nbody");
  EXPECT_EQ(reply.status, 201);
  EXPECT_EQ(reply.body, "a b x=1 yes body");
}

TEST_F(InnerRequestTest, WithoutARouteIsAnsweredLikeARequestOfItsOwn) {
  EXPECT_EQ(Send("POST /nowhere\n").status, 404);
  const testing::Reply other_method = Send("POST /things/1\n");
  EXPECT_EQ(other_method.status, 405);
  EXPECT_EQ(other_method.Header("Allow"), "PUT");
  EXPECT_EQ(Send("PUT /things/%zz\n").status, 400);
}

TEST_F(InnerRequestTest, CannotHoldItself) { EXPECT_EQ(Send("POST /outer\nPOST /outer\n").status, 400); }

TEST_F(InnerRequestTest, KeepsToTheLimitOfItsRoute) {
  EXPECT_EQ(Send("POST /small\n123").status, 200);
  EXPECT_EQ(Send("POST /small\n1234").status, 413);
}

TEST_F(InnerRequestTest, IsAnsweredAlthoughItsHandlerThrows) { EXPECT_EQ(Send("POST /throws\n").status, 500); }

}  // namespace
}  // namespace daybook::http
