// One change in BOS can cause thousands of events for one list. If each of them copied or read the list, nobody could
// write for minutes. These tests count allocated bytes and comparisons of texts, so they are a program of their own.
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

std::size_t& Comparisons() {
  thread_local std::size_t count = 0;
  return count;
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

// The linker sends the calls of memcmp here: see --wrap in CMakeLists.txt.
int RealCompare(const void* a, const void* b, std::size_t size) __asm__("__real_memcmp");
int CountedCompare(const void* a, const void* b, std::size_t size) __asm__("__wrap_memcmp");
int CountedCompare(const void* a, const void* b, std::size_t size) {
  ++Comparisons();
  return RealCompare(a, b, size);
}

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

// Applies one event for each account, and gives the number of comparisons.
template <class Event>
std::size_t ApplyToAccounts(int accounts, Beneficiary::State& state) {
  const std::size_t before = Comparisons();
  for (int id = 100'001; id <= 100'000 + accounts; ++id) {
    Event event;
    event.mutable_bank_account()->set_id("account " + std::to_string(id));
    event.mutable_bank_account()->set_legacy_id(std::to_string(id));
    Beneficiary::Evolve(state, event);
  }
  EXPECT_EQ(state.bank_accounts_size(), accounts);
  return Comparisons() - before;
}

std::size_t ComparisonsToAdd(int accounts) {
  Beneficiary::State state;
  return ApplyToAccounts<events::v1::BankAccountAdded>(accounts, state);
}

std::size_t ComparisonsToAmend(int accounts) {
  Beneficiary::State state;
  ApplyToAccounts<events::v1::BankAccountAdded>(accounts, state);
  state.add_changes_here()->set_field("/name");  // so that changes are noted, too
  return ApplyToAccounts<events::v1::BankAccountAmended>(accounts, state);
}

TEST(LongListsTest, AnAccountFromBosIsAddedWithoutReadingAllOthers) {
  EXPECT_LE(ComparisonsToAdd(1000), 25 * ComparisonsToAdd(100));
}

TEST(LongListsTest, AnAccountFromBosIsAmendedWithoutReadingAllOthers) {
  EXPECT_LE(ComparisonsToAmend(1000), 25 * ComparisonsToAmend(100));
}

// The later half, which a search from the front would find last.
std::size_t ComparisonsToRemove(int accounts) {
  Beneficiary::State state;
  ApplyToAccounts<events::v1::BankAccountAdded>(accounts, state);
  state.add_changes_here()->set_field("/name");  // so that changes are noted, too
  const std::size_t before = Comparisons();
  for (int id = 100'001 + accounts / 2; id <= 100'000 + accounts; ++id) {
    events::v1::BankAccountRemoved event;
    event.set_account_id("account " + std::to_string(id));
    event.set_legacy_id(std::to_string(id));
    Beneficiary::Evolve(state, event);
  }
  EXPECT_EQ(state.bank_accounts_size(), accounts / 2);
  return Comparisons() - before;
}

TEST(LongListsTest, AnAccountFromBosIsRemovedWithoutReadingAllOthers) {
  EXPECT_LE(ComparisonsToRemove(1000), 25 * ComparisonsToRemove(100));
}

std::size_t BytesToDecideOnAnAlias(int accounts) {
  Beneficiary::State state;
  state.set_lifecycle(Beneficiary::State::LIFECYCLE_REGISTERED);
  ApplyToAccounts<events::v1::BankAccountAdded>(accounts, state);
  commands::v1::AddAlias command;
  command.set_alias("rent");
  const std::size_t before = AllocatedBytes();
  EXPECT_EQ(Beneficiary::Decide(state, command, daybook::Context()).events().size(), 1U);
  return AllocatedBytes() - before;
}

TEST(LongListsTest, AnAliasIsCheckedWithoutCopyingTheAccounts) {
  EXPECT_LT(BytesToDecideOnAnAlias(1000), 2 * BytesToDecideOnAnAlias(100));
}

TEST(LongListsTest, AnAccountThatIsAddedAgainIsThereOnce) {
  Beneficiary::State state;
  events::v1::BankAccountAdded made_here;
  made_here.mutable_bank_account()->set_id("account 100002");
  Beneficiary::Evolve(state, made_here);
  Beneficiary::Evolve(state, made_here);
  ApplyToAccounts<events::v1::BankAccountAdded>(3, state);
  ApplyToAccounts<events::v1::BankAccountAdded>(3, state);
  EXPECT_EQ(state.bank_accounts(1).legacy_id(), "100002");
}

}  // namespace
}  // namespace beneficiary
