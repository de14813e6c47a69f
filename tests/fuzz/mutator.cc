// Adds two mutations that coverage does not lead to: extreme numbers in text, and long repetitions.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <random>
#include <string>

extern "C" std::size_t LLVMFuzzerMutate(std::uint8_t* data, std::size_t size, std::size_t size_max);

namespace daybook::fuzz {
namespace {

void ReplaceNumber(std::string& text, std::minstd_rand& random) {
  constexpr std::array kExtremes = {"0",
                                    "-1",
                                    "-0.0",
                                    "2147483647",
                                    "-2147483648",
                                    "4294967295",
                                    "4294967296",
                                    "9223372036854775807",
                                    "-9223372036854775808",
                                    "9223372036854775808",
                                    "18446744073709551615",
                                    "18446744073709551616",
                                    "3.4028234e38",
                                    "1e308",
                                    "1e999",
                                    "0e999",
                                    "1e-999",
                                    "1e-9223372036854775808"};
  constexpr char kDigits[] = "-0123456789";
  const std::size_t begin = text.find_first_of(kDigits, random() % text.size());
  if (begin == std::string::npos) return;
  text.replace(begin, text.find_first_not_of(kDigits, begin) - begin, kExtremes[random() % kExtremes.size()]);
}

// This makes long values, long lists and deep nesting.
void RepeatPiece(std::string& text, std::minstd_rand& random, std::size_t size_max) {
  const std::size_t begin = random() % text.size();
  std::string piece = text.substr(begin, 1 + random() % 16);
  for (auto left = random() % 14; left > 0 && text.size() + 2 * piece.size() <= size_max; --left) piece += piece;
  text.insert(begin, piece);
}

}  // namespace

extern "C" std::size_t LLVMFuzzerCustomMutator(std::uint8_t* data, std::size_t size, std::size_t size_max,
                                               unsigned seed) {
  constexpr std::size_t kGrowthBytesMax = 128;  // short inputs run faster
  std::minstd_rand random(seed);
  const auto percent = random() % 100;
  if (size == 0 || percent >= 12) return LLVMFuzzerMutate(data, size, std::min(size_max, size + kGrowthBytesMax));
  std::string text(reinterpret_cast<const char*>(data), size);
  if (percent < 2) {
    RepeatPiece(text, random, size_max);
  } else {
    ReplaceNumber(text, random);
  }
  return text.copy(reinterpret_cast<char*>(data), size_max);
}

}  // namespace daybook::fuzz
