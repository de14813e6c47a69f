#ifndef DAYBOOK_PROJECTION_INTERNAL_LARGE_VALUES_H_
#define DAYBOOK_PROJECTION_INTERNAL_LARGE_VALUES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/base/hash.h"
#include "daybook/base/strings.h"
#include "daybook/projection/internal/pieces.h"
#include "daybook/store/key_value.h"

namespace daybook::projection::internal {

// Writes the rows of one table. Large values are stored in pieces (pieces.h), and only pieces that changed are written.
// A piece counts as unchanged if its bytes are: a hash alone is not trusted.
//
// Thread safety: one thread at a time. It is the table's only writer.
// Invariant: what a value is stored as depends on the value alone, so a rebuild gives the same rows.
class LargeValues {
 public:
  using IdOf = PieceId (*)(std::string_view bytes);

  // `id_of` is another one only in tests: one whose ids clash.
  LargeValues(const store::KeyValue& models, store::TableId table, IdOf id_of = &Hash128)
      : models_(models), table_(table), id_of_(id_of) {}

  // Continues with another table. Load must follow.
  void UseTable(store::TableId table) { table_ = table; }

  // Finds the rows that are in pieces. kDataLoss: they are not `expected` many.
  absl::Status Load(std::uint64_t expected);
  // What was last added to a batch is not stored. So the next Put or Delete looks at what is there.
  void Forget();

  // How many values are in pieces once all batches are written.
  std::uint64_t count() const { return keys_.size(); }

  // Adds to the batch what sets or removes a row. kDataLoss: what is stored of it is damaged.
  absl::Status Put(std::string key, std::string value, store::WriteBatch& batch);
  absl::Status Delete(std::string_view key, store::WriteBatch& batch);

 private:
  struct Value {
    std::string bytes;
    Pieces pieces;
  };

  // Adds what makes the pieces of `old` those of `now`, and finds the latter. False, nothing added: they cannot be told
  // apart by their ids.
  bool StageDifference(std::string_view key, const Value& old, Value& now, store::WriteBatch& batch);
  // Adds what removes the pieces of a row, but not the row itself.
  void StageRemoval(std::string_view key, const Pieces& pieces, store::WriteBatch& batch);
  // Fills `keys_`, if it is not loaded.
  absl::Status FindKeys();
  // The value of a row that is stored in pieces. Takes it out of `recent_` if it is there.
  absl::StatusOr<Value> Stored(std::string_view key);
  void Remember(std::string_view key, Value value);

  const store::KeyValue& models_;
  store::TableId table_;
  const IdOf id_of_;
  bool is_loaded_ = false;  // whether `keys_` is what is stored
  StringSet keys_;          // of rows in pieces
  // Those written last, so that they need not be read to be compared.
  StringMap<Value> recent_;
  std::size_t recent_bytes_ = 0;
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_LARGE_VALUES_H_
