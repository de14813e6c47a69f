#ifndef DAYBOOK_MONGO_OUTBOX_PROBLEMS_H_
#define DAYBOOK_MONGO_OUTBOX_PROBLEMS_H_

#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/host.h"

namespace mongo_outbox {

// What delays the events. A sidecar's readiness is also that of its service's pod, so these are only notes on /readyz,
// log lines and a metric. Thread safety: all methods from any thread.
class Problems {
 public:
  explicit Problems(daybook::observe::Health& health) : health_(health) {}

  // Sets or, with OK, clears the problem of this name.
  void Note(const std::string& name, const absl::Status& status);
  // Like Note, but an error that is not an outage also fails the readiness check of this name.
  void Check(const std::string& name, const absl::Status& status);

  // Returns their number.
  explicit operator double() const;

 private:
  daybook::observe::Health& health_;
  mutable absl::Mutex mu_;
  std::map<std::string, std::string> messages_ ABSL_GUARDED_BY(mu_);
};

}  // namespace mongo_outbox

#endif  // DAYBOOK_MONGO_OUTBOX_PROBLEMS_H_
