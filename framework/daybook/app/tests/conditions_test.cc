#include "daybook/app/internal/conditions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace daybook::app {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

bool NoneMatchNames(const std::vector<std::string_view>& headers, std::string_view tag) {
  const absl::StatusOr<EntityTags> tags = EntityTags::Parse(headers);
  return tags.ok() && tags->MatchesWeakly(tag);
}

TEST(ConditionsTest, EntityTagsAreAListOrAStar) {
  EXPECT_TRUE(EntityTags::Parse({" * "})->anything);
  EXPECT_THAT(EntityTags::Parse({"\"7\""})->strong, ElementsAre(Revision(7)));
  EXPECT_THAT(EntityTags::Parse({"\"9\",\"7\" , , \"9\"", "\"8\""})->strong,
              ElementsAre(Revision(7), Revision(8), Revision(9)));
  const auto mixed = EntityTags::Parse({"W/\"7\", \"a,b\", \"\\\", \"8\""});
  ASSERT_TRUE(mixed.ok()) << mixed.status();
  EXPECT_THAT(mixed->weak, ElementsAre(Revision(7)));
  EXPECT_THAT(mixed->strong, ElementsAre(Revision(8)));
  for (const std::string tag : {"\"07\"", "\"x\"", "\"\"", "\"0\"", "\"99999999999999999999999\""}) {
    EXPECT_THAT(EntityTags::Parse({tag})->strong, IsEmpty()) << tag;
  }
  for (const std::string bad : {"", " , ", "7", "\"7", "\"7\" \"8\"", "\"7\", 8", "**", "w/\"7\"", "\"7\", *"}) {
    EXPECT_FALSE(EntityTags::Parse({bad}).ok()) << bad;
  }
}

TEST(ConditionsTest, AnotherVersionOfAReadModelHasOtherTagsForTheSameRevision) {
  const Revision seven(7);
  EXPECT_EQ(EntityTag(seven, "directory"), "\"7\"");
  EXPECT_EQ(EntityTag(seven, "directory.v1"), "\"7\"");
  EXPECT_EQ(EntityTag(seven, "directory.v2"), "\"7.v2\"");
  EXPECT_EQ(EntityTag(seven, "directory.v2", 2), "\"7\"");
  EXPECT_EQ(EntityTag(seven, "directory.v10", 2), "\"7.v10\"");
  EXPECT_FALSE(NoneMatchNames({"\"7\""}, "\"7.v2\""));
  EXPECT_FALSE(NoneMatchNames({"\"7.v2\""}, "\"7\""));
  EXPECT_TRUE(NoneMatchNames({"W/\"7.v2\""}, "\"7.v2\""));
  EXPECT_THAT(EntityTags::Parse({"\"7.v2\", \"8.v\", \"9.v02\", \"x.v2\""})->strong, ElementsAre(seven));
}

TEST(ConditionsTest, PreconditionsAllowWhatBothHeadersDo) {
  const auto allows = [](std::vector<std::string_view> match, std::vector<std::string_view> none_match, int revision) {
    Preconditions conditions;
    if (!match.empty()) conditions.if_match = *EntityTags::Parse(match);
    if (!none_match.empty()) conditions.if_none_match = *EntityTags::Parse(none_match);
    return conditions.AllowRevision(Revision(static_cast<std::uint64_t>(revision)));
  };
  EXPECT_TRUE(allows({}, {}, 7));
  EXPECT_TRUE(allows({"\"7\", \"8\""}, {}, 8));
  EXPECT_FALSE(allows({"\"7\", \"8\""}, {}, 9));
  EXPECT_FALSE(allows({"W/\"7\""}, {}, 7)) << "If-Match compares strongly";
  EXPECT_FALSE(allows({}, {"W/\"7\""}, 7)) << "If-None-Match compares weakly";
  EXPECT_TRUE(allows({}, {"\"7\""}, 8));
  EXPECT_FALSE(allows({"*"}, {"*"}, 7));
  EXPECT_FALSE(allows({"\"7\""}, {"\"7\""}, 7));
}

TEST(ConditionsTest, WhatCanNeverMatchSaysWhy) {
  const auto why = [](std::string_view header) {
    return Preconditions{*EntityTags::Parse({header}), std::nullopt}.WhyNever().value_or("");
  };
  EXPECT_EQ(why("*"), "");
  EXPECT_EQ(why("\"7\", W/\"8\""), "");
  EXPECT_THAT(why("W/\"7\""), HasSubstr("weak"));
  EXPECT_THAT(why("W/\"7\""), HasSubstr("send \"7\""));
  EXPECT_THAT(why("\"x\""), HasSubstr("No resource ever has"));
}

TEST(ConditionsTest, IfNoneMatchComparesWeaklyAndTakesLists) {
  constexpr char seven[] = "\"7\"";
  EXPECT_TRUE(NoneMatchNames({"\"7\""}, seven));
  EXPECT_TRUE(NoneMatchNames({"W/\"7\""}, seven));
  EXPECT_TRUE(NoneMatchNames({"\"a,b\", \"7\""}, seven));
  EXPECT_TRUE(NoneMatchNames({"\"8\"", "\"7\""}, seven));
  EXPECT_TRUE(NoneMatchNames({"*"}, seven));
  EXPECT_FALSE(NoneMatchNames({"\"8\""}, seven));
  EXPECT_FALSE(NoneMatchNames({"7"}, seven));
}

TEST(ConditionsTest, PreferReadsWaitAndModels) {
  Prefer prefer = *Prefer::Parse({"wait=5, models=\"list.v1 detail.v1\""});
  EXPECT_EQ(prefer.wait, absl::Seconds(5));
  EXPECT_THAT(prefer.models, ElementsAre("list.v1", "detail.v1"));
  EXPECT_EQ(prefer.Applied(), "wait=5, models=\"list.v1 detail.v1\"");
  prefer = *Prefer::Parse({"return=minimal, WAIT=0", "wait=9"});
  EXPECT_EQ(prefer.wait, absl::ZeroDuration());
  EXPECT_THAT(prefer.models, IsEmpty());
  EXPECT_THAT(Prefer::Parse({"wait=5; models=list.v1"})->models, ElementsAre("list.v1"));
  EXPECT_FALSE(Prefer::Parse({})->wait);
}

TEST(ConditionsTest, PreferencesThatCannotBeMetAreIgnored) {
  for (const std::string long_wait : {"wait=61", "wait=120", "respond-async, wait=90", "wait=99999999999999999999"}) {
    EXPECT_EQ(Prefer::Parse({long_wait})->Applied(), "wait=60") << long_wait;
  }
  for (const std::string other : {"wait", "wait=", "wait=-1", "wait=soon", "wait=1.5", "wait=+5", ";=,", "\\"}) {
    EXPECT_FALSE(Prefer::Parse({other})->wait) << other;
  }
  EXPECT_EQ(Prefer::Parse({"wait=soon, wait=5, models=\"\""})->Applied(), "wait=5");
}

TEST(ConditionsTest, AnUnclosedQuotationMarkInPreferIsRefused) {
  for (const std::string bad : {"wait=\"5", "models=\"list.v1, wait=5", "\""})
    EXPECT_FALSE(Prefer::Parse({bad}).ok()) << bad;
}

TEST(ConditionsTest, AnIdempotencyKeyIsPrintableAndShort) {
  EXPECT_TRUE(CheckIdempotencyKey("a").ok());
  EXPECT_TRUE(CheckIdempotencyKey("a b~!").ok());
  EXPECT_TRUE(CheckIdempotencyKey(std::string(128, 'x')).ok());
  EXPECT_FALSE(CheckIdempotencyKey("").ok());
  EXPECT_FALSE(CheckIdempotencyKey(std::string(129, 'x')).ok());
  EXPECT_FALSE(CheckIdempotencyKey("a\tb").ok());
  EXPECT_FALSE(CheckIdempotencyKey("\xc3\xa9").ok());
}

}  // namespace
}  // namespace daybook::app
