#ifndef BENEFICIARY_MIGRATION_COMPAT_OPENAPI_PATHS_H_
#define BENEFICIARY_MIGRATION_COMPAT_OPENAPI_PATHS_H_

#include <string_view>

namespace beneficiary::compat {

// Returns the text of openapi.json, for Extension::OpenApiPaths.
std::string_view OpenApiPaths();

}  // namespace beneficiary::compat

#endif  // BENEFICIARY_MIGRATION_COMPAT_OPENAPI_PATHS_H_
