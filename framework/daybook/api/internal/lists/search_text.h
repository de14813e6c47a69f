#ifndef DAYBOOK_API_INTERNAL_LISTS_SEARCH_TEXT_H_
#define DAYBOOK_API_INTERNAL_LISTS_SEARCH_TEXT_H_

#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <vector>

// Splits folded text into words, and says where a search may start in them. Thread safety: value types.
//
// A word is a run of letters and digits. Apostrophes divide it into parts: "o'neil" is "oneil", with the parts "o" and
// "neil". A search may start at each part, and at each character of a script that has no spaces.
namespace daybook::app::internal {

struct SearchWord {
  std::string whole;
  std::vector<std::string> parts;
};

// Returns the words of a search.
std::vector<SearchWord> SearchWordsOf(std::string_view text);

// The searched text of one row.
class SearchText {
 public:
  void Append(std::string_view text);

  // Returns whether it has the whole word, or each of its parts, as a prefix.
  bool Matches(const SearchWord& word) const;
  // Returns the text from each start to the end of its word, cut to `bytes_max`. Stops after `count_max` + 1.
  std::set<std::string_view> Beginnings(std::size_t bytes_max, std::size_t count_max) const;

 private:
  bool HasPrefix(std::string_view prefix) const;

  std::string words_;  // separated by spaces
  std::vector<std::size_t> starts_;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_LISTS_SEARCH_TEXT_H_
