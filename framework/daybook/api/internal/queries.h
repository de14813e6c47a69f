#ifndef DAYBOOK_API_INTERNAL_QUERIES_H_
#define DAYBOOK_API_INTERNAL_QUERIES_H_

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/api/internal/api.h"
#include "daybook/app/query.h"

// Runs the declared queries, for REST, gRPC and embedded calls. Thread safety: free functions.
namespace daybook::app::internal {

struct QueryResult {
  std::unique_ptr<Message> response;
  std::uint64_t missing_changes = 0;
};

// Checks the caller's rights, waits for the tokens, and calls the handler. `done` is called once, from any thread.
// Fails with ROLE_REQUIRED or CLIENT_NOT_ALLOWED, or like Pipeline::WhenFresh, CheckModel, LongReads or the handler.
void RunQuery(const std::shared_ptr<const Api>& api, const QueryRoute& route, const Caller& caller,
              std::unique_ptr<Message> request, const std::vector<std::string_view>& tokens,
              QueryReply<QueryResult> done);

// Like RunQuery, but calls the handler at once, on this thread.
void RunQueryHere(const Api& api, const QueryRoute& route, const Caller& caller, std::unique_ptr<Message> request,
                  QueryReply<QueryResult> done);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_QUERIES_H_
