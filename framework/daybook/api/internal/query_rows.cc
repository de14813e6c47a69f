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

absl::StatusOr<const CallerRows::Source*> CallerRows::SourceOf(std::string_view key, const Message& row) const {
  DAYBOOK_RETURN_IF_ERROR(condition_.CheckRowType(row));
  const auto source = std::ranges::find_if(sources_, [&](const Source& one) {
    return std::ranges::count(one.declared->rows, row.GetDescriptor(), &Message::GetDescriptor) > 0;
  });
  if (source == sources_.end()) {
    return absl::InternalError(absl::StrCat("the handler of the query ", route_.part->path, " reads a ",
                                            row.GetTypeName(), ", which is not the RowMessage of ", route_.part->model,
                                            ". Name its read model in AlsoReads"));
  }
  if (!codec::internal::JoinsUnescapedText(key, request_)) return &*source;
  return WithReason(
      absl::InvalidArgumentError("A parameter has a /, which this query does not escape in its keys. Omit "
                                 "it, or have the query's author use daybook::Key and KeyPrefix."),
      "BAD_PARAMETER");
}

absl::StatusOr<bool> CallerRows::ReadOne(std::string_view key, Message& row) const {
  DAYBOOK_ASSIGN_OR_RETURN(const Source* const source, SourceOf(key, row));
  if (key.empty() || key.starts_with('\0')) return false;  // the framework's own
  if (!source->whole.ok()) {
    const auto partition = gates_.PartitionOf(source->declared->model, key);
    DAYBOOK_RETURN_IF_ERROR(partition ? source->partitions[partition->value()] : source->whole);
  }
  std::string bytes;
  DAYBOOK_ASSIGN_OR_RETURN(const bool found, source->snapshot.AppendTo(key, bytes));
  DAYBOOK_RETURN_IF_ERROR(Count(bytes));
  if (!found) return false;
  return Load(*source, bytes, row);
}

absl::Status CallerRows::ReadRange(std::string_view begin, std::string_view end, Message& row, Visit visit) const {
  DAYBOOK_ASSIGN_OR_RETURN(const Source* const source, SourceOf(begin, row));
  DAYBOOK_RETURN_IF_ERROR(source->whole);
  begin = std::max<std::string_view>(begin, "\1");
  if (!end.empty() && begin >= end) return absl::OkStatus();
  for (const auto rows = source->snapshot.Scan(begin, end);;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, rows->Next());
    if (!more) return absl::OkStatus();
    DAYBOOK_RETURN_IF_ERROR(Count(rows->value()));
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_readable, Load(*source, rows->value(), row));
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

absl::StatusOr<bool> CallerRows::Load(const Source& source, std::string_view bytes, Message& row) const {
  const std::optional<std::string_view> own = codec::internal::RowBytesAs(row, bytes);
  if (!own) return false;
  if (!row.ParseFromArray(own->data(), static_cast<int>(own->size())))
    return UnreadableRow(source.declared->model, row);
  return condition_.Admits(row);
}

}  // namespace daybook::app::internal
