#ifndef DAYBOOK_CLUSTER_INTERNAL_JOURNAL_RULES_H_
#define DAYBOOK_CLUSTER_INTERNAL_JOURNAL_RULES_H_

#include <string>
#include <string_view>
#include <utility>

#include "daybook/bus/internal/membership.h"
#include "daybook/cluster/internal/journal_record.h"
#include "daybook/core/strong.h"
#include "daybook/core/uuid.h"

namespace daybook::cluster {

// Who may write to a partition: what the last OpenRecord that counted says.
struct Term {
  WriterEpoch epoch;                    // 0 = nobody has opened the partition yet
  Uuid writer;                          // nil = the same
  RecordNumber next = RecordNumber(1);  // the one that the next record must have
  bus::Generation generation = bus::Generation(-1);
  std::string address;

  friend bool operator==(const Term&, const Term&) = default;
};

// Why a record does not count.
enum class Void {
  kLateOpen,   // the term that it wants to begin is not newer than the present one
  kOtherTerm,  // a batch of somebody who does not own the partition
  kRepeated,   // a record that has counted already: a broker stored it twice
  kGap,        // a record of the leader, but one before it is missing
};
inline constexpr int kVoidReasons = 4;
// "late_open", "other_term", "repeated", "gap": for metrics and logs.
std::string_view VoidName(Void reason);

// The result for one record.
struct Judgement {
  enum class Kind {
    kTerm,   // it begins a term
    kPiece,  // it counts, and its batch is not complete yet
    kBatch,  // it counts, and completes a batch
    kVoid,   // it does not count, and changes nothing
  };
  Kind kind = Kind::kVoid;
  std::string_view batch;              // kBatch: see journal_batch.h; until the next Judge
  Void void_reason = Void::kLateOpen;  // kVoid
};

// Decides which records of a partition's journal count. Everybody who reads them in the order of their offsets comes to
// the same result, so the order of the journal is the only thing that keeps two leaders apart. It reads and writes
// nothing.
//
//   JournalRules rules;
//   const Judgement judged = rules.Judge(record);
//   if (judged.kind == Judgement::Kind::kBatch) Apply(judged.batch);
//
// docs/internals/formats/journal.md has the rules.
//
// Thread safety: one thread at a time.
class JournalRules {
 public:
  JournalRules() = default;
  // Continues behind the last record of a batch that left the journal in `term`.
  explicit JournalRules(Term term) : term_(std::move(term)) {}

  Judgement Judge(const JournalRecord& record);

  const Term& term() const { return term_; }

 private:
  Judgement JudgeOpen(const OpenRecord& open);
  Judgement JudgeBatch(const BatchRecord& batch);

  Term term_;
  std::string pieces_;    // of an unfinished batch
  std::string complete_;  // the last batch that had several
};

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_JOURNAL_RULES_H_
