#ifndef DAYBOOK_TOPICS_QUERY_PROGRAM_H_
#define DAYBOOK_TOPICS_QUERY_PROGRAM_H_

#include <string>
#include <vector>

#include "daybook/app/app.h"
#include "daybook/base/config.h"

namespace daybook::topics {

struct QueryService {
  std::vector<std::string> events_topics;  // all topics to which the command service publishes events
  std::string captured = "source";         // the captured database in the metrics: "bos" gives bos_to_query_seconds
  std::string writes_note = {};            // logged with --writes_address: what forwarded writes do not trigger
};

// Runs a query service: a program that builds the app's read models from its event topics or, with
// --events_from=command_side, from the command side's log. It serves the routes of the app and its extensions. If an
// extension serves a route or gRPC service that the app also declares, the extension's is used. Any number of query
// services can run side by side, each with its own data_dir. docs/reference/settings.md lists their settings.
//
// With --writes_address, writes are forwarded to the command service, and extensions get an ApiContext::engine that
// reads single streams and outcomes from it. Without it, the declared writes fail with NOT_SERVED_HERE, and
// ApiContext::engine is null. Extension::Configure and Extension::Start are not called.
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
