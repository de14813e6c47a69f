#ifndef DAYBOOK_APP_VERIFY_H_
#define DAYBOOK_APP_VERIFY_H_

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

// What a check of a data directory found.
struct VerifyReport {
  std::uint64_t events = 0;
  std::uint64_t streams = 0;
  std::uint64_t rows = 0;             // compared, of all read models
  std::vector<std::string> findings;  // empty = sound; at most 100
};

// Checks that the log is dense (positions from 1, every stream's revisions from 1, every command whole) and that every
// read model equals one that is built from zero, entry for entry. The models are first brought to the log's end. Parked
// events are findings, too. So is a log that lacks events which the read models or the directory have recorded; then
// nothing else is checked. A backup stays unchanged: the check runs on a temporary copy below TMPDIR.
//
//   DAYBOOK_ASSIGN_OR_RETURN(VerifyReport report, Verify(app, "/var/lib/payee"));
//   return report.findings.empty() ? 0 : 1;
//
// kFailedPrecondition: a running service has the directory open; kNotFound: it holds no events; kDataLoss: something is
// damaged, with its place. Memory: the read models' size, once.
absl::StatusOr<VerifyReport> Verify(const App& app, const std::string& data_dir);

// The same on what is open; `read_models` is what projections have written so far.
absl::StatusOr<VerifyReport> VerifyStores(const App& app, store::EventStore& events, store::KeyValue& read_models);
// The same with the logs of all partitions, in their order.
absl::StatusOr<VerifyReport> VerifyStores(const App& app, const std::vector<store::EventStore*>& logs,
                                          store::KeyValue& read_models);

// Verifies, and prints the findings and a line that sums them up. kDataLoss: there are findings.
absl::Status PrintVerification(const App& app, const std::string& data_dir, std::ostream& out);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_VERIFY_H_
