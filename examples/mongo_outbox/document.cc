#include "mongo_outbox/document.h"

#include "daybook/base/status.h"

namespace mongo_outbox {

std::string_view Value::text() const {
  return is(BSON_TYPE_UTF8) ? std::string_view(raw_.value.v_utf8.str, raw_.value.v_utf8.len) : "";
}

std::int64_t Value::number() const {
  if (is(BSON_TYPE_INT32)) return raw_.value.v_int32;
  if (is(BSON_TYPE_INT64)) return raw_.value.v_int64;
  if (!is(BSON_TYPE_TIMESTAMP)) return 0;
  return std::int64_t{raw_.value.v_timestamp.timestamp} << 32 | raw_.value.v_timestamp.increment;
}

daybook::Timestamp Value::time() const {
  return daybook::Timestamp::FromMillis(is(BSON_TYPE_DATE_TIME) ? raw_.value.v_datetime : 0);
}

bool Value::Iterate(bson_iter_t& iterator) const {
  return (is(BSON_TYPE_DOCUMENT) || is(BSON_TYPE_ARRAY)) &&
         bson_iter_init_from_data(&iterator, raw_.value.v_doc.data, raw_.value.v_doc.data_len);
}

Value Value::operator[](const char* path) const {
  bson_iter_t all;
  bson_iter_t found;
  return Iterate(all) && bson_iter_find_descendant(&all, path, &found) ? Value(*bson_iter_value(&found)) : Value();
}

std::vector<std::pair<std::string_view, Value>> Value::fields() const {
  std::vector<std::pair<std::string_view, Value>> fields;
  bson_iter_t field;
  if (!Iterate(field)) return fields;
  fields.reserve(16);
  while (bson_iter_next(&field)) fields.emplace_back(bson_iter_key(&field), Value(*bson_iter_value(&field)));
  return fields;
}

Value ClusterTime(std::int64_t number) {
  return Value({BSON_TYPE_TIMESTAMP,
                0,
                {.v_timestamp = {static_cast<std::uint32_t>(number >> 32), static_cast<std::uint32_t>(number)}}});
}

Document Document::CopyOf(Value document) {
  Document copy;
  for (const auto& [name, value] : document.fields()) copy.Add(name, value);
  return copy;
}

Value Document::view() const {
  return Value({type_, 0, {.v_doc = {const_cast<std::uint8_t*>(bson_get_data(get())), get()->len}}});
}

Value Document::ValueOf(std::string_view value) {
  return Value(
      {BSON_TYPE_UTF8, 0, {.v_utf8 = {const_cast<char*>(value.data()), static_cast<std::uint32_t>(value.size())}}});
}
Value Document::ValueOf(std::int64_t value) { return Value({BSON_TYPE_INT64, 0, {.v_int64 = value}}); }
Value Document::ValueOf(bool value) { return Value({BSON_TYPE_BOOL, 0, {.v_bool = value}}); }
Value Document::ValueOf(daybook::Timestamp value) {
  return Value({BSON_TYPE_DATE_TIME, 0, {.v_datetime = value.millis()}});
}

void Document::Append(std::string_view name, Value value) {
  const bool appended = bson_append_value(get(), name.data(), static_cast<int>(name.size()), &value.raw());
  DAYBOOK_CHECK(appended, "a BSON value is missing, or its document exceeds 2 GB");
  ++count_;
}

}  // namespace mongo_outbox
