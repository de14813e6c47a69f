#ifndef DAYBOOK_STORE_ROCKS_TESTS_CRASH_EVERYWHERE_H_
#define DAYBOOK_STORE_ROCKS_TESTS_CRASH_EVERYWHERE_H_

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <iostream>
#include <iterator>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/testing/fault_file_system.h"

namespace daybook::store {

inline constexpr testing::Unsynced kLeft[] = {testing::Unsynced::kLost, testing::Unsynced::kTorn,
                                              testing::Unsynced::kGarbled, testing::Unsynced::kHoles,
                                              testing::Unsynced::kKept};

// Whether the program was built with DAYBOOK_EVERY_CRASH, as those of ./dev test --long store are. The others try about
// one in kSampleRatio of the points at which a fault can occur.
extern const bool kEveryCrash;
inline constexpr int kSampleRatio = 5;

// One seed for a run: it selects the sampled points, and says what is left after each crash.
inline std::uint64_t Seed() {
  static const int seed = [] {
    const int given = GTEST_FLAG_GET(random_seed);
    const int value = given != 0 ? given : static_cast<int>(std::random_device()() % 1'000'000 + 1);
    std::cout << "the same again: --gtest_random_seed=" << value << "\n";
    return value;
  }();
  return static_cast<std::uint64_t>(seed);
}

// One random number from each of `size` equal parts of [0, end), in order. With kEveryCrash, all numbers of the range.
inline std::vector<std::uint64_t> SampleBelow(std::uint64_t end, std::uint64_t size) {
  std::mt19937_64 random(Seed());
  const std::uint64_t parts = kEveryCrash ? end : std::min(size, end);
  std::vector<std::uint64_t> sample;
  for (std::uint64_t part = 0; part < parts; ++part) {
    const std::uint64_t first = part * end / parts;
    sample.push_back(first + random() % ((part + 1) * end / parts - first));
  }
  return sample;
}

// How many of a test's random `rounds` this program runs.
inline int SampledRounds(int rounds) {
  return kEveryCrash ? rounds : std::max(std::min(rounds, 5), rounds / kSampleRatio);
}

struct Crash {
  std::uint64_t steps;
  testing::Unsynced left;
  std::uint64_t seed;
};

inline std::string Describe(const Crash& crash) {
  return absl::StrCat("after ", crash.steps, " steps, unsynced ", static_cast<int>(crash.left), ", seed ", crash.seed);
}

// Calls `check` with a crash after 0, 1, 2 … steps, until it says that the work got to its end before the crash.
// Without kEveryCrash, it takes one random step of every kSampleRatio.
template <class Check>
void CrashEverywhere(const Check& check) {
  std::mt19937_64 random(Seed());
  bool at_the_end = false;
  const std::uint64_t stride = kEveryCrash ? 1 : kSampleRatio;
  for (std::uint64_t first = 0; !at_the_end && !::testing::Test::HasFailure(); first += stride) {
    const Crash crash = {first + random() % stride, kLeft[random() % std::size(kLeft)], random()};
    SCOPED_TRACE(Describe(crash));
    at_the_end = check(crash);
  }
}

// The same for SampledRounds(crashes) of the `steps` that the whole work has, where all would take too long.
template <class Check>
void CrashHereAndThere(int crashes, std::uint64_t steps, const Check& check) {
  std::mt19937_64 random(Seed());
  for (int i = 0; i < SampledRounds(crashes) && !::testing::Test::HasFailure(); ++i) {
    const Crash crash = {random() % steps, kLeft[random() % std::size(kLeft)], random()};
    SCOPED_TRACE(Describe(crash));
    check(crash);
  }
}

}  // namespace daybook::store

#endif  // DAYBOOK_STORE_ROCKS_TESTS_CRASH_EVERYWHERE_H_
