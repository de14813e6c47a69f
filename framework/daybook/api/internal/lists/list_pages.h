#ifndef DAYBOOK_API_INTERNAL_LISTS_LIST_PAGES_H_
#define DAYBOOK_API_INTERNAL_LISTS_LIST_PAGES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/api/internal/lists/parsed_rows.h"
#include "daybook/api/internal/reads.h"
#include "daybook/projection/internal/row_changes.h"

// Reads the pages of the declared lists. Thread safety: free functions.
namespace daybook::app::internal {

struct Total {
  std::uint64_t rows = 0;
  bool is_exact = false;  // otherwise, there may be more
};

// Receives a page's rows in order.
class PageItems {
 public:
  virtual ~PageItems() = default;

  // `row` is valid only during the call.
  virtual absl::Status Add(ListedRow& row) = 0;
  // Discards the rows so far, because the page starts again.
  virtual void Clear() = 0;
  // Returns the string to which Add appends, if there is one.
  virtual std::string* buffer() { return nullptr; }
};

struct Page {
  std::size_t size = 0;
  std::string next_cursor;          // "" = there is no more
  std::optional<Total> total = {};  // of all pages, if the list declares it
};

// Adds the next rows that the caller may see and that meet the filters. A page may be shorter than its limit, also
// empty, before the last one: each reads a bounded part of the model. Rows that the caller may not read do not affect a
// page, unless it has to skip tens of thousands. kInvalidArgument BAD_PARAMETER; ROLE_REQUIRED; as
// Pipeline::CheckModel.
absl::StatusOr<Page> ReadPage(const Api& api, const ViewRoute& route, const Caller& caller, const PageRequest& request,
                              PageItems& items, ExternalSnapshot external = nullptr);

// Sets a page's filters from the request of a list with App::FilteredBy. Fails with CLIENT_NOT_ALLOWED.
absl::Status ApplyFilterRequest(const ViewRoute& route, const Caller& caller, const Message& request,
                                PageRequest& page);

// Returns subjects of which one changes whenever the page may. Fails with BAD_PARAMETER or ROLE_REQUIRED.
absl::StatusOr<std::vector<projection::internal::Subject>> SubjectsOfPage(const ViewRoute& route, const Caller& caller,
                                                                          const PageRequest& request);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_LISTS_LIST_PAGES_H_
