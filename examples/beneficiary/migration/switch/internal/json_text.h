#ifndef BENEFICIARY_MIGRATION_SWITCH_INTERNAL_JSON_TEXT_H_
#define BENEFICIARY_MIGRATION_SWITCH_INTERNAL_JSON_TEXT_H_

#include <boost/json/array.hpp>
#include <boost/json/string_view.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace beneficiary::switching::internal {

// Between the standard's views of text and those that Boost.JSON takes and gives.
inline boost::json::string_view JsonText(std::string_view text) { return {text.data(), text.size()}; }
inline std::string_view ToView(boost::json::string_view text) { return {text.data(), text.size()}; }

inline boost::json::array JsonTexts(const std::vector<std::string>& texts) {
  boost::json::array list;
  for (const std::string& text : texts) list.push_back(JsonText(text));
  return list;
}

}  // namespace beneficiary::switching::internal

#endif  // BENEFICIARY_MIGRATION_SWITCH_INTERNAL_JSON_TEXT_H_
