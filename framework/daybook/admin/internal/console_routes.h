#ifndef DAYBOOK_ADMIN_INTERNAL_CONSOLE_ROUTES_H_
#define DAYBOOK_ADMIN_INTERNAL_CONSOLE_ROUTES_H_

#include <boost/json/value.hpp>
#include <string_view>

#include "daybook/app/engine.h"
#include "daybook/app/host.h"

namespace daybook::app::internal {

// Adds /state and the routes of the console's views of an engine (docs/operate/console.md). Call it just before
// Host::ServeAdmin, so that the program's own routes take precedence.
void AddConsoleRoutes(const ServiceParts& parts, Engine& engine, Host& host);

// Returns null if the type is unknown or the bytes do not parse.
boost::json::value DecodedMessage(std::string_view type, std::string_view bytes);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ADMIN_INTERNAL_CONSOLE_ROUTES_H_
