#ifndef DAYBOOK_BASE_INTERNAL_SEEDED_BUGS_H_
#define DAYBOOK_BASE_INTERNAL_SEEDED_BUGS_H_

#include <atomic>
#include <string_view>

// Known bugs that can be put back, to show that the tests see them (CONTRIBUTING.md). Code asks
// whether one is on; only testing/internal/seeded_bug.h puts one on.
//
//   if (internal::SeededBug("ack_before_sync")) [[unlikely]] Answer(batch);
//
// They are compiled in only if Daybook's own tests are built, which defines DAYBOOK_SEEDED_BUGS.
//
// Thread safety: every function from any thread. Cost while none is on: one relaxed load.
namespace daybook::internal {

void AddSeededBug(std::string_view name);
void RemoveSeededBug(std::string_view name);

#ifdef DAYBOOK_SEEDED_BUGS
extern std::atomic<bool> seeded_bugs_on;
bool FindSeededBug(std::string_view name);

inline bool SeededBug(std::string_view name) {
  return seeded_bugs_on.load(std::memory_order_relaxed) && FindSeededBug(name);
}
#else
// consteval, so that even an unoptimised build drops the faulty branch.
consteval bool SeededBug(std::string_view /*name*/) { return false; }
#endif

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_SEEDED_BUGS_H_
