#include "daybook/base/url.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace daybook::url_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

std::string Parsed(const char* text) {
  const absl::StatusOr<HttpUrl> url = ParseHttpUrl(text);
  if (!url.ok()) return std::string(url.status().message());
  return (url->is_https ? "https " : "http ") + url->address() + " " + url->target();
}

TEST(UrlTest, EveryPartButTheHostIsOptional) {
  EXPECT_EQ(Parsed("http://a.example"), "http a.example:80 /");
  EXPECT_EQ(Parsed("https://a.example:8443/v1/x?k=1"), "https a.example:8443 /v1/x?k=1");
  EXPECT_EQ(Parsed("http://a.example:81?k=1"), "http a.example:81 /?k=1");
  EXPECT_EQ(Parsed("http://a.example?to=x@y:1/z"), "http a.example:80 /?to=x@y:1/z");
  EXPECT_EQ(Parsed("https://a.example:/x"), "https a.example:443 /x");
  EXPECT_EQ(Parsed("http://a.example#top?k=1"), "http a.example:80 /");
  EXPECT_EQ(Parsed("http://a.example/x?k=1#top"), "http a.example:80 /x?k=1");
  EXPECT_EQ(Parsed("HTTPS://A.Example/X"), "https a.example:443 /X");
  EXPECT_EQ(Parsed("http://[::1]?k=1"), "http [::1]:80 /?k=1");
  EXPECT_EQ(Parsed("http://[::1]:81/"), "http [::1]:81 /");
  EXPECT_EQ(Parsed("http://[::1]:"), "http [::1]:80 /");
  EXPECT_EQ(Parsed("http://a.example/a b%2F?k=\xc3\xa9"), "http a.example:80 /a%20b%2F?k=%C3%A9");
}

TEST(UrlTest, ARefusalNamesTheCauseButNoSecret) {
  for (const char* const text : {"", "a.example:80", "ftp://a.example", "http:/a.example"}) {
    EXPECT_THAT(Parsed(text), HasSubstr("must start with")) << text;
  }
  for (const char* const text : {"http://", "http:///x", "http://?k=1", "http://:80", "http://::1/", "http://[::1",
                                 "http://[]", "http://[a.example]", "http://a b/"}) {
    EXPECT_THAT(Parsed(text), HasSubstr("needs a host")) << text;
  }
  for (const char* const text : {"http://a:0", "http://a:65536", "http://a:-1", "http://a:8o"}) {
    EXPECT_THAT(Parsed(text), HasSubstr("port must be")) << text;
  }
  EXPECT_THAT(Parsed("http://ada:secret@a.example"), HasSubstr("user name or password"));
  EXPECT_THAT(Parsed("http://ada:secret@a.example"), Not(HasSubstr("secret")));
}

}  // namespace
}  // namespace daybook::url_test
