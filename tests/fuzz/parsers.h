#ifndef DAYBOOK_TESTS_FUZZ_PARSERS_H_
#define DAYBOOK_TESTS_FUZZ_PARSERS_H_

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace daybook::fuzz {

// One way into a parser. The first byte of a fuzzed input selects the entry, which gets the other bytes.
struct Entry {
  std::string name;
  // Returns whether the input was accepted, and aborts if the parser breaks its contract. It keeps no state, so one
  // input repeats a finding.
  std::function<bool(std::string_view)> parse;
  // Each must be accepted. That proves that the entry gets past checksums and signatures.
  std::vector<std::string> seeds;
};

// These may create files in the working directory. To add a parser, also list it in main.cc.
std::vector<Entry> BearerTokens();
std::vector<Entry> ChangeRecords();
std::vector<Entry> Cursors();
std::vector<Entry> Envelopes();
std::vector<Entry> Journal();
std::vector<Entry> RequestJson();
std::vector<Entry> Settings();
std::vector<Entry> StoredRows();  // a part of WriteAheadLog
std::vector<Entry> WriteAheadLog();

}  // namespace daybook::fuzz

#endif  // DAYBOOK_TESTS_FUZZ_PARSERS_H_
