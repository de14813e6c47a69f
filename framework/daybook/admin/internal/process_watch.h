#ifndef DAYBOOK_ADMIN_INTERNAL_PROCESS_WATCH_H_
#define DAYBOOK_ADMIN_INTERNAL_PROCESS_WATCH_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace daybook::app {

// What another process of the service says on its admin address.
struct ProcessReport {
  std::string address;
  bool answers = false;
  bool ready = false;
  std::string why;          // it is not ready, or does not answer; "" if it is ready
  std::string status;       // what its /status answers; "" without an answer
  absl::Duration ready_at;  // when it last was, by the monotonic clock; if never, when it was first asked
};

struct ProcessWatchOptions {
  std::vector<std::string> addresses;          // "host:port", of admin addresses
  absl::Duration interval = absl::Seconds(1);  // of asking
  absl::Duration patience = absl::Seconds(2);  // with one that does not answer
  std::string status_path = "/status";         // the page that ProcessReport::status holds
};

// Asks other processes of a service again and again, on a thread of its own, whether they are ready.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto watch, ProcessWatch::Start({.addresses = {"gateway-1:9094"}}));
//   for (const ProcessReport& report : watch->reports()) …
//
// Thread safety: reports() from any thread.
class ProcessWatch {
 public:
  // kInvalidArgument: a malformed address. Does not wait for an answer.
  static absl::StatusOr<std::unique_ptr<ProcessWatch>> Start(ProcessWatchOptions options);
  ~ProcessWatch();

  // One for each address, in their order; empty until all were asked for the first time.
  std::vector<ProcessReport> reports() const;

 private:
  struct Impl;
  explicit ProcessWatch(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace daybook::app

#endif  // DAYBOOK_ADMIN_INTERNAL_PROCESS_WATCH_H_
