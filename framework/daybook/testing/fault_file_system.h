#ifndef DAYBOOK_TESTING_FAULT_FILE_SYSTEM_H_
#define DAYBOOK_TESTING_FAULT_FILE_SYSTEM_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "daybook/store/rocks/internal/rocks_file_system.h"

namespace rocksdb {
class FileSystem;
}  // namespace rocksdb

namespace daybook::testing {
namespace internal {
class FaultDisk;
}  // namespace internal

// What is left of bytes that were written but not synced when the power fails.
enum class Unsynced {
  kLost,     // nothing
  kTorn,     // some beginning of them
  kGarbled,  // all of their length, but from some place on other bytes
  kHoles,    // some pages of them, in any order: the others read as zeros
  kKept      // all of them: the process was killed, and the machine kept running
};

// A file system for the stores on disk that loses what was not synced, fails syncs, fills up and damages files. Only
// this shows what is durable: killing a process does not, since the page cache survives it.
//
//   FaultFileSystem faults;
//   auto store = store::OpenRocksEventStoreOn(faults.file_system(), options);
//   … append …
//   faults.PowerOff();       // nothing reaches the disk any more
//   store->reset();
//   faults.PowerOn(Unsynced::kLost);
//   … open again: what was acknowledged is there …
//
// Thread safety: every method from any thread; PowerOn, DamageBeginning and Heal when no store is open.
// Nothing is synced to the real disk: what is durable is simulated.
// Invariants: a synced byte is never lost; a file's creation, renaming and removal count as durable at once.
class FaultFileSystem {
 public:
  // Files that were there before count as synced.
  FaultFileSystem();
  ~FaultFileSystem();

  std::shared_ptr<rocksdb::FileSystem> file_system() const;

  // From now on every write, sync and change of the directory fails with an I/O error.
  void PowerOff();

  // The same after `operations` more writes, syncs and changes of the directory. To crash a store at every step of what
  // it does, count the steps once with operations() and repeat the work with each smaller number.
  void PowerOffAfter(std::uint64_t operations);
  std::uint64_t operations() const;
  bool is_off() const;

  // Takes back what was not synced, as `unsynced` says (`seed` decides where), and lets writes through again.
  void PowerOn(Unsynced unsynced, std::uint64_t seed = 0);

  // Makes the `nth` sync from now (1 = the next) of a file whose name ends with `suffix` fail with EIO; once.
  void FailSync(int nth, std::string_view suffix = ".log");

  // Calls `observer` at every sync of a file whose name ends with ".log", before it has any effect; null = no more.
  void ObserveSyncs(std::function<void()> observer);

  // Lets writes take `bytes` more; then they fail with ENOSPC, after writing what fits. nullopt = as much as there is.
  void SetSpaceLeft(std::optional<std::uint64_t> bytes);

  // Damages the first block of the `nth` file (from 0, by name) in `directory` whose name ends with `suffix`, and heals
  // the one damaged before. False if there are not that many. Call it while no store is open.
  bool DamageBeginning(const std::string& directory, std::size_t nth, std::string_view suffix = ".sst");
  void Heal();

  // How many syncs of files whose name ends with `suffix` have gone through.
  std::uint64_t syncs(std::string_view suffix = ".log") const;

 private:
  class SyncedDirectory;
  class SyncedFile;
  class SyncedRandomFile;
  class System;

  std::shared_ptr<internal::FaultDisk> disk_;
  std::shared_ptr<System> system_;
  std::string damaged_;  // path of the file that DamageBeginning changed
};

}  // namespace daybook::testing

#endif  // DAYBOOK_TESTING_FAULT_FILE_SYSTEM_H_
