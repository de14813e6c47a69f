#ifndef DAYBOOK_CONSOLE_INTERNAL_ERASED_IN_FILES_H_
#define DAYBOOK_CONSOLE_INTERNAL_ERASED_IN_FILES_H_

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/console/internal/source.h"
#include "daybook/store/event_store.h"

namespace daybook::console::internal {

// Finds the events whose values are erased, for the commands that read a data directory or a backup instead of asking
// a service. No sweep may have rewritten them yet, and a backup may even lack their erasing event.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const auto erased, ErasedInFiles::Open(directory, logs, erasing_types));
//   if (erased->Has(partition, event)) ...
//
// Thread safety: one thread at a time.
// Invariant: what cannot be decided, because of damage or a missing partition, counts as erased.
class ErasedInFiles {
 public:
  using Logs = std::map<PartitionId, PartitionLog>;
  using TypeNames = std::set<std::string, std::less<>>;
  // Returns the data of an aggregate's event without its personal fields.
  using Mask = std::function<std::string(std::string_view type, std::string_view data)>;

  // Reads the erasure registers that apply to `directory`. The stores behind `logs` outlive the result.
  static absl::StatusOr<std::unique_ptr<ErasedInFiles>> Open(const std::filesystem::path& directory, Logs logs,
                                                             TypeNames erasing_types);

  // Returns whether the event's personal fields are erased. For a process instance, these are its state and payloads.
  bool Has(PartitionId partition, const store::EventView& event);
  // Returns a stream whose erasure is in a register but not in the logs, although they have its data; "" if none is.
  absl::StatusOr<std::string> FindLostErasure() const;
  // Returns the logs as a sweep would leave them. This object outlives them.
  Logs Masked(const Mask& mask);

 private:
  // The events before the greater of these revisions are erased.
  struct Cutoff {
    Revision logged;      // the last erasing event
    Revision registered;  // the first event that is not older than the last registered erasure
  };

  ErasedInFiles(Logs logs, TypeNames erasing_types);

  absl::StatusOr<Cutoff> ReadCutoff(const PartitionLog& log, const StreamId& stream) const;
  Revision CutoffOfAggregate(PartitionId partition, std::string_view stream);
  absl::StatusOr<Revision> ReadCutoffOfInstance(PartitionId partition, std::string_view stream);

  const Logs logs_;
  const TypeNames erasing_types_;
  std::map<std::string, std::int64_t, std::less<>> registered_;  // the time of each stream's last erasure
  std::map<std::string, Revision, std::less<>> cutoffs_;         // of recently read streams
};

// Returns the data of an erased event. That of a process instance needs no `mask`.
std::string WithoutErasedValues(std::string_view type, std::string_view data, const ErasedInFiles::Mask& mask);

}  // namespace daybook::console::internal

#endif  // DAYBOOK_CONSOLE_INTERNAL_ERASED_IN_FILES_H_
