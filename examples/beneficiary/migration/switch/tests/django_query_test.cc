#include "beneficiary/migration/compat/django_query.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

namespace beneficiary {
namespace {

TEST(DjangoQueryTest, ReadsWhatDjangoReads) {
  // The right sides are what django.http.QueryDict gives for the left ones.
  const auto last = [](std::string_view raw) {
    return std::string(ParseDjangoQuery(raw).value().Last("a").value_or("<none>"));
  };
  EXPECT_EQ(last("a=%"), "%");
  EXPECT_EQ(last("a=%4"), "%4");
  EXPECT_EQ(last("a=%zz+1"), "%zz 1");
  EXPECT_EQ(last("a=%00"), std::string(1, '\0'));
  EXPECT_EQ(last("a=%ff"), "\xef\xbf\xbd");
  EXPECT_EQ(last("a=%e2%82"), "\xef\xbf\xbd");
  EXPECT_EQ(last("a=\xe9"), "\xc3\xa9");
}

TEST(DjangoQueryTest, MoreThanAThousandParametersAreRefused) {
  std::string raw;
  for (int i = 0; i < 1000; ++i) raw += "a=1&";
  EXPECT_TRUE(ParseDjangoQuery(raw).ok());
  EXPECT_EQ(ParseDjangoQuery(raw + "b=1").status().code(), absl::StatusCode::kInvalidArgument);
}

}  // namespace
}  // namespace beneficiary
