#ifndef DAYBOOK_ARCHIVE_API_H_
#define DAYBOOK_ARCHIVE_API_H_

#include <memory>
#include <string>

#include "daybook/app/extension.h"

namespace archive {

inline constexpr char kReplayRole[] = "archive-replay";
inline constexpr char kEraseRole[] = "archive-erase";

// Returns whether replays and erasures need those roles. They do, unless callers are unrestricted.
bool RequiresRoles(const daybook::app::EdgeSettings& edges);

// Serves GET /archive and POST /erasures. `service` is the app's name.
std::unique_ptr<daybook::app::Extension> Api(std::string service);

// Returns the OpenAPI paths of these routes. `erase_role` is empty if erasures need none.
std::string DescribeRoutes(const std::string& erase_role);

}  // namespace archive

#endif  // DAYBOOK_ARCHIVE_API_H_
