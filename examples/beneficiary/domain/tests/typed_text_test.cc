#include "beneficiary/domain/typed_text.h"

#include <gtest/gtest.h>

#include <string>

namespace beneficiary {
namespace {

constexpr char kIban[] = "ES9121000418450200051332";

TEST(TypedTextTest, AnIbanIsTheSameHoweverItIsTyped) {
  for (const std::string typed :
       {"ES9121000418450200051332", "ES91 2100 0418 4502 0005 1332", "es9121000418450200051332",
        "\tES91-2100-0418-4502-0005-1332\r\n", "IBAN ES91 2100 0418 4502 0005 1332", "iban: es91 21000418450200051332",
        "ES91\u00A02100\u202F0418\u20094502\u20110005\u200B1332", "\uFEFFES91 2100 0418 4502 0005 1332",
        "\uFF25\uFF33\uFF19\uFF11 2100 0418 4502 0005 1332", "ES\u0669\u0661 2100 0418 4502 0005 1332"}) {
    EXPECT_EQ(NormaliseIban(typed), kIban) << typed;
  }
}

TEST(TypedTextTest, AnotherIbanStaysAnotherOne) {
  for (const std::string other :
       {"", " ", "ES91", "ES91 2100 0418 4502 0005 133", "ES91210004184502000513322", "ES9121000418450200051333",
        "IBAN", "IBAN IT60X0542811101000000123456", "E\u00D191"}) {
    EXPECT_NE(NormaliseIban(other), kIban) << other;
  }
  EXPECT_EQ(NormaliseIban("IBAN IT60 X054 2811 1010 0000 0123 456"), "IT60X0542811101000000123456");
}

TEST(TypedTextTest, ACodeLosesItsSeparatorsAndNothingElse) {
  EXPECT_EQ(NormaliseCode("60-16-13"), "601613");
  EXPECT_EQ(NormaliseCode("60 16 13"), "601613");
  EXPECT_EQ(NormaliseCode("60\u201316\u201313"), "601613");
  EXPECT_EQ(NormaliseCode("sbin 0005943"), "SBIN0005943");
  EXPECT_EQ(NormaliseCode("a/b_\u00F1\U0001F3E6"), "A/B_\u00F1\U0001F3E6");
  EXPECT_EQ(NormaliseCode(std::string("a\0b", 3)), std::string("A\0B", 3));
  EXPECT_EQ(NormaliseCode("\xC3"), "\xC3") << "half a character";
}

TEST(TypedTextTest, ADecimalNumberKeepsItsPoint) {
  for (const char* const number : {"40004.0", "4.0004E4", "1,23E+11", "1E-05", "123456.78", "-5.0"}) {
    EXPECT_EQ(NormaliseCode(number), number);
  }
  EXPECT_EQ(NormaliseCode("60.16.13"), "601613");
}

TEST(TypedTextTest, ControlCharactersAreThoseThatBreakALine) {
  for (const std::string& text : {std::string("a\nb"), std::string("\t"), std::string("a\0", 2), std::string("\x7F"),
                                  std::string("\u0085"), std::string("\u2028")}) {
    EXPECT_TRUE(FindControlCharacter(text)) << text;
  }
  for (const std::string text : {"", "a b", "\u00A0", "\u00E9", "\u200F\u0634", "\u2013", "\U0001F3E6"}) {
    EXPECT_FALSE(FindControlCharacter(text)) << text;
  }
}

TEST(TypedTextTest, CleaningTwiceChangesNothingMore) {
  const std::string parts[] = {"", "a", " ", "\n", "\u200B", "\u200D", "\uFE0F", "\u0634", "\u3000", "\uFF11", "."};
  for (const std::string& a : parts) {
    for (const std::string& b : parts) {
      for (const std::string& c : parts) {
        const std::string text = std::string(a).append(b).append(c);
        for (const auto clean : {CleanText, CleanIdentifier, NormaliseCode}) {
          EXPECT_EQ(clean(clean(text)), clean(text));
        }
      }
    }
  }
}

TEST(TypedTextTest, BlanksAtTheEndsAreTrimmed) {
  EXPECT_EQ(TrimBlanks(" \ta b\r\n"), "a b");
  EXPECT_EQ(TrimBlanks("a"), "a");
  EXPECT_EQ(TrimBlanks(" \n"), "");
  EXPECT_EQ(TrimBlanks(""), "");
}

}  // namespace
}  // namespace beneficiary
