#include "daybook/app/internal/identifiers.h"

#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "daybook/app/internal/json/base64.h"

namespace daybook::app {
namespace {

const Uuid kNamespace = NamespaceOf("payee");

TEST(IdentifiersTest, AKeyNamesOneCommandWithinCallerAndResource) {
  const auto id = CommandIdOfKey(kNamespace, "anonymous", "/v1/beneficiaries/1", "k");
  EXPECT_EQ(id, CommandIdOfKey(kNamespace, "anonymous", "/v1/beneficiaries/1", "k"));
  EXPECT_EQ(id.uuid().version(), 5);
  EXPECT_NE(id, CommandIdOfKey(kNamespace, "another", "/v1/beneficiaries/1", "k"));
  EXPECT_NE(id, CommandIdOfKey(kNamespace, "anonymous", "/v1/beneficiaries/2", "k"));
  EXPECT_NE(id, CommandIdOfKey(kNamespace, "anonymous", "/v1/beneficiaries/1", "K"));
  // The parts cannot run into each other.
  EXPECT_NE(CommandIdOfKey(kNamespace, "ab", "c", "d"), CommandIdOfKey(kNamespace, "a", "bc", "d"));
}

TEST(IdentifiersTest, AServiceHasItsOwnNames) {
  EXPECT_EQ(NamespaceOf("beneficiary").ToString(), "157402e8-078d-5764-bea8-198235e56fd6");
  EXPECT_NE(CommandIdOfKey(NamespaceOf("a"), "anonymous", "/x", "k"),
            CommandIdOfKey(NamespaceOf("b"), "anonymous", "/x", "k"));
}

TEST(IdentifiersTest, TheFingerprintCoversEveryPart) {
  const std::string print = RequestFingerprint("POST", "/a", "", "{}");
  EXPECT_EQ(print.size(), 32u);
  EXPECT_EQ(print, RequestFingerprint("POST", "/a", "", "{}"));
  EXPECT_NE(print, RequestFingerprint("PUT", "/a", "", "{}"));
  EXPECT_NE(print, RequestFingerprint("POST", "/b", "", "{}"));
  EXPECT_NE(print, RequestFingerprint("POST", "/a", "\"1\"", "{}"));
  EXPECT_NE(print, RequestFingerprint("POST", "/a", "", ""));
}

TEST(IdentifiersTest, ATokenReadsBackAndNothingElseIsOne) {
  const ConsistencyToken token{"beneficiary", PartitionId(0), Position(184)};
  EXPECT_EQ(ConsistencyToken::Parse(token.Encode()), token);
  EXPECT_EQ(token.Encode(), "MTpiZW5lZmljaWFyeTowOjE4NA");
  for (const std::string text : {"", "x", "!!!!", "MTpiZW5lZmljaWFyeTowOjE4NA==", "MTpiZW5lZmljaWFyeTowOg"}) {
    EXPECT_FALSE(ConsistencyToken::Parse(text)) << text;
  }
  for (const std::string plain : {"1:beneficiary:0:-1", "1:beneficiary:0:01", "1:beneficiary:0:1 ", "2:beneficiary:0:1",
                                  "1::0:1", "1:beneficiary:0:1:0:2", "1:beneficiary:1:1:0:2", "1:beneficiary:0:1:2",
                                  "1:beneficiary:4294967296:1", "1:beneficiary:0:18446744073709551616"}) {
    EXPECT_FALSE(ConsistencyToken::Parse(absl::WebSafeBase64Escape(plain))) << plain;
  }
}

TEST(IdentifiersTest, CanonicalBase64ReadsWhatAnEncoderWrites) {
  using internal::Base64Form;
  using internal::DecodeCanonicalBase64;
  for (std::string bytes; bytes.size() < 300; bytes.push_back(static_cast<char>(bytes.size()))) {
    ASSERT_EQ(DecodeCanonicalBase64(absl::Base64Escape(bytes), Base64Form::kPadded), bytes);
    ASSERT_EQ(DecodeCanonicalBase64(absl::WebSafeBase64Escape(bytes), Base64Form::kUrlUnpadded), bytes);
  }
  for (const char* text : {"YQ", "YR==", "Y===", "====", "YQ==YQ==", "Y Q=", "-AAA", "AAA\xff"}) {
    EXPECT_FALSE(DecodeCanonicalBase64(text, Base64Form::kPadded)) << text;
  }
}

TEST(IdentifiersTest, ATokenHasOnlyOneSpelling) {
  const auto expect_canonical = [](const std::string& text) {
    const auto token = ConsistencyToken::Parse(text);
    EXPECT_TRUE(!token || token->Encode() == text) << text;
  };
  for (const std::string plain : {"1:a:0:1", "2.0.1:a:0:1", "2.ffffffffffffffff.0:a:0:1:2:3"}) {
    const std::string encoded = absl::WebSafeBase64Escape(plain);
    ASSERT_TRUE(ConsistencyToken::Parse(encoded)) << plain;
    for (std::size_t at = 0; at <= encoded.size(); ++at) {
      for (char c = ' '; c < '~'; ++c) {
        for (const std::size_t removed : {0, 1}) {
          expect_canonical(std::string(encoded).replace(at, removed, 1, c));
          if (at > plain.size()) continue;
          expect_canonical(absl::WebSafeBase64Escape(std::string(plain).replace(at, removed, 1, c)));
        }
      }
    }
  }
}

TEST(IdentifiersTest, TokensOfSeveralPartitionsAreMerged) {
  ConsistencyToken token{"payee", PartitionId(2), Position(7)};
  token.Merge({"payee", PartitionId(1), Position(4)});
  token.Merge({"payee", PartitionId(2), Position(6)});
  token.Merge({"payee", PartitionId(3), Position(9)});
  const LogPlaces all = {{PartitionId(1), Position(4)}, {PartitionId(2), Position(7)}, {PartitionId(3), Position(9)}};
  EXPECT_EQ(token.places(), all);
  EXPECT_EQ(token.Encode(), absl::WebSafeBase64Escape("1:payee:1:4:2:7:3:9"));
  EXPECT_EQ(ConsistencyToken::Parse(token.Encode()), token);
  const std::string later = ConsistencyToken{"payee", PartitionId(1), Position(5)}.Encode();
  EXPECT_EQ(PlacesOfTokens("payee", 4, {token.Encode(), later})->front(), (LogPlace{PartitionId(1), Position(5)}));
  EXPECT_FALSE(PlacesOfTokens("payee", 3, {token.Encode()}).ok()) << "there is no partition 3";
  EXPECT_TRUE(PlacesOfTokens("payee", 1, {})->empty());
}

TEST(IdentifiersTest, AnOperationIdIsPartitionAndCommand) {
  const auto command = CommandIdOfKey(kNamespace, "a", "b", "c");
  const OperationId id{PartitionId(3), command};
  const auto back = OperationId::Parse(id.Encode());
  ASSERT_TRUE(back);
  EXPECT_EQ(back->partition, PartitionId(3));
  EXPECT_EQ(back->command_id, command);
  for (const std::string text : {"", "3", "3-", "-3-x", "3-zz", "x-157402e8-078d-5764-bea8-198235e56fd6",
                                 "157402e8-078d-5764-bea8-198235e56fd6"}) {
    EXPECT_FALSE(OperationId::Parse(text)) << text;
  }
}

}  // namespace
}  // namespace daybook::app
