#ifndef DAYBOOK_APP_INTERNAL_QUERY_PART_H_
#define DAYBOOK_APP_INTERNAL_QUERY_PART_H_

#include <google/protobuf/message.h>

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/app/internal/declaration_checks.h"
#include "daybook/app/query.h"
#include "daybook/codec/internal/row_writer.h"

namespace daybook::app::internal {

// A declared query, with the user's types behind functions. Exactly one of `read` and `start` is set.
struct QueryPart {
  using Message = google::protobuf::Message;
  using Result = absl::StatusOr<std::unique_ptr<Message>>;
  using Reply = QueryReply<std::unique_ptr<Message>>;

  struct Source {
    std::string model;
    codec::internal::RowTypes rows;
  };

  // Returns the query as it applies to each of its read models: first `model`, and then `more_sources`.
  std::vector<QueryPart> PerSource() const;

  std::string path;
  std::string model;                    // "" for a Lookup
  const Message* request;               // the default instance
  const Message* response;              // the default instance
  codec::internal::RowTypes rows = {};  // empty if `start` is set
  std::function<Result(const Message&, const QueryRows&)> read = {};
  std::function<void(const Message&, const Caller&, Reply)> start = {};
  std::vector<std::string> roles = {};
  bool is_shared = false;
  std::vector<rules::CallerRule> caller_rules = {};
  bool is_unprotected = false;
  std::vector<Source> more_sources = {};
  bool is_below_view = false;
};

template <class Response>
QueryPart::Result UntypedResponse(absl::StatusOr<Response> response) {
  if (!response.ok()) return response.status();
  return std::make_unique<Response>(*std::move(response));
}

template <class P, class Request, class Response, class Handler>
QueryPart QueryPartOf(std::string_view path, Handler handler) {
  QueryPart part = {std::string(path), std::string(P::kName), &Request::default_instance(),
                    &Response::default_instance()};
  if constexpr (std::is_invocable_r_v<absl::StatusOr<Response>, const Handler&, const Request&, const QueryRows&>) {
    CheckDeclaresRowMessage<P>();
    part.rows = codec::internal::RowTypesOf<P>();
    part.read = [handler = std::move(handler)](const QueryPart::Message& request, const QueryRows& rows) {
      return UntypedResponse<Response>(handler(static_cast<const Request&>(request), rows));
    };
  } else {
    static_assert(std::is_invocable_v<const Handler&, const Request&, const Caller&, QueryReply<Response>>,
                  "a query's handler is absl::StatusOr<Response>(const Request&, const QueryRows&), or "
                  "void(const Request&, const app::Caller&, QueryReply<Response>)");
    part.start = [handler = std::move(handler)](const QueryPart::Message& request, const Caller& caller,
                                                QueryPart::Reply done) {
      QueryReply<Response> reply = [done = std::move(done)](absl::StatusOr<Response> response) mutable {
        done(UntypedResponse(std::move(response)));
      };
      handler(static_cast<const Request&>(request), caller, std::move(reply));
    };
  }
  return part;
}

template <class Request, class Response>
QueryPart LookupPartOf(std::string_view path, absl::StatusOr<Response> (*handler)(const Request&)) {
  QueryPart part = {std::string(path), "", &Request::default_instance(), &Response::default_instance()};
  part.start = [handler](const QueryPart::Message& request, const Caller&, QueryPart::Reply done) {
    done(UntypedResponse(handler(static_cast<const Request&>(request))));
  };
  part.is_shared = true;
  return part;
}

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_QUERY_PART_H_
