#include "beneficiary/screening/http_provider.h"

#include <gtest/gtest.h>

#include <string>

#include "daybook/base/reason.h"

namespace beneficiary::screening {
namespace {

using daybook::ReasonOf;
using daybook::http::StatusCode;

absl::StatusOr<v1::Answer::Result> Read(const std::string& body, StatusCode status = StatusCode::kOk) {
  return ReadAnswer({status, {}, body}, "7");
}

TEST(HttpProviderTest, AnAnswerHasAResult) {
  EXPECT_EQ(*Read(R"({"id":"7","result":"clear"})"), v1::Answer::RESULT_CLEAR);
  EXPECT_EQ(*Read(R"({"id":"7","result":"blocked","list":"EU"})"), v1::Answer::RESULT_BLOCKED);
  EXPECT_EQ(*Read(R"({"id":"7","result":"undecided"})"), v1::Answer::RESULT_UNDECIDED);
}

TEST(HttpProviderTest, WhatIsNoAnswerIsNoResult) {
  for (const char* const body :
       {"", "clear", "[]", "{}", R"({"id":"7"})", R"({"id":"7","result":"CLEAR"})", R"({"id":"7","result":true})",
        R"({"id":7,"result":"clear"})", R"({"id":"8","result":"clear"})", R"({"result":"clear"})"}) {
    EXPECT_EQ(ReasonOf(Read(body).status()), "WRONG_ANSWER") << body;
  }
  for (const StatusCode status :
       {StatusCode::kCreated, StatusCode::kMovedPermanently, StatusCode::kNotFound, StatusCode::kInternalServerError}) {
    EXPECT_EQ(ReasonOf(Read(R"({"id":"7","result":"clear"})", status).status()), "WRONG_STATUS");
  }
}

TEST(HttpProviderTest, AUrlHasASchemeAndAHost) {
  for (const char* const url : {"", "localhost:1", "ftp://x/", "http://", "https:///v1", "http://user@host/"}) {
    EXPECT_FALSE(HttpProvider::Start({.url = url}).ok()) << url;
  }
  for (const char* const url :
       {"http://127.0.0.1:1", "https://screening.example/v1/checks?x=1", "http://[::1]/", "HTTP://h:?x=1#y"}) {
    const auto provider = HttpProvider::Start({.url = url});  // connects nowhere yet
    EXPECT_TRUE(provider.ok()) << url << ": " << provider.status();
  }
}

}  // namespace
}  // namespace beneficiary::screening
