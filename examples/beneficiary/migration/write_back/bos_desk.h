#ifndef BENEFICIARY_MIGRATION_WRITE_BACK_BOS_DESK_H_
#define BENEFICIARY_MIGRATION_WRITE_BACK_BOS_DESK_H_

#include <cstdint>
#include <set>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "beneficiary/migration/write_back/queue.h"
#include "beneficiary/write_back/v1/write_back.pb.h"
#include "daybook/app/engine.h"
#include "daybook/http/client.h"
#include "daybook/observe/metrics.h"
#include "daybook/process/call.h"

namespace beneficiary::write_back {

// Takes the changes of beneficiaries to BOS, as they are at that moment. examples/beneficiary/docs/migrate.md has the
// request and the answers.
//
// Thread safety: Start from one thread. All arguments of the constructor outlive the engine's processes.
class BosDesk {
 public:
  BosDesk(daybook::http::Client& bos, std::string instance, daybook::app::Engine& engine,
          daybook::observe::Metrics& metrics);

  void Start(daybook::process::CallOptions limits);

  Queue& queue() { return queue_; }

 private:
  using Done = daybook::process::AnswerOf<v1::Answer>;

  void Ask(const std::string& beneficiary, const v1::Question& question, Done done);
  void Send(const std::string& beneficiary, const v1::Change& change, Done done);
  // Counts the answer, and says when BOS ceases to take changes and when it takes them again. `tries`: those before.
  // Marks an error status as a rejection if BOS takes other changes meanwhile.
  void Note(const std::string& beneficiary, int tries, v1::Answer& answer);
  // A change is not sent. Says so once for each other instance of BOS: its name may be mistyped in the settings.
  void NoteOther(const std::string& instance);
  void AddMetrics();

  daybook::http::Client& bos_;
  const std::string instance_;
  daybook::app::Engine& engine_;
  daybook::observe::Metrics& metrics_;

  Queue queue_;

  absl::Mutex mu_;
  std::string error_ ABSL_GUARDED_BY(mu_);             // of the last try; "" = it had a result
  std::set<std::string> others_ ABSL_GUARDED_BY(mu_);  // instances whose changes are not sent
};

// What BOS says about a change with this revision. An answer without a result has one of these reasons:
//   NO_ANSWER      no connection, or no complete answer in time
//   TLS_FAILED     either end has refused the handshake
//   WRONG_STATUS   another status than 200
//   WRONG_ANSWER   not what an answer looks like, or too large
v1::Answer ReadAnswer(const absl::StatusOr<daybook::http::ClientResponse>& response, std::int64_t revision);

}  // namespace beneficiary::write_back

#endif  // BENEFICIARY_MIGRATION_WRITE_BACK_BOS_DESK_H_
