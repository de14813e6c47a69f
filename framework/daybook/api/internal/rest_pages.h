#ifndef DAYBOOK_API_INTERNAL_REST_PAGES_H_
#define DAYBOOK_API_INTERNAL_REST_PAGES_H_

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/api/internal/api.h"
#include "daybook/api/internal/lists/list_pages.h"
#include "daybook/api/internal/reads.h"
#include "daybook/http/request.h"
#include "daybook/http/response.h"

namespace daybook::app::internal {

// Returns the values of the path's variables. The request outlives the result.
VariableValue ValuesOf(const http::Request& request);

// Fills a request from the path's variables and the query's parameters, except `ignored`. Fails like ReadPageRequest.
absl::Status FillFromTarget(const PathTemplate& path, const http::Request& request,
                            std::initializer_list<std::string_view> ignored, Message& message);

// Parses the parameters of a paged route. Fails with BAD_PARAMETER, or like http::Query::Parse.
absl::StatusOr<PageRequest> ReadPageRequest(RowKey prefix, const http::Request& request);

// Prints a page while it is read. Thread safety: one thread.
class JsonPage {
 public:
  // Returns the text, to which the caller appends one item.
  std::string& NextItem();
  void Clear() { json_ = kStart; }
  std::string_view items() const { return json_; }
  std::string& buffer() { return json_; }

  std::string Finish(const std::string& next_cursor, const std::optional<Total>& total) &&;

 private:
  static constexpr std::string_view kStart = R"({"items":[)";

  std::string json_{kStart};
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_REST_PAGES_H_
