#ifndef DAYBOOK_CLUSTER_INTERNAL_SPLIT_POSITIONS_H_
#define DAYBOOK_CLUSTER_INTERNAL_SPLIT_POSITIONS_H_

#include <algorithm>
#include <bit>
#include <cstdint>
#include <vector>

#include "daybook/core/strong.h"

namespace daybook::cluster::internal {

// The positions of an old log whose events go to one new partition. It takes two bits for each event of that log.
// Thread safety: a value type.
class SplitPositions {
 public:
  // Precondition: the position is greater than all earlier ones.
  void Add(Position position) {
    while (blocks_.size() <= position.value() / 64) blocks_.push_back({0, size_});
    blocks_.back().bits |= std::uint64_t{1} << position.value() % 64;
    ++size_;
  }

  std::uint64_t size() const { return size_; }
  std::uint64_t CountUpTo(Position position) const {
    if (position.value() / 64 >= blocks_.size()) return size_;
    const Block& block = blocks_[position.value() / 64];
    return block.before + static_cast<std::uint64_t>(std::popcount(block.bits << (63 - position.value() % 64)));
  }
  bool Has(Position position) const {
    return position != Position() && CountUpTo(position) > CountUpTo(Position(position.value() - 1));
  }
  // Returns the position up to which there are `count`. Precondition: 0 < count <= size().
  Position Nth(std::uint64_t count) const {
    const auto block = std::ranges::lower_bound(blocks_, count, {}, &Block::before) - 1;
    std::uint64_t bits = block->bits;
    for (std::uint64_t i = block->before + 1; i < count; ++i) bits &= bits - 1;
    return Position(static_cast<std::uint64_t>((block - blocks_.begin()) * 64 + std::countr_zero(bits)));
  }

 private:
  struct Block {
    std::uint64_t bits;
    std::uint64_t before;  // the number of positions in earlier blocks
  };

  std::vector<Block> blocks_;
  std::uint64_t size_ = 0;
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_SPLIT_POSITIONS_H_
