#ifndef DAYBOOK_STORE_TESTS_PASSING_KEY_VALUE_H_
#define DAYBOOK_STORE_TESTS_PASSING_KEY_VALUE_H_

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/store/key_value.h"

namespace daybook::store {

// Passes every call but Write to another store, which outlives it. Tests derive from it to fail or count calls.
class PassingKeyValue : public KeyValue {
 public:
  explicit PassingKeyValue(KeyValue& inner) : inner_(inner) {}

  absl::StatusOr<TableId> OpenTable(std::string_view name) override { return inner_.OpenTable(name); }
  absl::Status DropTable(std::string_view name) override { return inner_.DropTable(name); }
  std::vector<std::string> TableNames() const override { return inner_.TableNames(); }
  absl::StatusOr<std::optional<std::string>> Get(TableId table, std::string_view key) const override {
    return inner_.Get(table, key);
  }
  absl::StatusOr<bool> AppendTo(TableId table, std::string_view key, std::string& out) const override {
    return inner_.AppendTo(table, key, out);
  }
  std::unique_ptr<KeyValueCursor> Scan(TableId table, std::string_view begin, std::string_view end) const override {
    return inner_.Scan(table, begin, end);
  }
  std::unique_ptr<KeyValueReader> Snapshot() const override { return inner_.Snapshot(); }
  std::uint64_t ChangeNumber() const override { return inner_.ChangeNumber(); }

 protected:
  KeyValue& inner() const { return inner_; }

 private:
  KeyValue& inner_;
};

}  // namespace daybook::store

#endif  // DAYBOOK_STORE_TESTS_PASSING_KEY_VALUE_H_
