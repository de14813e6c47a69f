// The entry points of libFuzzer, which ignores arguments that start with two dashes.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/log.h"
#include "tests/fuzz/input.h"
#include "tests/fuzz/parsers.h"

namespace daybook::fuzz {
namespace {

const std::vector<Entry>* chosen_entries = nullptr;

void WriteSeeds(const std::vector<Entry>& entries) {
  std::filesystem::create_directory("corpus");
  int files = 0;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const Entry& entry = entries[i];
    DAYBOOK_CHECK(!entry.seeds.empty(), entry.name + " has no seeds");
    for (const std::string& seed : entry.seeds) {
      DAYBOOK_CHECK(entry.parse(seed), entry.name + " refuses its seed " + absl::CHexEscape(seed));
      FileWith(absl::StrCat("corpus/", ++files), static_cast<char>(i) + seed);
    }
  }
}

void ChooseParser(std::string_view argument) {
  const std::map<std::string, std::vector<Entry> (*)()> parsers = {{"bearer-tokens", BearerTokens},
                                                                   {"change-records", ChangeRecords},
                                                                   {"cursors", Cursors},
                                                                   {"envelopes", Envelopes},
                                                                   {"journal", Journal},
                                                                   {"request-json", RequestJson},
                                                                   {"settings", Settings},
                                                                   {"write-ahead-log", WriteAheadLog}};
  if (argument == "--list") {
    for (const auto& [name, make] : parsers) std::cout << name << "\n";
    std::exit(0);
  }
  for (const auto& [name, make] : parsers) {
    if (argument != "--parser=" + name || !std::filesystem::is_empty(".")) continue;
    SetLogLevel(LogLevel::kError);
    static const std::vector<Entry> entries = make();
    chosen_entries = &entries;
    return WriteSeeds(entries);
  }
  std::cerr << "usage: daybook_fuzz --list\n"
               "       daybook_fuzz --parser=NAME [LIBFUZZER-OPTION...] corpus|FILE\n"
               "The working directory must be empty. python3 -m tests.fuzz takes care of that.\n";
  std::exit(2);
}

}  // namespace

extern "C" int LLVMFuzzerInitialize(int* argc, char*** argv) {
  ChooseParser(*argc > 1 ? (*argv)[1] : "");
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  (*chosen_entries)[data[0] % chosen_entries->size()].parse({reinterpret_cast<const char*>(data) + 1, size - 1});
  return 0;
}

}  // namespace daybook::fuzz
