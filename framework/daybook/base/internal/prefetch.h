#ifndef DAYBOOK_BASE_INTERNAL_PREFETCH_H_
#define DAYBOOK_BASE_INTERNAL_PREFETCH_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

// Asks the processor for memory before it is needed. A command passes through three threads, and each would spend half
// of its time waiting for what the one before has written. A prefetch has no other effect, whatever the address.
namespace daybook::internal {

inline constexpr std::size_t kCacheLineBytes = 64;
// The processor fetches the rest of a longer range by itself.
inline constexpr std::size_t kPrefetchBytesMax = 1024;

enum class Access { kRead, kWrite };

// Not the compiler's built-in function on x86: GCC removes loops that have nothing else, and emits no `prefetchw`.
template <Access kAccess>
void PrefetchLine(std::uintptr_t address) {
#ifdef __x86_64__
  if constexpr (kAccess == Access::kWrite) {
    asm volatile("prefetchw (%0)" : : "r"(address));
  } else {
    asm volatile("prefetcht0 (%0)" : : "r"(address));
  }
#else
  __builtin_prefetch(reinterpret_cast<const void*>(address), kAccess == Access::kWrite ? 1 : 0);
#endif
}

template <Access kAccess = Access::kRead>
void Prefetch(const void* begin, std::size_t bytes) {
  const auto first = reinterpret_cast<std::uintptr_t>(begin);
  const std::uintptr_t end = first + std::min(bytes, kPrefetchBytesMax);
  for (std::uintptr_t line = first & ~(kCacheLineBytes - 1); line < end; line += kCacheLineBytes) {
    PrefetchLine<kAccess>(line);
  }
}

template <Access kAccess = Access::kRead>
void Prefetch(std::string_view text) {
  Prefetch<kAccess>(text.data(), text.size());
}

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_PREFETCH_H_
