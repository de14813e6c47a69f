// One change in BOS can cause thousands of events for one list. If each of them copied the list, nobody could write
// for minutes. These tests count allocated bytes, so they are a program of their own.
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdlib>
#include <new>
#include <string>

#include "beneficiary/domain/beneficiary.h"

namespace {

std::size_t& AllocatedBytes() {
  thread_local std::size_t bytes = 0;
  return bytes;
}

}  // namespace

// Not inlined, or the compiler warns that memory from `new` goes to `free`.
[[gnu::noinline]] void* operator new(std::size_t size) {
  AllocatedBytes() += size;
  void* const memory = std::malloc(size);
  if (memory == nullptr) std::abort();
  return memory;
}
[[gnu::noinline]] void* operator new(std::size_t size, const std::nothrow_t&) noexcept { return operator new(size); }
[[gnu::noinline]] void operator delete(void* memory) noexcept { std::free(memory); }
[[gnu::noinline]] void operator delete(void* memory, std::size_t) noexcept { std::free(memory); }

namespace beneficiary {
namespace {

enum class Side { kBos, kHere };

template <class Event>
void ApplyOneCommand(int aliases, Side side, Beneficiary::State& state) {
  for (int id = 1; id <= aliases; ++id) {
    Event event;
    event.mutable_alias()->set_alias("alias " + std::to_string(id));
    if (side == Side::kBos) event.mutable_alias()->set_legacy_id(std::to_string(id));
    if (side == Side::kHere) event.mutable_here()->set_after_revision(1);
    Beneficiary::Evolve(state, event);
  }
}

std::size_t BytesToAddAndRemove(int aliases, Side side) {
  const std::size_t before = AllocatedBytes();
  Beneficiary::State state;
  ApplyOneCommand<events::v1::AliasAdded>(aliases, side, state);
  EXPECT_EQ(state.aliases_size(), aliases);
  ApplyOneCommand<events::v1::AliasRemoved>(aliases, side, state);
  EXPECT_EQ(state.aliases_size(), 0);
  return AllocatedBytes() - before;
}

TEST(LongListsTest, AnEventFromBosDoesNotCopyTheAliases) {
  EXPECT_LT(BytesToAddAndRemove(1000, Side::kBos), 20 * BytesToAddAndRemove(100, Side::kBos));
}

TEST(LongListsTest, OnlyTheFirstEventOfACommandCopiesTheAliases) {
  EXPECT_LT(BytesToAddAndRemove(1000, Side::kHere), 20 * BytesToAddAndRemove(100, Side::kHere));
}

}  // namespace
}  // namespace beneficiary
