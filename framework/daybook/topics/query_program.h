#ifndef DAYBOOK_TOPICS_QUERY_PROGRAM_H_
#define DAYBOOK_TOPICS_QUERY_PROGRAM_H_

#include <string>
#include <vector>

#include "daybook/app/app.h"
#include "daybook/base/config.h"

namespace daybook::topics {

struct QueryService {
  std::vector<std::string> events_topics;  // all over which the command service spreads its events
  std::string captured = "source";         // the captured database in the metrics: "bos" gives bos_to_query_seconds
  std::string writes_note = {};            // for the log, with --writes_address: what writes do not cause here
};

// The main of a process that builds the app's read models from its events topics, and serves what the app's extensions
// add: routes that App declares are not served here. Any number of such processes run side by side, each with its own
// data_dir. docs/reference/query-service.md lists their settings.
//
// With --writes_address, extensions get an ApiContext::engine that passes commands on to the command service, and reads
// single streams and outcomes from it. That engine has no read models: use ApiContext::models.
//
//   int main(int argc, char** argv) {
//     const daybook::App app = PayeeApp();
//     return daybook::topics::RunQueries(argc, argv, {.program = "payee-query", .env_prefix = "PAYEE_QUERY"}, app,
//                                        {.events_topics = {"demo.payee.events.v1"}});
//   }
//
// Returns the exit code.
int RunQueries(int argc, char** argv, ConfigOptions about, const App& app, const QueryService& service);

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_QUERY_PROGRAM_H_
