#include "daybook/api/internal/stored_rows.h"

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/grpc_command.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/row_writer.h"

namespace daybook::app::internal {

absl::Status UnreadableRow(const std::string& model, const Message& type) {
  return absl::DataLossError(absl::StrCat("a row of the read model ", model, " is not a ", type.GetTypeName()));
}

bool IsOfOtherType(const Message& type, std::string_view bytes) { return !codec::internal::RowBytesAs(type, bytes); }

absl::StatusOr<std::unique_ptr<Message>> ParseRow(const ViewPart& view, std::string_view bytes) {
  std::unique_ptr<Message> row(view.type->New());
  const std::optional<std::string_view> own = codec::internal::RowBytesAs(*row, bytes);
  if (own && row->ParseFromArray(own->data(), static_cast<int>(own->size()))) return row;
  return UnreadableRow(view.model, *view.type);
}

bool IsOfOtherPath(const ViewPart& view, const RowKey& wanted, std::string_view key, const Message& row) {
  if (view.kind == ViewPart::Kind::kOne && wanted.parts.size() < 2) return false;
  // Nothing is ambiguous if no value was escaped, and the key has no further separator.
  std::size_t joined_size = 0;
  for (const auto& part : wanted.parts) joined_size += part.second.size() + 1;
  if (joined_size == wanted.text.size() && view.kind == ViewPart::Kind::kList &&
      !key.substr(joined_size).contains('/')) {
    return false;
  }
  std::size_t begin = 0;
  for (const auto& [variable, value] : wanted.parts) {
    const std::string own = TextOf(row, variable);
    const bool ends_key = view.kind == ViewPart::Kind::kOne && variable == wanted.parts.back().first;
    if (!own.empty() && own != value &&
        (ends_key ? begin > 0 && key.ends_with("/" + own) : key.substr(begin).starts_with(own + "/"))) {
      return true;
    }
    begin += value.size() + 1;
  }
  return false;
}

}  // namespace daybook::app::internal
