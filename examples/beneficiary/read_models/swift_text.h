#ifndef BENEFICIARY_READ_MODELS_SWIFT_TEXT_H_
#define BENEFICIARY_READ_MODELS_SWIFT_TEXT_H_

#include <string>
#include <string_view>

namespace beneficiary {

// Returns the text in the characters of SWIFT X, such as "Muller + Sohne" for "Müller & Söhne". Other scripts are
// transliterated.
std::string ToSwiftX(std::string_view text);

}  // namespace beneficiary

#endif  // BENEFICIARY_READ_MODELS_SWIFT_TEXT_H_
