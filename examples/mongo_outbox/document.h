#ifndef DAYBOOK_MONGO_OUTBOX_DOCUMENT_H_
#define DAYBOOK_MONGO_OUTBOX_DOCUMENT_H_

#include <bson/bson.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daybook/core/timestamp.h"

namespace mongo_outbox {

// A view of a BSON value, valid as long as its document. A value that is missing, or has another type, reads as empty.
class Value {
 public:
  Value() = default;
  explicit Value(const bson_value_t& raw) : raw_(raw) {}

  const bson_value_t& raw() const { return raw_; }
  bool is(bson_type_t type) const { return raw_.value_type == type; }
  bool exists() const { return !is(BSON_TYPE_EOD) && !is(BSON_TYPE_NULL); }
  bool is_true() const { return is(BSON_TYPE_BOOL) && raw_.value.v_bool; }
  std::string_view text() const;
  // Returns an integer, or a cluster time with its seconds in the upper half.
  std::int64_t number() const;
  daybook::Timestamp time() const;

  // Looks up a dotted path.
  Value operator[](const char* path) const;
  // Returns the fields of a document, or the elements of an array.
  std::vector<std::pair<std::string_view, Value>> fields() const;

 private:
  bool Iterate(bson_iter_t& iterator) const;

  bson_value_t raw_{};
};

// The inverse of Value::number() for cluster times.
Value ClusterTime(std::int64_t number);

// Builds and owns a BSON document from names and values: Document("find", name, "filter", Document("_id", 7)).
class Document {
 public:
  Document() = default;
  template <class... Rest>
  explicit Document(std::string_view name, const Rest&... rest) {
    Add(name, rest...);
  }

  template <class T, class... Rest>
  void Add(std::string_view name, const T& value, const Rest&... rest) {
    Append(name, ValueOf(value));
    if constexpr (sizeof...(rest) > 0) Add(rest...);
  }
  // Appends an array element.
  template <class T>
  void Push(const T& value) {
    Add(std::to_string(count_), value);
  }

  template <class... T>
  static Document Array(const T&... values) {
    Document array;
    array.type_ = BSON_TYPE_ARRAY;
    (array.Push(values), ...);
    return array;
  }
  static Document CopyOf(Value document);

  Value view() const;
  Value operator[](const char* path) const { return view()[path]; }
  bson_t* get() const { return bson_.get(); }
  // Returns how many values were added.
  std::int64_t count() const { return count_; }

 private:
  static Value ValueOf(Value value) { return value; }
  static Value ValueOf(const Document& value) { return value.view(); }
  static Value ValueOf(const char* value) { return ValueOf(std::string_view(value)); }
  static Value ValueOf(int value) { return ValueOf(std::int64_t{value}); }
  static Value ValueOf(std::string_view value);
  static Value ValueOf(std::int64_t value);
  static Value ValueOf(bool value);
  static Value ValueOf(daybook::Timestamp value);
  void Append(std::string_view name, Value value);

  struct Destroy {
    using pointer = bson_t*;  // as a template argument, the type would lose its alignment
    void operator()(bson_t* bson) const { bson_destroy(bson); }
  };
  std::unique_ptr<void, Destroy> bson_{bson_new()};
  bson_type_t type_ = BSON_TYPE_DOCUMENT;
  std::int64_t count_ = 0;
};

}  // namespace mongo_outbox

#endif  // DAYBOOK_MONGO_OUTBOX_DOCUMENT_H_
