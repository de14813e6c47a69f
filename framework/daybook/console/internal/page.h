#ifndef DAYBOOK_CONSOLE_INTERNAL_PAGE_H_
#define DAYBOOK_CONSOLE_INTERNAL_PAGE_H_

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "daybook/http/router.h"

// The console's page, and the checks that keep other sites out. Thread safety: free functions.
namespace daybook::console::internal {

struct About {
  std::string name;
  std::string version;
  std::string directory;                                   // "" if the service is running
  std::vector<std::pair<std::string, std::string>> pages;  // the titles and paths of the program's own pages
};

// Adds /, /console and /console/service. Call it last: the page offers the views whose routes exist.
void AddConsole(const About& about, http::Router& router);
// Adds a route, unless the program has its own at this path.
void AddUnlessTaken(http::Router& router, http::Method method, std::string_view path, http::Handler handler);
// Returns the page. It is one document, and its URLs are relative.
http::Response Page();

// See app/local_only.h.
absl::Status CheckLocal(std::string_view peer, std::string_view host, std::string_view origin);
absl::Status CheckSameOrigin(std::string_view host, std::string_view origin);

}  // namespace daybook::console::internal

#endif  // DAYBOOK_CONSOLE_INTERNAL_PAGE_H_
