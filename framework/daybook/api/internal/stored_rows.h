#ifndef DAYBOOK_API_INTERNAL_STORED_ROWS_H_
#define DAYBOOK_API_INTERNAL_STORED_ROWS_H_

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/api/internal/reads.h"
#include "daybook/app/engine.h"
#include "daybook/engine/internal/engine_core.h"

// Interprets the stored rows of views, lists and queries. Thread safety: free functions, and a const class.
namespace daybook::app::internal {

// Returns kDataLoss for a row of `model` that is not a `type`.
absl::Status UnreadableRow(const std::string& model, const Message& type);
// Returns whether a stored row has another type of the projection's variant.
bool IsOfOtherType(const Message& type, std::string_view bytes);
// Fails with UnreadableRow.
absl::StatusOr<std::unique_ptr<Message>> ParseRow(const ViewPart& view, std::string_view bytes);
// A key that was joined by hand can be ambiguous: "acme/uk/7" can be of "acme" or of "acme/uk". The row's fields tell.
bool IsOfOtherPath(const ViewPart& view, const RowKey& wanted, std::string_view key, const Message& row);

// The rows of a view that a restore has made unfit to serve.
class WithheldRows {
 public:
  WithheldRows(Engine& engine, const ViewPart& view) : withheld_(EngineCore::Of(engine).withheld()) {
    if (withheld_ == nullptr) return;
    const std::string served = engine.models().ServedVersion(view.model);
    has_all_ = withheld_->models.contains(served);
    keys_ = withheld_->RowsOf(served);
  }

  absl::Status CheckModel() const { return has_all_ ? ErasuresMissing() : absl::OkStatus(); }
  bool Has(std::string_view key) const { return keys_ != nullptr && keys_->contains(key); }
  std::size_t size() const { return keys_ == nullptr ? 0 : keys_->size(); }

 private:
  std::shared_ptr<const Withheld> withheld_;
  bool has_all_ = false;
  const Withheld::Names* keys_ = nullptr;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_STORED_ROWS_H_
