#ifndef DAYBOOK_CODEC_INTERNAL_ROW_WRITER_H_
#define DAYBOOK_CODEC_INTERNAL_ROW_WRITER_H_

#include <google/protobuf/message.h>

#include <array>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "daybook/core/projection.h"
#include "daybook/core/stream_id.h"

// Stores messages as the rows of a read model. If a model has several types, each row starts with a type mark, which
// protobuf parses as an unknown field: docs/internals/formats/read-models.md.
namespace daybook::codec::internal {

// The default instances of a projection's RowMessage; empty if it declares none.
using RowTypes = std::span<const google::protobuf::Message* const>;

template <class... Rows>
RowTypes RowTypesIn(const std::variant<Rows...>* /*types*/) {
  static const std::array<const google::protobuf::Message*, sizeof...(Rows)> types = {&Rows::default_instance()...};
  return types;
}
template <class Row>
RowTypes RowTypesIn(const Row* /*type*/) {
  return RowTypesIn(static_cast<const std::variant<Row>*>(nullptr));
}

template <class P>
RowTypes RowTypesOf() {
  if constexpr (requires { typename P::RowMessage; }) {
    return RowTypesIn(static_cast<const typename P::RowMessage*>(nullptr));
  } else {
    return {};
  }
}

// Returns the type mark that starts a stored row; "" if it has none.
std::string_view TypeMarkIn(std::string_view stored);

// Returns a stored row without its type mark; nullopt if that names another type.
std::optional<std::string_view> RowBytesAs(const google::protobuf::Message& type, std::string_view stored);

// Returns whether a key has a text of `source` as one of several parts, although Key would have escaped that text.
bool JoinsUnescapedText(std::string_view key, const google::protobuf::Message& source);

// The writer that a projection gets for one event or folded state. It enforces the rules that ViewWriter lists.
//
// Thread safety: one thread. The arguments outlive it.
class RowWriter final : public ViewWriter {
 public:
  RowWriter(ViewWriter& table, RowTypes types, const StreamId& stream, const google::protobuf::Message& input)
      : table_(table), types_(types), stream_(stream), input_(input) {}

  ViewWriter& out() { return *this; }

 private:
  std::optional<std::string> Get(std::string_view key) override { return table_.Get(key); }
  void Put(std::string_view key, std::string_view value) override;
  void Delete(std::string_view key) override { table_.Delete(key); }
  void Fail(std::string_view why) override { table_.Fail(why); }
  std::vector<std::pair<std::string, std::string>> ScanPrefix(std::string_view prefix, std::size_t limit) override {
    return table_.ScanPrefix(prefix, limit);
  }
  void PutUnambiguous(std::string_view key, std::string_view value) override;
  std::string Encode(const google::protobuf::Message& row) override;
  bool Decode(std::string_view bytes, google::protobuf::Message& row) override;

  bool CheckType(const google::protobuf::Message& row);
  bool IsAmbiguous(std::string_view key, std::string_view value) const;

  ViewWriter& table_;
  RowTypes types_;
  const StreamId& stream_;
  const google::protobuf::Message& input_;
};

}  // namespace daybook::codec::internal

#endif  // DAYBOOK_CODEC_INTERNAL_ROW_WRITER_H_
