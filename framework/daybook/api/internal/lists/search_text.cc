#include "daybook/api/internal/lists/search_text.h"

#include <algorithm>

#include "absl/strings/str_replace.h"
#include "daybook/api/internal/lists/text_folding.h"
#include "daybook/base/strings.h"

namespace daybook::app::internal {
namespace {

enum class Boundary {
  kNone,
  kCharacter,  // inside a part, in or after a script without spaces
  kPart,
  kWord,
};

// Calls `visit` with each folded character of each word, and the boundary before it.
template <class Visit>
void ForEachWordCharacter(std::string_view text, Visit visit) {
  // People type the acute accent as an apostrophe, but it folds to a space.
  constexpr char kAcute[] = "´";
  const std::string folded = text.find(kAcute) == std::string_view::npos
                                 ? FoldText(text)
                                 : FoldText(absl::StrReplaceAll(ToAbsl(text), {{kAcute, "'"}}));
  Boundary before = Boundary::kWord;
  bool is_unspaced = false;
  for (std::string_view rest = folded; !rest.empty();) {
    const char* const begin = rest.data();
    const CharacterKind kind = ConsumeCharacter(rest);
    if (kind == CharacterKind::kOther || kind == CharacterKind::kApostrophe) {
      before = std::max(before, kind == CharacterKind::kOther ? Boundary::kWord : Boundary::kPart);
      continue;
    }
    if (kind != CharacterKind::kMark) {
      if (is_unspaced || kind == CharacterKind::kUnspaced) before = std::max(before, Boundary::kCharacter);
      is_unspaced = kind == CharacterKind::kUnspaced;
    }
    visit(std::string_view(begin, rest.data()), before);
    before = Boundary::kNone;
  }
}

}  // namespace

std::vector<SearchWord> SearchWordsOf(std::string_view text) {
  std::vector<SearchWord> words;
  ForEachWordCharacter(text, [&](std::string_view character, Boundary before) {
    if (before == Boundary::kWord) words.emplace_back();
    if (before >= Boundary::kPart) words.back().parts.emplace_back();
    words.back().whole += character;
    words.back().parts.back() += character;
  });
  return words;
}

void SearchText::Append(std::string_view text) {
  ForEachWordCharacter(text, [&](std::string_view character, Boundary before) {
    if (before == Boundary::kWord && !words_.empty()) words_.push_back(' ');
    if (before != Boundary::kNone) starts_.push_back(words_.size());
    for (const char byte : character) words_.push_back(byte);
  });
}

bool SearchText::HasPrefix(std::string_view prefix) const {
  return std::ranges::any_of(starts_, [&](std::size_t start) {
    return words_[start] == prefix.front() && std::string_view(words_).substr(start).starts_with(prefix);
  });
}

bool SearchText::Matches(const SearchWord& word) const {
  if (HasPrefix(word.whole)) return true;
  return word.parts.size() > 1 && std::ranges::all_of(word.parts, [&](const auto& part) { return HasPrefix(part); });
}

std::set<std::string_view> SearchText::Beginnings(std::size_t bytes_max, std::size_t count_max) const {
  std::set<std::string_view> beginnings;
  for (const std::size_t start : starts_) {
    const std::string_view cut = std::string_view(words_).substr(start, bytes_max);
    beginnings.insert(cut.substr(0, cut.find(' ')));
    if (beginnings.size() > count_max) break;
  }
  return beginnings;
}

}  // namespace daybook::app::internal
