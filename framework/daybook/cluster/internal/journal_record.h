#ifndef DAYBOOK_CLUSTER_INTERNAL_JOURNAL_RECORD_H_
#define DAYBOOK_CLUSTER_INTERNAL_JOURNAL_RECORD_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "absl/status/statusor.h"
#include "daybook/bus/internal/membership.h"
#include "daybook/core/strong.h"
#include "daybook/core/uuid.h"

namespace daybook::cluster {

// Counts the records of a term, from 1.
using RecordNumber = StrongNumber<struct RecordNumberTag>;

// Instead of a group's generation: an import (journal_import.h) fills the journal, and no instance may begin a term.
inline constexpr bus::Generation kImportGeneration = bus::Generation(-2);

// Begins a term. If it counts (journal_rules.h), its writer is the only one that can commit.
struct OpenRecord {
  WriterEpoch epoch;                                 // the highest one that the writer has read, plus one
  Uuid writer;                                       // a new one for each Open that is sent
  bus::Generation generation = bus::Generation(-1);  // of the group that proposed this leader; -1 = no group did
  std::string address;                               // where the leader takes commands from other instances
};

// A committed batch, or a piece of a large one.
struct BatchRecord {
  WriterEpoch epoch;
  Uuid writer;
  RecordNumber number;
  bool is_last = true;     // of its batch
  std::string_view bytes;  // owned by the code that made the record
};

using JournalRecord = std::variant<OpenRecord, BatchRecord>;

// More than a BatchRecord needs besides its bytes.
inline constexpr std::size_t kBatchRecordOverhead = 64;

// The value of a record on the journal topic. docs/internals/formats/journal.md describes the bytes.
//
//   const std::string value = EncodeRecord(OpenRecord{.epoch = WriterEpoch(7), .writer = ids.New(now)});
//   DAYBOOK_ASSIGN_OR_RETURN(const JournalRecord record, DecodeRecord(value));
//
// Thread safety: free functions.
std::string EncodeRecord(const JournalRecord& record);

// The views in the result point into `value`. Errors, which no reader may skip:
//   kFailedPrecondition  a later release wrote it in a version that this one does not know
//   kDataLoss            it is damaged, or no record of a journal
absl::StatusOr<JournalRecord> DecodeRecord(std::string_view value);

// The checksum in a value, without a look at the rest. 0 if it is too short to have one.
std::uint64_t ChecksumOf(std::string_view value);

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_JOURNAL_RECORD_H_
