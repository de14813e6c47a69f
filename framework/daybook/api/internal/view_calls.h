#ifndef DAYBOOK_API_INTERNAL_VIEW_CALLS_H_
#define DAYBOOK_API_INTERNAL_VIEW_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/api/internal/api.h"
#include "daybook/api/internal/lists/list_pages.h"
#include "daybook/api/internal/reads.h"
#include "daybook/app/internal/access/admission.h"

namespace daybook::app::internal {

// Serves views, lists and totals, for REST and gRPC: waits for tokens, reads, and waits for a change if asked to.

struct ViewResponse {
  std::string body;
  std::string tag;  // the ETag
  std::uint64_t missing_changes = 0;
  bool is_known = false;  // If-None-Match has the tag
  bool is_html = false;
  std::optional<absl::Duration> waited = {};  // the wait that was applied
};

// What a request's headers or metadata ask of a read.
struct ViewConditions {
  // Fails like Pipeline::PlacesOf.
  static absl::StatusOr<ViewConditions> Parse(const Api& api, Admission::Values values);

  LogPlaces places;
  std::optional<EntityTags> known_tags = {};
  absl::Duration wait = absl::ZeroDuration();  // for a response with another tag
};

// The protocol's side of one request. Thread safety: Read from any thread, and the others from one at a time.
class ViewExchange {
 public:
  virtual ~ViewExchange() = default;

  // Returns the body and its tag.
  virtual absl::StatusOr<ViewResponse> Read(const Caller& caller, const PageRequest& request,
                                            ExternalSnapshot external) const = 0;
  // Is called exactly once, and last.
  virtual void Respond(absl::StatusOr<ViewResponse> response) = 0;

  // Counts the request as one that waits for long. Fails with OVERLOADED.
  virtual absl::Status BeginWait() = 0;
  virtual bool IsAbandoned() const = 0;
};

// A view's key is `request.prefix`.
void ServeView(const std::shared_ptr<const Api>& api, const ViewRoute& route, const Caller& caller, PageRequest request,
               ViewConditions conditions, std::unique_ptr<ViewExchange> exchange);

// Returns the weak ETag of a row without a version.
std::string TagOfContent(std::string_view body);
// Returns the weak ETag of a page with these encoded items.
std::string TagOfPage(std::string_view items, const std::string& next_cursor, const std::optional<Total>& total);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_VIEW_CALLS_H_
