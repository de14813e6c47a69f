#include "daybook/api/internal/query_rows.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/stored_rows.h"
#include "daybook/app/internal/access/condition.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/row_writer.h"

namespace daybook::app::internal {
namespace {

constexpr std::size_t kQueryRowsMax = 100'000;
constexpr std::size_t kQueryBytesMax = 64 << 20;

}  // namespace

absl::StatusOr<bool> CallerRows::GetInto(std::string_view key, Message& row) const {
  absl::StatusOr<bool> found = ReadOne(key, row);
  status_.Update(found.status());
  return found;
}

absl::Status CallerRows::ScanInto(std::string_view begin, std::string_view end, Message& row, Visit visit) const {
  status_.Update(ReadRange(begin, end, row, visit));
  return status_;
}

absl::Status CallerRows::CheckRead(std::string_view key, const Message& row) const {
  DAYBOOK_RETURN_IF_ERROR(condition_.CheckRowType(row));
  if (std::ranges::count(route_.part->rows, row.GetDescriptor(), &Message::GetDescriptor) == 0) {
    return absl::InternalError(absl::StrCat("the handler of the query ", route_.part->path, " reads a ",
                                            row.GetTypeName(), ", which is not the RowMessage of ",
                                            route_.part->model));
  }
  if (!codec::internal::JoinsUnescapedText(key, request_)) return absl::OkStatus();
  return WithReason(
      absl::InvalidArgumentError("A parameter has a /, which this query does not escape in its keys. Omit "
                                 "it, or have the query's author use daybook::Key and KeyPrefix."),
      "BAD_PARAMETER");
}

absl::StatusOr<bool> CallerRows::ReadOne(std::string_view key, Message& row) const {
  DAYBOOK_RETURN_IF_ERROR(CheckRead(key, row));
  if (key.empty() || key.starts_with('\0')) return false;  // the framework's own
  if (!whole_.ok()) {
    const auto partition = gates_.PartitionOf(route_.part->model, key);
    DAYBOOK_RETURN_IF_ERROR(partition ? partitions_[partition->value()] : whole_);
  }
  std::string bytes;
  DAYBOOK_ASSIGN_OR_RETURN(const bool found, model_.AppendTo(key, bytes));
  DAYBOOK_RETURN_IF_ERROR(Count(bytes));
  if (!found) return false;
  return Load(bytes, row);
}

absl::Status CallerRows::ReadRange(std::string_view begin, std::string_view end, Message& row, Visit visit) const {
  DAYBOOK_RETURN_IF_ERROR(CheckRead(begin, row));
  DAYBOOK_RETURN_IF_ERROR(whole_);
  begin = std::max<std::string_view>(begin, "\1");
  if (!end.empty() && begin >= end) return absl::OkStatus();
  for (const auto rows = model_.Scan(begin, end);;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, rows->Next());
    if (!more) return absl::OkStatus();
    DAYBOOK_RETURN_IF_ERROR(Count(rows->value()));
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_readable, Load(rows->value(), row));
    if (is_readable && !visit(rows->key())) return absl::OkStatus();
  }
}

absl::Status CallerRows::Count(std::string_view bytes) const {
  bytes_read_ += bytes.size();
  if (++rows_read_ <= kQueryRowsMax && bytes_read_ <= kQueryBytesMax) return absl::OkStatus();
  return WithReason(absl::InvalidArgumentError(absl::StrCat("This query would read more than ", kQueryRowsMax,
                                                            " rows or ", kQueryBytesMax >> 20U, " MiB. Ask for less.")),
                    "QUERY_TOO_LARGE");
}

absl::StatusOr<bool> CallerRows::Load(std::string_view bytes, Message& row) const {
  const std::optional<std::string_view> own = codec::internal::RowBytesAs(row, bytes);
  if (!own) return false;
  if (!row.ParseFromArray(own->data(), static_cast<int>(own->size()))) return UnreadableRow(route_.part->model, row);
  return condition_.Admits(row);
}

}  // namespace daybook::app::internal
