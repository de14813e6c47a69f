#ifndef DAYBOOK_PROJECTION_INTERNAL_EXACT_SUMS_H_
#define DAYBOOK_PROJECTION_INTERNAL_EXACT_SUMS_H_

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "absl/numeric/int128.h"

namespace daybook::projection::internal {

using Amount = std::variant<absl::int128, double>;

// Several sums that neither round nor overflow. Subtracting an amount therefore undoes its addition, and the stored
// bytes do not depend on the order of the changes. All sums start at zero.
//
// Thread safety: one thread at a time.
class ExactSums {
 public:
  ExactSums();
  ExactSums(ExactSums&&) noexcept;
  ExactSums& operator=(ExactSums&&) noexcept;
  ~ExactSums();

  // These change the first sum by the first amount, and so on.
  void Add(std::span<const Amount> amounts);
  void Subtract(std::span<const Amount> amounts);
  // Adds what AppendTo has written. Returns false if the bytes are damaged.
  bool AddStored(std::string_view bytes);

  void AppendTo(std::string& bytes) const;

  bool IsZero() const;
  // Returns the digits of a sum of integers.
  std::string IntegerText(std::size_t index) const;
  // Returns a sum, rounded once. It is NaN if any of its amounts is not finite.
  double Real(std::size_t index) const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_EXACT_SUMS_H_
