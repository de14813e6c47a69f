#ifndef DAYBOOK_API_INTERNAL_BATCH_H_
#define DAYBOOK_API_INTERNAL_BATCH_H_

#include <cstddef>
#include <memory>

#include "daybook/app/answers.h"
#include "daybook/app/internal/access/admission.h"
#include "daybook/runtime/partition.h"

namespace daybook::app {

inline constexpr std::size_t kBatchRequestsMax = 1000;

// Returns the handler of a route that accepts many writes in one request:
//
//   {"requests":[{"method":"POST","path":"/payees/7:suspend","headers":{"Idempotency-Key":"a1"},"body":{}}]}
//
// Each write is served by its own route, with the caller of the batch, and has the result that it would have on its
// own. The writes are executed in order and committed with one fsync. The response has a `status`, `headers` and `body`
// for each:
//
//   {"responses":[{"status":202,"headers":{"Consistency-Token":"…"},"body":{…}}]}
//
// Thread safety: from any thread. The partition must outlive the route. `admission` must be the one that the routes
// use.
// Invariants:
//   1. Only Idempotency-Key, If-Match, If-None-Match and Prefer are set per write. All other headers, including the
//      caller's identity, come from the batch request.
//   2. Rate limits count each write, not the batch itself. Admission accepts or refuses each write separately, and the
//      queue accepts all admitted writes or none.
//   3. The Consistency-Token of the batch response covers all of its writes.
CallerHandler BatchHandler(runtime::Partition& partition, std::shared_ptr<Admission> admission);

}  // namespace daybook::app

#endif  // DAYBOOK_API_INTERNAL_BATCH_H_
