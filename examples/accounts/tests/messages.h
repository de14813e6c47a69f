#ifndef DAYBOOK_ACCOUNTS_TESTS_MESSAGES_H_
#define DAYBOOK_ACCOUNTS_TESTS_MESSAGES_H_

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>

namespace accounts {

// Builds a message from protobuf's text format.
template <class Message>
Message Make(const std::string& text) {
  Message message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

}  // namespace accounts

#endif  // DAYBOOK_ACCOUNTS_TESTS_MESSAGES_H_
