#include "beneficiary/read_models/swift_text.h"

#include <gtest/gtest.h>

#include <utility>

namespace beneficiary {
namespace {

TEST(SwiftTextTest, ThereIsATextForEveryScript) {
  const std::pair<const char*, const char*> kTexts[] = {{"Acme (Iberia) S.L.", "Acme (Iberia) S.L."},
                                                        {"M\u00FCller & S\u00F6hne", "Muller + Sohne"},
                                                        {"Stra\u00DFe_7 #3", "Strasse-7 .3"},
                                                        {"\u0141\u00F3d\u017A \u00D8stergade", "Lodz Ostergade"},
                                                        {"\u5317\u4EAC", "bei jing"},
                                                        {"\u041C\u043E\u0441\u043A\u0432\u0430", "Moskva"},
                                                        {"A \U0001F3E6", "A ."},
                                                        {"", ""}};
  for (const auto& [text, shown] : kTexts) EXPECT_EQ(ToSwiftX(text), shown) << text;
}

}  // namespace
}  // namespace beneficiary
