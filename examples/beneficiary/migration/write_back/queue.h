#ifndef BENEFICIARY_MIGRATION_WRITE_BACK_QUEUE_H_
#define BENEFICIARY_MIGRATION_WRITE_BACK_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "beneficiary/write_back/v1/write_back.pb.h"
#include "daybook/process/call.h"

namespace beneficiary::write_back {

// What BOS does not have: changes on their way there, and those that it has refused. It has them for the processes that
// this instance works for.
//
//   queue.NoteAsked(beneficiary, since_us);            // BOS is asked to take its changes
//   queue.NoteAnswered(beneficiary);                   // it has
//   queue.AddRefused(beneficiary, refusal, done);      // a person is asked
//   absl::Status decided = queue.Decide(beneficiary, v1::Decision::WHAT_REPEAT, "");
//
// Thread safety: every method from any thread.
class Queue {
 public:
  // The partitions whose processes the queue covers.
  struct Scope {
    std::vector<std::size_t> led = {0};
    std::size_t partitions = 1;  // of the whole log
  };
  struct Waiting {
    std::string beneficiary;
    std::int64_t since_us = 0;
    std::string reason = {};  // why the last try has not brought it to BOS, UPPER_SNAKE_CASE; "" = none has ended
    std::string error = {};   // a message for operators; may be empty
    bool parked = false;
  };
  // Asked about the process of a beneficiary, from any thread.
  struct Processes {
    // This instance works for it, and not another one. Quick, and calls nothing here.
    std::function<bool(const std::string& beneficiary)> is_here;
    std::function<bool(const std::string& beneficiary)> is_refused;  // it waits for a person
    // The mark of what was refused as it is now (MarkOf in merge/bos_image.h); "" = not known.
    std::function<std::string(const std::string& beneficiary, const v1::Refusal& refusal)> mark_of;
    std::function<Scope()> scope = nullptr;  // null = the only partition
    // List the beneficiaries whose changes are in their backoff, and load one. Both may be null.
    std::function<std::vector<std::string>()> list_backoffs = nullptr;
    std::function<std::optional<Waiting>(const std::string& beneficiary)> load_backoff = nullptr;
  };
  using Done = daybook::process::AnswerOf<v1::Decision>;

  struct Refused {
    std::string beneficiary;
    v1::Refusal refusal;
  };

  explicit Queue(Processes processes) : processes_(std::move(processes)) {}

  void NoteAsked(const std::string& beneficiary, std::int64_t since_us);
  void NoteAnswered(const std::string& beneficiary);
  // BOS has taken a change, so it is not down.
  void NoteTaken();
  // A try has failed. Returns whether BOS has taken another change since this one's previous failure.
  bool NoteFailed(const std::string& beneficiary, const std::string& reason, const std::string& error);
  // `retry` is called to send the change again.
  void AddParked(const std::string& beneficiary, const v1::Parked& parked, Done retry);
  void AddRefused(const std::string& beneficiary, const v1::Refusal& refusal, Done done);

  Scope scope() const { return processes_.scope ? processes_.scope() : Scope(); }
  // The oldest first.
  std::vector<Waiting> GetWaiting();
  std::vector<Refused> GetRefused();
  // Returns a warning for operators, or "" if no change has failed or was refused.
  std::string Problem();

  // What a person sees: a decision counts for this only.
  std::string MarkOf(const Refused& refused) const { return processes_.mark_of(refused.beneficiary, refused.refusal); }

  // `seen`: what MarkOf gave when the person read the list; "" = whatever there is now. kNotFound: BOS has refused
  // nothing of this beneficiary, or it was decided. kAborted: it has changed since the person read the list.
  // kUnavailable: it cannot be read.
  absl::Status Decide(const std::string& beneficiary, v1::Decision::What what, std::string_view seen);

  // Sends a parked change again; "" = all of them. Returns how many that were.
  std::size_t Retry(const std::string& beneficiary);

 private:
  struct Entry {
    Waiting waiting;
    std::optional<std::uint64_t> taken_at_failure;  // taken_ at its last failure
    Done retry;                                     // null unless it is parked
  };
  struct Question {
    std::uint64_t number = 0;
    v1::Refusal refusal;
    Done done;
  };

  // Finds the changes that failed before a restart or a failover, and have not been sent since.
  void RefreshInherited();
  // nullopt: nothing that waits for a decision here.
  std::optional<v1::Refusal> FindRefused(const std::string& beneficiary);
  // Takes the question off the list, unless there is another one by now.
  void GiveUp(const std::string& beneficiary, std::uint64_t number);

  const Processes processes_;
  absl::Mutex mu_;
  std::map<std::string, Entry> waiting_ ABSL_GUARDED_BY(mu_);      // by beneficiary
  std::map<std::string, Waiting> inherited_ ABSL_GUARDED_BY(mu_);  // by beneficiary
  std::uint64_t taken_ ABSL_GUARDED_BY(mu_) = 0;                   // changes so far
  std::map<std::string, Question> refused_ ABSL_GUARDED_BY(mu_);   // by beneficiary
  std::uint64_t questions_ ABSL_GUARDED_BY(mu_) = 0;               // so far
};

}  // namespace beneficiary::write_back

#endif  // BENEFICIARY_MIGRATION_WRITE_BACK_QUEUE_H_
