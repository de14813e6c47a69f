#include "daybook/capture/internal/dead_letter_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::capture {
namespace {

using ::testing::HasSubstr;

// As docs/internals/formats/gateway.md describes them.
constexpr char kChange[] =
    R"({"topic":"bos-uk.public.core_bank","partition":1,"offset":7,"timestamp":5,"key":"k","value_base64":"/w==",)"
    R"("headers":[["tenant","uk"]],"error":{"code":"INVALID_ARGUMENT","message":"no JSON","time":"2026-03-01T12:00:0)";
constexpr char kAggregate[] =
    R"({"aggregate":"client","aggregate_key":"12","error":{"code":"INTERNAL","message":"no name","time":"2026-03-01T13:00:0)";

class DeadLetterFilesTest : public ::testing::Test {
 protected:
  DeadLetterFilesTest() {
    std::filesystem::create_directory(directory_.path() + "/dead-letters");
    Restart();
  }
  void Restart() {
    letters_ = std::make_unique<DeadLetterFiles>(
        directory_.path(),
        std::vector{DeadLetterFiles::Source{"bos-uk", [this](const bus::OutgoingRecord& record) {
                                              bus::Record read;
                                              read.headers = record.headers;
                                              sent_.push_back(absl::StrCat(std::string(*record.key), " of ",
                                                                           bus::PlaceOfLetter(read)->ToString()));
                                              return absl::OkStatus();
                                            }}});
  }
  void Append(const std::string& line, int second) {
    std::ofstream(directory_.path() + "/dead-letters/bos-uk.ndjson", std::ios::app) << line << second << "Z\"}}\n";
  }

  const testing::TemporaryDirectory directory_;
  std::vector<std::string> sent_;
  std::unique_ptr<DeadLetterFiles> letters_;
};

TEST_F(DeadLetterFilesTest, AChangeIsSentBackOnceAlsoAfterARestart) {
  EXPECT_TRUE(letters_->List()->empty());
  Append(kChange, 1);
  Append(kChange, 2);  // the same one again, after a crash
  ASSERT_EQ(letters_->List()->size(), 1u);
  const bus::DeadLetterEntry entry = letters_->List()->front();
  EXPECT_EQ(entry.record, "bos-uk.public.core_bank/1@7");
  EXPECT_EQ(entry.message, "no JSON");
  EXPECT_EQ(letters_->Counts(), (std::map<std::string, std::uint64_t>{{"dead-letters/bos-uk.ndjson", 1}}));
  EXPECT_EQ(letters_->Read(entry.id)->value, "\xff");
  EXPECT_EQ(letters_->Resend({entry.id}, bus::IfOvertaken::kRefuse).front(), absl::OkStatus());
  for (int round = 0; round < 2; ++round) {
    EXPECT_TRUE(letters_->List()->empty());
    EXPECT_TRUE(absl::IsFailedPrecondition(letters_->Resend({entry.id}, bus::IfOvertaken::kRefuse).front()));
    Restart();
  }
  EXPECT_EQ(sent_, std::vector<std::string>{"k of bos-uk.public.core_bank/1@7"});
}

TEST_F(DeadLetterFilesTest, AnAggregateIsDiscardedButNotSentBack) {
  Append(kAggregate, 1);
  const std::string id = letters_->List()->front().id;
  EXPECT_THAT(std::string(letters_->Resend({id}, bus::IfOvertaken::kRefuse).front().message()), HasSubstr("discard"));
  EXPECT_EQ(letters_->List()->size(), 1u);
  EXPECT_EQ(letters_->Discard({id}).front(), absl::OkStatus());
  Restart();
  EXPECT_TRUE(letters_->List()->empty());
}

}  // namespace
}  // namespace daybook::capture
