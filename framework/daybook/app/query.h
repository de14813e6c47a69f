#ifndef DAYBOOK_APP_QUERY_H_
#define DAYBOOK_APP_QUERY_H_

#include <google/protobuf/message.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/caller.h"
#include "daybook/base/status.h"
#include "daybook/core/key.h"
#include "daybook/store/key_value.h"

namespace daybook {

// The rows of a query's read models, as the handler of an App::Query sees them. A row's type selects its read model.
//
//   DAYBOOK_RETURN_IF_ERROR(rows.ScanPrefix<v1::Course>(KeyPrefix(campus), [&](auto key, const v1::Course& course) {
//     seats += course.seats();
//     return true;
//   }));
//
// Errors: QUERY_TOO_LARGE once a request has read 100,000 rows or 64 MiB; kDataLoss if a row is damaged; kInternal
// if M is in no projection's RowMessage; BAD_PARAMETER if a key was joined by hand from a parameter with a /; and
// CLIENT_NOT_ALLOWED if the caller is restricted, M has no owner field, and the query is not Shared.
//
// Thread safety: use it only during the handler's call, on that thread.
// Invariants:
//   1. All reads of one read model see the same snapshot.
//   2. Rows of clients that the caller may not read are absent. So are the rows that its views and lists would hide,
//      unless the query is Unprotected.
//   3. Rows of other types than M are absent.
class QueryRows {
 public:
  virtual ~QueryRows() = default;

  virtual const app::Caller& caller() const = 0;

  // Returns the row with this key, or nullopt.
  template <class M>
  absl::StatusOr<std::optional<M>> Get(std::string_view key) const {
    M row;
    DAYBOOK_ASSIGN_OR_RETURN(const auto found, GetInto(key, row));
    return found ? std::optional<M>(std::move(row)) : std::nullopt;
  }

  // Calls `bool visit(std::string_view key, const M& row)` for the rows in [begin, end), in key order, until it returns
  // false. An empty `end` is the end of the table.
  template <class M, class Visit>
  absl::Status Scan(std::string_view begin, std::string_view end, Visit visit) const {
    M row;
    return ScanInto(begin, end, row, [&](std::string_view key) -> bool { return visit(key, std::as_const(row)); });
  }

  // Like Scan, for the keys that start with `prefix`.
  template <class M, class Visit>
  absl::Status ScanPrefix(std::string_view prefix, Visit visit) const {
    return Scan<M>(prefix, store::PrefixEnd(prefix), std::move(visit));
  }

 private:
  virtual absl::StatusOr<bool> GetInto(std::string_view key, google::protobuf::Message& row) const = 0;
  virtual absl::Status ScanInto(std::string_view begin, std::string_view end, google::protobuf::Message& row,
                                absl::FunctionRef<bool(std::string_view key)> visit) const = 0;
};

// Completes an asynchronous App::Query. Call it once, from any thread, before the service has stopped. If it is
// destroyed without a call, the request fails with kInternal.
template <class Response>
using QueryReply = absl::AnyInvocable<void(absl::StatusOr<Response>)>;

}  // namespace daybook

namespace daybook::totals {

// A field that App::By groups rows by. A Timestamp is grouped by its period in UTC:
//
//   app.Totals<Tickets>("/reports").By(Month("logged_at"), "status").Sum("hours");
//
// Thread safety: a value type.
struct Group {
  enum class Period : unsigned char { kNone, kDay, kMonth, kYear };

  std::string field;
  Period period = Period::kNone;
};

inline Group Day(std::string field) { return {std::move(field), Group::Period::kDay}; }
inline Group Month(std::string field) { return {std::move(field), Group::Period::kMonth}; }
inline Group Year(std::string field) { return {std::move(field), Group::Period::kYear}; }

}  // namespace daybook::totals

#endif  // DAYBOOK_APP_QUERY_H_
