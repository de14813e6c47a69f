#ifndef DAYBOOK_APP_INTERNAL_STATUS_REGISTRY_H_
#define DAYBOOK_APP_INTERNAL_STATUS_REGISTRY_H_

#include <boost/json/value.hpp>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daybook/app/internal/host_access.h"
#include "daybook/observe/internal/admin_endpoints.h"

namespace daybook::app::internal {

// Builds /status from the sections that a program's parts register.
//
//   status.Add("stages.events", [&] { return boost::json::object{{"lag_events", publisher.lag()}}; });
//
// Thread safety: add sections from one thread, before the page is served. They are then called from any thread.
// Invariant: objects at the same path are merged. Of other values, the first that is not null is shown, so several
// parts can report an "error".
class StatusRegistry {
 public:
  using Section = std::function<boost::json::value()>;

  // `path` has member names separated by dots; "" is the whole document.
  void Add(std::string_view path, Section section);
  // Like Add, for a section that returns JSON text. Invalid text is reported in the member "error" at its path.
  void AddSerialized(std::string_view path, std::function<std::string()> section);
  // Adds lines to /status?text. Without any, that page shows the JSON.
  void AddText(std::function<std::string()> lines) { texts_.push_back(std::move(lines)); }

  bool empty() const { return sections_.empty(); }
  std::string Json() const;
  // Returns an endpoint that serves the sections added so far.
  observe::AdminEndpoints::Endpoint Page() const;

 private:
  std::vector<std::pair<std::vector<std::string>, Section>> sections_;
  std::vector<std::function<std::string()>> texts_;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_STATUS_REGISTRY_H_
