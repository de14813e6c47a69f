#include "daybook/postgres/sql.h"

#include <utility>

#include "daybook/base/hash.h"
#include "daybook/base/status.h"

namespace daybook::postgres {

absl::Status Reader::FetchFirst(const internal::Statement& statement, google::protobuf::Message& row) {
  google::protobuf::Message* unused = &row;
  DAYBOOK_RETURN_IF_ERROR(Fetch(statement, [&unused] { return std::exchange(unused, nullptr); }));
  return unused == nullptr ? absl::OkStatus() : absl::NotFoundError("Nothing matches the request.");
}

std::string Bytes(std::string_view data) { return "\\x" + ToHex(data); }

}  // namespace daybook::postgres
