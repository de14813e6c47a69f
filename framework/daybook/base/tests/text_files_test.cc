// Settings, token and certificate files as people and other systems save them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "absl/flags/reflection.h"
#include "absl/strings/str_replace.h"
#include "daybook/base/config.h"
#include "daybook/base/internal/peer_secret.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/internal/tls.h"
#include "daybook/testing/internal/test_certificates.h"
#include "daybook/testing/temporary_directory.h"

DAYBOOK_FLAG(std::string, text_dir, "Text", "", "a directory");
DAYBOOK_FLAG(std::string, text_password, "Text", "", "a password");
DAYBOOK_FLAG(int, text_count, "Text", 0, "a number");
DAYBOOK_FLAG(std::vector<std::string>, text_list, "Text", {}, "a list");

namespace daybook::text_files_test {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

std::string Utf16(const std::string& latin1, std::size_t high_byte) {
  std::string bytes = high_byte == 1 ? "\xFF\xFE" : "\xFE\xFF";
  for (const char c : latin1) bytes += high_byte == 1 ? std::string{c, '\0'} : std::string{'\0', c};
  return bytes;
}

// The same ASCII text in other encodings and with other line ends.
std::vector<std::string> SavedForms(const std::string& text) {
  const std::string crlf = absl::StrReplaceAll(text, {{"\n", "\r\n"}});
  return {"\uFEFF" + crlf, absl::StrReplaceAll(text, {{"\n", "\r"}}), Utf16(crlf, 1), Utf16(text, 0)};
}

class TextFilesTest : public ::testing::Test {
 protected:
  std::string File(const std::string& bytes) {
    std::ofstream(path_, std::ios::binary) << bytes;
    return path_;
  }
  // Returns the error, or "".
  static std::string Parse(std::string argument) {
    std::string program = "program";
    std::vector<char*> argv = {program.data(), argument.data()};
    return std::string(ParseConfig(2, argv.data(), {.env_prefix = "TEXTTEST"}).status().message());
  }
  std::string ParseFile(const std::string& bytes) { return Parse("--config=" + File(bytes)); }
  std::string Directory(const std::string& value) {
    EXPECT_EQ(ParseFile("text_dir = " + value), "");
    return FlagValue(FLAGS_text_dir);
  }

  testing::TemporaryDirectory directory_;
  std::string path_ = directory_.path() + "/file";
  absl::FlagSaver saver_;
};

TEST_F(TextFilesTest, CommentsAndQuotesAreNotPartOfAValue) {
  for (const char* value : {"/srv/a b  # fast disk", "/srv/a b\t#fast", "\"/srv/a b\"", "'/srv/a b' # it's fast",
                            "\u00A0/srv/a b\u00A0# fast", "/srv/a b # caf\xE9"}) {
    EXPECT_EQ(Directory(value), "/srv/a b") << value;
  }
  EXPECT_EQ(Directory("/srv/c#"), "/srv/c#");
  EXPECT_EQ(Directory("\"/srv/a #1\""), "/srv/a #1");
  EXPECT_EQ(Directory("/srv/voil\u00E0"), "/srv/voil\u00E0");
  EXPECT_THAT(ParseFile("\ntext_dir = \"/srv/a"), HasSubstr(path_ + ":2: text_dir: expected a closing quote"));
}

TEST_F(TextFilesTest, SettingsAreReadInEveryEncodingAndWithEveryLineEnd) {
  for (const std::string& bytes : SavedForms("# Settings\ntext_dir = /srv/a\ntext_count = 3\n")) {
    const absl::FlagSaver each;
    EXPECT_EQ(ParseFile(bytes), "");
    EXPECT_EQ(FlagValue(FLAGS_text_dir), "/srv/a");
    EXPECT_EQ(FlagValue(FLAGS_text_count), 3);
  }
  EXPECT_EQ(ParseFile(Utf16("text_dir\xA0=\xA0/srv/caf\xE9", 1)), "");
  EXPECT_EQ(FlagValue(FLAGS_text_dir), "/srv/caf\u00E9");
  EXPECT_THAT(ParseFile(Utf16("text_count = 3", 1).substr(2)), HasSubstr(path_ + ":1: contains a NUL byte"));
  EXPECT_THAT(Parse("--config=/dev/zero"), HasSubstr("is larger than 4 MiB"));
}

TEST_F(TextFilesTest, TypographicQuotesAndOtherEncodingsAreRefused) {
  const std::pair<std::string, std::string> cases[] = {{"\u201Cab\u201D", "starts with a typographic quote"},
                                                       {"\u2018ab\u2019 # c", "starts with a typographic quote"},
                                                       {"ab\xA0", "is not UTF-8"},
                                                       {"\"caf\xE9\"", "is not UTF-8"}};
  for (const auto& [value, cause] : cases) {
    const auto refused = AllOf(HasSubstr(path_ + ":2: "), HasSubstr(cause));
    EXPECT_THAT(ParseFile("\ntext_dir = " + value), refused);
    EXPECT_THAT(ParseFile("\ntext_password = " + value), refused);
    EXPECT_THAT(ReadSecretFile(File("\n" + value)).status().ToString(), refused);
  }
  EXPECT_THAT(ParseFile(Utf16("text_dir = a", 1) + "\x01\xDC"), HasSubstr(path_ + ": is not valid UTF-16"));
}

TEST(Utf16Test, ACharacterMayArriveInPieces) {
  std::string bytes;
  std::string text;
  for (const char byte : std::string_view("\x3D\xD8\x01\xDE\xAC\x20")) {
    text += internal::ConsumeUtf16(bytes += byte, std::endian::little).value();
  }
  EXPECT_EQ(text, "\U0001F601\u20AC");
  EXPECT_EQ(bytes, "");
}

TEST_F(TextFilesTest, BlanksAroundTheItemsOfAListAreIgnored) {
  EXPECT_EQ(ParseFile("text_list = a:1, b:2 ,c:3"), "");
  EXPECT_THAT(FlagValue(FLAGS_text_list), ElementsAre("a:1", "b:2", "c:3"));
}

TEST_F(TextFilesTest, ALineThatNamesAnExistingPathOnlyWithItsCommentIsRefused) {
  const std::string parsed = directory_.path() + "/data";
  const std::string literal = parsed + "  # fast disk";
  const auto refused = AllOf(HasSubstr(path_ + ":1: the path [" + literal + "] exists"), HasSubstr("Rename that path"));
  std::filesystem::create_directory(literal);
  EXPECT_THAT(ParseFile("text_dir = " + literal), refused);
  std::filesystem::create_directory(parsed);
  EXPECT_THAT(ParseFile("text_dir = " + literal), refused);
  EXPECT_EQ(Directory("\"" + literal + "\""), literal);
}

TEST_F(TextFilesTest, AMissingDirectoryWhoseNameLooksLikeSyntaxIsRefused) {
  for (const char* value : {"/srv/a ; fast", "/srv/a // fast", "/srv/a;", "~/data", "${STATE}/data", "$HOME/data"}) {
    EXPECT_THAT(ParseFile(std::string("text_dir = ") + value), HasSubstr(path_ + ":1: text_dir: the directory"));
  }
  for (const std::string& value :
       std::vector<std::string>{"# later", "= /srv/a", "`/srv/a`", "/srv/a\\ b", directory_.path() + "#fast"}) {
    EXPECT_THAT(ParseFile("text_dir = " + value), HasSubstr(path_ + ":1: text_dir: ")) << value;
  }
  for (const char* value : {"\"/srv/a\"", "/srv/a\r", "/srv/a # fast"}) {  // Docker's --env-file keeps these.
    setenv("TEXTTEST_TEXT_DIR", value, 1);
    EXPECT_THAT(Parse("--text_count=1"), HasSubstr("TEXTTEST_TEXT_DIR: text_dir: the directory"));
  }
  unsetenv("TEXTTEST_TEXT_DIR");
  EXPECT_THAT(Parse("--text_dir=~/data"), HasSubstr("starts with ~"));
  EXPECT_EQ(Parse("--text_dir=/srv/a #1; b"), "");
  const std::string existing = directory_.path() + "/a ; b";
  std::filesystem::create_directory(existing);
  EXPECT_EQ(Directory(existing), existing);
}

TEST_F(TextFilesTest, AnExistingDirectoryFollowedByStrayTextIsRefused) {
  const std::string data = directory_.path() + "/data";
  std::filesystem::create_directory(data);
  for (const char* stray : {"/# production", "\"", ";old", " -- old", "\u2009", "\u200E"}) {
    EXPECT_THAT(ParseFile("text_dir = " + data + stray), HasSubstr("an existing path followed by other text")) << stray;
  }
  std::filesystem::create_directory(data + " b");
  for (const char* name : {"-2", "2", "/\u00E9t\u00E9", " b/new"}) EXPECT_EQ(Directory(data + name), data + name);
}

TEST_F(TextFilesTest, AnUnquotedPasswordIsTakenLiterally) {
  for (const std::string password : {"a #b", "#ab", "\"ab"}) {
    EXPECT_EQ(ParseFile("text_password = " + password), "");
    EXPECT_EQ(FlagValue(FLAGS_text_password), password);
  }
  EXPECT_EQ(ParseFile("text_password = \"a #b\"  # rotated in May"), "");
  EXPECT_EQ(FlagValue(FLAGS_text_password), "a #b");
}

TEST_F(TextFilesTest, TheSettingsInForceReadBackUnchanged) {
  for (const std::string password : {"a #b", "\"ab\"", " a ", "it's", "\u201Ca", "\"a'#b", "a\" #b' #c"}) {
    ASSERT_EQ(Parse("--text_password=" + password), "");
    EXPECT_EQ(ParseFile(ConfigInForce()), "");
    EXPECT_EQ(FlagValue(FLAGS_text_password), password);
  }
}

TEST_F(TextFilesTest, ASecretIsReadInEveryEncodingAndWithEveryLineEnd) {
  std::vector<std::string> forms = SavedForms("s3cr#t\nan older one\n");
  forms.insert(forms.end(),
               {"\u00A0s3cr#t\u200B", "\n# Provider\n\"s3cr#t\" \r\n", "#rotated\ns3cr#t", "s3cr#t\t# prod"});
  EXPECT_EQ(ReadSecretFile(File("#s3\n")).value_or(""), "#s3");
  for (const std::string& bytes : forms) EXPECT_EQ(ReadSecretFile(File(bytes)).value_or(""), "s3cr#t");
  EXPECT_THAT(ReadSecretFile(File("\uFEFF\r\n")).status().ToString(), HasSubstr(path_ + ": is empty"));
  EXPECT_THAT(ReadSecretFile(File("s3\x1b"
                                  "t"))
                  .status()
                  .ToString(),
              AllOf(HasSubstr(path_ + ":1: contains a control character"), Not(HasSubstr("s3\x1b"))));
  EXPECT_TRUE(absl::IsNotFound(ReadSecretFile(directory_.path()).status()));
}

TEST_F(TextFilesTest, ACertificateIsReadInEveryEncodingAndWithEveryLineEnd) {
  testing::TestCertificates certificates;
  certificates.Issue("server");
  const std::string clean = certificates.Text("server.pem");
  for (const std::string& bytes : SavedForms(clean)) {
    const auto read =
        internal::RenewedTls::Open({File(bytes), certificates.Path("server.key"), ""}, internal::TlsRole::kServer);
    ASSERT_TRUE(read.ok()) << read.status();
    EXPECT_EQ((*read)->Current()->certificate_chain, clean);
  }
}

TEST(ReplaceFileTest, ReplacesTheWholeFileOrNothing) {
  const testing::TemporaryDirectory directory;
  const std::string path = directory.path() + "/file";
  ASSERT_EQ(internal::ReplaceFile(path, "the first text"), absl::OkStatus());
  ASSERT_EQ(internal::ReplaceFile(path, "second"), absl::OkStatus());
  std::filesystem::create_directory(path + ".new");
  EXPECT_THAT(internal::ReplaceFile(path, "third").ToString(), HasSubstr(path + " cannot be written"));
  EXPECT_EQ(internal::ReadTextFile(path).value(), "second");
}

TEST_F(TextFilesTest, APeerSecretIsTheSameHoweverItWasSaved) {
  const std::string text = "0123456789abcdef/0123456789abcde+";
  std::vector<std::string> forms = SavedForms(text + "\n");
  forms.insert(forms.end(), {text, text + "\n", text + "\r\n", " " + text + " \n\n", "\"" + text + " \"\n"});
  for (const std::string& saved : forms) {
    const PeerSecret secret = PeerSecret::Read(File(saved)).value();
    EXPECT_EQ(secret.Compare({text}), PeerSecret::Match::kRight);
    EXPECT_EQ(secret.Compare({}), PeerSecret::Match::kMissing);
    EXPECT_EQ(secret.Compare({text + "x"}), PeerSecret::Match::kWrong);
    EXPECT_EQ(secret.Compare({text.substr(1)}), PeerSecret::Match::kWrong);
    EXPECT_EQ(secret.Compare({text, "other"}), PeerSecret::Match::kWrong);
  }
  EXPECT_EQ(PeerSecret().Compare({std::string_view()}), PeerSecret::Match::kWrong);
}

TEST_F(TextFilesTest, AnUnusablePeerSecretIsRefusedWithoutShowingIt) {
  const std::string part(31, 'q');
  for (const std::string& saved : {std::string(), std::string("\r\n"), part + "\r\n", (part + "\n").append(part),
                                   part + "\u00E9", part + "\tq", std::string(4097, 'q')}) {
    const absl::Status refusal = PeerSecret::Read(File(saved)).status();
    EXPECT_TRUE(absl::IsInvalidArgument(refusal)) << saved;
    EXPECT_THAT(refusal.ToString(), AllOf(HasSubstr(path_), Not(HasSubstr(part))));
  }
}

}  // namespace
}  // namespace daybook::text_files_test
