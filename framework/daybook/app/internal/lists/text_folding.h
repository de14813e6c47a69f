#ifndef DAYBOOK_APP_INTERNAL_LISTS_TEXT_FOLDING_H_
#define DAYBOOK_APP_INTERNAL_LISTS_TEXT_FOLDING_H_

#include <string>
#include <string_view>
#include <vector>

// Makes text comparable without regard to case and accents. Thread safety: free functions.
namespace daybook::app::internal {

// Returns "emile strasse" for "Émile Straße". Invalid UTF-8 becomes U+FFFD.
std::string FoldText(std::string_view text);

// Appends the runs of letters and digits in the folded text.
void AppendFoldedWords(std::string_view text, std::vector<std::string>& words);

// Changes whenever the results of these functions may, so that stored indexes are rebuilt.
std::string FoldingVersion();

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_LISTS_TEXT_FOLDING_H_
