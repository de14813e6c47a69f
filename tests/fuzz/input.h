#ifndef DAYBOOK_TESTS_FUZZ_INPUT_H_
#define DAYBOOK_TESTS_FUZZ_INPUT_H_

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/base/internal/check.h"

// Turns a fuzzed input into a parser's arguments.
namespace daybook::fuzz {

// Removes the first line, and returns it without its end.
inline std::string_view TakeLine(std::string_view& input) {
  const std::string_view line = input.substr(0, input.find('\n'));
  input.remove_prefix(std::min(input.size(), line.size() + 1));
  return line;
}

// A copy without spare capacity, so that AddressSanitizer reports any read past its end.
class ExactCopy {
 public:
  explicit ExactCopy(std::string_view bytes) : bytes_(bytes.size()) { bytes.copy(bytes_.data(), bytes.size()); }
  std::string_view view() const { return {bytes_.data(), bytes_.size()}; }

 private:
  std::vector<char> bytes_;
};

// Writes a file, and returns its path.
inline std::string FileWith(const std::string& path, std::string_view bytes) {
  std::filesystem::remove(path);  // ext4 flushes a file that is truncated and rewritten
  std::ofstream file(path, std::ios::binary);
  DAYBOOK_CHECK(file << bytes << std::flush, path + " cannot be written");
  return path;
}

}  // namespace daybook::fuzz

#endif  // DAYBOOK_TESTS_FUZZ_INPUT_H_
