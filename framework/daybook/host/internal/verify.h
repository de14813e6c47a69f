#ifndef DAYBOOK_HOST_INTERNAL_VERIFY_H_
#define DAYBOOK_HOST_INTERNAL_VERIFY_H_

#include <cstdint>
#include <ostream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/store/event_store.h"
#include "daybook/store/key_value.h"

namespace daybook {
class App;
}

namespace daybook::app {

// The result of verifying a data directory.
struct VerifyReport {
  std::uint64_t events = 0;
  std::uint64_t streams = 0;
  std::uint64_t rows = 0;             // rows compared, in all read models
  std::vector<std::string> findings;  // empty if the data is consistent; at most 100
  // The partitions that an instance with --copies lacks. If there are any, the read models are not compared.
  std::vector<std::uint32_t> partitions_elsewhere = {};
  // The read models that this program rebuilds when it starts, without serving their rows. They are not compared.
  std::vector<std::string> models_to_rebuild = {};
};

// Checks that the log has no gaps in its positions, stream revisions or commands, and that every read model equals a
// rebuild, row for row. The read models first catch up with the log. Parked events are reported as findings. So is a
// log that lacks events which the read models or the directory have recorded; nothing else is checked in that case. A
// backup is not modified, because the check runs on a temporary copy below TMPDIR.
//
//   DAYBOOK_ASSIGN_OR_RETURN(VerifyReport report, Verify(app, "/var/lib/payee"));
//   return report.findings.empty() ? 0 : 1;
//
// kFailedPrecondition: a running service has the directory open. kNotFound: it holds no events. kDataLoss: data is
// damaged; the message says where. The check needs memory for one copy of the read models.
absl::StatusOr<VerifyReport> Verify(const App& app, const std::string& data_dir);

// Like Verify, for stores that are already open. `logs` has all partitions in order, and `read_models` holds what the
// projections have written so far.
absl::StatusOr<VerifyReport> VerifyStores(const App& app, const std::vector<store::EventStore*>& logs,
                                          store::KeyValue& read_models);

// Verifies a directory, and prints the findings and a summary line. kDataLoss: there are findings.
absl::Status PrintVerification(const App& app, const std::string& data_dir, std::ostream& out);

}  // namespace daybook::app

#endif  // DAYBOOK_HOST_INTERNAL_VERIFY_H_
