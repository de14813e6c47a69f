#ifndef DAYBOOK_POSTGRES_INTERNAL_QUERY_POOL_H_
#define DAYBOOK_POSTGRES_INTERNAL_QUERY_POOL_H_

#include <deque>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/caller.h"
#include "daybook/postgres/database.h"
#include "daybook/postgres/internal/model.h"

namespace daybook::postgres::internal {

// A Reader that also returns raw results. Errors and thread safety are those of Reader.
class PooledReader : public Reader {
 public:
  virtual absl::StatusOr<Result> Query(const Statement& statement) = 0;
};

// Runs query handlers on a fixed number of threads. Each opens its connection when it first needs it.
// Thread safety: Submit from any thread.
class QueryPool {
 public:
  // Is called exactly once. An error is fit for the API's callers.
  using Read = absl::AnyInvocable<void(absl::StatusOr<PooledReader*>)>;

  QueryPool(DatabaseOptions options, const std::string& service);
  // Fails the queries that have not finished.
  ~QueryPool();

  // Does not block. The model outlives the pool. `read` sees only the rows of the `visible` clients.
  void Submit(const Model& model, app::Caller caller, app::ClientSet visible, Read read);

 private:
  struct Job {
    const Model* model;
    app::Caller caller;
    app::ClientSet visible;
    Read read;
    absl::Duration deadline;  // monotonic
  };

  // Returns nullopt once the pool has stopped and is empty.
  std::optional<Job> Take();
  void Work(const std::stop_token& stop);
  absl::Status Begin(const Model& model, const Connection::OnSilence& check, std::optional<Connection>& database) const;

  const DatabaseOptions options_;
  const std::string application_;

  absl::Mutex mu_;
  std::deque<Job> jobs_ ABSL_GUARDED_BY(mu_);
  bool is_stopping_ ABSL_GUARDED_BY(mu_) = false;

  std::vector<std::jthread> threads_;
};

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_QUERY_POOL_H_
