#ifndef DAYBOOK_API_INTERNAL_LISTS_TEXT_FOLDING_H_
#define DAYBOOK_API_INTERNAL_LISTS_TEXT_FOLDING_H_

#include <string>
#include <string_view>

// Makes text comparable without regard to case and accents. Thread safety: free functions.
namespace daybook::app::internal {

// Returns "emile strasse" for "Émile Straße". Invalid UTF-8 becomes U+FFFD.
std::string FoldText(std::string_view text);

// Like FoldText, but all apostrophes become ', and white space becomes single spaces between the words.
std::string FoldPhrase(std::string_view text);

enum class CharacterKind {
  kLetter,    // or a digit
  kUnspaced,  // a letter of a script that has no spaces between its words, such as Chinese
  kMark,      // belongs to the letter before it
  kApostrophe,
  kOther,
};

// Removes the first character. Precondition: `text` is not empty.
CharacterKind ConsumeCharacter(std::string_view& text);

// Changes whenever the results of these functions may, so that stored indexes are rebuilt.
std::string FoldingVersion();

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_LISTS_TEXT_FOLDING_H_
