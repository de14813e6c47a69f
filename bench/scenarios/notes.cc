#include "scenarios/notes.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/check.h"

namespace daybook::bench {
namespace {

constexpr std::size_t kLetters = 1 << 20;

// The finaliser of SplitMix64: neighbours have nothing in common.
std::uint64_t Mix(std::uint64_t i) {
  i = (i ^ (i >> 30)) * 0xbf58476d1ce4e5b9;
  i = (i ^ (i >> 27)) * 0x94d049bb133111eb;
  return i ^ (i >> 31);
}

std::string RandomLetters() {
  std::string letters;
  for (std::uint64_t i = 0; letters.size() < kLetters; ++i) {
    for (std::uint64_t left = Mix(i), n = 0; n < 8; ++n, left >>= 8) {
      letters.push_back(static_cast<char>('a' + left % 256 % 26));
    }
  }
  return letters;
}

}  // namespace

int NotesNumber(std::uint64_t i, std::uint64_t aggregates) { return static_cast<int>(Mix(i) % aggregates); }

std::string NotesKey(std::uint64_t i) { return absl::StrCat("aggregate-", NotesNumber(i)); }

std::string_view NoteText(std::uint64_t i, std::size_t bytes) {
  static const std::string& letters = *new std::string(RandomLetters());
  DAYBOOK_CHECK(bytes < letters.size(), "a note is too long");
  return std::string_view(letters).substr(Mix(~i) % (letters.size() - bytes), bytes);
}

}  // namespace daybook::bench
