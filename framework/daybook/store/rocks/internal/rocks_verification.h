#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_ROCKS_VERIFICATION_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_ROCKS_VERIFICATION_H_

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/status.h"

namespace daybook::store {

// Something that is wrong in a store on disk.
struct StoreFault {
  // What is damaged, and so what to do.
  enum class Part {
    kLog,        // events or outcomes, which exist nowhere else: restore a backup
    kIndex,      // can be built again from the log
    kSnapshots,  // are ignored if they are damaged
    kTables,     // of a key-value store: what it holds decides
  };
  Part part;
  std::string text;  // the place, and what is wrong there
};

struct Verification {
  std::function<void(const StoreFault&)> on_fault;
  std::function<void(std::uint64_t bytes)> on_read;  // for progress; may be empty

  // What was read.
  std::uint64_t events = 0;
  std::uint64_t streams = 0;
  std::uint64_t rows = 0;  // all others
};

// Reads everything in a store that nobody writes to, and changes nothing: each file's checksums; of an event store also
// each event and row, whether positions and revisions are dense, and whether the index leads to every event. Continues
// after each fault as far as possible.
//
//   Verification verification;
//   verification.on_fault = [](const StoreFault& fault) { std::cout << fault.text << "\n"; };
//   VerifyEventStore("/var/lib/payees/events/0", verification);
//
// Takes about 100 bytes of memory for each stream. Thread safety: free functions.
void VerifyEventStore(const std::string& path, Verification& verification);
void VerifyKeyValue(const std::string& path, Verification& verification);

// Reads one table file (*.sst) of a store. kDataLoss: its checksums do not match. A crash can leave such files, which
// the store does not use.
absl::Status CheckTableFile(const std::string& file);

}  // namespace daybook::store

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_ROCKS_VERIFICATION_H_
