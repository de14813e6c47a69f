#ifndef DAYBOOK_TOPICS_INTERNAL_QUERY_QUERY_SETTINGS_H_
#define DAYBOOK_TOPICS_INTERNAL_QUERY_QUERY_SETTINGS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/app/settings.h"
#include "daybook/topics/internal/query/query_role.h"

namespace daybook::topics::internal {

// Reads --events_from, --events_topics, --cursor_secret_file and the --writes_ settings. `events_topics` is used if
// that flag is empty. The caller sets upstream_admin. kInvalidArgument names the setting.
absl::StatusOr<QueryRoleOptions> ReadQueryRoleOptions(const std::string& program, const app::Settings& settings,
                                                      const std::vector<std::string>& events_topics);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_QUERY_QUERY_SETTINGS_H_
