#ifndef DAYBOOK_ARCHIVE_API_H_
#define DAYBOOK_ARCHIVE_API_H_

#include <memory>
#include <string>

#include "daybook/app/extension.h"

namespace archive {

// Serves GET /archive and POST /erasures. `service` is the app's name.
std::unique_ptr<daybook::app::Extension> Api(std::string service);

// Returns the OpenAPI paths of these routes, and of GET /events.
std::string DescribeRoutes();

}  // namespace archive

#endif  // DAYBOOK_ARCHIVE_API_H_
