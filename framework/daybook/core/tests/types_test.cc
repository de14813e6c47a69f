#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "daybook/core/key.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/strong.h"
#include "daybook/core/timestamp.h"
#include "daybook/core/uuid.h"

namespace daybook {
namespace {

TEST(StrongNumberTest, NextIsTheFollowingNumber) { EXPECT_EQ(Revision(7).Next(), Revision(8)); }

TEST(StrongNumberTest, DefaultIsZeroAndLessThanTheFirst) { EXPECT_LT(Position(), Position(1)); }

TEST(KeyTest, OrdinaryPartsKeepTheirBytes) {
  EXPECT_EQ(Key("acme", std::string("50% Zürich"), -7).text(), "acme/50% Zürich/-7");
  EXPECT_EQ(KeyPrefix("acme"), "acme/");
}

TEST(KeyTest, DifferentPartsNeverShareAKeyOrAPrefix) {
  const std::vector<std::string> parts = {
      "", "a", "/", "a/", "/a", "a/a", Key("/"), Key(Key("/").text()), {'\0'}, Key(std::string{'\0'})};
  std::set<std::string> keys;
  for (const std::string& first : parts) {
    EXPECT_TRUE(keys.insert(Key(first)).second);
    EXPECT_FALSE(Key(first).text().starts_with('\0'));
    for (const std::string& second : parts) {
      EXPECT_TRUE(keys.insert(Key(first, second)).second);
      EXPECT_EQ(Key(first, "x").text().starts_with(KeyPrefix(second)), first == second);
    }
  }
}

TEST(UuidTest, TextRoundTripsAndIsLowerCase) {
  const auto id = Uuid::Parse("157402E8-078D-5764-BEA8-198235E56FD6");
  ASSERT_TRUE(id.has_value());
  EXPECT_EQ(id->ToString(), "157402e8-078d-5764-bea8-198235e56fd6");
  EXPECT_EQ(id->version(), 5);
  EXPECT_EQ(Uuid::FromBytes(id->raw()), id);
}

TEST(UuidTest, AnythingButTheCanonicalFormIsRefused) {
  for (const char* text : {"", "157402e8078d5764bea8198235e56fd6", "157402e8-078d-5764-bea8-198235e56fd",
                           "157402e8-078d-5764-bea8-198235e56fdg", "157402e8-078d-5764-bea8_198235e56fd6"}) {
    EXPECT_FALSE(Uuid::Parse(text).has_value()) << text;
  }
}

TEST(StreamIdTest, SplitsAtTheFirstSlash) {
  const auto id = StreamId::Parse("client/uk/42");
  ASSERT_TRUE(id.has_value());
  EXPECT_EQ(id->category(), "client");
  EXPECT_EQ(id->key(), "uk/42");
  EXPECT_EQ(*id, StreamId("client", "uk/42"));
}

TEST(StreamIdTest, OnlyControlCharactersAreRefusedAtEachOffsetOfAKey) {
  for (const char filler : {' ', '~', '\x80', '\xff'}) {
    for (std::size_t offset = 0; offset < 19; ++offset) {
      for (int byte = 0; byte < 256; ++byte) {
        std::string key(19, filler);
        key[offset] = static_cast<char>(byte);
        ASSERT_EQ(StreamId("c", key).IsValid(), byte >= 0x20 && byte != 0x7f) << byte << " at " << offset;
      }
    }
  }
}

TEST(StreamIdTest, BadCategoriesAndKeysAreRefused) {
  for (const std::string& text : {std::string("nokey"), std::string("/k"), std::string("c/"), std::string("Caps/k"),
                                  std::string("c/a\0b", 5), std::string("1c/k"), "c/" + std::string(256, 'k')}) {
    EXPECT_FALSE(StreamId::Parse(text).has_value()) << text;
  }
}

}  // namespace
}  // namespace daybook
