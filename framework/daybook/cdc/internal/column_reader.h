#ifndef DAYBOOK_CDC_INTERNAL_COLUMN_READER_H_
#define DAYBOOK_CDC_INTERNAL_COLUMN_READER_H_

#include <simdjson.h>

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/base/strings.h"
#include "daybook/cdc/internal/column_text.h"
#include "daybook/cdc/internal/value.h"
#include "daybook/cdc/table_schema.h"

namespace daybook::cdc::internal {

// What a record's `schema` says of a column whose values do not tell.
struct ColumnForm {
  std::optional<int> scale;  // of a decimal in binary form
  std::optional<TimeUnit> unit;
};
using ColumnForms = StringMap<ColumnForm>;

absl::StatusOr<ColumnForms> ReadColumnForms(std::string_view schema);

// Reads the value of one column, in any form that the connector's settings give it.
//
// Thread safety: one thread at a time.
class ColumnReader {
 public:
  // Of the present record; nullptr: it has no schema. Not owned.
  void set_forms(const ColumnForms* forms) { forms_ = forms; }
  const ColumnForms* forms() const { return forms_; }

  // kInvalidArgument names the column, and the connector's setting if that is the cause. `is_left_out`: the text is the
  // placeholder, which may be meant.
  absl::Status Read(simdjson::ondemand::value value, const Column& column, Value& out, bool& is_left_out) const;

 private:
  absl::Status ReadText(simdjson::ondemand::value value, const Column& column, Value& out, bool& is_left_out) const;
  absl::Status ReadDecimal(simdjson::ondemand::value value, const Column& column, Value& out, bool& is_left_out) const;
  absl::Status ReadTime(simdjson::ondemand::value value, const Column& column, Value& out) const;
  std::optional<std::string> DecimalFromText(std::string_view raw, const Column& column) const;
  ColumnForm FormOf(const Column& column) const;
  static bool IsPlaceholder(std::string_view text);

  const ColumnForms* forms_ = nullptr;
};

}  // namespace daybook::cdc::internal

#endif  // DAYBOOK_CDC_INTERNAL_COLUMN_READER_H_
