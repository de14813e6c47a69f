#include "daybook/cluster/internal/journal_rules.h"

#include <utility>
#include <variant>

#include "daybook/base/internal/seeded_bugs.h"

namespace daybook::cluster {
namespace {

using daybook::internal::SeededBug;

Judgement Nothing(Void reason) { return {Judgement::Kind::kVoid, {}, reason}; }

}  // namespace

std::string_view VoidName(Void reason) {
  switch (reason) {
    case Void::kLateOpen:
      return "late_open";
    case Void::kOtherTerm:
      return "other_term";
    case Void::kRepeated:
      return "repeated";
    case Void::kGap:
      return "gap";
  }
  return "unknown";
}

Judgement JournalRules::Judge(const JournalRecord& record) {
  if (!complete_.empty()) std::string().swap(complete_);  // it can be large
  if (const auto* open = std::get_if<OpenRecord>(&record)) return JudgeOpen(*open);
  return JudgeBatch(std::get<BatchRecord>(record));
}

Judgement JournalRules::JudgeOpen(const OpenRecord& open) {
  if (open.epoch <= term_.epoch) return Nothing(Void::kLateOpen);
  term_ = {open.epoch, open.writer, RecordNumber(1), open.generation, open.address};
  if (!SeededBug("journal_pieces_kept")) pieces_.clear();
  return {Judgement::Kind::kTerm, {}, {}};
}

Judgement JournalRules::JudgeBatch(const BatchRecord& batch) {
  if (batch.epoch != term_.epoch || batch.writer != term_.writer) return Nothing(Void::kOtherTerm);
  if (batch.number != term_.next && !SeededBug("journal_number_unchecked")) {
    return Nothing(batch.number < term_.next ? Void::kRepeated : Void::kGap);
  }
  term_.next = batch.number.Next();
  if (!batch.is_last) {
    pieces_.append(batch.bytes);
    return {Judgement::Kind::kPiece, {}, {}};
  }
  if (pieces_.empty()) return {Judgement::Kind::kBatch, batch.bytes, {}};
  complete_ = std::exchange(pieces_, {});
  complete_.append(batch.bytes);
  return {Judgement::Kind::kBatch, complete_, {}};
}

}  // namespace daybook::cluster
