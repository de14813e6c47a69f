#include "daybook/api/internal/lists/list_cursors.h"

#include <optional>
#include <set>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/sealed_cursor.h"

namespace daybook::app::internal {
namespace {

// It depends on what the parameters mean, so their order, their spelling and the protocol do not matter.
std::string CursorTagOf(const ViewPart& view, const PageRequest& request, const ListCriteria& criteria) {
  if (!view.filters && !criteria.order && criteria.ranges.empty() && criteria.words.empty() &&
      criteria.symbols.empty()) {
    return "";
  }
  std::set<std::string> parts = {"/" + request.prefix.text};
  if (const auto& order = criteria.order)
    parts.insert(SortTerm(*criteria.list, *order, request.prefix.text, std::nullopt));
  for (const SearchWord& word : criteria.words) {
    for (const std::string& part : word.parts) parts.insert("w" + part);
  }
  if (!criteria.symbols.empty()) parts.insert("w" + criteria.symbols);
  for (const auto& [field, values] : criteria.values) {
    for (const std::string& value : values.exact) parts.insert(absl::StrCat(field->number(), "=", value));
  }
  for (const auto& [field, values] : criteria.excluded) {
    for (const std::string& value : values.exact) parts.insert(absl::StrCat(field->number(), "!", value));
  }
  for (const auto& [field, is_empty] : criteria.emptiness) parts.insert(absl::StrCat(field->number(), "?", is_empty));
  for (const auto& [field, prefix] : criteria.prefixes) parts.insert(absl::StrCat(field->number(), "^", prefix));
  for (const auto& [field, range] : criteria.ranges) {
    const ListCriteria::Span& span = range.at(SortDirection::kAscending);
    parts.insert(absl::StrCat(field->number(), ">", span.begin));
    parts.insert(absl::StrCat(field->number(), "<", span.end));
  }
  std::string all;
  for (const std::string& part : parts) AppendLengthPrefixed(all, part);
  return absl::StrCat(absl::Hex(Hash64(all), absl::kZeroPad16), "~");
}

}  // namespace

ListCursors::ListCursors(Engine& engine, const ViewPart& view, const PageRequest& request, const ListCriteria& criteria)
    : engine_(engine),
      request_(request),
      is_in_key_order_(!criteria.order),
      has_cursor_reasons_(view.filters.has_value()),
      tag_(CursorTagOf(view, request, criteria)),
      list_(absl::StrCat(tag_, view.path, " ", request.prefix.text)) {}

absl::StatusOr<std::string> ListCursors::Begin() const {
  const std::string& cursor = request_.cursor;
  if (cursor.empty()) return "";
  std::optional<std::string> position;
  if (cursor.starts_with(kSealedCursorPrefix)) {
    DAYBOOK_ASSIGN_OR_RETURN(position, UnsealCursor(engine_, list_, cursor));
    if (!position && !EngineCore::Of(engine_).cursor_secret().empty()) {
      return BadCursor("CURSOR_MALFORMED",
                       "it is not a next_cursor of this list, or it was issued by a query service with another "
                       "cursor secret. Start without a cursor.");
    }
  } else if (cursor.substr(0, cursor.find('~') + 1) != tag_) {
    return BadCursor(cursor.find('~') + 1 == tag_.size() ? "CURSOR_OF_OTHER_FILTERS" : "CURSOR_MALFORMED",
                     "it is not a next_cursor of this list with this sort, search and filters. Repeat the "
                     "parameters of the first page, or start without a cursor.");
  } else if (!absl::WebSafeBase64Unescape(cursor.substr(tag_.size()), &position.emplace())) {
    position.reset();
  }
  if (!position || (is_in_key_order_ && !position->starts_with(request_.prefix.text))) {
    return BadCursor("CURSOR_MALFORMED", "it is not a next_cursor of this list. Start without a cursor.");
  }
  return *position + '\0';  // the next position that there can be
}

absl::Status ListCursors::BadCursor(std::string_view reason, std::string_view why) const {
  const absl::Status error = BadParameter("cursor", why);
  return has_cursor_reasons_ ? WithReason(error, reason) : error;
}

std::string ListCursors::After(std::string_view position) const {
  return tag_ + absl::WebSafeBase64Escape(ToAbsl(position));
}

absl::StatusOr<std::string> ListCursors::SealedAfter(std::string_view position) const {
  return SealCursor(engine_, list_, position);
}

}  // namespace daybook::app::internal
