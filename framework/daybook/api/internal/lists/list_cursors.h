#ifndef DAYBOOK_API_INTERNAL_LISTS_LIST_CURSORS_H_
#define DAYBOOK_API_INTERNAL_LISTS_LIST_CURSORS_H_

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/api/internal/lists/list_criteria.h"
#include "daybook/api/internal/reads.h"
#include "daybook/app/engine.h"

// Converts between cursors and positions in a list.
namespace daybook::app::internal {

// The cursors of one request. If it has a sort, a range or a search, they are valid only with the same parameters.
//
// Thread safety: const. The arguments outlive it.
class ListCursors {
 public:
  ListCursors(Engine& engine, const ViewPart& view, const PageRequest& request, const ListCriteria& criteria);

  // Returns the least position that the page can have; "" without a cursor. Fails with BAD_PARAMETER, or like
  // UnsealCursor.
  absl::StatusOr<std::string> Begin() const;

  // Returns the cursor that resumes after a row that the caller may read.
  std::string After(std::string_view position) const;
  // The same for a row that the caller must not learn about. Fails like SealCursor.
  absl::StatusOr<std::string> SealedAfter(std::string_view position) const;

 private:
  absl::Status BadCursor(std::string_view reason, std::string_view why) const;

  Engine& engine_;
  const PageRequest& request_;
  const bool is_in_key_order_;
  const bool has_cursor_reasons_;  // instead of BAD_PARAMETER
  const std::string tag_;          // starts each plain cursor, and identifies the parameters; "" = any
  const std::string list_;         // what a sealed cursor is valid for
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_LISTS_LIST_CURSORS_H_
