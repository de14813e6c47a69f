#ifndef BENEFICIARY_MIGRATION_WRITE_BACK_REFUSAL_READER_H_
#define BENEFICIARY_MIGRATION_WRITE_BACK_REFUSAL_READER_H_

#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "beneficiary/write_back/v1/write_back.pb.h"
#include "daybook/app/engine.h"
#include "daybook/app/long_reads.h"

namespace beneficiary::write_back {

// What BOS has refused of a beneficiary and a person has yet to decide, as this instance's log has it; nullopt:
// nothing. The process need not run. Precondition: the engine's app has had AddWriteBack.
absl::StatusOr<std::optional<v1::Refusal>> LoadRefusal(daybook::app::Engine& engine, const std::string& beneficiary);

// The same for any instance of a cluster, whose copy of the log may be behind: it waits until the copy has all that was
// stored before the question.
//
//   RefusalReader reader(engine);
//   reader.Find(beneficiary, absl::Seconds(2), [](absl::StatusOr<std::optional<v1::Refusal>> found) { … });
//
// Thread safety: Find from any thread. The engine outlives it.
class RefusalReader {
 public:
  using Done = absl::AnyInvocable<void(absl::StatusOr<std::optional<v1::Refusal>>)>;

  explicit RefusalReader(daybook::app::Engine& engine) : engine_(engine) {}
  // Answers all that still wait.
  ~RefusalReader() { ending_.Notify(); }
  RefusalReader(const RefusalReader&) = delete;
  RefusalReader& operator=(const RefusalReader&) = delete;

  // Returns at once, and calls `done` exactly once. Errors as LoadRefusal and LongReads, and kUnavailable (reason
  // NOT_YET_SHOWN) if the copy has not caught up after `timeout`.
  void Find(const std::string& beneficiary, absl::Duration timeout, Done done);

 private:
  daybook::app::Engine& engine_;
  absl::Notification ending_;
  daybook::app::LongReads reads_;  // the last member: what still runs at the end reads the others
};

}  // namespace beneficiary::write_back

#endif  // BENEFICIARY_MIGRATION_WRITE_BACK_REFUSAL_READER_H_
