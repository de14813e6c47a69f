#ifndef DAYBOOK_CAPTURE_INTERNAL_CONNECTOR_WATCH_H_
#define DAYBOOK_CAPTURE_INTERNAL_CONNECTOR_WATCH_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/capture/internal/database.h"
#include "daybook/cdc/internal/connector_settings.h"

namespace daybook::capture {

// What Kafka Connect says of the connector of one source.
struct ConnectorReport {
  std::string name;      // "" = Connect has none for this source, or does not answer
  absl::Status running;  // why the connector or its task does not run, with the next step
  std::vector<cdc::SettingProblem> problems;
  // Converters that the connector leaves to the worker: Connect shows their settings to nobody.
  std::vector<std::string> left_to_worker;
  absl::Duration asked_at;              // by the monotonic clock; the answer is at least as new
  bool is_reachable = true;             // whether Kafka Connect has responded
  std::string corrupting_setting = {};  // the name of one of the problems that can change values; "" = none
  std::map<std::string, std::uint64_t> value_settings = {};  // all such problems, with hashes of their values
  std::map<std::string, std::uint64_t> lossy_settings = {};  // the problems that can lose or split changes, likewise
};

// Reads the answer to GET /connectors?expand=info&expand=status. One report for each source, in their order; a
// connector belongs to the source whose prefix is its topic.prefix. kInvalidArgument: not an answer of Kafka Connect.
absl::StatusOr<std::vector<ConnectorReport>> ReadConnectors(std::string_view answer, const Database& database,
                                                            const std::vector<Source>& sources);

struct ConnectorWatchOptions {
  std::string address;                 // of Connect's REST API: "http://connect:8083"; https and a path work too
  const Database* database = nullptr;  // outlives the watch
  std::vector<Source> sources;
  absl::Duration interval = absl::Seconds(30);
};

// Asks Kafka Connect again and again, on a thread of its own, whether the connectors are set up as the gateway needs
// them, and whether they run. Logs each change.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto watch, ConnectorWatch::Start({"http://connect:8083", &Shop(), sources}));
//   for (const ConnectorReport& report : watch->reports()) …
//
// Thread safety: reports() from any thread.
class ConnectorWatch {
 public:
  // kInvalidArgument: the address. Does not wait for Connect.
  static absl::StatusOr<std::unique_ptr<ConnectorWatch>> Start(ConnectorWatchOptions options);
  ~ConnectorWatch();

  // One for each source, in their order; empty until Connect was asked for the first time.
  std::vector<ConnectorReport> reports() const;

 private:
  struct Impl;
  explicit ConnectorWatch(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_CONNECTOR_WATCH_H_
