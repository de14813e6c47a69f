#include "daybook/testing/projection_spec.h"

#include <google/protobuf/util/message_differencer.h>

#include <exception>
#include <memory>

#include "daybook/testing/spec.h"

namespace daybook::testing::internal {

bool SpecRows::Admits(std::string_view key) {
  if (!key.empty() && key.size() <= 65'536 && key.front() != '\0') return true;
  Fail("keys are 1 to 65536 bytes and do not start with NUL");
  return false;
}

std::optional<std::string> SpecRows::Get(std::string_view key) {
  const auto row = rows_.find(key);
  if (!Admits(key) || row == rows_.end()) return std::nullopt;
  return row->second;
}

void SpecRows::Put(std::string_view key, std::string_view value) {
  if (Admits(key)) rows_[std::string(key)] = value;
}

void SpecRows::Delete(std::string_view key) {
  if (Admits(key)) rows_.erase(std::string(key));
}

void SpecRows::Fail(std::string_view why) {
  if (!failure_) failure_ = why;
}

std::vector<std::pair<std::string, std::string>> SpecRows::ScanPrefix(std::string_view prefix, std::size_t limit) {
  std::vector<std::pair<std::string, std::string>> found;
  if (!prefix.empty() && !Admits(prefix)) return found;
  auto row = rows_.lower_bound(prefix);
  for (; row != rows_.end() && row->first.starts_with(prefix) && found.size() < limit; ++row) found.emplace_back(*row);
  return found;
}

void SpecRows::Guard(const std::function<void()>& project) {
  try {
    project();
  } catch (const std::exception& error) {
    Fail(error.what());
  } catch (...) {
    Fail("an unknown exception");
  }
}

std::vector<std::string> SpecRows::Keys() const {
  std::vector<std::string> keys;
  for (const auto& [key, value] : rows_) keys.push_back(key);
  return keys;
}

std::string SpecRows::Difference(std::string_view key, std::string_view expected) const {
  const auto row = rows_.find(key);
  if (row == rows_.end()) return "there is no row " + std::string(key) + ", only " + ::testing::PrintToString(Keys());
  if (row->second == expected) return "";
  return "the row " + row->first + " differs\nexpected: " + ::testing::PrintToString(std::string(expected)) +
         "\nactual: " + ::testing::PrintToString(row->second);
}

std::string SpecRows::Difference(std::string_view key, const google::protobuf::Message& expected) const {
  const auto row = rows_.find(key);
  const std::unique_ptr<google::protobuf::Message> actual(expected.New());
  if (row == rows_.end()) return Difference(key, WireBytes(expected));
  const std::optional<std::string_view> bytes = codec::internal::RowBytesAs(expected, row->second);
  if (!bytes) return "the row " + row->first + " is not a " + std::string(expected.GetTypeName());
  if (!actual->ParseFromString(std::string(*bytes))) return Difference(key, WireBytes(expected));
  if (google::protobuf::util::MessageDifferencer::Equals(expected, *actual)) return "";
  return "the row " + row->first + " differs\nexpected: " + Describe(expected) + "actual: " + Describe(*actual);
}

}  // namespace daybook::testing::internal
